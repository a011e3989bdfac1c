"""Injects the faults of a run on real nodes. Jepsen calls the process that does so the nemesis."""

import asyncio
from collections.abc import Awaitable, Callable, Generator
from functools import partial
from typing import Any, NamedTuple

from simpy.events import Event

from sim.engine.pacing import Pacer
from sim.measure.faults.effects import named
from sim.runs.limit_watch import LimitWatch
from sim.runs.run_folder import RunRecord
from sim.runs.spectator import Order, Spectator
from sim.scenario.faults import BrokerFault, Fault
from sim.scenario.quantities import BROKER
from sim.scenario.schema import Scenario

_ORDERS_EVERY_S = 0.1
Inject = Callable[[Fault, Callable[[], Awaitable[None]]], Awaitable[None]]
_Respond = Callable[[str | None], None]
"""Answers a spectator's order with the reason for a refusal, or with None when the order has begun."""


class _Injection(NamedTuple):
    """A fault that the nemesis has begun."""

    fault: Fault
    is_by_hand: bool
    mended: Event

    def holds_up(self, planned: Fault) -> bool:
        """Whether a planned fault on the same host waits for this fault. Faults overlap only if the plan says so."""
        is_overdue = self.fault.at_s + self.fault.for_s <= planned.at_s
        hits_one_member = isinstance(planned, BrokerFault) and planned.member is not None
        return self.is_by_hand or (is_overdue and _host_of(planned) is not None and not hits_one_member)


class Nemesis:
    """Plays the scenario's faults, and the faults that a spectator orders."""

    def __init__(self, scenario: Scenario, pacer: Pacer, record: RunRecord, limits: LimitWatch, inject: Inject) -> None:
        self.played: list[Fault] = []
        """The faults that have begun, each with the time of its ``broken`` record as ``at_s``."""
        self._time = scenario.time
        self._pacer = pacer
        self._environment = pacer.environment
        self._record = record
        self._limits = limits
        self._inject = inject
        self._injections: list[_Injection] = []
        self._planned = [self._environment.process(self._play_planned(fault)) for fault in scenario.faults]

    @property
    def has_left_the_plan(self) -> bool:
        """Whether a spectator has added a fault, or has ended the run before a planned fault."""
        has_skipped = self._limits.is_ended_by_hand and len(self.played) < len(self._planned)
        return has_skipped or any(injection.is_by_hand for injection in self._injections)

    def all_ended(self) -> Event:
        """Return an event that triggers when all faults so far have ended."""
        return self._environment.all_of([*self._planned, *(injection.mended for injection in self._injections)])

    def follow_orders(self, spectator: Spectator, closing: Event) -> Generator[Event, Any]:
        """SimPy process that carries out or refuses each order of a spectator, and answers the order."""
        while True:
            for order in spectator.take_orders():
                respond = partial(spectator.respond, order)
                if closing.triggered or self._limits.has_ended:
                    respond("the vehicles are already leaving")
                elif order.action == "end":
                    self._limits.end_by_hand()
                    respond(None)
                else:
                    self._begin_ordered(order, respond)
            yield self._environment.timeout(_ORDERS_EVERY_S * self._time.scale)

    def _begin_ordered(self, order: Order, respond: _Respond) -> None:
        """Break a host that is up. The fault ends by ``time.duration_s``, as it does in virtual time."""
        at_s = round(self._environment.now, 3)
        for_s = round(min(order.seconds * self._time.scale, self._time.duration_s - at_s), 3)
        if for_s <= 0:
            respond("no more drivers arrive")
        elif under_way := self._under_way(order.host):
            fault = under_way[0].fault
            respond(f"the {named(fault.kind, fault.on_node)} is still under way")
        else:
            self._begin(order.fault(at_s, for_s), respond)

    def _play_planned(self, fault: Fault) -> Generator[Event, Any]:
        yield self._limits.or_aborted(self._environment.timeout(fault.at_s))
        while earlier := [other.mended for other in self._under_way(_host_of(fault)) if other.holds_up(fault)]:
            yield earlier[0]  # a process can't be started twice
        if not self._limits.has_ended:
            yield self._begin(fault)

    def _under_way(self, host: str | None) -> list[_Injection]:
        unmended = (injection for injection in self._injections if not injection.mended.triggered)
        return [injection for injection in unmended if _host_of(injection.fault) == host]

    def _begin(self, fault: Fault, respond: _Respond | None = None) -> Event:
        """Begin a fault. ``respond`` belongs to the spectator's order, and is None for a planned fault."""
        mended = self._pacer.event_of(self._play(fault, respond))
        self._injections.append(_Injection(fault, respond is not None, mended))
        return mended

    async def _play(self, fault: Fault, respond: _Respond | None) -> None:
        async def hold() -> None:
            """Record the fault and wait for the fault's duration. The fault is active until this coroutine returns."""
            broken_s = self._pacer.now_s()
            self._record.fault(fault, "broken", broken_s, by_hand=respond is not None)
            self.played.append(fault.model_copy(update={"at_s": round(broken_s, 3)}))
            if respond is not None:
                respond(None)
            await asyncio.sleep(fault.for_s / self._time.scale)
            self._record.fault(fault, "mending", self._pacer.now_s())

        await self._inject(fault, hold)
        self._record.fault(fault, "mended", self._pacer.now_s())


def _host_of(fault: Fault) -> str | None:
    return BROKER if isinstance(fault, BrokerFault) else fault.on_node
