"""Networks as somebody measured them: round trips between regions, or what ``ping`` and others measured over time.

Tables may have commas, semicolons or tabs between their cells, or be as psql, mysql and Markdown draw them. They may
have decimal points or commas, a title above, and any order of columns. A unit stands in a column's name (``rtt_ms``,
``RTT (ms)``) or behind each number; where it is missing, it is asked for.

Round trips (``--network FILE``), as a matrix, whose first cell is free for a title with the unit, or a pair a line::

    rtt_ms,  eu,  us,  jp          from,to,rtt_ms
    eu,     0.6,  80, 250          eu,us,80
    us,        , 0.6, 150          eu,jp,250
    jp,        ,    , 0.6          us,jp,150

What is empty is taken from the other half; where both are given, their mean counts, but each direction has its own
delay if the title says ``one way``. Within a region it is 0 unless given. The name of a region is never taken for a
unit, and a line that begins with ``#`` is a comment. A run says what it took from the file, what it assumed, and which
columns it left out.

| a table of pairs has | it gives |
|---|---|
| only a median or an average | lognormal one-way delays around half of it, with an assumed sigma of 0.3 |
| also ``min_ms``, ``p99_ms``, ``max_ms``, ``std_ms`` ... | delays that add up to round trips with these statistics |
| ``loss_pct``, ``loss_ratio``, or ``sent`` with ``received`` or ``lost`` | the share of lost round trips |

The two delays of a round trip are independent, so up to about 1% of round trips may exceed a table's maximum.

Of several columns for one end, such as ``from_cloud`` and ``from_region``, that of the region counts, or else the one
whose values determine the others. If none does, the table is refused.

Servers and clients each take the regions in turn from the first. ``FILE:London+Frankfurt`` uses only these regions, in
this order; the other pairs may then be missing, and a row of a matrix needs no column. A word that only one label
has, such as ``us-east-1``, stands for that label.

A column such as ``bandwidth_mbit``, ``Gbps`` or ``bandwidth (MB/s)`` gives the bandwidth from one region to another,
which all their links share. The other direction has the same, unless it has a row. Within one region it is the
bandwidth of each link. An empty cell is no limit.

A table of pairs is a log if it repeats a pair and has a column ``time``, or has a pair three times. Each link's delays
are then fitted to that pair's round trips, and the pair's unanswered pings are its loss. If a
link has an outage, all links are replayed in their order instead, each with its own outages. Of a log of averages, each
pair's median counts; rows that also have a maximum are pooled, so that the slow ones give the tail.
``--latency`` reads a log of several links as a network too, if it has every pair.

Latencies (``--latency FILE``, ``--client-latency FILE``) are the output of ``ping`` (Linux, macOS, Windows) or
``fping``, or a table with a column of round trips (``rtt_ms``, ``ping (ms)``), or of one-way delays
(``latency_ms``, ``delay_ms``). Pings without an answer, and empty cells, -1 or ``timeout`` in a table, are a loss.
So is a 0 among much longer round trips. Runs that were appended to one file all count.
A log of ``ping`` is compared with its own totals: a run without any reply counts as lost pings, missing lines do not
if the totals say that they were answered, and a note names any disagreement.
Of a report of ``mtr`` (text, ``--csv`` or ``--json``) the last hop counts: its loss, and delays that are fitted to its
best, average and worst round trip and their deviation. So they are for a log with only the totals of ``ping``, and for
a table with a mean and a maximum in each row; their tail is an assumption. A table may have one column per host, such
as ``db1 (ms)``, and the hosts are then mixed. If answers and losses take turns at irregular times, each line is a
change between up and down, and each down begins an outage.

Where each ping of one host has its time (``-D``, ``date``, ``ts``, a column ``time``), the trace is replayed in its
order: a message takes what was measured when it is sent, counted from the beginning of the load, on every link alike.
Past its end the trace begins anew. Lost pings in a row, more than chance explains, are an outage of all links. If the
trace is longer than the load, seed 1 meets its worst stretch, and further seeds are spread evenly over it. The worst
stretch has the longest outage, or else the highest mean delay. With ``--trace-order worst`` all seeds meet it, and with
``time`` they meet the beginning. Before and after the load, each message takes the median.
A bound on a p99 stays undecided if more than 1% of the log is worse than every stretch in which the bound was met.
A log whose clock goes back by an hour or more is refused.

``--trace-order random`` draws the delay of each message by itself, as it is done where times are missing. Up to 4,000
delays are then fitted so that round trips have the median, the p99 and the maximum of the pings. The maximum of a
longer log comes more often than it was measured. Fewer than ten pings are only halved.
Of one-way delays, 1,000 quantiles are kept, with both extremes.
"""

