"""Intervals of replications that differ by less than a histogram's bucket, or than the last digit shown."""

import re
from dataclasses import replace
from random import Random

import pytest

from sim.studies.experiments.comparison_sides import sides
from sim.studies.experiments.figures import format_interval
from sim.studies.experiments.measures import MEASURES, P99
from sim.studies.experiments.model import Interval
from sim.studies.experiments.schedule import estimates_of
from sim.util.statistics.samples import Histogram, percentile
from tests.sim.report.load_tests import play
from tests.sim.studies.experiments.made import cells, result_of, task_for


def test_a_replication_has_the_exact_percentile_of_its_report(tmp_path):
    fleet = {"ramp": [{"at_s": 0, "rate_per_s": 10}]}
    _, report = play(tmp_path / "run", 2, fleet=fleet, time={"duration_s": 2, "drain_s": 0})
    (side,) = sides(tmp_path / "run").values()
    assert side.runs[0].figures[P99] == report["requests"]["by_kind"]["reserve"]["p99_ms"]


@pytest.mark.parametrize("seeds", [1, 3, 40])
def test_the_interval_of_a_pooled_percentile_holds_the_exact_value(tmp_path, seeds):
    rng = Random(seeds)
    made = result_of(task_for(cells(tmp_path, 10)[0], 0))
    for _ in range(20):
        usual_ms = rng.uniform(1, 1_000)
        runs = [sorted(usual_ms * rng.uniform(1, 1.002) for _ in range(20)) for _ in range(seeds)]
        results = [
            replace(made, figures={P99: percentile(run, 0.99)}, histograms={"reserve_ms": Histogram(run)})
            for run in runs
        ]
        found = estimates_of(results)[P99]
        exact_ms = percentile(sorted(latency_ms for run in runs for latency_ms in run), 0.99)
        assert abs(found.value - exact_ms) <= (found.half_width or 0)


@pytest.mark.parametrize(
    ("name", "value", "rounding"),
    [(P99, 432.6, 0.5), (P99, 7.123, 0.005), ("served_share", 0.5, 0.05), ("waiting_mean_s", 12.34, 0.05)],
)
def test_a_shown_interval_is_no_narrower_than_the_rounding_of_its_value(name, value, rounding):
    def shown(half_width):
        return format_interval(MEASURES[name], Interval(value, value - half_width, value + half_width, half_width, 3))

    assert rounding <= float(re.search(r"± ([\d.]+)", shown(1e-6))[1]) <= 3 * rounding
    assert "±" not in shown(0)
