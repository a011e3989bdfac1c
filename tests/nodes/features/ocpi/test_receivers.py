"""Providers that share a platform, whole lists of tokens, and the history of a card's consent."""

import asyncio

import pytest

from nodes.domain.ocpi import Consent, PushedToken
from nodes.features.ocpi import outbox
from nodes.features.ocpi.consent_history import consent_at
from nodes.features.ocpi.messages import Token
from nodes.ports import WebResponse
from tests.nodes.features.ocpi.party import Platform, envelope
from tests.nodes.features.ocpi.quay import QUAY, at_quay
from tests.nodes.features.ocpi.steps import DOWN, LATER, hold, is_accepted, report_offline_charge

pytestmark = pytest.mark.slow


def is_for_twin(asked):
    return asked.headers.get("OCPI-to-party-id") == "TWO"


async def with_failing_twin(quay, failure):
    """Give north a second provider, for which every call fails."""
    quay.north.other_providers = ["DE-TWO"]
    await quay.connect(quay.north)
    quay.north.intercept = lambda asked: is_for_twin(asked) and failure


@at_quay
async def test_a_failing_provider_delays_no_location_of_another(quay):
    await with_failing_twin(quay, WebResponse(500))
    for city in ("Gouda", "Delft", "Breda"):
        await quay.do("PUT", "/v1/locations/quay", QUAY | {"city": city})
        await asyncio.sleep(1)
        assert quay.north.objects["locations"]["quay"]["city"] == city
        await asyncio.sleep(40)


@pytest.mark.parametrize("failure", [WebResponse(500), DOWN])
@at_quay
async def test_failing_cdrs_hold_up_no_other_provider_and_can_be_given_up(quay, monkeypatch, failure):
    monkeypatch.setattr(outbox, "_SET_ASIDE_MAX", 1)
    north = quay.north
    await with_failing_twin(quay, failure)
    await quay.push(north, north.token("GONE", owner="DE-TWO"))
    await quay.push(north, north.token("CARD"))
    box = await quay.box()
    for number, tag in enumerate(("GONE", "GONE", "GONE", "CARD")):
        await quay.charge(box, tag, 2_000 * number)
    await asyncio.sleep(30)
    assert [cdr["cdr_token"]["uid"] for cdr in north.cdrs] == ["CARD"]
    assert [session["status"] for session in north.sessions] == ["COMPLETED"]

    bill_id = quay.node.ocpi.parties.by_name["north"].set_aside[0]
    await quay.do("DELETE", f"/v1/statements/disputes/{bill_id}")
    assert (await quay.http("DELETE", f"/v1/statements/disputes/{bill_id}")).status >= 400
    await quay.restart()
    north.intercept = lambda _asked: None
    await asyncio.sleep(60)
    assert (len(north.cdrs), (await quay.state_of(north))["unconfirmed_cdrs"]) == (3, 0)


@at_quay
async def test_a_provider_that_has_left_its_platform_is_sent_nothing_again(quay):
    north = quay.north
    north.failures |= {"locations": DOWN, "tariffs": DOWN}
    await with_failing_twin(quay, DOWN)
    assert any(map(is_for_twin, north.requests))
    north.other_providers = []
    await quay.connect(north)
    north.requests.clear()
    await asyncio.sleep(40)
    assert [asked.url for asked in north.requests if is_for_twin(asked)] == []


@at_quay
async def test_a_hubs_client_that_hangs_delays_no_session_or_cdr_of_another(quay):
    hub = Platform("hub", "NL-HUB", "HUB")
    await quay.connect(hub)
    quay.node.ocpi.parties.allow_hub_clients("hub", ("DE-ONE", "DE-TWO"))
    await quay.push(hub, hub.token("GONE", owner="DE-TWO"))
    await quay.push(hub, hub.token("CARD", owner="DE-ONE"))
    hub.intercept = lambda asked: is_for_twin(asked) and WebResponse(500)
    box = await quay.box()
    await quay.charge(box, "GONE", 0)
    hold(hub, is_for_twin)
    await quay.charge(box, "GONE", 2_000)
    await quay.charge(box, "CARD", 4_000)
    assert [sent["cdr_token"]["uid"] for sent in (*hub.sessions, *hub.cdrs)] == ["CARD", "CARD"]


