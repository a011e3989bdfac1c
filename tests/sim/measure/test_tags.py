"""The figures of every tag and window, judged by a recount of the history of drawn runs with retries and faults."""

import json
import math
import random
import re
import warnings
from dataclasses import replace
from statistics import fmean

import pytest

import recarga
from sim.measure.limits.judging import Measured, judge_limit
from sim.measure.limits.live_figures import LiveMeasured
from sim.measure.recording import Recorder, read_recording
from sim.report.files import read_report
from sim.report.routes import outlier_words
from sim.scenario.limits.parser import Limit

DURATION_S = 12
KINDS = ("reserve", "cancel", "start", "meter", "stop", "read")
CLASSES = ("charger", "canceller", "planner", "crowd")


def play(folder, **sections):
    scenario = {"name": "s", "extends": "short_visits", "time": {"duration_s": DURATION_S}, "slo": []}
    with warnings.catch_warnings(action="ignore"):
        recarga.run(scenario | sections).save(folder)
    return folder


@pytest.fixture(scope="module", params=[1, 2, 3])
def folder(request, tmp_path_factory):
    rng = random.Random(request.param)
    nodes = rng.randint(2, 4)
    fault = {"node": f"server{rng.randint(1, nodes)}", "at_s": rng.uniform(2, 5), "for_s": rng.uniform(2, 4)}
    return play(
        tmp_path_factory.mktemp("tags") / "run",
        seed=request.param,
        network={"nodes": nodes, "points_per_node": 15},
        fleet={"look_radius_m": 20_000, "rate_per_h": 15_000, "crowds": [{"drivers": 3, "every_s": 0.5}]},
        client={"timeout_ms": 400, "retries_max": rng.randint(2, 8), "backoff_jitter": rng.choice([0, 0.5, 1])},
        faults=[fault | {"kind": ("pause", "crash")[request.param % 2]}],
    )


def history(folder):
    return list(map(json.loads, (folder / "history.jsonl").read_text().splitlines()))


def requests(folder):
    """Return the requests of the load, each with its tags and its times."""
    pending = {}
    found = []
    for line in history(folder):
        identity = line.get("process"), line.get("f"), line.get("point"), line.get("key")
        if line["type"] == "invoke" and line.get("class") in CLASSES and "tidying" not in line:
            pending[identity] = line
        elif identity in pending:
            asked = pending.pop(identity)
            owner = (asked.get("point") or asked["node"]).split(".")[0]
            is_local = owner == asked["node"] or asked.get("value", {}).get("what") == "view"
            tags = {f"class.{asked['class']}", f"node.{asked['node']}", f"owner.{owner}", asked["f"]}
            tags |= {f"point.{asked['point']}"} if asked.get("point") else set()
            found.append(
                {
                    "tags": tags | {"local" if is_local else "forwarded"},
                    "key": asked.get("key"),
                    "subject": (asked["vehicle"], asked.get("point")),
                    "is_retry": "retry" in asked.get("value", {}),
                    "due_ns": asked["intended_ns"],
                    "done_ns": line["time_ns"],
                    "is_error": line["type"] == "info" or line.get("status") in (None, 429, 503),
                }
            )
    return found


def drawn_selection(rng, request):
    """Return some of a request's tags as a limit writes them, with the kind last, and a window."""
    tags = sorted(rng.sample(sorted(request["tags"]), rng.randint(1, 3)), key=lambda tag: tag in KINDS)
    from_s = rng.choice([0, rng.randint(1, 5)])
    return tags, (from_s, rng.choice([1_000, from_s + rng.randint(2, 6)]))


def figure_of(measured, text):
    return judge_limit(Limit(limit=text), measured).figure


def test_every_figure_of_every_tag_and_window_agrees_with_the_history(folder):
    measured = Measured(read_recording(folder / "history.jsonl"), load_s=DURATION_S)
    everything = requests(folder)
    assert any(request["is_error"] for request in everything)
    rng = random.Random(0)
    compared = 0
    for _ in range(150):
        tags, (from_s, until_s) = drawn_selection(rng, rng.choice(everything))
        chosen = [r for r in everything if r["tags"] >= set(tags) and from_s <= r["due_ns"] / 1e9 < until_s]
        if not chosen:
            continue
        name = ".".join(tags)
        window = f"from {from_s}s until {until_s}s"
        took_ms = sorted((r["done_ns"] - r["due_ns"]) / 1e6 for r in chosen)
        expected = {
            f"mean({name}) < 1s": fmean(took_ms),
            f"p90({name}) < 1s": took_ms[math.ceil(0.9 * len(took_ms) - 1e-9) - 1],
            f"{name}.offered > 2": len(chosen),
            f"{name}.errors < 2": sum(r["is_error"] for r in chosen),
        }
        assert {text: figure_of(measured, f"{text} {window}") for text in expected} == pytest.approx(expected)
        compared += 1
    assert compared > 100


def test_the_whole_wait_runs_from_the_first_attempt_to_the_last_response(folder):
    measured = Measured(read_recording(folder / "history.jsonl"))
    whole_waits = read_report(folder).requests.whole_waits
    everything = requests(folder)
    retried_kinds = set()
    for kind in KINDS:
        attempts = []
        latest = {}
        for request in (request for request in everything if kind in request["tags"]):
            subject = request["key"] or request["subject"]
            if subject not in latest or not (request["key"] or request["is_retry"]):
                attempts.append([])
                latest[subject] = attempts[-1]
            latest[subject].append(request)
        waits_ms = [(tries[-1]["done_ns"] - tries[0]["due_ns"]) / 1e6 for tries in attempts]
        assert figure_of(measured, f"mean({kind}.total_latency_ms) < 1s") == pytest.approx(fmean(waits_ms))
        if retried := sum(len(tries) > 1 for tries in attempts):
            retried_kinds.add(kind)
            assert (whole_waits[kind].requests, whole_waits[kind].retried) == (len(attempts), retried)
            assert whole_waits[kind].latency.max_ms == pytest.approx(max(waits_ms), rel=1e-3)
    assert set(whole_waits) == retried_kinds != set()


