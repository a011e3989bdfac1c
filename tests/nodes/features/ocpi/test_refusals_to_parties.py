"""What a party must not get done, and what it must not hear of too early."""

import asyncio

import pytest

from nodes.domain.commands import ChangePoint, ReportFault
from nodes.features.ocpi import tokens
from tests.nodes.features.ocpi.party import Platform, authorization, envelope
from tests.nodes.features.ocpi.quay import QUAY, at_quay
from tests.nodes.features.ocpi.steps import DOWN, invited, is_accepted, start, statuses, with_card
from tests.nodes.features.stations.virtual_site import POINT

STRANGER = "https://else.example/results"


@pytest.mark.parametrize(
    "what", ["another origin", "another's driver", "nobody's driver", "ended", "unknown location", "no station"]
)
@at_quay
async def test_a_start_that_is_refused_makes_no_session(quay, what):
    north = quay.north
    if what != "no station":
        await quay.box()
    asked = {"token": north.token("app"), "location_id": "quay"}
    match what:
        case "another origin":
            asked["response_url"] = STRANGER
        case "another's driver":
            asked["token"] = quay.south.token("app")
        case "nobody's driver":
            asked["token"] = north.token("app", owner="FR-ONE")
        case "ended":
            await quay.do("DELETE", "/v1/partners/north")
        case "unknown location":
            asked["location_id"] = "other"
        case "no station":
            await quay.operator.delete("CP1")
    result = await quay.command(north, "START_SESSION", **asked)
    assert result == ("NOT_SUPPORTED" if what == "no station" else "REJECTED")
    assert quay.node.actor.point(POINT).session is None


@at_quay
async def test_only_its_own_party_stops_a_session_and_only_from_its_origin(quay):
    box = await with_card(quay)
    await box.begin("CARD")
    await asyncio.sleep(1)
    asked = {"session_id": quay.north.sessions[0]["id"]}
    assert await quay.command(quay.south, "STOP_SESSION", **asked) == "UNKNOWN_SESSION"
    assert await quay.command(quay.north, "STOP_SESSION", response_url=STRANGER, **asked) == "REJECTED"
    assert quay.node.actor.point(POINT).session.ended_ms is None


@at_quay
async def test_a_stop_that_the_station_rejects_is_not_reported_as_done(quay):
    box = await with_card(quay)
    box.replies["RemoteStopTransaction"] = "Rejected"
    await box.begin("CARD")
    await asyncio.sleep(1)
    await quay.command(quay.north, "STOP_SESSION", session_id=quay.north.sessions[0]["id"])
    assert quay.north.results == ["REJECTED"]


@pytest.mark.parametrize(("failure", "calls"), [(DOWN, 4), (envelope(code=2001), 1), ("unregistered", 0)])
@at_quay
async def test_a_result_is_repeated_only_while_the_party_may_take_it(quay, failure, calls):
    box = await quay.box()
    box.replies[box.start_action] = None
    await start(quay)
    if failure == "unregistered":
        await quay.call(quay.north, "DELETE", "credentials")
    quay.north.failures["results"] = failure
    await asyncio.sleep(100)
    assert quay.north.called.count("results") == calls


@at_quay
async def test_a_token_must_be_its_platforms_and_at_its_own_address(quay, monkeypatch):
    north = quay.north
    assert (await quay.push(north, north.token("CARD", owner="FR-ONE"))).status == 404
    assert (await quay.call(north, "PUT", "tokens/DE/NOR/CARD", quay.south.token("CARD"))).status == 404
    assert (await quay.call(north, "PUT", "tokens/DE/NOR/OTHER", north.token("CARD"))).code == 2001
    assert (await quay.call(north, "PATCH", "tokens/DE/NOR/CARD", north.token("CARD"))).status == 404
    monkeypatch.setattr(tokens, "TOKENS_MAX", 1)
    assert [(await quay.push(north, north.token(uid))).code for uid in ("CARD", "MORE", "CARD")] == [1000, 2000, 1000]
    await quay.connect(north)
    assert (await quay.call(north, "GET", "tokens/DE/NOR/CARD")).status == 404


@at_quay
async def test_only_a_change_of_a_cards_validity_clears_caches(quay):
    box = await with_card(quay)
    box.settings["AuthorizationCacheEnabled"] = "true"
    box.replies["GetLocalListVersion"] = {"listVersion": 0}
    await box.authorize("CARD")
    for members, clearings in (({"type": "APP_USER"}, 0), ({}, 1), ({}, 1)):
        await quay.push(quay.north, quay.north.token("CARD", valid=False, **members))
        await asyncio.sleep(300)
        assert len(box.heard("ClearCache")) == clearings