@at_quay
async def test_cdrs_of_a_shared_platform_are_set_aside_at_their_first_failure_and_up_to_the_limit(quay, monkeypatch):
    monkeypatch.setattr(outbox, "_SET_ASIDE_SHARED_MAX", 1)
    ocpi = quay.node.ocpi
    await with_failing_twin(quay, DOWN)
    await quay.push(quay.north, quay.north.token("GONE", owner="DE-TWO"))
    box = await quay.box()
    await quay.charge(box, "GONE", 0)
    assert ocpi.parties.by_name["north"].set_aside == ("server1.b1",)
    await quay.charge(box, "GONE", 2_000)
    assert ocpi.parties.by_name["north"].set_aside == ("server1.b1",)


@at_quay
async def test_beyond_the_cap_a_single_providers_cdrs_wait(quay, monkeypatch):
    monkeypatch.setattr(outbox, "_SET_ASIDE_MAX", 0)
    quay.north.failures["cdrs"] = WebResponse(500)
    await quay.push(quay.north, quay.north.token("CARD"))
    await quay.charge(await quay.box(), "CARD", 0)
    await asyncio.sleep(60)
    quay.north.failures.clear()
    await asyncio.sleep(60)
    assert len(quay.north.cdrs) == 1


@pytest.mark.parametrize(("cap", "attempts", "disputes"), [(1, 1_000, 1), (0, 2, 2)])
@at_quay
async def test_beyond_the_cap_a_failing_providers_cdrs_become_disputes(quay, monkeypatch, cap, attempts, disputes):
    monkeypatch.setattr(outbox, "_SET_ASIDE_SHARED_MAX", cap)
    monkeypatch.setattr(outbox, "_ATTEMPTS_IN_ORDER", attempts)
    north = quay.north
    await with_failing_twin(quay, WebResponse(500))
    await quay.push(north, north.token("GONE", owner="DE-TWO"))
    await quay.push(north, north.token("CARD"))
    box = await quay.box()
    for number, tag in enumerate(("GONE", "GONE", "CARD")):
        await quay.charge(box, tag, 2_000 * number)
    await asyncio.sleep(5)
    assert [cdr["cdr_token"]["uid"] for cdr in north.cdrs] == ["CARD"]
    assert len(quay.node.partners.books.disputes.of("north")) == disputes

    north.intercept = lambda _asked: None
    await quay.do("POST", "/v1/partners/north/ocpi/repetitions")
    await asyncio.sleep(60)
    assert (len(north.cdrs), len(quay.node.partners.books.disputes.of("north"))) == (3, 0)


@at_quay
async def test_a_shared_platforms_cdr_is_set_aside_only_when_it_has_failed_and_is_no_dispute(quay, monkeypatch):
    monkeypatch.setattr(outbox, "_ATTEMPTS_IN_ORDER", 1)
    parties = quay.node.ocpi.parties.by_name
    await with_failing_twin(quay, WebResponse(500))
    await quay.push(quay.north, quay.north.token("GONE", owner="DE-TWO"))
    answered = hold(quay.north, lambda asked: asked.url.endswith("cdrs"))
    await quay.charge(await quay.box(), "GONE", 0)
    assert parties["north"].set_aside == ()
    answered.set()
    await asyncio.sleep(1)
    assert parties["north"].set_aside == ("server1.b1",)


@at_quay
async def test_cdrs_that_fail_for_ever_delay_no_other_after_an_outage(quay):
    north = quay.north
    await quay.push(north, north.token("CARD"))
    north.failures["cdrs"] = WebResponse(500)
    box = await quay.box()
    for number in range(4):
        await quay.charge(box, "CARD", 2_000 * number)
    await asyncio.sleep(120)
    north.requests.clear()
    await asyncio.sleep(31)
    assert len({asked.body for asked in north.requests if asked.url.endswith("cdrs")}) == 4


@at_quay
async def test_a_renewal_adds_no_provider(quay):
    quay.north.other_providers = ["DE-TWO"]
    assert (await quay.call(quay.north, "PUT", "credentials", quay.north.credentials())).code == 2001
    assert quay.node.ocpi.parties.by_name["north"].providers == ["DE-NOR"]


