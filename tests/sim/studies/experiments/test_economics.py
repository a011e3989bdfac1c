"""Whether a site pays off: a case calculated by hand, what is refused, and how a sweep ranks its settings."""

from math import inf
from pathlib import Path
from typing import Any

import orjson
import pytest

import recarga
from nodes.util.documents import DocumentError
from sim.fleet.fleet import Fleet
from sim.measure.site_power.economics import sites_economics
from sim.report.build import report_of
from sim.report.html import render
from sim.report.model import Report
from sim.report.run_files import read_run_files
from sim.report.site_power.economics import lines
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.scenario.advice.plausibility import probable_mistakes
from sim.scenario.load import load_scenario
from sim.studies.experiments.model import AxisRow, CellRow, Interval, Payback, RunRow
from sim.studies.experiments.page import read_sweep
from sim.studies.experiments.payback import payback_answer, payback_columns, payback_of
from sim.studies.experiments.summary import interval_of
from sim.util.statistics.estimate import estimate

YARD = """
name: yard
time: {start: 2026-05-04 00:00, time_zone: Europe/Berlin, duration_s: 604800}
network:
  currency: EUR
  sites:
    - name: Yard
      chargers:
        - {count: 2, max_power_w: 50000, connector: CCS2, price_per_kwh_minor: 50}
        - {count: 1, max_power_w: 22000, price_per_kwh_minor: 50}
      own_vehicles: {count: 2, returns: Mo-Fr 10:00}
      power: {demand_charge_per_kw: 2}
      economics:
        investment: {fixed: 1000, per_charger: {50 kW: 2000, 22 kW: 390}, per_kw: 5}
        yearly_costs: {fixed: 500, per_charger: 100, revenue_share: 0.02}
        energy_price_per_kwh: 0.16
        loss_share: 0.2
fleet:
  classes:
    - name: van
      connectors: [CCS2]
      daily_wh: 35000
      stay_s: 7200
      battery: {capacity_wh: 70000, max_power_w: 50000, taper_from: 1}
slo: [payback_years <= 8]
"""
SITE = "network.sites.0"


@pytest.fixture
def yard(tmp_path: Path) -> Path:
    (tmp_path / "yard.yaml").write_text(YARD)
    return tmp_path / "yard.yaml"


def report_with(scenario: Path, *changes: str) -> Report:
    folder = scenario.parent / "run"
    folder.mkdir()
    ModelRun(load_scenario(scenario, changes), RunFolder(folder), "test", lambda _: None).play()
    return report_of(read_run_files(folder), {})


def test_a_year_is_what_a_spreadsheet_gives(yard: Path) -> None:
    """Two vans take 35 kWh at 50 kW on five days of the week: 50 kWh a day, 18,250 a year.

    revenue 18,250 x 0.50 = 9,125; energy 18,250 / 0.8 x 0.16 = 3,650; demand 100 kW / 0.8 x 2 x 12 = 3,000;
    yearly 500 + 3 x 100 + 2 % of 9,125 = 982.50; margin 1,492.50.
    investment 1,000 + 2 x 2,000 + 390 + 122 kW x 5 = 6,000. A kWh earns 0.50 - 0.20 - 0.01 = 0.29, towards 3,800.
    """
    report = report_with(yard)
    (site,) = report.economics
    assert site.energy_per_day_wh == 50_000
    assert site.revenue_per_year_minor == site.revenue_by_kind_minor["energy"] == 912_500
    assert (site.energy_cost_per_year_minor, site.demand_charge_per_year_minor) == (365_000, 300_000)
    assert (site.margin_per_year_minor, site.investment_minor) == (149_250, 600_000)
    assert site.payback_years == pytest.approx(6_000 / 1_492.50, abs=1e-4)
    assert site.break_even_per_day_wh == round(1000 * 3_800 / 0.29 / 365)
    assert [(limit.verdict, limit.figure) for limit in report.slo] == [("PASS", pytest.approx(4.02, abs=0.01))]
    assert not report.warnings
    assert "pays back EUR 6,000 in 4.0 years" in lines(report)[0]


@pytest.mark.parametrize(
    ("change", "warning"),
    [
        ("tariff={energy: 0.59}", ""),
        ("tariff={energy: 0, start_fee: 5}", ""),
        ("tariff={energy: 59}", "buys a kWh for 0.16, and sells it for 59 under"),
        ("tariff={energy: 0.005}", "both are in EUR, not in cents"),
        ("economics.investment.fixed=120.000", "is read as 120;"),
        ("economics.yearly_costs.per_charger={50 kW: 2.500, 22 kW: 0}", "is read as 2.5;"),
    ],
)
def test_cents_and_points_between_thousands_get_a_warning(yard: Path, change: str, warning: str) -> None:
    yard.write_text(YARD.replace(", price_per_kwh_minor: 50", ""))
    found = [text for _, text in probable_mistakes(load_scenario(yard, [f"{SITE}.{change}"]).scenario)]
    assert [warning in text for text in found] == [True] * bool(warning)


