"""Chooses the finalists of a sweep: the settings that its simulated trials rank best, and that then run live."""

from .cells import Group
from .choice import Decision, decide
from .sweeps import Summary


def contests_of(simulated: Summary) -> list[Decision]:
    """Return the decision under each combination of conditions, also where only one setting ran.

    There is none if the cells differ only in conditions, unless the goal ranks those.
    """
    summary = simulated.answering
    decisions = list(summary.decisions)
    if len(summary.groups) > 1 and all(len(each.groups) == 1 for each in decisions):
        return []
    compared = {group for each in decisions for group in each.groups}
    alone = (group for group in summary.groups if group not in compared)
    return [*decisions, *(decide({}, [group], summary.ranking, summary.goal) for group in alone)]


def eligible(decision: Decision) -> list[Group]:
    """Return the settings that could be chosen, the best first. A violation or a missed bound excludes a setting."""
    ranked = [] if decision.winner is None else [decision.winner, *decision.rivals]
    return [group for group in ranked if group not in decision.aside]
