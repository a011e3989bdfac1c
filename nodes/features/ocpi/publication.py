"""The published locations, and the points' states as shown to outside parties."""

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from math import ceil
from typing import NamedTuple

import orjson

from nodes.actors.node_actor import NodeActor
from nodes.core.events import NodeEvents
from nodes.domain.json_object import Json
from nodes.domain.ocpi import Evse, PublishedLocation
from nodes.domain.point import Point, PointStatus, StationState
from nodes.domain.tariffs.pricing.tariff_output import NO_PARTY, party_members
from nodes.features.billing.cdr_export import connector_json, evse_id_of, standard_in
from nodes.features.ocpi.messages import time_text
from nodes.features.ocpi.prices import Price, price_of
from nodes.features.stations.registry import StationRegistry
from nodes.features.tariffs.catalog import TariffCatalog
from nodes.ports import Clock, JournalEvent
from nodes.util.hooks import Observers

_REMOVED = "REMOVED"
_AT_STATIONS = ("RFID_READER", "REMOTE_START_STOP_CAPABLE")
_VOLTS_AND_PHASES = {"AC_1_PHASE": (230, 1), "AC_3_PHASE": (230, 3), "DC": (400, 1)}
"""Assumed voltage and phases by power type. OCPI requires voltage and current, but a point knows only its power."""
_NOT_IN_2_2_1 = ("help_phone", "accepted_service_providers")
_SHORT_ADDRESS_CHARS = 45
"""Maximum length of the address in a CDR, and of all addresses in 2.2.1."""


class _State(NamedTuple):
    """The published state of a point."""

    status: str
    price: Price
    connector: str | None
    max_power_w: int
    has_station: bool


