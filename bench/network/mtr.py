"""The reports of ``mtr`` (``--report``, ``--csv``, ``--json``) and of WinMTR: round trips and loss to the last hop.

Earlier hops are ignored: routers answer probes slowly or not at all, and still forward everything.
"""

import math
import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from statistics import NormalDist, fmean
from typing import Any, NamedTuple

import msgspec

from ..errors import UsageError
from ..support.files.cells import Sheet
from ..support.files.text import TextFile
from ..support.limits import check_nesting
from .pings import Ping
from .tables import printed

_TITLES = re.compile(r"(?<!\s)(?:\s++(?:Loss%|Drop|Rcv|Snt|Last|Best|Avg|Wrst|StDev|Gmean|Jttr|Javg|Jmax|Jint)){3,}$")
_HOP = re.compile(r"\d+\.(?:\|--|`\|--|\s)\s*(?:AS\S+\s+)?(\S+)(.*)")
NEEDED = ("Loss%", "Snt", "Avg", "Best", "Wrst", "StDev")
"""A default for a missing column would hide the loss or the tail of the latency."""
MOST_PROBES = 1000
"""Round trips that stand for one report, at most."""

Fields = Mapping[str, Any]


class Hop(NamedTuple):
    """The last hop of one report. Times are round trips in ms, and ``loss`` is a share."""

    host: str
    sent: int
    loss: float
    best: float
    mean: float
    worst: float
    deviation: float


def last_hops(source: TextFile) -> list[Hop]:
    """The last hop of each report in a file; empty if it holds none.

    Raises:
        UsageError: the destination never answered, or its line is damaged.
    """
    head = source.head(20_000)
    if '"hubs"' in head:
        reports = _json(source)
    elif "WinMTR" in head:
        reports = list(_windows(source))
    elif re.search(r"MTR\.\d", head):
        reports = list(_csv(source))
    else:
        reports = list(_text(source)) if "Avg" in head or ".|--" in head else []
    return [_hop(source.path, hops[-1]) for hops in reports if hops]


def _json(source: TextFile) -> list[list[Fields]]:
    check_nesting(source.text, source.path)
    try:
        return [[dict(hop) for hop in msgspec.json.decode(source.text)["report"]["hubs"]]]
    except (ValueError, LookupError, TypeError, RecursionError, msgspec.DecodeError):
        raise UsageError(f"{source.path} looks like the output of mtr --json, but is not one whole report") from None


def _csv(source: TextFile) -> Iterator[list[Fields]]:
    sheet = Sheet(source.text)
    titles: list[str] = []
    hops: list[Fields] = []
    for _, cells in sheet.rows(source.path, sheet.separator()):
        if "avg" in (lowered := [cell.lower() for cell in cells]):
            titles = lowered
        elif any(cell.startswith("MTR.") for cell in cells):
            hop = dict(zip(titles, cells, strict=False))
            if hops and (len(hop.get("hop", "")), hop.get("hop", "")) <= (len(hops[-1]["hop"]), hops[-1]["hop"]):
                yield hops
                hops = []
            hops.append({"hop": "", **hop, "host": hop.get("ip", "")})
    yield hops


def _windows(source: TextFile) -> Iterator[list[Fields]]:
    hops: list[Fields] = []
    for _, line in printed(source):
        first, *values = (cell.strip() for cell in line.strip("|").split("|"))
        host, dash, loss = first.rpartition(" - ")
        if "Avrg" in values:
            yield hops
            hops = []
        elif dash and line.startswith("|"):
            whole = len(values) == 6
            fields = dict(zip(("Snt", "Rcv", "Best", "Avg", "Wrst", "Last"), values, strict=True)) if whole else {}
            hops.append({**fields, "Loss%": loss, "StDev": 0, "host": host.strip()})
    yield hops


