"""Recomputes each conclusion of a run's summary and page from the history. Each check returns how many it has found."""

import re
from collections import Counter
from math import inf
from statistics import fmean

import pytest

from tests.sim.report.conclusions.drawn import LIMITS
from tests.sim.report.conclusions.reader import GOT_A_CHARGER, TIME, Attempt, Played, is_shown_as, number, rank, time_ms

_BUSY = ("point-busy", "node-busy", "too-many-requests")
_KILLS = ("crash", "takeover", "failover", "restore")


def _local(run: Played, node: str, kind: str, from_s: float, until_s: float) -> list[float]:
    return [
        attempt.ranked_ms
        for attempt in run.load
        if attempt.sent["node"] == attempt.owner == node and from_s <= attempt.sent_s < until_s
        if attempt.sent.get("class") != "crowd" and (attempt.sent["f"] == "read") == (kind == "reads")
    ]


def slow_nodes(run: Played) -> int:
    period = rf"from (?P<begin>{TIME}) to (?P<end>{TIME})"
    requests = r"its (?P<count>[\d,]+) local (?P<kind>changes|reads)"
    usual = rf"(?P<usual>{TIME}) at (?P<other>\w+)\."
    errors = r"(?:, with (?P<errors>\d+) errors? ranked slowest)?"
    slow = run.find(
        rf"(?P<node>\w+) was slow {period}: {requests} took (?P<median>{TIME}) in the median{errors}, against {usual}"
    )
    failed = run.find(
        rf"(?P<node>\w+) failed {period}: (?P<errors>\d+) of {requests} got no decision, while the median was {usual}"
    )
    assert len(slow) + len(failed) == len(run.find(r"server\d (is|was) slow|server\d failed|forwarded to it"))
    step_s = run.steps_s[1]
    for said in (*slow, *failed):
        from_s = time_ms(said["begin"]) / 1000
        until_s = time_ms(said["end"]) / 1000
        assert {from_s, until_s - step_s} <= set(run.steps_s), said[0]
        own = _local(run, said["node"], said["kind"], from_s, until_s)
        usual_ms = rank(_local(run, said["other"], said["kind"], from_s, until_s), 0.5)
        assert (len(own), own.count(inf)) == (number(said["count"]), int(said["errors"] or 0)), said[0]
        assert is_shown_as(said["usual"], usual_ms), said[0]
        assert rank(own, 0.5) > 3 * usual_ms, said[0]
        assert rank(own, 0.5) == inf if said in failed else is_shown_as(said["median"], rank(own, 0.5)), said[0]
        normal_ms = min(rank(took, 0.5) for node in _nodes(run) if (took := _local(run, node, said["kind"], 0, inf)))
        for begin_s in run.steps_s:
            in_step = _local(run, said["node"], said["kind"], begin_s, begin_s + step_s)
            if from_s <= begin_s < until_s and (in_step or begin_s in (from_s, until_s - step_s)):
                assert rank(in_step, 0.5) > 1.5 * normal_ms, (said[0], begin_s)
    return len(slow) + len(failed)


def _nodes(run: Played) -> set[str]:
    return {attempt.sent["node"] for attempt in run.load}


def _error_percent(attempts: list[Attempt]) -> float:
    return 100 * fmean(not attempt.is_decided for attempt in attempts)


def failing_nodes(run: Played) -> int:
    relation = r"(?:sent to (\w+)|that (\w+) had to decide)"
    found = run.find(
        rf"([\d.]+) % of the ([\d,]+) requests {relation} got no decision, against (?:< )?([\d.]+) % of the other"
    )
    assert len(found) == len(run.find("In the whole run, |Errors were most frequent"))
    for said in found:
        own_percent, requests, asked, owner, other_percent = said.groups()
        own = [attempt for attempt in run.load if asked == attempt.sent["node"] or owner == attempt.owner]
        others = [attempt for attempt in run.load if asked != attempt.sent["node"] and owner != attempt.owner]
        assert len(own) == number(requests), said[0]
        assert _error_percent(own) == pytest.approx(float(own_percent), abs=0.051), said[0]
        assert _error_percent(others) == pytest.approx(float(other_percent), abs=0.1), said[0]
    return len(found)


def drivers(run: Played) -> int:
    causes: Counter[str] = Counter()
    for line in run.fates:
        if line["value"]["fate"] == "gave_up":
            own = [attempt for attempt in run.load if attempt.sent.get("vehicle") == line["vehicle"]]
            last = own[-1]
            if last.done.get("error") in _BUSY:
                causes["gave up because a busy node turned them away"] += 1
            else:
                causes["found no charger in time" if last.is_decided else "gave up because no node answered"] += 1
    found = run.find(
        r"(\d+) (?:vehicles? )?(found no charger in time|gave up because (?:a busy node turned them away|no node answered))"
    )
    assert {said[2]: int(said[1]) for said in found} == causes
    assert all(int(said[1]) == causes[said[2]] for said in found)
    for said in run.find(r"(\d+) of \d+ vehicles? charged"):
        assert int(said[1]) == len(run.waits_s())
    for said in run.find(rf"95 % (?:waited )?at most ({TIME})"):
        assert is_shown_as(said[1], 1000 * rank(run.waits_s(), 0.95))
    return len(found)


