"""The recipe for KubeRay, which no test can run."""

from __future__ import annotations

from pathlib import Path

import yaml

RECIPE = Path(__file__).parents[2] / "docs" / "recipes" / "rayjob.yaml"


def test_the_logs_of_the_nodes_are_on_a_volume() -> None:
    """On the container's overlay, every live trial would warn that its syncs may not be durable."""
    (workers,) = yaml.safe_load(RECIPE.read_text())["spec"]["rayClusterSpec"]["workerGroupSpecs"]
    pod = workers["template"]["spec"]
    (container,) = pod["containers"]
    disk = {each["name"]: each["value"] for each in container["env"]}["QUORUMBENCH_DISK"]
    mounted = {each["mountPath"]: each["name"] for each in container["volumeMounts"]}
    assert mounted[disk] in {each["name"] for each in pod["volumes"]}
