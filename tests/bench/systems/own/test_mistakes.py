"""Each mistake in a server's file gets a sentence, keeps the logs and leaves no process."""

from pathlib import Path

import psutil
import pytest

from bench import make_trial, run_trial
from bench.errors import UsageError
from bench.subject import protocol_of
from bench.systems.own import server

from .files import bench, own_commands, write

ALONE = "command=lambda m: [m.build, m.at(), m.folder, *['--primary'] * {}]"


@pytest.mark.parametrize(
    ("changes", "sentence"),
    [
        ("build='./absent'", "build './absent' of kv is missing: there is no file /"),
        ("build='./notes.txt'", "is not executable"),
        ("leeder='x'", "did you mean 'leader'"),
        ("leader='('", "is not a regular expression"),
        ("leader=None", "needs to know who leads"),
        ("refused='busy|'", "does not match every text"),
        ("refused=200", "an HTTP status from 300 to 599"),
        ("read=lambda key: None", r"read takes \(key\), but must be a function of \(client, key\)"),
        ("write=None", "needs both read and write"),
        ("speaks='reddis'", "did you mean 'redis'"),
        ("promises='linearisable'", "did you mean 'linearizable'"),
        ("ports='raft'", "a list of labels"),
        ("settings={'wait_s': '1s'}", "must be a number of seconds"),
        ("failover_s=1e300", r"failover_s=1e\+300 is invalid: it must be a number of seconds from 0 to 86,400"),
        ("command=lambda m: f'{m.build} -x'", "no shell is used"),
        ("command=lambda m: ['./store.py']", "use member.build"),
        ("command=lambda m: [m.build, m.adress]", r"command \(kv.py, line \d+\).*did you mean 'address'"),
        ("command=lambda m: [m.build, m.at('raft')]", "unknown label in ports 'raft'"),
        ("command=lambda m: [m.build, None]", "the item None"),
    ],
)
def test_before_the_start(tmp_path: Path, changes: str, sentence: str) -> None:
    (tmp_path / "notes.txt").touch()
    with pytest.raises(UsageError, match=sentence):
        own_commands(make_trial(write(tmp_path, changes), runtime="ray", fault="crash leader at 1s"))


@pytest.mark.live
@pytest.mark.parametrize(
    ("changes", "sentence"),
    [
        ("command=lambda m: [*command(m), '--fast']", "(?s)n1 exited with code 2.*unrecognized arguments: --fast"),
        ("command=lambda m: [*command(m), '--daemon']", "forks into the background"),
        ("command=lambda m: [m.build, m.address + ':0', m.folder]", r"accepts no connection.*it listens at 127.0.0.1"),
        ("ready=lambda client: False", "ready returned False"),
        ("ready='all set'", "ready='all set' matches no line"),
        ("leader='I lead'", "leader='I lead' matches no line"),
        ("leader=lambda client: 'n1'", "must return True"),
        ("write=lambda c, k, v: {}['x']", r"no member takes a write.*write \(kv.py, line \d+\) raised KeyError"),
        ("write=lambda c, k, v: undefined", "raised NameError"),
        ("write=lambda c, k, v: None", "read finds it nowhere"),
        ("read=lambda c, k: c.get('/' + k).text", "must return None for a key that was never written"),
        ("read=lambda c, k: 'busy'", "read returned 'busy', which nobody wrote"),
        ("cas=lambda c, k, e, v: False", "no member takes a compare-and-set"),
        (ALONE.format(1), "not formed one cluster: a write at n1 never reached n2, n3"),
    ],
)
def test_once_started(tmp_path: Path, no_namespaces: None, changes: str, sentence: str) -> None:
    fails_to_start(tmp_path, changes, sentence)


@pytest.mark.live
@pytest.mark.parametrize(
    ("changes", "sentence"),
    [
        ("command=lambda m: [*command(m), '--daemon']", "forks into the background"),
        ("command=lambda m: [m.build, f'127.0.0.1:{m.port}', m.folder]", "no connection.*it listens at 127.0.0.1"),
        (ALONE.format(1), "not formed one cluster: a write at n1 never reached n2, n3"),
    ],
)
def test_in_a_private_network(tmp_path: Path, namespaces: None, changes: str, sentence: str) -> None:
    fails_to_start(tmp_path, changes, sentence)


def fails_to_start(tmp_path: Path, changes: str, sentence: str) -> None:
    with pytest.raises(UsageError, match=sentence) as caught:
        run_trial(write(tmp_path, f"{changes}, start_s=3"), duration=1)
    logs = Path(str(caught.value).rpartition("All logs are in ")[2])
    assert {"n1.log", "n2.log", "n3.log"} <= {each.name for each in logs.iterdir()}
    left = [each for each in psutil.process_iter(["cmdline"]) if str(tmp_path) in str(each.info["cmdline"])]
    assert not psutil.wait_procs(left, timeout=10)[1]


@pytest.mark.live
def test_members_that_refuse_everything_and_never_joined(tmp_path: Path, namespaces: None) -> None:
    write(tmp_path, ALONE.format("m.is_first") + ", start_s=3")
    code, output = bench("run kv.py")
    assert code == 2
    assert "n2, n3 exchanged no data" in output
    assert len(list(tmp_path.glob("runs/failed/*/n?.log"))) == 3


@pytest.mark.live
def test_a_dry_run_prints_commands_whose_values_are_single_arguments(tmp_path: Path) -> None:
    write(tmp_path, "settings={'reads': 'a; b'}, environment=lambda m: {'ID': m.number}, config=lambda m: m.name")
    for line in ("run kv.py --dry-run", "sweep kv.py nodes=2,3 --dry-run", "tune kv.py nodes=2,3 --dry-run"):
        code, output = bench(line)
        assert code == 0
        assert "DATA/n2 --reads 'a; b' --create | n2 n2 after a crash: ID=2" in output
    assert bench("sweep kv.py build=./store.py,./absent --dry-run")[0] == 2
    assert not list(tmp_path.glob("runs/*"))


@pytest.mark.live
def test_a_file_can_be_listed_but_not_explored(tmp_path: Path) -> None:
    write(tmp_path)
    assert "frozen" in bench("list kv.py")[1]
    assert bench("explore kv.py")[0] == 2


@pytest.mark.live
def test_a_restart_that_fails_makes_the_trial_invalid(tmp_path: Path) -> None:
    file = write(tmp_path, "command=lambda m: [*command(m), '--create']")
    result = run_trial(file, rate=20, duration=3, fault="crash n2 at 200ms for 100ms").result
    assert result.verdict == "invalid"
    assert "FileExistsError" in str(result.violations)


def test_a_file_may_have_the_name_of_a_built_in_system(tmp_path: Path) -> None:
    file = write(tmp_path, name="etcd")
    assert protocol_of(file) == protocol_of(file) == "my-etcd"


def test_a_file_can_declare_the_independent_members_that_a_void_trial_suggests() -> None:
    given = {"build": "kv", "command": lambda m: [], "read": lambda c, k: None, "write": lambda c, k, v: None}
    assert server(**given, independent_members=True).capabilities.independent_members
    assert not server(**given).capabilities.independent_members
