"""The filter line, and the draft of a trip."""

import pytest

from nodes.clients.errors import Refused
from nodes.clients.terminal.state import TripDraft, parse_filter
from nodes.requests.actions import StopWish
from tests.nodes.clients.terminal.examples import point


@pytest.mark.parametrize(
    ("text", "is_shown"),
    [
        ("", True),
        ("praca se", True),
        ("PRAÇA", True),
        ("direita", True),
        ("chademo", True),
        ("server1.a", True),
        ("norte", False),
        ("praca norte", False),
        (">50kW", True),
        (">=50", True),
        ("> 50", True),
        (">50,5kw", False),
        ("praca > 49,99 kW", True),
        (">50.125", False),
        ("free", True),
        ("livre", True),
        ("available", True),
        ("Disponível", True),
        ("node:server1", True),
        ("servidor:server2", False),
    ],
)
def test_a_filter_needs_all_its_words(text: str, is_shown: bool) -> None:
    """Regardless of accents and case."""
    assert parse_filter(text).matches(point()) is is_shown


def test_the_free_filter_can_be_typed_or_toggled() -> None:
    taken = point(status="CHARGING")
    assert parse_filter("").matches(taken)
    assert not parse_filter("free").matches(taken)
    assert not parse_filter("", free_only=True).matches(taken)


HOUR = 3_600_000


def stop(hour: int, name: str = "a", hours: int = 1) -> StopWish:
    return StopWish(hour * HOUR, (hour + hours) * HOUR, (f"server1.{name}",))


def hours(draft: TripDraft) -> list[tuple[int, int]]:
    return [(each.start_ms // HOUR, each.end_ms // HOUR) for each in draft.stops]


def test_stops_are_sorted_by_time() -> None:
    draft = TripDraft()
    assert [draft.add(stop(hour)) for hour in (5, 1, 3)] == [0, 0, 1]
    assert hours(draft) == [(1, 2), (3, 4), (5, 6)]
    draft.remove(1)
    assert hours(draft) == [(1, 2), (5, 6)]
    draft.clear()
    assert draft.stops == ()


def test_a_draft_keeps_its_key_until_it_is_refused_or_changed() -> None:
    draft = TripDraft()
    draft.add(stop(1))
    key = draft.request_key()
    assert draft.request_key() == key
    draft.add(stop(3))
    second = draft.request_key()
    assert second != key
    draft.refused(Refused(409, {"stop": 0}))
    assert draft.request_key() not in (key, second)


def test_accepting_an_offer_moves_later_stops_only_if_they_overlap() -> None:
    draft = TripDraft()
    for hour in (1, 3, 4, 9):
        draft.add(stop(hour))
    draft.refused(Refused(409, {"stop": 1, "next_free_start_ms": 4 * HOUR, "next_free_end_ms": 5 * HOUR}))
    assert draft.offer == (4 * HOUR, 5 * HOUR)
    assert draft.accept_offer()
    assert hours(draft) == [(1, 2), (4, 5), (5, 6), (9, 10)]
    assert not draft.accept_offer()
