"""A server's file on a machine that allows no namespaces, and what is said of such a machine."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from bench import make_trial, run_sweep, run_trial
from bench.errors import UsageError
from bench.single.summary import closing_line
from bench.systems.processes import obstacles
from bench.systems.registry import description_of
from bench.trial.harness import PROXY

from .files import NOT_ADVERTISED, own_commands, write

PATIENT = {"request_timeout_s": 3}
ALL, NONE = "CapEff:\t000001ffffffffff\n", "CapEff:\t0000000000000000\n"


@pytest.mark.live
def test_a_file_that_advertises_gets_the_proxy(tmp_path: Path, no_namespaces: None) -> None:
    """The primary copies a write to one backup after the other. With a handshake for each, that makes eight hops."""
    load = {"clients": 1, "write_share": 1, "duration": 5, "latency": "20ms", "client_latency": "0"}
    result = run_trial(write(tmp_path), param=PATIENT, **load).result
    assert (result.verdict, result.server_links) == ("valid", PROXY)
    assert 0.16 <= result.served_s.p50 < 0.24


def test_its_tour_keeps_the_partitions_and_the_delay(tmp_path: Path, no_namespaces: None) -> None:
    trial = make_trial(write(tmp_path).name, torture=True)
    assert not any("partition" in name for name in trial.tour.untried)
    assert trial.network != make_trial("kv.py", runtime="ray").network


def test_another_file_is_told_what_to_add(tmp_path: Path, no_namespaces: None) -> None:
    file = write(tmp_path, f"{NOT_ADVERTISED}, ports=['raft']")
    assert own_commands(make_trial(file, runtime="ray", fault="crash n1 at 1s"))
    with pytest.raises(UsageError, match=r"listen at member.at\('raft'\) and reach each other at member.advertised"):
        own_commands(make_trial(file, runtime="ray", latency="1ms"))
    with pytest.raises(UsageError, match=r"member\.advertised"):
        run_sweep(file, {"latency": ["0", "1ms"]}, out=tmp_path / "out")


@pytest.mark.live
def test_a_nemesis_names_what_it_left_out(tmp_path: Path, no_namespaces: None) -> None:
    result = run_trial(write(tmp_path, NOT_ADVERTISED), nemesis="general", rate=20, duration=0.5, param=PATIENT).result
    ((name, reason),) = result.untried.items()
    assert name.startswith("partitions") and "member.advertised()" in reason
    assert closing_line(result).plain.endswith(f"not tried: {name}")


@pytest.mark.live
def test_one_member_that_bypasses_the_proxy_over_short_connections_is_noticed(tmp_path: Path) -> None:
    peers = "[m.members[1].advertised(), m.members[2].at()]"
    file = write(tmp_path, f"command=lambda m: [*command(m)[:5], *['--primary', '--backups', *{peers}] * m.is_first]")
    result = run_trial(file, link="proxy", latency="1ms", rate=30, duration=1, param=PATIENT).result
    assert result.verdict == "unknown" and "n3" in str(result.void_reason) and "proxy" in str(result.void_reason)


@pytest.mark.live
def test_so_is_one_that_also_uses_the_proxy(tmp_path: Path) -> None:
    """Each write reaches n2 through the proxy, and again directly. Those connections last 100 ms."""
    peers = "[m.members[1].advertised(), m.members[1].at()]"
    file = write(tmp_path, f"command=lambda m: [*command(m)[:5], *['--primary', '--backups', *{peers}] * m.is_first]")
    store, copied = tmp_path / "store.py", "connection.getresponse().read()"
    store.write_text(store.read_text().replace(copied, f"{copied}; __import__('time').sleep(0.1)"))
    load = {"clients": 1, "write_share": 1, "duration": 5}
    result = run_trial(file, nodes=2, link="proxy", latency="1ms", param=PATIENT, **load).result
    assert str(result.void_reason).startswith("n1 and n2 were connected directly")


@pytest.mark.live
def test_in_a_private_network_a_members_hostname_resolves_to_it(tmp_path: Path, namespaces: None) -> None:
    file = write(tmp_path, "command=lambda m: [m.build, f':{m.port}', m.folder, '--primary']")
    store = tmp_path / "store.py"
    by_name = "__import__('socket').gethostbyname(os.uname().nodename)"
    store.write_text(store.read_text().replace("Server((host,", f"Server(({by_name},"))
    assert run_trial(file, nodes=1, rate=50, duration=0.5, param=PATIENT).result.verdict == "valid"


def test_a_program_that_needs_its_own_folder_is_not_sent(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (folder := tmp_path / "bin").mkdir()
    for name, content in (("launcher", b"\0$ORIGIN/../lib\0"), ("whole", b"\0")):
        (folder / name).write_bytes(content)
        (folder / name).chmod(0o755)
    monkeypatch.setenv("PATH", str(folder), prepend=os.pathsep)
    system = description_of(make_trial(write(tmp_path), runtime="ray").protocol)
    builds = ("launcher", "whole", "./bin/launcher")
    assert [system.programs(system.settings(build=each), 1)[0].installed_as() for each in builds] == [
        "launcher",
        "",
        "",
    ]


@pytest.mark.parametrize(
    ("user", "files", "said", "cause"),
    [
        (0, {"sys/user/max_net_namespaces": "0\n", "self/status": ALL}, "No space", "user.max_net_namespaces is 0"),
        (0, {"self/status": "CapEff:\t00000000a80425fb\n"}, "denied", "root lacks SYS_ADMIN and NET_ADMIN here"),
        (7, {"sys/kernel/apparmor_restrict_unprivileged_userns": "1\n"}, "denied", "unprivileged_userns is 1"),
        (7, {"self/status": f"{NONE}Seccomp:\t2\n"}, "denied", "seccomp filter"),
        (7, {}, "unrecognized option '--map-current-user'", "util-linux 2.35"),
        (7, {"self/status": NONE}, "something else", "something else"),
    ],
)
def test_the_true_obstacle_is_named(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, user: int, files: dict[str, str], said: str, cause: str
) -> None:
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    monkeypatch.setattr(obstacles, "PROC", tmp_path)
    monkeypatch.setattr(os, "geteuid", lambda: user)
    assert cause in obstacles.obstacle(said)


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("setpriv"), reason="it drops some of root's rights")
@pytest.mark.parametrize(
    ("dropped", "changes_user", "cause"),
    [("-net_raw,-setfcap", False, "root lacks NET_RAW"), ("-sys_admin", True, "root lacks SYS_ADMIN")],
)
def test_the_check_needs_all_that_a_trial_needs(namespaces: None, dropped: str, changes_user: bool, cause: str) -> None:
    code = f"from bench.systems.processes import namespaces; print(namespaces.forbidden({changes_user=}))"
    command = ["setpriv", f"--bounding-set={dropped}", sys.executable, "-c", code]
    assert cause in subprocess.check_output(command, text=True)
