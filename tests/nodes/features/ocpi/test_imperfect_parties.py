"""Parties and stations that are late, incomplete or partly broken: every permitted charge is billed, and no refused one starts."""

import asyncio

import pytest

from nodes.ports import WebResponse
from tests.nodes.features.ocpi.party import Platform, envelope
from tests.nodes.features.ocpi.quay import QUAY, at_quay
from tests.nodes.features.ocpi.steps import DOWN, LATER, is_accepted, report_offline_charge, start, statuses, with_card
from tests.nodes.features.stations.virtual_site import POINT, SECOND

pytestmark = pytest.mark.slow


async def block(quay):
    await quay.push(quay.north, quay.north.token("CARD", valid=False))


async def end_agreement(quay):
    await quay.do("DELETE", "/v1/partners/north")


@pytest.mark.parametrize("withdraw", [block, end_agreement])
@pytest.mark.parametrize(("ago_s", "is_billed"), [(900, True), (300, False)])
@at_quay
async def test_a_late_charge_is_billed_if_it_began_before_the_consent_ended(quay, withdraw, ago_s, is_billed):
    (await with_card(quay)).disconnect()
    await asyncio.sleep(600)
    await withdraw(quay)
    await quay.restart()
    await asyncio.sleep(600)
    assert await report_offline_charge(quay, ago_s) != "Accepted"
    assert (len(quay.north.cdrs), await quay.owed(quay.north)) == ((1, 2_000) if is_billed else (0, 0))
    assert ("no driver pays" in str(await quay.do("GET", "/v1/alerts"))) is not is_billed


@at_quay
async def test_a_late_charge_keeps_the_answer_of_a_provider_that_is_down_by_then(quay):
    quay.north.responses["CARD"] = {}
    box = await quay.box()
    assert await is_accepted(box)
    box.disconnect()
    await asyncio.sleep(3_600)
    quay.north.failures["tokens"] = DOWN
    await report_offline_charge(quay, 3_590)
    assert [cdr["authorization_reference"] for cdr in quay.north.cdrs] == ["ref"]


@pytest.mark.parametrize("answer", [envelope({"allowed": "BLOCKED"}), envelope({"allowed": "NO_CREDIT"}, code=2001)])
@at_quay
async def test_an_incomplete_refusal_refuses(quay, answer):
    await quay.push(quay.north, quay.north.token("CARD", "ALLOWED_OFFLINE"))
    quay.north.failures["tokens"] = answer
    assert not await is_accepted(await quay.box())


@at_quay
async def test_a_card_charges_only_at_the_evses_that_its_provider_allows(quay):
    await quay.do("PUT", "/v1/locations/quay", QUAY | {"evses": [{"point_id": POINT}, {"point_id": SECOND}]})
    quay.north.responses["CARD"] = {"location": {"location_id": "quay", "evse_uids": [SECOND]}}
    box = await quay.box()
    assert await is_accepted(box)
    assert await box.begin("CARD") == "Blocked"


@at_quay
async def test_an_older_push_blocks_a_card_but_ends_no_block(quay):
    north = quay.north
    assert (await quay.push(north, north.token("CARD", last_updated=LATER))).status == 201
    assert (await quay.push(north, north.token("CARD", valid=False))).status == 200
    await quay.push(north, north.token("CARD", last_updated="2026-01-01T00:00:00Z"))
    assert not await is_accepted(await quay.box())


@pytest.mark.parametrize("failure", [envelope(code=2003, status=404), WebResponse(500), envelope(code=4000), DOWN])
@at_quay
async def test_a_failing_cdr_holds_up_no_other_and_arrives_after_a_restart(quay, failure):
    north = quay.north
    north.intercept = lambda asked: failure if b'"id":"B1-' in (asked.body or b"") else None
    box = await with_card(quay)
    await quay.charge(box, "CARD")
    await quay.charge(box, "CARD", 3_000)
    await asyncio.sleep(3_600)
    state = await quay.state_of(north)
    assert (len(north.cdrs), state["unconfirmed_cdrs"], "b1" in state["problems"]["cdrs"]) == (1, 1, True)
    assert "party_failing" in str(await quay.do("GET", "/v1/alerts"))
    north.intercept = lambda _asked: None
    await quay.restart()
    await asyncio.sleep(1)
    assert (len(north.cdrs), (await quay.state_of(north))["unconfirmed_cdrs"]) == (2, 0)


