"""Fetches what the hosts of a live trial have noted, and merges it into one record on the driver's clock."""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from itertools import repeat
from operator import itemgetter
from typing import NamedTuple

import msgspec

from protocols.family import Family

from ....history import spans
from ....history.emitted import Emitted
from ....network.delivered import link_delays
from ....trial import LinkCost
from ....trial.links import Names, ends_of, link_costs
from ....trial.record import Mark, RunRecord, Setback, Usage, acknowledged, spans_of
from ..machine.hostclock import monotonic_ns
from ..orders import HostReport, LoadReport, MarkNote, NodeReport
from ..workers.calls import answers
from .effects import ANSWER_S
from .fetching import Fetcher, NodeNotes
from .measured import bias_of, bound_by_generator, node_costs, spent_since, whole_load
from .messages import read_batches, recording
from .recorders import report as clock_report
from .supervisor import Supervisor

_decode = msgspec.msgpack.decode


class Reports(NamedTuple):
    """All that the hosts had to tell when a trial ended. Times within it are still those of their own clocks.

    Attributes:
        run_end: ns from the start of the load until they were asked.
        hosts, loads: the reports of the running processes and of the generators, by the name of their place.
        nodes: the report of each node, without what it spent on preloading.
        notes: the marks, events and positions of each node.
        messages: the recorded messages of each process, each batch with the name of its first node.
    """

    run_end: int
    hosts: dict[str, HostReport]
    loads: dict[str, LoadReport]
    nodes: dict[str, NodeReport]
    notes: dict[str, NodeNotes]
    messages: list[tuple[str, bytes]]


def fetch_reports(
    supervisor: Supervisor, start: int, preloaded: Mapping[str, NodeReport], advanced: Callable[[], None]
) -> Reports:
    """Ask every host for its reports and files.

    Args:
        supervisor: of the trial, whose last phase is over.
        start: of the load, in ns of the driver's clock.
        preloaded: the reports of the nodes after preloading, if there was any.
        advanced: called at first and after each piece of a file, so that a watchdog sees progress.
    """
    advanced()
    supervisor.effects.collect(wait=True)
    run_end = monotonic_ns() - start
    load_refs = supervisor.ask_generators("load_report")
    refs = supervisor.ask("report")
    ended = answers(load_refs, ANSWER_S, "for the history")
    successor_answers = answers(supervisor.ask_the_dead(), ANSWER_S, "for the report of its predecessor")
    successors = [_decode(answer, type=HostReport) for answer in successor_answers.values()]
    hosts = {name: _decode(each, type=HostReport) for name, each in answers(refs, ANSWER_S, "for its report").items()}
    every = (*hosts.values(), *successors)
    fetcher = Fetcher(supervisor, ANSWER_S, advanced)
    loads = {name: fetcher.load(name, _decode(answer, type=LoadReport)) for name, answer in ended.items()}
    notes = {name: noted for report in every for name, noted in fetcher.notes(report).items()}
    messages = [(report.nodes[0].name, data) for report in every for data in fetcher.messages(report)]
    supervisor.clocks.finish()
    nodes = {node.name: node for report in every for node in report.nodes}
    nodes |= {name: spent_since(before, nodes[name]) for name, before in preloaded.items() if name in nodes}
    return Reports(run_end, hosts, loads, nodes, notes, messages)


def record_of(reports: Reports, supervisor: Supervisor, family: Family, start: int, load_end: int) -> RunRecord:
    """The record of what the hosts have seen. It lacks what only the driver knows: faults and verdicts."""
    run_end, hosts, loads, nodes, notes, _ = reports
    history = supervisor.recorders.merge(loads)
    load = whole_load(loads.values())
    marks = _marks(supervisor, notes)
    servers = [nodes[name] for name in supervisor.servers if name in nodes]
    senders = [*servers, *(nodes[name] for name in supervisor.services)]
    generator_cpus = tuple(loads[each.name].cpu for each in supervisor.generators if each.name in loads)
    record = RunRecord(
        history=history,
        marks=marks,
        positions=_positions(supervisor, notes),
        emitted=_events(supervisor, notes),
        offered=load.offered,
        shed=load.shed,
        failures=load.failures,
        setbacks=_setbacks(supervisor, notes) if family.client.counts_attempts else None,
        usage=_usage(supervisor, notes),
        load_end=load_end,
        run_end=run_end,
        lives=[(at - start, node, up) for at, node, up in supervisor.lives],
        leaders=[(mark.at, mark.node) for mark in marks if mark.name == family.recovery[1]],
        messages_server=sum(node.to_servers for node in senders),
        messages_client=sum(node.to_clients for node in senders)
        + sum(nodes[name].to_servers for name in supervisor.clients if name in nodes),
        messages_dropped=sum(node.dropped for node in nodes.values()),
        messages_overflowed=sum(node.overflowed for node in nodes.values()),
        events=sum(node.turns for node in nodes.values()),
        links_busy=_summed(report.links_busy for report in hosts.values()),
        links_busy_later=_summed(report.links_busy_later for report in hosts.values()),
        links=_links(supervisor, nodes),
        link_delays=link_delays(report.delays for report in hosts.values()),
        costs=node_costs(servers, acknowledged(history, load_end), load_end),
        bias=msgspec.structs.replace(bias_of(load, hosts, load_end), generator_cpus=generator_cpus),
        late_timers=_late_timers(supervisor, hosts.values()),
        clock=clock_report(list(supervisor.placements.values()), supervisor.clocks, supervisor.recorders, load_end),
        bound_by_generator=next(filter(None, map(bound_by_generator, loads.values())), ""),
        workers=supervisor.workers(),
    )
    record.figures |= spans.figures(spans_of(record))
    return record


