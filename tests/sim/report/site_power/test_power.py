"""Runs with sites, from the scenario to the page, the tables, the limits and the answers of sweeps."""

import csv
import json
from dataclasses import replace
from datetime import date
from io import StringIO
from pathlib import Path
from typing import Any

import pytest
from rich.console import Console

from nodes.util.documents import DocumentError
from recarga import Run
from sim.audit import audit
from sim.errors import ReportError
from sim.report.build import build_report
from sim.report.files import read_report, write_report
from sim.report.model import Report
from sim.report.terminal.summary import print_report
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.scenario.load import scenario_from_data
from sim.studies.experiments.answers.limits import axis_title, limits_answer
from sim.studies.experiments.figures import format_interval
from sim.studies.experiments.measures import MEASURES
from sim.studies.experiments.model import AxisRow, CellRow, Interval, RunRow
from sim.studies.experiments.one_replication import play
from sim.studies.experiments.replication import Task
from tests.sim.report.chromium import Window, open_sections, opened

NAME = "North <b>Depot"
LIMITS = {
    "site.north_b_depot.class.van.satisfied_share >= 99 %": 0.0,
    "class.car.satisfied_share >= 99 %": 1.0,
    "class.van.site.north_b_depot.served_share >= 1": 1.0,
    "site.Shop.energy_share >= 99 %": 1.0,
    "max(site.shop.class.car.waited_s) < 60": 0.0,
    "site.north_b_depot.peak_w <= 10000": 10_000.0,
    "site.north_b_depot.simultaneity <= 0.5": round(10 / 132, 4),
    "demand_charge_minor < 30000": 20_000.0,
}
"""With their figures: the vans want more than the connection gives in their stays."""


def scenario(*limits: str, **power: Any) -> dict[str, Any]:
    shared = {"limit_w": 10_000, "scheduler": "equal_share", "min_power_w": 0, "demand_charge_per_kw": 20} | power
    chargers = {"count": 12, "max_power_w": 11_000}
    return {
        "name": "two-sites",
        "time": {"start": "2026-03-02T18:00:00+01:00", "duration_s": 1_800, "drain_s": 7_200},
        "network": {
            "currency": "EUR",
            "sites": [
                {"name": "Shop", "chargers": chargers, "vehicles_per_h": 8, "classes": ["car"]},
                {"name": NAME, "chargers": chargers, "vehicles_per_h": 10, "classes": ["van"], "power": shared},
            ],
        },
        "fleet": {
            "classes": [
                {"name": "van", "stay_s": 3_600, "wanted_wh": 11_000},
                {"name": "car", "stay_s": 3_600, "wanted_wh": 2_000},
            ]
        },
        "slo": list(limits),
    }


@pytest.fixture(scope="module")
def played(tmp_path_factory: pytest.TempPathFactory) -> tuple[Report, RunFolder]:
    folder = RunFolder(tmp_path_factory.mktemp("power") / "run")
    ModelRun(scenario_from_data(scenario(*LIMITS), "test"), folder, "recarga run", lambda _: None).play()
    report = build_report(folder.path, audit(folder.path).to_json())
    write_report(report, folder.path)
    return report, folder


def test_sites_add_up_to_the_vehicles_of_the_history(played: tuple[Report, RunFolder]) -> None:
    report, folder = played
    assert report.service is not None
    assert [(each.site, each.limit_w) for each in report.power] == [("Shop", None), (NAME, 10_000)]
    for name in ("vehicles", "satisfied", "energy_wh", "wanted_wh"):
        of_sites = sum(getattr(each, name) for each in report.power)
        assert of_sites == pytest.approx(getattr(report.service, name), rel=0.001)
    assert read_report(folder.path).power == report.power


def test_limits_take_the_figures_of_a_site_or_a_class(played: tuple[Report, RunFolder]) -> None:
    assert {limit.limit: limit.figure for limit in played[0].slo} == pytest.approx(LIMITS, abs=1e-3)


def test_the_load_profile_has_the_energy_and_the_peaks(played: tuple[Report, RunFolder]) -> None:
    report, folder = played
    with (folder.tables / "load_profile.csv").open(newline="") as file:
        rows = list(csv.DictReader(file))
    assert (rows[0]["from"], rows[0]["limit_w"], rows[-1]["limit_w"]) == ("2026-03-02 18:00:00", "", "10000")
    for site in report.power:
        means = [int(row["mean_w"]) for row in rows if row["site"] == site.site]
        assert (max(means), sum(means) / 4) == pytest.approx((site.peak_15min_w, site.energy_wh), abs=2)