@at_quay
async def test_failing_tariffs_hold_back_no_status_and_an_old_tariff_is_deleted(quay):
    north = quay.north
    box = await quay.box()
    north.failures["tariffs"] = WebResponse(500)
    await quay.do("PATCH", f"/v1/points/{POINT}", {"price_per_kwh_minor": 55})
    await asyncio.sleep(120)
    await box.shows("Unavailable")
    await asyncio.sleep(5)
    assert statuses(north) == ["INOPERATIVE"]
    assert [request.url for request in north.requests if "/locations/" in request.url][-1].endswith(f"/quay/{POINT}")
    north.failures.clear()
    await asyncio.sleep(60)
    assert list(north.objects["tariffs"]) == ["55-BRL-per-kwh"]


@pytest.mark.parametrize("has_link", [True, False])
@at_quay
async def test_a_list_is_read_by_its_links_and_missing_pages_are_shown(quay, has_link):
    north = quay.north
    link = '</tokens?cursor=b>; rel="next"' * has_link
    first = envelope([north.token("OTHER")])._replace(link=link, total_count="2")
    second = envelope([north.token("CARD")])
    north.intercept = lambda asked: asked.method == "GET" and (second if "cursor" in asked.url else first)
    await asyncio.sleep(901)
    assert await is_accepted(await quay.box()) is has_link
    assert ("1 of 2 tokens" in str((await quay.state_of(north))["problems"])) is not has_link


@at_quay
async def test_each_provider_of_a_platform_is_asked_served_and_billed_on_its_own(quay):
    platform = Platform("both", "FR-ONE")
    platform.other_providers = ["FR-TWO"]
    await quay.connect(platform)
    box = await quay.box()
    await box.authorize("NOBODYS")
    for part in ("/locations/", "/authorize"):
        routed = {request.headers["OCPI-to-party-id"] for request in platform.requests if part in request.url}
        assert routed == {"ONE", "TWO"}
    await quay.push(platform, platform.token("CARD", owner="FR-TWO"))
    await quay.charge(box, "CARD")
    assert [len((await quay.call(platform, "GET", "cdrs", owner=owner)).data) for owner in ("FR-ONE", "FR-TWO")] == [
        0,
        1,
    ]
    statement = await quay.do("GET", "/v1/statements?partner=both")
    assert statement["receivable_by_provider"] == {"FR-TWO": statement["receivable"]}


@at_quay
async def test_a_platform_that_allows_a_card_is_not_asked_again_for_its_other_provider(quay):
    platform = Platform("both", "FR-ONE")
    platform.other_providers = ["FR-TWO"]
    platform.responses["CARD"] = {}
    await quay.connect(platform)
    assert await is_accepted(await quay.box())
    assert sum("/authorize" in request.url for request in platform.requests) == 1


@at_quay
async def test_a_hub_brings_only_the_providers_that_the_operator_allows(quay):
    hub = Platform("hub", "NL-HUB", "HUB")

    async def brought(*clients):
        await quay.do("PUT", "/v1/partners/hub/ocpi/hub-clients", {"hub_clients": clients})
        pushes = {
            owner: await quay.push(hub, hub.token("CARD", owner=owner)) for owner in ("FR-ONE", "FR-TWO", "DE-NOR")
        }
        return [owner for owner, reply in pushes.items() if reply.code == 1000]

    await quay.connect(hub)
    await end_agreement(quay)
    assert "hub_clients" in (await quay.state_of(hub))["problems"]["credentials"]
    assert await brought() == []
    assert await brought("fr-two") == ["FR-TWO"]
    assert await brought("*") == ["FR-ONE", "FR-TWO"]


