"""The demand in ACN-Sim. The queue is its ``StochasticNetwork``."""

from collections.abc import Callable
from datetime import datetime
from statistics import fmean

from acnportal import acnsim, algorithms
from acnportal.contrib.acnsim import StochasticNetwork

from bench.simulators.adapter import Outcome, Task, run

_VOLTAGE = 240
_CHARGER_A = 32
_PATIENCE_H = 24
_SCHEDULERS = {
    "": algorithms.UncontrolledCharging,
    "first_come": lambda: algorithms.SortedSchedulingAlgo(algorithms.first_come_first_served),
    "earliest_deadline": lambda: algorithms.SortedSchedulingAlgo(algorithms.earliest_deadline_first),
    "least_laxity": lambda: algorithms.SortedSchedulingAlgo(algorithms.least_laxity_first),
}


class _Queue(StochasticNetwork):  # type: ignore[misc] # carries no types
    """Vehicles leave when charged, also if nobody waits; counts how many wait in each step."""

    steps_waited = 0

    def post_charging_update(self) -> None:
        """See ``StochasticNetwork``, which lets charged vehicles leave only if somebody waits."""
        self.steps_waited += len(self.waiting_queue)
        for station in self.station_ids:
            vehicle = self.get_ev(station)
            if vehicle is not None and vehicle.fully_charged:
                self.unplug(station, vehicle.session_id)


def play(task: Task) -> Callable[[], Outcome]:
    """Play the task."""
    sessions = task.read_steps()
    voltage = (
        _VOLTAGE if task.limit_kw is None else task.power_kw * 1_000 / _CHARGER_A
    )  # or it would allot more than cars take
    network = acnsim.sites.simple_acn(
        [str(number) for number in range(task.points)] if task.queues else sorted({each[3] for each in sessions}),
        voltage=voltage,
        aggregate_cap=task.limit_kw or task.points * task.power_kw * 2,
        network_type=_Queue if task.queues else acnsim.ChargingNetwork,
    )
    events = acnsim.EventQueue()
    patience = _PATIENCE_H * 60 // task.step_min
    for number, (arrival, departure, energy_kwh, station) in enumerate(sessions):
        battery = acnsim.Battery(energy_kwh, 0, task.power_kw)
        leaves = arrival + patience if task.queues else departure
        vehicle = acnsim.EV(arrival, leaves, energy_kwh, station, str(number), battery)
        events.add_event(acnsim.PluginEvent(arrival, vehicle))
    start = datetime.fromisoformat(task.start)
    simulator = acnsim.Simulator(
        network, _SCHEDULERS[task.scheduler](), events, start, period=task.step_min, verbose=False
    )
    simulator.run()

    def evaluate() -> Outcome:
        load_kw = acnsim.aggregate_current(simulator)[: task.steps] * voltage / 1000
        waited = network.steps_waited if task.queues else 0
        return {
            "served": sum(vehicle.energy_delivered > 0 for vehicle in simulator.ev_history.values()),
            "waited_s": waited * task.step_min * 60 / len(sessions),
            "energy_kwh": float(load_kw.sum()) * task.step_min / 60,
            "charging_share": fmean(load_kw) / task.power_kw / task.points,
        }

    return evaluate


if __name__ == "__main__":
    run(play)
