"""Which cards, tokens and providers a party's consent covers."""

import asyncio

import pytest

from nodes.features.ocpi import cards
from nodes.features.ocpi.messages import Token
from tests.nodes.features.ocpi.party import Platform, envelope
from tests.nodes.features.ocpi.quay import at_quay
from tests.nodes.features.ocpi.steps import invited, is_accepted
from tests.nodes.features.stations.virtual_site import POINT


@pytest.mark.parametrize(("token_type", "tag"), [("RFID", "OTHER"), ("APP_USER", "CARD")])
@at_quay
async def test_a_start_by_app_is_not_for_another_card(quay, token_type, tag):
    box = await quay.box()
    token = quay.north.token("CARD", "NEVER", type=token_type)
    assert await quay.command(quay.north, "START_SESSION", token=token, location_id="quay") == "ACCEPTED"
    await asyncio.sleep(5)
    assert not await is_accepted(box, tag)


@at_quay
async def test_a_card_that_was_allowed_in_real_time_is_asked_about_again_during_its_charge(quay):
    quay.north.responses["CARD"] = {}
    box = await quay.box()
    assert await box.begin("CARD") == "Accepted"
    await asyncio.sleep(600)
    quay.north.responses["CARD"] = {"allowed": "BLOCKED"}
    assert not await is_accepted(box)


@at_quay
async def test_a_group_of_the_same_name_at_another_provider_is_another_group(quay):
    await quay.push(quay.north, quay.north.token("CARD", group_id="fleet"))
    await quay.push(quay.south, quay.south.token("OTHER", group_id="fleet"))
    box = await quay.box()
    parent = (await box.authorize("CARD"))["parentIdTag"]
    await box.begin("CARD")
    assert (await box.authorize("OTHER"))["parentIdTag"] != parent


@at_quay
async def test_a_slow_platform_is_asked_for_its_second_provider_too(quay):
    platform = Platform("both", "FR-ONE")
    platform.other_providers = ["FR-TWO"]
    platform.responses["CARD"] = {}
    await quay.connect(platform)
    platform.takes_s = cards._OTHERS_S + 0.5
    assert await is_accepted(await quay.box())
    assert platform.asked == ["CARD", "CARD"]


@at_quay
async def test_an_allowance_in_an_error_or_for_another_location_lets_no_card_charge(quay):
    north = quay.north
    box = await quay.box()
    north.responses["CARD"] = {"location": {"location_id": "elsewhere"}}
    assert not await is_accepted(box)
    north.failures["tokens"] = envelope({"allowed": "ALLOWED", "token": north.token("OTHER")}, code=3000)
    assert not await is_accepted(box, "OTHER")


@at_quay
async def test_a_late_charge_is_paid_only_within_the_time_in_which_the_token_was_valid(quay):
    async def push_and_wait(hour, *, valid):
        await quay.push(quay.north, quay.north.token("CARD", valid=valid, last_updated=f"2026-05-04T0{hour}:00:00Z"))
        await asyncio.sleep(10)
        times_ms.append(quay.clock.now_ms() - 5_000)

    times_ms = []
    for hour, valid in enumerate([False, True, True, False, False]):
        await push_and_wait(hour, valid=valid)
    payers = [await quay.node.ocpi.late_consent.payer("CARD", "CP1", POINT, at_ms) for at_ms in times_ms]
    assert [payer is not None for payer in payers] == [False, True, True, False, False]


@at_quay
async def test_a_later_push_ends_a_block(quay):
    await quay.push(quay.north, quay.north.token("CARD", valid=False))
    await quay.push(quay.north, quay.north.token("CARD", last_updated="2026-05-04T07:00:01Z"))
    assert await is_accepted(await quay.box())


@at_quay
async def test_a_block_that_is_dated_far_in_the_future_ends_with_the_next_push(quay):
    await quay.push(quay.north, quay.north.token("CARD", valid=False, last_updated="2099-01-01T00:00:00Z"))
    await quay.push(quay.north, quay.north.token("CARD"))
    assert await is_accepted(await quay.box())


@at_quay
async def test_an_overtaken_push_ends_no_block_after_a_list_without_the_card(quay):
    ocpi = quay.node.ocpi
    party = ocpi.parties.by_name["north"]
    await quay.push(quay.north, quay.north.token("CARD", valid=False))
    ocpi.tokens.begin_comparison(party, quay.north.owner)
    await ocpi.tokens.end_comparison(party, quay.north.owner, party.providers)
    await quay.push(quay.north, quay.north.token("CARD"))
    assert not await is_accepted(await quay.box())


