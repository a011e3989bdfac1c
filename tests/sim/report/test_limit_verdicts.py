"""Each limit's verdict against a judge that reads only the history. ``LIMIT_SEEDS=N`` draws more load tests."""

import json
import os
import re
from random import Random

import pytest

from sim.scenario.load import scenario_from_data
from tests.sim.cli.commands import recarga
from tests.sim.report.load_tests import cases_of, history, percentile, plain, recount

SEEDS = range(int(os.environ.get("LIMIT_SEEDS", "3")))
FOREVER_S = 10_000
CRASH = {"kind": "crash", "node": "server1", "at_s": 4, "for_s": 2}


def play(folder, duration_s, slo, rate_per_s=8, **sections):
    """Return the finished command and ``report.json`` of a steady load."""
    scenario = {"name": "load", "extends": "short_visits", "time": {"duration_s": f"{duration_s}s"}, "slo": slo}
    scenario |= {"network": {"points_per_node": 20}, "fleet": {"ramp": [{"at_s": 0, "rate_per_s": rate_per_s}]}}
    folder.with_suffix(".yaml").write_text(json.dumps(scenario | sections))
    said = recarga("run", folder.with_suffix(".yaml"), "--out", folder)
    return said, json.loads((folder / "report.json").read_text())


def draw_limit(rng, duration_s):
    """Return a limit's kind of request, figure, bound and window."""
    figure, bound = rng.choice([("errors", 1), ("error_rate", 0.05), ("rate(errors)", 1), ("p95", 30)])
    kind = rng.choice(["", "reserve", "trip"]) if figure != "rate(errors)" else ""
    from_s = rng.randint(0, duration_s + 2)
    return kind, figure, bound, from_s, rng.choice([from_s + rng.randint(1, 4), FOREVER_S])


def text_of(kind, figure, bound, from_s, until_s):
    name = f"p95({kind})" if kind and figure == "p95" else ".".join(filter(None, (kind, figure)))
    return f"{name} < {bound} from {from_s}s until {until_s}s"


def judge(requests, load_s, kind, figure, bound, from_s, until_s):
    """Return the result and the value of a limit."""
    until_s = min(until_s, load_s) if from_s < load_s else until_s
    due = [request for request in requests if from_s <= request["intended_ns"] / 1e9 < until_s]
    chosen = [request for request in due if kind in ("", request["f"])]
    errors = sum(request["result"] == "error" for request in chosen)
    if figure == "rate(errors)":
        times_s = [request["done_ns"] / 1e9 for request in requests if request["result"] == "error"]
        errors = sum(from_s <= at_s < until_s for at_s in times_s)
        if errors and not due:
            return None, None  # late timeouts, which this judge doesn't follow
        value = errors / (until_s - from_s)
    elif not chosen:
        return ("not tested", 0) if due and figure == "errors" else ("NO DATA", None)
    else:
        value = {"errors": errors, "error_rate": errors / len(chosen), "p95": percentile(chosen, 95)}[figure]
    return ("PASS" if value < bound else "FAIL", value) if due else ("NO DATA", None)


def shown_results(folder, said, limit):
    """Return a limit's result as the terminal, the page, ``summary.md`` and ``junit.xml`` show it."""
    texts = [said.out, *((folder / name).read_text() for name in ("report.html", "summary.md"))]
    results = "PASS|FAIL|MISSED|NO DATA|not tested|not reached|INVALID"
    shown = {re.search(rf"(?<![.\w]){re.escape(limit)} ({results})", plain(text))[1] for text in texts}
    case = cases_of(folder)[limit]
    shown.add((case.result[0].message if case.result else case.system_out).partition(":")[0])
    return shown


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
def test_every_verdict_follows_from_the_history(tmp_path, seed):
    rng = Random(seed)
    duration_s = rng.randint(7, 10)
    drawn = {text_of(*limit): limit for limit in (draw_limit(rng, duration_s) for _ in range(40))}
    fault = CRASH | {"kind": rng.choice(["crash", "pause"]), "at_s": rng.uniform(1, duration_s - 2)}
    said, report = play(tmp_path / "run", duration_s, list(drawn), seed=seed, faults=[fault])
    requests = recount(tmp_path / "run", duration_s)
    expected = {text: judge(requests, duration_s, *limit) for text, limit in drawn.items()}
    for limit in report["slo"]:
        result, value = expected[limit["limit"]]
        if result is not None:
            assert (shown_results(tmp_path / "run", said, limit["limit"]), limit["figure"]) == (
                {result},
                pytest.approx(value),
            )
    failed = {name for name, case in cases_of(tmp_path / "run").items() if not case.is_passed and not case.is_skipped}
    assert failed >= {text for text, (result, _) in expected.items() if result in ("FAIL", "NO DATA")}
    assert said.code == (99 if failed else 0)


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
def test_an_abort_needs_a_completed_request_that_breaks_the_limit_and_never_passes(tmp_path, seed):
    rng = Random(seed)
    text = ["error_rate < 0.1 %", "goodput >= 99.9 %", "errors == 0"][seed % 3]
    fault = CRASH | {"at_s": rng.uniform(3, 6)}
    later = ["p95 < 1s from 9s", "accepted >= 500", "p95(trip) < 1s until 2s"]
    slo = [{"limit": text, "abort_after_s": 1}, *later]
    said, report = play(tmp_path / "run", 12, slo, rate_per_s=25, seed=seed, faults=[fault])
    ended_s = history(tmp_path / "run")[-1]["value"]["ended_early_s"]
    completed = [request for request in recount(tmp_path / "run", ended_s) if request["done_ns"] / 1e9 <= ended_s]
    errors = sum(request["result"] == "error" for request in completed)
    assert errors and fault["at_s"] < ended_s <= fault["at_s"] + 2
    value = [errors / len(completed), 1 - errors / len(completed), errors][seed % 3]
    assert (said.code, report["slo"][0]["figure"]) == (99, pytest.approx(value))
    results = [shown_results(tmp_path / "run", said, limit) for limit in (text, *later)]
    assert results == [{"FAIL"}, {"not reached"}, {"not reached"}, {"NO DATA"}]
    assert f"The limit {text} ended the run at {ended_s:.0f} s: it was " in said.out.splitlines()[-1]
    assert "2 of 4 limits failed" in said.out.splitlines()[-1]
    for name in ("summary.md", "junit.xml"):
        assert f"ended the run at {ended_s:.0f} s" in (tmp_path / "run" / name).read_text()