@pytest.mark.parametrize("line", ["fixed: {a: 120,000}", "fixed: 120,000"])
def test_a_comma_between_thousands_is_not_mended_to_a_point(yard: Path, line: str) -> None:
    yard.write_text(YARD.replace("{fixed: 500, per_charger: 100, revenue_share: 0.02}", f"\n          {line}"))
    with pytest.raises(DocumentError, match=r"write 120000 \(if the comma separates thousands\) or 120\.000"):
        load_scenario(yard)


@pytest.mark.parametrize(("scheduler", "is_said"), [("first_come", True), ("fair", False)])
def test_the_report_warns_where_nodes_sell_much_less(yard: Path, scheduler: str, is_said: bool) -> None:
    report = report_with(yard, f"{SITE}.power={{limit_w: 20000, scheduler: {scheduler}}}", "time.duration_s=86400")
    assert any("every 5 min (fleet.meter_every_s)" in each for each in report.warnings) is is_said
    assert "larger connection than" not in " ".join(report.assumptions)


def test_an_unused_connection_is_named_and_common_assumptions_come_once(yard: Path) -> None:
    other = "    - {name: Lot, chargers: 1, economics: {investment: {fixed: 9000}}}\nfleet:"
    yard.write_text(YARD.replace("fleet:", other))
    texts = report_with(yard, f"{SITE}.power.limit_w=200000").assumptions
    assert sum(each.startswith("Yard: The investment pays for a larger connection") for each in texts) == 1
    assert [each[:12] for each in texts if "empty at the start" in each] == ["The chargers"]


def test_revenue_is_without_tax_and_by_kind(yard: Path) -> None:
    """A van is full after 42 of its 120 minutes: 70 cost 0.01 each without tax. 10 charges a week are 3,650 / 7 a year."""
    tariff = "{energy: 0.60, start_fee: 1.68, idle: {after_min: 8, per_min: 0.012}, vat: 20, tax_included: true}"
    report = report_with(yard, f"{SITE}.tariff={tariff}", "fleet.classes.0.leaves_when_full=false")
    (site,) = report.economics
    by_kind = {kind: minor for kind, minor in site.revenue_by_kind_minor.items() if minor}
    assert by_kind == {"energy": 912_500, "start": 73_000, "idle": 36_500}
    assert (site.revenue_per_year_minor, site.tax_per_year_minor) == (1_022_000, 204_400)
    assert "No tax was billed" not in " ".join(report.assumptions)


def test_a_revenue_from_the_default_price_is_a_warning(yard: Path) -> None:
    report = report_with(yard, f"{SITE}.chargers.1={{max_power_w: 22000}}")
    assert "rests on the default price" in report.warnings[0]


def test_a_weekday_alone_counts_by_its_share_of_the_weeks_vehicles(yard: Path) -> None:
    report = report_with(yard, "time.duration_s=50000", f"{SITE}.economics.demand_charge_period=year")
    (site,) = report.economics
    assert (site.revenue_per_year_minor, site.demand_charge_per_year_minor) == (912_500, 25_000)
    assert "the weekdays that are alike" in report.warnings[0]


def test_the_investment_follows_chargers_and_connection_which_bounds_the_billed_peak(yard: Path) -> None:
    (site,) = report_with(yard, f"{SITE}.chargers.1.count=0", f"{SITE}.power.limit_w=110000").economics
    assert (site.charger_investment_minor, site.connection_investment_minor) == (400_000, 55_000)
    assert (site.charger_costs_per_year_minor, site.billed_peak_w) == (20_000, 110_000)


def test_a_warm_up_is_left_out_of_the_year(yard: Path) -> None:
    """Monday's charges are before it; those of the other four days stand for the same year."""
    report_with(yard)
    files = read_run_files(yard.parent / "run")
    (site,) = sites_economics(files.scenario, files.recording, files.databases, files.power, 86_400)
    assert (site.measured_s, site.margin_per_year_minor) == (6 * 86_400, 149_250)
    assert site.year_factor == pytest.approx(365 / 7 * 5 / 4)