def test_the_parts_of_the_report_agree_with_the_history_and_add_up(folder):
    figures = read_report(folder).requests
    everything = requests(folder)
    tags = {"node.": figures.by_node, "owner.": figures.by_owner, "": figures.by_route, "class.": figures.by_class}
    for prefix, groups in tags.items():
        assert sum(group.outcomes.offered for group in groups.values()) == len(everything)
        for name, group in groups.items():
            chosen = [request for request in everything if prefix + name in request["tags"]]
            assert (group.outcomes.offered, group.outcomes.errors) == (len(chosen), sum(r["is_error"] for r in chosen))
            slowest_ms = max((r["done_ns"] - r["due_ns"]) / 1e6 for r in chosen if not r["is_error"])
            assert group.decided.max_ms == pytest.approx(slowest_ms, rel=1e-3)


def test_running_totals_agree_with_reading_the_whole_run_at_each_check(folder):
    begin, *lines = history(folder)
    recorder = Recorder(begin)
    live = LiveMeasured(recorder.recording, load_s=DURATION_S)
    texts = [
        "p95 < 1s",
        "mean(forwarded.reserve) < 1s from 2s until 8s",
        "max(node.server1) < 1s",
        "p50(owner.server2.service_ms) < 1s",
        "node.server2.error_rate < 1 %",
        "offered > 10",
        "rate(local.goodput) > 1/s from 1s until 6s",
        "goodput > 10 from 3s until 5s",
        "p90(waited_s) < 1s",
    ]
    seen = set()
    for number, line in enumerate(lines[:-1]):
        recorder.take(line)
        if number % 41 == 0 and line["type"] == "invoke":
            whole = Measured(recorder.recording, load_s=DURATION_S, is_live=True)
            for text in texts:
                assert figure_of(live, text) == pytest.approx(figure_of(replace(whole), text)), (text, number)
                seen |= {text} if figure_of(live, text) is not None else set()
    assert seen == set(texts)


def test_the_table_of_routes_is_folded_unless_a_row_stands_out(folder, tmp_path):
    report = read_report(folder)
    assert report.faults[0].node in outlier_words(report)
    healthy = play(tmp_path / "run", network={"nodes": 2, "points_per_node": 15}, fleet={"rate_per_h": 9_000})
    assert not outlier_words(read_report(healthy))
    assert "stands out" not in (healthy / "report.html").read_text()


def test_the_report_shows_stale_views_and_mqtt_messages_while_the_broker_is_down(tmp_path):
    folder = play(
        tmp_path / "run",
        network={"nodes": 3, "points_per_node": 10},
        fleet={"look_radius_m": 20_000, "rate_per_h": 20_000},
        faults=[{"kind": "broker_crash", "at_s": 5, "for_s": 5}],
        slo=["max(staleness_ms) < 1s until 5s", "max(staleness_ms) < 1s from 5s until 10s"],
    )
    report = read_report(folder)
    assert [limit.result for limit in report.slo] == ["PASS", "FAIL"]
    assert 1_000 < report.slo[1].figure <= 5_100
    assert min(report.gossip.received[:4]) > 0 == max(report.gossip.received[6:9])
    page = (folder / "report.html").read_text()
    assert "view lacked" in page
    assert "MQTT messages of all nodes" in page


def test_the_chart_of_latency_draws_the_bounds_of_failed_limits_only(tmp_path):
    slo = ["p50(reserve) < 1ms from 2s", "p99 < 10s", "p99 < p50", {"limit": "p99 < 10ms", "strict": False}]
    page = (play(tmp_path / "run", slo=slo, fleet={"rate_per_s": 2}) / "report.html").read_text()
    assert set(re.findall(r">failed: ([^<]*)</text>", page)) == {"p50(reserve) &lt; 1ms from 2s"}
    assert ">missed: p99 &lt; 10ms</text>" in page


def test_a_limit_on_a_node_that_does_not_exist_is_an_error_before_the_run():
    with pytest.raises(recarga.ScenarioError, match=r"slo.*server9"):
        recarga.run({"name": "s", "extends": "short_visits", "slo": ["p95(owner.server9) < 1s"]})


@pytest.mark.parametrize(
    ("limit", "message"),
    [
        ("point.server1.p1000.errors < 1", r"slo.*no point 'server1.p1000'; did you mean"),
        ("p50(point.p01) < 1s", "whole id"),
        ("p50(point.p01.reserve) < 1s", "no point 'p01.reserve'.*server1.p"),
    ],
)
def test_a_limit_on_a_point_that_does_not_exist_is_an_error_before_the_run(limit, message):
    with pytest.raises(recarga.ScenarioError, match=message):
        recarga.run({"name": "s", "extends": "short_visits", "slo": [limit]})


def test_staleness_of_a_fault_counts_no_later_fault(tmp_path):
    faults = [
        {"kind": "pause", "node": "server2", "at_s": 2.5, "for_s": 0.5},
        {"kind": "broker_crash", "at_s": 4, "for_s": 8},
    ]
    network = {"nodes": 2, "points_per_node": 15}
    fleet = {"look_radius_m": 20_000, "rate_per_h": 20_000}
    folder = play(tmp_path / "run", network=network, fleet=fleet, faults=faults)
    report = read_report(folder)
    pause, outage = report.faults
    assert pause.views.worst_ms < 1_000 < outage.views.worst_ms
