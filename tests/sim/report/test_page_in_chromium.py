"""``report.html`` in a browser: nothing is fetched, nothing fails, nothing stands out."""

from pathlib import Path

import pytest

from tests.sim.cli.commands import recarga
from tests.sim.report.chromium import Window, clipped_tables, opened, visit
from tests.sim.report.conftest import Reported
from tests.sim.report.sample_runs import RUNS

pytestmark = pytest.mark.system
BOTTOM = "(element) => element.getBoundingClientRect().bottom + scrollY"


@pytest.mark.parametrize("name", RUNS)
@pytest.mark.long
@pytest.mark.nightly_except("ordinary", "nothing_asked", "everything_fails", "hostile_names")
def test_a_page_opens_without_errors_and_without_the_network(reported: Reported, name: str) -> None:
    """At a desk and on a phone, with scripts and without."""
    path = reported(name)[1] / "report.html"
    desktop = Window(1280, tables_may_scroll=name == "hostile_names")  # even its currency is a line of HTML
    for found in visit(path, desktop, Window(380), Window(380, javascript=False)):
        assert found.console == []
        assert found.requests == []
        assert found.overflow_px == 0
        assert all(
            heading in found.text for heading in ("Drivers", "Chargers", "Promises and limits", "Latency", "Glossary")
        )


def test_a_load_test_shows_whole_tables_and_the_time_since_its_start(tmp_path: Path) -> None:
    """Twelve nodes and a frozen crowd make the tables wide."""
    (tmp_path / "wide.yaml").write_text(
        "name: wide\n"
        "time: {duration_s: 30}\n"
        "network: {nodes: 12, points_per_node: 1}\n"
        "fleet: {crowds: [{drivers: 30, every_s: 3, point: server1.p1}]}\n"
        "faults: [{kind: pause, node: server1, at_s: 12, for_s: 3}]\n"
    )
    recarga("run", tmp_path / "wide.yaml", "--out", tmp_path / "out")
    with opened(tmp_path / "out" / "report.html", Window(1280)) as page:
        charts = page.locator("#charts figure").all()
        assert [chart.locator(".fault >> visible=true").count() for chart in charts] == [1] * 7
        assert charts[2].evaluate(BOTTOM) <= 1350, "a screen and a half"
        assert clipped_tables(page) == []
        assert page.inner_text(".watch-clock").startswith("00:0")
        page.set_viewport_size({"width": 390, "height": 660})
        assert page.locator("aside.verdict").evaluate(BOTTOM) <= 660, "a phone's first screen"


def test_a_figure_says_its_values_when_pointed_at(reported: Reported) -> None:
    """By day and by night; without the script a browser shows the same words, only later."""
    path = reported("one_second")[1] / "report.html"
    for found in visit(path, Window(1280), Window(1280, scheme="dark")):
        assert found.console == []
        assert found.tip == "16:00:00 (0 s): 2 sent, 2 decided, 0 failed"


@pytest.mark.long
@pytest.mark.parametrize(("window", "height_max"), [(Window(1280), 4000), (Window(390), 6500)], ids=["desk", "phone"])
def test_a_page_is_short_and_its_sections_open_by_keyboard(reported: Reported, window: Window, height_max: int) -> None:
    with opened(reported("ordinary")[1] / "report.html", window) as page:
        page.locator("summary", has_text="node and route").press("Enter")  # only an outlier opens this table
        assert page.evaluate("document.documentElement.scrollHeight") < height_max
        page.locator("summary:has(#contention-title)").press("Enter")
        page.locator("#contention figure svg >> visible=true").first.wait_for()
        page.get_by_role("button", name="Open all sections").press("Enter")
        assert page.locator(".fold:not([open])").count() == 0


@pytest.mark.long
def test_a_link_opens_its_section_also_a_second_time(reported: Reported) -> None:
    path = reported("ordinary")[1] / "report.html"
    with opened(path, Window(1280)) as page:
        page.goto(f"{path.as_uri()}#verdicts")
        table = page.locator("#verdicts table").first
        table.wait_for()
        page.locator("#verdicts-title").click()
        table.wait_for(state="hidden")
        page.get_by_role("link", name="All promises").click()
        table.wait_for()


@pytest.mark.long
def test_printing_opens_everything_and_closes_it_again(reported: Reported) -> None:
    with opened(reported("ordinary")[1] / "report.html", Window(1280)) as page:
        closed = page.locator("details:not([open])")
        before = closed.count()
        page.evaluate("dispatchEvent(new Event('beforeprint'))")
        assert closed.count() == 0 < before
        page.evaluate("dispatchEvent(new Event('afterprint'))")
        assert closed.count() == before
