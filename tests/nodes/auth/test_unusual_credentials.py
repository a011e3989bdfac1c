"""Requests whose credentials or origin are unusual in one respect."""

import pytest
import pytest_asyncio

from nodes.api.middleware.caller import is_tls
from nodes.auth.permissions import LegacyApi
from nodes.domain.partners.contract import contract_id
from nodes.features.partners.contracts import CONTRACT_TOKEN
from tests.nodes.attacks.network import network
from tests.nodes.running import running_node

pytestmark = pytest.mark.asyncio(loop_scope="module")


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def net(tmp_path_factory):
    async with network(tmp_path_factory.mktemp("requests"), seed_contract=LegacyApi.OPEN) as running:
        yield running


async def status_with(net, headers):
    async with net.session.get(f"{net.nodes['server1'].url}/v1/session", headers=headers) as response:
        return response.status


async def test_a_valid_token_beside_another_counts_for_nothing(net):
    (ana,) = net.ring.bearer().items()
    (node,) = net.ring.bearer("node", "server2").items()
    for_ana = "Recarga-On-Behalf-Of", net.ring.token()
    assert [await status_with(net, headers) for headers in ([ana], [node, for_ana])] == [200, 200]
    assert await status_with(net, [("Authorization", "Basic YTpi"), ana]) == 401
    assert await status_with(net, [node, for_ana, for_ana]) == 401


async def test_a_node_vouches_for_one_contract_at_a_time(net):
    (node,) = net.ring.bearer("node", "server2").items()
    for_guest = "Recarga-On-Behalf-Of", CONTRACT_TOKEN + contract_id(b"twelve bytes", "server2")
    assert await status_with(net, [node, for_guest]) == 200
    assert await status_with(net, [node, for_guest, for_guest]) == 401


async def test_probes_are_answered_whatever_their_headers_claim(net):
    assert (await net.guest(Recarga_Forwarded_By="server2").get("/healthz")).status == 200


async def test_a_browser_with_an_expired_cookie_is_told_to_sign_in(net):
    assert (await net.browser(net.ring.token(age_s=7_200)).reserve()).status == 401


async def test_an_operator_of_other_nodes_gets_no_export(net):
    assert (await net.caller("operator", "root", nodes=["server2"]).get("/v1/export/journal")).status == 403


async def test_a_page_of_another_site_changes_something_only_with_a_token(net):
    create = "/?nome=A&localizacao=Recife&potencia_maxima=22&tipo_conector=CCS2&preco_kwh=1.89"
    for host in ("charging.example", "web"):  # the second is also the value of the web client's header
        assert (await net.guest().send("POST", create, Host=host, Sec_Fetch_Site="cross-site")).status == 403
    operator = net.caller("operator", "root")
    assert (await operator.send("POST", create, Host="charging.example", Sec_Fetch_Site="cross-site")).status == 200


async def test_a_link_from_another_site_opens_a_node_without_keys(tmp_path):
    async with running_node(tmp_path) as client:
        assert (await client.get("/v1/points", headers={"Sec-Fetch-Site": "cross-site"})).status == 200


async def test_tls_at_the_node_needs_no_header_of_a_proxy():
    assert (is_tls([], "https"), is_tls([], "http")) == (True, False)
