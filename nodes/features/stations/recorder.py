"""Decides which of one station's messages and calls become events of its history, and describes events in English."""

from nodes.domain.json_object import Json
from nodes.domain.point import Point
from nodes.domain.stations.history import EventKind, StationEvent
from nodes.domain.stations.station import CardStatus, Registration, canonical_tag
from nodes.features.stations.cards.authorization import Authorization
from nodes.features.stations.connections.message_log import MessageLog
from nodes.features.stations.connectors import Connectors
from nodes.features.stations.history import SKIPPED, StationHistory
from nodes.features.stations.ocpp.connection import Disconnected, NotSent
from nodes.features.stations.ocpp.messages import ACCEPTING, status_in
from nodes.features.stations.ocpp.schemas import CallFailed
from nodes.features.stations.ocpp.secrets import has_secret, is_app_tag, shown_text
from nodes.features.stations.registry import StationRegistry
from nodes.ports import Clock
from nodes.responses.record_json import record_json

_NO_FAILURE = (*ACCEPTING, "", "AcceptedCanceled", "Unlocked", "Unknown", "NoProfiles", "NotFound", "EmptyResultSet")
"""Response statuses that are no failure. The last four say that there was nothing to clear or to report."""
_WITH_CARDS = ("Authorize", "StartTransaction", "TransactionEvent")
_FIRMWARE = ("FirmwareStatusNotification", "SignedFirmwareStatusNotification", "PublishFirmwareStatusNotification")
_CONNECTOR_MAX = 999
_FAULTS_MAX = 100
"""Maximum number of plugs whose fault is remembered, and of entries that are read from one ``NotifyEvent``."""
_TEXT_CHARS = 1_000
_CARD_TEXTS = {
    "unknown": "it is not registered",
    "not-vouched": "it is not registered here, and no partner has vouched for it",
    "blocked": "it is blocked",
    "expired": "it has expired",
    "invalid": "it is marked as invalid",
    "driver-blocked": "its driver is blocked",
    "charging-elsewhere": "it is charging at another point",
    "reserved": "the point is reserved for somebody else",
    "occupied": "another charge is running at the point",
    "out-of-service": "the point is out of service",
    "restricted": "the point is kept for a group that its driver isn't in",
    "no-point": "the connector has no charging point",
    "station-not-accepted": "the station is not accepted",
    "app-tag": "the start by app is over, or was for another point",
    "refused": "the point isn't free for it, or its driver has stopped the start",
}
_TEXTS = {
    "connected": "Connected",
    "connected-after-start": "Connected again after the node's start",
    "disconnected": "Disconnected",
    "refused": "A connection was refused",
    "booted": "Booted",
    "cleared": "The fault is over",
    "unreadable": "A message was refused",
}
_TEXTS_OF_KINDS = {
    EventKind.FAULT: "Fault {}",
    EventKind.SECURITY: "Security event {}",
    EventKind.FIRMWARE: "Firmware {}",
    EventKind.COMMAND: "{} has failed",
    EventKind.MESSAGE: "{} was refused",
}


def event_json(event: StationEvent) -> Json:
    """Return an event as the API shows it."""
    return record_json(event) | {"text": _in_english(event)}


def _in_english(event: StationEvent) -> str:
    if event.code == SKIPPED:
        return f"Too many events of the kind {event.kind} at once: these were only counted"
    if event.kind is EventKind.CARD:
        card = "A card" if event.id_tag is None else f"Card {event.id_tag}"
        return f"{card} was refused: {_CARD_TEXTS.get(event.code, event.code)}"
    is_own_word = event.kind not in _TEXTS_OF_KINDS or event.code in ("cleared", "unreadable")
    text = _TEXTS.get(event.code, event.code) if is_own_word else _TEXTS_OF_KINDS[event.kind].format(event.code)
    return text if event.detail is None else f"{text}: {event.detail}"


