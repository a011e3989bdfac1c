"""A report's replay agrees with the run's databases and with the report's figures."""

import io
import json
import re
from collections import Counter, defaultdict
from datetime import UTC

import pytest

from sim.records.databases import open_read_only
from sim.report.watch.layout import Layout
from sim.report.watch.live_record import LiveRecord
from sim.report.watch.occupancy import Use
from tests.sim.cli.commands import recarga
from tests.sim.report.chromium import Window, opened

pytestmark = pytest.mark.slow

CHARGING = "SELECT point_id FROM session WHERE started_ms <= :at AND :at < ended_ms"
RESERVED = "SELECT point_id FROM reservation WHERE start_ms <= :at AND :at < COALESCE(released_ms, end_ms)"


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    path = tmp_path_factory.mktemp("replay")
    assert recarga("run", "contention", "--out", path).code == 0
    return path


def replay_in(folder):
    page = (folder / "report.html").read_text(encoding="utf-8")
    return json.loads(re.search(r'id="replay-data">(.*?)</script>', page)[1])


def points_by_use(replay, changes):
    counts = {place: of_place for places in changes for place, *of_place in places}
    found = defaultdict(set)
    for place, of_place in counts.items():
        for use in filter(of_place.__getitem__, Use):
            found[use].add(replay["places"][place]["name"])
    return found


def stored(folder, query, at_s):
    begin = json.loads((folder / "history.jsonl").read_bytes().splitlines()[0])["value"]
    points = set()
    for path in folder.glob("nodes/*.db"):
        with open_read_only(path) as database:
            points |= {row[0] for row in database.execute(query, {"at": begin["civil_start_ms"] + 1000 * at_s})}
    return points


@pytest.mark.parametrize(("at_s", "state"), [(600, "up"), (800, "dead"), (1500, "up")])
def test_the_state_at_a_moment_is_that_of_the_databases(folder, at_s, state):
    replay = replay_in(folder)
    frames = [frame for frame in replay["frames"] if frame["until_s"] <= at_s]
    shown = points_by_use(replay, [frame["places"] for frame in frames])
    assert shown[Use.CHARGING] == stored(folder, CHARGING, at_s) != set()
    assert shown[Use.RESERVED] == stored(folder, RESERVED, at_s) - shown[Use.CHARGING]
    assert [node["state"] for node in frames[-1]["nodes"]] == [state, "up"]


def test_requests_and_races_add_up_to_those_of_the_report(folder):
    report = json.loads((folder / "report.json").read_bytes())
    frames = replay_in(folder)["frames"]
    for position, outcome in enumerate(("accepted", "refused", "unavailable", "unknown")):
        reported = sum(kind["total"][outcome] for kind in report["operations"].values())
        assert sum(frame["outcomes"][position] for frame in frames) == reported
    kinds = Counter(notice["kind"] for frame in frames for notice in frame["notices"])
    assert kinds == {"race": report["races"]["count"], "fault": 1, "recovery": 1}
    assert max(peak for frame in frames for node in frame["nodes"] for _, peak in node["contended"]) == 20
    assert not any(place[1 + Use.DOUBLE_BOOKED] for frame in frames for place in frame["places"])


def test_the_live_view_of_a_history_that_comes_in_pieces_agrees_with_the_databases(folder):
    replay = replay_in(folder)
    locations = {place["name"]: (place["lat"], place["lon"]) for place in replay["places"]}
    live = LiveRecord(
        Layout(replay["rows"], locations, ()), dict.fromkeys(locations, 900_000), 5, UTC, folder / "versions.jsonl"
    )
    history = (folder / "history.jsonl").read_bytes()
    assert live.frames_until(10, io.BytesIO(history[:20])) == []
    shown = points_by_use(replay, [frame.places for frame in live.frames_until(600, io.BytesIO(history[20:]))])
    assert shown[Use.CHARGING] == stored(folder, CHARGING, 600)
    assert shown[Use.RESERVED] == stored(folder, RESERVED, 600) - shown[Use.CHARGING]


def test_a_run_without_samples_of_gossip_shows_none(folder):
    assert any(node["gossip"] for frame in replay_in(folder)["frames"] for node in frame["nodes"])
    (folder / "steps.json").unlink()
    assert recarga("report", folder).code == 0
    assert not any(node["gossip"] for frame in replay_in(folder)["frames"] for node in frame["nodes"])


def test_without_the_mailbox_the_replay_opens_at_a_double_booking_and_works_by_keyboard(tmp_path):
    assert recarga("run", "contention", "--set", "network.strategy=none", "--out", tmp_path).code == 99
    with opened(tmp_path / "report.html", Window(390)) as page:
        page.locator("summary:has(#replay-title)").press("Enter")
        page.locator(".watch-violation").first.wait_for(state="attached")
        assert "“No double booking” was broken at" in page.inner_text(".watch-notices")
        assert page.locator(".watch-violation").count() > 0
        assert page.evaluate("document.documentElement.scrollWidth") == 390
        page.get_by_label("Jump to").select_option(label="00:12:00 server1 was killed.")
        assert "server1 is dead." in page.inner_text(".watch-now")
        page.get_by_label("Time", exact=True).press("ArrowLeft")
        assert "dead" not in page.inner_text(".watch-now")
        page.get_by_role("button", name="Play").press("Enter")
        page.get_by_text("server1 is up again.").wait_for()
