"""The event loop in virtual time: callbacks, timers, SimPy processes, simulated processes, and what ends a run."""

import asyncio
import gc
import re
from collections.abc import Callable, Generator
from random import Random

import pytest
from simpy import Environment
from simpy.events import Event

from sim.engine.errors import Deadlock, Livelock, UnhandledError
from sim.engine.loop import VirtualLoop
from sim.engine.simulated_process import SimulatedProcess


def loop_with(seed: int | None = None) -> VirtualLoop:
    return VirtualLoop(Environment(), shuffle=None if seed is None else Random(seed))  # type: ignore[abstract]


def test_time_advances_only_while_everything_waits() -> None:
    """A day of sleeping takes no real time and ends on the second."""

    async def main() -> float:
        await asyncio.gather(asyncio.sleep(86_400), asyncio.sleep(5))
        async with asyncio.timeout(10):
            await asyncio.sleep(1)
        with pytest.raises(TimeoutError):
            async with asyncio.timeout(2):
                await asyncio.sleep(3)
        return asyncio.get_running_loop().time()

    assert loop_with().run_until_complete(main()) == 86_403


def test_simpy_processes_and_coroutines_wait_for_each_other() -> None:
    """Vehicles are SimPy processes, nodes are coroutines."""
    loop = loop_with()
    environment = loop.environment

    async def double(number: int) -> int:
        await asyncio.sleep(1)
        return 2 * number

    def process() -> Generator[Event, int, int]:
        found = yield loop.event_of(double(21))
        yield environment.timeout(1)
        return found

    async def main() -> int:
        found: int = await loop.future_of(environment.process(process()))
        return found

    assert loop.run_until_complete(main()) == 42
    assert loop.time() == 2


def test_a_deadlock_names_the_waiting_task_and_its_line() -> None:
    """On a real loop the program would hang."""

    async def waits_forever() -> None:
        await asyncio.get_running_loop().create_future()

    with pytest.raises(Deadlock, match=r"waits_forever waits at .*test_loop.py:\d+"):
        loop_with().run_until_complete(waits_forever())


def test_a_deadlock_lists_the_first_waiting_tasks_with_their_await_chains() -> None:

    async def inner(event: asyncio.Event) -> None:
        await event.wait()

    async def outer(event: asyncio.Event) -> None:
        await inner(event)

    async def main(number: int) -> None:
        event = asyncio.Event()
        await asyncio.gather(*(outer(event) for _ in range(number)))

    loop = loop_with()
    loop.call_later(3, lambda: None)
    with pytest.raises(Deadlock) as few:
        loop.run_until_complete(main(2))
    text = str(few.value)
    assert text.startswith("at 3.000 s: deadlock: no event is scheduled")
    waiting = re.findall(
        r"  .*outer waits at \S*test_loop.py:\d+ in outer > \S*test_loop.py:\d+ in inner > \S+ in wait for a", text
    )
    assert len(waiting) == 2
    assert len(re.findall(r"main waits at", text)) == 1
    with pytest.raises(Deadlock, match="and 31 more"):
        loop_with().run_until_complete(main(50))


def test_a_future_that_nothing_completes_is_a_deadlock() -> None:
    """There is no task to list."""
    loop = loop_with()
    with pytest.raises(Deadlock, match="none: no task is left"):
        loop.run_until_complete(loop.create_future())


def test_a_cancelled_timer_does_not_hide_a_deadlock() -> None:
    """Nor does it advance time."""
    loop = loop_with()

    async def main() -> None:
        asyncio.get_running_loop().call_later(100, print).cancel()
        await asyncio.get_running_loop().create_future()

    with pytest.raises(Deadlock, match=r"at 0\.000 s"):
        loop.run_until_complete(main())


def _circle_of_callbacks(loop: VirtualLoop) -> None:
    loop.call_soon(_circle_of_callbacks, loop)


def _circle_of_timers(loop: VirtualLoop) -> None:
    loop.call_later(0, _circle_of_timers, loop)


def _circle_of_scheduled_calls(loop: VirtualLoop) -> None:
    loop.schedule(0, _circle_of_scheduled_calls, loop)


def _circle_of_a_process(loop: VirtualLoop) -> None:
    def process() -> Generator[Event, object]:
        while True:
            yield loop.environment.timeout(0)

    loop.environment.process(process())