class Recorder:
    """Records one station's messages and events. The recorder is the ``_Tap`` of the station's connections."""

    __slots__ = ("_cards", "_clock", "_connectors", "_faults", "_history", "_registry", "messages")

    def __init__(
        self,
        history: StationHistory,
        registry: StationRegistry,
        connectors: Connectors,
        cards: Authorization,
        clock: Clock,
    ) -> None:
        self.messages = MessageLog()
        self._history = history
        self._registry = registry
        self._connectors = connectors
        self._cards = cards
        self._clock = clock
        self._faults: dict[tuple[int, int], str | None] = {}
        """The last reported fault, by connector and plug."""

    def add(self, kind: EventKind, code: str, *details: object, connector: int | None = None) -> None:
        """Add an event, hiding secrets in texts that may come from the station."""
        detail = ", ".join(shown_text(str(detail)[:_TEXT_CHARS]) for detail in details if detail)
        self._history.add(self._connectors.id, kind, shown_text(code[:_TEXT_CHARS]), detail, connector=connector)

    def on_frame(self, data: str | bytes, is_sent: bool) -> None:
        """Add a sent or received message to the station's recorded messages."""
        stations = len(self._registry.stations) + len(self._registry.unknown)
        self.messages.add(self._clock.now_ms(), data, is_sent, stations or 1)

    def on_call_ended(self, action: str, payload: Json, outcome: object) -> None:
        """Record an event with the reason if an outgoing call has failed."""
        match outcome:
            case dict() if status_in(outcome) in _NO_FAILURE:
                return
            case dict():
                why = [status_in(outcome)]
            case CallFailed():
                why = [outcome.code, "" if has_secret(payload) else outcome.description]
            case NotSent():
                why = [str(outcome)]
            case Disconnected():
                why = ["the connection was lost"]
            case _:
                why = ["the station didn't answer"]
        self.add(EventKind.COMMAND, action, *why)

    def on_invalid(self, action: str, payload: object, error: CallFailed) -> None:
        """Record a message that was refused for violating OCPP."""
        self.add(EventKind.MESSAGE, action, error.code, "" if has_secret(payload) else error.description)

    def on_not_accepted(self, action: str, payload: Json) -> None:
        """Record the card of a call that was refused because the station isn't accepted."""
        if action in _WITH_CARDS:
            self._on_card(payload, None)

    def on_answered(self, action: str, payload: Json, response: Json) -> None:
        """Record the events in a valid, answered call."""
        if action in _WITH_CARDS:
            card = response.get("idTagInfo") or response.get("idTokenInfo")
            if card is not None and card["status"] != "Accepted":
                self._on_card(payload, card["status"])
        elif action == "StatusNotification":
            self._on_status(payload)
        elif action == "BootNotification":
            station = self._connectors.record
            told = None if response["status"] == "Accepted" else response["status"]
            self.add(
                EventKind.BOOT, "booted", station.vendor, station.model, station.firmware, payload.get("reason"), told
            )
        elif action == "SecurityEventNotification":
            self.add(EventKind.SECURITY, payload["type"], payload.get("techInfo"))
        elif action in _FIRMWARE:
            self.add(EventKind.FIRMWARE, payload["status"])
        elif action == "NotifyEvent":
            for event_data in payload["eventData"][:_FAULTS_MAX]:
                self._on_monitored(event_data)

    def _on_status(self, payload: Json) -> None:
        """Add a fault when it begins, changes or ends. In OCPP 1.6 any state may have an error code."""
        place = (payload["evseId"], payload["connectorId"]) if "evseId" in payload else (payload["connectorId"], 0)
        fault = None if payload.get("errorCode", "NoError") == "NoError" else payload["errorCode"]
        if fault is None and "Faulted" in (payload.get("status"), payload.get("connectorStatus")):
            fault = "Faulted"
        if fault == self._faults.get(place) or not 0 <= place[0] <= _CONNECTOR_MAX:
            return
        if fault is None:
            del self._faults[place]
            self.add(EventKind.FAULT, "cleared", connector=place[0])
            return
        if place in self._faults or len(self._faults) < _FAULTS_MAX:
            self._faults[place] = fault
        self.add(EventKind.FAULT, fault, payload.get("info"), payload.get("vendorErrorCode"), connector=place[0])

    def _on_monitored(self, event: Json) -> None:
        """Add a fault event for a component's alarm, which OCPP 2.0.1 reports in place of error codes."""
        name = event["variable"]["name"]
        if event["trigger"] != "Alerting" and name not in ("Problem", "Tripped", "Overload"):
            return
        component = f"{event['component']['name']}/{name}"
        evse = event["component"].get("evse", {}).get("id")
        connector = evse if evse is not None and 0 <= evse <= _CONNECTOR_MAX else None
        if event.get("cleared") or event["actualValue"].lower() == "false":
            self.add(EventKind.FAULT, "cleared", component, connector=connector)
        else:
            texts = () if has_secret(event) else (event.get("techCode"), event.get("techInfo"))
            self.add(EventKind.FAULT, component, *texts, connector=connector)

    def _on_card(self, payload: Json, status: str | None) -> None:
        """Add an event for a card that was refused with ``status``.

        None: the station got an error instead of a status.
        """
        token = payload.get("idToken", {})
        id_tag = payload.get("idTag") or token.get("idToken")
        if not id_tag or payload.get("eventType") == "Ended":
            return
        connector = payload.get("connectorId", payload.get("evse", {}).get("id"))
        connector = connector if connector is not None and 0 <= connector <= _CONNECTOR_MAX else None
        is_start = "meterStart" in payload or "eventType" in payload
        why = self._why_refused(id_tag, status, self._connectors.point(connector), is_start=is_start)
        is_hidden = is_app_tag(id_tag) or token.get("type") == "KeyCode" or self._registry.is_erased(id_tag)
        shown = None if is_hidden else canonical_tag(id_tag)
        self._history.add(self._connectors.id, EventKind.CARD, why, connector=connector, id_tag=shown)

    def _why_refused(self, id_tag: str, status: str | None, point: Point | None, *, is_start: bool) -> str:
        """Return why a card was refused, as a key of ``_CARD_TEXTS``.

        OCPP's own statuses don't tell the reason: an occupied point, too, makes a card ``Blocked``.
        """
        if status is None or self._connectors.record.registration is not Registration.ACCEPTED:
            return "station-not-accepted"
        card = self._registry.shown_card(id_tag, self._connectors.id)
        if card is not None and card.status is not CardStatus.ACCEPTED:
            return card.status.lower()
        anywhere = self._cards.check(id_tag, None).status
        if anywhere is CardStatus.BLOCKED:
            return "driver-blocked"
        if anywhere is not CardStatus.ACCEPTED:
            has_partners = any(others.has_partners for others in self._registry.other_cards)
            return "app-tag" if is_app_tag(id_tag) else "not-vouched" if has_partners else "unknown"
        if status == "ConcurrentTx":
            return "charging-elsewhere"
        points = self._connectors.points() if point is None else [point]
        admitted = (
            [candidate.context.tariffs.admits(candidate.id, card.driver_id) for candidate in points] if card else []
        )
        if admitted and not any(admitted):
            return "restricted"
        if point is None:
            return "no-point" if is_start else "refused"
        if point.out_of_service is not None:
            return "out-of-service"
        driver_id = None if card is None else card.driver_id
        if point.session is not None and point.session.driver_id != driver_id:
            return "occupied"
        held = point.first()
        return "reserved" if status == "Blocked" and held is not None and held.driver_id != driver_id else "refused"