@at_quay
async def test_neither_a_list_nor_an_answer_brings_back_a_token_that_was_deleted_meanwhile(quay):
    ocpi = quay.node.ocpi
    party = ocpi.parties.by_name["north"]
    token = quay.north.token("CARD")
    await quay.push(quay.north, token)
    ocpi.tokens.begin_comparison(party, quay.north.owner)
    ocpi.parties.change("north", registration=party.registration + 1)
    await asyncio.gather(ocpi.tokens.end_comparison(party, quay.north.owner, party.providers), ocpi.tokens.sweep())
    await ocpi.tokens.note_response(party, Token.model_validate(token), is_allowed=False)
    assert not await ocpi.tokens.is_refused(party, quay.north.owner, "RFID", "CARD")


@at_quay
async def test_an_allowance_without_a_token_is_not_enough_for_a_card_that_needs_an_answer(quay):
    await quay.push(quay.north, quay.north.token("CARD", "NEVER"))
    quay.north.failures["tokens"] = envelope({"allowed": "ALLOWED"})
    assert not await is_accepted(await quay.box())


@at_quay
async def test_only_a_hub_with_clients_acts_for_others_than_its_own_providers(quay):
    hub = Platform("hub", "NL-HUB", "HUB")
    hub.other_providers = ["FR-OWN"]
    await quay.connect(hub)
    assert (await quay.push(hub, hub.token("CARD", owner="FR-OWN"))).status == 201
    quay.node.ocpi.parties.allow_hub_clients("north", ("FR-ONE",))
    assert (await quay.push(quay.north, quay.north.token("CARD", owner="FR-ONE"))).body["status_code"] != 1000


@at_quay
async def test_a_provider_is_connected_only_once(quay):
    assert "connected already" in str(await quay.connect(Platform("twin", quay.north.owner), 422))


@at_quay
async def test_a_platform_with_an_endpoint_at_another_origin_is_not_connected(quay):
    platform = Platform("west", "FR-ONE")
    endpoints = [
        {"identifier": "credentials", "role": "SENDER", "url": f"{platform.base}/credentials"},
        {"identifier": "cdrs", "role": "RECEIVER", "url": "https://else.example/cdrs"},
    ]
    details = envelope({"version": platform.version, "endpoints": endpoints})
    platform.intercept = lambda asked: asked.url.endswith("/details") and details
    assert "the endpoint for cdrs" in str(await quay.connect(platform, 422))


@at_quay
async def test_credentials_are_renewed_only_at_an_endpoint_for_them(quay):
    quay.node.ocpi.parties.change("north", endpoints=())
    assert "no endpoint for credentials" in str((await quay.http("POST", "/v1/partners/north/ocpi/renewals")).body)


@at_quay
async def test_only_the_operator_brings_back_a_provider_whose_agreement_was_ended(quay):
    north = quay.north
    await quay.do("DELETE", "/v1/partners/south")
    north.other_providers = [quay.south.owner]
    renewal = await quay.call(north, "PUT", "credentials", north.credentials())
    assert "doesn't accept the drivers of BE-SUD" in str(renewal.body)
    await quay.connect(north)
    assert quay.south.owner in quay.node.ocpi.parties.by_name["north"].providers


@at_quay
async def test_an_invited_platform_may_bring_a_provider_whose_agreement_was_ended(quay):
    await quay.do("DELETE", "/v1/partners/south")
    heir = await invited(quay, Platform("heir", quay.south.owner))
    assert (await quay.call(heir, "POST", "credentials", heir.credentials())).code == 1000


@at_quay
async def test_a_hubs_renewal_may_name_any_provider_but_a_new_one_whose_agreement_was_ended(quay):
    async def renewal_with(provider):
        hub.other_providers = [provider]
        return await quay.call(hub, "PUT", "credentials", hub.credentials())

    hub = Platform("hub", "NL-HUB", "HUB")
    await quay.connect(hub)
    quay.node.ocpi.parties.allow_hub_clients("hub", ("FR-ONE",))
    await quay.do("DELETE", "/v1/partners/south")
    assert (await renewal_with("FR-TWO")).code == 1000
    assert (await renewal_with(quay.south.owner)).code == 2001
    await quay.connect(hub)
    assert (await renewal_with(quay.south.owner)).code == 1000
