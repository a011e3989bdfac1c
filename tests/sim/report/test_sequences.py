"""Sequence diagrams of races, trips and violations."""

from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest

from sim.measure.contention.exchanges import lines_between
from sim.records.history import read_history
from sim.report.audited import audit_and_report
from sim.report.build import build_report
from sim.report.diagram import Diagram
from sim.report.html import render
from sim.report.model import Report
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario
from tests.sim.measure.made_run import START_MS, MadeRun
from tests.sim.report.page import read_page
from tests.sim.report.sample_runs import HOSTILE, KEPT

SCENARIOS = Path(__file__).parents[3] / "scenarios"


def _wish(driver: str, hour: int = 1) -> dict[str, Any]:
    return {"driver_id": driver, "start_ms": START_MS + hour * 3_600_000, "end_ms": START_MS + (hour + 1) * 3_600_000}


def _race(run: MadeRun, at_s: float, losers: int, point: str = "server1.p1", winner: str = "first") -> None:
    run.request(at_s, 0.010, point=point, value=_wish(winner), witness=(1, 2), way_us=(0, 0, 2000, 0))
    for number in range(losers):
        run.refused(at_s + 0.001, 0.010, point, value=_wish(f"d{number}"), witness=(1, 2), way_us=(0, 0, 2000, 0))


def _report(tmp_path: Path, run: MadeRun, promises: dict[str, Any] = KEPT) -> Report:
    return build_report(run.write(tmp_path / "run"), promises)


def _played(tmp_path: Path, scenario: str, *changes: str) -> Report:
    folder = RunFolder.create(tmp_path / "run", scenario)
    VirtualRun(load_scenario(SCENARIOS / f"{scenario}.yaml", changes), folder, "test", lambda _: None).play()
    return audit_and_report(folder.path)


def _crowds(tmp_path: Path, strategy: str) -> Report:
    changes = ("time.duration_s=120", "time.drain_s=0", "fleet.vehicles=1", "virtual.crowd_size=8")
    return _played(tmp_path, "strategies", f"network.strategy={strategy}", *changes)


def _texts(diagram: Diagram) -> list[str]:
    return [step.text for step in diagram.steps]


def test_the_three_races_with_the_most_losers_are_drawn(tmp_path: Path) -> None:
    run = MadeRun()
    for at_s, losers in ((1, 2), (2, 5), (3, 1), (4, 3)):
        _race(run, at_s, losers)
    diagrams = _report(tmp_path, run).diagrams
    assert [(each.at_s, each.title) for each in diagrams] == [
        (2, "6 drivers want server1.p1 at once"),
        (4, "4 drivers want server1.p1 at once"),
        (1, "3 drivers want server1.p1 at once"),
    ]


def test_of_64_contenders_five_are_drawn_and_all_counted(tmp_path: Path) -> None:
    run = MadeRun()
    _race(run, 1, 63)
    (race,) = _report(tmp_path, run).diagrams
    assert [lane.name for lane in race.lanes] == [*"ABCDE", "server1"]
    assert "63 found the window taken" in race.summary
    assert "not drawn: 59" in race.summary


def test_recorded_and_inferred_times_of_a_forwarded_request(tmp_path: Path) -> None:
    run = MadeRun()
    run.request(1, 0.012, point="server2.p1", value=_wish("w"), witness=(1, 2), way_us=(1000, 0, 3000, 4000))
    run.refused(1.010, 0.004, "server2.p1", value=_wish("l"), witness=(1, 2), way_us=(0, 0, 1000, 1000))
    (race,) = _report(tmp_path, run).diagrams
    assert [(step.at_ms, step.is_inferred, step.lanes, step.text) for step in race.steps[:4]] == [
        (0, False, [0], "A (w) asks server1 for 17:00:00\N{EN DASH}18:00:00"),
        (4, True, [0, 2, 3], "A, forwarded by server1, enters the mailbox"),
        (5, True, [3], "After 1.00 ms, A gets the window, version 1-2"),
        (8, True, [3, 2, 0], "On disk after 3.00 ms: A is answered"),
    ]
    assert {(bar.kind, bar.first, bar.last) for bar in race.bars} >= {("queue", 1, 2), ("write", 2, 3)}


