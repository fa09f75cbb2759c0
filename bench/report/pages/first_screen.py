"""The first screen of a report: a short answer and a short table. Pages, Markdown and the terminal share it."""

import shlex
import textwrap
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, partial

import msgspec

from ...results.answer import Comparison, sentences
from ...results.decision import Ruling
from ...results.grid import frozen, same
from ...results.mirror import shown
from ...results.result import Conclusion, SweepResult
from ...results.table import GAP, Table
from ...results.terminal import terminal_width, wrapped_text
from ...stats.contest import DECIDED, UNDECIDED, Form
from ...summary import Group, Measure, Summary, summarize
from ...summary.parts import makes_a_choice, parts_of
from ...summary.sweeps import measures_of
from ...support.literal import one_line
from ...units import plural
from ..benchmark import conditions, disturbance
from ..benchmark.axes import effects_table
from ..benchmark.brief import EVERY_ROW, WIDTH, brief_table, service_cell, watched_metrics
from ..benchmark.goal import goal_table, judged_bounds
from ..benchmark.table import scores_of
from ..sentences import advice, capacity, single_trial
from ..sentences.basis import basis
from ..sentences.conclusions import alike_by, answered
from ..sentences.wording import MARKS
from ..tables import model
from ..tables.digest import MOST_ROWS, trial_digest
from .sections import Section, part_sections, simulated_sections

COMMANDS = (advice.TO_REPLAY,)
"""The lines that begin so are not wrapped, so that they can be copied."""
MOST_CHARACTERS = 480
"""Four lines of a page. A second sentence that would pass this is folded, to keep the plot on the first screen."""


