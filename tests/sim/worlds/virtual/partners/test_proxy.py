"""The proxy of a company that lies or was restored: what a home gets in place of the true replies."""

from dataclasses import replace
from typing import Any

import orjson
import pytest

from nodes.domain.billing.bill import Bill, BillKind, BillPeriod, Place
from nodes.features.partners.messages import PAGE, Entry, Sync
from nodes.requests.actions import AskPartner, ReadConfirmedPosition
from nodes.requests.request import Request
from nodes.responses.problems import STALE_EPOCH, is_problem
from nodes.responses.response import Response
from sim.engine.randomness import Randomness
from sim.scenario.partners import Company
from sim.worlds.virtual.partners.proxy import Proxy

SYNC = Request("b1", AskPartner("Sync", {}))


def proxy_of(**keys: Any) -> Proxy:
    brisa = Company(name="Brisa", nodes=["b1", "b2"], **keys)
    return Proxy({"a": Company(name="Aurora", nodes=["a"]), "b1": brisa, "b2": brisa}, Randomness(1), lambda: 0)


def bill(number: int) -> Bill:
    start_s = 1_780_000_000 + 3_600 * number
    return Bill(
        id=f"b1.b{number}",
        number=number,
        session_id=f"b1.pier.s{number}",
        point_id="b1.pier",
        site_id=None,
        driver_id=f"C{'A' * 19}@a",
        tariff_id=None,
        price_per_kwh_minor=50,
        time_zone=None,
        currency="EUR",
        started_ms=1000 * start_s,
        ended_ms=1000 * (start_s + 600),
        issued_ms=1000 * (start_s + 600),
        energy_wh=2_000,
        incl_minor=100,
        periods=(BillPeriod(start_s, 600, "charging", 2_000),),
        place=Place("Pier", None, None, None, None, 22_000, None),
    )


def credit(number: int, of: int) -> Bill:
    negated = replace(bill(of), kind=BillKind.CREDIT, credits=f"b1.b{of}", energy_wh=-2_000, incl_minor=-100)
    return replace(negated, id=f"b1.b{number}", number=number)


def reply_with(*bills: Bill) -> Response:
    entries = [Entry(sequence=sent.number, month="2026-06", bill=sent) for sent in bills]
    sync = Sync(
        stamp=(1, 1), terms=None, sent_key="", sent_month="2026-06", received=0, received_key="", entries=entries
    )
    return Response(200, sync.model_dump_json().encode())


def shown(proxy: Proxy, *bills: Bill) -> list[Entry]:
    return Sync.model_validate_json(proxy.reply("b1", "a", SYNC, reply_with(*bills)).body).entries


@pytest.mark.parametrize("lie", ["inflates", "invents", "repeats", "reprices"])
def test_a_lie_hits_some_bills_and_is_the_same_in_any_reply(lie: str) -> None:
    bills = [bill(number) for number in range(1, PAGE + 1)]
    singly = [shown(proxy_of(lies=[lie]), true) for true in bills]
    untouched = [
        true for true, entries in zip(bills, singly, strict=True) if [entry.bill for entry in entries] == [true]
    ]
    assert 0 < len(untouched) < len(bills)
    together = shown(proxy_of(lies=[lie]), *bills)
    assert together == [entry for entries in singly for entry in entries][: len(together)]
    assert together[-1].bill.number == together[-1].sequence, "a page ends with a true entry's place"


@pytest.mark.parametrize("lie", ["inflates", "reprices"])
def test_a_false_bill_has_another_total_even_under_a_minimum_price(lie: str) -> None:
    """The audit tells a false bill by its total, and would blame the home that disputes the bill."""
    elements = [{"price_components": [{"type": "ENERGY", "price": 0.5, "step_size": 1}]}]
    tariff = {"currency": "EUR", "tax_included": "N/A", "elements": elements, "min_price": {"before_taxes": 9_000}}
    proxy = proxy_of(lies=[lie])
    for number in range(1, 30):
        true = reply_with(replace(bill(number), tariff_id="b1.public.v1", incl_minor=900_000))
        body = orjson.dumps(true.json() | {"tariffs": {"b1.public.v1": tariff}})
        proxy.reply("b1", "a", SYNC, Response(200, body))
    totals = {(told.incl_minor, told.currency) for told in proxy.untrue_bills.values()}
    assert totals
    assert (900_000, "EUR") not in totals


def test_the_credit_of_a_changed_bill_cancels_it_as_it_was_shown() -> None:
    proxy = proxy_of(lies=["inflates", "reprices"])
    for number in range(1, 11):
        changed, cancelling = (entry.bill for entry in shown(proxy, bill(number), credit(100 + number, of=number)))
        assert (cancelling.incl_minor, cancelling.currency) == (-changed.incl_minor, changed.currency)
    assert proxy.untrue_bills


def test_padding_goes_beyond_the_bounds_once() -> None:
    proxy = proxy_of(lies=["pads"])
    with pytest.raises(ValueError, match="expected a bill for a contract"):
        shown(proxy, bill(1))
    assert len(shown(proxy, *map(bill, range(1, 11)))) == 10


def test_only_other_companies_get_false_replies() -> None:
    proxy = proxy_of(lies=["epochs", "history"])
    attested = Request("b1", ReadConfirmedPosition("a"))
    true = reply_with()
    assert proxy.reply("b1", "a", attested, true).json()["ver"] == 1_000_000
    assert 0 < sum(is_problem(proxy.reply("b1", "a", SYNC, true), STALE_EPOCH) for _ in range(30)) < 30
    assert proxy.reply("b1", "b2", attested, true) is true
    assert proxy.reply("a", "b1", attested, true) is true


def test_a_restored_feed_goes_back_and_uses_ids_again() -> None:
    proxy = proxy_of(restored_after_bills=4)
    entries = shown(proxy, *map(bill, range(1, 7)), credit(7, of=5))
    assert [entry.sequence for entry in entries] == [1, 2, 3, 4, 1, 2, 3, 4, 5]
    assert [entry.bill.number for entry in entries] == [1, 2, 3, 4, 1, 2, 3, 4, 7]
    reused = entries[6].bill
    assert (reused.session_id, entries[-1].bill.credits) == (bill(5).session_id, reused.id)
    asked = Request("b1", AskPartner("Sync", {"received": 3, "received_key": f"{reused.id} {reused.issued_ms}"}))
    assert proxy.request(asked).action == AskPartner(
        "Sync", {"received": 5, "received_key": f"b1.b5 {bill(5).issued_ms}"}
    )
