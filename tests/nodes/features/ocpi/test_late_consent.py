"""Who pays for a charge that a station reports late."""

import asyncio
from dataclasses import replace

from nodes.domain.partners.contract import contract_id, home_of
from nodes.features.ocpi.messages import Token
from nodes.features.ocpi.tokens import LATE_REPORT_MS
from tests.nodes.features.ocpi.quay import at_quay
from tests.nodes.features.stations.virtual_site import POINT, SECOND


async def payer(quay, point_id=POINT, ago_ms=0):
    return await quay.node.ocpi.late_consent.payer("CARD", "CP1", point_id, quay.clock.now_ms() - ago_ms)


async def stored_pass(quay, **fields):
    """Store north's consent to the card at the first station, and return the id of the pass."""
    token = Token.model_validate(quay.north.token("CARD"))
    consent = quay.node.ocpi.parties.new_pass("north", token, "AUTH_REQUEST", None)
    journal = quay.node.actor.journal
    await journal.flushed(journal.register(replace(consent, **{"id_tag": "CARD", "station_id": "CP1"} | fields)))
    await asyncio.sleep(1)
    return consent.id


@at_quay
async def test_only_a_real_time_answer_for_the_same_station_and_evse_pays(quay):
    await stored_pass(quay, station_id="CP2")
    await stored_pass(quay, auth_method="WHITELIST")
    await stored_pass(quay, evse_uids=("ANOTHER",))
    assert await payer(quay) is None

    _, evse = quay.node.ocpi.publication.places[POINT]
    for evse_uids in ((), (evse.uid.upper(),)):
        pass_id = await stored_pass(quay, evse_uids=evse_uids)
        assert await payer(quay) == pass_id


@at_quay
async def test_a_card_that_two_providers_claim_has_no_payer(quay):
    await quay.push(quay.north, quay.north.token("CARD"))
    assert home_of(await payer(quay)) == "north"
    await quay.push(quay.south, quay.south.token("CARD"))
    assert await payer(quay) is None


@at_quay
async def test_no_provider_pays_at_an_unpublished_point_or_for_a_very_old_charge(quay):
    await quay.push(quay.north, quay.north.token("CARD"))
    assert await payer(quay, SECOND) is None
    await stored_pass(quay, created_ms=quay.clock.now_ms() - LATE_REPORT_MS)
    assert await payer(quay, ago_ms=LATE_REPORT_MS + 5_000) is None


@at_quay
async def test_a_payer_is_named_only_when_the_pass_is_on_disk(quay):
    await quay.push(quay.north, quay.north.token("CARD"))
    with quay.stalled_disk():
        asking = asyncio.create_task(payer(quay))
        await asyncio.sleep(2)
        assert not asking.done()
    assert home_of(await asking) == "north"


@at_quay
async def test_a_block_counts_only_against_the_pass_of_the_blocked_card(quay):
    async def had_refused(pass_id):
        return await quay.node.ocpi.late_consent.had_refused(pass_id, quay.clock.now_ms())

    await quay.push(quay.north, quay.north.token("CARD", valid=False))
    assert await had_refused(await stored_pass(quay))
    assert not await had_refused(await stored_pass(quay, auth_method="COMMAND"))
    assert not await had_refused(await stored_pass(quay, uid="NEVER-PUSHED"))
    assert not await had_refused(contract_id(bytes(12), "north"))