def test_a_refusal_is_never_drawn_before_the_reservation_that_caused_it(tmp_path: Path) -> None:
    """The winner's response is slow, so the middle of its time is after the loser's end."""
    run = MadeRun()
    run.request(1, 0.500, value=_wish("w"), witness=(1, 2), way_us=(0, 0, 1000, 0))
    run.refused(1.001, 0.005, value=_wish("l"), witness=(1, 2), way_us=(0, 0, 1000, 0))
    (race,) = _report(tmp_path, run).diagrams
    won, lost = (step for step in race.steps if step.kind == "event" and step.outcome)
    assert (won.outcome, lost.outcome) == ("accepted", "refused")
    assert lost.text.endswith("A has the window")
    assert lost.at_ms is not None and 1 <= lost.at_ms <= 5


def test_a_refusal_is_not_answered_before_the_winner_is_on_disk(tmp_path: Path) -> None:
    run = MadeRun()
    run.request(1, 0.010, value=_wish("w"), witness=(1, 2), way_us=(0, 0, 6000, 0))
    run.refused(1.001, 0.008, value=_wish("l"), witness=(1, 2), way_us=(0, 0, 1000, 0))
    (race,) = _report(tmp_path, run).diagrams
    assert [step.label for step in race.steps if step.kind == "response"] == ["201", "409"]


def test_without_requests_at_once_the_nearest_miss_is_drawn(tmp_path: Path) -> None:
    run = MadeRun()
    run.request(1, 0.010, value=_wish("w"), witness=(1, 2), way_us=(0, 0, 1000, 0))
    run.refused(1.060, value=_wish("l"), witness=(1, 2), way_us=(0, 0, 1000, 0))
    assert [each.title for each in _report(tmp_path, run).diagrams] == ["A driver misses server1.p1 by 50.0 ms"]


def test_a_driver_who_asks_again_the_moment_it_is_refused_has_no_rival(tmp_path: Path) -> None:
    run = MadeRun()
    run.refused(0.5, 0.5, value=_wish("w", hour=3), witness=(1, 1))
    run.request(1, value=_wish("w"), witness=(1, 2))
    run.refused(3.01, value=_wish("l"), witness=(1, 2))
    assert [each.title for each in _report(tmp_path, run).diagrams] == ["A driver misses server1.p1 by 2 s"]


def test_a_refusal_for_another_window_is_no_race(tmp_path: Path) -> None:
    run = MadeRun()
    run.request(1, value=_wish("w", hour=1), witness=(1, 3))
    run.refused(1, value=_wish("l", hour=2), witness=(1, 3))
    report = _report(tmp_path, run)
    assert report.diagrams == []
    assert 'id="races"' not in render(report)


def test_a_request_without_a_response_is_not_drawn_at_a_node(tmp_path: Path) -> None:
    run = MadeRun()
    _race(run, 1, 1)
    run.request(1.002, 10, kind="info", error="timeout", value=_wish("late"))
    (race,) = _report(tmp_path, run).diagrams
    assert [step.lanes for step in race.steps if 2 in step.lanes] == [[2], [2]]
    assert (race.steps[-1].at_ms, race.steps[-1].is_inferred) == (10_002, False)


def test_the_strategy_of_remote_nodes_is_not_guessed(tmp_path: Path) -> None:
    run = MadeRun(mode="remote")
    _race(run, 1, 1)
    (race,) = _report(tmp_path, run).diagrams
    assert "A arrives" in _texts(race)


def test_the_page_has_both_sizes_and_a_list_and_names_stay_text(tmp_path: Path) -> None:
    run = MadeRun()
    _race(run, 1, 1, winner=HOSTILE)
    report = _report(tmp_path, run)
    (figure,) = (each for each in read_page(render(report)).all("figure") if each.attributes.get("class") == "sequence")
    assert [each.attributes["class"] for each in figure.all("svg")] == ["figure-wide", "figure-narrow"]
    assert len(figure.all("ol")[0].all("li")) == len(report.diagrams[0].steps)
    assert "alert" in figure.all("svg")[0].text
    assert not figure.all("script", "img")