def _late_timers(supervisor: Supervisor, hosts: Iterable[HostReport]) -> dict[tuple[str, ...], list[tuple[int, int]]]:
    found = {}
    for report in (each for each in hosts if each.nodes):
        times = _to_load_time(supervisor, report.nodes[0].name, [at for each in report.late_timers for at in each])
        found[tuple(node.name for node in report.nodes)] = list(zip(times[::2], times[1::2], strict=True))
    return found


def _summed(parts: Iterable[Mapping[str, int]]) -> dict[str, int]:
    return dict(sum(map(Counter, parts), Counter[str]()))


def _links(supervisor: Supervisor, nodes: Mapping[str, NodeReport]) -> tuple[LinkCost, ...]:
    ends = ends_of(supervisor.trial, Names(supervisor.servers, supervisor.clients, supervisor.services))
    numbered = list(dict.fromkeys(ends.values()))
    sent = (
        (ends[name], numbered[end], messages, size)
        for name, node in nodes.items()
        for end, messages, size in (node.load.links if node.load else ())
    )
    return link_costs(sent, ends)


def add_messages(record: RunRecord, reports: Reports, supervisor: Supervisor, family: Family) -> None:
    """Give the record the messages that the processes have recorded. They are decoded only if somebody reads them."""
    batches = [
        batch
        for node, data in reports.messages
        for batch in read_batches(data, partial(_to_load_time, supervisor, node))
    ]
    names = (*supervisor.servers, *supervisor.clients, *supervisor.services)
    record.recorded = partial(recording, batches, names, family, record)


def _marks(supervisor: Supervisor, notes: Mapping[str, NodeNotes]) -> list[Mark]:
    found = (
        Mark(at, name, mark.name, mark.fields)
        for name, noted in notes.items()
        for at, mark in _with_load_times(supervisor, name, noted.marks)
    )
    return sorted(found, key=lambda mark: mark.at)


def _events(supervisor: Supervisor, notes: Mapping[str, NodeNotes]) -> list[Emitted]:
    found = (
        Emitted(at, name, note.name, note.fields)
        for name, noted in notes.items()
        for at, note in _with_load_times(supervisor, name, noted.emitted)
    )
    return sorted(found, key=lambda event: event.at)


def _setbacks(supervisor: Supervisor, notes: Mapping[str, NodeNotes]) -> list[Setback]:
    """Those since the start of the load."""
    timed = (each for name, noted in notes.items() for each in _with_load_times(supervisor, name, noted.setbacks))
    return [Setback(**note.fields) for at, note in timed if at >= 0]


def _usage(supervisor: Supervisor, notes: Mapping[str, NodeNotes]) -> list[Usage]:
    timed = (each for name, noted in notes.items() for each in _with_load_times(supervisor, name, noted.usage))
    return [Usage(at - note.fields["length"], at, note.fields["amounts"]) for at, note in timed]


def _positions(supervisor: Supervisor, notes: Mapping[str, NodeNotes]) -> list[tuple[int, str, int]]:
    """See :attr:`bench.trial.record.RunRecord.positions`."""
    found: list[tuple[int, str, int]] = []
    for name, noted in notes.items():
        found += zip(_to_load_time(supervisor, name, noted.position_times), repeat(name), noted.positions)
    return sorted(found, key=itemgetter(0))


def _with_load_times(supervisor: Supervisor, node: str, notes: Sequence[MarkNote]) -> Iterator[tuple[int, MarkNote]]:
    return zip(_to_load_time(supervisor, node, [note.at for note in notes]), notes, strict=True)


def _to_load_time(supervisor: Supervisor, node: str, times: list[int]) -> list[int]:
    """Convert times on a node's clock to nanoseconds from the start of the load on the driver's clock."""
    if not times:  # estimating a clock takes long after a long trial, and most clients note nothing
        return []
    worker = supervisor.where[node].worker
    found = None if worker is None else supervisor.clocks.of(worker)
    return supervisor.recorders.moved(times, found)
