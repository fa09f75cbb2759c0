"""Says which settings of a sweep got live trials as its finalists, and by what the simulation ranked them."""

from collections.abc import Sequence

from ...summary import Decision, Group, Summary
from ...summary.finalists import contests_of, eligible
from ...units import plural
from .bounds import bound_text
from .phrases import noun_of, setting_of, some_of

NO_SETTINGS = "No cell ran live, because all axes are conditions. To rank those, give --want an objective such as p99."
NONE_ELIGIBLE = "No cell ran live, because no setting that may run live passed the simulation."


def sentences(summary: Summary) -> list[str]:
    """Return what an answer says of its finalists. It has no number of a simulated trial."""
    if (simulated := summary.simulated_only) is None or not simulated.groups or summary.finalists is None:
        return []
    if not (contests := contests_of(simulated)):
        return [NO_SETTINGS]
    chosen = [[group for group in eligible(each) if _is_finalist(group, summary)] for each in contests]
    if not any(chosen):
        return [NONE_ELIGIBLE]
    said = [_which(summary, simulated, contests, chosen)]
    if any(
        len(own) < min(summary.most_finalists, len(each.groups)) for each, own in zip(contests, chosen, strict=True)
    ):
        said.append("The others had a violation or a bad outcome, missed the goal, or may not run live.")
    elif close := sum(len({*each.remaining} - {*own}) for each, own in zip(contests, chosen, strict=True)):
        said.append(f"The simulation does not rule out {plural(close, 'more setting')}: raise --finalists to try more.")
    if summary.live_only is None:
        return [*said, "Too few live trials were complete, so this answer rests on the simulation."]
    return [*said, *_unmeasured(summary), *_other_leader(summary.answering, contests)]


def _is_finalist(setting: Group, summary: Summary) -> bool:
    return any(part.cell in (summary.finalists or ()) for part in setting.parts)


def _which(summary: Summary, simulated: Summary, contests: Sequence[Decision], chosen: Sequence[list[Group]]) -> str:
    order = ", then ".join(noun_of(each) for each in simulated.answering.ranking)
    bounds = [bound_text(each.text) for each in summary.goal.bounds]
    by = f"by your goal ({', '.join([*bounds, 'then ' * bool(bounds) + order])})" if summary.has_goal else f"by {order}"
    count, settings = sum(map(len, chosen)), sum(len(each.groups) for each in contests)
    start = f"Live trials went to the best {count} of {plural(settings, 'simulated setting')}"
    if len(contests) > 1:
        names = some_of([group.name for own in chosen for group in own])
        return f"{start}, up to {summary.most_finalists} under each of {len(contests)} conditions, {by}: {names}."
    return f"{start}, {by}: {some_of([setting_of(group, contests[0]) for group in chosen[0]])}."


def _unmeasured(summary: Summary) -> list[str]:
    count = summary.untried_finalists
    return [f"The answer leaves out {plural(count, 'finalist')} without a live trial."] * bool(count)


def _other_leader(live: Summary, contests: Sequence[Decision]) -> list[str]:
    """Says so if the live trials decide for another setting than the simulated ones did."""
    first = contests[0]
    if len(contests) > 1 or first.winner is None or live.winner is None:
        return []
    beaten = any(group.cell == first.winner.cell for each in live.decisions for group in each.ruled_out)
    return [f"In the simulation, {some_of([setting_of(first.winner, first)])} led."] * beaten
