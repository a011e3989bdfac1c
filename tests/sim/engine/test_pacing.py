"""SimPy in wall-clock time: events are processed when they are due, and never early.

Only lower bounds are checked, because a busy machine makes everything late.
"""

import asyncio
import time
from collections.abc import AsyncIterator, Generator
from contextlib import asynccontextmanager
from typing import Any

import pytest
from simpy import Environment
from simpy.events import Event

from sim.engine.loop import VirtualLoop
from sim.engine.pacing import Pacer, TasklessBridge, VirtualBridge

SCALE = 100.0
Steps = Generator[Event, Any, Any]


@asynccontextmanager
async def pacing(scale: float = SCALE) -> AsyncIterator[Pacer]:
    """Context manager with a pacer that starts now, and is closed in the end."""
    pacer = Pacer(Environment(), scale, time.monotonic_ns())
    try:
        async with asyncio.timeout(30):
            yield pacer
    finally:
        pacer.close()


async def test_simulated_time_never_runs_ahead_of_the_wall_clock() -> None:
    """At a scale of 100, 10 simulated seconds take a tenth of a second at least."""
    async with pacing() as pacer:
        seen: list[tuple[float, int]] = []

        def process() -> Steps:
            for _ in range(5):
                yield pacer.environment.timeout(2)
                seen.append((pacer.environment.now, pacer.elapsed_ns()))

        await pacer.run(pacer.environment.process(process()))
        assert [now_s for now_s, _ in seen] == [2, 4, 6, 8, 10]
        assert all(elapsed_ns >= pacer.due_ns(now_s) for now_s, elapsed_ns in seen)
        assert pacer.due_ns(10) == 100_000_000
        assert pacer.now_s() >= 10


async def test_a_process_continues_at_the_time_at_which_its_coroutine_ended() -> None:
    """A vehicle that waited 50 ms for an answer continues 5 simulated seconds later."""
    async with pacing() as pacer:

        async def respond() -> str:
            await asyncio.sleep(0.05)
            return "reserved"

        def process() -> Steps:
            result = yield pacer.event_of(respond())
            return result, pacer.environment.now

        result, now_s = await run(pacer, process())
        assert result == "reserved"
        assert 5 <= now_s <= pacer.now_s()


async def run(pacer: Pacer, steps: Steps) -> Any:
    """Run a process to its end; return its result."""
    process = pacer.environment.process(steps)
    await pacer.run(process)
    return process.value


async def test_coroutines_of_several_processes_run_side_by_side() -> None:
    """Fifty vehicles that wait a tenth of a second each do not wait five seconds."""
    async with pacing() as pacer:
        under_way = 0
        most = 0

        async def respond() -> None:
            nonlocal under_way, most
            under_way += 1
            most = max(most, under_way)
            await asyncio.sleep(0.1)
            under_way -= 1

        def process() -> Steps:
            yield pacer.event_of(respond())

        processes = [pacer.environment.process(process()) for _ in range(50)]
        await pacer.run(pacer.environment.all_of(processes))
        assert most == 50


async def test_other_tasks_get_their_turn_while_many_events_are_due() -> None:
    """The answers to requests are read by the same loop."""
    async with pacing(scale=1e6) as pacer:
        turns = 0

        async def other() -> None:
            nonlocal turns
            while True:
                turns += 1
                await asyncio.sleep(0)

        def process() -> Steps:
            for _ in range(1_000):
                yield pacer.environment.timeout(0)

        task = asyncio.create_task(other())
        await run(pacer, process())
        task.cancel()
        assert turns >= 10


async def test_a_late_event_can_be_recognised_by_the_clock() -> None:
    """The loop is blocked on purpose, like that of a load generator that falls behind."""
    async with pacing() as pacer:
        late_ns: list[int] = []

        def process() -> Steps:
            for _ in range(3):
                yield pacer.environment.timeout(1)
                late_ns.append(pacer.elapsed_ns() - pacer.due_ns(pacer.environment.now))
                time.sleep(0.05)  # the delay that has to be noticed

        await run(pacer, process())
        assert min(late_ns) >= 0
        assert min(late_ns[1:]) >= 40_000_000


