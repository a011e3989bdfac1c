"""A healthy load test shows no trouble, and its report agrees with a recount of its history."""

import csv
import json
import re
from collections import Counter

import pytest

import recarga as api
from sim.scenario.load import load_scenario
from tests.sim.cli.commands import recarga
from tests.sim.report.load_tests import history, percentile, plain, play, recount

SHIPPED = ("ramp", "spike", "steps", "soak", "users", "browsing", "match_night")
TROUBLES = ("WARNING", "scarcest", "most wanted", "had to unplug", "Raise ", "no effect")
LOOKERS = [{"name": "looker", "looks_only": True}]


@pytest.fixture(scope="module", params=[pytest.param(name, marks=pytest.mark.slow) for name in SHIPPED])
def shipped(request, tmp_path_factory):
    """Return the name, folder and terminal text of a shipped load test."""
    name = request.param
    folder = tmp_path_factory.mktemp(name) / "run"
    said = recarga("run", name, "--out", folder)
    assert said.code == 0, said.out + said.err
    summary = [line for line in said.out.splitlines() if not line.startswith(("starting", "driving"))]
    assert len(summary) <= 40
    assert "more lines" not in said.out
    return name, folder, said.out + said.err + recarga("show", folder).out


def head_and_drivers(folder):
    """Return the text of the page without its closed sections."""
    page = (folder / "report.html").read_text().partition("<body")[2]
    return plain(re.sub(r"<(svg|script)\b.*?</\1>", "", page, flags=re.DOTALL).partition('<details class="again"')[0])


def outcomes_of_chargers(folder):
    """Return the outcomes of the drivers who came to charge, judged by the scenario's classes."""
    classes = load_scenario(folder / "scenario.yaml").scenario.fleet.classes
    charging = {kind.name for kind in classes if not kind.looks_only and kind.cancel_share < 1}
    return [line["value"] for line in history(folder) if line["f"] == "fate" and line["class"] in charging]


@pytest.mark.nightly_except("spike", "users", "match_night")
def test_the_report_of_a_shipped_load_test_agrees_with_its_history(shipped):
    name, folder, text = shipped
    page = head_and_drivers(folder)
    check_requests(folder, text, page)
    check_drivers(folder, text, page)
    check_active_drivers(folder)
    assert ("% of the wanted energy" in text) == (name == "match_night")  # only these drivers name a wish
    troubles = [words for words in TROUBLES if words in text + page]
    assert troubles == (["most wanted"] if name == "match_night" else [])  # whose fans all want one charger


def check_requests(folder, text, page):
    sent = {}
    requests = []
    for line in history(folder):
        is_load = line.get("vehicle", -1) >= 0 or line.get("class") == "crowd"
        if line["type"] == "invoke" and is_load and "tidying" not in line:
            sent[line["process"]] = line
        elif invoke := sent.pop(line["process"], None):
            is_error = line["type"] == "info" or line.get("status", 500) >= 429
            requests.append(invoke | {"is_error": is_error, "ms": (line["time_ns"] - invoke["intended_ns"]) / 1e6})
    errors = f"{sum(request['is_error'] for request in requests):,} of {len(requests):,} requests"
    assert (errors in text, errors in page) == (True, True)
    assert float(re.search(r"([\d.]+) ms p99 latency", text)[1]) == pytest.approx(percentile(requests, 99), rel=0.01)
    for name, number in Counter(request["class"] for request in requests).items():
        assert re.search(rf"^  class.{name} +{number:,} ", text, re.MULTILINE)
        assert f" class.{name} {number:,} " in page
    last_table = text[text.rindex("\n  P1 ") :]
    results = Counter(re.findall(r"^  P\d+ .*? (PASS|not tested) ", last_table, re.MULTILINE))
    assert f"kept the {results['PASS']} promises" in page
    untested = f", {results['not tested']} not tested" if results["not tested"] else ""
    assert f"{results['PASS']} promises kept{untested};" in plain((folder / "report.html").read_text())


def check_drivers(folder, text, page):
    outcomes = outcomes_of_chargers(folder)
    served = [outcome for outcome in outcomes if outcome["fate"] == "served"]
    assert ("Were the drivers served?" in page) == (len(served) < 0.98 * len(outcomes))
    if not outcomes:
        assert "charged" not in text
        return
    assert f"{len(served):,} of {len(outcomes):,} vehicles charged" in text
    if stated := re.search(r"([\d.]+) % of the wanted energy", text):
        wanted_wh = sum(outcome.get("wanted_wh", 0) for outcome in outcomes)
        percent = 100 * sum(outcome["energy_wh"] for outcome in served) / wanted_wh
        assert float(stated[1]) == pytest.approx(percent, abs=0.06)
    if block := page.partition("Were the drivers served?")[2]:
        assert f"{len(served):,} of {len(outcomes):,}" in block
        fates = Counter(outcome["fate"] for outcome in outcomes)
        assert f"{fates['no_show']:,} reserved and did not come" in block


