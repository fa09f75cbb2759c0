"""The load of ``practice`` separates the models, and ``recipes`` finds harm without compare-and-set only."""

from __future__ import annotations

import pytest

from tests.experiments.small import concluded, run, script

PRACTICE, RECIPES = "consistency-models/practice", "consistency-models/recipes"


def test_every_store_gets_the_same_operations_and_no_link_between_the_sides_is_left() -> None:
    practice = script(PRACTICE)
    trials = [practice.trial(store, 3) for store in practice.STORES]
    assert len({trial.workload for trial in trials}) == 1
    staying, before, after = (set(cut.links) for cut in practice.cuts(3, 3))
    assert {("n1", "n2"), ("n3", "n1"), ("c1", "n2"), ("n1", "c2")} <= staying
    assert not {("n2", "n3"), ("c1", "n1"), ("c2", "n3")} & staying
    assert ("c3", "n1") in before - after
    assert {("c3", "n2"), ("n3", "c3")} <= after - before


@pytest.mark.long
def test_each_weaker_model_is_exposed() -> None:
    result = run(PRACTICE, "store=dynamodb-strong,sequential,causal,cassandra-one", seeds=2)
    table = concluded(PRACTICE, result).table
    assert table is not None
    cells = [dict(zip(table.columns, (each.value for each in row.metrics), strict=True)) for row in table.rows]
    # Cassandra's hints have not arrived when the last reads are compared.
    models = ("linearizable", "sequential", "causal", "eventual")
    assert [[row[name] for name in models] for row in cells] == [[1, 1, 1, 1], [0, 1, 1, 1], [0, 0, 1, 1], [0, 0, 0, 0]]
    assert [(row["minority reads"], row["minority writes"]) for row in cells] == [(0, 0), (1, 0), (1, 1), (1, 1)]
    assert [row["reads after moving"] for row in cells] == [0, 0, 0, 1]
    assert table.rows[0].setting.endswith("(modelled)")


@pytest.mark.long
def test_lost_writes_are_counted_out_of_all_acknowledged_writes() -> None:
    row = run(PRACTICE, "store=cassandra-skew").frame().iloc[0]
    assert 0 < row["lost_writes"] < row["lost_writes_of"] / 4


def test_a_server_that_is_not_installed_is_left_out_with_a_sentence(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", "")
    sweep = script(PRACTICE).sweep
    assert "etcd" in sweep.grid["store"] and "etcd" not in [cell.point["store"] for cell in sweep.cells()]
    assert any(sentence.startswith("The rows of etcd are left out: ") for sentence in sweep.biases)


@pytest.mark.long
def test_only_compare_and_set_keeps_a_counter_and_it_stops_the_minority() -> None:
    result = run(RECIPES, "use=counter", "way=write-eventual,cas", "fault=none,partition")
    assert "only with compare-and-set" in concluded(RECIPES, result).answer
    cut = result.frame().query("fault == 'partition'").set_index("way")
    assert cut.loc["cas", "minority_per_s"] == 0 < cut.loc["write-eventual", "minority_per_s"]
