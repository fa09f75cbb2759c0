"""Built-in stores get the same roll call as a server's file, and their clients return to a restarted member."""

from typing import Any

import pytest

from bench import run_trial
from bench.systems.declared import Router
from bench.systems.driver.roll_call import RollCall
from bench.systems.registry import description_of


@pytest.mark.slow
@pytest.mark.live
@pytest.mark.external
@pytest.mark.parametrize("name", ["etcd", "pysyncobj"])
def test_a_restarted_member_is_asked_again(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    if missing := description_of(name).missing():
        pytest.skip(missing)
    routers: list[Router[Any]] = []
    compared: list[dict[str, str]] = []
    create, values = Router.__init__, RollCall._values

    def created(router: Router[Any], *arguments: Any) -> None:
        create(router, *arguments)
        routers.append(router)

    async def seen(*arguments: Any) -> dict[str, str]:
        compared.append(await values(*arguments))
        return compared[-1]

    monkeypatch.setattr(Router, "__init__", created)
    monkeypatch.setattr(RollCall, "_values", seen)
    fault, param = "crash follower at 200ms for 100ms", {"election_timeout_s": 0.5}
    result = run_trial(name, clients=3, keys=4, rate=100, duration=5, fault=fault, param=param).result
    assert result.verdict == "valid"
    assert [each.turn % 3 for each in routers] == [0, 1, 2], "each client is back at its own member in time"
    assert [sorted(each) for each in compared] == [["n1", "n2", "n3"]] * 4
