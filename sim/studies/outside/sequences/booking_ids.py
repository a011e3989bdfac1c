"""Finds the id by which a cancellation names its booking.

An adapter may return any value for a grant, such as a whole record. The id consists of the value's fields that the
cancellation's request contains.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from itertools import pairwise
from operator import attrgetter
from typing import Any

from sim.studies.outside.record import Call, Kind, Point, Race

_WORD = re.compile(r"[\w-]+")
_SMALL_NUMBER = re.compile(r"\d{1,6}")
"""Matches a row's number. The numbers of drivers and times have more digits."""
_Fields = set[tuple[str, str]]
"""The path and the text of each field."""


def cancellations_name_bookings(probed: Point) -> bool:
    """Whether the cancellations at a point have named their bookings, perhaps by ids that the server issues again.

    A request that names only the point rightly ends another driver's booking.
    """
    calls = {won.name: call for won in probed.bookings for call in won.cancellations.values()}.values()
    requests = {call.sent_text for call in calls if len(call.exchanges) == 1}
    if len(requests) == len(calls) > probed.room:
        return True
    # If all requests are equal, a field that the driver has sent with the booking may be just the point.
    id_fields = _sent_fields if len(requests) > 1 else _issued_fields
    return len(requests) >= probed.room and all(map(id_fields, calls))


def plain_reservations(races: Iterable[Race]) -> dict[Call, Race]:
    """Return the granted reservations, each with its race.

    Sequences, pairs and kills are left out, because their bookings may end without a cancellation.
    """
    plain = (race for race in races if race.kind not in (Kind.SEQUENCE, Kind.PAIR, Kind.CRASH))
    return {won: race for race in plain for won in race.winners if won.function == "reserve"}


def sharing_an_id(reservations: Iterable[Call], *, ignores_accounts: bool = False) -> Iterator[tuple[Call, Call]]:
    """Yield pairs of granted reservations that were held at the same time, and that have the same request as cancellation.

    Whatever tells two reservations apart, such as the point or the driver's cookie, makes their cancellations differ.
    With ``ignores_accounts``, the drivers' cookies and tokens tell nothing apart.
    """
    alike: dict[int | None, list[Call]] = defaultdict(list)
    ids_at: dict[Point, set[frozenset[tuple[str, str]]]] = defaultdict(set)
    for won in reservations:
        for point, cancellation in won.cancellations.items():
            if cancellation.grant is won and (issued := _issued_fields(cancellation)):
                request_hash = cancellation.anonymous_hash if ignores_accounts else cancellation.sent_hash
                alike[request_hash].append(won)
                ids_at[point].add(frozenset(issued))
    for group in alike.values():
        for first, second in pairwise(sorted(group, key=attrgetter("done_s"))):
            point = first.points[0]
            held_until_s = min(first.given_up_s, first.cancellations[point].sent_s)
            # A value that all reservations of a point have may be the server's name for that point.
            may_name_point = point.id == second.points[0].id and len(ids_at[point]) == 1
            if first.name != second.name and second.done_s < held_until_s and not may_name_point:
                yield first, second


def certainly_names(cancellation: Call, grant: Call) -> bool:
    """Whether a cancellation has sent the id of a grant."""
    assert cancellation.grant is not None
    id_fields = _issued_fields(cancellation) or _fields(cancellation.grant.result)
    return id_fields <= _fields(grant.result)


def may_name(cancellation: Call, grant: Call) -> bool:
    """Whether the server may have issued a cancellation's id again for a grant."""
    fields = _fields(grant.result)
    if issued := _issued_fields(cancellation):
        return not issued.isdisjoint(fields)  # further fields may equal the id by chance
    sent = _sent_fields(cancellation)
    return sent <= fields if sent else certainly_names(cancellation, grant)


def _issued_fields(cancellation: Call) -> _Fields:
    """Return the fields of a cancellation's id that the server may have made up.

    A field that the booking has sent is the driver's. But a small number may be in the booking by chance, as in ``"seats": 1``,
    unless that number is a whole part of the point's id, as in ``room-1``.
    """
    booking = cancellation.booking
    assert booking is not None
    sent = _sent_fields(cancellation)
    of_point = re.split(r"[\W_]+", str(booking.points[0].id))
    echoed = {
        (path, text) for path, text in _found_in(booking, sent) if text in of_point or not _SMALL_NUMBER.fullmatch(text)
    }
    return sent - echoed


def _sent_fields(cancellation: Call) -> _Fields:
    assert cancellation.grant is not None
    return _found_in(cancellation, _fields(cancellation.grant.result))


def _found_in(call: Call, fields: _Fields) -> _Fields:
    """Return the fields whose texts are whole words of a call's requests."""
    sent_words = set(_WORD.findall(call.sent_text))
    return {(path, text) for path, text in fields if text and sent_words.issuperset(_WORD.findall(text))}


def _fields(value: Any, path: str = "") -> _Fields:
    if not isinstance(value, dict | list | tuple):
        return {(path, str(value))}
    members = value.items() if isinstance(value, dict) else enumerate(value)
    return {field for key, member in members for field in _fields(member, f"{path}/{key}")}
