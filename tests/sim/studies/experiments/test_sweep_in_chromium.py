"""The page of a sweep in a browser."""

from pathlib import Path

import pytest

from sim.studies.experiments.page import write_sweep
from tests.sim.cli.commands import recarga
from tests.sim.report.chromium import Window, open_sections, opened, visit
from tests.sim.studies.experiments.made import rising, summed


@pytest.mark.slow
def test_a_sweeps_page_opens_anywhere(tmp_path: Path) -> None:
    """No errors, no network, nothing wider than the window, on a desk and on a phone, with and without JavaScript."""
    write_sweep(summed(tmp_path, rising), tmp_path)
    page = tmp_path / "sweep.html"
    assert page.stat().st_size < 500_000
    for seen in visit(page, Window(1280), Window(360, "dark"), Window(360, javascript=False)):
        assert (seen.console, seen.requests, seen.overflow_px) == ([], [], 0)
        assert "From one setting to the next" in seen.text


@pytest.mark.slow
@pytest.mark.usefixtures("sweeps_in_process")
def test_a_planner_sees_the_whole_table_on_a_desktop(tmp_path: Path) -> None:
    """Energy and revenue are its last columns."""
    options = ("--mode", "model", "--replications", "2", "--workers", "1", "--keep-reports", "none")
    recarga("sweep", "supermarket", "--set", "network.sites.0.chargers.count=4,8", *options, "--out", tmp_path)
    with opened(tmp_path / "sweep.html", Window(1280)) as page:
        assert page.evaluate("document.documentElement.scrollHeight") < 3500
        open_sections(page)
        assert page.locator(".scroll").evaluate_all("all => all.map(e => e.scrollWidth - e.clientWidth)") == [0] * 5


@pytest.mark.long
@pytest.mark.system
def test_axe_finds_nothing_on_a_sweeps_page(tmp_path: Path) -> None:
    axe = pytest.importorskip("axe_playwright_python.sync_playwright", reason="axe is not installed")
    write_sweep(summed(tmp_path, rising), tmp_path)
    with opened(tmp_path / "sweep.html", Window(390)) as page:
        assert page.evaluate("document.documentElement.scrollHeight") < 5000
        open_sections(page)
        found = axe.Axe().run(page).response["violations"]
        assert [(rule["id"], rule["nodes"][0]["html"][:200]) for rule in found] == []
