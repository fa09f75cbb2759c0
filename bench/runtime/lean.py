"""Starts and stops a local Ray without the work that quorumbench has no use for, which is most of it.

Besides GCS and raylet, a head starts four Python processes, each of which imports Ray:

- The autoscaler's monitor and the log monitor are left out. A local Ray does not scale, and its logs stay in files.
- The dashboard's agent is left out with the dashboard (:mod:`.head`).
- The agent for runtime environments starts when a task first asks for one (:mod:`.standin`).

Workers can be forked from a process that has done their imports (:mod:`.forkserver`).

Ray has no options for this, so it relies on Ray's internals. Other releases than those in ``RELEASES`` start as they
always do. The tests in ``tests/bench/runtime/test_lean.py`` show whether a release can be added.
"""

from __future__ import annotations

import importlib
import os
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from typing import Any

from ..provenance import versions
from . import standin

RELEASES = ("2.60",)
REGISTER_S = 10.0
"""Seconds for which the raylet's registration is polled here; after that Ray waits for it."""
_STANDIN = (sys.executable, "-I", "-S", standin.__file__)
_DASHBOARD_AGENT, _ENVIRONMENT_AGENT = "--dashboard_agent_command", "--runtime_env_agent_command"
_WORKER = "--python_worker_command"
_RETRIES = {"RAY_raylet_client_connect_timeout_milliseconds": "20", "RAY_raylet_client_num_connect_attempts": "500"}
"""A raylet that is up before its object store waits for a second by default. The total of 10 s is Ray's."""


def known_release() -> bool:
    """Whether the installed Ray is one whose internals are known."""
    return ".".join(versions().get("ray", "").split(".")[:2]) in RELEASES


@contextmanager
def replaced(owner: Any, name: str, value: Any) -> Iterator[None]:
    """A context in which an existing attribute has another value."""
    original = getattr(owner, name)
    setattr(owner, name, value)
    try:
        yield
    finally:
        setattr(owner, name, original)


@contextmanager
def lean_start(forks: str | None = None) -> Iterator[None]:
    """A context in which a head that this process starts is lean; see the module.

    Args:
        forks: address of a :class:`.forkserver.ForkServer` for its workers.
    """
    if not known_release():
        yield
        return
    from ray._private import services, utils
    from ray._private.node import Node

    start_raylet, start_process = Node.start_raylet, services.start_ray_process

    def raylet(node: Any, *arguments: Any, **keywords: Any) -> None:
        def process(command: list[str], *arguments: Any, **keywords: Any) -> Any:
            keywords["env_updates"] = _RETRIES | (keywords.get("env_updates") or {})
            return start_process(_with_standins(command, node, forks), *arguments, **keywords)

        # Ray imports all that the dashboard needs, only to tell its agent whether that is installed.
        with replaced(services, "start_ray_process", process), replaced(utils, "get_dashboard_dependency_error", _no):
            start_raylet(node, *arguments, **keywords)
        importlib.import_module("ray.dag")  # for ray.shutdown, at a time when this process would only wait
        _await_registration(node)

    with ExitStack() as stack:
        stack.enter_context(replaced(Node, "start_monitor", _no))
        stack.enter_context(replaced(Node, "start_log_monitor", _no))
        stack.enter_context(replaced(Node, "start_raylet", raylet))
        yield


def _no(*arguments: Any) -> None:
    return None


def _with_standins(command: list[str], node: Any, forks: str | None) -> list[str]:
    """The raylet's command line with stand-ins for its agents, whose ports it waits for in the session's folder."""
    core = importlib.import_module("ray._raylet")
    folder = node.get_session_dir_path()
    for name in (core.METRICS_AGENT_PORT_NAME, core.METRICS_EXPORT_PORT_NAME, core.DASHBOARD_AGENT_LISTEN_PORT_NAME):
        core.persist_port(folder, node.node_id, name, -1)  # not in use, as the agent of a minimal installation says
    port_file = os.path.join(folder, core.get_port_filename(node.node_id, core.RUNTIME_ENV_AGENT_PORT_NAME))
    changed = []
    for word in command:
        option, _, real = word.partition("=")
        if option == _DASHBOARD_AGENT:
            word = f"{option}={subprocess.list2cmdline([*_STANDIN, 'idle'])}"
        elif option == _ENVIRONMENT_AGENT:
            word = f"{option}={subprocess.list2cmdline([*_STANDIN, 'listen', node.node_ip_address, port_file])} {real}"
        elif option == _WORKER and forks is not None:
            word = f"{option}={subprocess.list2cmdline([*_STANDIN, 'worker', forks])} {real}"
        changed.append(word)
    return changed


def _await_registration(node: Any) -> None:
    """Ray itself looks only once per second."""
    deadline = time.monotonic() + REGISTER_S
    while not node.get_gcs_client().get_all_node_info(timeout=REGISTER_S) and time.monotonic() < deadline:
        time.sleep(0.01)


def shut_down() -> None:
    """Disconnect from Ray. One that this process started is killed at once, because none of its state is kept."""
    import ray

    node = ray._private.worker._global_node
    if node is None or not node.all_processes or not known_release():
        ray.shutdown()
        return
    kill = node.kill_all_processes

    def kill_at_once(**keywords: Any) -> None:
        for raylet in node.all_processes.get("raylet", ()):
            if raylet.process.poll() is None:
                _kill_with_children(raylet.process.pid)
        kill(**keywords | {"allow_graceful": False})

    with replaced(node, "kill_all_processes", kill_at_once):
        ray.shutdown()


def _kill_with_children(pid: int) -> None:
    import psutil

    with suppress(psutil.Error):
        parent = psutil.Process(pid)
        parent.suspend()  # or it would start others in their place
        for process in (*parent.children(recursive=True), parent):
            with suppress(psutil.Error):
                process.kill()
