"""Which bills a wrong clock has dated, by the steps of that clock."""

from types import SimpleNamespace

import pytest

from nodes.domain.billing.wrong_times import wrong_times
from nodes.util.step_log import StepLog

_MINUTE_MS = 60_000


def wrong_after(*steps):
    """Return the wrong times after steps, each given as minutes from, to, and of the leap. One bill precedes each step."""
    log = StepLog()
    log.resume([], lambda: len(log.latest) + 1)
    for step in steps:
        log.note(*(minutes * _MINUTE_MS for minutes in step))
    return list(wrong_times(log.latest))


def bill(started, ended, issued):
    return SimpleNamespace(started_ms=started * _MINUTE_MS, ended_ms=ended * _MINUTE_MS, issued_ms=issued * _MINUTE_MS)


@pytest.mark.parametrize(
    ("steps", "expected"),
    [
        pytest.param([(100, 120, 20)], [], id="a pause"),
        pytest.param([(100, 98, 0)], [], id="a small step back"),
        pytest.param([(100, 102, 0), (112, 110, 0)], [([2], True)], id="a small step that is undone"),
        pytest.param([(100, 100.5, 0), (110.5, 110, 0)], [], id="a step that changes no amount"),
        pytest.param([(100, 120, 20), (150, 130, -20)], [([2], True)], id="a leap that is undone"),
        pytest.param([(150, 130, -20)], [([0, 1], True)], id="a return from a leap that nobody saw"),
        pytest.param([(150, 130, 0)], [([0, 1], False)], id="a step back that may be the error"),
    ],
)
def test_a_correction_gives_the_numbers_of_the_bills(steps, expected):
    assert [(list(wrong.bill_numbers), wrong.is_certain) for wrong in wrong_after(*steps)] == expected


@pytest.mark.parametrize(
    ("later", "numbers"),
    [
        pytest.param([(140, 200, 60)], [[2]], id="by more, after a time off"),
        pytest.param([(131, 137, 6), (140, 200, 60)], [[2], [2, 3]], id="in two parts"),
        pytest.param([(140, 200, 60), (210, 270, 60)], [[2]], id="and a pause"),
        pytest.param([(140, 143, 0)], [], id="not by a small step"),
        pytest.param([(2_000, 2_060, 60)], [], id="not after a day"),
    ],
)
def test_a_leap_forward_corrects_a_clock_that_was_set_back(later, numbers):
    _, *corrections = wrong_after((150, 130, 0), *later)
    assert [list(wrong.bill_numbers) for wrong in corrections] == numbers


@pytest.mark.parametrize(
    ("ended", "issued", "is_misdated"),
    [(99, 160, False), (125, 160, True), (145, 160, True), (145, 131, True), (145, 145, False), (151, 160, False)],
)
def test_a_later_bill_is_misdated_if_its_charge_ended_while_the_clock_was_ahead(ended, issued, is_misdated):
    (wrong,) = wrong_after((100, 120, 20), (150, 130, -20))
    assert wrong.has_dated(bill(90, ended, issued)) is is_misdated


def test_an_error_of_less_than_a_leap_names_no_later_bill():
    (wrong,) = wrong_after((100, 102, 0), (112, 110, 0))
    assert not wrong.has_dated(bill(90, 105, 160))


def test_a_second_pause_corrects_nothing():
    assert wrong_after((100, 120, 20), (130, 150, 20)) == []


@pytest.mark.parametrize(("issued", "is_misdated"), [(131, True), (160, False)])
def test_without_the_errors_beginning_only_an_end_in_the_future_shows(issued, is_misdated):
    (wrong,) = wrong_after((150, 130, -20))
    assert wrong.has_dated(bill(90, 145, issued)) is is_misdated


@pytest.mark.parametrize(
    ("error", "started", "is_misdated"),
    [((150, 130, 0), 135, True), ((150, 130, 0), 161, False), ((150, 130, -20), 135, False)],
)
def test_a_later_bill_is_misdated_if_its_charge_began_while_the_clock_was_slow(error, started, is_misdated):
    assert wrong_after(error, (140, 160, 20))[-1].has_dated(bill(started, 170, 170)) is is_misdated
