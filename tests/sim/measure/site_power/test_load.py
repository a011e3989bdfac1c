"""Energy and peaks of a site's load, against sampling it second by second."""

from math import log
from random import Random

import pytest

from sim.measure.site_power.load import clock_edges, energies_wh, peaks_w
from sim.scenario.week import levels


def segment(from_s: float, until_s: float, first_w: float, last_w: float | None = None) -> list[float]:
    mean_w = first_w if last_w is None else (first_w - last_w) / log(first_w / last_w)
    return [from_s, until_s, first_w, last_w or first_w, mean_w * (until_s - from_s) / 3600]


def total_w(segments: list[list[float]], now_s: float) -> float:
    return sum(
        first * (last / first) ** ((now_s - begin) / (end - begin))
        for begin, end, first, last, _ in segments
        if begin <= now_s < end
    )


@pytest.mark.parametrize("seed", range(12))
def test_energies_and_peaks_are_those_of_the_sampled_load(seed: int) -> None:
    draw = Random(seed)
    segments = []
    for _ in range(12):
        from_s = 10 * draw.randrange(50)
        first_w = draw.uniform(1_000, 22_000)
        last_w = draw.choice([None, first_w * draw.uniform(0.1, 0.9)])
        segments.append(segment(from_s, from_s + 10 * draw.randrange(1, 30), first_w, last_w))
    edges = sorted(draw.sample(range(20, 700, 10), 8))
    spans = list(map(range, edges, edges[1:], strict=False))
    sampled_wh = [sum(total_w(segments, now_s + 0.5) for now_s in span) / 3600 for span in spans]
    assert energies_wh(segments, edges) == pytest.approx(sampled_wh, rel=0.01, abs=1e-6)
    sampled_w = [max(total_w(segments, now_s) for now_s in span) for span in spans]
    assert [peak_w for peak_w, _ in peaks_w(segments, edges)] == pytest.approx(sampled_w, abs=1e-3)


def test_power_that_passes_from_one_car_to_another_counts_once() -> None:
    segments = [segment(0, 100, 11_000, 9_000), segment(100, 200, 11_000), segment(200, 300, 11_000)]
    assert peaks_w(segments, [0, 300]) == [(11_000, 0)]


def test_a_peak_of_a_millisecond_is_found() -> None:
    assert peaks_w([segment(0, 100.001, 7_000), segment(100, 200, 7_000)], [0, 900]) == [(14_000, 100)]


def test_steps_follow_the_clock() -> None:
    assert clock_edges(0, 1_000, 900, 17 * 3_600 + 420) == [-420, 480, 1_380]
    assert clock_edges(0, 0, 900, 0) == [0, 900]


def test_levels_of_a_step_function() -> None:
    assert levels([(5, 40), (10, 20), (15, 60)], [0, 10, 30]) == [(40, 40, 40), (20, 50, 60)]
