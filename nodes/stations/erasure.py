"""Removes an erased driver from the station and card data that a node keeps in memory."""

from dataclasses import replace

from nodes.domain.history.erasure import ERASED_CARD, Person
from nodes.domain.stations.history import StationEvent
from nodes.domain.stations.station import PendingTransaction, UnassignedReport, canonical_tag
from nodes.stations.gateway import StationGateway


def erase_at_stations(gateway: StationGateway, person: Person) -> None:
    """Forget the person's cards, and what stations have reported with those cards.

    Changed stations are stored again.
    """

    def pending(each: PendingTransaction) -> PendingTransaction:
        driver_id = person.driver(each.refused_driver, is_early=each.began_ms < person.until_ms)
        if canonical_tag(each.id_tag or "") not in person.cards and driver_id == each.refused_driver:
            return each
        return replace(each, id_tag=ERASED_CARD, refused_driver=driver_id, signed=())

    def unassigned(each: UnassignedReport) -> UnassignedReport:
        is_theirs = each.id_tag in person.cards or each.bill_id in person.bookings
        return replace(each, id_tag=person.card(each.id_tag)) if is_theirs and each.id_tag else each

    def event(each: StationEvent) -> StationEvent:
        id_tag = None if each.id_tag in person.cards else each.id_tag
        return replace(each, id_tag=id_tag, detail=each.detail and person.text(each.detail))

    registry = gateway.registry
    registry.erase(person)
    for station in list(registry.stations.values()):
        tags = (each for each in station.app_tags if each.reservation_id not in person.bookings)
        kept = tuple(map(pending, station.pending)), tuple(map(unassigned, station.unassigned)), tuple(tags)
        registry.note(replace(station, pending=kept[0], unassigned=kept[1], app_tags=kept[2]))
    gateway.history.rewrite(event)
    for actor in gateway.actors.values():
        actor.recorder.messages.clear()  # signed values in them hold cards in any encoding
        for word in person.words:
            actor.warnings.withdraw(word)