def check_active_drivers(folder):
    lines = history(folder)
    active = json.loads((folder / "report.json").read_text())["active_drivers"]
    end_ms = lines[0]["value"]["civil_start_ms"] + 1000 * active["step_s"] * len(active["visiting"])
    visits = [line for line in lines if line["f"] == "fate" and line["class"] != "planner"]
    spent_ms = sum(min(end_ms, line["civil_ms"]) - line["value"]["decided_ms"] for line in visits)
    assert sum(active["visiting"]) * active["step_s"] == pytest.approx(spent_ms / 1000, rel=0.03)


def test_drivers_who_cancel_want_no_charge_and_are_not_active_until_their_later_day(tmp_path):
    classes = [
        {"name": "planner", "cancel_share": 1, "walk_up_share": 0, "lead_s": "2h", "think_s": 0, "attempts_max": 1}
    ]
    text, report = play(tmp_path / "run", 4, fleet={"classes": classes}, network={"points_per_node": 2})
    assert "gave_up" in {line["value"]["fate"] for line in history(tmp_path / "run") if line["f"] == "fate"}
    assert (report["drivers"]["vehicles"], "charged" in text, report["notes"]) == (0, False, [])
    assert max(report["active_drivers"]["visiting"]) < 5


def test_the_advice_on_absent_drivers_can_be_followed(tmp_path):
    classes = [*LOOKERS, {"name": "canceller", "cancel_share": 1}, {"name": "booker", "lead_s": 0, "cancel_share": 0}]
    text, _ = play(tmp_path / "run", 1, "--details", fleet={"rate_per_s": 3, "classes": classes})
    assert "set fleet.classes.2.no_show_share" in text


def test_a_real_shortage_is_told_with_a_period_within_the_run(tmp_path):
    fleet = {"rate_per_s": 0.1, "classes": [{"name": "car", "walk_up_share": 1, "attempts_max": 1, "queue_share": 0}]}
    fleet["classes"][0] |= {"stay_s": "10m", "patience_s": 0}
    play(tmp_path / "run", 400, fleet=fleet, network={"points_per_node": 2}, slo=[])
    page = head_and_drivers(tmp_path / "run")
    assert re.search(r"scarcest from (0 s to 5 min|5 min to 6 min 40 s)", page), page[-900:]
    play(tmp_path / "short", 60, fleet=fleet | {"rate_per_s": 1}, network={"points_per_node": 2}, slo=[])
    page = head_and_drivers(tmp_path / "short")
    assert ("found no charger" in page, "scarcest" in page) == (True, False)


def test_the_use_of_points_refers_to_the_load_however_short(tmp_path):
    battery = {"capacity_wh": 1000, "soc_at_arrival": 0.99, "taper_from": 1}
    classes = [{"name": "charger", "walk_up_share": 1, "overstay_share": 0, "attempts_max": 1, "battery": battery}]
    sections = {"fleet": {"rate_per_s": 20, "classes": classes}, "network": {"points_per_node": 2}}
    _, report = play(tmp_path / "run", 8, slo=["utilisation > 0 %", "p99 / 1000 < 2s"], **sections)
    plugs = [line for line in history(tmp_path / "run") if line["type"] == "ok" and line["f"] in ("start", "stop")]
    plugged_s = sum(line["time_ns"] * (1 if line["f"] == "stop" else -1) for line in plugs) / 1e9
    assert report["slo"][0]["figure"] == pytest.approx(plugged_s / (2 * 8), rel=0.03)
    assert re.search(r"p99 / 1000 < 2s PASS 0\.0\d+ error_rate", head_and_drivers(tmp_path / "run"))


@pytest.mark.parametrize(
    ("faults", "slo", "is_advised"),
    [
        ([], [], True),
        ([{"kind": "crash", "node": "server1", "at_s": 1, "for_s": 1}], [], False),
        ([{"kind": "pause", "node": "server1", "at_s": 1, "for_s": 2}], [], False),
        ([], ["p99 < 1ms"], False),
    ],
    ids=["calm", "errors", "slow", "failed limit"],
)
def test_only_a_run_without_strain_is_told_to_raise_the_load(tmp_path, faults, slo, is_advised):
    text, _ = play(
        tmp_path / "run", 4, "--details", faults=faults, slo=slo, fleet={"rate_per_s": 10, "classes": LOOKERS}
    )
    assert ("raise the load" in text, "no node was overloaded" in text) == (is_advised, is_advised)


