"""Finds the id by which a cancellation names its booking.

An adapter may return any value for a grant, such as a whole record. The id consists of the value's fields that the
cancellation's request contains.
"""

import re
from typing import Any

from sim.outside.record import Call, Point

_WORD = re.compile(r"[\w-]+")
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
    """Return the fields of a cancellation's id that the server has made up."""
    assert cancellation.booking is not None
    sent = _sent_fields(cancellation)
    return sent - _found_in(cancellation.booking, sent)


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