import os
import re
from collections.abc import Sequence
from contextlib import suppress
from itertools import combinations, permutations
from pathlib import Path
from statistics import fmean

from ..errors import UsageError, unknown_name
from ..units import listed
from .batches import totals_in
from .fit_notes import Known, fit_notes, known_of
from .latency import Empirical
from .links import Measured, Pair, Summary, factor_of, is_log, links_in, read_links, regions_of, unit_of_trips
from .losses import zero_is_loss
from .mtr import last_hops
from .once import once_per_file
from .placement import folded, region_named
from .presets import NETWORKS, SIGMA, network
from .quantities import unit_of, words
from .spec import Network, Regions
from .spread import fitted
from .tables import TIMES, Table, ends_of, is_lost, is_total, opened, unquoted, ways
from .traces import (
    MOST_SAMPLES,
    ORDERS,
    each_way,
    gap_in,
    hidden_outage,
    pings_in_table,
    printed_pings,
    quantiles,
    read_file,
    read_trace,
    trips_of,
)

__all__ = ["is_csv", "is_file", "network_of", "places_in", "quantiles", "read_latency", "read_network"]

MOST_REGIONS = 200
MOST_FITTED = 200_000
"""Delays of all links together, as long as each keeps 200: every trial carries them."""
_SUFFIXES = (".csv", ".tsv", ".txt", ".log", ".out", ".gz")
_FORM = "a table of round trips between regions, with the columns from,to,rtt_ms"
_UNIT = re.compile(r"\s*[\[(](\w+)[\])]$")


def network_of(text: str, order: str = "time") -> Network:
    """The network of that name, or the one that was measured into a file of that name; either may have ``:A+B``.

    Raises:
        UsageError: there is neither, or the file is no such table.
    """
    if text.partition(":")[0] in NETWORKS or (file := file_of(text)) is None:
        return network(text)
    return read_network(Path(file), _regions_in(text, file), order)


def _regions_in(text: str, file: str) -> list[str] | None:
    return text[len(file) + 1 :].split("+") if text != file else None


def network_notes(text: str, order: str = "time", *, assumed: bool = True) -> list[str]:
    """Sentences about what :func:`network_of` takes from a file, assumes and leaves out; none for a name.

    A caller that fills the file's gaps with its own values turns ``assumed`` off.
    """
    if text.partition(":")[0] in NETWORKS or (file := file_of(text)) is None:
        return []
    found, names = _read(Path(file), _regions_in(text, file), order)
    pairs = [(one, other) for one in names for other in names if one < other]
    unknown = [pair for pair in pairs if not _has_spread(found, *pair)]
    notes = list(found.notes)
    if assumed and unknown:
        which = "" if unknown == pairs else f" for {len(unknown)} of {len(pairs)} pairs"
        notes.append(
            f"The file has no spread{which}, so one-way delays are assumed to be lognormal with sigma {SIGMA}, and "
            "a round trip's p99 is 1.7 times its median. A table of pairs may have a column such as p99_ms."
        )
    if assumed and (missing := [name for name in names if (name, name) not in found.rtt]):
        notes.append(
            f"Round trips within {'a region' if missing == list(names) else listed(missing)} are assumed to be 0."
        )
    if mute := [pair for pair in sorted(found.silent) if set(pair) <= set(names) and pair[0] != pair[1]]:
        notes.append(f"No ping from {listed([' to '.join(pair) for pair in mute])} was answered; the other way counts.")
    return notes


def file_of(text: str) -> str | None:
    """The file of ``FILE`` or ``FILE:A+B``; None if the text names none."""
    files = [text, *(text[:place] for place, char in enumerate(text) if char == ":")]
    return next(filter(os.path.isfile, files), None) or next(filter(is_file, files), None)


def is_file(text: str) -> bool:
    """Whether an option names a file of measurements."""
    try:
        return text.strip().lower().endswith(_SUFFIXES) or Path(text).is_file()
    except (OSError, ValueError):  # too long for a name, as a mixture may be
        return False


is_csv = is_file  # as it was called when only CSV was read