def test_a_flat_price_is_added_to_a_file_of_prices(yard: Path) -> None:
    (yard.parent / "spot.csv").write_text("time,price\n00:00,1\n09:00,0.08\n")
    report = report_with(yard, "time.duration_s=86400", f"{SITE}.power.prices={yard.parent / 'spot.csv'}")
    assert report.economics[0].energy_cost_per_year_minor == 547_500  # 18,250 / 0.8 x 0.24


def test_a_site_that_never_pays_back_fails_its_limit(yard: Path) -> None:
    report = report_with(yard, f"{SITE}.economics.energy_price_per_kwh=0.4")
    (site,) = report.economics
    assert (site.margin_per_year_minor, site.payback_years, site.break_even_per_day_wh) == (-398_250, None, None)
    assert report.verdict == "FAIL"
    assert "it was never" in report.explanation
    assert "never pays back EUR 6,000" in render(Report.model_validate_json(orjson.dumps(report.to_json())))


def test_what_is_not_given_is_named_and_not_0(yard: Path) -> None:
    report = report_with(yard, f"{SITE}.economics={{}}", "slo=[]")
    (site,) = report.economics
    assert (site.energy_cost_per_year_minor, site.investment_minor, site.payback_years) == (None, None, None)
    assert "without the cost of energy" in report.warnings[0]
    text = "\n".join(lines(report))
    assert "no investment is given" in text
    assert "yearly_costs.revenue_share, loss_share and interest_rate" in text


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ([f"{SITE}.chargers.1.max_power_w=7400"], "per_charger: expected an amount for the chargers of 7.4 kW"),
        ([f"{SITE}.economics.investment.per_charger={{fast: 1}}"], "such as '150 kW', found 'fast'"),
        ([f"{SITE}.chargers={{count: 0}}"], "chargers: expected a count of at least 1"),
        (["network.currency=null"], "expected network.currency too"),
        (["slo=[2 * payback_years > 3]"], "expected the form payback_years <= 8"),
        ([f"{SITE}.economics={{}}"], "payback_years needs economics.investment at the site Yard"),
        ([f"{SITE}.economics=null"], "payback_years needs a site with economics"),
    ],
)
def test_a_scenario_without_an_answer_is_refused(yard: Path, changes: list[str], message: str) -> None:
    with pytest.raises(DocumentError, match=message):
        load_scenario(yard, changes)


def test_points_in_another_currency_are_refused(yard: Path) -> None:
    points = yard.parent / "points.yaml"
    charger = "id: a, name: A, max_power_w: 50000, connector: CCS2, location: {lat: 47, lon: 8}"
    points.write_text(f"points: [{{{charger}, price_per_kwh_minor: 50, currency: CHF}}]")
    changes = [f"network.points_files.server1={points}", f"{SITE}.chargers=null", f"{SITE}.points=[a]"]
    loaded = load_scenario(yard, changes)
    with pytest.raises(DocumentError, match=r"the point a bills in CHF, but network\.currency is EUR"):
        Fleet(loaded.scenario, loaded.problem)


def test_prices_of_energy_in_another_currency_are_refused(yard: Path) -> None:
    prices = yard.parent / "spot.csv"
    prices.write_text("time,price (USD/kWh)\n2026-05-04 00:00,1\n2026-05-12 00:00,1\n")
    loaded = load_scenario(yard, [f"{SITE}.power.prices={prices}"])
    with pytest.raises(DocumentError, match=r"its prices are in USD, but network\.currency is EUR"):
        Fleet(loaded.scenario, loaded.problem)


def cell_of(chargers: int, investment: float, margins: list[float], limit_margin: float = 1) -> CellRow:
    def mean(values: list[float]) -> Interval:
        found = estimate(values)
        assert found is not None
        return interval_of(found)

    runs = [
        RunRow(seed, "PASS", "", None, 0, True, None, "", {"margin_per_year_minor": margin})
        for seed, margin in enumerate(margins)
    ]
    estimates = {"margin_per_year_minor": mean(margins), "investment_minor": mean([investment])}
    members: dict[str, Any] = {"margins": {"served_share >= 90 %": mean([limit_margin])}, "currency": "JPY"}
    settings = {"count": chargers}
    return CellRow(
        chargers, settings, "", "", {}, 0, None, [], estimates, None, {}, runs, **members, payback=payback_of(estimates)
    )


AXES = [AxisRow("count", [1, 2, 3], "chargers")]


def test_payback_comes_from_the_margins_interval() -> None:
    """The mean of the runs' own paybacks would be infinite. Student's t of 2 degrees is 4.303."""
    payback = cell_of(1, 1_000, [-100, 200, 500]).payback
    assert payback == Payback(5.0, pytest.approx(1_000 / (200 + 4.303 * 300 / 3**0.5), rel=1e-3), None, True)  # type: ignore[arg-type]  # approx
    assert payback_columns(payback)[2] == inf


