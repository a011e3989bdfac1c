"""Recomputes the bystanders, the requests that were never decided, and the own figures with pandas.

The sources are ``requests.csv`` and the history. Each check returns how many figures it has compared.
"""

import json
from math import inf
from typing import Any

import numpy as np
import pandas as pd
import pytest

import recarga
from tests.sim.report.conclusions.reader import Json, Played, rank

Spans = list[tuple[float, float]]
_DECIDED = ["accepted", "refused"]


def report_of(run: Played) -> Json:
    report: Json = json.loads((run.folder / "report.json").read_text())
    return report


def samples(run: Played) -> Any:
    """Return the raw samples in the order in which they were due, with the nodes that each request concerns."""
    recarga.open(run.folder).table("requests", "plain")
    frame = pd.read_csv(run.folder / "tables" / "requests.csv")
    concerned = {}
    for attempt in run.load:
        asked = attempt.asked
        ids = [stop.get("point_id") or stop.get("any_of", [""])[0] for stop in asked.get("stops", ())]
        ids += (asked[name] for name in ("coordinator", "site_id", "point_id", "entry") if name in asked)
        concerned[attempt.id] = {name.partition(".")[0] for name in ids}
    frame["nodes"] = [concerned[key] or {owner} for key, owner in zip(frame["key"], frame["owner"], strict=True)]
    frame["decided"] = frame["outcome"].isin(_DECIDED)
    # The table is rounded to microseconds, and a fault may begin in the same microsecond as a request.
    exact = {(attempt.id, round(attempt.sent_s, 6)): attempt.sent for attempt in run.load}
    sent = [exact[pair] for pair in zip(frame["key"], frame["sent_s"], strict=True)]
    assert list(frame["intended_s"]) == pytest.approx([line["intended_ns"] / 1e9 for line in sent], abs=1e-6)
    frame["intended_s"] = [line["intended_ns"] / 1e9 for line in sent]
    frame["line"] = [line["index"] for line in sent]
    return frame.sort_values(["intended_s", "line"])


def _broken(line: Json, nodes: set[str]) -> set[str]:
    value = line["value"]
    if line["f"] == "failover":
        return nodes
    if line["f"] == "partition":
        first, *others = map(set, value["groups"])
        first |= (nodes | {"vehicles"}).difference(*others)
        return nodes - next(group for group in (first, *others) if "vehicles" in group)
    return nodes & {line.get("node"), *value.get("hosts", ()), *value.get("from", ()), *value.get("to", ())}


def events(run: Played) -> dict[str, tuple[Spans, set[str]]]:
    """Return the spans and the broken nodes of each fault, and of each entry of crowds with 50 drivers or more."""
    nodes = {path.stem for path in (run.folder / "nodes").glob("*.db")}
    found = {}
    for number, line in enumerate((line for line in run.faults if line["value"]["state"] == "broken"), 1):
        ends_s = (end["time_ns"] / 1e9 for end in run.faults if end["value"] == line["value"] | {"state": "mended"})
        found[f"F{number}"] = [(line["time_ns"] / 1e9, next(ends_s, inf))], _broken(line, nodes)
    crowds = pd.DataFrame(
        [
            (*one.asked["crowd"], one.sent["intended_ns"], one.done["time_ns"])
            for one in run.load
            if "crowd" in one.asked
        ],
        columns=["entry", "number", "due_ns", "done_ns"],
    )
    for (entry, _), crowd in crowds.groupby(["entry", "number"]):
        if len(crowd) >= 50:
            spans, _ = found.setdefault(f"fleet.crowds[{entry}]", ([], set()))
            spans.append((crowd["due_ns"].min() / 1e9, crowd["done_ns"].max() / 1e9 + 1))
    return found


def _within(frame: Any, spans: Spans) -> Any:
    is_within = pd.Series(False, index=frame.index)
    for from_s, until_s in spans:
        is_within |= frame["intended_s"].between(from_s, until_s, inclusive="left")
    return is_within


def _concerns(frame: Any, nodes: set[str]) -> Any:
    return frame["nodes"].map(lambda own: bool(own & nodes)).astype(bool)


def all_bystanders(run: Played) -> Any:
    """Return the requests that the tag ``bystanders`` selects."""
    frame = samples(run).query("`class` != 'crowd'")
    is_during = _within(frame, [span for spans, _ in events(run).values() for span in spans])
    for spans, broken in events(run).values():
        is_during &= ~(_within(frame, spans) & _concerns(frame, broken))
    return frame[is_during]


def _weights(frame: Any, like: Any) -> Any:
    return (frame["kind"].map(like["kind"].value_counts()) / frame["kind"].map(frame["kind"].value_counts())).fillna(0)


def _check_group(shown: Json, frame: Any, like: Any, percentile: int | None) -> None:
    assert shown["requests"] == len(frame)
    if len(frame) < 20:
        assert shown["error_share"] is None
    else:
        assert shown["error_share"] == pytest.approx(np.average(~frame["decided"], weights=_weights(frame, like)))
    if percentile is None:
        assert shown["p50_ms"] is shown["tail_ms"] is None
        return
    decided = frame[frame["decided"]]
    weights = _weights(decided, like[like["decided"]])
    for name, share in (("p50_ms", 0.5), ("tail_ms", percentile / 100)):
        expected = np.quantile(decided["latency_ms"], share - 1e-9, weights=weights, method="inverted_cdf")
        assert shown[name] == pytest.approx(expected, abs=0.001)


