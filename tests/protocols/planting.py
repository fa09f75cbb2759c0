"""Plant a mistake in one function for the length of a test."""

from __future__ import annotations

import inspect
import pkgutil
from types import CodeType

import pytest


def plant(monkeypatch: pytest.MonkeyPatch, name: str, right: str, wrong: str) -> None:
    """Replace a text in the function ``protocols.NAME``. Its code is swapped, so handler tables see the change too."""
    function = pkgutil.resolve_name(f"protocols.{name}")
    source = inspect.getsource(function)
    assert source.count(right) == 1, f"{name} no longer has {right!r} once"
    code = compile("class Host:\n" * source.startswith(" ") + source.replace(right, wrong), name, "exec")
    while code.co_name != function.__name__:
        code = next(each for each in code.co_consts if isinstance(each, CodeType))
    monkeypatch.setattr(function, "__code__", code)
