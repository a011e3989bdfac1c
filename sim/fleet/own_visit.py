"""The visit of a vehicle that a user's own behaviour steers."""

from collections.abc import Callable, Generator
from typing import Any

from simpy.events import Event

from nodes.domain.frozen import replaced
from sim.fleet.car import Car, Record
from sim.fleet.driver import Driver
from sim.own_code.loading import BEHAVIOUR_FORM
from sim.own_code.mistakes import Forbidden, place_of
from sim.own_code.processes import OwnProcess, ProcessGroup
from sim.records.history import Json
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
    """Starts a behaviour as a SimPy process, and records the vehicle's outcome from the behaviour's calls.

    In the record, ``delays_s`` has an entry for each reservation that was granted, and ``held`` for each that isn't
    cancelled.
    """

    def __init__(self, driver: Driver, address: str, behaviour: Callable[[Car], Generator[Any, Any, Any]]) -> None:
        driver.plan = replaced(driver.plan, **_WITHOUT_HABITS)
        self._driver = driver
        self._record = Record()
        self._group = ProcessGroup(driver.client.environment, address)
        self._process = OwnProcess(self._group, self._steps(behaviour))

    def _steps(self, behaviour: Callable[[Car], object]) -> Generator[Event, Any, Any]:
        """Call the behaviour within its process, so that what the call starts or raises is the vehicle's."""
        steps = behaviour(Car(self._driver, self._record))
        if not isinstance(steps, Generator):
            raise Forbidden(BEHAVIOUR_FORM.format(self._group.address.rpartition(":")[2]) + place_of(behaviour))
        return (yield from steps)

    def make(self) -> Generator[Event, Any]:
        """Wait until all of the behaviour's processes and calls have ended. The run's closing stops the processes."""
        client = self._driver.client
        if not client.closing.triggered:
            yield from client.waits.for_any(self._group.ended)
        # A sub-process that outlives a vehicle's requests, such as a monitor, isn't cut short.
        if self._process.is_alive or (self._group.members and not self._driver.attempts):
            self._driver.limited_by.add("drain_s")
        self._group.stop()
        yield client.environment.timeout(0)  # lets the ``finally`` blocks begin, which may make calls
        while self._record.calls:
            yield client.environment.all_of(self._record.calls)
        for process in self._group.members:
            process.close()
        self._record_outcome()

    def _record_outcome(self) -> None:
        """Record how the vehicle ended, with the behaviour's first wish in place of the drawn plan."""
        driver = self._driver
        wish = self._record.first_wish
        driver.plan = wish or driver.plan
        # A behaviour ignores these keys, so they have limited nothing.
        driver.limited_by -= _WITHOUT_HABITS.keys()
        outcome, facts = self._outcome()
        facts.setdefault("wished_ms", wish and driver.civil_ms(wish.wished_s))
        ended_s = None if outcome == "left" else self._record.last_call_s
        driver.end(outcome, ended_s, attempts=driver.attempts, **facts)

    def _outcome(self) -> tuple[str, Json]:
        """Return the outcome and its figures. Only a call of ``charge`` says how much energy a vehicle wants."""
        driver = self._driver
        record = self._record
        if billed := [charge for charge in record.charges if "energy_wh" in charge]:
            names = "wanted_wh", "energy_wh", "cost_minor"
            # A charge that failed was made up for, unless it is the last.
            counted = billed if record.charges[-1] is billed[-1] else [*billed, record.charges[-1]]
            return "served", billed[0] | {name: sum(charge.get(name, 0) for charge in counted) for name in names}
        figures = record.charges[-1] if record.charges else {"wanted_wh": None}
        if driver.has_charged:
            return "lost", figures
        if driver.barred_by and not record.delays_s:
            driver.limited_by.add(TERMS_BY_ERROR[driver.barred_by])
            return "not_allowed", figures | {"error": driver.barred_by}
        if "drain_s" in driver.limited_by:
            return "left", figures | {"error": "closing"}
        if record.charges:
            return "refused_at_start", figures
        if record.delays_s:
            return "no_show" if record.held else "canceled", {}
        return "gave_up", figures
