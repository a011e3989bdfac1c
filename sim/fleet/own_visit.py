"""The visit of a vehicle that a user's own behaviour steers."""

from collections.abc import Callable, Generator
from typing import Any

from simpy.events import Event

from nodes.domain.frozen import replaced
from sim.fleet.car import Car, Record
from sim.fleet.driver import Driver
from sim.history import Json
from sim.own_code.processes import OwnProcess, ProcessGroup
from sim.scenario.visits import TERMS_BY_ERROR

_WITHOUT_HABITS: Json = {
    "lead_s": 0.0,
    "stay_s": 1.0,
    "leaves_s": None,
    "walks_up": False,
    "names_end": True,
    "lateness_s": 0.0,
    "overstay_s": 0.0,
    "leaves_when_full": True,
}
"""The parts of a plan that only built-in drivers follow. With this stay, a search finds the points that are free now."""


class OwnVisit:
    """Starts a behaviour as a SimPy process, and records the vehicle's outcome from the behaviour's calls."""

    def __init__(self, driver: Driver, address: str, behaviour: Callable[[Car], Generator[Any, Any, Any]]) -> None:
        driver.plan = replaced(driver.plan, **_WITHOUT_HABITS)
        self._driver = driver
        self._record = Record()
        self._group = ProcessGroup(driver.client.environment, address)
        self._process = OwnProcess(self._group, behaviour(Car(driver, self._record)))

    def make(self) -> Generator[Event, Any, None]:
        """Wait until all of the behaviour's processes and calls have ended. The run's closing stops the processes."""
        client = self._driver.client
        if not client.closing.triggered:
            yield from client.waits.for_any(self._group.ended)
        has_ended = not self._process.is_alive
        self._group.stop()
        yield client.environment.timeout(0)  # lets the ``finally`` blocks begin, which may make calls
        while self._record.calls:
            yield client.environment.all_of(self._record.calls)
        for process in self._group.members:
            process.close()
        self._record_outcome(has_ended=has_ended)

    def _record_outcome(self, *, has_ended: bool) -> None:
        driver = self._driver
        wish = self._record.first_wish
        driver.plan = wish or driver.plan
        driver.limited_by -= _WITHOUT_HABITS.keys()
        outcome, facts = self._outcome(has_ended=has_ended)
        facts.setdefault("wished_ms", wish and driver.civil_ms(wish.wished_s))
        driver.end(outcome, attempts=driver.attempts, **facts)

    def _outcome(self, *, has_ended: bool) -> tuple[str, Json]:
        """Return the outcome and its figures. Only a call of ``charge`` says how much energy a vehicle wants."""
        driver = self._driver
        record = self._record
        if billed := [charge for charge in record.charges if "energy_wh" in charge]:
            names = "wanted_wh", "energy_wh", "cost_minor"
            return "served", billed[0] | {name: sum(charge[name] for charge in billed) for name in names}
        figures = record.charges[-1] if record.charges else {"wanted_wh": None}
        if driver.has_charged:
            return "lost", figures
        if driver.barred_by and not record.delays_s:
            driver.limited_by.add(TERMS_BY_ERROR[driver.barred_by])
            return "not_allowed", figures | {"error": driver.barred_by}
        if not has_ended or "drain_s" in driver.limited_by:
            driver.limited_by.add("drain_s")
            return "left", figures | {"error": "closing"}
        if record.charges:
            return "refused_at_start", figures
        if record.delays_s:
            return "no_show" if record.held else "canceled", {}
        return "gave_up", figures
