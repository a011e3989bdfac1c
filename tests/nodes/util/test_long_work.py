import asyncio
import sys
import threading

import pytest

from nodes.errors import NodeBusy
from nodes.store.sql_store import SqlStore
from nodes.util.long_work import Calculations, in_thread, paced


async def test_a_scan_lets_other_tasks_run_and_ignores_their_changes():
    items = dict.fromkeys(range(6))
    seen = []

    async def other():
        seen.append("other")
        items[9] = None

    task = asyncio.create_task(other())
    async for item in paced(items, 4):
        seen.append(item)  # noqa: PERF401 - the other task appends, too
    await task
    assert seen == [0, 1, 2, 3, "other", 4, 5]


async def test_calculations_run_beside_the_loop_and_too_many_are_refused():
    calculations = Calculations()
    may_end = threading.Event()
    waiting = [asyncio.create_task(calculations.run(may_end.wait, 60)) for _ in range(8)]
    await asyncio.sleep(0)
    with pytest.raises(NodeBusy):
        await calculations.run(int)
    may_end.set()
    assert await asyncio.gather(*waiting) == [True] * 8
    assert await calculations.run(int, "7") == 7


async def test_the_thread_of_a_slow_query_gives_way_sooner(tmp_path):
    store = SqlStore(tmp_path, "server1", answer_retention_s=60)
    store.open(0, ())
    interval_s = await store.read_long(lambda _connection: sys.getswitchinterval())
    await store.close()
    assert interval_s < sys.getswitchinterval()


async def test_only_long_work_leaves_the_loop_and_its_thread_gives_way_sooner():
    def observe():
        return threading.current_thread(), sys.getswitchinterval()

    usual = observe()
    assert await in_thread(observe, is_long=False) == usual
    thread, interval_s = await in_thread(observe)
    assert thread is not usual[0]
    assert interval_s < usual[1]
    with pytest.raises(ZeroDivisionError):
        await in_thread(divmod, 1, 0)
    assert observe() == usual
