"""Which readings prove that a car exceeds or follows its limit of 6,000 W, which is 100 Wh a minute."""

import pytest

from nodes.features.site_power.usage import Reading, Usage, Verdict

LIMIT_W = 6_000


def after(seconds, taken_wh, *, register_wh=1, stamp_s=None, first_offer_w=LIMIT_W, **samples):
    """Return the verdict of a second reading, and whether the car then counts as exceeding."""
    usage = Usage(690, 3, 22_000)
    usage.read(0, Reading(0, register_wh), LIMIT_W, first_offer_w)
    reading = Reading((stamp_s or seconds) * 1000, register_wh + taken_wh, **samples)
    return usage.read(seconds, reading, LIMIT_W, LIMIT_W), usage.is_exceeding


def test_a_minute_shows_whether_a_car_follows():
    assert after(60, 100) == (Verdict.FOLLOWS, False)
    assert after(60, 200) == (Verdict.EXCEEDS, True)


def test_one_high_sample_proves_nothing_but_its_power_is_not_handed_on():
    assert after(10, 10, power_w=12_000) == (Verdict.UNCLEAR, True)


def test_a_coarse_register_shows_an_excess_at_once_and_obedience_after_ten_minutes():
    assert after(60, 300, register_wh=100) == (Verdict.EXCEEDS, True)
    assert after(600, 1_000, register_wh=1_000) == (Verdict.FOLLOWS, False)


def test_a_sample_does_not_hide_what_the_register_shows():
    assert after(60, 30, power_w=LIMIT_W) == (Verdict.UNCLEAR, False)


def test_samples_replace_a_register_that_stands_still():
    assert after(60, 0, power_w=LIMIT_W) == (Verdict.FOLLOWS, False)


@pytest.mark.parametrize(
    ("seconds", "taken_wh", "more"),
    [(1, 100, {"stamp_s": 60}), (60, 50_000, {}), (30, 50, {}), (60, 100, {"first_offer_w": None})],
    ids=["a backlog", "a jump of the register", "half a minute", "a new limit"],
)
def test_doubtful_readings_prove_nothing(seconds, taken_wh, more):
    assert after(seconds, taken_wh, **more) == (Verdict.UNCLEAR, False)


@pytest.mark.parametrize(
    ("phases", "samples", "shown_w"),
    [
        (3, {"total_a": 9}, pytest.approx(LIMIT_W, rel=0.05)),
        (3, {"total_a": 60}, 13_800),
        (3, {"total_a": 9, "power_w": 2_070}, 2_070),
        (3, {"total_a": 9, "current_a": 3}, 2_070),
        (1, {"total_a": 9}, 2_070),
    ],
)
def test_the_register_overrules_only_a_lower_current_that_may_be_the_mean_of_the_phases(phases, samples, shown_w):
    usage = Usage(230 * phases, phases, 22_000)
    usage.read(0, Reading(0, 1), LIMIT_W, LIMIT_W)
    usage.read(60, Reading(60_000, 101, **samples), LIMIT_W, LIMIT_W)
    assert usage.shown.power_w == shown_w
