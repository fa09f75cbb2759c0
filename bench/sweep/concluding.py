"""The conclusion of a sweep: its own answer, with the script's leading sentence, plots and models."""

import functools
from dataclasses import replace
from typing import TYPE_CHECKING

from ..report.sentences.conclusions import concluded, failure_of
from ..report.sentences.leaders import Leaders
from ..report.sentences.recommendation import recommendation
from ..results.answer import sentences
from ..results.files import warn_once
from ..results.result import Conclusion, SweepResult
from ..summary import summarize
from ..summary.parts import makes_a_choice
from .findings import Findings, NotShown
from .plots import script_panels

if TYPE_CHECKING:
    from .api import Sweep


def conclusion_of(sweep: Sweep, result: SweepResult) -> tuple[Conclusion, str | None]:
    """Return the conclusion, and a sentence if a function of the script failed. The trials are kept all the same."""
    conclusion, problem = concluded(result, sweep.conclude)
    if not any(row.result.trial == "complete" for row in result.rows):
        return conclusion, problem
    dropped = []
    if sweep.lead is not None:
        try:
            if not isinstance(sentence := sweep.lead(Findings(result)), str):
                raise TypeError(f"it returned {sentence!r}, and not a sentence")
            conclusion = _led(sentence, conclusion, sweep, result)
        except NotShown as reason:
            dropped = [f"The answer leaves out the script's sentence: {each}." for each in reason.args]
        except Exception as error:
            problem = failure_of("lead", error, result)
    conclusion = _with_leaders(conclusion, result)
    panels, notes = script_panels(sweep.plots, result) if sweep.plots else ([], [])
    notes = [*dropped, *notes]
    for note in notes:
        warn_once(note, result.folder)
    sources = [f"{each.name}: {each.source}" for each in result.description.expected if each.source and each.values]
    details = (*conclusion.details, *dict.fromkeys(sources), *notes)
    invitation = conclusion.invitation or sweep.invitation
    return replace(conclusion, panels=(*panels, *conclusion.panels), details=details, invitation=invitation), problem


def _with_leaders(conclusion: Conclusion, result: SweepResult) -> Conclusion:
    """The conclusion whose answer says how it depends on a named server's lead, even if a script has worded it."""
    summary = summarize(result)
    missing = [each for each in Leaders(summary).sentences() if each not in conclusion.answer]
    if not missing or recommendation(summary) in conclusion.answer:
        return conclusion
    details = (functools.reduce(_without, missing, each) for each in conclusion.details)
    return replace(conclusion, answer=" ".join([conclusion.answer, *missing]), details=tuple(filter(None, details)))


def _without(text: str, sentence: str) -> str:
    return text.replace(f" {sentence}", "").replace(sentence, "")


def _led(sentence: str, conclusion: Conclusion, sweep: Sweep, result: SweepResult) -> Conclusion:
    """The conclusion that begins with the script's sentence. The script does not know a goal of the command line."""
    described = result.description
    if described.want != sweep.want or (described.decide and not sweep.decide) or described.most_finalists:
        return replace(conclusion, details=(sentence, *conclusion.details))
    if makes_a_choice(result):
        choice = recommendation(summarize(result), briefly=True)
        rest = [each for each in sentences(conclusion.answer) if each not in choice]
        return replace(conclusion, answer=f"{sentence}\n{choice}", details=(*rest, *conclusion.details))
    details = (*conclusion.answer.splitlines(), *conclusion.details)
    return replace(conclusion, answer=sentence, details=details, ruling=None)
