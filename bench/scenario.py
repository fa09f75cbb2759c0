"""The scenarios that 0.1.0 stored import ``Scenario`` from here, so this path is part of a stored format."""

from .hunt.scenario import Scenario as Scenario
