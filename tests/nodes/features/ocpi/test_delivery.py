"""When a pull of tokens ends, when a CDR is set aside, and when a tariff is deleted."""

import asyncio

import pytest

from nodes.features.ocpi import outbox
from nodes.ports import WebResponse
from tests.nodes.features.ocpi.party import envelope
from tests.nodes.features.ocpi.quay import at_quay
from tests.nodes.features.ocpi.steps import with_card
from tests.nodes.features.stations.virtual_site import POINT


async def pulled(quay, *pages):
    """Let north answer the next pull with the pages. Returns the number of requests, and the problems afterwards."""
    remaining = list(pages)
    quay.north.intercept = lambda asked: asked.method == "GET" and remaining and remaining.pop(0)
    quay.north.pulls.clear()
    await asyncio.sleep(901)
    return len(quay.north.pulls), str((await quay.state_of(quay.north))["problems"])


def page(quay, *uids, cursor=None, total=""):
    link = f'</tokens?cursor={cursor}>; rel="next"' if cursor else ""
    return envelope([quay.north.token(uid) for uid in uids])._replace(link=link, total_count=total)


@at_quay
async def test_a_list_with_links_ends_with_the_first_page_that_has_none(quay):
    pages = page(quay, "A", cursor=1), page(quay, cursor=2), page(quay, "B", total="2")
    assert await pulled(quay, *pages) == (3, "{}")


@at_quay
async def test_a_list_whose_links_name_another_origin_goes_on_by_offset(quay):
    await quay.push(quay.north, quay.north.token("CARD"))
    first = page(quay, "A")._replace(link='<https://inner.example/tokens?cursor=1>; rel="next"')
    assert await pulled(quay, first, envelope([quay.north.token("CARD", valid=False)])) == (2, "{}")
    assert "offset" in str(quay.north.pulls[-1])
    ((_, token),) = await quay.node.ocpi.tokens.claims("CARD")
    assert not token.valid


@at_quay
async def test_a_list_without_links_ends_with_an_empty_page(quay):
    assert await pulled(quay, page(quay, "A"), page(quay)) == (2, "{}")


@at_quay
async def test_a_list_that_breaks_off_is_a_problem_even_without_a_usable_token(quay):
    foreign = envelope([quay.south.token("A")])
    _, problems = await pulled(quay, foreign, WebResponse(404))
    assert "its list can't be read" in problems


@at_quay
async def test_no_list_is_pulled_from_a_party_whose_drivers_are_not_accepted(quay):
    await quay.connect(quay.north, accept_drivers=False)
    assert await pulled(quay) == (0, "{}")


@at_quay
async def test_a_page_from_before_a_new_registration_does_not_end_the_pull_of_the_whole_list(quay):
    north = quay.north
    north.takes_s = 5
    north.pulls.clear()
    while not north.pulls:
        await asyncio.sleep(1)
    north.takes_s = 0
    await quay.connect(north)
    await asyncio.sleep(10)
    assert ["date_from" in pull for pull in north.pulls] == [True, False]


@pytest.mark.parametrize(("status", "set_aside_max", "set_aside"), [(500, 1, 1), (429, 1, 0), (500, 0, 0)])
@at_quay
async def test_a_cdr_is_set_aside_at_once_only_if_the_fault_may_be_its_own(
    quay, monkeypatch, status, set_aside_max, set_aside
):
    monkeypatch.setattr(outbox, "_SET_ASIDE_MAX", set_aside_max)
    quay.north.failures["cdrs"] = WebResponse(status)
    await quay.charge(await with_card(quay), "CARD")
    while "cdrs" not in quay.north.called:
        await asyncio.sleep(0.5)
    assert len(quay.node.ocpi.parties.by_name["north"].set_aside) == set_aside


@pytest.mark.parametrize(("status", "times"), [(500, 1), (400, 0)])
@at_quay
async def test_a_failing_cdr_is_given_up_once_and_a_refused_cdr_never(quay, status, times):
    quay.north.failures["cdrs"] = WebResponse(status)
    await quay.charge(await with_card(quay), "CARD")
    bills = await asyncio.gather(*(quay.node.ocpi.give_up_cdr("server1.b1") for _ in range(2)))
    assert sum(bill is not None for bill in bills) == times


@at_quay
async def test_delivered_sessions_and_cdrs_leave_nothing_to_send(quay):
    await quay.charge(await with_card(quay), "CARD")
    await asyncio.sleep(60)
    assert (len(quay.north.cdrs), (await quay.state_of(quay.north))["problems"]) == (1, {})
    quay.north.called.clear()
    await quay.restart()
    await asyncio.sleep(60)
    assert {"sessions", "cdrs"}.isdisjoint(quay.north.called)


@at_quay
async def test_only_a_page_of_a_list_may_be_large(quay):
    await (await quay.box()).authorize("CARD")
    limits = {
        (asked.method, asked.url.split("/")[3].partition("?")[0]): asked.bytes_max for asked in quay.north.requests
    }
    assert limits["GET", "versions"] == limits["POST", "tokens"] < limits["GET", "tokens"]


@at_quay
async def test_a_credit_waits_for_the_cdr_that_it_credits(quay):
    north = quay.north
    north.intercept = lambda asked: b'"id":"B1-' in (asked.body or b"") and WebResponse(500)
    await quay.charge(await with_card(quay), "CARD")
    await quay.do("POST", "/v1/bills/server1.b1/corrections", {"reason": "wrong meter", "energy_wh": 1_000}, 201)
    await asyncio.sleep(120)
    assert [bool(cdr.get("credit")) for cdr in north.cdrs] == [False]


async def change_price(quay):
    await quay.do("PATCH", f"/v1/points/{POINT}", {"price_per_kwh_minor": 55})
    await asyncio.sleep(120)


@pytest.mark.parametrize("failure", [WebResponse(500), envelope(code=2001)])
@at_quay
async def test_an_old_tariff_stays_while_the_party_lacks_the_new_location(quay, failure):
    await asyncio.sleep(5)
    quay.north.failures["locations"] = failure
    await change_price(quay)
    assert len(quay.north.objects["tariffs"]) == 2


@pytest.mark.parametrize("failure", [WebResponse(404), envelope(code=2001)])
@at_quay
async def test_a_tariff_that_is_gone_or_kept_is_deleted_only_once(quay, failure):
    await asyncio.sleep(5)
    quay.north.intercept = lambda asked: asked.method == "DELETE" and failure
    await change_price(quay)
    assert [asked.method for asked in quay.north.requests].count("DELETE") == 1
    assert (await quay.state_of(quay.north))["problems"] == {}
