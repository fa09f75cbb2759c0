"""Settings that differ between the members of a server's file."""

from pathlib import Path

from bench import make_trial
from bench.subject import subject_of
from bench.trial.claims import promised

from .files import own_commands, write


def test_each_member_finds_its_own_value(tmp_path: Path) -> None:
    file = write(tmp_path, "settings={'weight': 1}, command=lambda m: [m.build, f'--weight={m.settings.weight}']")
    lines = own_commands(make_trial(file, runtime="ray", param={"weight": 2, "n2.weight": 6}))
    assert [line.rpartition("--weight=")[2] for line in lines] == ["2", "6", "2"]


def test_the_weakest_member_decides_what_is_promised(tmp_path: Path) -> None:
    promises = "promises=lambda settings: 'sequential' if settings.local else 'linearizable'"
    file = write(tmp_path, f"settings={{'local': False}}, command=lambda m: [m.build], {promises}")

    def models(*param: str) -> tuple[str, ...]:
        trial = make_trial(file, runtime="ray", param=param)
        return promised(trial, subject_of(trial.protocol).family)

    assert models("n3.local=true") == models("local=true") != models()
    assert models("local=true", "n1.local=false", "n2.local=false", "n3.local=false") == models()
