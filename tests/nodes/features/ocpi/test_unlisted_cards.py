"""The history of consent of unlisted cards, and across registrations."""

import asyncio

import pytest

from nodes.features.ocpi import unlisted_cards
from nodes.ports import WebResponse
from tests.nodes.features.ocpi.quay import at_quay
from tests.nodes.features.ocpi.steps import DOWN, LATER, is_accepted, report_offline_charge


async def show_card(quay, allowed):
    quay.north.responses["CARD"] = {"allowed": allowed}
    box = await quay.box()
    assert await is_accepted(box) is (allowed == "ALLOWED")
    box.disconnect()
    await asyncio.sleep(200)


@pytest.mark.parametrize(
    ("before", "at_report", "ago_s", "cdrs"),
    [
        (["ALLOWED", "NO_CREDIT"], "NO_CREDIT", 100, 0),
        (["ALLOWED", "NO_CREDIT"], "NO_CREDIT", 300, 1),
        (["NO_CREDIT"], "ALLOWED", 30, 0),
        (["EXPIRED", "ALLOWED"], "NO_CREDIT", 100, 1),
        (["NO_CREDIT", "ALLOWED"], "NO_CREDIT", 210, 1),  # the station's clock is slow
    ],
)
@at_quay
async def test_the_last_answer_before_an_offline_charge_decides(quay, before, at_report, ago_s, cdrs):
    for allowed in before:
        await show_card(quay, allowed)
    quay.north.responses["CARD"] = {"allowed": at_report}
    await quay.restart()
    await report_offline_charge(quay, ago_s)
    assert len(quay.north.cdrs) == cdrs


@pytest.mark.parametrize(("ago_s", "cdrs"), [(100, 1), (300, 0)])
@at_quay
async def test_a_push_ends_the_refusal_of_an_unlisted_card(quay, ago_s, cdrs):
    await show_card(quay, "BLOCKED")
    await quay.push(quay.north, quay.north.token("CARD"))
    await asyncio.sleep(200)
    await report_offline_charge(quay, ago_s)
    assert len(quay.north.cdrs) == cdrs


@pytest.mark.parametrize("is_pushed", [False, True])
@at_quay
async def test_a_station_hears_of_a_refusal_only_when_the_refusal_is_on_disk(quay, is_pushed):
    if is_pushed:
        await quay.push(quay.north, quay.north.token("CARD", "NEVER"))
    quay.north.responses["CARD"] = {"allowed": "BLOCKED"}
    box = await quay.box()
    with quay.stalled_disk():
        asking = asyncio.create_task(is_accepted(box))
        await asyncio.sleep(2)
        assert not asking.done()
    assert not await asking


@at_quay
async def test_only_the_refusing_party_keeps_a_card_and_only_for_a_time(quay):
    await quay.push(quay.north, quay.north.token("OTHER"))
    await show_card(quay, "ALLOWED")
    quay.south.failures["tokens"] = DOWN
    await show_card(quay, "BLOCKED")
    unlisted = quay.node.ocpi.tokens.unlisted
    parties = quay.node.ocpi.parties.by_name
    assert await unlisted.find(parties["south"], "CARD") is None
    for age_ms, is_kept in ((300_000, True), (100_000, False)):
        await unlisted.sweep(parties["north"], quay.clock.now_ms() - age_ms)
        assert (await unlisted.find(parties["north"], "CARD") is not None) is is_kept
    assert await is_accepted(await quay.box(), "OTHER")


@at_quay
async def test_a_card_that_its_provider_did_not_know_yet_is_not_billed(quay):
    box = await quay.box()
    assert not await is_accepted(box)
    box.disconnect()
    await asyncio.sleep(200)
    quay.north.responses["CARD"] = {}
    await report_offline_charge(quay, 100)
    assert quay.north.cdrs == []


@at_quay
async def test_a_block_outlasts_a_new_registration(quay):
    await quay.push(quay.north, quay.north.token("CARD", valid=False))
    await asyncio.sleep(200)
    await quay.connect(quay.north)
    await quay.push(quay.north, quay.north.token("CARD", last_updated=LATER))
    await report_offline_charge(quay, 100)
    assert quay.north.cdrs == []


@at_quay
async def test_a_block_between_authorize_and_start_ends_a_real_time_consent(quay):
    await quay.push(quay.north, quay.north.token("CARD", "NEVER"))
    await show_card(quay, "ALLOWED")
    quay.north.responses["CARD"] = {"allowed": "BLOCKED"}
    await quay.push(quay.north, quay.north.token("CARD", "NEVER", valid=False))
    assert await report_offline_charge(quay, -2) != "Accepted"
    assert quay.north.cdrs == []


@at_quay
async def test_the_pass_of_a_whitelisted_card_ends_with_its_registration(quay):
    await quay.push(quay.north, quay.north.token("CARD"))
    await show_card(quay, "ALLOWED")
    quay.north.responses.clear()
    await quay.connect(quay.north)
    assert await report_offline_charge(quay, -2) != "Accepted"


@pytest.mark.parametrize("body", [b"", b"<h1>Not Found</h1>", b'{"error": "no route"}'])
@at_quay
async def test_a_404_without_a_status_of_ocpi_is_no_refusal(quay, body):
    await quay.push(quay.north, quay.north.token("CARD", "ALLOWED_OFFLINE"))
    quay.north.failures["tokens"] = WebResponse(404, body=body)
    box = await quay.box()
    assert await is_accepted(box)
    assert not await is_accepted(box, "OTHER")
    assert await quay.node.ocpi.tokens.unlisted.find(quay.node.ocpi.parties.by_name["north"], "OTHER") is None


@pytest.fixture
def few_unknown_cards(monkeypatch):
    monkeypatch.setattr(unlisted_cards, "UNKNOWN_CARDS_MAX", 2)
    monkeypatch.setattr(unlisted_cards, "_REFUSALS_PER_TRIM", 1)


@pytest.mark.usefixtures("few_unknown_cards")
@at_quay
async def test_only_the_last_unknown_cards_are_kept_and_every_card_with_a_pass(quay):
    await quay.push(quay.north, quay.north.token("PUSHED"))
    await show_card(quay, "ALLOWED")
    await show_card(quay, "BLOCKED")
    box = await quay.box()
    for uid in ("A", "B", "C", "A", "D"):
        assert not await is_accepted(box, uid)
        await asyncio.sleep(1)
    unlisted = quay.node.ocpi.tokens.unlisted
    north = quay.node.ocpi.parties.by_name["north"]
    assert [uid for uid in ("CARD", "A", "B", "C", "D") if await unlisted.find(north, uid)] == ["CARD", "A", "D"]
    assert await is_accepted(box, "PUSHED")
