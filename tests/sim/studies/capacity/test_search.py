"""Which rates a search tries, and what it concludes."""

from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest

from sim.studies.capacity.answer import answer_of, step_warnings
from sim.studies.capacity.model import Busy, Cause, Rates, Step
from sim.studies.capacity.plan import CapacityPlan
from sim.studies.capacity.search import Range, next_rate

RATES = Range(start=25, highest=10_000, precision=0.1)


def step_at(rate: float, capacity: float, cause: Cause = Cause.NODE_CPU) -> Step:
    held = rate <= capacity
    return Step(
        folder="",
        vehicles_per_s=rate,
        offered_per_s=4 * rate,
        goodput_per_s=4 * min(rate, capacity),
        refused_share=0,
        error_share=0,
        p50_ms=1,
        p99_ms=2,
        requests={},
        unfinished_share=0,
        busy=Busy(min(1, rate / capacity), "server1"),
        limits=[],
        failed=[] if held else ["a limit failed"],
        held=held,
        limited_by=None if held else cause,
        audit="PASS",
    )


def search(play: Callable[[float], Step], rates: Range = RATES) -> list[Step]:
    steps: list[Step] = []
    while (rate := next_rate(steps, rates)) is not None:
        steps.append(play(rate))
        assert len(steps) < 30
    return steps


@pytest.mark.parametrize("precision", [0.02, 0.1])
@pytest.mark.parametrize("capacity", [1.01, 3, 24, 26, 101, 390, 2_345, 9_000])
def test_the_capacity_is_found_within_the_precision(capacity: float, precision: float) -> None:
    steps = search(lambda rate: step_at(rate, capacity), replace(RATES, precision=precision))
    found = answer_of(steps, ["server1"])["capacity"].vehicles_per_s
    assert found is not None
    assert capacity / (1 + precision) <= found <= capacity
    assert max(step.vehicles_per_s for step in steps) <= max(RATES.start, 1.5 * capacity)
    assert precision < 0.1 or len(steps) <= 9


@pytest.mark.parametrize(
    ("cause", "words"),
    [
        (Cause.NODE_CPU, "100 requests a second, 25 vehicles a second; beyond that the node's CPU is the limit."),
        (
            Cause.GENERATOR,
            "At least 100 requests a second, 25 vehicles a second; beyond that the load generator is the limit.",
        ),
    ],
)
def test_the_sentence_says_whether_it_is_a_lower_bound(cause: Cause, words: str) -> None:
    answer = answer_of(search(lambda rate: step_at(rate, 25, cause)), ["server1"])
    assert (answer["sentence"], answer["is_lower_bound"]) == (words, cause is Cause.GENERATOR)


def test_the_highest_rate_is_a_lower_bound() -> None:
    answer = answer_of(search(lambda rate: step_at(rate, 1e6), replace(RATES, highest=300)), ["server1"])
    assert (answer["capacity"], answer["limited_by"], answer["is_lower_bound"]) == (Rates(1_200, 300), "none", True)


@pytest.mark.parametrize(("cause", "verdict"), [(Cause.DISK, "FAIL"), (Cause.GENERATOR, "INVALID")])
def test_there_is_no_capacity_if_no_rate_holds(cause: Cause, verdict: str) -> None:
    answer = answer_of(search(lambda rate: step_at(rate, 0.5, cause)), ["server1"])
    assert (answer["verdict"], answer["capacity"]) == (verdict, Rates())
    assert answer["sentence"].startswith("No capacity: the limits fail even at 1 vehicle a second;")


def test_a_step_without_requests_is_no_capacity() -> None:
    empty = replace(step_at(1, 1), offered_per_s=0, goodput_per_s=0)
    answer = answer_of([empty, step_at(1.1, 1)], ["server1"])
    assert (answer["verdict"], answer["capacity"]) == ("FAIL", Rates())


def test_warnings_name_refusals_and_a_crowded_machine() -> None:
    held = replace(step_at(100, 110), refused_share=0.4, requests={"read": 50, "reserve": 50})
    failed = replace(step_at(120, 110), busy=Busy(0.9, "server1", 0.6))
    refused, crowded = step_warnings([held, failed], CapacityPlan(scenario=Path("short_visits")))
    assert refused.startswith("80 % of the writes at the capacity were refused")
    assert crowded.startswith("server1 waited for a core 60 % of the time")


def test_one_stall_of_a_real_machine_does_not_end_the_search() -> None:
    stalls = [100.0]

    def play(rate: float) -> Step:
        if rate in stalls:
            stalls.remove(rate)
            return replace(step_at(rate, 400), held=False, limited_by=Cause.DISK)
        return step_at(rate, 400)

    answer = answer_of(search(play, replace(RATES, is_noisy=True)), ["server1"])
    assert not stalls
    assert answer["limited_by"] == "node_cpu"
    assert answer["capacity"].vehicles_per_s == pytest.approx(400, rel=0.1)
