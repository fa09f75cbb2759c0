"""Each private name of Ray that we use exists, and only one module uses any."""

import inspect
import pkgutil
import re
from pathlib import Path

import pytest

import bench
from bench.runtime import ray_internals

PRIVATE = re.compile(r"\bray\.(\w+\.)*_[a-z]|from ray import _")
NAMES = (
    "ray._private.node:Node.start_api_server",
    "ray._private.auto_init_hook:enable_auto_connect",
    "ray._private.auto_init_hook:auto_init_ray",
    "ray._private.parameter:RayParams",
    "ray._private.workers.default_worker",
    "ray._private.worker:_global_node",
    "ray._private.worker:print_to_stdstream",
    "ray._private.services:canonicalize_bootstrap_address",
    "ray._private.services:ProcessInfo.process",
    "ray._private.authentication.authentication_token_setup:ensure_token_if_auth_enabled",
    "ray._raylet:GcsClient",
)


@pytest.mark.parametrize("name", NAMES)
def test_the_name_exists_and_is_used(name: str) -> None:
    pkgutil.resolve_name(name)
    assert re.split("[:.]", name)[-1] in inspect.getsource(ray_internals)


def test_a_node_lists_its_processes_and_init_takes_a_folder() -> None:
    node, init = map(pkgutil.resolve_name, ("ray._private.node:Node", "ray:init"))
    assert "all_processes" in node.__static_attributes__
    assert "_temp_dir" in inspect.getsource(init)


def test_a_node_takes_the_script_of_its_workers_and_can_omit_its_monitors() -> None:
    taken = inspect.signature(pkgutil.resolve_name("ray._private.parameter:RayParams")).parameters
    assert {"worker_path", "no_monitor", "include_log_monitor"} <= taken.keys()


def test_no_other_module_uses_a_private_name() -> None:
    files = Path(bench.__file__).parent.rglob("*.py")
    assert [file.name for file in files if PRIVATE.search(file.read_text())] == ["ray_internals.py"]
