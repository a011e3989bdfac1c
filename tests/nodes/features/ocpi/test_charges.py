"""Commands, sessions and CDRs."""

import asyncio

import pytest

from nodes.domain.partners.contract import contract_id
from nodes.ports import WebResponse
from tests.nodes.features.ocpi.party import envelope
from tests.nodes.features.ocpi.quay import QUAY, at_quay
from tests.nodes.features.ocpi.steps import start, with_card
from tests.nodes.features.stations.virtual_site import VERSIONS

pytestmark = pytest.mark.slow


async def correct(quay, bill_id, **change):
    await quay.do("POST", f"/v1/bills/{bill_id}/corrections", {"reason": "why", **change}, 201)
    await asyncio.sleep(1)


def totals(cdrs):
    return [cdr["total_cost"]["incl_vat"] for cdr in cdrs]


@pytest.mark.parametrize("version", VERSIONS)
@at_quay
async def test_a_charge_by_app_from_its_start_to_its_cdr(quay, version):
    north = quay.north
    box = await quay.box(version)
    assert await start(quay) == "ACCEPTED"
    assert [(session["status"], session["kwh"]) for session in north.sessions] == [("PENDING", 0)]
    assert await start(quay) == "REJECTED"
    assert await box.begin(box.last_tag()) == "Accepted"
    await asyncio.sleep(600)
    await box.meter(2_500)
    [running] = north.sessions
    assert (running["status"], running["kwh"], *totals([running])) == ("ACTIVE", 1.5, 15)
    assert await quay.command(north, "STOP_SESSION", session_id=running["id"]) == "ACCEPTED"
    assert north.sessions[0]["status"] == "ACTIVE"
    await box.end(3_000)
    await asyncio.sleep(1)
    assert north.results == ["ACCEPTED", "ACCEPTED"]
    assert [(session["status"], session["kwh"]) for session in north.sessions] == [("COMPLETED", 2)]
    assert (totals(north.cdrs), await quay.owed(north)) == ([20], 2_000)
    assert north.cdrs[0]["session_id"] == running["id"]
    assert not quay.south.sessions + quay.south.cdrs


@pytest.mark.parametrize(("reply", "result"), [("Rejected", "REJECTED"), (None, "TIMEOUT")])
@at_quay
async def test_a_start_that_the_station_does_not_take_costs_nothing_and_lets_no_later_car_charge(quay, reply, result):
    box = await quay.box()
    box.replies[box.start_action] = reply
    await start(quay)
    await asyncio.sleep(59)
    assert quay.north.results == [result]
    assert await box.begin(box.last_tag()) == "Invalid"
    await asyncio.sleep(1_000)
    assert [session["status"] for session in quay.north.sessions] == ["INVALID"]
    assert await quay.owed(quay.north) == 0


@pytest.mark.parametrize(
    ("response", "is_refused"),
    [
        (envelope(code=2001), True),
        (WebResponse(422), True),
        (envelope(code=3000), False),
        (envelope(code=2000, status=401), False),
        (envelope(code=1000, status=500), False),
        (WebResponse(200, b"<html>Welcome</html>"), False),
    ],
)
@at_quay
async def test_a_cdr_is_repeated_until_it_is_confirmed_or_refused(quay, response, is_refused):
    quay.north.failures["cdrs"] = response
    await quay.charge(await with_card(quay), "CARD")
    state = await quay.state_of(quay.north)
    assert (state["unconfirmed_cdrs"], state["refused_cdrs"]) == (not is_refused, is_refused)
    await quay.node.stop()
    quay.north.failures.clear()
    await quay.start()
    await asyncio.sleep(1)
    assert len(quay.north.cdrs) == (not is_refused)
    await quay.do("POST", "/v1/partners/north/ocpi/repetitions")
    state = await quay.state_of(quay.north)
    assert (totals(quay.north.cdrs), state["unconfirmed_cdrs"], state["refused_cdrs"]) == ([20], 0, 0)


@at_quay
async def test_a_conflict_confirms_a_cdr(quay):
    quay.north.failures["cdrs"] = envelope(code=2000, status=409)
    await quay.charge(await with_card(quay), "CARD")
    state = await quay.state_of(quay.north)
    assert (state["unconfirmed_cdrs"], state["refused_cdrs"]) == (0, 0)


@at_quay
async def test_a_refused_cdr_is_credited_too_and_stays_disputed_until_the_operator_ends_that(quay):
    quay.north.failures["cdrs"] = envelope(code=2001, status_message="duplicate")
    await quay.charge(await with_card(quay), "CARD")
    quay.north.failures.clear()
    await correct(quay, "server1.b1", energy_wh=1_000)
    assert (totals(quay.north.cdrs), await quay.owed(quay.north)) == ([-20, 10], 1_000)
    assert (await quay.state_of(quay.north))["refused_cdrs"] == 1
    assert (await quay.http("DELETE", "/v1/statements/disputes/server1.b1?if_version=0")).status == 412
    assert (await quay.do("DELETE", "/v1/statements/disputes/server1.b1"))["dispute"] is None
    assert (await quay.state_of(quay.north))["refused_cdrs"] == 0


