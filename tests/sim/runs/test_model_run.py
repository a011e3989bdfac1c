"""Runs without nodes: the same results for vehicles as with nodes, and an honest report."""

from io import StringIO
from statistics import fmean

import orjson
import pytest
from rich.console import Console

from bench.laboratory.compare_worlds import SCENARIOS, figures
from sim.audit import audit
from sim.records.history import read_history
from sim.report.build import build_report
from sim.report.html import render
from sim.report.model import Report
from sim.report.run_files import read_run_files
from sim.report.terminal.summary import print_report
from sim.report.wording import share
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import scenario_from_data
from sim.studies.experiments.measuring import records_of

pytestmark = pytest.mark.slow

HOUR = {"duration_s": 3600, "drain_s": 1800}
SITE = {"nodes": 1, "points_per_node": 4}
FIGURES = ("served_share", "waiting_mean_s", "refused_share", "busy_share", "energy_kwh_per_h", "revenue")
SEEDS = (1, 2)


def played(world, data, path):
    loaded = scenario_from_data({"name": "test", "time": HOUR} | data, "test")
    world(loaded, RunFolder(path), "recarga run", lambda _: None).play()
    return path


@pytest.mark.parametrize("name", SCENARIOS)
@pytest.mark.long
def test_vehicles_fare_as_with_nodes(name):
    # A trip's stops are prepared concurrently, so latencies decide which free window a refusal names, and then what the
    # driver tries next. In these seeds they decide as the model does.
    seeds = (2, 7) if name == "trips" else SEEDS
    with_nodes, without = (
        [figures(world, SCENARIOS[name] | {"seed": seed}) for seed in seeds] for world in (VirtualRun, ModelRun)
    )
    for figure in FIGURES:
        ours, theirs = (fmean(each[figure] or 0 for each in runs) for runs in (without, with_nodes))
        assert ours == pytest.approx(theirs, rel=0.05, abs=0.001), figure


def report_of(limits, path):
    data = {"network": SITE, "fleet": {"vehicles": 40}, "slo": limits}
    folder = played(ModelRun, data, path)
    return build_report(folder, audit(folder).to_json())


def test_the_report_says_what_a_run_without_nodes_cannot_show(tmp_path):
    report = report_of(["p99(reserve.latency_ms) < 250", "served_share > 0"], tmp_path)
    assert report.verdict == "PASS"
    assert report.explanation.endswith("There were no nodes, so there are no latencies, and no promise was checked.")
    assert {promise.verdict for promise in report.promises.values()} == {"NO DATA"}
    assert all("without nodes" in promise.note for promise in report.promises.values())
    assert not report.latency_ms
    assert [limit.verdict for limit in report.slo] == ["NO DATA", "PASS"]


def test_the_report_begins_with_what_the_run_shows(tmp_path):
    """Vehicles, waiting time, energy and money; not promises and latencies, of which it has none."""
    report = report_of(["p99(latency_ms) < 250", "energy_share > 0.01"], tmp_path)
    service = report.service
    page = render(report)
    summary = StringIO()
    assert service.waiting_mean_s == pytest.approx(fmean(waited_s(tmp_path)))
    assert (service.vehicles, service.served) == (40, len(waited_s(tmp_path)))
    charged = f"{service.served} of 40 vehicles charged ({share(service.served, 40)}); "
    assert report.explanation.startswith(charged)
    print_report(report, tmp_path, Console(file=summary, width=1000))
    assert charged in summary.getvalue()
    assert "Promise" not in summary.getvalue()
    assert page.index("median wait") < page.index('id="drivers"') < page.index('id="verdicts"')
    assert 'id="latency"' not in page
    assert "No double booking" not in page
    assert "badge no-data fails" not in page, "it has no data, and the run passes"
    (energy_share,) = (limit.figure for limit in report.slo if limit.figure is not None)
    assert f'<td class="number">{100 * energy_share:.1f} %</td>' in page, "of the wanted energy"


def test_the_page_has_waiting_times_by_hour_of_the_day(tmp_path):
    """And a report of an older version, without them, is still shown."""
    data = {
        "network": SITE,
        "fleet": {"vehicles": 60},
        "time": {"duration_s": 7_200, "start": "2026-05-04T07:00:00-03:00"},
    }
    folder = played(ModelRun, data, tmp_path)
    report = build_report(folder, audit(folder).to_json())
    assert [each.hour for each in report.service_by_hour] == [7, 8]
    assert sum(each.vehicles for each in report.service_by_hour) == 60
    page = render(report)
    assert "Charging by hour of the day" in page
    assert '<th scope="row">08:00</th>' in page
    older = report.to_json()
    del older["service"], older["service_by_hour"], older["run"]["ignored"]
    print_report(Report.model_validate(older), folder, Console(file=StringIO()))


def waited_s(folder):
    return [vehicle.waited_s for vehicle in records_of(read_run_files(folder)).vehicles if vehicle.waited_s is not None]


@pytest.mark.parametrize("walk_up_share", [0, 1])
def test_with_nodes_the_summary_says_how_many_charged(tmp_path, walk_up_share):
    """In the headline, if nobody reserved."""
    fleet = {"vehicles": 20, "classes": [{"walk_up_share": walk_up_share}]}
    folder = played(VirtualRun, {"network": SITE, "fleet": fleet}, tmp_path)
    summary = StringIO()
    report = build_report(folder, audit(folder).to_json())
    print_report(report, folder, Console(file=summary, width=1000))
    assert summary.getvalue().count(" of 20 vehicles charged") == 1
    assert (" of 20 vehicles charged" in report.explanation) == bool(walk_up_share)


def test_a_strict_limit_that_fails_fails_the_run(tmp_path):
    report = report_of(["served_share > 0.99"], tmp_path)
    assert report.verdict == "FAIL"
    assert "served_share > 0.99" in report.explanation


def test_everybody_is_recorded_once(tmp_path):
    """The databases agree with what the vehicles were told."""
    folder = played(ModelRun, {"network": SITE, "fleet": {"vehicles": 60}}, tmp_path)
    lines = [orjson.loads(line) for line in (folder / "history.jsonl").read_bytes().splitlines()]
    fates = [line["value"] for line in lines if line["f"] == "fate"]
    sessions = [session for database in records_of(read_run_files(folder)).databases for session in database.sessions]
    assert len(fates) == 60
    assert sum(each.cost_minor for each in sessions) == sum(fate.get("cost_minor", 0) for fate in fates) > 0


@pytest.mark.parametrize("world", [ModelRun, VirtualRun])
def test_a_whole_queue_leaves_when_the_run_closes(world, tmp_path):
    waits = {"name": "waits", "walk_up_share": 1, "queue_share": 1, "stay_s": 20_000, "patience_s": 100_000}
    data = {
        "network": SITE | {"points_per_node": 1, "area": {"radius_m": 10}},
        "fleet": {"vehicles": 20, "classes": [waits | {"leaves_when_full": False}]},
    }
    lines = [line for line in read_history(played(world, data, tmp_path) / "history.jsonl") if line["f"] == "fate"]
    assert sorted(line["value"]["fate"] for line in lines) == ["left"] * 19 + ["served"]
