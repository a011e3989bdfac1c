"""The visit of a vehicle that a user's own behaviour steers."""

from collections.abc import Callable, Generator
from contextlib import suppress
from typing import Any, cast

from simpy.events import Event

from sim.fleet.car import Call, Car, Record
from sim.fleet.driver import Driver
from sim.own_code.mistakes import guarded, mistake

_STEPS_WITHOUT_PAUSE_MAX = 1_000
_PAUSE_S = 1.0
"""Least time between two steps that counts as a pause."""


class OwnVisit:
    """Plays a behaviour step by step, so that a mistake gets the user's line, and then records the vehicle's outcome."""

    def __init__(self, driver: Driver, address: str, behaviour: Callable[[Car], Generator[Any, Any, Any]]) -> None:
        self._driver = driver
        self._address = address
        self._record = Record([], {}, [])
        self._steps = behaviour(Car(driver, self._record))

    def make(self) -> Generator[Event, Any, None]:
        """Play the behaviour until it ends, or the run closes. Raises ``OwnCodeError``."""
        has_ended = yield from self._play()
        calls = self._record.calls
        if has_ended and (forgotten := next((call for call in calls if not (call.is_heeded or call.callbacks)), None)):
            raise mistake(self._address, f"nothing waits for this call; put yield before it{forgotten.place}")
        yield self._driver.client.environment.all_of(calls)
        self._record_outcome(has_ended=has_ended)

    def _play(self) -> Generator[Event, Any, bool]:
        """Run the behaviour's steps. Return False if the run has closed before the last step."""
        driver = self._driver
        closing = driver.client.closing
        event: Event | None = None
        without_pause = 0
        while (event := self._next_event(event)) is not None:
            began_s = driver.now_s
            with suppress(Exception):  # the behaviour gets a failed event's error in its next step
                yield event | closing
            if closing.triggered:
                return False
            without_pause = 0 if driver.now_s - began_s >= _PAUSE_S else without_pause + 1
            if without_pause > _STEPS_WITHOUT_PAUSE_MAX:
                problem = f"has made {_STEPS_WITHOUT_PAUSE_MAX:,} steps without a second's pause, probably without end"
                raise mistake(self._address, problem, self._steps)
        return True

    def _next_event(self, happened: Event | None) -> Event | None:
        """Let the behaviour go on after an event. Return the event that it waits for next, or None at its end."""
        with guarded(self._address):
            try:
                if happened is None:
                    event = next(self._steps)
                elif happened.ok:
                    event = self._steps.send(happened.value)
                else:
                    event = self._steps.throw(cast("Exception", happened.value))
            except StopIteration:
                return None
        if not isinstance(event, Event):
            problem = (
                f"yields {event!r:.60}, but can only yield an event, such as car.wait(60) or car.env.all_of(calls)"
            )
            raise mistake(self._address, problem, self._steps)
        if isinstance(event, Call):
            event.is_heeded = True
        return event

    def _record_outcome(self, *, has_ended: bool) -> None:
        driver = self._driver
        record = self._record
        if billed := [charge for charge in record.charges if "energy_wh" in charge]:
            totals = {name: sum(charge[name] for charge in billed) for name in ("wanted_wh", "energy_wh", "cost_minor")}
            driver.end("served", attempts=driver.attempts, waited_s=billed[0]["waited_s"], **totals)
        elif record.charges:
            driver.end("lost", attempts=driver.attempts, **record.charges[0])
        elif not has_ended:
            driver.limited_by.add("drain_s")
            driver.end("left", error="closing", attempts=driver.attempts)
        elif record.held:
            driver.end("no_show", attempts=driver.attempts)
        else:
            driver.end("canceled" if record.has_cancelled else "gave_up", attempts=driver.attempts)