async def test_an_error_in_a_coroutine_reaches_the_process_that_waits_for_it() -> None:
    """If the process doesn't handle it, it ends the run."""
    async with pacing() as pacer:

        async def broken() -> None:
            raise LookupError("no such node")

        def caught() -> Steps:
            try:
                yield pacer.event_of(broken())
            except LookupError as error:
                return str(error)

        def uncaught() -> Steps:
            yield pacer.event_of(broken())

        assert await run(pacer, caught()) == "no such node"
        with pytest.raises(LookupError, match="no such node"):
            await run(pacer, uncaught())


async def test_the_event_queue_may_be_empty_while_a_coroutine_runs() -> None:
    async with pacing() as pacer:
        gate = asyncio.Event()

        def process() -> Steps:
            yield pacer.environment.timeout(1)
            yield pacer.event_of(gate.wait())
            return "done"

        def opens() -> Steps:
            yield pacer.environment.timeout(0)
            asyncio.get_running_loop().call_later(0.05, gate.set)

        pacer.environment.process(opens())
        assert await run(pacer, process()) == "done"


async def test_waiting_for_an_event_that_nothing_triggers_raises() -> None:
    """Otherwise the run would hang."""
    async with pacing() as pacer:
        with pytest.raises(RuntimeError, match="deadlock: no SimPy event is scheduled"):
            await pacer.run(pacer.environment.event())


async def test_closing_cancels_running_coroutines() -> None:
    async with pacing() as pacer:
        cancelled = asyncio.Event()

        async def forever() -> None:
            try:
                await asyncio.Event().wait()
            except asyncio.CancelledError:
                cancelled.set()
                raise

        pacer.event_of(forever())
        await asyncio.sleep(0)
        pacer.close()
        await cancelled.wait()


@pytest.mark.parametrize("kind", [VirtualBridge, TasklessBridge])
def test_results_and_errors_reach_the_process_in_virtual_time(kind: type[VirtualBridge]) -> None:
    loop = VirtualLoop(Environment())
    bridge = kind(loop)

    async def divide(by: int) -> float:
        await asyncio.sleep(1)
        await asyncio.sleep(2)
        return 6 / by

    def process() -> Steps:
        with pytest.raises(ZeroDivisionError):
            yield bridge.event_of(divide(0))
        return (yield bridge.event_of(divide(3))), bridge.elapsed_ns()

    assert loop.run_until_complete(loop.future_of(loop.environment.process(process()))) == (2, 6_000_000_000)


async def test_a_coroutine_without_a_task_begins_at_once_and_ends_with_the_pacer() -> None:
    async with pacing() as pacer:
        futures = [asyncio.get_running_loop().create_future() for _ in range(3)]
        steps: list[str] = []

        async def wait(number: int) -> Any:
            steps.append(f"sent {number}")
            try:
                return await futures[number]
            finally:
                steps.append(f"ended {number}")

        def process() -> Steps:
            answered, failed, _ = [pacer.event_without_task(wait(number)) for number in range(3)]
            assert steps == ["sent 0", "sent 1", "sent 2"]
            futures[0].set_result("reserved")
            result = yield answered
            futures[1].set_exception(LookupError())
            with pytest.raises(LookupError):
                yield failed
            return result

        assert await run(pacer, process()) == "reserved"
    await asyncio.sleep(0)
    assert steps[3:] == ["ended 0", "ended 1", "ended 2"]


@pytest.mark.parametrize(("records_lateness", "count"), [(True, 1), (False, 0)])
async def test_the_lateness_of_each_event_is_recorded_unless_that_is_turned_off(records_lateness, count):
    environment = Environment()
    pacer = Pacer(environment, 1, time.monotonic_ns() - 10**10, records_lateness=records_lateness)
    await pacer.run(environment.timeout(4))
    assert len(pacer.lateness_ns) == count
    assert all(late_ns >= 6 * 10**9 for late_ns in pacer.lateness_ns)
