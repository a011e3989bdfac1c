"""Which response a driver gets when none of their company's nodes has found a booking at a partner."""

from types import SimpleNamespace

import pytest

from nodes.domain.commands import Cancel, Reserve
from nodes.errors import NodeBusy, PeerTimeout
from nodes.features.partners.vouching import Vouching, _may_know_better, _most_cautious
from nodes.requests.principal import Role
from nodes.requests.request import Request
from nodes.responses.problems import NO_AGREEMENT, NOT_FOUND, UNKNOWN_NODE, error_response, problem
from nodes.responses.response import Response
from tests.nodes.features.partners.companies import A, agree

BUSY = error_response(NodeBusy("full"))
LOST = error_response(PeerTimeout("b1", "lost"))
MISSING = problem(NOT_FOUND, "no such reservation")
UNASKED = problem(UNKNOWN_NODE, "b2 knows no node b1")
REFUSED = problem(NO_AGREEMENT, "none")
EMPTY = Response(200, b'{"items":[]}')


@pytest.mark.parametrize(
    ("own", "siblings", "told"),
    [
        (BUSY, LOST, LOST),
        (MISSING, BUSY, BUSY),
        (MISSING, UNASKED, UNASKED),
        (REFUSED, UNASKED, REFUSED),
        (EMPTY, UNASKED, EMPTY),
    ],
)
def test_a_driver_is_not_told_more_than_is_certain(own, siblings, told):
    assert _most_cautious([own, siblings]) is told


@pytest.mark.parametrize(("meeting_s", "status"), [(10**6, 503), (0, 201)])
async def test_a_booking_passes_over_an_unknown_node_of_its_company_only_long_after_the_start(
    net, monkeypatch, meeting_s, status
):
    monkeypatch.setattr("nodes.features.partners.vouching._MEETING_S", meeting_s)
    await agree(net)
    ana = net.caller(net.token(Role.DRIVER, "ana", "server0", A), A)
    assert (await ana.reserve("server2.a")).status == status


def test_a_new_booking_does_not_pass_over_a_node_that_has_not_met_the_owner():
    unmet = problem(UNKNOWN_NODE, "b1 knows no node a", node="a")
    assert not _may_know_better(Request("a.p", Reserve("ana", 1, 2)), unmet)
    assert _may_know_better(Request("a.p", Cancel("a.p.r1-1")), unmet)


@pytest.mark.parametrize("answer", [problem(UNKNOWN_NODE, "x", node="a"), problem(NOT_FOUND, "x", node="b1")])
async def test_what_a_node_of_the_company_says_itself_is_passed_on(answer):
    async def send(*_):
        return answer

    vouching = Vouching("b2", SimpleNamespace(monotonic_s=lambda: 0), None, None, None, None, send, None, None)
    assert await vouching._relay(Request("a.p", Reserve("ana", 1, 2)), "b1") is answer
