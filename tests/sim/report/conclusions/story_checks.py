"""Checks the story of every request of a run against the history, the record of versions and the databases."""

import json
import re
from collections import Counter, defaultdict
from collections.abc import Callable, Sequence
from typing import Any

import pytest

from tests.sim.report.conclusions.reader import Attempt, Played, json_lines

_ID = re.compile(r"server\d\.[\w-]+(?:\.[rs]\d+-\d+)?|(?:driver|crowd|request|aftermath)-[\w-]*\w|vehicle \d+")
_ERROR_S = 2e-6
"""Times are rounded to microseconds."""
Explain = Callable[[str], Sequence[Any]]
"""Returns the diagrams for an id."""


def check_stories(run: Played, explain: Explain) -> Counter[str]:
    """Check all stories, and return how many had a winner, and how many a stored response."""
    by_id = defaultdict(list)
    for attempt in run.attempts:
        by_id[attempt.id].append(attempt)
    entries = _recorded_versions(run)
    names = defaultdict(set)
    printed = set()
    found: Counter[str] = Counter()
    for request_id, attempts in by_id.items():
        (story,) = explain(request_id)
        texts = [step.text for step in story.steps]
        assert story.at_s == pytest.approx(attempts[0].sent_s, abs=_ERROR_S), request_id
        _check_times(run, story, attempts, entries)
        assert sum(" asks " in text for text in texts) == len(attempts), request_id
        assert sum(bool(re.search("A gets (the response|no answer)", text)) for text in texts) == len(attempts), (
            request_id
        )
        found["stored"] += _check_retry(story, attempts)
        found["winners"] += _check_winner(run, story, attempts)
        _check_way(run, texts, attempts)
        names[attempts[0].sent.get("vehicle", -1)].add(re.findall(r": (.*?) asks", story.title)[0])
        printed.update(_ID.findall(" ".join([story.title.replace(request_id, ""), story.summary, *texts])))
    assert [name for name in printed if not explain(name)] == []
    assert [known for vehicle, known in names.items() if vehicle >= 0 and len(known) > 1] == []
    return found


def _recorded_versions(run: Played) -> list[Any]:
    """Return the entries of the nodes' record, in the history's time. The quickest reading tells a process's clock best."""
    processes: list[list[Any]] = []
    latest = {}
    for reading in json_lines(run.folder / "versions.jsonl"):
        if reading["is_snapshot"]:
            processes.append([])
            latest[reading["node"]] = processes[-1]
        latest[reading["node"]].append(reading)
    entries = []
    for readings in processes:
        offset_s = min(reading["read_s"] - reading["now_s"] for reading in readings)
        entries += ([at_s + offset_s, *rest] for reading in readings for at_s, *rest in reading["entries"])
    return entries


def _check_times(run: Played, story: Any, attempts: list[Attempt], entries: list[Any]) -> None:
    times_s = [story.at_s + step.at_ms / 1000 for step in story.steps if step.at_ms is not None]
    assert times_s == sorted(times_s)
    own_s = [line["time_ns"] / 1e9 for attempt in attempts for line in (attempt.sent, attempt.done) if line]
    of_point = [entry for entry in entries if entry[2] == attempts[0].sent.get("point")]
    commits_s = [entry[0] for entry in of_point if entry[1] == "durable"]
    for step in story.steps:
        if step.at_ms is None:
            continue
        if step.kind == "fault":
            recorded_s = [line["time_ns"] / 1e9 for line in run.lines if line["process"] in ("run", "nemesis")]
        elif "the view of" in step.text:
            # A view that never learned of the change ends with its process, with the run, or at a hole of the record.
            recorded_s = [entry[0] for entry in of_point] if " knows " in step.text else []
        else:
            recorded_s = commits_s if step.text.startswith("On disk") else own_s
        at_s = story.at_s + step.at_ms / 1000
        assert not recorded_s or min(abs(at_s - known_s) for known_s in recorded_s) < _ERROR_S, (story.title, step)
    assert sum(step.text.startswith("On disk") and step.at_ms is not None for step in story.steps) <= 1, story.title


