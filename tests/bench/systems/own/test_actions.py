"""The named actions of a server's file."""

from pathlib import Path

import pytest

from bench import make_trial, run_trial
from bench.errors import UsageError

from .files import own_commands, write

SHORT = {"clients": 2, "duration": 1, "param": {"request_timeout_s": 5}}


@pytest.mark.live
def test_a_member_that_declines_or_fails_does_not_stop_it_at_the_others(tmp_path: Path, no_namespaces: None) -> None:
    code = """
def mark(client):
    if client.member.name == "n1":
        client.get("/absent")
    client.put("/mark", "1", headers={"Copy": "yes"} if client.member.name == "n3" else {})
    with open("done", "a") as done:
        print(client.member.name, (client.member.folder / "journal").read_text().count("/mark"), file=done)
"""
    file = write(tmp_path, "actions={'mark': mark}", code)
    result = run_trial(file, fault="action mark servers at 300ms", **SHORT).result  # type: ignore[arg-type]
    (fault,) = result.faults
    assert (result.verdict, result.trial, fault.kind, fault.targets) == ("valid", "complete", "action", ("n1", "n3"))
    assert Path("done").read_text() == "n3 1\n"
    failed, declined = fault.note.split("; ")
    assert failed.startswith("it failed at n1") and failed.endswith("HTTP 404: no such key")
    assert declined.startswith("n2 declined it") and declined.endswith("not the primary")


@pytest.mark.live
@pytest.mark.parametrize(
    ("call", "sentence"),
    [("client.pots('/')", "did you mean 'post'"), ("client.post('/', bdy='')", "bdy"), ("clint.post('/')", "clint")],
)
def test_a_mistake_in_one_is_a_usage_error(tmp_path: Path, no_namespaces: None, call: str, sentence: str) -> None:
    file = write(tmp_path, f"actions={{'mark': lambda client: {call}}}")
    with pytest.raises(UsageError, match=rf"the action mark \(kv.py, line \d+\).*{sentence}"):
        run_trial(file, nodes=1, fault="action mark at 100ms", **SHORT)  # type: ignore[arg-type]


@pytest.mark.parametrize(
    ("changes", "sentence"),
    [
        ("", "kv has no actions"),
        ("actions=['snapshot']", "a dict of functions"),
        ("actions={'snapshot': None}", r"actions\['snapshot'\]=None is invalid"),
        ("actions={'snapshot': lambda: None}", r"must be a function of \(client\)"),
        ("actions={'a snapshot': id}", "one word"),
        ("actions={'snapshots': id}", "did you mean 'snapshots'"),
        ("actions={'snapshot': id}, leader=None", "needs to know who leads"),
    ],
)
def test_what_is_refused_before_the_start(tmp_path: Path, changes: str, sentence: str) -> None:
    with pytest.raises(UsageError, match=sentence):
        own_commands(make_trial(write(tmp_path, changes), runtime="ray", fault="action snapshot at 1s"))
