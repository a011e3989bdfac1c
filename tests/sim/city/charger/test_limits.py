"""Charging profiles."""

import pytest

from sim.city.charger.limits import Charging, add_profile, limit_w, next_change_ms, read_profile, schedule
from sim.city.charger.times import to_ms

NOON = to_ms("2026-12-18T12:00:00Z")
HOUR = 3_600_000


def profile(number=1, connector=1, purpose="TxDefaultProfile", level=0, periods=((0, 5_000),), unit="W", **changes):
    schedule_changes = {name: changes.pop(name) for name in ("startSchedule", "duration") if name in changes}
    content = {
        "chargingProfileId": number,
        "stackLevel": level,
        "chargingProfilePurpose": purpose,
        "chargingProfileKind": "Absolute",
        "chargingSchedule": {
            "chargingRateUnit": unit,
            "chargingSchedulePeriod": [{"startPeriod": start, "limit": limit} for start, limit in periods],
            **schedule_changes,
        },
        **changes,
    }
    return read_profile(content, connector, None, phases=3)


def charging(connector=1, start_ms=NOON, sharing=1):
    return Charging(connector, "t", start_ms, 11_000, sharing)


def test_the_highest_level_of_a_purpose_and_the_lowest_purpose_count():
    low = profile(1, level=0, periods=[(0, 3_000)])
    high = profile(2, level=1, periods=[(0, 6_000)])
    assert limit_w([], charging(), NOON) == 11_000
    assert limit_w([low, high], charging(), NOON) == 6_000
    own = profile(3, purpose="TxProfile", periods=[(0, 8_000)])
    assert limit_w([low, high, own], charging(), NOON) == 8_000, "it replaces the default"
    station = profile(4, connector=0, purpose="ChargePointMaxProfile", periods=[(0, 9_000)])
    assert limit_w([low, high, own, station], charging(), NOON) == 8_000
    assert limit_w([low, high, own, station], charging(sharing=2), NOON) == 4_500
    assert limit_w([low, high, own], charging(connector=2), NOON) == 11_000


def test_amperes_count_for_each_phase():
    assert limit_w([profile(unit="A", periods=[(0, 10)])], charging(), NOON) == 6_900


def test_a_daily_schedule_repeats():
    daily = profile(
        chargingProfileKind="Recurring",
        recurrencyKind="Daily",
        startSchedule="2026-12-01T22:00:00Z",
        duration=8 * 3600,
        periods=[(0, 4_000), (2 * 3600, 7_000)],
    )
    assert schedule([daily], charging(), NOON, 24 * HOUR) == [
        (0, 11_000),
        (10 * HOUR, 4_000),
        (12 * HOUR, 7_000),
        (18 * HOUR, 11_000),
    ]


def test_a_relative_schedule_begins_with_the_transaction_and_validity_ends_it():
    relative = profile(
        chargingProfileKind="Relative",
        startSchedule="2026-12-18T12:30:00Z",
        periods=[(0, 2_000), (3600, 3_000)],
        validTo="2026-12-18T15:00:00Z",
    )
    assert schedule([relative], charging(start_ms=NOON + HOUR), NOON, 5 * HOUR) == [
        (0, 11_000),
        (HOUR, 2_000),
        (2 * HOUR, 3_000),
        (3 * HOUR, 11_000),
    ]
    assert next_change_ms([relative], charging(), NOON + 3 * HOUR) is None


def test_a_new_profile_replaces_that_of_its_id_or_place():
    first = profile(1)
    same_place = profile(2, periods=[(0, 1)])
    assert add_profile([first], same_place) == [same_place]
    other_place = profile(1, level=3)
    assert add_profile([first, profile(2, level=1)], other_place)[-1] == other_place
    assert len(add_profile([first, profile(2, level=1)], other_place)) == 2


@pytest.mark.parametrize(
    ("wrong", "reason"),
    [
        ({"periods": [(60, 1)]}, "begin at 0"),
        ({"periods": [(0, 1), (0, 2)]}, "ascend"),
        ({"chargingProfileKind": "Recurring"}, "recurrency"),
        ({"purpose": "ChargePointMaxProfile"}, "not for one connector"),
        ({"purpose": "TxProfile", "connector": 0}, "is for one connector"),
    ],
)
def test_a_profile_that_makes_no_sense_is_refused(wrong, reason):
    with pytest.raises(ValueError, match=reason):
        profile(**wrong)
