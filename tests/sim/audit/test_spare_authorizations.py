"""An invented bill passes P14 only if its home has given an authorization for every bill that the home owes."""

from types import SimpleNamespace as Record

import pytest

from sim.audit.billing.bill_rows import AuthorizationRow, Books, PartnerBillRow
from sim.audit.partners.p14_lies import check_untrue_copies

CONTRACT = "C@home"
POINT = "owner.p"
DOCUMENT = '{"energy_wh": 1000, "started_ms": 0, "place": {"station_id": null}}'


def owed(name, spent, dispute=None):
    return PartnerBillRow(
        name, "owner", True, 1, "2026-05", name, CONTRACT, POINT, None, "EUR", 100, False, dispute, name, DOCUMENT
    )._replace(spent=f"{spent} charge")


def reservation(name, status="CANCELED", driver_id="ana", point_id=POINT):
    return Record(id=name, status=status, driver_id=driver_id, point_id=point_id)


CASES = {
    "no other bill": ([], [], True),
    "an accepted bill": ([owed("b1", "r1")], [], False),
    "a disputed bill": ([owed("b1", "r1", "its price is wrong")], [], False),
    "a bill on a deleted authorization": ([owed("b1", "r2")], [reservation("r2")], True),
    "two bills on a deleted authorization": ([owed("b1", "r2"), owed("b2", "r2")], [reservation("r2")], False),
    "a cancellation that has left the authorization": ([owed("b1", "r1")], [reservation("r1")], False),
    "a cancellation without a bill": ([owed("b1", "r1")], [reservation("r2")], False),
    "no cancellation": ([owed("b1", "r2")], [reservation("r2", status="RESERVED")], False),
    "another driver's cancellation": ([owed("b1", "r2")], [reservation("r2", driver_id="rui")], False),
    "a cancellation at another point": ([owed("b1", "r2")], [reservation("r2", point_id="owner.q")], False),
}


@pytest.mark.parametrize(("others", "reservations", "passes"), CASES.values(), ids=CASES)
def test_an_invented_bill_needs_an_authorization_of_its_own(others, reservations, passes):
    assert findings_about(others, reservations) == ([] if passes else ["untrue-bill-owed"])


@pytest.mark.parametrize(
    ("moves", "passes"),
    [([("r1", "info")] * 2, True), ([("r1", "info"), ("r1", "fail"), ("r1", "ok"), ("another", "info")], False)],
)
def test_each_undecided_move_of_the_driver_explains_one_deleted_authorization(moves, passes):
    operations = [Record(f="move", asked={"id": name}, outcome=outcome) for name, outcome in moves]
    found = findings_about([owed("b1", "first"), owed("b2", "second")], [reservation("r1", "FULFILLED")], operations)
    assert found == ([] if passes else ["untrue-bill-owed"])


def findings_about(others, reservations, operations=()):
    invented = owed("invented", "r1")
    books = Books({}, [], [], {}, [*others, invented], [AuthorizationRow("r1", CONTRACT, POINT, 0)])
    run = Record(raw_books={"home": books}, reservations={row.id: row for row in reservations})
    run.history = Record(operations=operations)
    found = []
    findings = Record(checked=0, violated=lambda check, *_, **__: found.append(check))
    check_untrue_copies(run, Record(revealed={CONTRACT: "ana"}.get), {invented: None}, findings)
    return found