@dataclass(frozen=True)
class Opening:
    """How a report begins.

    Attributes:
        lead: the answer of the summary, or at most two sentences of a script's own.
        rest: what the answer says beyond them, line by line.
        table: at most :data:`MOST_ROWS` rows; None if there is nothing to tabulate.
        note: how many trials the table rests on, how to read it, and how many rows it leaves out.
        whole: the table with all its rows, if it was shortened.
        warnings: sentences on harm, which are never folded.
        scores: the table of the summary. Beside a script's own table it has only the cells that ran live.
        facts: sentences on where and how the trials ran.
        cautions: sentences on disturbed, overloaded, void and failed trials.
        all_scores: makes the table of the summary with all its rows.
        whole_note: the note of ``whole``.
        disturbed: the number of disturbed trials that the cautions are about.
        command: for an undecided answer, the command line that decides it.
        doubts: the cautions that could change the answer, to which a terminal keeps; None if any of them could.
        mark: what ``table`` calls its marked row.
        brief_facts: what a terminal shows in place of ``facts`` and ``warnings``; None if it shows those.
        brief: makes the short form of ``scores`` for a width; None if there is none.
        parts: makes the tables of the sweep's parts for a width; None if it has none.
        only_parts: they replace the table of the whole sweep, because that marks no choice.
        heading: of the table of the whole sweep, if it has only some of the cells.
        goal: a row for each bound, if the goal has several.
        effects: a row for each axis, if there are several.
        paste: configuration to copy.
        details: sentences that only a page has, in a fold.
        folds: makes further tables of a page, each with the anchor and the title of its fold.
    """

    lead: str
    rest: tuple[str, ...] = ()
    table: Comparison | None = None
    note: str = ""
    whole: Comparison | None = None
    warnings: tuple[str, ...] = ()
    scores: Table | None = None
    facts: tuple[str, ...] = ()
    cautions: tuple[str, ...] = ()
    all_scores: Callable[[], Table] | None = field(default=None, compare=False, repr=False)
    whole_note: str = ""
    disturbed: int = 0
    command: str = ""
    doubts: tuple[str, ...] | None = None
    mark: str = Table.mark
    brief_facts: tuple[str, ...] | None = None
    brief: Callable[[int], Table] | None = field(default=None, compare=False, repr=False)
    parts: Callable[[int], list[Section]] | None = field(default=None, compare=False, repr=False)
    only_parts: bool = False
    heading: str = ""
    goal: Table | None = None
    effects: Table | None = None
    paste: str = ""
    details: tuple[str, ...] = ()
    folds: Callable[[], list[tuple[str, str, Table]]] = field(default=list, compare=False, repr=False)

    @classmethod
    def of(
        cls, lines: Sequence[str], table: Comparison | None, note: str = "", warnings: Sequence[str] = ()
    ) -> Opening:
        """The opening of an answer and a table of any length."""
        lead, rest = split(lines)
        if table is None or len(table.rows) <= MOST_ROWS:
            return cls(lead, rest, table if table and table.rows else None, note, None, tuple(warnings))
        rows = table.rows
        first = sorted(range(len(rows)), key=lambda at: not (rows[at].recommended or rows[at].current))[:MOST_ROWS]
        short = msgspec.structs.replace(table, rows=tuple(rows[at] for at in sorted(first)))
        more = f"The whole table, with {plural(len(rows) - MOST_ROWS, 'more row')}, is below."
        return cls(lead, rest, short, f"{note} {more}".strip(), table, tuple(warnings), whole_note=note)

    def marked(self, table: Comparison) -> Table:
        """``table`` or ``whole`` as it is shown."""
        return replace(table.as_table(), mark=self.mark)

    @property
    def summaries(self) -> list[Table]:
        """The short tables between the answer and the table of the cells."""
        return [*filter(None, (self.goal, self.effects))]

    @cached_property
    def sections(self) -> list[Section]:
        """The tables of the summary with which a page opens."""
        return self.sections_within(WIDTH)

    def sections_within(self, width: int) -> list[Section]:
        """The table of the whole sweep, and those of its parts."""
        whole = None if self.only_parts else self.brief(width) if self.brief else self.scores
        return [*([Section(whole, self.heading)] if whole else []), *(self.parts(width) if self.parts else [])]

    def tables(self) -> dict[str, Table]:
        """Its tables with all their rows, to be saved: ``table`` is a script's own, and ``scores`` the summary's."""
        found = {}
        if own := self.whole or self.table:
            found["table"] = replace(self.marked(own), note=self.whole_note if self.whole else self.note)
        if self.scores is not None:
            found["scores"] = self.all_scores() if self.all_scores else self.scores
        return found

    def text(self, *, with_scores: bool = True, full_table: bool = False) -> str:
        """The end of a terminal's output. A terminal cannot fold, so the rest of the answer stands above the lead.

        Args:
            with_scores: if false, ``scores`` is left to the report, for a ``table`` that already has the same rows.
            full_table: print ``scores`` with all its columns.
        """
        parts = ["\n".join(self.rest), self.lead]
        parts += [each.text(min(WIDTH, terminal_width())) for each in self.summaries]
        if table := self.whole or self.table:
            note = self.whole_note if self.whole else self.note  # a terminal shows all rows
            lines = textwrap.wrap(one_line(note), terminal_width(), initial_indent=GAP, subsequent_indent=GAP)
            parts.append("\n".join([table.as_table().text(terminal_width()), *lines]))
        doubts = self.cautions if self.doubts is None else self.doubts
        below = [" ".join(self.facts)] * bool(self.facts) + [*self.warnings, *doubts]
        if self.brief_facts is not None and with_scores and not full_table:
            below = [*filter(None, self.brief_facts), *doubts]
        if self.scores is not None:
            parts[1] = "\n".join(
                one_line(each) if each.startswith(COMMANDS) else wrapped_text(each) for each in self.lead.splitlines()
            )
            if with_scores:
                width = terminal_width() if full_table or self.brief is None else min(WIDTH, terminal_width())
                sections = [Section(self.scores)] if full_table else self.sections_within(width)
                tables, legend = _with_legends(sections, width)
                parts += tables
                below[:0] = filter(None, [legend])
            else:
                below.append("The report also has the throughput, latency and harm of each setting.")
            below = [wrapped_text(each) for each in below]
        parts[1] += f"\nTo decide: {self.command}" * bool(self.command)  # not wrapped, so that it can be copied
        end = "\n" * bool(table or self.scores)
        return "\n\n".join(filter(None, parts)) + end + "".join(f"\n{each}" for each in below)


