"""How many spans of a trace begin before their parents, by the skew of clocks?

Three processes broadcast to each other over links of 20 ms. The clock of n2 is ahead by the skew, that of n3 behind.
"""

from __future__ import annotations

from bench.faults.spec import ClockJump
from bench.network import Constant, Network
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import lines, unfolded
from bench.trial import Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload

WALL, LAMPORT = "spans.inverted_by_wall", "spans.inverted_by_lamport"


def trial(skew_s: float) -> Trial:
    """Clients and n1 have the right time."""
    skew = nanoseconds(skew_s)
    return Trial(
        protocol="broadcast",
        duration=nanoseconds(2),
        network=Network(latency=Constant(nanoseconds(0.02))),
        workload=Workload(clients=3, rate=None),
        faults=(ClockJump(at=0, target="n2", offset=skew), ClockJump(at=0, target="n3", offset=-skew)),
        trace=True,
    )


def conclude(result: SweepResult) -> Conclusion:
    """The share of inverted hops by skew."""
    df = result.frame()
    if WALL not in df or (df := df[df["trial"] == "complete"].dropna(subset=WALL)).empty:
        return Conclusion(answer="No live trial was complete, and only those have spans.")
    df = df.assign(ms=df["skew_s"] * 1e3)
    shares = df.groupby("skew_s")[WALL].mean()
    found = "no child span began before its parent"
    if shares.max() > 0:
        found = (
            f"child spans began before their parents from a skew of {shown(shares.index[shares > 0].min(), 's')} on, "
            f"at worst {shown(shares.max(), 'share')} of those on another node"
        )
    columns = {
        "out of order by wall clocks": statistic(WALL, "share", "mean"),
        "out of order by Lamport time": statistic(LAMPORT, "share", "mean"),
    }
    both = df.rename(columns={WALL: "inverted.by wall clocks", LAMPORT: "inverted.by Lamport time"})
    panel = lines(
        unfolded(both, ["inverted"], "clock", ["by wall clocks", "by Lamport time"]),
        "ms",
        "inverted",
        by="clock",
        title="Spans that begin before their parents",
        x_label="clocks are off by [ms]",
        y_label="spans that begin before their parents [%]",
        scale=100,
        log_x=bool(df["ms"].min() > 0),
    )
    logical = shown(df[LAMPORT].max(), "share") if df[LAMPORT].max() else "none"
    answer = f"By wall clocks, {found}. By Lamport time, {logical} did."
    return Conclusion(answer=answer, table=compared(df, "skew_s", columns), panels=[panel])


sweep = Sweep(
    name="span-skew",
    question="How many spans of a trace begin before their parents, by the skew of clocks?",
    grid={"skew_s": [0.001, 0.01, 0.02, 0.05, 0.2, 1.0]},
    trial=trial,
    seeds=0,
    live=2,
    metric=WALL,
    conclude=conclude,
    axes={
        "skew_s": "How far one server's clock is ahead and another's behind, in seconds. Spans appear out of order "
        "once two clocks differ by more than a message takes, which is 20 ms.",
    },
    biases=("A hop includes the sender's sync and the receiver's wait for a core: slower hops hide more skew.",),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
