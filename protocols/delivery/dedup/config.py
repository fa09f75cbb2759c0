"""Parameters of producers and consumers, and what they promise together."""

from __future__ import annotations

from typing import Literal

import msgspec

from ..retrying import YEAR_S, RetryConfig, within

Dedup = Literal["none", "id", "sequence", "window", "bloom"]


class ServerConfig(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Parameters of a consumer.

    Attributes:
        dedup: what it remembers: nothing, every id, the last (epoch, sequence) of each producer and account, the ids of
            a time window, or a Bloom filter of ids.
        operation: what a message does to its account: add one, set it to the message's id, or write a ledger entry
            under that id.
        window_s: seconds for which an id stays in the window.
        bloom_bits: bits of the Bloom filter for each id of its capacity.
        bloom_capacity: ids for which the filter is sized.
    """

    dedup: Dedup = "id"
    operation: Literal["increment", "set", "ledger"] = "increment"
    window_s: float = 300.0
    bloom_bits: float = 9.59
    bloom_capacity: int = 100_000

    def validate(self, nodes: int) -> None:
        """Raise ``ValueError`` with one sentence if a value is out of range."""
        within(self, 0.0001, YEAR_S, "window_s")
        within(self, 1, 64, "bloom_bits")
        within(self, 1, 10**9, "bloom_capacity")


class ClientConfig(RetryConfig, frozen=True, kw_only=True):
    """Parameters of a producer.

    Attributes:
        acks: whether it waits for an acknowledgement; if not, it sends once and reports success (fire and forget).
        dedup: the consumer's; with ``sequence`` one message an account is in flight at a time.
        tries: the most tries of a request, the first included.
        backoff_s: seconds from the first try to the second; each further wait is twice as long.
        backoff_max_s: the longest wait, in seconds.
        jitter: the greatest share by which a wait is shortened at random.
        demand: what the run is judged by, if not by what these parameters promise.
    """

    acks: bool = True
    dedup: Dedup = "id"


def promises(server: ServerConfig, client: ClientConfig, nodes: int) -> tuple[str, ...]:
    """The models that hold. Sending once is not enough for at most once, as a network may duplicate too."""
    remembers = client.ends_within(server.window_s) if server.dedup == "window" else server.dedup != "none"
    return client.models(
        no_loss=client.acks and server.dedup != "bloom",
        no_duplicates=remembers or server.operation == "ledger",
        order=server.dedup == "sequence",
        window_s=server.window_s if server.dedup == "window" else 0.0,
    )


def allows(server: ServerConfig, client: ClientConfig, nodes: int, kind: str) -> dict[str, str]:
    """See :attr:`protocols.family.Family.allows`."""
    lost = "a Bloom filter takes some new ids for known ones (dedup=bloom)"
    twice = f"ids are remembered for {server.window_s:g} s only (window_s), and retries came later"
    return {
        "lost_effects": lost if client.acks else "the producer does not wait for acknowledgements (acks=false)",
        "duplicated_effects": twice if server.dedup == "window" else "the consumer does not deduplicate (dedup=none)",
    }
