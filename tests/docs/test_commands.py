"""Every command on a page is run to its end, and must exit with the code that the page states (0 if it states none)."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.docs.pages import ROOT, WRITTEN, blocks
from tests.docs.running import commands, run_page

WITH_COMMANDS = [page for page in WRITTEN if any(commands(block) for block in blocks(page))]


@pytest.mark.long
@pytest.mark.parametrize("page", WITH_COMMANDS, ids=lambda page: str(page.relative_to(ROOT)))
def test_the_commands_end_as_the_page_says(page: Path, tmp_path: Path) -> None:
    run_page(page, tmp_path)
