"""The failure detector: order, limits and indirect probes."""

import asyncio

import pytest

from nodes.cluster.membership.prober import Prober
from nodes.config import Limits
from nodes.domain.cluster import NodeState
from nodes.requests.actions import Ping
from nodes.requests.claims import PING_PAYLOAD, PingPayload
from nodes.requests.request import Request
from nodes.responses.response import Response
from nodes.util.supervisor import Supervisor
from tests.nodes.cluster.membership.nodes_meeting import Believer, claim
from tests.nodes.manual_clock import ManualClock, run_ready_tasks

LIMITS = Limits(probes_at_once=3, indirect_probes=2)


class Bench:
    """A node's prober, and peers that respond or hang, as the test sets."""

    def __init__(self) -> None:
        self.clock = ManualClock()
        self.believer = Believer("a", limits=LIMITS)
        self.asked: list[tuple[str, str | None]] = []
        self.under_way = 0
        self.silent: dict[str, None] = {}
        self.helpful = True
        self.prober = Prober(
            self.believer.members,
            self.believer.nodes,
            self.clock,
            self,
            LIMITS,
            write=self.write,
            read=self.read,
            supervisor=Supervisor(),
        )

    async def ask(self, node_id: str, url: str, request: Request, timeout_ms: int) -> Response:
        assert isinstance(request.action, Ping)
        self.asked.append((node_id, request.action.reach))
        self.under_way += 1
        try:
            if node_id in self.silent:
                await asyncio.Event().wait()
            reached = self.helpful if request.action.reach is not None else None
            said = PingPayload(claim(node_id), 0, 0, "", "", 0, (), reached)
            return Response(200, PING_PAYLOAD.dump_json(said))
        finally:
            self.under_way -= 1

    async def close(self) -> None:
        pass

    def write(self, to: str, about: str | None) -> PingPayload:
        return PingPayload(self.believer.members.claim, 0, 0, "", "", 0)

    def read(self, tidings: PingPayload, answered_at: str | None) -> None:
        self.believer.members.meet(tidings.sender, self.believer.now, answered=answered_at is not None)

    def know(self, *node_ids: str) -> None:
        for node_id in node_ids:
            node = self.believer.know(node_id)
            assert node is not None
            node.url = f"http://{node_id}:9000"


@pytest.fixture
async def bench() -> Bench:
    return Bench()


async def test_all_known_nodes_are_pinged_at_the_start_a_few_at_a_time(bench: Bench) -> None:
    """P10."""
    bench.know(*"bcdefg")
    bench.silent = dict.fromkeys("bcdefg")
    bench.prober.start()
    await run_ready_tasks()
    assert (bench.under_way, len(bench.asked)) == (3, 3)
    await bench.prober.stop()
    assert bench.under_way == 0


async def test_pings_over_the_limit_follow_when_others_have_ended(bench: Bench) -> None:
    """If one were forgotten, a dead node might go unnoticed."""
    bench.know(*"bcdefg")
    bench.prober.start()
    await run_ready_tasks()
    assert sorted(node_id for node_id, _ in bench.asked) == list("bcdefg")
    assert all(bench.believer.state(node_id) is NodeState.ALIVE for node_id in "bcdefg")
    await bench.prober.stop()


async def test_others_are_asked_to_ping_a_node_that_does_not_respond(bench: Bench) -> None:
    """Two of them at most. If one reaches it, it is not suspected."""
    bench.know("b", "c", "d", "e")
    bench.prober.start()
    await run_ready_tasks()
    bench.asked.clear()
    refuse = bench.ask

    async def not_b(node_id: str, url: str, request: Request, timeout_ms: int) -> Response:
        response = await refuse(node_id, url, request, timeout_ms)
        return Response(503, b"{}") if node_id == "b" else response

    bench.ask = not_b  # type: ignore[method-assign]
    bench.prober.ping_soon("b")
    await run_ready_tasks()
    assert [node_id for node_id, reach in bench.asked if reach is None] == ["b"]
    assert len([node_id for node_id, reach in bench.asked if reach == "b"]) == 2
    assert bench.believer.state("b") is NodeState.ALIVE
    bench.helpful = False
    bench.prober.ping_soon("b")
    await run_ready_tasks()
    assert bench.believer.state("b") is NodeState.SUSPECT
    assert str(bench.believer.nodes["b"].reason) == "no answer to a probe, 2 indirect"
    await bench.prober.stop()


async def test_a_response_from_another_node_is_ignored(bench: Bench) -> None:
    bench.know("b")
    respond = bench.ask

    async def as_c(_: str, url: str, request: Request, timeout_ms: int) -> Response:
        return await respond("c", url, request, timeout_ms)

    bench.ask = as_c  # type: ignore[method-assign]
    assert not await bench.prober.reach("b")
    assert not await bench.prober.reach("nobody")
