"""What a node checks before it relays a driver's request, receives a guest, or indexes its cards for a partner."""

import pytest

from nodes.domain.partners.agreement import Terms
from nodes.domain.partners.contract import contract_id
from nodes.errors import Forked, NoAgreement
from nodes.features.partners.contracts import CONTRACT_TOKEN
from nodes.features.partners.roaming import PartnerRoaming
from nodes.requests.actions import AskPartner, ReadReservation
from nodes.requests.principal import Caller, Principal, Role
from nodes.requests.request import Request
from tests.nodes.features.partners.examples import BOOKED, HOME, OWNER
from tests.nodes.features.partners.rig import Rig

ANA = Caller(Principal(Role.DRIVER, "ana", nodes=frozenset([HOME])), "token")
REQUEST = Request(OWNER, ReadReservation(BOOKED.id, "ana"), caller=ANA)


@pytest.fixture
def rig():
    return Rig()


@pytest.fixture
def roaming(rig):
    return PartnerRoaming(HOME, rig.partners, check_history=lambda: None)


def test_a_node_vouches_only_where_it_sends_drivers(rig, roaming):
    assert roaming.vouches_for(REQUEST, None)
    rig.agreements.change(OWNER, own=Terms(accept_drivers=True))
    assert not roaming.vouches_for(REQUEST, None)


async def test_a_node_with_outdated_data_relays_nothing(rig):
    def check_history():
        raise Forked(HOME, "a restored backup")

    with pytest.raises(Forked):
        await PartnerRoaming(HOME, rig.partners, check_history).relay(REQUEST, OWNER, None)
    assert rig.sent == []


def test_a_node_with_the_name_of_an_outside_party_brings_no_guest(rig, roaming):
    contract = contract_id(b"twelve bytes", OWNER)
    assert roaming.partner_driver_of(CONTRACT_TOKEN + contract, OWNER).principal.sub == contract
    rig.agreements.change(OWNER, is_outside=True)
    with pytest.raises(NoAgreement, match="outside party"):
        roaming.partner_driver_of(CONTRACT_TOKEN + contract, OWNER)


async def test_a_node_with_the_name_of_an_outside_party_neither_books_nor_checks_cards(rig):
    rig.agreements.change(OWNER, is_outside=True)
    with pytest.raises(NoAgreement, match="outside party"):
        await rig.partners.check_agreement(OWNER, "key")
    with pytest.raises(NoAgreement, match="outside party"):
        await rig.partners.respond(AskPartner("VouchCard", {"id_tag": "CARD"}), OWNER)


async def test_no_index_of_cards_is_built_for_a_node_without_an_agreement(rig):
    with pytest.raises(NoAgreement):
        await rig.partners.home_cards.prepare("stranger")
