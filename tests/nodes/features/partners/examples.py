"""Example contracts, authorizations, bills and messages of partners."""

from dataclasses import replace

from nodes.cluster.foreign_nodes import ForeignNodes
from nodes.domain.billing.bill import Bill, BillKind, Place
from nodes.domain.partners.contract import Authorization, PublishedPoint, contract_id
from nodes.features.partners.messages import Sync

HOME = "home2"
OWNER = "owner"
THIRD = "third"
POINT = "owner.p"
CONTRACT = contract_id(b"twelve bytes", HOME)
HOUR_MS = 3_600_000
NOW_MS = 1_000_000_000_000
MONTH = "2001-09"
START_MS = NOW_MS - HOUR_MS
PLACE = Place("Hall", None, None, None, None, 22_000, None)
BOOKED = Authorization(
    id=f"{POINT}.r1-1",
    contract_id=CONTRACT,
    point_id=POINT,
    from_ms=START_MS,
    until_ms=NOW_MS,
    currency="BRL",
    price_per_kwh_minor=50,
)
PUBLISHED = PublishedPoint(max_power_w=22_000, currency="BRL", price_per_kwh_minor=50, tariff_id=None)


def bill_of(number=1, **changes):
    """Return a bill of the owner for the last hour: 10 kWh at 0.50."""
    bill = Bill(
        id=f"{OWNER}.b{number}",
        number=number,
        session_id=f"{POINT}.s1-{number}",
        point_id=POINT,
        site_id=None,
        driver_id=CONTRACT,
        tariff_id=None,
        price_per_kwh_minor=50,
        time_zone=None,
        currency="BRL",
        started_ms=START_MS,
        ended_ms=NOW_MS,
        issued_ms=NOW_MS + number,
        energy_wh=10_000,
        incl_minor=500,
        place=PLACE,
    )
    return replace(bill, **changes)


def credit_of(bill, number):
    changes = {"kind": BillKind.CREDIT, "credits": bill.id, "incl_minor": -bill.incl_minor}
    return bill_of(number, session_id=bill.session_id, **changes)


def sync_of(**changes):
    members = {"stamp": (1, 1), "terms": None, "sent_key": "", "sent_month": MONTH, "received": 0, "received_key": ""}
    return Sync(**members | changes)


def foreign_nodes_of(*limits, partners=()):
    """Return the foreign nodes of node ``a``. Each limit is a key's nodes as letters, or None."""
    return ForeignNodes("a", lambda: [nodes and frozenset(nodes) for nodes in limits], lambda peer: peer in partners)