def read_latency(path: Path, order: str = "time") -> Empirical:
    """The latency of a file of measurements, with its loss and, if it has times, its trace; see the module.

    Args:
        path: what ``ping``, ``fping`` or ``mtr`` printed, or a table.
        order: how a trace is used: ``even``, ``time`` or ``random``.

    Raises:
        UsageError: with the line that is wrong.
    """
    with unquoted(path):
        return read_trace(path, order)


def read_network(path: Path, regions: Sequence[str] | None = None, order: str = "time") -> Network:
    """The network of a file of round trips; see the module. With ``regions``, it has only those, in that order.

    ``order`` says how a log with an outage is used, as for :func:`read_latency`.

    Raises:
        UsageError: with the line that is wrong, or the pair that is missing.
    """
    return _network(path, None if regions is None else tuple(regions), order)


@once_per_file
def _network(path: Path, regions: tuple[str, ...] | None, order: str) -> Network:
    found, names = _read(path, regions, order)
    rtt = tuple(tuple(_between(path, found, one, other) for other in names) for one in names)
    count = _fitted_count(names)
    logged = tuple(tuple(_delays(found, one, other, count) for other in names) for one in names)
    rates = tuple(tuple(found.bandwidths.get((one, other), 0.0) for other in names) for one in names)
    return Network(
        regions=Regions(
            names=names,
            rtt=rtt,
            sigma=SIGMA,
            place=tuple(range(len(names))),
            measured=logged if any(map(any, logged)) else None,
            bandwidth=rates if any(map(any, rates)) else None,
        )
    )


