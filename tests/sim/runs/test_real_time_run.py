"""Parts of a local run that need no real processes: its end after an error, and its last reads."""

import asyncio
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import pytest

from sim.audit.reading.history import Pairing
from sim.fleet.client.target import NoResponseError
from sim.runs.final_reads import read_final_points
from sim.runs.real_time_run import RealTimeRun
from sim.runs.run_folder import RunFolder
from sim.scenario.faults import Fault
from sim.scenario.load import load_scenario
from sim.worlds.credentials import Credentials
from sim.worlds.process import ChildError
from tests.sim.fleet.scripted_city import ScriptedCity

SMOKE = Path("scenarios/smoke.yaml").absolute()


class FailingWorld:
    """A world in which a process dies while a fault is active."""

    is_own = False

    def __init__(self) -> None:
        self.urls: dict[str, str] = {}
        self.credentials = Credentials()
        self.run_id = "1f3a9c02"
        self.active_at_stop: list[str] = []
        self._active: list[str] = []
        self._has_begun = asyncio.Event()

    async def start(self, **_) -> None: ...

    def pids(self) -> dict[str, int]:
        return {}

    async def wait_until_ready(self) -> None: ...

    def start_clock(self, **_: Any) -> None: ...

    def starts_in_s(self, civil_ms: int) -> float:
        return 0.0

    async def inject(self, fault: Fault, hold: Callable[[], Awaitable[None]]) -> None:
        self._active.append(fault.kind)
        self._has_begun.set()
        try:
            await hold()
        finally:
            self._active.remove(fault.kind)

    async def failed(self) -> None:
        await self._has_begun.wait()
        raise ChildError("server2 ended unexpectedly")

    async def stop(self) -> None:
        await asyncio.sleep(0)
        self.active_at_stop = list(self._active)


async def test_faults_end_before_the_processes_are_stopped_when_a_run_fails(tmp_path: Path) -> None:
    """The end of a crash starts the process again, which nothing would stop any more."""
    late = "fleet.arrivals=[{from_s: 600, weight: 1}]"
    fault = "faults=[{at_s: 0, kind: crash, node: server1, for_s: 600}]"
    loaded = load_scenario(SMOKE, ["time.scale=1", "fleet.crowds=[]", late, fault])
    world: Any = FailingWorld()
    with pytest.raises(ChildError, match="server2 ended"):
        await RealTimeRun(loaded, RunFolder(tmp_path / "run"), "test", lambda _: None, remote=world).play()
    assert world.active_at_stop == []


async def test_the_audit_can_read_the_history_when_a_last_read_got_no_answer(tmp_path: Path) -> None:
    """A process that got no answer must not send another request, however many points are read."""
    loaded = load_scenario(SMOKE, ["network.points_per_node=40"])
    run = RealTimeRun(loaded, RunFolder(tmp_path / "run"), "test", lambda _: None)
    replies: list[Exception] = [NoResponseError("timeout")]
    city = ScriptedCity(lambda _, __: replies.pop() if replies else None)
    await read_final_points(city.client, run._points())
    pairing = Pairing(tmp_path / "history.jsonl")
    for line in city.lines:
        pairing.take(line)
    assert len(pairing.operations) == 40 * len(loaded.scenario.network.node_ids)