def _with_legends(sections: Sequence[Section], width: int) -> tuple[list[str], str]:
    """The text of each table, and their common legend. What holds for the rows of one table stands beneath it."""
    legends = [sentences(each.table.legend) for each in sections]
    tables, common = [], []
    for section, legend in zip(sections, legends, strict=True):
        own = [each for each in legend if each.startswith(EVERY_ROW) and not all(each in other for other in legends)]
        above = f"{section.heading}{':' * (section.heading[-1:] not in '?.')} {section.sentence}".strip()
        tables.append(
            "\n".join(filter(None, [wrapped_text(above), section.table.text(width), *map(wrapped_text, own)]))
        )
        common += [each for each in legend if each not in own]
    return tables, " ".join(dict.fromkeys(common))


def split(lines: Sequence[str]) -> tuple[str, tuple[str, ...]]:
    """The first two sentences of some lines, and the lines that remain."""
    left = [each for line in lines for each in line.splitlines() if each.strip()]
    lead: list[str] = []
    while left and len(lead) < 2:
        sentence = sentences(left[0])[0]
        # A sentence that ends in a colon introduces the lines after it, and stays with them.
        if lead and (sentence.endswith(":") or len(lead[0]) + len(sentence) > MOST_CHARACTERS):
            break
        lead.append(sentence)
        left[:1] = filter(None, [left[0].strip().removeprefix(sentence).strip()])
    return (" " if lead and lead[0].endswith((".", "!", "?")) else "\n").join(lead), tuple(left)


def _sizes(result: SweepResult) -> list[tuple[str, int]]:
    """The world of each cell, and its complete trials."""
    return [
        (model.world(runtime), sum(row.result.trial == "complete" for row in rows))
        for _, runtime, rows in model.groups(result)
    ]


def _race(result: SweepResult, form: Form | None, *, decidable: bool) -> list[str]:
    """What ``--decide`` could not do."""
    described = result.description
    if described.decide and form is None:
        return ["--decide had no effect, because this sweep does not choose between settings."]
    return ["The race ended before it was decided."] * (described.decide and decidable)


def _decidable(ruling: Ruling | None) -> bool:
    """Whether more trials could settle an undecided answer."""
    if ruling is None or ruling.form != UNDECIDED:
        return False
    return any(each.form == UNDECIDED and not each.futile for each in ruling.decisions)


def _deciding_command(result: SweepResult) -> str:
    """The command that races the settings of a stored sweep; empty for sweeps that were joined."""
    if not result.description.resume or result.sources:
        return ""
    return f"{result.description.resume} --out {shlex.quote(shown(result.folder))} --decide"


def _leaders(ruling: Ruling, groups: Sequence[Group]) -> list[Group]:
    leaders = [each.leader for each in ruling.decisions if each.leader is not None]
    points = [{axis: frozen(value) for axis, value in each.items()} for each in leaders]  # a stored range is a list
    return [each for each in groups if each.runtime == ruling.runtime and any(same(each.point, at) for at in points)]


def _unmarked(table: Comparison) -> Comparison:
    rows = tuple(msgspec.structs.replace(row, recommended=False) for row in table.rows)
    return msgspec.structs.replace(table, rows=rows)


def _one_after_another(*layouts: Callable[[int], list[Section]] | None) -> Callable[[int], list[Section]] | None:
    given = [*filter(None, layouts)]
    return (lambda width: [section for each in given for section in each(width)]) if given else None


def _watched(result: SweepResult, summary: Summary, *, only_parts: bool, scripted: bool) -> list[Measure]:
    """The metrics of all short tables, in which a disturbance counts. A script's own answer may rest on any metric."""
    tables = [*[summary] * (not only_parts), *(summarize(own) for _, own in parts_of(result))]
    watched = [each for table in tables for each in watched_metrics(table)]
    return [*dict.fromkeys([*watched, *summary.measures * (scripted and not only_parts)])]


def noted(table: Table, sentence: str) -> Table:
    """The table with a further sentence below it, on a page and in a terminal."""
    return replace(table, note=f"{table.note} {sentence}".strip(), legend=f"{table.legend} {sentence}".strip())