@pytest.mark.parametrize("high_s", [3, 0.2])
def test_the_users_of_a_jump_all_come_within_a_second(tmp_path, high_s):
    points = [(2, 4), (2, 60), (2 + high_s, 60), (2 + high_s, 4), (6, 4), (6, 30)]
    fleet = {"pause_s": 20, "ramp": [{"at_s": at_s, "users": users} for at_s, users in points], "classes": LOOKERS}
    _, report = play(tmp_path / "run", 8, fleet=fleet)
    begun_s = [request["intended_ns"] / 1e9 for request in recount(tmp_path / "run", 8)]
    assert Counter(map(int, begun_s)) == {0: 4, 2: 56, 6: 26}
    assert len(set(begun_s)) == len(begun_s)
    in_third_second = 4 + sum(min(3, 2 + high_s) - at_s for at_s in begun_s if 2 <= at_s < 3)
    assert report["active_drivers"]["users"][2] == pytest.approx(in_third_second, abs=0.1)


def test_a_user_of_a_rising_ramp_begins_when_the_ramp_says_so(tmp_path):
    fleet = {"pause_s": 20, "ramp": [{"at_s": 0, "users": 0}, {"at_s": 5, "users": 10}], "classes": LOOKERS}
    play(tmp_path / "run", 4.8, fleet=fleet)
    begun_s = [request["intended_ns"] / 1e9 for request in recount(tmp_path / "run", 4.8)]
    assert begun_s == pytest.approx([user / 2 for user in range(1, 10)])


def test_limits_and_tables_tell_a_hot_point_from_the_other_drivers(tmp_path):
    slo = [
        "p95(class.crowd) < 1ms",
        "p95(class.Charger.reserve) < 1s",
        "class.canceller.offered > 0",
        "class.crowd.reserve.refused < 100 %",
        "class.charger.error_rate < 1 %",
        "rate(class.planner.offered) > 0/s",
    ]
    _, report = play(tmp_path / "run", 4, fleet={"crowds": [{"drivers": 60, "at_s": 2}]}, slo=slo)
    rows = api.open(tmp_path / "run").requests.to_dict("records")

    def of(name, kind=None):
        return [row | {"ms": row["latency_ms"]} for row in rows if row["class"] == name and kind in (None, row["kind"])]

    expected = [percentile(of("crowd"), 95), percentile(of("charger", "reserve"), 95), len(of("canceller")), 59 / 60, 0]
    assert [limit["figure"] for limit in report["slo"][:5]] == pytest.approx(expected, abs=0.001)
    assert report["slo"][5]["figure"] == pytest.approx(len(of("planner")) / 4, rel=0.1)
    assert report["requests"]["by_class"]["crowd"]["p95_ms"] == pytest.approx(expected[0], abs=0.001)
    assert "| class.crowd |" in (tmp_path / "run" / "summary.md").read_text()


@pytest.mark.parametrize(
    ("limit", "told"),
    [
        ("p95(class.taxi) < 1s", "there is no class 'taxi'"),
        ("p95(class.crowd) < 1s", "there is no class 'crowd'"),
        ("p95(charger) < 1s", "class.NAME"),
        ("class.charger.p95 < 1s", "write p95(class.charger)"),
    ],
)
def test_a_limit_on_a_class_that_is_missing_or_misspelt_is_refused(limit, told):
    said = recarga("validate", "soak", "--set", f"slo=['{limit}']")
    assert (said.code, told in " ".join((said.out + said.err).split())) == (2, True)


def test_one_class_needs_no_table_by_class(tmp_path):
    text, _ = play(tmp_path / "run", 1, fleet={"classes": LOOKERS})
    assert "Class" not in text


def test_the_table_of_requests_has_fine_times_and_the_parts_of_each_latency(tmp_path):
    play(tmp_path / "run", 3)
    assert len(api.open(tmp_path / "run").requests)
    with (tmp_path / "run" / "tables" / "requests.csv").open(encoding="utf-8-sig") as file:
        rows = [row for row in csv.DictReader(file) if float(row["intended_s"]) < 3]
    due_s = sorted(request["intended_ns"] / 1e9 for request in recount(tmp_path / "run", 3))
    assert sorted(float(row["intended_s"]) for row in rows) == pytest.approx(due_s, abs=1e-6)
    for row in (row for row in rows if row["kind"] == "reserve" and row["outcome"] == "accepted"):
        parts_ms = [float(row[f"{part}_ms"]) for part in ("late", "queue", "decide", "write", "forward")]
        assert 0 < parts_ms[3] <= sum(parts_ms) <= float(row["latency_ms"])
