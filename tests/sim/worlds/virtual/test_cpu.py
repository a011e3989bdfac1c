"""A node's work takes virtual time: its event loop works in turns, and its writer and reader beside it."""

import asyncio
import json
from collections import Counter
from pathlib import Path

from nodes.domain.commands import Reserve
from nodes.requests.actions import Action, ReadPoint
from nodes.requests.request import Request
from sim.fleet.client.target import NoResponseError
from sim.scenario.cpu import LoopCosts
from tests.sim.worlds.virtual.small_world import SmallWorld

_HOUR_MS = 3_600_000


def profile(writer_us: float = 0, **loop_us: float) -> str:
    """Return the setting of a profile with only these costs."""
    costs = dict.fromkeys(LoopCosts.model_fields, 0.0) | loop_us
    data = {"version": 1, "name": "test", "loop_us": costs, "writer_us": {"batch": 0, "record": writer_us}}
    return f"virtual.cpu={json.dumps(data)}"


def play(folder: Path, settings: list[str], sent_ms: list[float], **asked: object) -> list[tuple[object, float]]:
    """Send requests about one point at these times; return each one's status, and when it was answered, in ms."""
    found: list[tuple[object, float]] = []
    small = SmallWorld(folder, "virtual.latency_ms=0", "virtual.fsync_ms=0", "virtual.read_ms=0", *settings)

    async def send(number: int, at_ms: float, began_s: float) -> tuple[object, float]:
        start_ms = small.world.hosts["server1"].clock.now_ms() + (number + 1) * 2 * _HOUR_MS
        action: Action = Reserve(f"d{number}", start_ms, start_ms + _HOUR_MS) if asked.get("reserves") else ReadPoint()
        request = Request("server1.p1", action, f"k{number}" if asked.get("reserves") else None)
        await asyncio.sleep(at_ms / 1000)
        status: object
        try:
            timeout_ms = int(str(asked.get("timeout_ms", 5_000)))
            status = (await small.world.target.ask(str(asked.get("node", "server1")), request, timeout_ms)).status
        except NoResponseError as error:
            status = error.reason
        return status, round(1000 * (small.loop.time() - began_s), 3)

    async def body(_: SmallWorld) -> None:
        await asyncio.sleep(0.5)
        began_s = small.loop.time()
        if "kill_ms" in asked:
            small.loop.call_later(float(str(asked["kill_ms"])) / 1000, small.world.hosts["server1"].kill)
        found.extend(await asyncio.gather(*(send(number, at, began_s) for number, at in enumerate(sent_ms))))

    small.play(body)
    return found


ONE = "network.nodes=1"
TWO = "network.nodes=2"


def test_requests_that_arrive_during_a_turn_share_the_next_one(tmp_path: Path) -> None:
    answered = play(tmp_path, [ONE, profile(read=10_000, wake=1_000)], [0, 1, 2, 100])
    assert answered == [(200, 11), (200, 31), (200, 31), (200, 111)]


def test_without_a_profile_computing_takes_no_time(tmp_path: Path) -> None:
    assert play(tmp_path, [ONE, "virtual.cpu=none"], [0, 1]) == [(200, 0), (200, 1)]


def test_a_commit_takes_the_loop_then_the_writer_then_the_disk(tmp_path: Path) -> None:
    costs = profile(writer_us=2_000, reserve=1_000, batch=300, record=100)
    # An event and the cached response are two records.
    assert play(tmp_path, [ONE, costs, "virtual.fsync_ms=10"], [0], reserves=True) == [(201, 1 + 0.5 + 4 + 10)]


def test_a_forwarded_request_costs_both_nodes(tmp_path: Path) -> None:
    [(status, answered_ms)] = play(tmp_path, [TWO, profile(read=1_000, forward=3_000)], [0], node="server2")
    assert (status, answered_ms) == (200, 4)  # the owner's millisecond passes meanwhile


def test_the_reader_thread_runs_one_query_at_a_time(tmp_path: Path) -> None:
    settings = [ONE, profile(query=10_000, row=1_000), "network.strategy=optimistic"]
    # The second one reads after the first, and once more if that has committed meanwhile; then it finds a row.
    first, second = play(tmp_path, settings, [0, 1], reserves=True)
    assert first == (201, 20)
    assert second == (201, 31)


def test_a_turn_with_more_requests_than_a_mailbox_holds_refuses_the_rest(tmp_path: Path) -> None:
    settings = [ONE, "virtual.limits={mailbox_capacity: 4}"]
    sent_ms = [float(at) for at in range(8)]
    busy = play(tmp_path / "busy", [*settings, profile(reserve=10_000)], sent_ms, reserves=True)
    assert Counter(status for status, _ in busy) == {201: 5, 429: 3}
    idle = play(tmp_path / "idle", [*settings, "virtual.cpu=none"], sent_ms, reserves=True)
    assert {status for status, _ in idle} == {201}


def test_a_client_gives_up_on_a_request_that_waits_in_the_socket(tmp_path: Path) -> None:
    answered = play(tmp_path, [ONE, profile(read=60_000)], [0, 1], timeout_ms=100)
    assert answered == [(200, 60), ("timeout", 101)]


def test_a_crash_drops_what_waits(tmp_path: Path) -> None:
    answered = play(tmp_path, [ONE, profile(read=10_000)], [0, 1], kill_ms=5)
    assert answered == [(200, 10), ("disconnected", 5)]


def test_processes_that_share_a_core_wait_for_each_other(tmp_path: Path) -> None:
    settings = [ONE, profile(writer_us=5_000, reserve=10_000)]
    own = play(tmp_path / "own", settings, [0, 11], reserves=True)
    shared = play(tmp_path / "shared", [*settings, "virtual.cores=1"], [0, 11], reserves=True)
    assert (own[1], shared[1]) == ((201, 31), (201, 40))
