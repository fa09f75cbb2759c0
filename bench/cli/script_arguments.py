"""The arguments of ``Sweep.of`` or ``Study.of``, and how a command line changes them."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from typing import Any

import click

from protocols.family import Family

from ..errors import UsageError
from ..faults.placeholders import FAULT, NONE, fills, placeholders
from ..results.grid import split
from ..subject import protocol_of
from .axes import PROTOCOL, Subject, assignments
from .trial_options import OPTIONS, take, with_rivals
from .variants import FLAG, Variant

MERGED = ("param", "env")
"""Options that hold ``NAME=VALUE``. A command line replaces only the names that it gives."""


@dataclass(frozen=True)
class Arguments:
    """What a command without a script would be given.

    Attributes:
        names: protocols, real systems, or files that declare one.
        axes: maps each axis to its values, as they would be typed.
        options: those of ``bench run``.
        variants: the text of each ``--variant``.
        across: maps each condition of a study's ``--across`` to its values.
    """

    names: Sequence[str | Path | Family]
    axes: Mapping[str, str]
    options: Mapping[str, Any]
    variants: Sequence[str] = ()
    across: Mapping[str, str] = field(default_factory=dict)

    def changed_by(self, words: Sequence[str], across: Sequence[str] = ()) -> Arguments:
        """Apply a command line. What it names replaces what the script says about it, as an axis or as an option.

        Args:
            words: axes, options of ``bench run``, and ``--variant``.
            across: the text of each ``--across``.

        Raises:
            UsageError: a word is invalid.
        """
        axes, options, variants = _parsed(words)
        conditions = assignments(across)
        chosen = self._with_protocols(axes.pop(PROTOCOL, ""), variants)
        by_options = [each for name, value in options.items() for each in chosen._set_by(name, value)]
        named = with_rivals([*map(chosen._subject_of, (*axes, *conditions)), *by_options])
        named |= self._parameters - chosen._parameters  # those of the protocols that were left out
        changed = replace(
            chosen,
            axes=chosen._replaced(self.axes, axes, named),
            variants=[text if text in variants else chosen._stripped(text, named) for text in chosen.variants],
            options=chosen._options_with(options, named),
            across=chosen._replaced(self.across, conditions, named),
        )
        return changed._without(set(self._placeholders) - set(changed._placeholders), [*axes, *conditions])

    def _with_protocols(self, selection: str, more: Sequence[str]) -> Arguments:
        """Add variants, or replace those of the same label. Then keep the values of ``protocol=``, if it is given."""
        added = {Variant.parse(text).label: text for text in more}
        variants = {Variant.parse(text).label: text for text in self.variants} | added
        if not selection:
            return replace(self, variants=tuple(variants.values()))
        wanted = split(selection)
        own = {protocol_of(name): name for name in self.names}
        names = [own.get(name, name) for name in wanted if name not in variants]
        kept = [text for label, text in variants.items() if label in wanted or label in added]
        return replace(self, names=names, variants=kept)

    @cached_property
    def _subject(self) -> Subject:
        protocols = [*map(protocol_of, self.names), *(Variant.parse(each).protocol for each in self.variants)]
        return Subject(tuple(dict.fromkeys(protocols)))

    @property
    def _parameters(self) -> set[str]:
        return set(map(self._parameter, self._subject.parameters))

    def _parameter(self, name: str) -> str:
        return f"param.{self._subject.aliases.get(name, name)}"

    @property
    def _placeholders(self) -> list[str]:
        return placeholders([*self.options.get(FAULT, ()), self.axes.get(FAULT, ""), self.across.get(FAULT, "")])

    def _subject_of(self, axis: str) -> str:
        """What an axis varies, under one name for all its spellings."""
        if fills(axis, self._placeholders):
            return f"{{{axis.removesuffix('_s')}}}"
        if axis in self._subject.varied or axis == FAULT:
            return self._subject.varied.get(axis, axis)
        return axis if axis.startswith("env.") else self._parameter(axis)

    def _set_by(self, option: str, value: Any) -> list[str]:
        """What an option sets, named as by :meth:`_subject_of`."""
        if option not in MERGED:
            return [option]
        names = (text.partition("=")[0].strip() for text in value)
        return [self._parameter(name) if option == "param" else f"{option}.{name}" for name in names]

    def _stripped(self, text: str, named: set[str]) -> str:
        """A variant of the script, without the settings that the command line replaces."""
        variant = Variant.parse(text)
        kept = {name: value for name, value in variant.settings.items() if self._subject_of(name) not in named}
        return text if kept == variant.settings else replace(variant, settings=kept).text

    def _replaced(self, own: Mapping[str, str], given: Mapping[str, str], named: set[str]) -> dict[str, str]:
        """The script's axes in their order, then the further ones of the command line."""
        return {name: own[name] for name in own if name in given or self._subject_of(name) not in named} | dict(given)

    def _options_with(self, given: Mapping[str, Any], named: set[str]) -> dict[str, Any]:
        options = {name: value for name, value in self.options.items() if name not in named} | dict(given)
        if options.get(FAULT) == (NONE,):
            del options[FAULT]
        for name in (each for each in MERGED if each in self.options):
            kept = [text for text in self.options[name] if named.isdisjoint(self._set_by(name, [text]))]
            options[name] = (*kept, *given.get(name, ()))
        return options

    def _without(self, unused: set[str], given: Iterable[str]) -> Arguments:
        """Drop the script's axes that filled placeholders in the faults that the command line has replaced."""
        dropped = {name for name in (*self.axes, *self.across) if fills(name, unused)}.difference(given)
        axes = {name: text for name, text in self.axes.items() if name not in dropped}
        across = {name: text for name, text in self.across.items() if name not in dropped}
        return replace(self, axes=axes, across=across)


def _parsed(words: Sequence[str]) -> tuple[dict[str, str], dict[str, Any], tuple[str, ...]]:
    """The axes, the options of ``bench run`` and the variants of a command line."""
    parameters = [click.Argument(["axes"], nargs=-1), click.Option([FLAG], multiple=True), *OPTIONS.values()]
    command = click.Command("sweep", params=parameters, add_help_option=False)
    try:
        with command.make_context("sweep", list(words)) as context:
            given = dict(context.params)
            return assignments(given["axes"]), take(given), given["variant"]
    except click.NoSuchOption as error:
        raise UsageError(f"unknown option {error.option_name}: see --help, and 'bench run --help'") from None
    except click.ClickException as error:
        message = error.format_message().rstrip(".")
        raise UsageError(message[:1].lower() + message[1:]) from None
