"""What a first load test says about its default drivers, and its charts as files."""

import json
import re
from collections import Counter
from xml.etree import ElementTree as ET

import pytest

from tests.sim.cli.commands import recarga
from tests.sim.report.load_tests import history, plain

pytestmark = pytest.mark.slow
SVG = "{http://www.w3.org/2000/svg}"


def run(folder, driver):
    scenario = {
        "name": "first",
        "time": {"duration_s": "5m"},
        "network": {"nodes": 1, "points": 300},
        "fleet": {"vehicles": 60, "meter_every_s": "1h", "classes": [driver]},
        "slo": ["served_share >= 99 %", "error_rate < 1 %"],
    }
    folder.with_suffix(".json").write_text(json.dumps(scenario))
    return recarga("run", folder.with_suffix(".json"), "--out", folder).out


def test_the_summary_counts_the_drivers_who_did_not_charge_by_their_reason(tmp_path):
    text = run(tmp_path / "run", {})
    outcomes = Counter(line["value"]["fate"] for line in history(tmp_path / "run") if line["f"] == "fate")
    assert f"{outcomes['canceled']} reserved and cancelled" in text
    assert f"{outcomes['no_show']} reserved and did not come" in text


@pytest.mark.parametrize(("driver", "is_told"), [({}, False), ({"wanted_wh": 5_000}, True)])
def test_the_wanted_energy_is_told_only_of_drivers_who_name_a_wish(tmp_path, driver, is_told):
    text = run(tmp_path / "run", driver)
    page = plain((tmp_path / "run/report.html").read_text())
    assert ("energy they wanted" in text, "left with what they wanted" in page) == (is_told, is_told)


def test_each_chart_of_the_page_becomes_a_file_with_title_legend_and_colours(tmp_path):
    run(tmp_path / "run", {})
    charts = tmp_path / "run/charts"
    charts.mkdir()
    (charts / "99-of-an-earlier-report.svg").touch()
    (charts / "notes.txt").touch()
    assert f"in {charts}" in recarga("report", tmp_path / "run", "--charts").out

    page = re.sub(
        r'<figure class="sequence">.*?</figure>', "", (tmp_path / "run/report.html").read_text(), flags=re.DOTALL
    )
    files = sorted(charts.glob("*.svg"))
    assert len(files) == page.count("<svg ") - page.count('class="figure-narrow"') > 5
    assert (charts / "notes.txt").exists()
    for file in files:
        root = ET.parse(file).getroot()
        style = root.findtext(f"{SVG}style")
        keys = [key.get("class") for key in root.findall(f"{SVG}rect")[1:]]
        assert root.findtext(f"{SVG}title")
        assert "var(" not in style
        assert all(re.search(rf"\.{key}\b[^{{]*{{ fill: #", style) for key in keys), file
    assert {"sent", "decided", "failed"} <= {words.text for words in ET.parse(files[0]).iter(f"{SVG}text")}
