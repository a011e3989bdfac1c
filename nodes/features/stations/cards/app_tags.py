"""App tags: identifiers with which stations start and reserve for drivers who have no card that the station can take.

Each tag is random, and is made for one reservation at one point; a start without a reservation creates a reservation,
too. The tag is stored with the station, because the charge may be reported hours later. ``Authorization`` decides what
a tag is valid for.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace

from nodes.actors.node_actor import NodeActor
from nodes.domain.partners.contract import parent_of
from nodes.domain.point import Point
from nodes.domain.stations.station import AppTag, Card
from nodes.domain.stations.transaction_rules import transaction_of
from nodes.features.stations.actor import StationActor
from nodes.features.stations.ocpp.schemas import Version
from nodes.features.stations.registry import StationRegistry
from nodes.ports import Clock

_TAGS_MAX = 8
"""Maximum number of tags per point.

An offline station gets no new tags, so the tags in its backlog are among the newest.
"""
_RESPONSE_MS = 20_000
"""If the node gave up a start sooner than this, the station had refused the start."""
_CHARS_16 = 20
_CHARS = 36
"""Maximum length of an identifier in OCPP 1.6 (``_CHARS_16``) and in later versions."""


class AppTags:
    """Creates, stores and deletes the app tags of a node."""

    def __init__(self, registry: StationRegistry, node_actor: NodeActor, clock: Clock) -> None:
        self._registry = registry
        self._node_actor = node_actor
        self._clock = clock

    async def card_for(
        self, actor: StationActor, point: Point, reservation_id: str, driver_id: str, *, starts: bool
    ) -> Card:
        """Return the card or app tag to send to a station for a reservation. An app tag is durable on return.

        ``starts``: the card is for a remote start. At a reserved connector, a station starts only with the identifier
        for which the connector is reserved.
        """
        card = await self._registry.card_of(driver_id, _CHARS_16 if actor.dialect.version is Version.V1_6 else _CHARS)
        tag = next((app_tag for app_tag in self._of(actor.id) if app_tag.reservation_id == reservation_id), None)
        if tag is not None and tag.started_ms is None and not starts and not card.is_app:  # the driver has got a card
            self._store(actor.id, [app_tag for app_tag in self._of(actor.id) if app_tag is not tag])
            tag = None
        if tag is None and not card.is_app:
            return card
        tag = tag or AppTag(id_tag=card.id_tag, driver_id=driver_id, point_id=point.id, reservation_id=reservation_id)
        if starts and tag.started_ms is None:
            tag = replace(tag, started_ms=self._clock.now_ms())
        self._keep(actor.id, tag)
        await self._node_actor.flushed()
        return Card(id_tag=tag.id_tag, driver_id=driver_id, parent=parent_of(driver_id), is_app=True, created_ms=0)

    def on_refused(self, station_id: str, id_tag: str) -> None:
        """Delete the tag of a start that the station has refused, because no charge can follow from that start."""
        self._store(station_id, [app_tag for app_tag in self._of(station_id) if app_tag.id_tag != id_tag])

    def on_used(self, station_id: str, point_id: str, id_tag: str | None, transaction_id: str | None) -> None:
        """Bind an app tag to the transaction begun with the tag, so that the tag can't begin another transaction."""
        for tag in self._of(station_id):
            is_it = (tag.id_tag, tag.point_id) == (id_tag, point_id)
            point = self._node_actor.point(point_id) if is_it else None
            session = None if point is None else transaction_of(point, station_id, transaction_id or "")
            if session is not None and session.driver_id == tag.driver_id:
                self._keep(station_id, replace(tag, transaction_id=transaction_id))

    def replace_app_cards(self, reserved_until_ms: int) -> None:
        """Delete the app cards of earlier versions, whose identifiers follow from their drivers' names.

        Each identifier stays valid, as an app tag, for what stations may already have been sent: starts, and
        reservations that begin by ``reserved_until_ms``.
        """
        id_tags = {card.driver_id: card.id_tag for card in self._registry.cards.values() if card.is_app}
        for point_id, (station_id, _) in self._registry.connectors.items():
            if id_tags and (point := self._node_actor.point(point_id)) is not None:
                for tag in _under_way(point, id_tags, reserved_until_ms):
                    self._keep(station_id, tag)
        self._registry.delete_app_cards()

    def _of(self, station_id: str) -> tuple[AppTag, ...]:
        station = self._registry.stations.get(station_id)
        return () if station is None else station.app_tags

    def _keep(self, station_id: str, tag: AppTag) -> None:
        """Store a tag, and delete the tags of the same point for which no more reports can come."""
        others = [app_tag for app_tag in self._of(station_id) if app_tag.reservation_id != tag.reservation_id]
        elsewhere = [other for other in others if other.point_id != tag.point_id]
        here = [other for other in others if other.point_id == tag.point_id and self._is_needed(station_id, other)]
        self._store(station_id, [*elsewhere, *[*here, tag][-_TAGS_MAX:]])

    def _is_needed(self, station_id: str, tag: AppTag) -> bool:
        point = self._node_actor.point(tag.point_id)
        if point is None or tag.reservation_id in point.reservations:
            return point is not None
        if tag.transaction_id is None:
            return tag.started_ms is not None
        session = transaction_of(point, station_id, tag.transaction_id)
        return session is not None and session.is_open

    def _store(self, station_id: str, tags: list[AppTag]) -> None:
        if (station := self._registry.stations.get(station_id)) is not None:
            own = {connector.point_id for connector in station.connectors}
            self._registry.note(replace(station, app_tags=tuple(tag for tag in tags if tag.point_id in own)))


def _under_way(point: Point, id_tags: Mapping[str, str], reserved_until_ms: int) -> Iterator[AppTag]:
    """Yield a tag for each start or reservation that a point's station may have been sent with an old app card.

    ``id_tags`` has the identifiers of the old app cards, by driver.
    """
    for session in (*point.open_sessions.values(), point.ended_session, point.session):
        if session is None or (id_tag := id_tags.get(session.driver_id)) is None:
            continue
        was_refused = session.reason == "station" and (session.ended_ms or 0) - session.started_ms < _RESPONSE_MS
        if (session.station_id is None and not was_refused) or (session.is_open and session.id_tag == id_tag):
            yield AppTag(
                id_tag=id_tag,
                driver_id=session.driver_id,
                point_id=point.id,
                reservation_id=session.reservation_id,
                started_ms=session.started_ms,
                transaction_id=session.transaction_id,
            )
    held = point.first() if point.session is None else None
    if held is not None and held.start_ms <= reserved_until_ms and held.driver_id in id_tags:
        id_tag = id_tags[held.driver_id]
        yield AppTag(id_tag=id_tag, driver_id=held.driver_id, point_id=point.id, reservation_id=held.id)