def _text(source: TextFile) -> Iterator[list[Fields]]:
    titles: list[str] = []
    hops: list[Fields] = []
    for _, line in printed(source):
        if match := _TITLES.search(line):
            yield hops
            titles, hops = match[0].split(), []
        elif (titles or ".|--" in line) and (match := _HOP.match(line)):
            titles = titles or ["Loss%", "Snt", "Last", "Avg", "Best", "Wrst", "StDev"]  # pasted without its header
            values = match[2].split()[-len(titles) :]
            whole = len(values) == len(titles)
            hops.append({**(dict(zip(titles, values, strict=True)) if whole else {}), "host": match[1]})
    yield hops


def _hop(path: Path, fields: Fields) -> Hop:
    lowered = {re.sub(r"[\W_]", "", str(title)).lower(): value for title, value in fields.items()}

    def number(title: str, default: Any = None) -> float:
        return float(str(lowered.get(title.lower().rstrip("%"), default)).rstrip("%").replace(",", "."))

    host = str(fields.get("host", ""))
    try:
        if host in ("???", "(waiting") or number("Loss%", 0) >= 100:
            raise UsageError(
                f"{path}: the last hop of mtr's report never answered, so the round trip to the destination is "
                "unknown. Probe a port that is open, as in mtr --tcp --port 2380"
            )
        mean = number("Avg")
        if missing := [title for title in NEEDED if title.lower().rstrip("%") not in lowered]:
            raise UsageError(
                f"{path}: mtr's report has no column {', '.join(missing)}. It needs {', '.join(NEEDED)}, "
                "which mtr prints unless --order is given"
            )
        sent, loss = int(number("Snt")), number("Loss%") / 100
        hop = Hop(host, sent, loss, number("Best"), mean, number("Wrst"), number("StDev"))
        if not (0 <= hop.best <= mean <= hop.worst <= 3.6e6 and hop.sent > 0 and hop.loss >= 0 <= hop.deviation < 1e7):
            raise ValueError
    except (ValueError, OverflowError):
        raise UsageError(
            f"{path}: the last hop of mtr's report, {host}, is cut off or damaged: it needs Best <= Avg <= Wrst in ms"
        ) from None
    return hop


def pings_of(hops: Sequence[Hop]) -> tuple[list[Ping], float]:
    """Round trips that agree with the statistics of the reports, and the share of probes that was lost."""
    pings = [Ping(None, ms / 1e3, hop.host) for hop in hops for ms in _round_trips(hop)]
    return pings, sum(hop.loss * hop.sent for hop in hops) / sum(hop.sent for hop in hops)


def _round_trips(hop: Hop) -> list[float]:
    """The best, the worst, and between them a lognormal delay above the best that keeps the mean and the deviation."""
    answered = round(hop.sent * (1 - hop.loss))
    if answered < 3:
        return [hop.best, hop.worst]
    rest = min(answered, MOST_PROBES) - 2
    above = max(0.0, ((rest + 2) * hop.mean - hop.best - hop.worst) / rest - hop.best)
    squares = (rest + 1) * hop.deviation**2 - (hop.worst - hop.mean) ** 2 - (hop.best - hop.mean) ** 2
    variance = max(0.0, squares / rest - (hop.best + above - hop.mean) ** 2)
    sigma = math.sqrt(math.log1p(variance / above**2)) if above > 1e-6 else 0.0
    shape = [math.exp(sigma * NormalDist().inv_cdf((rank + 0.5) / rest)) for rank in range(rest)]
    scale = above / fmean(shape)
    return [hop.best, *(min(hop.worst, hop.best + scale * each) for each in shape), hop.worst]


def told(hops: Sequence[Hop]) -> str:
    """What the reports say, and what is made of it."""
    sent = sum(hop.sent for hop in hops)
    mean = sum(hop.mean * hop.sent for hop in hops) / sent
    return (
        f"mtr's last hop, {', '.join(dict.fromkeys(hop.host for hop in hops))}: {sent:,} probes, round trip "
        f"{mean:.3g} ms on average, longest {max(hop.worst for hop in hops):g} ms; mtr keeps no single round trips, "
        "so delays are fitted to its statistics"
    )
