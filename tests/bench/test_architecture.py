"""What the import contracts do not check: import cycles, and the page on the architecture."""

import pkgutil
import re
import tomllib
from graphlib import TopologicalSorter

import grimp
import pytest

from bench.provenance import ROOT

PAGE = ROOT / "docs" / "architecture.md"


@pytest.fixture(scope="module")
def imports() -> dict[str, set[str]]:
    graph = grimp.build_graph("bench", exclude_type_checking_imports=True, cache_dir=None)
    return {module: graph.find_modules_directly_imported_by(module) for module in graph.modules}


def test_no_modules_import_each_other_in_a_circle(imports: dict[str, set[str]]) -> None:
    TopologicalSorter(imports).prepare()  # its error names the circle


def test_the_page_lists_every_package_in_the_order_of_the_import_contract() -> None:
    contracts = tomllib.loads((ROOT / "pyproject.toml").read_text())["tool"]["importlinter"]["contracts"]
    (layers,) = [each["layers"] for each in contracts if each.get("containers") == ["bench"]]
    first_column = re.findall(r"^\| (`.*?`) \|", PAGE.read_text(), re.MULTILINE)
    listed = re.findall(r"`(\w+)/`", " ".join(first_column))
    packages = {file.parent.name for file in (ROOT / "bench").glob("*/__init__.py")}
    assert listed == [name for layer in layers for name in layer.split(" : ") if name in packages]


def test_each_step_of_a_sweep_names_a_function_in_the_linked_file() -> None:
    page = PAGE.read_text()
    link = r"\[`([\w.]+)`\]\(\.\./([\w/]+)\.py\)"
    steps = re.findall(r"^\| \d+ \| (.*?) \|", page, re.MULTILINE)
    assert steps and all(re.fullmatch(link, step) for step in steps)
    for name, file in re.findall(link, page):
        module = file.replace("/", ".")
        found = pkgutil.resolve_name(f"{module}:{name}")
        assert getattr(found, "callback", found).__module__ == module, name  # Click wraps a command's function.
