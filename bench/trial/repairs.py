"""How long a trial's reliable links may hold a message back. A run waits for that, or it would blame the protocol."""

from __future__ import annotations

from ..faults.nemesis import CUT, MOST_LOSS
from ..faults.spec import LossyLink
from ..network.congestion import LONGEST_TIMEOUT, longest_back_off
from ..network.spec import highest_loss
from . import Trial


def repair_time(trial: Trial) -> int:
    """The ns for which a lost message may still wait after all faults have ended; 0 if links do not repair losses."""
    if not trial.network.reliable:
        return 0
    episodes = [(each.loss, each.length) for each in trial.faults if isinstance(each, LossyLink) and each.loss < 1]
    if trial.nemesis is not None and "lossy-link" in (trial.nemesis.kinds or ("lossy-link",)):
        episodes.append((MOST_LOSS, CUT * trial.nemesis.length))
    lossy = min(sum(length for _, length in episodes), trial.duration)
    # A timeout that has doubled throughout the loss is about as long as that was, and lost acknowledgements add to it.
    after_faults = min(longest_back_off(max((loss for loss, _ in episodes), default=0)), 2 * lossy)
    return max(after_faults, longest_back_off(highest_loss(trial.network)))


def may_stall(trial: Trial) -> bool:
    """Whether its reliable links lose so much for good that their back-off can outlast any wait of the run."""
    return bool(trial.network.reliable) and longest_back_off(highest_loss(trial.network)) == LONGEST_TIMEOUT