def _worth(frame: Any, like: Any) -> float:
    """Return the effective number of the decided requests."""
    weights = _weights(frame[frame["decided"]], like[like["decided"]])
    return float(weights.sum() ** 2 / (weights**2).sum()) + 1e-6 if weights.any() else 0


def bystanders(run: Played) -> int:
    report = report_of(run)
    shown = {row["event"]: row for row in report["bystanders"]}
    assert shown.keys() == events(run).keys()
    disturbed = [span for spans, _ in events(run).values() for span in spans]
    for fault in report["faults"]:
        disturbed += (
            [(fault["broken"]["at_s"], fault["mended"]["at_s"] + fault["lingered_s"])] if fault["lingered_s"] else []
        )
    others = samples(run).query("`class` != 'crowd'")
    calm = others[~_within(others, disturbed)]
    of_any = all_bystanders(run)
    for name, (spans, broken) in events(run).items():
        during = of_any[_within(of_any, spans)]
        before = calm[calm["intended_s"] < max(spans)[0]].tail(1000)
        before = before[~_concerns(before, broken)]
        kinds = set(before[before["decided"]]["kind"]) & set(during["kind"])
        before = before[before["kind"].isin(kinds)]
        comparable = during[during["kind"].isin(kinds)]
        worth = float(during["decided"].sum())
        if min(len(comparable), len(before)) < 20 or _worth(before, comparable) < 20 <= comparable["decided"].sum():
            assert shown[name]["before"] is None
        else:
            during = comparable
            worth = min(during["decided"].sum(), _worth(before, during))
        percentile = 99 if worth >= 100 else 95 if worth >= 20 else None
        assert shown[name]["percentile"] == percentile
        _check_group(shown[name]["during"], during, during, percentile)
        if shown[name]["before"] is not None:
            _check_group(shown[name]["before"], before, during, percentile)
        assert run.find(rf"{len(during):,} bystanders?\b")
    return sum(row["before"] is not None for row in shown.values())


def never_decided(run: Played) -> int:
    frame = samples(run).sort_values("line")
    # A request without a key continues its sender's last failed request for the same thing, if it says so.
    first_of: dict[object, str] = {}
    requests = {}
    for attempt in run.load:
        subject = attempt.sent["vehicle"], attempt.sent.get("point"), attempt.asked.get("what")
        requests[attempt.id] = first_of.get(subject, attempt.id) if attempt.asked.get("retry") else attempt.id
        if "key" not in attempt.sent and attempt.done.get("type") != "ok":
            first_of[subject] = requests[attempt.id]
    frame["request"] = frame["key"].map(requests)
    last = frame.groupby("request").tail(1).set_index("request")
    own = [attempt for attempt in run.attempts if not -4_000_000 < attempt.sent["process"] < -3_000_000]
    tidied = {attempt.id for attempt in own if "tidying" in attempt.sent and attempt.is_decided}
    read = (attempt.done.get("value") or {} for attempt in run.load if attempt.asked.get("what") == "trip")
    known_trips = {trip.get("id") for trip in read if trip.get("status", "PENDING") != "PENDING"}
    learned = {
        attempt.id
        for attempt in run.load
        if attempt.done.get("trip", "") in known_trips and attempt.done.get("status") == 202
    }
    lost = set(last.index[~last["decided"]]) - tidied - learned
    report = report_of(run)
    of_all: set[str] = set()
    for number, fault in enumerate(report["faults"], 1):
        ((from_s, until_s),) = events(run)[f"F{number}"][0]
        under_way = {
            requests[attempt.id]
            for attempt in run.load
            if attempt.sent_s <= until_s and attempt.done.get("time_ns", inf) / 1e9 >= from_s
        }
        of_all |= under_way
        assert (fault["never_decided"]["count"], fault["never_decided"]["of"]) == (
            len(under_way & lost),
            len(under_way),
        )
    if report["faults"]:
        senders = last.loc[sorted(of_all & lost)].query("kind != 'read'")
        drivers = senders["vehicle"].nunique() + (senders["class"] == "crowd").sum()
        assert report["never_decided"] == {
            "count": len(of_all & lost),
            "of": len(of_all),
            "reads": len(of_all & lost) - len(senders),
            "drivers": drivers,
        }
        fates = [line["value"] for line in run.lines if line["f"] == "fate"]
        ended = [fate["fate"] == "lost" or "client" in fate.get("limited_by", ()) for fate in fates]
        assert report["undecided_visits"] == sum(ended)
    return len(of_all & lost)


def own_values(run: Played) -> Any:
    """Return the recorded values, each with its name and its time in the scenario."""
    lines = [
        line["value"] | {"at_s": (line["civil_ms"] - run.start_ms) / 1000}
        for line in run.lines
        if line["f"] == "figure"
    ]
    return pd.DataFrame(lines, columns=["name", "value", "at_s"])


def own_figures(run: Played) -> int:
    shown = {figure["name"]: figure for figure in report_of(run)["own_figures"]}
    groups = dict(iter(own_values(run).groupby("name")["value"]))
    assert shown.keys() == groups.keys()
    for name, values in groups.items():
        expected = values.agg(["count", "sum", "mean", "min", "max"]).to_dict()
        expected |= {f"p{percent}": rank(values, percent / 100) for percent in (50, 95, 99)}
        assert {statistic: shown[name][statistic] for statistic in expected} == pytest.approx(expected)
        assert f"own.{name}" in run.page
    return len(groups)
