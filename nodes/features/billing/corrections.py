"""An operator's changes to bills: corrections, refunds and assignments of energy.

A change issues a new bill, and a credit for the replaced bill. No idempotency key is needed: a bill is replaced once,
and a report is assigned once. A repetition of the successful request gets the same response again, and any other
request gets a conflict.
"""

from dataclasses import dataclass

import orjson

from nodes.actors.node_actor import NodeActor
from nodes.domain.amounts import energy_limit_wh
from nodes.domain.billing import rules
from nodes.domain.billing.bill import Bill, BillCause, BillKind, BillQuery, Correction, Corrections, number_of
from nodes.domain.stations.station import Station, UnassignedReport
from nodes.features.billing.issuer import BillIssuer, FindTariff
from nodes.features.billing.lists import bill_json
from nodes.features.stations.gateway import StationGateway
from nodes.features.tariffs.catalog import offer_at
from nodes.ports import Store
from nodes.responses.problem_types import PROBLEM_TYPES
from nodes.responses.problems import INVALID_REQUEST, UNKNOWN_STATION, problem
from nodes.responses.response import Response

UNKNOWN_BILL = PROBLEM_TYPES["unknown-bill"]
_REPLACED = PROBLEM_TYPES["bill-replaced"]
_NOT_ASSIGNABLE = PROBLEM_TYPES["not-assignable"]
_UNTIMED_MS = 8 * 3_600_000
"""Assumed duration of a charge of which only the stop is known: a night."""


@dataclass(frozen=True, slots=True)
class Assignment:
    """An operator's choice of the payer for an unassigned report: a driver, or the payer of a session.

    ``point_id`` and ``energy_wh`` override the report's values.
    """

    reason: str
    driver_id: str | None = None
    session_id: str | None = None
    point_id: str | None = None
    energy_wh: int | None = None