def _check_retry(story: Any, attempts: list[Attempt]) -> bool:
    """An accepted retry that waited for no disk has fetched the response of an attempt whose outcome was unknown."""
    place = next((place for place, attempt in enumerate(attempts) if attempt.is_decided), 0)
    done = attempts[place].done
    said = re.search(r"Attempt (\d+) only got the stored response of \D+(\d+)(?: to (\d+))?", story.summary)
    if place and done["type"] == "ok" and done["way_us"][2] == 0:
        assert said is not None, story.title
    if said is not None:
        assert int(said[1]) == place + 1
        assert all(attempts[int(number) - 1].done["type"] == "info" for number in filter(None, said.groups()[1:]))
        assert not any("gets the window" in step.text for step in story.steps), story.title
    return said is not None


def _check_winner(run: Played, story: Any, attempts: list[Attempt]) -> bool:
    """A refusal names a booking that the database has, that was made before, had not ended, and was in the way."""
    refused = next(
        (attempt for attempt in attempts if attempt.done.get("error") in ("window-taken", "point-occupied")), None
    )
    said = re.search(r"was held by (a booking|\S+) of (another driver|[\w-]+)", story.summary)
    if refused is None or _is_from_a_backup(run, refused):
        assert said is None, story.title
        return False
    epoch, seq = refused.done["witness"]
    query = "select type, data from journal where point_id = ? and point_seq <= ? and epoch <= ? order by ver"
    events = [
        (kind, json.loads(data)) for kind, data in run.rows(refused.owner, query, refused.sent["point"], seq, epoch)
    ]
    assert said is not None, story.title
    ended = {data["reservation_id"] for kind, data in events if kind in ("reservation.released", "session.stopped")}
    made = {data["reservation_id"]: data for kind, data in events if kind == "reservation.reserved"}
    held = [booking for name, booking in made.items() if name not in ended]
    granted = {_booking_of(attempt): attempt.asked.get("driver_id") for attempt in reversed(run.attempts)}
    if said[1] == "a booking":
        unnamed = (booking for booking in held if booking["reservation_id"] not in granted)
        winner = next((booking for booking in unnamed if said[2] in (booking["driver_id"], "another driver")), None)
    else:
        winner = next((booking for booking in held if booking["reservation_id"] == said[1]), None)
        assert granted[said[1]] == said[2], story.summary
    assert winner is not None, (story.title, story.summary)
    ((point, start_ms),) = run.rows(
        refused.owner, "select point_id, start_ms from reservation where id = ?", winner["reservation_id"]
    )
    assert point == refused.sent["point"]
    assert min(start_ms, winner["start_ms"]) < refused.asked.get("end_ms", winner["end_ms"]), story.title
    assert refused.asked.get("start_ms", 0) < winner["end_ms"], story.title
    return True


def _is_from_a_backup(run: Played, refused: Attempt) -> bool:
    """Whether the owner ran on an outdated backup, whose bookings no database of the run has."""
    restores = (line for line in run.faults if line["f"] == "restore" and line["node"] == refused.owner)
    states = Counter(line["value"]["state"] for line in restores if line["index"] < refused.done["index"])
    return states["broken"] > states["mended"]


def _booking_of(attempt: Attempt) -> str | None:
    response = attempt.done.get("value") or {}
    return response.get("reservation_id") or response.get("id")


def _check_way(run: Played, texts: list[str], attempts: list[Attempt]) -> None:
    """A forwarded request, and a request that was sent to a paused node, say so."""
    pauses = [line for line in run.faults if line["f"] == "pause"]
    for attempt in attempts:
        if attempt.done.get("way_us", [0])[-1] and attempt.sent.get("point"):
            assert f"{attempt.sent['node']} forwards the request to {attempt.owner}" in texts, attempt.id
        before = [
            line for line in pauses if line["node"] == attempt.sent["node"] and line["index"] < attempt.sent["index"]
        ]
        if before and before[-1]["value"]["state"] == "broken":
            assert f"{attempt.sent['node']} is paused, so the request waits" in texts, attempt.id
