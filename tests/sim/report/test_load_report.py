"""A load report against a recount of the history, in all its forms. ``LOAD_SEEDS=N`` draws more load tests."""

import html
import os
import re
from collections import Counter
from itertools import accumulate
from pathlib import Path
from random import Random

import pytest
from junitparser import Error, Failure
from markdown_it import MarkdownIt

from sim.report.ci.ci_files import Case, case_table, write_ci_files
from sim.scenario.load import load_scenario
from sim.scenario.report_kind import report_kind
from sim.util.wording import figure, milliseconds, share
from tests.sim.cli.commands import recarga
from tests.sim.report.load_tests import cases_of, history, percentile, plain, play, recount


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(int(os.environ.get("LOAD_SEEDS", "3"))))
def test_every_number_about_requests_follows_from_the_history(tmp_path, seed):
    rng = Random(seed)
    duration_s = rng.randint(6, 12)
    ramp = [{"at_s": at_s, "rate_per_s": rng.randint(5, 20)} for at_s in (0, duration_s)]
    fault = {
        "kind": rng.choice(["crash", "pause"]),
        "node": "server1",
        "at_s": rng.uniform(1, duration_s - 3),
        "for_s": 3,
    }
    folder = tmp_path / "run"
    terminal, report = play(
        folder,
        duration_s,
        "--details",
        seed=seed,
        network={"nodes": rng.randint(1, 3), "points_per_node": 20},
        fleet={"ramp": ramp} if seed % 2 else {"rate_per_h": "12/s"},
        faults=[fault] if seed % 3 else [],
        slo=["p99 < 60000ms", "p50 < 1ms", "error_rate <= 100 %"],
    )
    requests = recount(folder, duration_s)
    errors = [request for request in requests if request["result"] == "error"]
    per_second = Counter(request["time_ns"] // 10**9 for request in requests)
    expected = [
        f"mean; peak {max(per_second.values())}/s",
        share(len(errors), len(requests)),
        f"{len(errors)} of {len(requests):,} requests",
        f"p50 < 1ms FAIL {figure(percentile(requests, 50))} ms p99 < 60000ms PASS {figure(percentile(requests, 99))} ms",
    ]
    for kind in {"all", *(request["f"] for request in requests)}:
        rows = [request for request in requests if kind in ("all", request["f"])]
        results = Counter(row["result"] for row in rows)
        decided = [row for row in rows if row["result"] != "error"]
        times = " ".join(f"{milliseconds(percentile(decided, percent))} ms" for percent in (50, 95, 99, 100))
        times += f" {milliseconds(percentile(rows, 99))} ms" if errors else ""
        counts = f"{results['ok']} {results['fail']} {results['error']}"
        expected.append(f"{kind} {len(rows):,} {figure(len(rows) / duration_s)}/s {counts} {times}")
    nodes = {request["node"] for request in requests}
    for text in map(plain, (terminal, (folder / "report.html").read_text(), (folder / "summary.md").read_text())):
        assert [words for words in expected if words not in text] == []
        for node in nodes if len(nodes) > 1 else ():  # a single node's row would repeat the row of all requests
            rows = [request for request in requests if request["node"] == node]
            decided = [row for row in rows if row["result"] != "error"]
            p99 = milliseconds(percentile(decided, 99))
            assert re.search(rf"node.{node} {len(rows)} (\S+ ){{4}}(\S+ ms ){{2}}{p99} ms", text)

    assert report["throughput"]["sent"]["peaks"][:duration_s] == [per_second[second] for second in range(duration_s)]
    failed = Counter(request["done_ns"] // 10**9 for request in errors)
    assert Counter(dict(enumerate(report["throughput"]["failed"]["peaks"]))) == failed
    for column in report["requests"]["latency_over_time"]["columns"]:
        rows = [request for request in requests if request["intended_ns"] // 10**9 == column["from_s"]]
        assert [column[f"p{percent}_ms"] for percent in (50, 95, 99)] == [
            percentile(rows, percent) for percent in (50, 95, 99)
        ]
    failures = {name: case.result[0].message for name, case in cases_of(folder).items() if case.is_failure}
    assert failures == {"p50 < 1ms": f"FAIL: {figure(percentile(requests, 50))} ms"}
    if not report["faults"]:  # requests without a decision rightly get a warning
        assert "warning" not in terminal.lower()


@pytest.mark.slow
def test_a_steady_load_has_the_same_p99_and_peak_however_long_it_runs(tmp_path):
    short, long = (play(tmp_path / f"run{duration_s}", duration_s)[1] for duration_s in (20, 80))
    assert long["requests"]["total"]["p99_ms"] == pytest.approx(short["requests"]["total"]["p99_ms"], rel=0.3)
    assert long["throughput"]["sent"]["peak"]["count"] == pytest.approx(
        short["throughput"]["sent"]["peak"]["count"], rel=0.4
    )
    assert long["run"]["description"] == ""
    assert not long["promises"]["P6"]["applies"]


@pytest.mark.system
def test_real_nodes_get_the_tidying_a_few_requests_at_a_time(tmp_path):
    planner = {"lead_s": {"uniform": ["1d", "20d"]}, "stay_s": 300, "walk_up_share": 0, "cancel_share": 1, "think_s": 0}
    patient = {"generator": {"late_ms_p99_max": 60_000}, "slo": []}
    _, report = play(tmp_path / "run", 3, "--mode=local", fleet={"rate_per_h": "20/s", "classes": [planner]}, **patient)
    cancels = [1 if line["type"] == "invoke" else -1 for line in history(tmp_path / "run") if line["f"] == "cancel"]
    assert max(accumulate(cancels)) == 8
    assert (report["verdict"], "cancel" in report["operations"]) == ("PASS", False)


@pytest.mark.slow
def test_an_invalid_run_and_a_regression_are_never_green(tmp_path):
    play(tmp_path / "good", 2)
    play(tmp_path / "slow", 2, virtual={"fsync_ms": 400})
    down = [{"kind": "crash", "node": "server1", "at_s": 0, "for_s": 2}]
    assert play(tmp_path / "down", 2, faults=down, slo=[])[1]["verdict"] == "INVALID"
    assert cases_of(tmp_path / "down")["The run is valid"].is_error
    for after, wanted in (("good", None), ("slow", Failure), ("down", Error)):
        recarga("compare", tmp_path / "good", tmp_path / after, "--out", tmp_path / "page.html")
        results = {type(result) for case in cases_of(tmp_path / "page-results").values() for result in case.result}
        assert wanted in results if wanted else results.isdisjoint({Failure, Error})


@pytest.mark.slow
def test_crowds_that_meet_at_one_point_are_drawn_as_races_with_one_winner_each(tmp_path):
    fleet = {"rate_per_h": None, "crowds": [{"drivers": 3, "at_s": 1}, {"drivers": 3, "at_s": 1}]}
    _, report = play(tmp_path / "run", 3, fleet=fleet, network={"points_per_node": 1})
    assert {sum(step["label"] == "201" for step in race["steps"]) for race in report["diagrams"]} == {1}


@pytest.mark.slow
@pytest.mark.usefixtures("sweeps_in_process")
def test_a_sweep_over_a_load_test_leads_with_limits_rate_p99_and_cpu(tmp_path):
    path = tmp_path / "load.yaml"
    path.write_text("name: load\nextends: short_visits\ntime: {duration_s: 1s}\nnetwork: {points_per_node: 5}\n")
    said = recarga("sweep", path, "--set", "network.nodes=1,2", "--replications", "2", "--out", tmp_path / "out")
    _, of_limits, of_load, *_ = (tmp_path / "out" / "sweep.html").read_text().split("<table")
    assert "p99 < 250ms" in plain(of_limits.partition("</thead>")[0])
    assert plain(of_load.partition("</thead>")[0]).endswith(
        "All decided requests P99 latency Errors Busiest node's CPU"
    )
    assert said.out.index("CPU") < said.out.rindex("charged")
    assert "revenue" not in said.out.lower()


def test_names_stay_text_in_xml_and_markdown(tmp_path):
    name = '<img src=x> | *a* _b_ `c` [d](http://e) &amp; ]]> \\ "f" a_b < 1'
    cases = [Case("limits", name, "FAIL", "one\n# two\x00")]
    write_ci_files(tmp_path, "run", "FAIL", cases, [case_table("Limit", cases)])
    assert list(cases_of(tmp_path)) == [name]
    assert f"<td>{html.escape(name)}</td>" in MarkdownIt().enable("table").render((tmp_path / "summary.md").read_text())


@pytest.mark.parametrize(
    ("name", "mode", "changes", "kind"),
    [
        *((name, "virtual", [], "load") for name in ("ramp", "contention", "city_evening", "station_load")),
        *((name, "virtual", [], "site") for name in ("supermarket", "depot", "waiting_list")),
        ("ramp", "model", [], "site"),
        ("ramp", "local", ["report=site"], "site"),
        ("depot", "virtual", ["report=load"], "load"),
    ],
)
def test_the_kind_of_report_follows_the_scenario(name, mode, changes, kind):
    assert report_kind(load_scenario(Path(name), changes).scenario, mode) == kind


@pytest.mark.parametrize(
    ("changes", "warning"),
    [(["time.duration_s=30s"], ""), (["time.duration_s=30"], "an hour is 3600"), (["fleet.vehicles=5"], "no effect")],
)
def test_only_the_users_own_doubtful_keys_get_a_warning(changes, warning):
    assert [warning in text for text in load_scenario(Path("ramp"), changes).warnings()] == ([True] if warning else [])
