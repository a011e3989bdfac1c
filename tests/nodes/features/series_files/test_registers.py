"""Which numbers are a running total, and which of a register's intervals are smoothed."""

from itertools import accumulate
from math import inf

import pytest

from nodes.features.series_files.entries import Entry
from nodes.features.series_files.registers import differences, only_rises


@pytest.mark.parametrize(
    ("numbers", "is_total"),
    [
        pytest.param([900, 901, 902], True, id="small rises of a large number"),
        pytest.param([900, 900, 900], False, id="no rise"),
        pytest.param([900, 901, 900], False, id="a fall"),
        pytest.param([1, 2, 3], False, id="a few large rises"),
        pytest.param(list(accumulate([3, -1] * 30)), True, id="jitter"),
        pytest.param(list(accumulate([3, -1] * 30 + [500])), True, id="jitter and a long gap"),
        pytest.param([5, 6] * 30, False, id="as many falls as rises"),
    ],
)
def test_which_numbers_rise_like_a_running_total(numbers, is_total):
    assert only_rises(numbers) is is_total


def energies_of(readings):
    """Return the first minute, the last minute and the energy of each interval, for readings by minute."""
    entries = [Entry(60 * minute, 1, inf, value) for minute, value in readings.items()]
    return [(entry.from_s / 60, entry.until_s / 60, entry.value) for entry in differences(entries, [], is_at_end=False)]


def counting(minutes):
    """Return the readings of a coarse register, which rises by one step at each of the minutes."""
    return {minute: 100 + steps for steps, minute in enumerate(minutes)}


def test_a_dip_is_left_out_but_a_reset_is_a_gap():
    assert energies_of({0: 100, 15: 0, 30: 104}) == [(0, 30, 4)]
    assert energies_of({0: 100, 15: 0, 30: 4}) == [(15, 30, 4)]


def test_a_few_readings_are_not_smoothed():
    assert energies_of({0: 100, 1: 100, 2: 101}) == [(0, 1, 0), (1, 2, 1)]


def test_a_register_that_stands_still_has_no_energy():
    assert energies_of(dict.fromkeys(range(31), 100)) == [(minute, minute + 1, 0) for minute in range(30)]


def test_a_fine_register_keeps_its_short_intervals():
    rises = [1] + [50] * 29
    readings = dict(enumerate(accumulate(rises, initial=100)))
    assert [energy for _, _, energy in energies_of(readings)] == rises


@pytest.mark.parametrize(
    ("readings", "energies"),
    [
        pytest.param(counting(range(31)), [(0, 15, 15), (15, 30, 15)], id="whole quarters"),
        pytest.param(counting(range(13, 46)), [(13, 21, 8), (21, 30, 9), (30, 45, 15)], id="a short first part"),
        pytest.param(counting([*range(21), 80]), [(0, 15, 15), (15, 20, 5), (20, 80, 1)], id="at most an hour"),
        pytest.param(counting(range(21)) | {21: 0, 22: 1}, [(0, 15, 15), (15, 20, 5), (21, 22, 1)], id="a reset"),
    ],
)
def test_the_intervals_of_a_coarse_register_are_joined(readings, energies):
    assert energies_of(readings) == energies