class Publication:
    """Tracks the published locations and their points' states, and renders them for OCPI.

    The times of changes are kept only in memory, so everything counts as changed when the node starts.
    """

    def __init__(
        self,
        node_actor: NodeActor,
        clock: Clock,
        events: NodeEvents,
        tariffs: TariffCatalog,
        registry: StationRegistry,
        locations: Iterable[PublishedLocation],
    ) -> None:
        self.locations: dict[str, PublishedLocation] = {}
        """The published locations by id in upper case, oldest first."""
        self.places: dict[str, tuple[str, Evse]] = {}
        """The location's key and the EVSE of each published point, by point id."""
        self.holders: dict[str, str] = {}
        """The id of the point that holds each unique name from ``names_of``."""
        self.on_changed: Observers[[str]] = Observers()
        """Called with the key of a location that has changed."""
        self._node_actor = node_actor
        self._clock = clock
        self._events = events
        self._tariffs = tariffs
        self._registry = registry
        self._states: dict[str, _State] = {}
        self._point_ms: dict[str, int] = {}
        self._location_ms: dict[str, int] = {}
        self._price_ms: dict[Price, int] = {}
        """Since when each public price is in use, oldest first."""
        self._price_uses: Counter[Price] = Counter()
        self._last_ms = self._renewed_ms = clock.now_ms()
        for location in sorted(locations, key=lambda location: location.number):
            self._index(location)
        for point_id in self.places:
            self.review(point_id)

    @property
    def own_id(self) -> str:
        """The node's id in OCPI."""
        return self._tariffs.party or NO_PARTY

    def put(self, location_id: str, members: Json, evses: Sequence[Evse]) -> PublishedLocation:
        """Publish or replace a location. Omitted EVSEs stay, marked as removed, because OCPI can't delete an EVSE."""
        former = self.locations.get(location_id.upper())
        by_point = {evse.point_id: replace(evse, is_removed=True) for evse in (former.evses if former else ())}
        by_point |= {evse.point_id: evse for evse in evses}
        location = PublishedLocation(
            id=former.id if former else location_id,
            number=former.number if former else len(self.locations) + 1,
            members=orjson.dumps(members).decode(),
            evses=tuple(by_point.values()),
        )
        if location != former:
            self._node_actor.journal.register(location)
            self._index(location)
            for evse in location.evses:
                self.review(evse.point_id, is_changed=True)
        return location

    def review(self, point_id: str, *, is_changed: bool = False) -> None:
        """Note the present state of a point, if it is published."""
        if point_id not in self.places or (point := self._node_actor.point(point_id)) is None:
            return
        key, evse = self.places[point_id]
        state = self._state_of(point, evse)
        former = self._states.get(point_id)
        if state == former and not is_changed:
            return
        self._states[point_id] = state
        self._point_ms[point_id] = self._location_ms[key] = self._next_time_ms()
        self._price_ms.setdefault(state.price, self._last_ms)
        self._price_uses[state.price] += 1
        if former is not None:
            self._price_uses[former.price] -= 1
            if not self._price_uses[former.price]:
                del self._price_uses[former.price], self._price_ms[former.price]
        self.on_changed(key)

    def renew(self) -> None:
        """Mark all locations and tariffs as changed now."""
        self._renewed_ms = self._next_time_ms()

    def is_published(self, point_id: str) -> bool:
        """Whether outside parties' drivers may charge at a point."""
        return point_id in self._states and self._states[point_id].status != _REMOVED

    def changed_between(self, from_ms: int, until_ms: int) -> list[str]:
        """Return the keys of the locations whose ``last_updated`` lies in that time, oldest location first."""
        if self._renewed_ms >= until_ms:
            return []
        earliest_ms = 0 if self._renewed_ms >= from_ms else from_ms
        return [key for key in self.locations if earliest_ms <= self._location_ms.get(key, 0) < until_ms]

    def prices_for(self, name: str) -> dict[Price, int]:
        """Return the prices for a party's drivers at published points, each with the time for ``last_updated``."""
        prices = self._price_ms.items()
        catalog = self._tariffs.catalog
        return {price.for_party(catalog, name): max(since_ms, self._renewed_ms) for price, since_ms in prices}

    def prices_at(self, key: str, name: str) -> dict[Price, int]:
        """Return the prices for a party's drivers at one location, each with the time for ``last_updated``."""
        public = dict.fromkeys(self._states[evse.point_id].price for evse in self.locations[key].evses)
        catalog = self._tariffs.catalog
        return {price.for_party(catalog, name): max(self._price_ms[price], self._renewed_ms) for price in public}

    def location_json(self, key: str, name: str, version: str) -> Json:
        """Return OCPI's Location, with the tariffs of a party."""
        location = self.locations[key]
        members = _in_version(location.members, version)
        if version == "2.2.1":
            members["address"] = members["address"][:_SHORT_ADDRESS_CHARS]
        return {
            **party_members(self.own_id),
            "id": location.id,
            **members,
            "evses": [self._evse_json(evse, name, version) for evse in location.evses],
            "last_updated": time_text(max(self._location_ms.get(key, 0), self._renewed_ms)),
        }

    def cdr_location(self, point_id: str) -> Json | None:
        """Return OCPI's CdrLocation of a point, if it was ever published. The connector is the first one."""
        if point_id not in self.places:
            return None
        key, evse = self.places[point_id]
        members = orjson.loads(self.locations[key].members)
        shown = self._evse_json(evse, "", "2.3.0")
        connector = shown["connectors"][0]
        copied = ("name", "city", "postal_code", "state", "country", "coordinates")
        return {
            "id": self.locations[key].id,
            "address": members["address"][:_SHORT_ADDRESS_CHARS],
            **{name: members[name] for name in copied if name in members},
            "evse_uid": evse.uid,
            "evse_id": shown["evse_id"],
            **_in_cdr(connector),
        }

    def cdr_connector(self, point_id: str, connector_id: str) -> Json | None:
        """Return the members of CdrLocation about one connector of a published point; None if it has no such connector."""
        _, evse = self.places[point_id]
        connectors = self._evse_json(evse, "", "2.3.0")["connectors"]
        return next((_in_cdr(found) for found in connectors if found["id"].upper() == connector_id.upper()), None)

    def _evse_json(self, evse: Evse, name: str, version: str) -> Json:
        state = self._states[evse.point_id]
        given = _in_version(evse.members, version)
        updated = time_text(max(self._point_ms[evse.point_id], self._renewed_ms))
        connectors = given.get("connectors") or [_own_connector(state)]
        for connector in connectors:
            connector["standard"] = standard_in(version, connector["standard"])
            connector["tariff_ids"] = [state.price.for_party(self._tariffs.catalog, name).id]
            connector["last_updated"] = updated
        return {
            "uid": evse.uid,
            "evse_id": evse_id_of(self.own_id, evse.point_id),
            "capabilities": _AT_STATIONS if state.has_station else (),
            **given,
            "status": state.status,
            "connectors": connectors,
            "last_updated": updated,
        }

    def _state_of(self, point: Point, evse: Evse) -> _State:
        status: str = point.status(self._clock.now_ms())
        is_offline = point.station_state is StationState.OFFLINE and point.out_of_service is None
        if evse.is_removed or point.spec.retired_ms is not None:
            status = _REMOVED
        elif is_offline and status == PointStatus.INOPERATIVE:
            status = "UNKNOWN"
        elif status == PointStatus.CHARGING and self._waits_for_car(point):
            status = PointStatus.RESERVED
        spec = point.spec
        has_station = point.id in self._registry.connectors
        return _State(status, price_of(spec), spec.connector, spec.max_power_w, has_station)

    def _waits_for_car(self, point: Point) -> bool:
        """Whether a point's session was started by app, and its station hasn't begun to charge."""
        session = point.session
        return point.id in self._registry.connectors and session is not None and session.station_id is None

    def _index(self, location: PublishedLocation) -> None:
        key = location.id.upper()
        if not self.locations:  # a node that publishes nothing pays nothing
            self._events.durable.add(self._on_durable)
            self._events.time_passed.add(self.review)
            self._registry.on_point.add(self.review)
        for evse in self.locations[key].evses if key in self.locations else ():
            for name in names_of(evse):
                del self.holders[name]
        self.locations[key] = location
        for evse in location.evses:
            self.places[evse.point_id] = key, evse
            self.holders |= dict.fromkeys(names_of(evse), evse.point_id)

    def _on_durable(self, events: Sequence[JournalEvent]) -> None:
        for point_id in dict.fromkeys(event.point_id for event in events):
            self.review(point_id)

    def _next_time_ms(self) -> int:
        self._last_ms = max(self._clock.now_ms(), self._last_ms)
        return self._last_ms


def names_of(evse: Evse) -> list[str]:
    """Return an EVSE's ids that must be unique, each prefixed with the kind of id.

    The ``evse_id`` of a removed EVSE is left out, and so is free for a successor.
    """
    evse_id = None if evse.is_removed else orjson.loads(evse.members).get("evse_id")
    return [f"uid {evse.uid.upper()}", *([f"evse_id {evse_id.upper().replace('*', '')}"] if evse_id else [])]


def _in_cdr(connector: Json) -> Json:
    return {f"connector_{name}": connector[name] for name in ("id", "standard", "format", "power_type")}


def _in_version(members: str, version: str) -> Json:
    read: Mapping[str, object] = orjson.loads(members)
    return {name: value for name, value in read.items() if version != "2.2.1" or name not in _NOT_IN_2_2_1}


def _own_connector(state: _State) -> Json:
    connector = connector_json(state.connector, state.max_power_w)
    volts, phases = _VOLTS_AND_PHASES[connector["power_type"]]
    amperes = ceil(state.max_power_w / (volts * phases))
    return connector | {"max_voltage": volts, "max_amperage": amperes, "max_electric_power": state.max_power_w}
