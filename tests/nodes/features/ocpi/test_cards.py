"""Which cards of outside parties may charge."""

import asyncio

import pytest

from nodes.features.stations.ocpp.schemas import Version
from nodes.util.logs import logged_path
from tests.nodes.features.ocpi.party import Platform
from tests.nodes.features.ocpi.quay import at_quay
from tests.nodes.features.ocpi.steps import DOWN, is_accepted
from tests.nodes.features.stations.virtual_site import VERSIONS

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("whitelist", "valid", "answer", "expected"),
    [
        ("ALWAYS", True, "BLOCKED", True),
        ("ALLOWED", False, "ALLOWED", False),
        ("NEVER", False, "ALLOWED", True),
        ("NEVER", True, "NO_CREDIT", False),
        ("NEVER", True, None, False),
        ("ALLOWED_OFFLINE", True, "BLOCKED", False),
        ("ALLOWED_OFFLINE", True, None, True),
        ("ALLOWED_OFFLINE", False, None, False),
    ],
)
@at_quay
async def test_the_whitelist_decides_who_is_asked(quay, whitelist, valid, answer, expected):
    await quay.push(quay.north, quay.north.token("CARD", whitelist, valid=valid))
    quay.north.responses["CARD"] = {"allowed": answer}
    quay.north.failures["tokens"] = None if answer else DOWN
    assert await is_accepted(await quay.box()) is expected
    assert not quay.south.asked


@at_quay
async def test_only_published_points_take_outside_cards(quay):
    await quay.push(quay.north, quay.north.token("CARD"))
    box = await quay.box()
    assert await is_accepted(box)
    assert not await is_accepted(await quay.box(station_id="CP2"))
    assert await box.begin("CARD", connector=2) == "Invalid"
    assert not quay.north.asked
    assert not quay.north.sessions


@at_quay
async def test_neither_an_own_card_nor_an_apps_id_is_a_partys_card(quay):
    await quay.push(quay.north, quay.north.token("ANA1", valid=False))
    await quay.push(quay.north, quay.north.token("CARD", type="APP_USER"))
    box = await quay.box()
    assert [await is_accepted(box, tag) for tag in ("ANA1", "CARD")] == [True, False]
    assert quay.north.asked == ["CARD"]


@pytest.mark.parametrize("is_pushed", [True, False])
@at_quay
async def test_two_claims_refuse_a_card(quay, is_pushed):
    for platform in quay.platforms:
        platform.responses["CARD"] = {}
        if is_pushed:
            await quay.push(platform, platform.token("CARD"))
    assert not await is_accepted(await quay.box())
    assert "north and south both claim" in (await quay.do("GET", "/v1/partners/north"))["notes"][0]


@at_quay
async def test_a_party_cannot_block_anothers_card(quay):
    await quay.push(quay.north, quay.north.token("CARD", valid=False))
    await quay.push(quay.south, quay.south.token("CARD"))
    assert await is_accepted(await quay.box())


@at_quay
async def test_a_party_cannot_allow_a_card_in_anothers_name_or_answer_about_another_card(quay):
    box = await quay.box()
    for token in (quay.south.token("CARD"), quay.north.token("OTHER")):
        quay.north.responses["CARD"] = {"token": token}
        assert not await is_accepted(box)


@at_quay
async def test_a_party_that_hangs_delays_anothers_driver_by_half_a_second(quay):
    quay.north.takes_s = 1_000
    quay.south.responses["CARD"] = {}
    box = await quay.box()
    await box.authorize("ANA1")
    async with asyncio.timeout(0.8):
        assert await is_accepted(box)


@pytest.mark.parametrize("version", VERSIONS)
@at_quay
async def test_a_start_uses_the_pass_of_its_authorize_once_also_after_a_restart(quay, version):
    quay.north.responses["CARD"] = {}
    assert await is_accepted(await quay.box(version))
    await quay.restart()
    quay.north.failures["tokens"] = DOWN
    box = await quay.box(version)
    await quay.charge(box, "CARD")
    assert [(cdr["auth_method"], cdr["authorization_reference"]) for cdr in quay.north.cdrs] == [
        ("AUTH_REQUEST", "ref")
    ]
    assert await box.begin("CARD", 3_000) == "Invalid"


