"""A sweep over the number of nodes names the smallest that is enough, and shows the figure of each limit."""

import csv
import json
from dataclasses import replace
from pathlib import Path

import pytest

from nodes.util.documents import DocumentError
from sim.studies.experiments.grid import Axis, cells_of
from sim.studies.experiments.page import read_sweep, render
from tests.sim.cli.commands import recarga
from tests.sim.studies.experiments.made import result_of, summed

NODES = "network.nodes"


def scenario_file(folder: Path, **sections) -> Path:
    network = {"points": 120, "companies": [{"name": "Alfa"}, {"name": "Beta"}]}
    scenario = {"name": "s", "extends": "short_visits", "time": {"duration_s": "12s"}, "network": network}
    (folder / "s.json").write_text(json.dumps(scenario | sections))
    return folder / "s.json"


def test_too_few_nodes_for_the_companies_are_left_out_with_the_reason(tmp_path):
    warnings = []
    cells = cells_of(scenario_file(tmp_path), [Axis(NODES, [1, 2, 3])], warnings.append)
    assert [(cell.number, cell.settings[NODES]) for cell in cells] == [(0, 2), (1, 3)]
    (warning,) = warnings
    assert warning.startswith("network.nodes=1 is impossible")
    assert "need at least 2 nodes" in warning


@pytest.mark.parametrize(
    "axes",
    [
        [Axis(NODES, [0, 2])],
        [Axis(NODES, [2, 3]), Axis("fleet.rate_per_h", [100, -1])],
        [Axis(NODES, [1, 2]), Axis("network.companies.0.nodes", [5])],
    ],
)
def test_other_mistakes_still_end_the_sweep(tmp_path, axes):
    with pytest.raises(DocumentError):
        cells_of(scenario_file(tmp_path), axes)


@pytest.mark.slow
def test_the_answer_and_the_figures_of_limits(tmp_path):
    limits = ["3 <= headroom", {"limit": "p90(forwarded.reserve) < 1ms", "strict": False}]
    path = scenario_file(tmp_path, slo=limits)
    out = tmp_path / "sweep"
    said = recarga("sweep", path, "--set", f"{NODES}=1..3", "--replications", "1", "--workers", "1", "--out", out)
    report = read_sweep(out)
    assert report.answer.startswith("The smallest tested number of nodes that is enough in every run is 2.")
    assert "network.nodes=1 is impossible" in report.warnings[0]

    headrooms = [cell.runs[0].figures["headroom"] for cell in report.cells]
    rows = list(csv.DictReader((out / "sweep.csv").read_text().splitlines()))
    assert [float(row["value"]) for row in rows if row["measure"] == limits[0]] == headrooms
    assert [float(row["value"]) > 1 for row in rows if row["measure"] == limits[1]["limit"]] == [True, True]
    assert limits[1]["limit"] in said.out
    assert 'aria-label="3 &lt;= headroom over nodes' in (out / "sweep.html").read_text()

    stored = json.loads((out / "sweep.json").read_text())
    for cell in stored["cells"]:
        del cell["limit_figures"]
    (out / "sweep.json").write_text(json.dumps(stored))
    assert [cell.limit_figures for cell in read_sweep(out).cells] == [{}, {}]


def test_a_failed_run_is_quoted_without_its_count_of_limits(tmp_path):
    def play(task):
        failure = "The limit p99 < 1s does not hold: it was 2 s."
        failed = replace(result_of(task, verdict="FAIL"), failures={"p99 < 1s": failure})
        return result_of(task) if task.cell else replace(failed, explanation=f"{failure} 0 of 1 limit held.")

    report = summed(tmp_path, play)
    assert report.explanation.endswith("it was 2 s.")
    assert "limit held" not in render(report)


def test_a_limits_chart_draws_the_bound_also_if_every_run_is_far_below(tmp_path):
    report = summed(tmp_path, lambda task: replace(result_of(task), limit_figures={"p99 < 1s": 20.0}))
    chart = render(report).partition('aria-label="p99 &lt; 1s over')[2].partition("</svg>")[0]
    assert chart.count('class="limit broken"') == 1
    assert ">1,000<" in chart


def test_an_invisible_difference_is_not_beyond_chance(tmp_path):
    for lead, beyond_chance in ((0.000_004, 0), (0.04, 1)):
        report = summed(tmp_path, lambda task, lead=lead: result_of(task, 0.5 + lead * task.cell))
        assert f"{beyond_chance} of 1 difference beyond chance" in render(report)
