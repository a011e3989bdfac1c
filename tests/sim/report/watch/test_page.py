"""What the view and the report draw and say about a run in which first all nodes and then the broker are down."""

import json
import re

import pytest

from tests.sim.cli.commands import recarga
from tests.sim.report.chromium import Window, opened

pytestmark = pytest.mark.slow

DRIVERS = {"lead_s": 120, "stay_s": 480, "patience_s": 300, "wanted_wh": 1000}
SCENARIO = {
    "name": "outage",
    "time": {"duration_s": 1200},
    "network": {"nodes": 2, "points_per_node": 6},
    "fleet": {"vehicles": 60, "classes": [DRIVERS], "crowds_per_hour": 120, "crowd_size": 10},
    "faults": [
        {"kind": "crash", "node": "server1", "at_s": 300, "for_s": 300},
        {"kind": "crash", "node": "server2", "at_s": 300, "for_s": 300},
        {"kind": "broker_crash", "at_s": 800, "for_s": 200},
    ],
}
NOTE_DRAWING = """
const context = CanvasRenderingContext2D.prototype, { clearRect, fillRect, fillText } = context;
context.clearRect = function (...given) { this.canvas.drawn = { words: [], shades: [] }; clearRect.apply(this, given); };
context.fillRect = function (...given) { this.canvas.drawn.shades.push(given[0]); fillRect.apply(this, given); };
context.fillText = function (...given) { this.canvas.drawn.words.push(given); fillText.apply(this, given); };
"""


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    path = tmp_path_factory.mktemp("outage")
    (path / "outage.yaml").write_text(json.dumps(SCENARIO))
    assert recarga("run", path / "outage.yaml", "--out", path / "run").code == 0
    return path / "run"


@pytest.fixture(scope="module")
def page(folder):
    with opened(folder / "report.html", Window(1280)) as page:
        page.add_init_script(NOTE_DRAWING)
        page.reload()
        page.click("summary:has(#replay-title)")
        yield page


def seek(page, at_s):
    frame_s = json.loads(page.text_content("#replay-data"))["frame_s"]
    slider = page.get_by_label("Time", exact=True)
    slider.fill(str(min(at_s // frame_s - 1, int(slider.get_attribute("max")))))


def seconds_since_start(label):
    hours, minutes, seconds = map(int, label.split(":"))
    return 3600 * hours + 60 * minutes + seconds


@pytest.mark.parametrize("at_s", [320, 380, 340])
def test_both_charts_draw_a_fault_at_its_time(page, at_s):
    seek(page, at_s)
    charts = page.locator("#watch canvas").evaluate_all("canvases => canvases.map(canvas => canvas.drawn)")
    assert len(charts) == 2
    for drawn in charts:
        labels = [(seconds_since_start(text), x) for text, x, _ in drawn["words"] if ":" in text]
        (first_s, first_x), *_, (last_s, last_x) = labels
        drawn_s = first_s + (min(drawn["shades"]) - first_x) * (last_s - first_s) / (last_x - first_x)
        assert drawn_s == pytest.approx(300, abs=1)


def test_no_view_is_current_while_the_broker_is_dead(page):
    def views(*times_s):
        for at_s in times_s:
            seek(page, at_s)
            yield from page.locator("#watch tbody td:last-child").all_inner_texts()

    assert "current" in views(*range(20, 300, 20))
    assert all(re.fullmatch("not updated|.* behind", words) for words in views(*range(820, 1000, 20)))


def test_the_last_frame_has_the_totals_of_the_report(folder, page):
    report = json.loads((folder / "report.json").read_bytes())
    tallies = [kind["total"] for kind in report["operations"].values()]
    totals = [
        sum(tally["offered"] for tally in tallies),
        sum(tally["unavailable"] + tally["unknown"] for tally in tallies),
        report["races"]["count"],
        report["operations"]["reserve"]["total"]["accepted"],
    ]
    seek(page, 10**6)
    assert page.locator(".watch-totals dd").all_inner_texts() == [f"{total:,}" for total in totals]
    assert json.loads(page.text_content("#replay-data"))["frames"][-2]["totals"]["races"] == totals[2]


def test_the_report_tells_a_lack_of_answers_from_a_lack_of_chargers(folder, page):
    drivers = json.loads((folder / "report.json").read_bytes())["drivers"]
    unanswered = drivers["unanswered"]
    others = drivers["outcomes"]["gave_up"] - unanswered
    rows = page.locator("#served .sums li").all_inner_texts()
    rows = [" ".join(row.split()) for row in rows]
    assert f"{unanswered} gave up because no node answered" in rows
    assert f"{others} found no charger in time" in rows
    assert f"{unanswered} vehicles gave up because their last request got no decision" in page.inner_text(".load")


def test_a_run_with_faults_shows_its_requests_without_a_click(page):
    assert page.get_by_role("region", name="Requests by kind", exact=True).first.is_visible()
