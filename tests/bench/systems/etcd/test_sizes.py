"""etcd stores and returns values of the stated sizes, also those beyond a frame and a window of HTTP/2."""

import pytest

from bench import run_trial
from bench.systems.etcd.short_path import loaded, stored
from bench.systems.registry import description_of


@pytest.mark.parametrize(("size", "held"), [(8, 16), (16, 16), (200_000, 200_000)])
def test_a_value_keeps_its_size_and_its_number(size: int, held: int) -> None:
    number = (4711).to_bytes(8, "big")
    digits = stored(number + bytes(size - 8))
    assert (len(digits), loaded(digits)) == (held, number)


@pytest.mark.live
@pytest.mark.external
def test_large_values_are_served() -> None:
    if reason := description_of("etcd").missing():
        pytest.skip(reason)
    sizes = "mix(40%: 100, 30%: 20kB, 30%: 200kB)"
    result = run_trial("etcd", nodes=1, value_bytes=sizes, rate=40, duration=2, param={"request_timeout_s": 5}).result
    assert (result.verdict, result.operations.fail, result.operations.info) == ("valid", 0, 0)
