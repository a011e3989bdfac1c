"""The supervisor's policies, its tree, and the checks that keep failures from going unnoticed."""

import asyncio

import pytest
from simpy import Environment

from nodes.errors import StoreFull
from nodes.util.clocks import LiveClock
from nodes.util.supervisor import Supervisor
from sim.engine.loop import VirtualLoop
from sim.errors import LaboratoryError
from sim.runs.task_failures import check_no_task_failed
from tests.checks.unsupervised_tasks import unsupervised_lines
from tests.support.waiting import until


async def fail():
    raise ValueError("surprise")


async def test_a_failed_timer_is_called_again_or_stops_the_node():
    root = Supervisor()
    fatal = []
    root.on_fatal.add(fatal.append)
    divisors = [1, 0]
    root.child().restarting_timers("pulse", LiveClock()).call_later_s(0, lambda: 1 / divisors.pop())
    await until(lambda: not divisors)
    assert (root.failures["pulse"].total, fatal) == (1, [])
    root.child().vital_timers("turn", LiveClock()).call_later_s(0, lambda: 1 / 0)
    await until(lambda: fatal)
    assert "turn: unexpected ZeroDivisionError" in str(fatal[0])


async def test_a_key_has_one_task_and_the_stop_ends_all_descendants():
    root = Supervisor()
    child = root.child().child()
    wait = asyncio.Event().wait
    first = child.restarting("wait", wait, key="a")
    assert child.restarting("wait", wait, key="a") is first
    child.cancel("a")
    second = child.restarting("wait", wait, key="a")
    assert second is not first
    await root.stop()
    assert first.cancelled() and second.cancelled()
    late = root.child().once("late", fail)
    await asyncio.wait([late])
    assert (late.cancelled(), child.tasks, root.failures) == (True, {}, {})


async def test_a_failed_store_is_no_bug_but_a_stray_cancellation_is():
    root = Supervisor()
    fatal = []
    root.on_fatal.add(fatal.append)
    write = asyncio.Future()
    write.set_exception(StoreFull("data", "full"))
    await root.restarting("write", lambda: write)
    cancelled = asyncio.Future()
    cancelled.cancel()
    await root.once("wait", lambda: cancelled)
    assert (fatal, list(root.failures)) == ([write.exception()], ["wait"])


def test_a_failure_ends_a_virtual_run():
    async def run():
        Supervisor().restarting("gossip", fail)
        await asyncio.sleep(60)

    loop = VirtualLoop(Environment())
    with pytest.raises(Exception, match=r"surprise|task gossip"):
        loop.run_until_complete(run())
    loop.close()


async def test_a_logged_failure_fails_a_run_on_processes(tmp_path, caplog):
    await Supervisor().once("probe", fail)
    (tmp_path / "server1.log").write_text(caplog.text)
    with pytest.raises(LaboratoryError, match=r"server1\.log"):
        check_no_task_failed(tmp_path)


def test_the_check_finds_tasks_without_a_reason():
    source = "loop.create_task(a)\n# unsupervised: awaited\ncreate_task(b)\npass\nasyncio.ensure_future(c)"
    assert list(unsupervised_lines(source)) == [1, 5]
