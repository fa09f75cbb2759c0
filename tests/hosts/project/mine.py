"""A user's own protocol, which no host has installed."""

from dataclasses import replace

from protocols.registry import load

family = replace(load("abd"), name="mine", mutants=())