def test_the_page_and_the_terminal_begin_with_the_satisfied_vehicles(played: tuple[Report, RunFolder]) -> None:
    report, folder = played
    page = folder.report_html.read_text()
    out = StringIO()
    print_report(report, folder.path, Console(file=out), details=False)
    order = ["at the 2 sites left with the energy they wanted", "Depot drew up to 10 kW, within its limit of 10 kW"]
    for text, last in ((page, "Were the drivers served?"), (out.getvalue(), "Report: ")):
        places = [text.index(words) for words in (*order, last)]
        assert places == sorted(places)
    assert NAME not in page


@pytest.mark.parametrize(
    ("excess_w", "verdict", "is_told"), [(5, "PASS", True), (5, "FAIL", False), (0, "PASS", False)]
)
def test_an_excess_that_breaks_no_promise_is_explained(
    played: tuple[Report, RunFolder], tmp_path: Path, excess_w: int, verdict: str, is_told: bool
) -> None:
    report = played[0]
    out = StringIO()
    promises = report.promises | {"P13": report.promises["P1"].model_copy(update={"verdict": verdict})}
    report = report.model_copy(update={"power": [replace(report.power[1], excess_w=excess_w)], "promises": promises})
    print_report(report, tmp_path, Console(file=out))
    assert ("P13 still passes" in out.getvalue()) is is_told


@pytest.mark.system
@pytest.mark.long
@pytest.mark.parametrize("window", [Window(1280), Window(390, scheme="dark")], ids=["desk", "phone"])
def test_the_page_is_accessible_and_fits_the_screen(played: tuple[Report, RunFolder], window: Window) -> None:
    axe = pytest.importorskip("axe_playwright_python.sync_playwright", reason="axe is not installed")
    with opened(played[1].report_html, window) as page:
        open_sections(page)
        assert [rule["id"] for rule in axe.Axe().run(page).response["violations"]] == []
        assert page.evaluate("document.documentElement.scrollWidth") <= window.width


def test_the_load_profile_is_a_typed_frame(played: tuple[Report, RunFolder]) -> None:
    last = Run(played[1].path, played[0]).table("load_profile", "plain")[-1]
    assert (last["site"], last["from"].date(), last["limit_w"], last["price"]) == (NAME, date(2026, 3, 2), 10_000, None)


def test_the_log_may_be_missing_only_if_the_scenario_has_no_power(
    played: tuple[Report, RunFolder], tmp_path: Path
) -> None:
    """As in the folders of earlier versions."""
    for name in ("history.jsonl", "nodes"):
        (tmp_path / name).symlink_to(played[1].path / name)
    folder = RunFolder(tmp_path)
    data = scenario()
    promises = audit(played[1].path).to_json()
    folder.scenario.write_text(json.dumps(data))
    with pytest.raises(ReportError, match=r"power\.jsonl: there is no such file"):
        build_report(tmp_path, promises)
    del data["network"]["sites"][1]["power"]
    folder.scenario.write_text(json.dumps(data))
    write_report(build_report(tmp_path, promises), tmp_path)
    assert read_report(tmp_path).power == []
    assert "Did the vehicles get their energy?" not in folder.report_html.read_text()


@pytest.mark.parametrize(
    ("limit", "message"),
    [
        ("site.depot.peak_w < 9000", "slo[0]: there is no site 'depot'; there are shop, north_b_depot"),
        ("class.bus.served_share > 0.9", "there is no class 'bus'; there are van, car"),
        ("site.shop.class.van.served_share > 0.9", "no vehicle of the class van comes to Shop"),
        ("van.served_share > 0.9", "expected site.NAME.served_share, class.NAME.served_share or"),
        ("class.van.peak_w < 9000", "peak_w doesn't exist by class; there are served_share"),
        ("site.shop.offered > 0", "offered doesn't exist by site"),
        ("energy_cost_minor < 100", "energy_cost_minor needs a site with power.prices"),
        ("site.shop.optimum_share > 0.9", "optimum_share needs power.limit_w or limit_a at the site Shop"),
    ],
)
def test_a_limit_on_what_the_scenario_lacks_is_an_error(limit: str, message: str) -> None:
    with pytest.raises(DocumentError) as raised:
        scenario_from_data(scenario(limit), "test")
    assert message in str(raised.value.problems[0])


