"""What the import contracts do not hold: no circle within a room, and the picture of the rooms."""

import pkgutil
import re
from graphlib import TopologicalSorter

import grimp
import pytest

from bench.provenance import ROOT


@pytest.fixture(scope="module")
def imports() -> dict[str, set[str]]:
    graph = grimp.build_graph("bench", exclude_type_checking_imports=True, cache_dir=None)
    return {module: graph.find_modules_directly_imported_by(module) for module in graph.modules}


def test_no_modules_import_each_other_in_a_circle(imports: dict[str, set[str]]) -> None:
    TopologicalSorter(imports).prepare()  # its error names the circle


def test_the_picture_has_a_path_for_each_import_between_rooms(imports: dict[str, set[str]]) -> None:
    arrows = re.findall(r"<title>(\w+)&#45;&gt;(\w+)</title>", (ROOT / "docs" / "house.svg").read_text())
    rooms = {room for arrow in arrows for room in arrow}
    assert {file.parent.name for file in (ROOT / "bench").glob("*/__init__.py")} <= rooms

    def below(room: str) -> set[str]:
        return {room}.union(*(below(lower) for upper, lower in arrows if upper == room))

    used = {(f"{one}.".split(".")[1], f"{other}.".split(".")[1]) for one in imports for other in imports[one]}
    assert not [(one, other) for one, other in used if {one, other} <= rooms and other not in below(one)]


def test_each_step_of_a_sweep_names_a_function_in_the_linked_file() -> None:
    page = (ROOT / "docs" / "architecture.md").read_text()
    link = r"\[`([\w.]+)`\]\(\.\./([\w/]+)\.py\)"
    steps = re.findall(r"^\| \d+ \| (.*?) \|", page, re.MULTILINE)
    assert steps and all(re.fullmatch(link, step) for step in steps)
    for name, file in re.findall(link, page):
        module = file.replace("/", ".")
        found = pkgutil.resolve_name(f"{module}:{name}")
        assert getattr(found, "callback", found).__module__ == module, name  # Click wraps a command's function.