def _fitted_count(names: Sequence[str]) -> int:
    return min(MOST_SAMPLES, max(200, MOST_FITTED // len(names) ** 2))


def _read(path: Path, regions: Sequence[str] | None, order: str) -> tuple[Measured, tuple[str, ...]]:
    """What the file says, and the regions that are used."""
    if order not in ORDERS:
        raise unknown_name("order of a trace", order, ORDERS)
    with unquoted(path):
        found = _measured(path, order, None if regions is None else tuple(regions))
    names = found.names if regions is None else _chosen(path, found.names, regions)
    if len(names) > MOST_REGIONS:
        raise UsageError(f"{path} has {len(names)} regions; {MOST_REGIONS} at most: choose some, as in {path}:A+B")
    return found, names


def _ways(found: Measured, one: str, other: str) -> list[Pair]:
    """The directions whose measurements count for messages from one region to the other."""
    given = [pair for pair in dict.fromkeys(((one, other), (other, one))) if pair in found.rtt]
    if zero_is_loss([found.rtt[pair] for pair in given]):  # as in the unused half of a matrix
        given = [pair for pair in given if found.rtt[pair]]
    return given[:1] if found.directed else given


def _summaries(found: Measured, one: str, other: str) -> list[Summary]:
    return [found.summaries[pair] for pair in _ways(found, one, other) if pair in found.summaries]


def _has_spread(found: Measured, one: str, other: str) -> bool:
    return bool(found.delays) or any(len(each.statistics) > 1 for each in _summaries(found, one, other))


def _delays(found: Measured, one: str, other: str, count: int) -> Empirical | None:
    """The measured delays of a link, or so many fitted ones; None if the file has neither its spread nor a loss."""
    if logged := found.delays.get((one, other)) or found.delays.get((other, one)):
        return logged
    summaries = _summaries(found, one, other)
    loss = sum(each.loss for each in summaries) / max(1, len(summaries))
    spread = [each for each in summaries if len(each.statistics) > 1]
    if not (spread or loss):
        return None
    fits = [fitted(each.statistics, count, directed=found.directed) for each in spread or summaries]
    samples = tuple(sum(delays) // len(fits) for delays in zip(*fits, strict=True))
    return Empirical(samples, loss if found.directed else each_way(loss))


@once_per_file
def _measured(path: Path, order: str, regions: tuple[str, ...] | None) -> Measured:
    source = opened(path)
    if last_hops(source):
        raise UsageError(f"{path} is a report of mtr: --latency takes it; --network takes {_FORM}")
    if source.text.lstrip().startswith(("{", "[{")):
        raise UsageError(f"{path} is JSON: --network takes {_FORM}")
    table = _table(path)
    if not table.header.cells:
        raise UsageError(f"{path} is empty: write round trips between regions")
    if (ends := ends_of(table)) is None:
        return _matrix(table, choosing=regions is not None)
    return read_links(table, ends, order, _chosen(path, regions_of(table, ends), regions or ()))


def _table(path: Path) -> Table:
    table = Table(path, opened(path).text, _is_header)
    _name_alike(table)
    return table


def logged_network(text: str, order: str = "time") -> Network | None:
    """The network that ``--latency`` stands for if it names a log of several links; None for anything else.

    A log that lacks a pair is no network either, unless regions are chosen: then the missing pair is an error.
    """
    if (file := file_of(text)) is None:
        return None
    if file != text:
        return network_of(text, order)
    return _logged_network(Path(file), order)


@once_per_file
def _logged_network(path: Path, order: str) -> Network | None:
    with suppress(UsageError):
        if is_log(table := _table(path)) and links_in(table) > 1:
            return read_network(path, None, order)
    return None


@once_per_file
def places_in(path: Path) -> str:
    """A hint where the latencies of a file come from several places, each of which could have its own; else empty."""
    pings, what = printed_pings(path), "hosts"
    if pings is None:
        with suppress(UsageError):
            regions = read_network(path).regions
            if regions is not None and len(regions.names) > 2:
                return "round trips between regions are mixed on every link"
        with suppress(UsageError):
            pings, what = pings_in_table(path, opened(path).text, "random"), "links"
    count = len({each.host for each in pings or ()})
    return f"pings of {count} {what} are mixed on every link" if count > 1 else ""


def doubts_about(path: Path, order: str = "time") -> list[str]:
    """What a user should know about how a file of latencies was read."""
    found = read_file(path, order)
    if not found.single:
        return list(found.notes)
    said = [*found.notes, *hidden_outage(found.pings, order), *gap_in(found.pings)]
    if mixed := places_in(path):
        said.append(f"{mixed}; --network takes a table from,to,rtt_ms that has every pair, and gives each its own")
    return list(filter(None, said))


def latency_fit(path: Path, order: str = "time") -> list[str]:
    """Sentences that put the round trips of a file of latencies beside those that are drawn from it."""
    link, found = read_latency(path, order), read_file(path, order)
    return fit_notes({"": (known_of(trips_of(found.pings), single=found.single), link)}, directed=found.directed)


def network_fit(text: str, order: str = "time") -> list[str]:
    """The same for the links of the file that :func:`network_of` reads."""
    file = file_of(text) or text
    found, names = _read(Path(file), _regions_in(text, file), order)
    links: dict[str, tuple[Known, Empirical]] = {}
    for one, other in permutations(names, 2) if found.directed else combinations(names, 2):
        if link := _delays(found, one, other, _fitted_count(names)):
            rows = [dict(each.statistics) for each in _summaries(found, one, other)]
            stated = {name: fmean(each[name] for each in rows if name in each) for row in rows for name in row}
            known = found.known.get((one, other)) or found.known.get((other, one)) or stated
            links[f"from {one} to {other}"] = known, link
    return fit_notes(links, directed=found.directed)


@once_per_file
def times_one_link(path: Path) -> bool:
    """Whether a file has round trips one after the other, of pings or with their times, and none between regions."""
    source = opened(path)
    if last_hops(source) or printed_pings(path) is not None:
        return True
    if totals_in(line for _, line in source.lines((), damaged=True))[0]:
        return True
    table = Table(path, source.text, _is_header)
    names = table.header.cells
    if ends_of(table) or {cells[0] for _, cells in table.rows} & set(names[1:]):
        return False
    return len(names) == 1 or any(set(words(name)) & TIMES for name in names)


def _is_header(cells: Sequence[str]) -> bool:
    """Several columns with a name: a title has one cell."""
    return sum(map(bool, cells[1:])) > 1 or (len(cells) == 2 and bool(cells[1]))


def _name_alike(table: Table) -> None:
    """Spell each region as where it comes first: ``Paris``, ``paris`` and either way of writing an accent are one."""
    known: dict[str, str] = {}
    for _, cells in (table.header, *table.rows):
        for place, cell in enumerate(cells):
            cells[place] = known.setdefault(folded(cell), cell)


def _between(path: Path, found: Measured, one: str, other: str) -> int:
    pairs = (one, other), (other, one)
    if given := [found.rtt[pair] for pair in _ways(found, one, other)]:
        return sum(given) // len(given)
    if one == other:
        return 0
    lost = ", because none of their pings was answered" * bool(found.silent.intersection(pairs))
    choose = f": add it, or choose other regions, as in {path}:A+B" * (len(found.names) > 2)
    raise UsageError(f"{path} has no round trip between {one} and {other}{lost}{choose}")


def _chosen(path: Path, names: Sequence[str], chosen: Sequence[str]) -> tuple[str, ...]:
    """These regions as the file spells them."""
    found: list[str] = []
    for region in map(str.strip, chosen):
        if (name := region_named(region, names, f"region of {path}")) in found:
            raise UsageError(f"the region {region} is given twice")
        found.append(name)
    return tuple(found)


# --- a matrix -------------------------------------------------------------------------------------------------------


def _matrix(table: Table, choosing: bool) -> Measured:
    """``choosing``: only some regions are used. Otherwise a row without a column is more likely misspelt."""
    every = list(table.header.cells)
    _leave_out_remarks(table)
    line, header = table.header
    title = header[0]
    labels = {cells[0] for _, cells in table.rows}
    # A region's name may look like a unit, as in "East US" or "Ohio (us)". A unit is what its row's label lacks.
    units = [unit_of(found[1]) if name not in labels and (found := _UNIT.search(name)) else 0 for name in header[1:]]
    names = tuple(_UNIT.sub("", name) if unit else name for name, unit in zip(header[1:], units, strict=True))
    if not labels & set(names) and not (ways(title) and unit_of(title)):
        if printed_pings(table.path):
            raise UsageError(f"{table.path} is what ping printed: --latency takes it; --network takes {_FORM}")
        table.refuse(line, "the header is neither 'rtt_ms,REGION,REGION,...' nor 'from,to,rtt_ms' (or _s, _us)")
    if not names or not all(names) or len(set(names)) < len(names):
        table.refuse(line, "the header names each region once, and none is empty")
    for at, label in ((line, is_total(names)), *((row.line, is_total(row.cells[:1])) for row in table.rows)):
        if label:
            table.refuse(at, f"{label!r} is not a region, but a total as spreadsheets add it: leave it out")
    cells = [cell for row in table.rows for cell in row.cells[1:]]
    unit = unit_of_trips(table, title, cells, written=next(filter(None, units), 0))
    _refuse_commas(table)
    known: dict[Pair, int] = {}
    seen, numbers, factor = set(), table.numbers(cells), factor_of(table, title)
    for line, (region, *measured) in table.rows:
        if region not in names and not choosing:
            choose = f"correct it, or choose regions, as in {table.path}:A+B"
            table.refuse(line, f"region {region!r} is not in the header ({', '.join(names)}): {choose}")
        if region in seen:
            table.refuse(line, f"region {region} has a second row")
        seen.add(region)
        for other, own, text in zip(names, units, measured, strict=False):
            if not is_lost(text):
                what = f"round trip {region} to {other}"
                known[region, other] = table.ns(numbers, line, text, own or unit, what) * factor
    notes = [f"The matrix gives one typical {'one-way delay' if factor == 2 else 'round trip'} per pair."]
    notes += [f"The column {name} is left out." for name in every[len(header) :]] + table.left_out(range(len(header)))
    names = tuple(dict.fromkeys((*names, *table.column(0))))
    return Measured(names, known, factor == 2, notes=notes)


def _leave_out_remarks(table: Table) -> None:
    """A last column without a number, whose name no row has, is none of a region."""
    name, rows = table.header.cells[-1], [row.cells for row in table.rows]
    cells = [cells[-1] for cells in rows if len(cells) == len(table.header.cells)]
    if len(table.header.cells) < 2:
        return
    if len(cells) < 2 or name in {cells[0] for cells in rows} or any(re.search(r"\d", cell) for cell in cells):
        return
    if not all(map(is_lost, cells)):
        width = len(table.header.cells) - 1
        for row in (table.header.cells, *rows):
            del row[width:]


def _refuse_commas(table: Table) -> None:
    """A triangle of whole numbers in which only some regions have a round trip within them: 80,5 may be 80.5."""
    lengths = {len(row.cells) for row in table.rows}
    cells = [cell for row in table.rows for cell in row.cells[1:]]
    if not table.commas or len(lengths) == 1 or not all(re.fullmatch(r"\d*", cell) for cell in cells):
        return
    names = table.header.cells
    within = [row for row in table.rows if row.cells[0] in names and len(row.cells) > names.index(row.cells[0])]
    within = [row for row in within if row.cells[names.index(row.cells[0])]]
    if within and len(within) < len(table.rows):
        text = ",".join(within[0].cells[-2:])
        either = f"{text.replace(',', '.')}, or {text.replace(',', ' and ')}"
        table.refuse(within[0].line, f"is {text} {either}? Write decimals with a point, or ';' between the cells")