@at_quay
async def test_a_client_that_its_hub_cannot_reach_holds_up_no_other_and_is_tried_again(quay):
    north = quay.north
    box = await with_card(quay)
    north.failures = dict.fromkeys(("cdrs", "sessions"), envelope(code=4003))
    await quay.charge(box, "CARD")
    north.failures.clear()
    await box.begin("CARD", 3_000)
    await box.end(3_100)
    await asyncio.sleep(5)
    assert 1 in totals(north.cdrs)
    await asyncio.sleep(600)
    assert (sorted(totals(north.cdrs)), [each["status"] for each in north.sessions]) == ([1, 20], ["COMPLETED"] * 2)
    assert (await quay.state_of(north))["refused_cdrs"] == 0


@at_quay
async def test_a_party_that_leaves_without_its_cdr_opens_an_alert_and_its_name_passes_to_no_other(quay):
    north = quay.north
    north.failures["cdrs"] = WebResponse(503)
    await quay.charge(await with_card(quay), "CARD")
    await quay.call(north, "DELETE", "credentials")
    await asyncio.sleep(3_700)
    assert "it has unregistered" in str(await quay.do("GET", "/v1/alerts"))
    north.owner = "ES-OTH"
    assert "charges of another company" in (await quay.connect(north, 422))["detail"]
    pull_only = {"origins": [north.base], "accept_drivers": False, "endpoints": {}}
    await quay.do("POST", "/v1/partners/north/ocpi", pull_only, 422)


@at_quay
async def test_cdrs_never_change_and_their_times_never_go_back(quay):
    await quay.charge(await with_card(quay), "CARD")
    await quay.do("PUT", "/v1/locations/quay", QUAY | {"address": "Renamed 1"})
    quay.clock.jump(-3_600_000)
    await quay.restart()
    await correct(quay, "server1.b1", energy_wh=1_000)
    cdrs = quay.north.cdrs
    assert [cdr["cdr_location"]["address"] for cdr in cdrs] == ["Wilgenkade 3", "Wilgenkade 3", "Renamed 1"]
    assert cdrs[0]["last_updated"] < cdrs[1]["last_updated"] < cdrs[2]["last_updated"]
    assert (await quay.call(quay.north, "GET", f"cdrs?date_from={cdrs[1]['last_updated']}")).data == cdrs[1:]
    assert await quay.do("GET", "/v1/statements/bills?partner=north&month=2026-05&side=receivable&format=ocpi") == cdrs
    assert quay.north.sessions[0]["kwh"] == 2


@at_quay
async def test_a_restored_node_uses_no_id_of_a_cdr_or_session_again(quay):
    await with_card(quay)
    quay.back_up()
    await quay.restart()
    await quay.charge(await quay.box(), "CARD")
    await quay.restore()
    await quay.charge(await quay.box(), "CARD", 3_000, 1_000)
    assert [bill["id"] for bill in (await quay.do("GET", "/v1/bills"))["items"]] == ["server1.b1"]
    assert len({cdr["id"] for cdr in quay.north.cdrs}) == 2
    assert [session["kwh"] for session in quay.north.sessions] == [2, 1]


@at_quay
async def test_a_charge_that_outlasts_the_agreement_is_reported_and_nothing_else(quay):
    box = await with_card(quay)
    await box.begin("CARD")
    await quay.do("DELETE", "/v1/partners/north")
    await asyncio.sleep(600)
    await box.end(3_000)
    await asyncio.sleep(1)
    assert (totals(quay.north.cdrs), quay.north.sessions[0]["status"]) == ([20], "COMPLETED")
    assert quay.north.objects["locations"]["quay"]["evses"][0]["status"] == "CHARGING"
    assert [(await quay.call(quay.north, "GET", module)).status for module in ("cdrs", "locations")] == [200, 401]


@at_quay
async def test_a_bill_cannot_be_moved_to_a_party_without_its_pass(quay):
    await quay.charge(await quay.box(), "ANA1")
    await correct(quay, "server1.b1", driver_id=contract_id(bytes(12), "north"))
    await asyncio.sleep(60)
    assert (await quay.state_of(quay.north))["problems"] == {}
    assert (totals(quay.north.cdrs), quay.north.sessions) == ([20], [])


@at_quay
async def test_refused_starts_leave_no_pass_and_are_limited(quay):
    await quay.box()
    body = {"response_url": f"{quay.north.base}/results", "token": quay.north.token("app"), "location_id": "quay"}
    starts = [quay.call(quay.north, "POST", "commands/START_SESSION", body) for _ in range(201)]
    assert [reply.status for reply in await asyncio.gather(*starts)] == [200] * 200 + [429]

    def count(connection):
        return connection.exec_driver_sql("select count(*) from ocpi_pass").scalar()

    assert await quay.node.partners.books.read(count) == 1
