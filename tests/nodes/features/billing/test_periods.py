"""The calendar of figures: steps, and the same moment of the time before."""

from datetime import date, datetime
from itertools import pairwise
from zoneinfo import ZoneInfo

import pytest

from nodes.features.billing.periods import PeriodKind, compared_periods

DAY, MONTH = PeriodKind
BERLIN = ZoneInfo("Europe/Berlin")


def ms(text: str) -> int:
    return int(datetime.fromisoformat(text).timestamp() * 1000)


@pytest.mark.parametrize(
    ("zone", "day", "begins", "hours"),
    [
        ("Europe/Berlin", "2026-03-29", "2026-03-29T00:00+01:00", 23),
        ("Europe/Berlin", "2026-10-25", "2026-10-25T00:00+02:00", 25),
        ("America/Santiago", "2025-09-07", "2025-09-07T01:00-03:00", 23),  # it has no midnight
        ("America/Havana", "2025-11-02", "2025-11-02T00:00-04:00", 25),  # it has two
        ("Australia/Lord_Howe", "2025-10-05", "2025-10-05T00:00+10:30", 23.5),
    ],
)
def test_a_day_on_which_clocks_change_has_all_its_hours(zone: str, day: str, begins: str, hours: float) -> None:
    current, previous = compared_periods(DAY, date.fromisoformat(day), ms("2027-01-01T00:00Z"), ZoneInfo(zone))
    assert previous.edges_ms[-1] == previous.total_until_ms == current.edges_ms[0] == ms(begins)
    assert current.total_until_ms == ms(begins) + hours * 3_600_000
    assert {end - start for start, end in pairwise(current.edges_ms[:-1])} == {3_600_000}


@pytest.mark.parametrize(
    ("kind", "now", "same", "steps"),
    [
        (DAY, "2026-03-29T10:30+02:00", "2026-03-28T10:30:00.001+01:00", 10),
        (DAY, "2026-10-25T02:30+01:00", "2026-10-24T02:30:00.001+02:00", 4),
        (DAY, "2026-11-02T00:00+01:00", "2026-11-01T00:00:00.001+01:00", 1),
        (MONTH, "2026-11-02T10:30+01:00", "2026-10-02T10:30:00.001+02:00", 2),
        (MONTH, "2026-03-31T10:30+02:00", "2026-03-01T00:00+01:00", 31),  # all of February
        (MONTH, "2027-01-31T10:30+01:00", "2026-12-31T10:30:00.001+01:00", 31),
    ],
)
def test_the_time_before_counts_up_to_the_same_local_time(kind: PeriodKind, now: str, same: str, steps: int) -> None:
    current, previous = compared_periods(kind, None, ms(now), BERLIN)
    assert (previous.total_until_ms, len(current.steps(current.total_until_ms))) == (ms(same), steps)
