"""A fleet that workers share: their clocks, and what can't be split."""

import time
from pathlib import Path
from typing import Any

import pytest

from nodes.util.documents import DocumentError
from sim.audit import Verdict, audit
from sim.engine.processes.child import Child
from sim.errors import WorkerError
from sim.fleet.fleet import Fleet
from sim.records.history import select_history
from sim.runs import workers as workers_module
from sim.runs.fleet_part import Assignment
from sim.runs.real_time_run import RealTimeRun
from sim.runs.run_folder import RunFolder
from sim.runs.split_fleet import SplitFleet
from sim.runs.workers import Worker, preparation_s
from sim.scenario.load import load_scenario
from sim.worlds.credentials import Credentials
from tests.sim.runs.split_scenario import SCENARIO

AHEAD_NS = 7_200 * 10**9
WAY_BACK_S = 1.0


class FarLink(Child):
    """A worker whose clock is two hours ahead, and whose readings of it take long to come back, but not to get there."""

    def call(self, request: tuple[Any, ...], timeout_s: float | None = None) -> Any:
        name = request[0]
        if name == "start":
            request = (name, request[1] - AHEAD_NS)
        result = super().call(request, timeout_s)
        if name != "clock":
            return result
        time.sleep(WAY_BACK_S)
        return result + AHEAD_NS


@pytest.mark.long
async def test_a_clock_that_cannot_be_measured_well_causes_no_violation(tmp_path: Path, monkeypatch) -> None:
    """The far worker's times are half a second off, so that the history's order is wrong.

    The order is wrong only for requests that take less time than that error, so the load is light.
    """
    monkeypatch.setattr(workers_module, "_CLOCK_READINGS", 2)
    (tmp_path / "split.yaml").write_text(SCENARIO)
    loaded = load_scenario(tmp_path / "split.yaml", ["time.duration_s=4"])
    folder = RunFolder(tmp_path / "run")
    workers = [Worker(1, Child(workers_module._MODULE)), Worker(2, FarLink(workers_module._MODULE))]
    try:
        for worker in workers:
            worker.greet()
        await RealTimeRun(loaded, folder, "", lambda _: None, workers=workers).play()
    finally:
        for worker in workers:
            worker.close()
    *_, line = select_history(folder.history, ["workers"])
    far = line["value"]["workers"][1]
    assert abs(far["offset_ns"] - AHEAD_NS) <= far["uncertainty_ns"]
    assert audit(folder.path).verdict is Verdict.PASS
    folder.history.write_bytes(folder.history.read_bytes().replace(b'"f":"workers"', b'"f":"unread"'))
    assert "real-time" in {each.check for each in audit(folder.path).promises["P5"].violations}


def test_the_parts_of_a_fleet_are_the_whole() -> None:
    scenario = load_scenario(Path("smoke")).scenario
    parts = [Fleet(scenario) for _ in range(3)]
    for index, part in enumerate(parts):
        part.prepare(index, 3)
    plans = sorted((plan for part in parts for plan in part._prepared), key=lambda plan: plan.arrival_s)
    assert plans == list(Fleet(scenario)._plans())


@pytest.mark.parametrize(
    ("name", "message"),
    [("supermarket", "drivers keep one queue"), ("rough_day_live", "workers are outside the network")],
)
def test_what_cannot_be_split_is_refused(name: str, message: str) -> None:
    loaded = load_scenario(Path(name))
    with pytest.raises(DocumentError, match=message):
        SplitFleet(Fleet(loaded.scenario), loaded, [])


async def test_the_time_for_preparing_workers_covers_reading_all_their_clocks() -> None:
    class SlowLink:
        where = "far away"

        def call(self, *_: object) -> None:
            time.sleep(0.02)

    workers = [Worker(number, SlowLink()) for number in range(10)]
    assert await preparation_s(workers) > len(workers) * workers_module._CLOCK_READINGS * 0.02


class NoLink:
    where = "at another machine"


@pytest.mark.parametrize(
    ("url", "credentials", "message"),
    [
        ("http://127.0.0.1:9007", None, "is not this node"),
        ("http://localhost:9007", None, "is not this node"),
        ("http://node.invalid", Credentials(mint=lambda *_: "token"), "--auth-keys are not sent"),
    ],
)
async def test_another_machine_gets_neither_a_loopback_address_nor_keys(url: str, credentials, message: str) -> None:
    loaded = load_scenario(Path("smoke"))
    worker = Worker(1, NoLink())
    worker.is_on_this_machine = False
    fleet = Fleet(loaded.scenario)
    with pytest.raises(WorkerError, match=message):
        await SplitFleet(fleet, loaded, [worker]).prepare(
            Assignment(loaded.scenario, fleet, {"a": url}, credentials, "", "")
        )
