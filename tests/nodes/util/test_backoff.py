"""Pauses double up to a limit."""

from nodes.util.backoff import backoff


def test_pauses_double_up_to_the_longest() -> None:
    assert [backoff(0.5, 5, earlier) for earlier in range(6)] == [0.5, 1, 2, 4, 5, 5]


def test_retries_without_an_end_do_not_overflow() -> None:
    assert backoff(0.2, 60, 10**9) == 60