class BillOperator:
    """Answers operators' requests to correct bills and to assign reports. ``by`` is the operator's name."""

    def __init__(
        self, issuer: BillIssuer, node_actor: NodeActor, store: Store, stations: StationGateway, find_tariff: FindTariff
    ) -> None:
        self._issuer = issuer
        self._node_actor = node_actor
        self._stations = stations
        self._store = store
        self._find_tariff = find_tariff

    async def correct(self, bill_id: str, correction: Correction, by: str, *, is_preview: bool = False) -> Response:
        """Credit a bill and issue the corrected bill. Raises ``RequestError`` or ``StoreError``."""
        with self._node_actor.count_request():
            async with self._issuer.lock:
                response = await self._correct(bill_id, correction, by, is_preview)
            await self._node_actor.flushed()
        return response

    async def assign(
        self, station_id: str, number: int, assignment: Assignment, by: str, *, is_preview: bool = False
    ) -> Response:
        """Bill a station's unassigned report. Raises ``RequestError`` or ``StoreError``."""
        with self._node_actor.count_request():
            async with self._issuer.lock:
                response = await self._assign(station_id, number, assignment, by, is_preview)
            await self._node_actor.flushed()
        return response

    async def _correct(self, bill_id: str, correction: Correction, by: str, is_preview: bool) -> Response:
        found = await self._issuer.find(BillQuery(number=number_of(bill_id)))
        if found is None or found[0].id != bill_id:
            return problem(UNKNOWN_BILL, f"there is no bill {bill_id}")
        former, replaced_by = found
        if former.kind is BillKind.CREDIT:
            return _invalid("id", f"{bill_id} is the credit of {former.credits}; correct the bill that follows it")
        of_payer = await self._corrections_for(correction.driver_id or former.driver_id, former)
        corrections = correction.added_to(former.corrections or rules.NONE, of_payer)
        if replaced_by is not None:
            later = await self._bill(number_of(replaced_by))
            if (later.issued_by, later.reason, later.corrections or rules.NONE) == (by, correction.reason, corrections):
                return _preview(later, former) if is_preview else await self._repeated(later)
            detail = f"{bill_id} was replaced by {replaced_by}; look at that one, and correct it if need be"
            return problem(_REPLACED, detail, replaced_by=replaced_by)
        unrefunded_minor = sum(line.incl_minor for line in former.lines if line.kind != rules.REFUND)
        if correction.refund_minor and (corrections.is_free or corrections.refund_minor > unrefunded_minor):
            return _invalid("refund_minor", "it is more than the bill's total")
        if correction.energy_wh is not None and former.session_id is None and former.reservation_id is not None:
            return _invalid("energy_wh", "the bill is of a reservation without a charge")
        draft = await self._issuer.draft_again(former, corrections)
        if correction.revokes_refunds and not rules.differs(draft, former):
            return _invalid(
                "revokes_refunds", "the bill's driver has no refund; a refund stays with the driver who got it"
            )
        if not rules.differs(draft, former):
            return _invalid("id", "the bill would stay as it is; give another energy or driver, or a refund")
        if is_preview:
            return _preview(draft, former)
        is_refund = correction.energy_wh is None and correction.driver_id is None and not correction.revokes_refunds
        cause = BillCause.REFUND if is_refund else BillCause.CORRECTION
        return _issued(*self._issuer.issue(draft, cause, former, by, correction.reason))

    async def _corrections_for(self, driver_id: str, bill: Bill) -> Corrections | None:
        """Return the corrections of a charge's last bill to a driver, searching back from ``bill``.

        Drivers are compared by the names on the bills, so an erased driver's refunds stay with the pseudonym.
        """
        while bill.driver_id != driver_id:
            if bill.replaces is None:
                return None
            bill = await self._bill(number_of(bill.replaces))
        return bill.corrections

    async def _assign(
        self, station_id: str, number: int, assignment: Assignment, by: str, is_preview: bool
    ) -> Response:
        station = self._stations.registry.stations.get(station_id)
        if station is None:
            return problem(UNKNOWN_STATION, f"there is no station {station_id}")
        report = next(
            (unassigned_report for unassigned_report in station.unassigned if unassigned_report.number == number), None
        )
        if report is None:
            return problem(_NOT_ASSIGNABLE, f"{station_id} has no report {number}: it was billed or dismissed")
        if report.bill_id is not None:
            bill = await self._bill(number_of(report.bill_id))
            former = None if bill.replaces is None else await self._bill(number_of(bill.replaces))
            if _is_repeated(assignment, by, report, bill, former):
                return _preview(bill, former) if is_preview else await self._repeated(bill)
            detail = f"the report is billed already, by {bill.id}; correct that bill if it is wrong"
            return problem(_NOT_ASSIGNABLE, detail, bill_id=bill.id)
        if any(
            transaction.id == report.transaction_id and transaction.ended_ms is None for transaction in station.pending
        ):
            return problem(_NOT_ASSIGNABLE, "its transaction is still running, and may get a bill of its own")
        drafted = await self._draft(station, report, assignment)
        if isinstance(drafted, Response):
            return drafted
        if is_preview:
            return _preview(drafted[1], drafted[0])
        now = self._stations.registry.stations.get(station_id)
        if now is None or report not in now.unassigned:
            return problem(_NOT_ASSIGNABLE, "the station has just reported more; look at the report again")
        credit, bill = self._issuer.issue(drafted[1], BillCause.ASSIGNMENT, drafted[0], by, assignment.reason)
        self._stations.actor(station_id).transactions.unassigned.mark_assigned(report, bill.id)  # in its transaction
        return _issued(credit, bill)

    async def _draft(
        self, station: Station, report: UnassignedReport, assignment: Assignment
    ) -> tuple[Bill | None, Bill] | Response:
        """Return the bill replaced by an assignment and the draft of the new bill, or else the problem."""
        energy_wh = assignment.energy_wh or report.energy_wh
        if energy_wh is None:
            return _invalid("energy_wh", "the report doesn't show how much was charged; give the energy")
        if assignment.session_id is not None:
            found = await self._issuer.find(BillQuery(session_id=assignment.session_id, is_current=True))
            if found is None:
                advice = "assign it when the charge is billed, or to the driver"
                return problem(_NOT_ASSIGNABLE, f"{assignment.session_id} has no bill here; {advice}")
            former = found[0]
            if former.place.station_id != station.id and all(c.point_id != former.point_id for c in station.connectors):
                return _invalid("session_id", f"it is no charge at {station.id}")
            return former, await self._issuer.draft_again(former, (former.corrections or Corrections()).more(energy_wh))
        only = station.connectors[0].point_id if len(station.connectors) == 1 else None
        point_id = assignment.point_id or (only if report.connector is None else station.point_of(report.connector))
        point = None if point_id is None else self._node_actor.point(point_id)
        if point is None:
            return _invalid("point_id", "give the point of this node whose price applies")
        assert assignment.driver_id is not None
        offer = await offer_at(self._node_actor, self._store, point, assignment.driver_id, report.first_ms)
        tariff = None if offer.tariff_id is None else await self._find_tariff(offer.tariff_id)
        draft = rules.assigned_bill(report, station.id, assignment.driver_id, point, self._issuer.site_id(point), offer)
        card = self._stations.registry.cards.get(report.id_tag or "")
        if card is None or card.driver_id != assignment.driver_id:
            draft.id_tag = None  # a card's id is a credential, and the payer can read the bill
        return None, rules.energy_bill(draft, tariff, Corrections(assigned_wh=energy_wh))

    async def _repeated(self, bill: Bill) -> Response:
        return _issued(None if bill.replaces is None else await self._bill(bill.number - 1), bill)

    async def _bill(self, number: int) -> Bill:
        found = await self._issuer.find(BillQuery(number=number))
        assert found is not None
        return found[0]


def _is_repeated(asked: Assignment, by: str, report: UnassignedReport, bill: Bill, former: Bill | None) -> bool:
    """Whether an assignment repeats the request behind ``bill`` in payer, point, energy, operator and reason."""
    assigned_wh = (bill.corrections or rules.NONE).assigned_wh
    if former is not None:
        assigned_wh -= (former.corrections or rules.NONE).assigned_wh
    is_same_payer = asked.session_id == bill.session_id and asked.driver_id in (None, bill.driver_id)
    is_same_point = asked.session_id is not None or asked.point_id in (None, bill.point_id)
    said = asked.energy_wh or report.energy_wh, by, asked.reason
    return is_same_payer and is_same_point and said == (assigned_wh, bill.issued_by, bill.reason)


def _preview(draft: Bill, former: Bill | None) -> Response:
    most_wh = energy_limit_wh(draft.place.max_power_w, (draft.ended_ms - draft.started_ms) or _UNTIMED_MS)
    is_too_much = draft.energy_wh > max(most_wh, 0 if former is None else former.energy_wh)
    shown = {name: getattr(draft, name) for name in ("driver_id", "energy_wh", "incl_minor", "currency")}
    return Response(200, orjson.dumps(shown | {"most_wh": most_wh if is_too_much else None}))


def _issued(credit: Bill | None, bill: Bill) -> Response:
    body = {"credit": None if credit is None else bill_json(credit), "bill": bill_json(bill)}
    return Response(201, orjson.dumps(body), location=f"/v1/bills/{bill.id}")


def _invalid(field: str, message: str) -> Response:
    errors = [{"field": field, "message": message}]
    return problem(INVALID_REQUEST, message if field == "id" else f"{field}: {message}", errors=errors)