def test_the_best_keeps_the_limits_and_is_told_from_the_next_by_paired_runs() -> None:
    too_few = cell_of(1, 100, [90, 100, 110], limit_margin=-1)
    cells = [too_few, cell_of(2, 1_000, [100, 200, 300]), cell_of(3, 2_000, [180, 380, 580])]
    answer = payback_answer(AXES, cells)
    assert answer.startswith("Shortest payback with 2 chargers: 5.0 years (2.2 to never)")
    assert "among the 2 of 3 settings" in answer
    assert "Next, with 3 chargers: 5.3 years" in answer
    assert "The difference is more than chance" in answer
    assert "the margin is highest" not in answer, "a lead of 80, 180 and 280 may be chance"
    assert "the margin is highest with 3 chargers" in payback_answer(
        AXES, [cells[1], cell_of(3, 2_000, [280, 380, 480])]
    )
    assert "Better, but missing served_share >= 90 %, is 1 charger: 1.0 years" in answer
    assert "Better" not in payback_answer(AXES, cells[1:]) + payback_answer(AXES, [too_few])
    cells[2] = cell_of(3, 2_000, [580, 380, 180])
    within_noise = payback_answer(AXES, cells)
    assert within_noise.startswith("With 3 replications the two leading settings can't be told apart")
    assert "Shortest" not in within_noise


def test_of_settings_that_never_pay_back_the_least_loss_is_named() -> None:
    answer = payback_answer(AXES, [cell_of(1, 100, [-10, -10]), cell_of(2, 10_000, [-20, -20])])
    assert answer.startswith(
        "Highest margin with 1 charger: a margin of JPY \N{MINUS SIGN}10 a year. None of them pays"
    )


@pytest.mark.long
def test_a_sweep_of_quick_and_full_runs_compares_chargers_and_prices(yard: Path) -> None:
    """The first replication of a cell is played with files, the second in memory; the vans do the same in both."""
    settings = {f"{SITE}.chargers.0.count": [2, 3], f"{SITE}.chargers.0.price_per_kwh_minor": [30, 50]}
    sweep = recarga.sweep(
        yard, settings, replications=2, mode="model", out=yard.parent / "sweep", workers=1, progress=False
    )
    report = read_sweep(sweep.folder)
    assert [cell.estimates["margin_per_year_minor"].half_width for cell in report.cells] == [0] * 4
    assert [cell.estimates["investment_minor"].value for cell in report.cells] == [600_000] * 2 + [825_000] * 2
    assert [cell.payback and cell.payback.years for cell in report.cells] == [
        None,
        600_000 / 149_250,
        None,
        825_000 / 139_250,
    ]
    assert report.cells[1].margins["payback_years <= 8"] == Interval(74_250, 74_250, 74_250, 0, 2)
    assert report.answer.startswith("Shortest payback with 2 chargers of 50 kW and price per kwh minor 50: 4.0 years")
    assert ",payback_years,inf,inf,inf," in (sweep.folder / "sweep.csv").read_text()


@pytest.mark.long
def test_the_shipped_motorway_pays_off_and_gives_every_cost(tmp_path: Path) -> None:
    run = recarga.run("motorway", mode="model", out=tmp_path / "run", progress=False)
    (site,) = run.table("economics", "plain")
    assert run.verdict == "PASS"
    assert 2 < site["payback_years"] < 8
    left_open = [note.text for note in run.notes if note.is_warning or "not_given" in note.key]
    assert left_open == ["Not given, and so not counted: interest_rate."]


def test_a_limit_on_a_missing_year_has_no_data_and_names_the_run_that_answers(yard: Path) -> None:
    report = report_with(yard, "time.duration_s=39600", f"{SITE}.own_vehicles.returns=Mo-Fr 10:00-14:00")
    (limit,) = report.slo
    assert (report.economics, limit.verdict, limit.fails_the_run) == ([], "NO DATA", True)
    assert "time.start: 2026-05-04 00:00 and time.duration_s: 604800" in limit.note


def test_a_warm_up_counts_if_the_year_needs_its_hours(yard: Path) -> None:
    report_with(yard, "time.duration_s=86400")
    files = read_run_files(yard.parent / "run")
    (site,) = sites_economics(files.scenario, files.recording, files.databases, files.power, 50_000)
    assert (site.measured_s, site.margin_per_year_minor) == (86_400, 149_250)