@pytest.mark.parametrize("response", [envelope(code=2004), envelope(code=2000, status=404)])
@at_quay
async def test_a_token_that_its_party_no_longer_knows_is_refused(quay, response):
    await quay.push(quay.north, quay.north.token("CARD", "ALLOWED_OFFLINE"))
    quay.north.failures["tokens"] = response
    assert not await is_accepted(await quay.box())


@pytest.mark.parametrize("what", ["not accepted", "no provider", "unregistered", "not asked"])
@at_quay
async def test_a_party_is_shown_no_card_unless_it_sends_drivers_and_answers_about_them(quay, what):
    north = quay.north
    north.responses["CARD"] = {}
    match what:
        case "not accepted":
            await quay.connect(north, accept_drivers=False)
        case "no provider":
            north.role = "NAP"
            await quay.connect(north)
        case "unregistered":
            await quay.call(north, "DELETE", "credentials")
        case "not asked":
            north.modules["tokens"] = "RECEIVER"
            await quay.connect(north)
    assert not await is_accepted(await quay.box())
    assert not north.asked
    partner = await quay.do("GET", "/v1/partners/north")
    assert partner["theirs"]["send_drivers"] is (what == "not asked")


@at_quay
async def test_a_hub_is_left_to_find_the_owner_of_a_card(quay):
    hub = Platform("hub", "NL-HUB", "HUB")
    await quay.connect(hub, hub_clients=["FR-ONE"])
    hub.responses["CARD"] = {"token": hub.token("CARD", owner="FR-ONE")}
    assert await is_accepted(await quay.box())


@pytest.mark.parametrize("what", ["pass", "list", "location"])
@at_quay
async def test_nothing_is_told_before_it_is_on_disk(quay, what):
    north = quay.north
    box = await with_card(quay)
    await asyncio.sleep(1)
    acts = {
        "pass": lambda: box.authorize("CARD"),
        "list": lambda: quay.call(north, "GET", "locations"),
        "location": lambda: quay.do("PUT", "/v1/locations/quay", QUAY | {"city": "Delft"}),
    }
    with quay.stalled_disk():
        if what == "list":
            quay.node.ocpi.parties.change("north", tokens=2)
        acting = asyncio.create_task(acts[what]())
        await asyncio.sleep(2)
        assert not acting.done()
        assert north.objects["locations"]["quay"]["city"] == "Utrecht"
    await acting


@pytest.mark.parametrize("reason", ["no lease", "fenced", "forked"])
@at_quay
async def test_a_node_that_may_not_act_calls_nobody(quay, lease, reason):
    north = quay.north
    north.failures["cdrs"] = DOWN
    await quay.charge(await with_card(quay), "CARD")
    if reason == "no lease":
        lease.is_valid = False
    elif reason == "fenced":
        quay.node.events.fenced()
    else:
        quay.node.events.forked("a restored backup")
    north.called.clear()
    await asyncio.sleep(1_000)
    assert north.called == []


@at_quay
async def test_a_process_whose_lease_is_valid_calls(quay, lease):
    assert quay.node.lease is lease
    await quay.charge(await with_card(quay), "CARD")
    assert len(quay.north.cdrs) == 1


@at_quay
async def test_a_whitelisted_card_has_one_pass_for_its_authorize_and_its_start(quay):
    box = await with_card(quay)
    await box.authorize("CARD")
    await quay.charge(box, "CARD")

    def count(connection):
        return connection.exec_driver_sql("select count(*) from ocpi_pass").scalar()

    assert await quay.node.partners.books.read(count) == 1


@at_quay
async def test_a_start_by_app_that_another_card_takes_over_costs_its_party_nothing(quay):
    box = await quay.box()
    await start(quay)
    await box.begin("ANA1")
    await asyncio.sleep(60)
    await box.end(1_100)
    await asyncio.sleep(1_000)
    assert ([session["status"] for session in quay.north.sessions], await quay.owed(quay.north)) == (["INVALID"], 0)


@at_quay
async def test_a_node_with_an_outdated_database_lists_nothing(quay):
    quay.node.rollback_detector.forked = "a restored backup"
    assert (await quay.call(quay.north, "GET", "cdrs")).status == 503


