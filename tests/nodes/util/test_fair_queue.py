"""The order and the pace of expensive work, in virtual time."""

import asyncio
from random import Random

import pytest
from simpy import Environment

from nodes.errors import TooManyRequests
from nodes.util.fair_queue import BACKLOG_MS_MAX, WAITING_MAX, CallerClass, FairQueue, Flow
from sim.engine.loop import VirtualLoop
from sim.worlds.virtual.clock import VirtualClock

ANA = Flow(CallerClass.DRIVER, "ana")
BIA = Flow(CallerClass.DRIVER, "bia")


class _BusyClock(VirtualClock):
    """A clock on which work can hold the loop."""

    held_s = 0.0

    def monotonic_s(self):
        return super().monotonic_s() + self.held_s


class Bench:
    def __init__(self, loop):
        self.clock = _BusyClock(loop, 0, Random(1))
        self.has_cheap_work = False
        self.queue = FairQueue(self.clock, lambda: self.has_cheap_work)
        self.begun = []

    async def work(self, flow, cost_ms, waits_s=0.0, **how):
        async with self.queue.turn(flow, cost_ms, **how):
            self.begun.append(flow.name)
            self.clock.held_s += cost_ms / 1000
            await asyncio.sleep(waits_s)

    def start(self, times, *what, **how):
        return [asyncio.ensure_future(self.work(*what, **how)) for _ in range(times)]


def play(story):
    loop = VirtualLoop(Environment())
    return loop.run_until_complete(story(Bench(loop)))


def test_work_on_an_idle_node_begins_at_once():
    async def story(bench):
        await bench.work(ANA, 25)
        assert (bench.clock.monotonic_s(), bench.queue.delayed) == (0.025, {})

    play(story)


def test_a_newcomer_overtakes_the_backlog_of_a_greedy_caller():
    async def story(bench):
        await asyncio.gather(*bench.start(100, ANA, 25), *bench.start(1, BIA, 25))
        assert bench.begun.index("bia") == 1
        assert bench.queue.delayed == {CallerClass.DRIVER: 100}
        assert bench.queue.waited_s[CallerClass.DRIVER] > 100

    play(story)


def test_busy_callers_share_the_time_and_not_the_turns():
    async def story(bench):
        await asyncio.gather(*bench.start(20, ANA, 40), *bench.start(200, BIA, 4))
        assert bench.begun[:110].count("ana") == pytest.approx(10, abs=1)

    play(story)


@pytest.mark.parametrize(("has_cheap_work", "share"), [(False, 0.89), (True, 0.48)])
def test_a_greedy_caller_gets_an_idle_node_and_half_of_a_busy_one(has_cheap_work, share):
    async def story(bench):
        bench.has_cheap_work = has_cheap_work
        await asyncio.gather(*bench.start(100, ANA, 25))
        assert bench.clock.held_s / bench.clock.monotonic_s() == pytest.approx(share, abs=0.01)

    play(story)


def test_the_pause_lasts_while_requests_keep_arriving():
    async def story(bench):
        lists = asyncio.gather(*bench.start(100, ANA, 25))
        while not lists.done():
            bench.queue.has_new_request = True
            await asyncio.sleep(0.000_7)
        assert bench.clock.held_s / bench.clock.monotonic_s() == pytest.approx(0.48, abs=0.01)

    play(story)


def test_work_that_waits_holds_up_only_its_own_caller_and_not_for_long():
    async def story(bench):
        stuck = bench.start(2, ANA, 5, 60)
        await bench.work(BIA, 5)
        await asyncio.sleep(0.2)
        assert sorted(bench.begun) == ["ana", "bia"]
        await asyncio.sleep(0.1)
        assert sorted(bench.begun) == ["ana", "ana", "bia"]
        await asyncio.gather(*stuck)

    play(story)


@pytest.mark.parametrize(("cost_ms", "room"), [(1_000, BACKLOG_MS_MAX / 1_000), (2, WAITING_MAX)])
def test_a_caller_is_delayed_first_and_refused_only_with_a_full_backlog(cost_ms, room):
    async def story(bench):
        flood = bench.start(int(room) + 2, ANA, cost_ms)
        others = [*bench.start(1, BIA, cost_ms), *bench.start(1, ANA, cost_ms, may_refuse=False)]
        outcomes = await asyncio.gather(*flood, *others, return_exceptions=True)
        [refusal] = filter(None, outcomes)
        assert isinstance(refusal, TooManyRequests)
        assert (refusal.retry_after_s >= 1, bench.queue.refused) == (True, {CallerClass.DRIVER: 1})

    play(story)


def test_cancelled_and_failed_work_leaves_nothing_behind():
    async def story(bench):
        tasks = bench.start(4, ANA, 5, 1)
        await asyncio.sleep(0.1)
        for task in tasks[:3]:
            task.cancel()
        await asyncio.wait(tasks)
        with pytest.raises(ZeroDivisionError):
            async with bench.queue.turn(ANA, 5):
                _ = 1 / 0
        assert (bench.begun, bench.queue._backlogs) == (["ana", "ana"], {})

    play(story)
