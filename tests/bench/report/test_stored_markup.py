"""Markup from a run's folder is shown only if it draws, or if the user's own command rendered it."""

from pathlib import Path

import msgspec
import pytest
from matplotlib.figure import Figure

from bench.report.pages.site import Site
from bench.report.plotting.pictures import to_svg
from bench.report.render import Kept, kept_in, render, write_page
from bench.report.sources import load
from bench.report.stored_markup import only_draws
from bench.results.single_runs import keep
from bench.run import run_trial
from bench.trial import Trial

LINK = '<a href="https://other.example/" referrerpolicy="unsafe-url">more</a>'


def test_a_plot_with_an_image_and_hatching_only_draws() -> None:
    figure = Figure()
    axes = figure.add_subplot(title="a < b & <!-- c -->")
    axes.imshow([[1, 2], [3, 4]])
    axes.bar([0], [1], hatch="//")
    axes.plot([0, 1], marker="o")
    assert only_draws(to_svg(figure, 'a "title"', "own0"))


@pytest.mark.parametrize(
    "svg",
    [
        f"<svg>{LINK}</svg>",
        '<svg onload="alert(1)"></svg>',
        "<svg><script>alert(1)</script></svg>",
        '<svg></svg><meta name="referrer" content="unsafe-url"/><svg></svg>',
        "<svg><!--><script>alert(1)</script>--></svg>",
        '<svg><image HREF="https://other.example/a.png"/></svg>',
        '<svg><g id="></svg>',
    ],
)
def test_any_other_stored_plot_is_left_out(tmp_path: Path, svg: str) -> None:
    (tmp_path / "conclusion.json").write_bytes(msgspec.json.encode(Kept("Yes.", (), (("title", "caption", svg),))))
    assert [each[2] for each in kept_in(tmp_path).figures] == [""]


def test_a_stored_report_is_served_only_as_the_user_wrote_it(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    _, folder = keep(run_trial(Trial(protocol="abd", duration=200_000_000, warmup=0))[0], None)
    file = render(folder, folder / "report.html")
    write_page(file.read_text().replace("</main>", f"{LINK}</main>"), file)

    def is_served() -> bool:
        return LINK.encode() in Site(folder.parent, load).report(folder.name)

    assert is_served()
    with monkeypatch.context() as other:
        other.setenv("XDG_STATE_HOME", str(tmp_path / "receiver"))
        assert not is_served()
    file.write_text(file.read_text().replace("</main>", " </main>"))
    assert not is_served()
