"""Handshakes, and who may call what."""

import asyncio

import pytest

from nodes.domain.commands import Reserve
from nodes.domain.ocpi import origin_of
from nodes.domain.partners.contract import contract_id
from nodes.errors import NoAgreement
from nodes.ports import WebResponse
from nodes.requests.actions import AskPartner
from nodes.requests.request import Request
from tests.nodes.features.ocpi.party import Platform, authorization, envelope
from tests.nodes.features.ocpi.quay import at_quay
from tests.nodes.features.ocpi.steps import invited
from tests.nodes.features.stations.virtual_site import POINT, START_MS

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("url", "origin"),
    [
        ("HTTPS://Ocpi.Example:443/a?b=c", "https://ocpi.example"),
        ("http://[::1]:8080", "http://[::1]:8080"),
        ("https://ocpi.example@other.example/", None),
        ("https://ocpi.example\\@other.example/", None),
        ("https://ocpi.example#.other.example/", None),
        ("https://ocpi.example/\n", None),
        ("https://\u212a.example/", None),
        ("ftp://ocpi.example/", None),
    ],
)
def test_the_origin_of_an_address(url, origin):
    assert origin_of(url) == origin


@at_quay
async def test_an_invited_party_registers_once_and_may_repeat_a_renewal_whose_response_was_lost(quay):
    west = await invited(quay, Platform("west", "FR-WES"))
    assert (await quay.call(west, "GET", "locations")).status == 401
    assert (await quay.do("GET", "/v1/partners/west"))["notes"] == []
    west.secret = (await quay.call(west, "POST", "credentials", west.credentials())).data["token"]
    assert list(west.objects["locations"]) == ["quay"]
    lost = (await quay.call(west, "PUT", "credentials", west.credentials())).data["token"]
    await quay.restart()
    former = west.secret
    west.secret = (await quay.call(west, "PUT", "credentials", west.credentials())).data["token"]
    statuses = [
        (await quay.http("GET", "/ocpi/versions", headers=authorization(secret))).status
        for secret in (former, lost, west.secret, former)
    ]
    assert statuses == [200, 401, 200, 401]


@at_quay
async def test_a_registration_does_not_outlive_its_invitation(quay):
    west = await invited(quay, Platform("west", "FR-WES"))
    west.takes_s = 2
    registering = asyncio.create_task(quay.call(west, "POST", "credentials", west.credentials()))
    await asyncio.sleep(1)
    await quay.do("DELETE", "/v1/partners/west")
    assert (await registering).status == 401
    assert (await quay.state_of(west))["state"] == "unregistered"


@at_quay
async def test_a_party_cannot_take_the_id_of_another(quay):
    refusal = await quay.connect(Platform("west", "DE-NOR"), 422)
    assert "DE-NOR is connected already" in refusal["detail"]
    assert [item["node"] for item in (await quay.do("GET", "/v1/partners"))["items"]] == ["north", "south"]


@pytest.mark.parametrize(
    ("module", "response", "words"),
    [
        ("versions", WebResponse(302), "HTTP 302 without a status of OCPI"),
        ("versions", envelope([{"version": "2.1.1", "url": "x"}]), "doesn't offer OCPI 2.3.0 or 2.2.1"),
        ("details", envelope({"endpoints": [{"identifier": "cdrs", "url": "https://else.example/"}]}), "else.example"),
        ("credentials", envelope(code=3001, status_message="not secret-of-north"), "status 3001: not …"),
    ],
)
@at_quay
async def test_a_handshake_that_fails_says_why_and_keeps_the_connection(quay, module, response, words):
    quay.north.failures[module] = response
    assert words in (await quay.connect(quay.north, 422))["detail"]
    assert (await quay.call(quay.north, "GET", "locations")).data


@at_quay
async def test_what_an_operator_cannot_connect(quay):
    body = {"origins": ["https://west.example"], "accept_drivers": True}
    for name, more, words in (
        ("server1", {}, "a name that no node has"),
        ("west", {"origins": ["http://west.example"]}, "expected https"),
        ("west", {"origins": ["https://west.example/ocpi"]}, "without a path"),
        ("west", {"group": "none"}, "no such group"),
        ("west", {"endpoints": {}}, "drivers need a handshake"),
    ):
        assert words in (await quay.do("POST", f"/v1/partners/{name}/ocpi", body | more, 422))["detail"]
    assert "as NL-REC" in (await quay.do("PUT", "/v1/company", {"party": "NL-NEW"}, 422))["detail"]
    terms = {"accept_drivers": True, "send_drivers": True}
    assert "outside party" in (await quay.do("PUT", "/v1/partners/north", terms, 422))["detail"]


@at_quay
async def test_a_node_with_the_name_of_a_party_gets_nothing_of_it(quay):
    contract = contract_id(bytes(12), "north")
    booking = Request(POINT, Reserve(contract, START_MS + 3_600_000, START_MS + 7_200_000))
    with pytest.raises(NoAgreement, match="outside party"):
        await quay.node.handle(booking, forwarded_by="north")
    with pytest.raises(NoAgreement, match="outside party"):
        await quay.node.handle(Request("server1", AskPartner("Sync", {})), forwarded_by="north")
    with pytest.raises(NoAgreement, match="outside party"):
        quay.node.roaming.current.partner_driver_of(f"contract:{contract}", "north")


@at_quay
async def test_wrong_tokens_are_limited_and_do_not_lock_a_party_out(quay):
    tries = [quay.http("GET", "/ocpi/versions", headers=authorization("guess")) for _ in range(60)]
    assert {reply.status for reply in await asyncio.gather(*tries)} == {401, 429}
    assert (await quay.call(quay.north, "GET", "locations/")).data


@at_quay
async def test_a_party_whose_drivers_are_not_accepted_stores_no_token(quay):
    way = {"versions_url": f"{quay.north.base}/versions", "token_a": "secret-of-north"}
    await quay.do("POST", "/v1/partners/north/ocpi", {"origins": [quay.north.base], "accept_drivers": False, **way})
    assert (await quay.push(quay.north, quay.north.token("CARD"))).status == 403
