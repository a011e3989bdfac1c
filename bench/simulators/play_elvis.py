"""The demand in ELVIS. In the queue vehicles leave when charged, otherwise at the recorded time.

Its policy ``FCFS`` sorts vehicles by departure, so it is ``earliest_deadline``.
"""

import os
import tempfile
from collections.abc import Callable
from datetime import datetime, timedelta
from statistics import fmean

from elvis import ScenarioConfig, simulate
from elvis.battery import EVBattery
from elvis.charging_event import ChargingEvent
from elvis.vehicle import ElectricVehicle

from bench.simulators.adapter import Outcome, Task, run

_DRAIN = timedelta(days=1)


def play(task: Task) -> Callable[[], Outcome]:
    """Play the task."""
    start = datetime.fromisoformat(task.start).replace(tzinfo=None)
    step = timedelta(minutes=task.step_min)
    events = [
        ChargingEvent(
            start + arrival * step, (departure - arrival) * step / timedelta(hours=1), 0, _vehicle(task, energy_kwh)
        )
        for arrival, departure, energy_kwh, _ in task.read_steps()
    ]
    config = (
        ScenarioConfig()
        .with_infrastructure(num_cp=task.points, power_cp=task.power_kw, power_transformer=task.limit_kw)
        .with_charging_events(events)
        .with_scheduling_policy("UC" if task.limit_kw is None else "FCFS")
        .with_queue_length(len(events) if task.queues else 0)
        .with_disconnect_by_time(not task.queues)
        .with_transformer_preload(0)
    )
    end = start + timedelta(seconds=task.duration_s) + _DRAIN
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)  # ELVIS writes log.log
        results = simulate(config, start, end, step, print_progress=False)
        os.chdir("/")

    def evaluate() -> Outcome:
        load_kw = results.aggregate_load_profile(task.steps)
        arrivals = {event.id: event.arrival_time for event in events}
        waits = [period["arrival"] - arrivals[name] for name, period in results.charging_periods.items()]
        return {
            "served": len(events) - results.counter_rejections,
            "waited_s": fmean(wait.total_seconds() for wait in waits),
            "energy_kwh": sum(load_kw) * task.step_min / 60,
            "charging_share": fmean(load_kw) / task.power_kw / task.points,
        }

    return evaluate


def _vehicle(task: Task, energy_kwh: float) -> ElectricVehicle:
    """Return a vehicle that is full after this energy."""
    return ElectricVehicle("", "", EVBattery(energy_kwh, task.power_kw, 0, 1), 1)


if __name__ == "__main__":
    run(play)