@pytest.mark.parametrize(("crash_s", "lines"), [(2, [1, 2]), (1.001, [1, 3])])
def test_a_violation_shows_the_crash_after_the_response(tmp_path: Path, crash_s: float, lines: list[int]) -> None:
    """Also if the response was still on its way."""
    run = MadeRun()
    run.request(1, value=_wish("w"), witness=(1, 2), way_us=(0, 0, 0, 0))
    run.told(crash_s, "gauges", "server1", gauges={})
    violation = {"check": "lost", "message": "it is not on disk", "history": lines, "journal": []}
    broken = {"verdict": "FAIL", "checked": 1, "violation_count": 1, "violations": [violation]}
    (diagram,) = _report(tmp_path, run, KEPT | {"P2": broken}).diagrams
    assert (diagram.kind, diagram.summary) == ("P2", "The audit found: it is not on disk.")
    assert diagram.steps[-2].text.startswith("The process of server1 ends")
    assert diagram.steps[-1].is_violation


@pytest.mark.parametrize(("first", "last"), [(0, 0), (0, 99), (3, 5), (7, 7), (50, 60)])
def test_bisection_finds_the_lines_that_reading_all_finds(tmp_path: Path, first: int, last: int) -> None:
    run = MadeRun()
    _race(run, 1, 2)
    history = run.write(tmp_path / "run") / "history.jsonl"
    expected = list(read_history(history))[first : last + 1]
    with history.open("ab") as file:
        file.write(b'{"index":8,"ti')
    assert list(lines_between(history, "index", first, last)) == expected


def test_row_locks_are_held_one_after_the_other_and_refusals_fall_within(tmp_path: Path) -> None:
    races = _crowds(tmp_path, "row_lock").diagrams
    assert len(races) == 3
    for race in races:
        locks = sorted((bar.first, bar.last) for bar in race.bars if bar.kind == "lock")
        busy = [at for at, step in enumerate(race.steps) if step.label == "429"]
        assert busy
        assert all(before[1] < after[0] for before, after in pairwise(locks))
        assert all(any(first < at < last for first, last in locks) for at in busy)


@pytest.mark.slow
def test_a_double_booking_is_drawn_with_both_winners(tmp_path: Path) -> None:
    report = _crowds(tmp_path, "none")
    diagram = report.diagrams[0]
    assert diagram.kind == "P1"
    assert sum("gets the window" in text for text in _texts(diagram)) == 2
    assert sum(text.startswith("Journal: reservation.reserved") for text in _texts(diagram)) == 2
    kinds = [step.kind for step in diagram.steps if step.kind in ("request", "response")]
    assert kinds == ["request", "request", "response", "response"], "the second reads before the first is on disk"
    assert [step.is_violation for step in diagram.steps if step.kind == "response"] == [False, True]
    assert diagram.steps[-1].text.startswith("Double booking: ")
    first, second = diagram.windows
    assert first.start < second.end and second.start < first.end
    (section,) = (each for each in read_page(render(report)).all("section") if each.attributes["id"] == "violations")
    assert diagram.title in section.text
    assert not [each for each in section.all("details") if "open" in each.attributes], "the stories open on demand"
    assert "Main charts" not in render(report.model_copy(update={"kind": "site"}))


@pytest.mark.slow
def test_a_trip_is_prepared_at_every_owner_before_its_decision(tmp_path: Path) -> None:
    report = _played(
        tmp_path,
        "trips",
        "fleet.vehicles=6",
        "time.duration_s=600",
        "time.drain_s=0",
        "fleet.arrivals=[{from_s: 0, weight: 1}]",
        "faults=[]",
        "slo=[]",
    )
    trip = report.diagrams[-1]
    labels = [step.label or step.text for step in trip.steps if step.label != "yes"]
    stops = labels.count("prepare")
    assert stops >= 2
    assert labels == [
        "trip",
        "Phase 1: prepare",
        *["prepare"] * stops,
        "Decision, on disk: confirmed",
        "201",
        "Phase 2: commit",
        *["commit"] * stops,
        "Every owner has acknowledged",
    ]
    assert [step.label for step in trip.steps if step.at_ms is not None] == ["trip", "201"]


def test_alike_races_have_titles_of_their_own(tmp_path: Path) -> None:
    run = MadeRun()
    for at_s in (1, 2, 3):
        _race(run, at_s, 2)
    assert len({diagram.title for diagram in _report(tmp_path, run).diagrams}) == 3
