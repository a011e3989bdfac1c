"""What the page brings along that is not ours."""

from importlib.resources import files
from pathlib import Path

from markupsafe import Markup

from hatch_build import locked_packages
from sim.report.html import render
from sim.report.replay import Replay
from tests.sim.report.conftest import Reported

UPLOT = files("nodes.web") / "static" / "vendor" / "uplot"
REPLAY = Replay(Markup("{}"), Markup(), Markup())


def test_uplot_comes_with_its_licence_in_the_package_and_in_every_page_with_a_replay(reported: Reported) -> None:
    """MIT: the notice goes with every copy; and a page is one."""
    licence = (UPLOT / "LICENSE").read_text()
    assert "MIT License" in licence
    assert licence in render(reported("one_second")[0], replay=REPLAY)


def test_uplot_is_the_release_that_the_lock_names(reported: Reported) -> None:
    """A minified file says its version itself: nobody edits it here."""
    script = (UPLOT / "uPlot.iife.min.js").read_text()
    version = locked_packages(Path(__file__).parents[3])["node_modules/uplot"].version
    assert script.startswith(f"/*! https://github.com/leeoniya/uPlot (v{version}) */")
    assert script in render(reported("one_second")[0], replay=REPLAY)


def test_a_page_without_a_replay_has_no_uplot(reported: Reported) -> None:
    assert "uplot" not in render(reported("one_second")[0]).lower()