@pytest.mark.parametrize(
    "circle", [_circle_of_callbacks, _circle_of_timers, _circle_of_scheduled_calls, _circle_of_a_process]
)
def test_callbacks_without_end_at_one_instant_are_a_livelock(
    circle: Callable[[VirtualLoop], None], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Virtual time would never advance."""
    monkeypatch.setattr("sim.engine.loop._CALLBACKS_PER_INSTANT_MAX", 1_000)
    loop = loop_with()

    async def main() -> None:
        await asyncio.sleep(5)
        circle(loop)
        await asyncio.sleep(1)

    with pytest.raises(Livelock, match=r"at 5\.000 s: livelock: more than 1000"):
        loop.run_until_complete(main())


def test_many_callbacks_over_several_instants_are_no_livelock(monkeypatch: pytest.MonkeyPatch) -> None:
    """The bound applies to each instant."""
    monkeypatch.setattr("sim.engine.loop._CALLBACKS_PER_INSTANT_MAX", 1_000)

    async def main() -> None:
        for _ in range(20):
            for _ in range(400):
                await asyncio.sleep(0)
            await asyncio.sleep(1)

    loop = loop_with()
    loop.run_until_complete(main())
    assert loop.callbacks > 8_000


def test_an_unhandled_exception_ends_the_run_and_is_located() -> None:

    def fails() -> None:
        raise ZeroDivisionError("ours")

    async def main() -> None:
        asyncio.get_running_loop().call_later(1, fails)
        await asyncio.sleep(2)

    with pytest.raises(UnhandledError, match="ZeroDivisionError: ours") as caught:
        loop_with().run_until_complete(main())
    assert caught.value.place.endswith("in fails")


def test_an_exception_in_a_simpy_process_or_a_scheduled_call_ends_the_run() -> None:

    def fails() -> None:
        raise ZeroDivisionError("ours")

    def process(environment: Environment) -> Generator[Event, object]:
        yield environment.timeout(1)
        fails()

    for begin in (
        lambda loop: loop.environment.process(process(loop.environment)),
        lambda loop: loop.schedule(1, fails),
    ):
        loop = loop_with()
        begin(loop)
        with pytest.raises(UnhandledError, match=r"at 1\.000 s.*ZeroDivisionError: ours") as caught:
            loop.run_until_complete(asyncio.sleep(2))
        assert caught.value.place.endswith("in fails")


def test_a_task_exception_that_nothing_retrieves_ends_the_run() -> None:
    """A background task that fails silently leaves its work undone."""

    async def fails() -> None:
        raise ZeroDivisionError("ours")

    async def main() -> None:
        task = asyncio.create_task(fails())
        await asyncio.sleep(0)
        del task
        gc.collect()
        await asyncio.sleep(1)

    with pytest.raises(UnhandledError, match="never retrieved: ZeroDivisionError"):
        loop_with().run_until_complete(main())


def test_exceptions_pass_between_simpy_processes_and_coroutines() -> None:
    """A cancellation reaches the SimPy process as a ``RuntimeError``. An event that has triggered before gives its
    value.
    """
    loop = loop_with()
    heard = []

    async def fails(error: BaseException) -> None:
        await asyncio.sleep(1)
        raise error

    def process() -> Generator[Event, object, str]:
        for error in (ZeroDivisionError("ours"), asyncio.CancelledError()):
            try:
                yield loop.event_of(fails(error))
            except (ZeroDivisionError, RuntimeError) as caught:
                heard.append(str(caught))
        raise KeyError("process")

    async def main() -> None:
        with pytest.raises(KeyError, match="process"):
            await loop.future_of(loop.environment.process(process()))
        happened = loop.environment.timeout(1, "value")
        await asyncio.sleep(2)
        assert await loop.future_of(happened) == "value"
        given_up = loop.future_of(loop.environment.timeout(1))
        given_up.cancel()
        await asyncio.sleep(2)

    loop.run_until_complete(main())
    assert heard == ["ours", "the coroutine that a SimPy process waited for was cancelled"]


def test_a_killed_process_runs_no_more_code() -> None:
    """Not even its cleanup, as after SIGKILL."""
    done: list[str] = []

    async def work() -> None:
        try:
            while True:
                await asyncio.sleep(1)
                done.append("worked")
        finally:
            asyncio.get_running_loop().call_soon(done.append, "cleaned up")

    async def main() -> None:
        loop = asyncio.get_running_loop()
        process = SimulatedProcess("node")
        assert isinstance(loop, VirtualLoop)
        process.run(loop.create_task, work())
        await asyncio.sleep(2.5)
        loop.kill(process)
        await asyncio.sleep(10)

    loop_with().run_until_complete(main())
    assert done == ["worked", "worked"]


def test_killing_a_process_ends_all_that_it_has_started() -> None:
    """Tasks, timers and callbacks, and those that these have started; also if the process is paused. Other processes
    continue.
    """
    done: list[str] = []

    async def child() -> None:
        await asyncio.sleep(1)
        done.append("grandchild")

    async def work() -> None:
        loop = asyncio.get_running_loop()
        loop.call_later(1, done.append, "timer")
        loop.call_soon(lambda: asyncio.ensure_future(child()))
        await asyncio.sleep(1)
        done.append("task")

    async def main(*, is_paused: bool) -> None:
        loop = asyncio.get_running_loop()
        process = SimulatedProcess("node")
        other = SimulatedProcess("other")
        assert isinstance(loop, VirtualLoop)
        process.run(loop.create_task, work())
        other.run(loop.call_later, 1, done.append, "other")
        loop.call_later(1, done.append, "nobody's")
        await asyncio.sleep(0.5)
        if is_paused:
            loop.hold(process)
            await asyncio.sleep(3)
        loop.kill(process)
        loop.release(process)
        await asyncio.sleep(10)

    for is_paused in (False, True):
        done.clear()
        loop_with().run_until_complete(main(is_paused=is_paused))
        assert done == ["other", "nobody's"]


def test_exceptions_of_a_killed_process_are_ignored() -> None:
    """Closing a coroutine may raise anything."""

    async def work() -> None:
        try:
            await asyncio.sleep(100)
        finally:
            raise ZeroDivisionError("while it was torn down")

    async def main() -> None:
        loop = asyncio.get_running_loop()
        process = SimulatedProcess("node")
        assert isinstance(loop, VirtualLoop)
        process.run(loop.create_task, work())
        await asyncio.sleep(1)
        loop.kill(process)
        gc.collect()
        await asyncio.sleep(1)

    loop_with().run_until_complete(main())


def test_an_exception_that_a_killed_process_was_about_to_receive_is_ignored() -> None:
    async def main() -> None:
        loop = asyncio.get_running_loop()
        process = SimulatedProcess("node")
        future = loop.create_future()
        process.run(future.add_done_callback, lambda done: done.exception())
        future.set_exception(ZeroDivisionError("just before the kill"))
        loop.kill(process)
        del future
        await asyncio.sleep(1)
        gc.collect()
        await asyncio.sleep(1)

    loop_with().run_until_complete(main())


def test_a_task_starts_at_once_only_where_that_makes_no_difference() -> None:
    """Not within a callback, not in a paused process, and not in random order."""

    def steps(seed: int | None, *, is_paused: bool = False) -> list[str]:
        loop = loop_with(seed)
        done = []
        process = SimulatedProcess("p")

        async def work() -> None:
            done.append("began")

        def start(place: str) -> None:
            loop.start_task(work(), context=process.context)
            done.append(f"started {place}")

        async def main() -> None:
            if is_paused:
                loop.hold(process)
            loop.schedule(1, start, "outside")
            await asyncio.sleep(2)
            loop.release(process)
            start("inside")
            await asyncio.sleep(1)

        loop.run_until_complete(main())
        return done

    assert steps(None) == ["began", "started outside", "started inside", "began"]
    assert steps(7) == ["started outside", "began", "started inside", "began"]
    assert steps(None, is_paused=True) == ["started outside", "started inside", "began", "began"]


def test_a_task_started_before_the_loop_runs_with_it() -> None:
    loop = loop_with()

    async def work() -> float:
        return asyncio.get_running_loop().time()

    assert loop.run_until_complete(loop.start_task(work())) == 0


def test_callbacks_of_a_paused_process_run_in_order_when_it_continues() -> None:
    """SIGSTOP and SIGCONT."""
    done: list[tuple[int, float]] = []

    async def main() -> None:
        loop = asyncio.get_running_loop()
        process = SimulatedProcess("node")
        assert isinstance(loop, VirtualLoop)
        for number in range(3):
            process.run(loop.call_later, number + 1, lambda number=number: done.append((number, loop.time())))
        loop.hold(process)
        await asyncio.sleep(10)
        assert done == []
        loop.release(process)
        await asyncio.sleep(0)

    loop_with().run_until_complete(main())
    assert done == [(0, 10), (1, 10), (2, 10)]


def test_a_shuffled_loop_reaches_every_order_and_repeats_it_by_seed() -> None:

    def order(seed: int) -> tuple[str, str]:
        loop = loop_with(seed)
        done = []

        async def main() -> None:
            for name in "abc":
                loop.call_soon(done.append, name)
            await asyncio.sleep(1)

        loop.run_until_complete(main())
        return "".join(done), loop.trace.digest()

    plays = {order(seed) for seed in range(100)}
    found = {names for names, _ in plays}
    assert len({digest for _, digest in plays}) >= len(found), "the choice itself goes into the hash"
    assert found == {"abc", "acb", "bac", "bca", "cab", "cba"}
    assert order(7) == order(7)


def test_timers_due_at_the_same_time_are_shuffled() -> None:
    """They become ready together, as on the standard loop."""

    def order(seed: int) -> str:
        done: list[str] = []

        async def main() -> None:
            loop = asyncio.get_running_loop()
            for name in "abc":
                loop.call_later(1, done.append, name)
            await asyncio.sleep(2)

        loop_with(seed).run_until_complete(main())
        return "".join(done)

    assert {order(seed) for seed in range(100)} == {"abc", "acb", "bac", "bca", "cab", "cba"}


def test_the_trace_hash_depends_on_order_times_and_callbacks() -> None:

    def first() -> None: ...

    def second() -> None: ...

    def digest(*calls: tuple[float, Callable[[], None]]) -> str:
        loop = loop_with()
        for delay_s, callback in calls:
            loop.call_later(delay_s, callback)
        loop.run_until_complete(asyncio.sleep(5))
        return loop.trace.digest()

    plays = [
        ((1, first), (2, second)),
        ((1, second), (2, first)),
        ((1, first), (2.5, second)),
        ((1, first), (1, second)),
        ((1, first),),
        ((1, first), (2, second), (3, second)),
    ]
    digests = [digest(*calls) for calls in plays]
    assert len(set(digests)) == len(plays)
    assert digests == [digest(*calls) for calls in plays]
