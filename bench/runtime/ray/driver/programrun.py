"""A live trial of a user's program: its files reach the hosts, it answers ``init``, and its failure ends the trial."""

import time
from collections.abc import Collection, Mapping, Sequence
from typing import Any

import msgspec

from ....checkers.verdict import Verdict, inapplicable
from ....errors import ProgramError, UsageError
from ....faults.notation import format_fault
from ....faults.targets import aims_at_a_role
from ....trial.programs import settings_of
from ....trial.record import RunRecord
from ...ignored import Setup, warnings_for
from ...leadership import ELECTED
from ...maelstrom import coverage, figures, metrics
from ...maelstrom.ending import ending
from ...maelstrom.lines import SERVING
from ...maelstrom.routing import note_routing
from ...phases import liveness_verdict
from ..machine.hostclock import monotonic_ns
from ..node.health import PATIENCE
from ..node.program import INITIALISED
from ..orders import Event, HostReport, NodeReport
from ..workers.calls import answered, answers
from .effects import ANSWER_S
from .liverun import PROBE_MARGIN_S, LiveRun

CHECK = "node-protocol"
LOOK_S = 0.02
INIT_S = 3 * PATIENCE / 1e9
"""The longest wait for ``init_ok``. Each host reports a program that takes too long well before that."""
SERVICE_S = 10.0
"""Seconds that a program may take to answer a first read, and to announce a leader. Some elect only after 4 s."""


class Stopped(Exception):
    """A program has broken the protocol, so the trial ends at once. The text says how."""


class ProgramRun(LiveRun):
    """See the module."""

    _stopped = ""

    def start(self) -> None:
        """Start the programs, and wait until all have answered ``init``.

        Raises:
            ProgramError: one does not.
        """
        self.supervisor.on_event = self._on_event
        super().start()
        self.watch.enter("waiting for init_ok", INIT_S)
        try:
            self._await_init()
        except Stopped as error:
            raise self._not_a_node(str(error)) from None

    def heal(self) -> None:
        """Also wait for restarted programs. Clients that fail over would not notice one that cannot start again."""
        super().heal()
        self._await_init()

    def _await_init(self) -> None:
        waiting = self.supervisor.ask("marked", INITIALISED, servers_only=True)
        while not answered(waiting):
            self.supervisor.wait(LOOK_S)

    def _on_event(self, event: Event) -> None:
        raise Stopped(event.reason)

    def _not_a_node(self, reason: str) -> ProgramError:
        found = answers(self.supervisor.ask("report", servers_only=True), ANSWER_S, "for its report")
        nodes = {
            node.name: node for each in found.values() for node in msgspec.msgpack.decode(each, type=HostReport).nodes
        }
        if self.supervisor.sent_files and "exited" in reason:
            reason += " (other hosts get only the program, and the files named by --with)"
        return ProgramError(reason, _stderr(reason, nodes))

    def settle(self) -> None:
        """Let the program elect a leader, where the load or a fault needs one.

        Raises:
            UsageError: a fault is aimed at the leader, and the program announces none.
        """
        trial, supervisor = self.trial, self.supervisor
        aimed = next(filter(aims_at_a_role, trial.faults), None)
        self.watch.enter("waiting for a leader", 2 * SERVICE_S)
        deadline = time.monotonic() + SERVICE_S
        try:
            if settings_of(trial).failover and trial.workload.kind in ("", "register") and not trial.early:
                self.progress("waiting for a first answer")
                supervisor.wait_for_mark(SERVING, SERVICE_S)
            if aimed is not None and not supervisor.wait_for_mark(ELECTED, max(1.0, deadline - time.monotonic())):
                raise UsageError(
                    f"fault '{format_fault(aimed)}' needs a program that prints 'quorumbench: leader' on stderr when "
                    f"it leads, and none did within {SERVICE_S:g} s: name a server, such as {supervisor.servers[0]}"
                )
        except Stopped as error:
            self._stopped = str(error)

    def load(self) -> RunRecord:
        """See :meth:`LiveRun.load`."""
        if not self._stopped:
            try:
                return super().load()
            except Stopped as error:
                self._stopped = str(error)
        if not self._start:
            self._start = monotonic_ns()
            self.supervisor.recorders.begin(self._start)
        self.injector.over = True
        if self._poller is not None:
            self._poller.stop()
        record = self._collect(self._start, max(1, min(monotonic_ns() - self._start, self.trial.duration)), "")
        record.cut_short = "it ended when a program broke the protocol"
        return record

    def _liveness(self) -> str:
        waits_s = 12 * (self.timing.liveness / 1e9 + PROBE_MARGIN_S + 2 * settings_of(self.trial).request_timeout_s)
        self.watch.enter("the liveness phase", INIT_S + waits_s + settings_of(self.trial).final_wait_s)
        return ending(self, self.trial, self.family)

    def _ask_clients(self, call: str, given: Any, limit: int, what: str, margin_s: float = PROBE_MARGIN_S) -> list[Any]:
        """They first wait for the requests that are open."""
        open_s = 2 * settings_of(self.trial).request_timeout_s + 1
        return super()._ask_clients(call, given, limit + round(open_s * 1e9), what, margin_s)

    def _verdicts(self, nodes: Mapping[str, NodeReport], dead: str) -> list[Verdict]:
        crashes = [text for node in nodes.values() for text in node.crashes]
        reason = self._stopped or next(iter(crashes), "")
        conduct = Verdict(
            name=CHECK,
            verdict="invalid" if reason else "valid",
            reason=reason,
            explanations=tuple(_stderr(reason, nodes)),
            examined=self.trial.nodes,
        )
        if self._stopped:
            return [conduct]
        if settings_of(self.trial).failover:
            return [conduct, liveness_verdict(self.trial, dead)]
        return [conduct, inapplicable("liveness", "Maelstrom's clients are not promised service")]

    def _complete(self, record: RunRecord, nodes: Collection[NodeReport]) -> None:
        programs = {node.name: node.program for node in nodes if node.program is not None}
        record.logs = {name: programs[name].log for name in self.supervisor.servers if name in programs}
        note_routing(self.trial, record)
        record.figures |= figures.figures(self.trial, record)
        own, left_out = metrics.combined({name: programs[name].metrics for name in record.logs})
        record.figures |= own
        record.warnings += (*warnings_for(Setup(self.trial, self.family)), *left_out)
        if lines := sum(each.lines for each in programs.values()):
            record.figures["program.actor_cpu_per_line_s"] = sum(each.cpu for each in programs.values()) / lines / 1e9
        if not self._stopped:
            record.figures |= coverage.watched(self.trial, record)
            record.verdicts += figures.availability(self.trial, record) + coverage.verdicts(self.trial, record.history)


def _stderr(reason: str, nodes: Mapping[str, NodeReport]) -> Sequence[str]:
    """The end of the stderr of the server with whose name the reason begins."""
    name = reason.partition(" ")[0]
    if name not in nodes or (program := nodes[name].program) is None:
        return ()
    if not program.last_lines:
        return (f"The stderr of {name} is empty.",)
    return (f"The stderr of {name} ends:", *(f"  {line}" for line in program.last_lines))