def opening(result: SweepResult, answer: str, table: Comparison | None, ruling: Ruling | None = None) -> Opening:
    """The opening of a sweep or a single trial. Where a script gives no answer or no table, the summary does.

    ``ruling`` has the decisions behind an answer of the summary. Without it, the answer is a script's own.
    """
    trials = len(result.rows)
    if ruling is not None and ruling.trials != trials:  # the sweep has been resumed since
        answer, ruling = "", None
    method, doubts, result = capacity.method(result), capacity.doubts(result), result.judged
    described, trial, groups = result.description, single_trial.only(result), conditions.benchmarked(result)
    violations, lines = [*advice.violated(result), *advice.hindered(result)], answer.strip().splitlines()
    if doubts and not any(row.result.capacity for row in result.rows):  # that no rate held is then the answer
        violations, doubts = [*violations, *doubts], []
    note, scores, parts, only_parts = "", None, None, False
    measures: Sequence[Measure] = ()
    further = heading = ""
    raced: list[str] = []
    goal = effects = choice = None
    reason, brief, mark = advice.first_violation(result), None, MARKS[DECIDED]
    scripted = table is not None or described.own_table or described.parts
    if trial is not None and trial.protocol and not groups and not scripted:
        table = trial_digest(trial)
        lines = [*violations, *lines] if lines else [single_trial.answer(trial)]
        violations, reason, ruling = [], [], None
    elif table is None or not lines or ruling or described.want or described.decide or described.shown:
        summary = summarize(result)
        groups = list(summary.groups)
        if not lines:
            own = answered(Conclusion(answer=""), result)
            lines, ruling = own.answer.splitlines() if result.rows else ["No trial has finished."], own.ruling
        parts = part_sections(result, "\n".join(lines)) if table is None else None
        only_parts = parts is not None and not makes_a_choice(result)
        parts = _one_after_another(simulated_sections(summary), parts)
        raced = _race(result, ruling.form if ruling else summary.form, decidable=_decidable(ruling))
        doubts = [*doubts, *conditions.unmeasured(result, summary)]
        if ruling is not None:
            mark = MARKS[ruling.form or DECIDED]
            table = table and _unmarked(table)  # the script chose without knowing the goal
        if ruling is not None and not only_parts:  # a script's own answer has its own tables
            goal, effects = goal_table(judged_bounds(summary.answering)), effects_table(summary.effects.variations)
        every, summary = (summary.by_setting or summary).groups, summary.answering  # the full table has both runtimes
        heading = "Live trials of the finalists" * (len(every) > len(summary.groups))
        choice = ruling if summary.choice_first else None
        winners = _leaders(choice, summary.groups) if choice else []
        measures = _watched(result, summary, only_parts=only_parts, scripted=ruling is None)
        further = disturbance.further_metrics(summary.groups, summary.columns, measures)
        service = service_cell if summary.effects.service else None
        scores = partial(scores_of, every, summary.columns, winners, service=service, best=summary.best)
        scores = scores if groups else None
        brief = partial(brief_table, summary, winners) if groups else None
    else:
        measures = measures_of(groups, described.shown)
        scores = partial(scores_of, groups, measures) if groups else None
        note = basis(_sizes(result), alike_by=alike_by(result))
    found = Opening.of([*violations, *lines], table, note, advice.harmed(result))
    if ruling is not None:  # its last sentences qualify the first, so none is folded away
        found = replace(found, lead="\n".join([*violations[:1], *reason, *violations[1:], *lines]), rest=())
    elif reason:
        found = replace(found, lead="\n".join([found.lead, *reason]))
    if brief and table is None:
        # The first warning is that on harm, which a comparison has in its columns.
        untold = advice.harmed(result, most=1)[len(groups) > 1 and not parts and conditions.shows_harm(summary) :]
        facts = " ".join([*method, *conditions.brief_facts(result, groups), *raced])
        found = replace(found, brief_facts=(facts, *untold))
    marked = partial(replace, mark=mark)
    found = replace(
        found,
        command=_deciding_command(result) if _decidable(choice) else "",
        goal=goal,
        effects=effects,
        brief=(lambda width: marked(brief(width))) if brief else None,
        parts=parts,
        only_parts=only_parts,
        heading=heading,
        scores=marked(noted(scores(), further)) if scores else None,
        all_scores=(lambda: marked(noted(scores(whole=True), further))) if scores else None,
        disturbed=disturbance.count_disturbed(result, measures),
        facts=(*method, *conditions.facts(result, groups), *raced),
        doubts=(*doubts, *conditions.doubts(result, groups, measures)),
        cautions=(*doubts, *conditions.cautions(result, groups, measures)),
    )
    return replace(found, rest=()) if found.rest == (single_trial.CLEAN,) else found  # the headline has said that