@pytest.mark.parametrize(
    ("total", "has_flaw", "second_page", "is_kept", "has_alert"),
    [
        ("1", False, envelope([]), False, False),
        ("1", False, WebResponse(404), False, False),
        ("2", True, envelope([]), True, False),
        ("2", False, envelope([]), True, True),
        ("2", False, WebResponse(500), True, True),
    ],
)
@at_quay
async def test_only_a_complete_list_ends_an_unlisted_card(quay, total, has_flaw, second_page, is_kept, has_alert):
    north = quay.north
    await quay.push(north, north.token("CARD"))
    first_page = envelope([north.token("OTHER"), *[{}] * has_flaw])._replace(total_count=total)
    north.intercept = lambda asked: asked.method == "GET" and (first_page if "offset=0" in asked.url else second_page)
    await quay.restart()
    await asyncio.sleep(4_000)
    box = await quay.box()
    assert (await is_accepted(box), await is_accepted(box, "OTHER")) == (is_kept, True)
    assert ("party_failing" in str(await quay.do("GET", "/v1/alerts"))) is has_alert

    north.intercept = lambda _asked: None
    north.listed = [north.token("CARD")]
    await asyncio.sleep(900)
    assert await is_accepted(box)


@at_quay
async def test_a_card_that_is_pushed_during_a_pull_stays(quay):
    north = quay.north
    north.listed = [north.token("OTHER")]
    north.takes_s = 5
    await quay.restart()
    await asyncio.sleep(1)
    await quay.push(north, north.token("CARD"))
    await asyncio.sleep(60)
    assert await is_accepted(await quay.box())


@pytest.mark.parametrize(("ago_s", "cdrs"), [(1_500, 1), (900, 0), (300, 1)])
@at_quay
async def test_a_charge_during_a_block_is_not_billed_after_the_block(quay, ago_s, cdrs):
    for members in ({}, {"valid": False}, {"last_updated": LATER}):
        await quay.push(quay.north, quay.north.token("CARD", **members))
        await asyncio.sleep(600)
    await quay.restart()
    await report_offline_charge(quay, ago_s)
    assert len(quay.north.cdrs) == cdrs


@pytest.mark.parametrize(
    "answer",
    [
        envelope({"allowed": "NO_CREDIT"}),
        envelope(code=2002),
        envelope(code=2003),
        envelope({"allowed": "ALLOWED", "location": {"location_id": "quay", "evse_uids": ["another"]}}),
    ],
)
@at_quay
async def test_a_real_time_refusal_holds_until_the_provider_allows_the_card(quay, answer):
    north = quay.north
    await quay.push(north, north.token("CARD", "ALLOWED_OFFLINE"))
    north.failures["tokens"] = answer
    box = await quay.box()
    assert not await is_accepted(box)
    box.disconnect()
    await quay.push(north, north.token("CARD", "ALLOWED_OFFLINE"))
    north.failures["tokens"] = DOWN
    await asyncio.sleep(600)
    assert await report_offline_charge(quay, 590) != "Accepted"
    assert north.cdrs == []

    box = await quay.box()
    assert not await is_accepted(box)
    for north.failures["tokens"] in (envelope({"allowed": "ALLOWED"}), DOWN):
        assert await is_accepted(box)


@at_quay
async def test_a_whole_token_of_the_same_second_ends_no_block(quay):
    for valid in (False, True):
        await quay.push(quay.north, quay.north.token("CARD", valid=valid))
    assert not await is_accepted(await quay.box())


def test_a_token_from_schema_20_keeps_its_period_of_validity():
    document = Token.model_validate(Platform("north", "DE-NOR").token("CARD", valid=False)).model_dump_json()
    names = {"id": "key", "partner": "north", "registration": 1, "uid": "CARD", "type": "RFID"}
    row = PushedToken(**names, document=document, valid_from_ms=10, valid_until_ms=20)
    assert [consent_at(row, at_ms) for at_ms in (9, 10, 20)] == [Consent.ON_REQUEST, Consent.GIVEN, Consent.REFUSED]
    never_valid = PushedToken(**names, document=document)
    assert consent_at(never_valid, 10) is Consent.REFUSED
