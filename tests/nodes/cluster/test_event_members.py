"""What the event stream shows of each event. Every field of every class is classified here or in the stream's lists."""

from dataclasses import dataclass, fields
from typing import Any, ClassVar

import orjson
import pytest

from nodes.cluster.event_members import PUBLIC, RESTRICTED
from nodes.cluster.event_stream import own_event_item, restricted_event_item
from nodes.cluster.gossip.messages import encode_event, relayed_payload
from nodes.cluster.gossip.pending_changes import PendingPointChanges
from nodes.domain import refusals
from nodes.domain.events import EVENT_TYPES, PointChanged
from nodes.domain.point import Location, Point, PointSpec
from nodes.domain.trips.trip import TRIP_EVENT_TYPES
from nodes.ports import JournalEvent
from nodes.responses.record_json import availability_json, public_fault

HIDDEN = {
    "entry_id",
    "is_any_point",
    "asked_connector",
    "is_for_now",
    "replaces",
    "to_site_id",
    "to_point_id",
    "by_operator",
    "driver_id",
    "id_tag",
    "trip_id",
    "trip_stop",
    "trip_points",
    "stops",
    "fingerprint",
    "start_key",
    "watched_ms",
    "is_confirmed",
    "departure_ms",
    "wanted_wh",
    "tariff_id",
    "time_zone",
    "curve",
    "awaits_car",
    "lag_ms",
    "is_lag_steady",
    "is_untimed",
    "seen_versions",
    "until_ms",
    "skipped_ms",
}
"""Fields that no reader gets."""
HIDDEN_BY_TYPE = {"session.moved_back": {"started_ms", "ended_ms", "metered_ms", "reserved_ms", "states"}}
"""Further fields that no reader gets of one type of event."""
HIDDEN_TYPES: set[str] = set()
"""Events of which no reader gets any field."""
KINDS = pytest.mark.parametrize("kind", [*EVENT_TYPES.values(), *TRIP_EVENT_TYPES.values()], ids=lambda kind: kind.type)
SPEC = PointSpec("Centro", Location(), 22_000, None, 100, file_digest="<file_digest>")
TRIP = "server1.trip.t1-1"


def marked(kind: Any) -> JournalEvent:
    """Return an event in which every field has its own name as its value, such as ``<driver_id>``."""
    event = kind(**{each.name: SPEC if each.name == "spec" else f"<{each.name}>" for each in fields(kind)})
    return JournalEvent(7, 1, TRIP if kind in TRIP_EVENT_TYPES.values() else "server1.a", 2, 5, event, key="<key>")


@KINDS
def test_every_field_is_either_listed_or_known_to_be_hidden(kind: Any) -> None:
    """A new class or field isn't shown. Add it to ``nodes/cluster/event_members.py``, or hide it above."""
    advice = "list it in nodes/cluster/event_members.py, or hide it in HIDDEN or HIDDEN_TYPES of this file"
    assert (kind in PUBLIC) != (kind.type in HIDDEN_TYPES), advice
    listed = [*PUBLIC.get(kind, ()), *RESTRICTED.get(kind, ())]
    names = {each.name for each in fields(kind)} - HIDDEN_BY_TYPE.get(kind.type, set())
    assert sorted(listed) == ([] if kind.type in HIDDEN_TYPES else sorted(names - HIDDEN)), advice


@KINDS
def test_readers_get_the_listed_members_and_nothing_else(kind: Any) -> None:
    stamped = marked(kind)
    for make, listed in (
        (own_event_item, PUBLIC.get(kind, ())),
        (restricted_event_item, PUBLIC.get(kind, ()) + RESTRICTED.get(kind, ())),
    ):
        text = make("server1", stamped).data.decode()
        assert tuple(orjson.loads(text)["data"]) == listed
        unlisted = {each.name for each in fields(kind)} - set(listed) | {"key", "file_digest"}
        assert [name for name in unlisted if f"<{name}>" in text] == []


@KINDS
def test_gossip_has_nothing_of_an_event_that_is_not_public(kind: Any) -> None:
    news = PendingPointChanges()
    news.add(marked(kind), 10)
    text = orjson.dumps([news.reservations, news.sessions]).decode()
    assert {each.name for each in fields(kind) if f"<{each.name}>" in text} <= set(PUBLIC.get(kind, ()))


@pytest.mark.parametrize("kind", TRIP_EVENT_TYPES.values(), ids=lambda kind: kind.type)
def test_the_public_is_not_told_which_trip_an_event_is_about(kind: Any) -> None:
    public = own_event_item("server1", marked(kind))
    own = restricted_event_item("server1", marked(kind))
    assert TRIP not in f"{public}"
    assert (public.ver, public.subject) == (7, "server1")
    assert orjson.loads(own.data)["point_id"] == own.subject == TRIP


def test_an_event_of_an_unlisted_class_shows_no_member() -> None:
    @dataclass
    class Invented:
        type: ClassVar[str] = "session.invented"
        session_id: str
        plate: str

    for make in (own_event_item, restricted_event_item):
        assert orjson.loads(make("server1", marked(Invented)).data)["data"] == {}


def test_refusals_have_only_members_that_were_checked_for_other_drivers_data() -> None:
    """Every field of a refusal becomes a member of its problem. The ids named here are of the caller's own bookings."""
    kinds = [each for each in vars(refusals).values() if isinstance(each, type) and issubclass(each, refusals.Refusal)]
    texts = {
        (kind.__name__, each.name)
        for kind in kinds
        for each in fields(kind)
        if each.type not in (int, int | None, bool)
    }
    harmless = {"point_id", "point_status", "reservation_id", "reservation_status", "session_id", "session_status"}
    assert {(kind, name) for kind, name in texts if name not in harmless} == {
        ("AlreadyBooked", "booking_id"),
        ("CannotRelocate", "why"),
        ("PointInvalid", "error"),
        ("ReservationPending", "trip_id"),
    }


@pytest.mark.parametrize(
    ("fault", "shown"),
    [
        (None, None),
        ("the cable is cut, since Monday", "the cable is cut, since Monday"),
        ("station: GroundFailure", "station: GroundFailure"),
        ("station: ReaderFailure, card 04A1B2C3 unreadable, E17", "station: ReaderFailure"),
        ("station: Rejected04A1B2C3", "station: Faulted"),
        ("station: Faulted", "station: Faulted"),
    ],
)
def test_of_a_stations_fault_only_the_error_code_is_public(fault: str | None, shown: str | None) -> None:
    assert public_fault(fault) == shown
    assert availability_json(Point("server1.a", SPEC, 1, fault=fault), 0, 1)["fault"] == shown
    changed = JournalEvent(7, 1, "server1.a", 2, 5, PointChanged(SPEC, False, fault))
    assert orjson.loads(own_event_item("server1", changed).data)["data"]["fault"] == shown


def test_gossip_is_passed_on_whole_but_without_unknown_members() -> None:
    """Those of a later version, or of whoever else can publish."""
    state = availability_json(Point("server2.a", SPEC, 1, seq=3), 1_000, 5)
    sent = orjson.loads(
        encode_event(
            type_="point.availability",
            node="server2",
            subject="server2.a",
            epoch=1,
            ver=9,
            pointseq=3,
            now_ms=1_000,
            data=state,
        )
    )
    more = sent | {"driver": "ana", "data": sent["data"] | {"id_tag": "04A1B2C3"}}
    assert orjson.loads(relayed_payload("pontos/server2.a/disponibilidade", "recarga", orjson.dumps(more))) == sent
