"""Tariffs and bills without a node, by the nodes' own rules. Points with only a price per kWh get no bills."""

from collections import Counter
from collections.abc import Callable

from nodes.domain.billing import rules
from nodes.domain.billing.bill import Bill, BillCause, bill_id
from nodes.domain.ids import owner_of
from nodes.domain.point import Point
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.domain.tariffs.catalog import Catalog, GroupVersion, TariffVersion, definition_of
from sim.city.prices import tariffs_in
from sim.records.history import Json


def catalog_of(node_id: str, file: Json, now_ms: int) -> Catalog:
    """Return the tariffs and groups of a node's points file."""

    def first(name: str) -> Json:
        return {"id": f"{node_id}.{name}.v1", "name": name, "version": 1, "created_ms": now_ms}

    catalog = Catalog(
        groups=(GroupVersion(**first(name), drivers=tuple(sorted(ids))) for name, ids in file.get("groups", {}).items())
    )
    for name, tariff in tariffs_in(file).items():
        groups = tuple((group, first(other)["id"]) for group, other in file["tariffs"][name].get("groups", {}).items())
        catalog.add(TariffVersion(**first(name), definition=definition_of(tariff), groups=groups))
    return catalog


class ModelBills:
    """Issues a bill whenever a booking under a tariff ends.

    A closing meter reading replaces the bill, under the same number.
    """

    def __init__(self, on_bill: Callable[[Bill], None]) -> None:
        self._on_bill = on_bill
        self._issued: Counter[str] = Counter()
        """Number of bills issued, by node."""
        self._numbers: dict[str, int] = {}
        """Bill numbers of the sessions not ended by the driver, by session id."""

    def end(self, point: Point, ended: Reservation | Session, tariff_id: str) -> None:
        """Bill an ended session or reservation, if there is anything to pay for."""
        tariff = point.context.tariffs.tariff(tariff_id)
        node_id = owner_of(point.id)
        if isinstance(ended, Session):
            cause = BillCause.SESSION
            bill = rules.session_bill(ended, point, None, tariff)
        elif (unused := rules.cause_of_unused(ended)) is not None:
            cause = unused
            bill = rules.reservation_bill(ended, point, None, tariff)
            if bill.incl_minor <= 0:
                return
        else:
            return
        if (number := self._numbers.get(ended.id)) is None:
            number = self._issued[node_id] = self._issued[node_id] + 1
            if isinstance(ended, Session) and ended.reason != "driver":
                self._numbers[ended.id] = number
        bill.id = bill_id(node_id, number)
        bill.number = number
        bill.cause = cause
        bill.issued_ms = bill.ended_ms
        self._on_bill(bill)
