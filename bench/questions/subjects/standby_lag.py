"""Whether Patroni has a standby to promote, for ``bench ask failover-timeout``.

A standby stays out of the race for the leader key if the last position that the primary wrote to etcd is more than
``maximum_lag_on_failover`` bytes ahead of the WAL that it has received (``Ha.is_lagging`` in Patroni's ha.py).
"""

from __future__ import annotations

from dataclasses import dataclass

from ...report.results.answer import Choice, Configuration, words
from ..inputs import size_text


@dataclass(frozen=True)
class Lag:
    """The bytes of WAL that the most advanced standby lacks, and the most that Patroni allows."""

    lacks: int
    limit: int

    @property
    def blocks(self) -> bool:
        """Whether no standby is eligible."""
        return self.lacks > self.limit

    def advice(self, timers: str) -> str:
        """The recommendation if none is. ``timers`` is the rest of the remedy; empty if they may stay."""
        return (
            f"No failover: every standby lags by {size_text(self.lacks)} or more, and maximum_lag_on_failover allows "
            f"{size_text(self.limit)}, so none is promoted, whatever the ttl. Remove the lag{timers}."
        )

    def rows(self, rows: list[Choice]) -> list[Choice]:
        """The present setting without a failover, and then the given rows, which hold once the lag is gone."""
        now = next(each for each in rows if each.current)
        stuck = (*now.metrics[:2], words("no failover"), words("no failover"))
        return [
            Choice(f"{now.setting}, lag {size_text(self.lacks)}", stuck, current=True),
            *(Choice(f"{each.setting}, no lag", each.metrics, recommended=each.recommended) for each in rows),
        ]

    def ways_out(self) -> list[Configuration]:
        """Both give up the writes that the standby lacks, so neither is the recommendation."""
        limit = 2 * self.lacks  # the lag varies
        return [
            Configuration(
                f"If the lag must stay, and a failover may lose {size_text(limit)} of WAL or more",
                (f"patronictl edit-config --set maximum_lag_on_failover={limit}",),
            ),
            Configuration(
                "If the primary is already dead, and you give up the writes that the standby lacks",
                ("patronictl failover --candidate NAME",),
            ),
        ]

    def assumes(self) -> str:
        """The rule, and how to see that it applies."""
        rule = (
            f"A standby that lags by over {size_text(self.limit)} is not promoted, and logs "
            '"My wal position exceeds maximum replication lag".'
        )
        if self.blocks:
            return f"{rule} The lag is of WAL that it has not received, and lasts until the primary dies."
        return f"{rule} If all do, there is no failover; lag= says how far the best one is behind."
