"""Changes of tokens that the node has missed."""

import asyncio

import pytest

from nodes.features.ocpi import token_pull
from nodes.features.ocpi.messages import time_ms
from nodes.ports import WebResponse
from tests.nodes.features.ocpi.party import Platform, envelope
from tests.nodes.features.ocpi.quay import at_quay

pytestmark = pytest.mark.slow

LATER = "2026-05-04T08:00:00Z"


async def is_accepted(quay, tag="CARD"):
    return (await (await quay.box()).authorize(tag))["status"] == "Accepted"


@at_quay
async def test_a_card_that_was_blocked_after_the_backup_is_refused(quay):
    north = quay.north
    await quay.push(north, north.token("CARD"))
    quay.back_up()
    others = [north.token("NEW"), {"uid": "invalid"}, quay.south.token("CARD"), north.token("NEW2")]
    north.listed = [*others, north.token("CARD", valid=False)]
    await quay.push(north, north.listed[-1])
    north.pulls.clear()
    await quay.restore()
    await asyncio.sleep(1)
    assert [pull["offset"] for pull in north.pulls] == ["0", "2", "4", "5"]
    assert not await is_accepted(quay)
    assert (await quay.call(north, "GET", "tokens/DE/NOR/NEW")).status == 200


@at_quay
async def test_a_block_whose_push_was_lost_clears_the_caches_within_a_quarter_of_an_hour(quay):
    north = quay.north
    box = await quay.box()
    box.settings["AuthorizationCacheEnabled"] = "true"
    box.replies["GetLocalListVersion"] = {"listVersion": 0}
    await quay.push(north, north.token("CARD"))
    await box.authorize("CARD")
    await asyncio.sleep(900)
    pulled_ms = quay.clock.now_ms()
    north.listed = [north.token("CARD", valid=False)]
    await asyncio.sleep(900 + 300)
    assert len(box.heard("ClearCache")) == 1
    assert "date_from" not in north.pulls[0]
    assert pulled_ms - time_ms(north.pulls[2]["date_from"]) == pytest.approx(86_400_000, abs=60_000)


@pytest.mark.parametrize(("members", "expected"), [({}, False), ({"last_updated": LATER}, True)])
@at_quay
async def test_only_a_later_token_ends_a_block(quay, members, expected):
    await quay.push(quay.north, quay.north.token("CARD", valid=False))
    quay.north.listed = [quay.north.token("CARD", **members)]
    await asyncio.sleep(900)
    assert await is_accepted(quay) is expected


@pytest.mark.parametrize("valid", [True, False])
@at_quay
async def test_a_listed_token_that_is_no_later_changes_nothing_else(quay, valid):
    await quay.push(quay.north, quay.north.token("CARD", "NEVER", valid=valid))
    quay.north.listed = [quay.north.token("CARD", "ALWAYS", valid=valid)]
    await asyncio.sleep(900)
    assert (await quay.call(quay.north, "GET", "tokens/DE/NOR/CARD")).data["whitelist"] == "NEVER"


@at_quay
async def test_a_hub_is_asked_for_the_tokens_of_all_its_clients(quay):
    hub = Platform("hub", "NL-HUB", "HUB")
    await quay.connect(hub)
    await quay.push(hub, hub.token("CARD", owner="FR-ONE"))
    hub.listed = [hub.token("CARD", owner="FR-ONE", valid=False)]
    await asyncio.sleep(900)
    assert not await is_accepted(quay)


@pytest.mark.parametrize(
    ("response", "has_alert"),
    [
        (WebResponse(error="no connection"), True),
        (envelope(code=2000, status=405), False),
        (envelope({"tokens": []}), False),
    ],
)
@at_quay
async def test_a_list_that_cannot_be_read_is_shown_and_tried_again(quay, response, has_alert):
    north = quay.north
    await quay.push(north, north.token("CARD"))
    north.failures["tokens"] = response
    await asyncio.sleep(2 * 3_600)
    assert "tokens" in (await quay.state_of(north))["problems"]
    assert ("party_failing" in str(await quay.do("GET", "/v1/alerts"))) is has_alert
    north.failures.clear()
    north.listed = [north.token("CARD", valid=False)]
    await asyncio.sleep(600)
    assert not (await quay.state_of(north))["problems"]
    assert not await is_accepted(quay)


@at_quay
async def test_a_list_without_an_end_is_given_up(quay, monkeypatch):
    north = quay.north
    await quay.push(north, north.token("CARD"))
    north.failures["tokens"] = envelope([north.token("CARD")])
    north.pulls.clear()
    await asyncio.sleep(900)
    assert len(north.pulls) == 2
    north.failures.clear()
    north.listed = [north.token(f"CARD{number}") for number in range(100)]
    monkeypatch.setattr(token_pull, "TOKENS_MAX", 6)
    await asyncio.sleep(900)
    assert [pull["offset"] for pull in north.pulls[2:]] == ["0", "2", "4"]
