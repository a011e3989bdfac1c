"""Times as stations write them."""

from datetime import UTC, datetime

import pytest

from nodes.features.stations.ocpp.times import UnreadableTime, read_time

MIDNIGHT_MS = round(datetime(2026, 7, 1, tzinfo=UTC).timestamp() * 1000)
NOW_MS = MIDNIGHT_MS + 86_400_000


@pytest.mark.parametrize(
    ("text", "after_midnight_ms"),
    [
        ("2026-07-01T00:00:00z", 0),
        ("2026-07-01t00:00:01.5z", 1_500),
        ("2026-06-30T23:59:60Z", 0),
        ("2026-06-30t23:59:60.250z", 250),
        ("2026-06-30T20:59:60-03:00", 0),
        ("2026-06-30T24:00:00Z", 0),
        ("2026-07-01 00:00:00 UTC", 0),
        ("2026-07-01T02:00:00 +0200", 0),
        ("2026-07-01T02:00:00+02:00Z", 0),
        ("2026-07-01T00:00:00Z+00:00", 0),
        ("2026-07-01T00:00:00,123000000Z", 123),
        (" 2026-07-01T00:00:00 ", 0),
    ],
)
def test_a_time_is_read(text: str, after_midnight_ms: int) -> None:
    assert read_time(text, NOW_MS) == MIDNIGHT_MS + after_midnight_ms


@pytest.mark.parametrize(
    "text",
    ["", "z", "2026-06-30T23:60:00Z", "2026-06-30T23:59:61Z", "2026-06-30T24:30:00Z", "9999-12-31T23:59:60Z", "1" * 99],
)
def test_what_is_no_time_is_refused(text: str) -> None:
    with pytest.raises(UnreadableTime):
        read_time(text, NOW_MS)
