"""Everything for which we use Ray's private names, because its public interface has no equivalent.

A release of Ray may rename any of them. ``test_ray_internals.py`` then fails, and nothing skips a check silently.
This file imports nothing of quorumbench, because tests also load it in environments that only have Ray.
"""

import logging
import runpy
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from subprocess import Popen
from types import ModuleType
from typing import Any

OBJECT_STORE = 80 * 2**20
WORKER_MODULE = "ray._private.workers.default_worker"


@contextmanager
def without_dashboard() -> Iterator[None]:
    """A context in which a head that this process starts gets no dashboard process, and so contacts nothing outside.

    Every head starts that process, even with ``include_dashboard=False`` and usage statistics turned off. All that it
    then does is run ``UsageStatsHead``, which requests the metadata addresses of Azure, GCP and AWS and, under ``ray
    start``, sends a report that statistics are off. Ray has no option against that. It runs without the process, as it
    does when the dashboard fails to start. HOME and the environment are left alone.
    """
    from ray._private.node import Node

    # If a release of Ray renames this method, the AttributeError stops the start before any request is made.
    original = Node.start_api_server
    setattr(Node, "start_api_server", lambda *arguments, **keywords: None)  # noqa: B010
    try:
        yield
    finally:
        setattr(Node, "start_api_server", original)  # noqa: B010


@contextmanager
def without_automatic_start() -> Iterator[None]:
    """A context in which a call to a Ray that was shut down raises an error, instead of starting an unguarded head."""
    from ray._private import auto_init_hook

    enabled, auto_init_hook.enable_auto_connect = auto_init_hook.enable_auto_connect, False
    try:
        yield
    finally:
        auto_init_hook.enable_auto_connect |= enabled  # Overlapping sessions may end in any order.


def automatic_start() -> tuple[ModuleType, str]:
    """The module and the name of the function that Ray calls first in each of its functions that needs a cluster."""
    from ray._private import auto_init_hook

    return auto_init_hook, "auto_init_ray"


@contextmanager
def _starting(worker_script: str | None) -> Iterator[None]:
    """A context in which a new head starts its workers with this script, and has no autoscaler and no log monitor.

    A local Ray neither grows nor forwards logs, and each of the two processes takes half a second of CPU time to start.
    """
    from ray._private import parameter

    original: Any = parameter.RayParams
    lean = partial(original, worker_path=worker_script, no_monitor=True, include_log_monitor=False)
    setattr(parameter, "RayParams", lean)  # noqa: B010
    try:
        yield
    finally:
        setattr(parameter, "RayParams", original)  # noqa: B010


def run_worker(arguments: list[str]) -> None:
    """Be a worker with the arguments that the raylet gave, in a process that has imported :data:`WORKER_MODULE`."""
    script = sys.modules[WORKER_MODULE].__file__
    assert script is not None
    sys.argv = [script, *arguments]
    runpy.run_path(script, run_name="__main__")


def start_head(folder: str, job_config: Any, cpus: int, worker_script: str | None = None) -> None:
    """Start a local Ray that keeps its files in ``folder``, and connect this process to it.

    It has ``cpus`` CPUs. Ray's own count ignores the process's affinity, as ``taskset`` and Slurm set it. The raylet
    starts a worker by running ``worker_script``, or else Ray's own.
    """
    import ray

    with without_dashboard(), _starting(worker_script):
        ray.init(
            "local",
            num_cpus=cpus,
            include_dashboard=False,
            object_store_memory=OBJECT_STORE,
            resources={"TPU": 0},  # Ray asks GCP's metadata address about any TPU that it detects itself.
            job_config=job_config,
            log_to_driver=False,
            logging_level=logging.ERROR,
            _temp_dir=folder,
        )


def local_node() -> Any:
    """Return Ray's description of this machine; None without a connection, and through Ray Client."""
    worker = sys.modules.get("ray._private.worker")  # importing Ray takes half a second
    return None if worker is None else worker._global_node


def started_processes(*kinds: str) -> list[Popen[bytes]]:
    """Return the processes that this one has started for Ray, or those of some kinds, such as ``raylet``."""
    started = {} if (node := local_node()) is None else node.all_processes
    return [each.process for kind in kinds or started for each in started.get(kind, ())]


def silence_worker_reports() -> Callable[[], None]:
    """Stop Ray from printing a long report on each process that is killed. Return the function that undoes this."""
    from ray._private import worker

    original = worker.print_to_stdstream
    setattr(worker, "print_to_stdstream", lambda *arguments, **keywords: None)  # noqa: B010
    return lambda: setattr(worker, "print_to_stdstream", original)


def default_address() -> str | None:
    """Return the address that ``auto`` means; None if no cluster is known on this machine."""
    from ray._private.services import canonicalize_bootstrap_address

    try:
        found: str | None = canonicalize_bootstrap_address("auto")
    except ConnectionError, ValueError:
        return None
    return found


def greet_control_store(address: str) -> None:
    """Connect to a cluster's control store and no more, which takes milliseconds.

    Raises:
        ray.exceptions.AuthenticationError: it needs a token, and this process has none or another one.
    """
    from ray import _raylet
    from ray._private.authentication.authentication_token_setup import ensure_token_if_auth_enabled

    ensure_token_if_auth_enabled(create_token_if_missing=False)  # without a token, the client would abort the process
    client: Any = getattr(_raylet, "GcsClient")  # noqa: B009
    client(address=address)
