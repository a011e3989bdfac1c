"""Removes an erased driver from the station and card data that a node keeps in memory."""

from dataclasses import replace

from nodes.domain.history.erasure import ERASED_CARD, Person
from nodes.domain.stations.history import StationEvent
from nodes.domain.stations.station import PendingTransaction, UnassignedReport, canonical_tag
from nodes.features.stations.gateway import StationGateway


def erase_at_stations(gateway: StationGateway, person: Person) -> None:
    """Forget the person's cards, and what stations have reported with those cards.

    Changed stations are stored again.
    """

    def pending(transaction: PendingTransaction) -> PendingTransaction:
        driver_id = person.driver(transaction.refused_driver, is_early=transaction.began_ms < person.until_ms)
        if canonical_tag(transaction.id_tag or "") not in person.cards and driver_id == transaction.refused_driver:
            return transaction
        return replace(transaction, id_tag=ERASED_CARD, refused_driver=driver_id, signed=())

    def unassigned(report: UnassignedReport) -> UnassignedReport:
        is_theirs = report.id_tag in person.cards or report.bill_id in person.bookings
        return replace(report, id_tag=person.card(report.id_tag)) if is_theirs and report.id_tag else report

    def event(station_event: StationEvent) -> StationEvent:
        id_tag = None if station_event.id_tag in person.cards else station_event.id_tag
        return replace(station_event, id_tag=id_tag, detail=station_event.detail and person.text(station_event.detail))

    registry = gateway.registry
    registry.erase(person)
    for station in list(registry.stations.values()):
        tags = (app_tag for app_tag in station.app_tags if app_tag.reservation_id not in person.bookings)
        kept = tuple(map(pending, station.pending)), tuple(map(unassigned, station.unassigned)), tuple(tags)
        registry.note(replace(station, pending=kept[0], unassigned=kept[1], app_tags=kept[2]))
    gateway.history.rewrite(event)
    for actor in gateway.actors.values():
        actor.recorder.messages.clear()  # signed values in them hold cards in any encoding
        for word in person.words:
            actor.warnings.withdraw(word)