@pytest.mark.parametrize("with_report", [False, True])
def test_a_replication_has_the_figures_of_the_report(played: tuple[Report, RunFolder], with_report: bool) -> None:
    report, _ = played
    result = play(Task("", 0, 1, scenario(*LIMITS), "none", "", with_report=with_report, has_nodes=False))
    assert result.margins == pytest.approx({limit.limit: limit.margin for limit in report.slo})
    assert result.figures["peak_w"] == max(each.peak_w for each in report.power)
    assert (result.figures["demand_charge_minor"], result.currency) == (20_000, "EUR")
    assert "optimum_share" not in result.figures


def test_figures_of_power_have_their_units() -> None:
    found = Interval(81_250, None, None, 1_200, 5)
    assert format_interval(MEASURES["peak_w"], found) == "81.2 ± 1.2 kW"
    assert format_interval(MEASURES["energy_cost_minor"].in_currency("EUR"), found) == "EUR 812.50 ± 12.00"
    assert format_interval(MEASURES["longest_queue"], replace(found, value=3.4, half_width=0.5)) == "3.4 ± 0.5"


def answer(keys: list[str], shares: dict[tuple[Any, ...], float]) -> str:
    """Return the answer of a sweep over keys of ``power``, with the satisfied share of each setting."""
    loaded = scenario_from_data(scenario(), "test").scenario
    paths = [f"network.sites.1.power.{key}" for key in keys]
    run = RunRow(1, "PASS", "", None, 0.0, True, None, "", {})
    cells = []
    for values, share in shares.items():
        estimates = {"satisfied_share": Interval(share, None, None, None, 1)}
        estimates["vehicles_without_energy"] = Interval(float(share == 0.5), None, None, None, 1)
        margins = {"satisfied_share >= 99 %": Interval(share - 0.99, None, None, None, 1)}
        settings = dict(zip(paths, values, strict=True))
        cells.append(CellRow(0, settings, "", "", {}, 1, None, [], estimates, None, {}, [run], margins))
    values = [list(dict.fromkeys(column)) for column in zip(*shares, strict=True)]
    axes = [AxisRow(path, each, axis_title(path, loaded)) for path, each in zip(paths, values, strict=True)]
    return limits_answer(axes, cells, loaded)


def test_a_sweep_names_the_smallest_connection_in_kilowatts() -> None:
    assert answer(["limit_w"], {(60_000,): 0.7, (82_500,): 1, (100_000,): 1}) == (
        f"From a connection of 82.5 kW at {NAME} on, at least 99 % of the drivers leave with the energy they wanted on "
        "average. Values between 60 kW and 82.5 kW were not tried."
    )
    assert answer(["limit_a"], {(63,): 0.7, (100,): 1}).startswith("From a connection of 100 A (69 kW) at ")
    assert answer(["limit_w"], {(60_000,): 1, (80_000,): 1}).endswith("A smaller connection may do, too.")
    both = {("fair", 60_000): 1, ("fair", 80_000): 1, ("first_come", 60_000): 0.5, ("first_come", 80_000): 0.9}
    assert answer(["scheduler", "limit_w"], both).endswith("on average: 60 kW with fair and none with first_come.")


def test_a_sweep_over_schedulers_names_the_best_and_the_worst() -> None:
    found = answer(["scheduler"], {("first_come",): 0.8, ("fair",): 1, ("equal_share",): 0.9, ("cheapest",): 1})
    assert found.startswith("100 % of the drivers leave with the energy they wanted on average with fair and cheapest")
    assert ", down to 80.0 % with first_come; the lead over equal_share may be chance. " in found
    assert found.endswith(" with fair and cheapest.")
    assert "; only with fair everybody gets some. " in answer(["scheduler"], {("first_come",): 0.5, ("fair",): 0.4})
    both = {("fair", False): 0.9, ("fair", True): 1, ("first_come", False): 0.8, ("first_come", True): 0.8}
    assert answer(["scheduler", "knows_departures"], both).endswith(
        "With known departures: 100 % with fair, down to 80.0 % with first_come; the lead over first_come may be chance."
    )


def test_the_page_begins_with_energy_only_where_a_connection_limits_it(played, tmp_path: Path) -> None:
    unlimited = scenario()
    del unlimited["network"]["sites"][1]["power"]
    folder = RunFolder(tmp_path / "run")
    ModelRun(scenario_from_data(unlimited, "test"), folder, "recarga run", lambda _: None).play()
    write_report(build_report(folder.path, audit(folder.path).to_json()), folder.path)
    pages = [run.report_html.read_text() for run in (played[1], folder)]
    assert [page.index("get their energy?") < page.index("drivers served?") for page in pages] == [True, False]
