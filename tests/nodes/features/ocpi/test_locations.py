"""What is published, and how it reaches the parties."""

import asyncio

from nodes.domain.commands import ChangePoint, ReportFault
from nodes.ports import WebResponse
from tests.nodes.features.ocpi.party import envelope
from tests.nodes.features.ocpi.quay import QUAY, at_quay
from tests.nodes.features.ocpi.steps import statuses
from tests.nodes.features.stations.virtual_site import ELSEWHERE, POINT, SECOND

IDLE = {"currency": "BRL", "energy": 0.5, "idle": {"per_min": 0.1, "after_min": 10}, "vat": 10, "tax_included": True}


def tariff_of(platform):
    [connector] = platform.objects["locations"]["quay"]["evses"][0]["connectors"]
    return platform.objects["tariffs"][connector["tariff_ids"][0]]


@at_quay
async def test_a_party_that_hangs_or_fails_at_one_location_delays_no_change(quay):
    await quay.box()
    await quay.do("PUT", "/v1/locations/b", QUAY | {"evses": [{"point_id": ELSEWHERE}]})
    quay.south.takes_s = 1_000
    await quay.ask(ReportFault("cable"))
    assert statuses(quay.north) == ["OUTOFORDER"]
    await asyncio.sleep(3_700)
    assert "south have failed for an hour; locations: " in str(await quay.do("GET", "/v1/alerts"))
    quay.south.takes_s = 0
    await asyncio.sleep(59)
    assert statuses(quay.south) == ["OUTOFORDER"]
    assert (await quay.state_of(quay.south))["problems"] == {}


@at_quay
async def test_a_refused_location_is_shown_and_sent_again_later(quay):
    quay.north.failures["locations"] = envelope(code=2001, status_message="no\x1b[31m opening_times")
    await quay.ask(ReportFault("cable"))
    await quay.ask(ChangePoint(price_per_kwh_minor=5))
    [problem] = (await quay.state_of(quay.north))["problems"].values()
    assert problem == "1 refused, such as QUAY: HTTP 200, status 2001: no [31m opening_times"
    quay.north.failures.clear()
    await asyncio.sleep(600)
    assert statuses(quay.north) == ["OUTOFORDER"]


@at_quay
async def test_a_change_that_a_restart_has_cut_off_arrives(quay):
    quay.north.failures["locations"] = WebResponse(503)
    await quay.ask(ChangePoint(maintenance=True))
    await quay.node.stop()
    quay.north.failures.clear()
    await quay.start()
    await asyncio.sleep(1)
    assert statuses(quay.north) == ["INOPERATIVE"]


@at_quay
async def test_a_party_sees_its_groups_tariff_and_in_2_2_1_no_member_of_ours(quay):
    await quay.do("PUT", "/v1/groups/friends", {"drivers": []})
    await quay.do("PUT", "/v1/tariffs/cheap", IDLE | {"energy": 0.25})
    await quay.do("PUT", "/v1/tariffs/street", IDLE | {"groups": {"friends": "cheap"}})
    await quay.ask(ChangePoint(tariff="street"))
    assert "idle" in tariff_of(quay.south)
    assert "idle" not in tariff_of(quay.north)
    assert "idle after 10 min" in tariff_of(quay.north)["tariff_alt_text"][0]["text"]
    await quay.do("PUT", "/v1/groups/friends", {"drivers": ["@south"]})
    assert [tariff_of(each)["id"] for each in quay.platforms] == ["server1.street.v1", "server1.cheap.v1"]
    assert [each["id"] for each in (await quay.call(quay.north, "GET", "tariffs")).data] == ["server1.street.v1"]


@at_quay
async def test_a_point_keeps_its_location_and_uid_and_may_pass_its_evse_id_on(quay):
    first = {"point_id": POINT, "evse_id": "NL*REC*E1"}
    shown = await quay.do("PUT", "/v1/locations/QUAY", QUAY | {"evses": [first]})
    assert await quay.do("PUT", "/v1/locations/quay", shown["definition"]) == shown
    for name, evses, words in (
        ("other", [first], "can't move"),
        ("quay", [first | {"uid": "new"}], "must stay"),
        ("quay", [first, first], "given twice"),
        ("quay", [{"point_id": "server1.none"}], "no point"),
        ("other", [{"point_id": SECOND, "evse_id": "nlrece1"}], "has the evse_id"),
        ("quay", [{"point_id": SECOND, "uid": POINT.upper()}], "has the uid"),
        ("other", [], "1 to 500"),
    ):
        assert words in (await quay.do("PUT", f"/v1/locations/{name}", QUAY | {"evses": evses}, 422))["detail"]
    await quay.do("PUT", "/v1/locations/quay", QUAY | {"evses": [first | {"point_id": SECOND}]})
    await quay.restart()
    await asyncio.sleep(1)
    assert statuses(quay.north)[0] == "REMOVED" != statuses(quay.north)[1]


@at_quay
async def test_an_id_may_have_a_slash_and_pages_keep_their_order(quay):
    await quay.do("PUT", "/v1/locations/a%2Fb", QUAY | {"evses": [{"point_id": SECOND, "uid": "1/2"}]})
    assert (await quay.call(quay.north, "GET", "locations/A%2FB/1%2F2/1")).data["max_amperage"] == 32
    first = await quay.call(quay.north, "GET", "locations?limit=1")
    await quay.ask(ReportFault("cable"))
    second = await quay.call(quay.north, "GET", first.headers["link"].partition("2.2.1/")[2].partition(">")[0])
    assert [page.data[0]["id"] for page in (first, second)] == ["quay", "a/b"] == list(quay.north.objects["locations"])