@pytest.mark.parametrize("what", ["too late", "refused since", "invalid since", "agreement ended"])
@at_quay
async def test_a_pass_that_no_longer_counts(quay, what):
    await quay.push(quay.north, quay.north.token("CARD", "ALWAYS" if what == "invalid since" else "NEVER"))
    quay.north.responses["CARD"] = {}
    box = await quay.box()
    assert await is_accepted(box)
    quay.north.responses["CARD"] = {"allowed": "BLOCKED"}
    match what:
        case "too late":
            await asyncio.sleep(901)
        case "refused since":
            assert not await is_accepted(box)
        case "invalid since":
            await quay.push(quay.north, quay.north.token("CARD", valid=False))
        case "agreement ended":
            await quay.do("DELETE", "/v1/partners/north")
    assert await box.begin("CARD") != "Accepted"


@at_quay
async def test_a_running_charge_keeps_its_card_through_a_restart(quay):
    await quay.push(quay.north, quay.north.token("CARD"))
    await (await quay.box(Version.V2_0_1)).begin("CARD")
    await quay.restart()
    registry = quay.node.stations.registry
    assert registry.shown_card("CARD", "CP1").driver_id.endswith("@north")
    assert registry.shown_card("CARD", "CP2") is None


@at_quay
async def test_an_invalid_token_clears_caches_only_if_a_station_has_accepted_it(quay):
    box = await quay.box()
    box.settings["AuthorizationCacheEnabled"] = "true"
    box.replies["GetLocalListVersion"] = {"listVersion": 0}
    await quay.push(quay.north, quay.north.token("CARD"))
    await box.authorize("CARD")
    for uid, clearings in (("UNSEEN", 0), ("CARD", 1)):
        await quay.push(quay.north, quay.north.token(uid, valid=False))
        await asyncio.sleep(300)
        assert len(box.heard("ClearCache")) == clearings


@at_quay
async def test_tokens_end_with_their_registration_and_unused_passes_are_deleted(quay):
    for uid in ("CARD", "USED"):
        await quay.push(quay.north, quay.north.token(uid))
    box = await quay.box()
    await box.authorize("CARD")
    await quay.charge(box, "USED")
    await quay.connect(quay.north)
    assert not await is_accepted(box)
    quay.clock.jump(91 * 86_400_000)
    await quay.node.timekeeping.confirm()
    await quay.node.ocpi.tokens.sweep()

    def rows(connection):
        return [connection.exec_driver_sql(f"select uid from ocpi_{name}").all() for name in ("token", "pass")]

    assert await quay.node.partners.books.read(rows) == [[], [("USED",)]]


@at_quay
async def test_a_hub_acts_for_all_that_are_not_connected_and_each_sees_only_its_own(quay):
    hub = Platform("hub", "NL-HUB", "HUB")
    await quay.connect(hub, hub_clients=["*"])
    assert (await quay.push(hub, hub.token("CARD", owner="DE-NOR"))).status == 404
    await quay.push(hub, hub.token("CARD", owner="FR-ONE"))
    await quay.charge(await quay.box(), "CARD")
    for module in ("sessions", "cdrs"):
        lists = [await quay.call(hub, "GET", module, owner=owner) for owner in ("NL-HUB", "FR-ONE", "FR-TWO")]
        assert [len(reply.data) for reply in lists] == [1, 1, 0]
    assert await quay.command(hub, "STOP_SESSION", "FR-TWO", session_id=hub.sessions[0]["id"]) == "UNKNOWN_SESSION"


def test_logs_do_not_have_the_id_of_a_card():
    assert logged_path("/ocpi/2.2.1/tokens/DE/NOR/CARD") == "/ocpi/2.2.1/tokens/{id}"
