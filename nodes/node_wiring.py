"""Connects the features of a node that need each other, once all of them exist."""

from typing import TYPE_CHECKING

from nodes.billing.partner_items import PartnerItems

if TYPE_CHECKING:
    from nodes.node import Node


def connect_features(node: "Node") -> None:
    """Let stations, sites, blocks and erasures count for the components that were created before them."""
    node.actor.is_offline = node.stations.is_offline
    node.dispatcher.answer_with_power = node.power.answer
    node.dispatcher.check_driver = node.drivers.check_request
    node.stations.registry.is_blocked = node.stations.withdrawals.is_driver_blocked = node.drivers.is_blocked
    node.drivers.observers += (node.eraser.on_notices, node.stations.withdrawals.review)
    node.tariffs.was_erased = node.drivers.erasure_of
    node.event_stream.on_readers = node.watchers.on_readers
    _connect_partners(node)


def _connect_partners(node: "Node") -> None:
    """Let partners count for trips, lists, stations, bills and erasures."""
    partners, registry, billing = node.partners, node.stations.registry, node.billing
    partners.vouching.check_driver = node.drivers.check_driver
    node.trips.coordinator.nodes_of_trip = partners.vouching.nodes_of_trip
    node.trips.coordinator.partners_of = partners.contracts.of
    node.driver_bookings.partners_of = partners.vouching.nodes_with_bookings
    partners.home_cards.cards, partners.home_cards.is_blocked = registry.cards, node.drivers.is_blocked
    registry.guests, registry.on_saved = partners.guest_cards, partners.home_cards.on_saved
    billing.issuer.on_numbered = partners.books.enter
    items = PartnerItems(node.id, partners, node.fan_out, node.config.limits.list_ms // 2)
    billing.at_partners = billing.lists.at_partners = billing.charges.at_partners = items
    node.eraser.erase_contracts = partners.contracts.erase