@at_quay
async def test_a_request_needs_the_scheme_a_known_version_and_plain_digits(quay):
    headers = authorization(quay.north.secret)
    assert (
        await quay.http("GET", "/ocpi/versions", headers={"Authorization": f"Bearer {quay.north.secret}"})
    ).status == 401
    assert (await quay.http("GET", "/ocpi/2.1.1/locations", headers=headers)).code == 3002
    assert (await quay.call(quay.north, "GET", "locations?offset=%C2%B2")).code == 2001


@pytest.mark.parametrize("what", ["another's id", "too many roles", "another origin"])
@at_quay
async def test_a_registration_that_is_refused(quay, what):
    west = await invited(quay, Platform("west", "DE-NOR" if what == "another's id" else "FR-WES"))
    credentials = west.credentials()
    if what == "too many roles":
        credentials["roles"] = [credentials["roles"][0] | {"party_id": f"{number:03}"} for number in range(201)]
    elif what == "another origin":
        west.failures["details"] = envelope({"endpoints": [{"identifier": "cdrs", "url": STRANGER}]})
    assert (await quay.call(west, "POST", "credentials", credentials)).code == 2001
    assert (await quay.state_of(west))["state"] == "invited"


@at_quay
async def test_a_connection_needs_endpoints_at_its_origins(quay):
    direct = {"origins": [quay.north.base], "accept_drivers": False, "endpoints": {"locations": STRANGER}, "token": "t"}
    assert "else.example" in (await quay.do("POST", "/v1/partners/west/ocpi", direct, 422))["detail"]
    del quay.north.modules["credentials"]
    assert "no endpoint for credentials" in (await quay.connect(quay.north, 422))["detail"]


@at_quay
async def test_success_needs_a_status_of_http_too(quay):
    quay.north.failures["cdrs"] = envelope(status=302)
    await quay.charge(await with_card(quay), "CARD")
    assert (await quay.state_of(quay.north))["unconfirmed_cdrs"] == 1


@at_quay
async def test_a_party_without_receivers_is_sent_nothing_and_can_pull(quay):
    north = quay.north
    north.modules = {"credentials": "SENDER"}
    await quay.connect(north)
    north.called.clear()
    await quay.charge(await with_card(quay), "CARD")
    await asyncio.sleep(1_000)
    assert (north.called, (await quay.state_of(north))["problems"]) == ([], {})
    assert len((await quay.call(north, "GET", "cdrs")).data) == 1


@pytest.mark.parametrize("failure", [DOWN, envelope(code=2001)])
@at_quay
async def test_a_location_does_not_wait_for_a_tariff_that_fails(quay, failure):
    north = quay.north
    await quay.box()
    await asyncio.sleep(1)
    north.failures["tariffs"] = failure
    await quay.ask(ChangePoint(price_per_kwh_minor=7))
    await quay.ask(ReportFault("cable"))
    await asyncio.sleep(60)
    assert statuses(north) == ["OUTOFORDER"]
    north.failures.clear()
    await asyncio.sleep(600)
    assert "7-BRL-per-kwh" in north.objects["tariffs"]


@pytest.mark.parametrize(("failure", "is_repeated"), [(None, False), (envelope(code=2001), False), (DOWN, True)])
@at_quay
async def test_the_last_state_of_a_session_is_sent_until_it_is_taken_or_refused(quay, failure, is_repeated):
    quay.north.failures["sessions"] = failure
    await quay.charge(await with_card(quay), "CARD")
    await asyncio.sleep(60)
    await quay.node.stop()
    quay.north.called.clear()
    await quay.start()
    await asyncio.sleep(1)
    assert ("sessions" in quay.north.called) is is_repeated


@at_quay
async def test_a_running_session_is_sent_again_after_a_restart(quay):
    await (await with_card(quay)).begin("CARD")
    await asyncio.sleep(1)
    assert quay.north.objects["sessions"].popitem()[1]["status"] == "ACTIVE"
    await quay.restart()
    await asyncio.sleep(1)
    assert len(quay.north.sessions) == 1


@at_quay
async def test_a_session_without_energy_is_completed_if_its_station_has_begun_it(quay):
    await quay.charge(await with_card(quay), "CARD", energy_wh=0)
    assert [session["status"] for session in quay.north.sessions] == ["COMPLETED"]


@at_quay
async def test_a_party_that_has_unregistered_gets_its_session_when_it_is_back(quay):
    box = await with_card(quay)
    await box.begin("CARD")
    await quay.call(quay.north, "DELETE", "credentials")
    await box.end(1_100)
    await asyncio.sleep(60)
    await quay.connect(quay.north)
    assert [session["status"] for session in quay.north.sessions] == ["COMPLETED"]