def shortages(run: Played) -> int:
    found = run.find(rf"scarcest from ({TIME}) to ({TIME}), when (\d+) of (\d+) arriving drivers? got one")
    assert len(found) == len(run.find("were scarcest"))
    for said in found:
        from_ms = run.start_ms + time_ms(said[1])
        visits = [visit for visit in run.visits(time_ms(said[2]) / 1000) if visit["decided_ms"] >= from_ms]
        assert (int(said[3]), int(said[4])) == (sum(visit["fate"] in GOT_A_CHARGER for visit in visits), len(visits))
    return len(found)


def faults(run: Played) -> int:
    begun = [line for line in run.faults if line["value"]["state"] == "broken"]
    for place, line in enumerate(begun, 1):
        row = re.search(rf"^ +F{place} (.+?)  .*?([\d,]+) of ([\d,]+)", run.said, re.MULTILINE)
        assert row is not None
        is_graceful = bool(line["value"].get("graceful"))
        assert row[1].startswith("graceful stop") == is_graceful
        assert row[1].startswith("crash") == (line["f"] in ("crash", "broker_crash") and not is_graceful)
        mended = (end["time_ns"] for end in run.faults if end["value"] == line["value"] | {"state": "mended"})
        until_ns = next(mended, inf)
        meanwhile = [
            attempt
            for attempt in run.load
            if attempt.sent["time_ns"] <= until_ns and attempt.done.get("time_ns", inf) >= line["time_ns"]
        ]
        errors = sum(not attempt.is_decided for attempt in meanwhile)
        assert (number(row[2]), number(row[3])) == (errors, len(meanwhile)), row[0]
    return len(begun)


def untested_promises(run: Played) -> int:
    """Each reason for which a promise wasn't tested names an event that the history must lack."""
    errors = {attempt.done.get("error") for attempt in run.load}
    unknown = {
        attempt.id: attempt.sent["index"] for attempt in reversed(run.attempts) if attempt.done.get("type") == "info"
    }
    has_full_queue = "node-busy" in errors or ("point-busy" in errors and "strategy: mailbox" in run.page)
    has_happened = {
        "no node crashed(?! near)": any(
            line["f"] in _KILLS and not line["value"].get("graceful") for line in run.faults
        ),
        "no request was repeated after a lost answer": any(
            attempt.sent["index"] > unknown.get(attempt.id, inf) for attempt in run.attempts
        ),
        "no request was forwarded": any(attempt.done.get("way_us", [0])[-1] for attempt in run.load),
        "no vehicle charged": bool(run.waits_s()),
        "no driver stayed away": any(visit["fate"] == "no_show" for visit in run.visits()),
        "no node was overloaded|no request found a queue full": has_full_queue,
        "no node turned a request away": any(attempt.done.get("status") == 429 for attempt in run.load),
        "no two drivers raced": _has_race(run),
    }
    found = [reason for reason in has_happened if run.find(reason)]
    assert not [reason for reason in found if has_happened[reason]]
    return len(found)


def _has_race(run: Played) -> bool:
    """Whether a driver was refused for a window that another driver, who had asked at the same time, was granted."""
    reserving = [attempt for attempt in run.load if attempt.sent["f"] == "reserve" and "witness" in attempt.done]
    won = {
        (attempt.sent["point"], *attempt.done["witness"]): attempt
        for attempt in reserving
        if attempt.done["type"] == "ok"
    }
    return any(
        (winner := won.get((lost.sent["point"], *lost.done["witness"]))) is not None
        and winner.sent["time_ns"] == lost.sent["time_ns"]
        and winner.asked["start_ms"] == lost.asked["start_ms"]
        for lost in reserving
        if lost.done.get("error") == "window-taken"
    )


def limits(run: Played) -> int:
    took_ms = [(attempt.done["time_ns"] - attempt.sent["intended_ns"]) / 1e6 for attempt in run.load if attempt.done]
    holding = [rank(took_ms, 0.95) < 200, _error_percent(run.load) < 2, fmean(run.waits_s() or [inf]) < 1]
    for limit, holds in zip(LIMITS, holding, strict=True):
        row = re.search(rf"^ +{re.escape(limit)} +(PASS|FAIL|NO DATA) +(.*)", run.said, re.MULTILINE)
        assert row is not None
        assert (row[1] == "PASS") == holds, row[0]
        if "waited_s" in limit and run.waits_s():
            assert is_shown_as(row[2], 1000 * fmean(run.waits_s())), row[0]
    found = run.find(r"(?:(\d) of|All) 3 limits (held|failed)")
    for said in found:
        assert int(said[1] or 3) == holding.count(said[2] == "held"), said[0]
    return len(found)
