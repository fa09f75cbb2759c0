"""A stored run opens without the plug-in that it ran."""

from bench.results import single_runs
from bench.trial import Trial

from .conftest import history, outcome_of


def test_the_report_of_a_violation(bench) -> None:
    _, folder = single_runs.keep(outcome_of(Trial(protocol="uninstalled"), verdict="invalid"), history())
    ran = bench("report", folder)
    assert ran.exit_code == 0, ran.output
    assert "a read went back" in (folder / "report.html").read_text()
