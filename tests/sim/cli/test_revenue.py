"""Revenue in sweeps and comparisons."""

import csv
import json
from pathlib import Path
from typing import Any

import pytest

import recarga as package
from tests.sim.cli.commands import Said, recarga

pytestmark = pytest.mark.usefixtures("sweeps_in_process")
REVENUE = "revenue_minor_per_h"
PRICE = "network.sites.0.chargers.price_per_kwh_minor"
PLAZA = """\
name: plaza
time: {duration_s: 14400}
network:
  currency: EUR
  sites: [{name: Plaza, chargers: {count: 2, price_per_kwh_minor: 50}, vehicles_per_h: 4}]
"""


@pytest.fixture(autouse=True)
def plaza(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("plaza.yaml").write_text(PLAZA)


def run(out: str, *words: str) -> str:
    assert recarga("run", "plaza.yaml", "--mode", "model", "--out", out, *words).code == 0
    return out


def sweep(out: str, *words: str, replications: int = 2) -> Said:
    options = ("--mode", "model", "--workers", "1", "--keep-reports", "none", "--replications", str(replications))
    said = recarga("sweep", "plaza.yaml", *options, "--out", out, *words)
    assert said.code == 0, said.err
    return said


def cells_in(out: str) -> list[dict[str, Any]]:
    return json.loads(Path(out, "sweep.json").read_bytes())["cells"]


def test_a_sweep_shows_revenue_as_money() -> None:
    said = sweep("out", "--set", f"{PRICE}=50,100")
    page = Path("out/sweep.html").read_text()
    for price, cell in zip((50, 100), cells_in("out"), strict=True):
        revenue, energy = (cell["estimates"][name]["value"] for name in (REVENUE, "energy_kwh_per_h"))
        assert revenue == pytest.approx(price * energy, rel=0.002)
        assert cell["currency"] == "EUR"
        assert f"EUR {revenue / 100:.2f} ± " in said.out
        assert f'<td class="number">EUR {revenue / 100:.2f} per h<small> ± ' in page
    assert '<th scope="col" class="number">Energy</th>' in page
    rows = csv.DictReader(Path("out/sweep.csv").read_text().splitlines())
    assert [(row["measure"], row["currency"]) for row in rows if row["currency"]] == [(REVENUE, "EUR")] * 2


@pytest.mark.slow
def test_a_lower_price_is_a_difference_and_no_regression() -> None:
    dear = run("dear", "--set", f"{PRICE}=100")
    cheap = run("cheap")
    said = recarga("compare", dear, cheap, "--fail-on-regression", "--out", "page.html")
    (line,) = (line.split() for line in said.out.splitlines() if " revenue " in line)
    assert (said.code, line[2], line[-1]) == (0, "EUR", "lower")
    page = Path("page.html").read_text()
    assert "Lower: revenue." in page
    assert '<div class="main"><dt>revenue</dt>' in page
    (row,) = package.compare(dear, cheap).figures.query(f"figure == '{REVENUE}'").itertuples()
    assert (row.currency, row.after) == ("EUR", pytest.approx(row.before / 2, rel=0.002))


@pytest.mark.slow
def test_currencies_are_not_compared() -> None:
    said = recarga("compare", run("euro"), run("yen", "--set", "network.currency=JPY"), "--json")
    assert REVENUE not in [event.get("measure") for event in said.events]
    assert said.events[-1]["notes"] == ["revenue is not compared: it is in EUR before, and in JPY after"]
    swept = package.sweep(
        "plaza.yaml", {"network.currency": ["EUR", "JPY"]}, replications=2, mode="model", workers=1, out="out"
    )
    assert swept.figures["currency"].tolist() == ["EUR", "JPY"]
    yen = cells_in("out")[1]
    assert REVENUE not in yen["differences"]
    page = Path("out/sweep.html").read_text()
    assert f"JPY {swept.figures[REVENUE][1]:,.0f} per h<small> ± " in page, "the yen has no minor unit"
    assert "<h3>Revenue</h3>" not in page, "a chart has one unit"


def test_a_run_with_several_currencies_has_no_revenue() -> None:
    Path("p.csv").write_text(
        "id,name,lat,lon,max_power_w,connector,price_per_kwh_minor,currency\np,P,47,8,22000,Type 2,39,CHF\n"
    )
    sweep("out", "--set", "network.points_files={server1: p.csv}")
    (cell,) = cells_in("out")
    assert (cell["currency"], cell["runs"][0]["figures"][REVENUE]) == (None, None)
    assert REVENUE not in cell["estimates"]


def _without_revenue(data: Any) -> Any:
    if isinstance(data, dict):
        return {
            key: _without_revenue(each) for key, each in data.items() if key not in (REVENUE, "currency", "warnings")
        }
    return [_without_revenue(each) for each in data] if isinstance(data, list) else data


@pytest.mark.slow
def test_a_folder_without_revenue_is_compared() -> None:
    sweep("old")
    for file in Path("old").rglob("*.json"):
        file.write_text(json.dumps(_without_revenue(json.loads(file.read_bytes()))))
    sweep("new")
    said = recarga("compare", "old", "new", "--fail-on-regression")
    assert said.code == 0
    assert said.out == "revenue is not compared: the side before did not measure it\nall other figures are the same\n"


REPLAY = (
    "name: log\ntime: {start: 2026-03-02T00:00:00Z, duration_s: 86400}\nfleet: {replay: {path: log.csv}}\nnetwork: "
)


def write_replay(network: str) -> None:
    Path("plaza.yaml").write_text(REPLAY + network)
    Path("log.csv").write_text("station,start,end,kwh\nQuay,2026-03-02T08:00Z,2026-03-02T09:00Z,40\n")


def table(name: str) -> dict[str, str]:
    [row] = csv.DictReader(Path("r", "tables", f"{name}.csv").read_text().splitlines())
    return row


@pytest.mark.slow
@pytest.mark.parametrize("network", ["{nodes: 1}", "{nodes: 1, currency: EUR, kinds: [{max_power_w: 50000}]}"])
def test_a_replay_without_prices_has_no_revenue(network: str) -> None:
    write_replay(network)
    said = recarga("run", "plaza.yaml", "--mode", "virtual", "--out", "r", "--details")
    assert (said.code, "No revenue is reported for 1 charger without a price" in said.out) == (0, True)
    report = json.loads(Path("r/report.json").read_bytes())
    assert [each["revenue_minor"] for each in (*report["points"], *report["nodes"])] == [{}, {}]
    for row in map(table, ("sessions", "vehicles")):
        assert (row["energy_wh"], row["cost_minor"], row["currency"]) == ("40000", "", "")
    for path in (Path("r/report.html"), *Path("r/tables").glob("*.csv")):
        assert "BRL" not in path.read_text() and "XXX" not in path.read_text(), path


@pytest.mark.parametrize(("setting", "currency"), [("currency: eur", "EUR"), ("", "BRL")])
def test_a_replay_has_the_price_of_its_scenario_and_keeps_its_power(setting: str, currency: str) -> None:
    write_replay(f"{{nodes: 1, kinds: [{{price_per_kwh_minor: 50}}], {setting}}}")
    report = json.loads(Path(run("r"), "report.json").read_bytes())
    assert report["points"][0]["revenue_minor"] == {currency: 2_000}
    assert ("network.currency" in [note["key"] for note in report["notes"]]) == (not setting)


def test_a_sweep_of_a_replay_without_prices_has_no_revenue() -> None:
    write_replay("{nodes: 1}")
    said = sweep("s")
    [cell] = cells_in("s")
    assert (cell["currency"], cell["estimates"].get(REVENUE)) == (None, None)
    for text in (said.out, *(Path("s", name).read_text() for name in ("sweep.html", "sweep.csv"))):
        assert "BRL" not in text and "XXX" not in text