@at_quay
async def test_the_card_of_a_start_by_app_begins_the_charge_at_the_named_connector(quay):
    north = quay.north
    plug = {"format": "CABLE", "power_type": "DC", "max_voltage": 400, "max_amperage": 125}
    connectors = [plug | {"id": "1", "standard": "CHADEMO"}, plug | {"id": "2", "standard": "IEC_62196_T2_COMBO"}]
    await quay.do("PUT", "/v1/locations/quay", QUAY | {"evses": [{"point_id": POINT, "connectors": connectors}]})
    box = await quay.box()
    asked = {"token": north.token("CARD", "NEVER"), "location_id": "quay"}
    assert await quay.command(north, "START_SESSION", **asked, connector_id="3") == "REJECTED"
    assert await quay.command(north, "START_SESSION", **asked, connector_id="2") == "ACCEPTED"
    await asyncio.sleep(5)
    assert statuses(north) == ["RESERVED"]
    await quay.charge(box, "CARD")
    (cdr,) = north.cdrs
    assert (cdr["auth_method"], cdr["cdr_location"]["connector_standard"]) == ("COMMAND", "IEC_62196_T2_COMBO")


@at_quay
async def test_only_a_card_of_the_same_group_gets_the_parent_of_a_running_charge(quay):
    for uid, group_id in (("CARD", "fleet"), ("MATE", "FLEET"), ("OTHER", "rivals")):
        await quay.push(quay.north, quay.north.token(uid, group_id=group_id))
    box = await quay.box()
    parent = (await box.authorize("CARD"))["parentIdTag"]
    await box.begin("CARD")
    assert [(await box.authorize(uid))["parentIdTag"] == parent for uid in ("MATE", "OTHER")] == [True, False]


@at_quay
async def test_the_node_renews_credentials_and_drivers_go_on_charging(quay):
    box = await with_card(quay)
    former = quay.north.secret
    await quay.do("POST", "/v1/partners/north/ocpi/renewals")
    assert quay.north.secret != former
    assert await is_accepted(box)
    assert await start(quay) == "ACCEPTED"
    quay.north.secret = former
    assert (await quay.call(quay.north, "GET", "cdrs")).status == 401


@at_quay
async def test_opening_times_are_published_as_ocpi_requires_and_a_huge_limit_is_capped(quay):
    night = {"weekday": 7, "period_begin": "22:00", "period_end": "06:00"}
    closed = {"period_begin": "2026-12-24T12:00:00+01:00", "period_end": "2026-12-25T00:00:00Z"}
    hours = {"twentyfourseven": False, "regular_hours": [night], "exceptional_closings": [closed]}
    await quay.do("PUT", "/v1/locations/quay", QUAY | {"opening_times": hours})
    (location,) = (await quay.call(quay.north, "GET", f"locations?limit={10**18}")).data
    published = location["opening_times"]
    assert [tuple(period.values()) for period in published["regular_hours"]] == [
        (7, "22:00", "23:59"),
        (1, "00:00", "06:00"),
    ]
    assert published["exceptional_closings"] == [closed | {"period_begin": "2026-12-24T11:00:00Z"}]


@at_quay
async def test_prices_of_reservations_are_not_published(quay):
    await quay.do("PUT", "/v1/tariffs/server1.street", {"currency": "BRL", "energy": 0.4, "reservation": {"fee": 1}})
    await quay.do("PATCH", f"/v1/points/{POINT}", {"tariff": "street"})
    (tariff,) = (await quay.call(quay.north, "GET", "tariffs")).data
    assert [part["type"] for element in tariff["elements"] for part in element["price_components"]] == ["ENERGY"]


@pytest.mark.parametrize(("ago_s", "cdrs"), [(900, 1), (300, 0)])
@at_quay
async def test_a_late_charge_is_judged_by_the_hubs_clients_of_its_time(quay, ago_s, cdrs):
    hub = Platform("hub", "NL-HUB", "HUB")
    await quay.connect(hub, hub_clients=["FR-ONE"])
    await quay.push(hub, hub.token("CARD", owner="FR-ONE"))
    await asyncio.sleep(600)
    await quay.do("PUT", "/v1/partners/hub/ocpi/hub-clients", {"hub_clients": []})
    await asyncio.sleep(600)
    await report_offline_charge(quay, ago_s)
    assert len(hub.cdrs) == cdrs
