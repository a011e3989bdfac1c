"""The kinds of start, and the lags that count as proof."""

import pytest

from nodes.domain.stations.starts import Lags, StartKind, kind_of_start

HOUR_MS = 3_600_000


@pytest.mark.parametrize(
    ("lag_ms", "shift_ms", "waited_ms", "may_be_backlog", "is_proven", "kind"),
    [
        (HOUR_MS, HOUR_MS, None, False, False, StartKind.ON_TIME),
        (200_000, 0, 150_000, False, False, StartKind.ON_TIME),
        (HOUR_MS, 0, 0, False, False, StartKind.MEASURES_CLOCK),
        (0, HOUR_MS, None, False, True, StartKind.MEASURES_CLOCK),
        (HOUR_MS, 0, None, False, False, StartKind.UNEXPLAINED),
        (2 * HOUR_MS, HOUR_MS, 0, True, True, StartKind.BACKLOG),
        (2 * HOUR_MS, HOUR_MS, 0, True, False, StartKind.UNPROVEN_BACKLOG),
    ],
)
def test_the_kind_of_a_start(lag_ms, shift_ms, waited_ms, may_be_backlog, is_proven, kind):
    assert kind_of_start(lag_ms, shift_ms, waited_ms, may_be_backlog=may_be_backlog, is_shift_proven=is_proven) is kind


def test_a_lag_is_steady_only_after_it_has_stood_for_a_while():
    lags = Lags()
    messages = [(2, 100), (1, 101), (1, 103), (1, 130), (1, 150), (2, 151), (1, 152)]
    steady = [lags.add(hours * HOUR_MS, at_s * 1000) for hours, at_s in messages]
    assert steady == [False, False, False, False, True, False, True]