@pytest.mark.slow
def test_a_run_that_a_limit_ended_proves_nothing_if_the_limit_is_not_strict(tmp_path):
    slo = [{"limit": "errors == 0", "abort_after_s": 1, "strict": False}]
    said, _ = play(tmp_path / "run", 10, slo, faults=[CRASH])
    assert said.code == 3
    assert said.out.splitlines()[-1].startswith("INVALID: load: The limit errors == 0 ended the run at 5 s: it was ")


@pytest.mark.slow
def test_no_run_is_ended_by_a_limit_that_has_seen_nothing_or_by_requests_in_flight(tmp_path):
    limits = ["trip.accepted >= 1", "goodput > 100/s", "rate(offered) > 10/s from 2s", "error_rate < 0.1 %"]
    frozen = CRASH | {"kind": "pause", "at_s": 2, "for_s": 3}
    said, report = play(
        tmp_path / "run", 6, [{"limit": limit, "abort_after_s": 3} for limit in limits], 20, faults=[frozen]
    )
    assert report["run"]["aborted_by"] is None
    assert (said.code, [limit["verdict"] for limit in report["slo"]]) == (99, ["FAIL", "FAIL", "PASS", "PASS"])


@pytest.mark.slow
def test_an_abort_blames_no_figure_of_the_whole_load_and_waits_for_a_count(tmp_path):
    cut_off = ["satisfied_share > 30 %", "rate(goodput) > 400/s", "recovery_s < 5"]
    counted = {"limit": "goodput > 500", "abort_after_s": 0}
    crash = {"kind": "crash", "node": "server1", "at_s": 2, "for_s": 10}
    limits = [{"limit": "error_rate < 1 %", "abort_after_s": 1}, counted, *cut_off, "double_bookings == 0"]
    _, report = play(tmp_path / "run", 20, slo=limits, faults=[crash])
    assert report["run"]["aborted_by"] == "error_rate < 1 %"
    assert [limit["limit"] for limit in report["slo"] if not limit["reached"]] == ["goodput > 500", *cut_off]


def test_visits_after_the_arrivals_count_but_dilute_no_rate(tmp_path):
    limits = [
        f"{figure} from 2s until {until}" for figure in ("rate(errors) < 1", "errors < 1") for until in ("5s", "3m")
    ]
    late = CRASH | {"at_s": 4, "for_s": 3}
    _, report = play(tmp_path / "run", 5, limits, time={"duration_s": "5s", "drain_s": "1m"}, faults=[late])
    rate, extended_rate, errors, all_errors = (limit["figure"] for limit in report["slo"])
    assert rate == extended_rate > 1
    assert errors < all_errors == sum(request["result"] == "error" for request in recount(tmp_path / "run", 65))


@pytest.mark.parametrize(
    ("limit", "warning", "cure"),
    [
        ("errors == 0 from 30s", "begins at 30 s, but the load ends at 20 s", {"time": {"duration_s": "40s"}}),
        ("trip.errors == 0", "sends no trip request", {"fleet": {"classes": [{"trip_share": 0.5}]}}),
        ("p95(move) < 1s", "a class with move_share", {"fleet": {"classes": [{"move_share": 0.5}]}}),
        ("ocpp.errors == 0", "has no stations", {"network": {"stations": {"per_node": 1}}}),
        ("recovery_s < 5", "give a limit a window", {"faults": [CRASH]}),
    ],
)
def test_a_limit_that_the_scenario_cannot_test_is_named_before_the_run(limit, warning, cure):
    scenario = {"name": "load", "time": {"duration_s": "20s"}, "slo": [limit]}
    [said] = scenario_from_data(scenario, "load.yaml").warnings()
    assert "slo[0]" in said and warning in said
    assert not list(scenario_from_data(scenario | cure, "load.yaml").warnings())
