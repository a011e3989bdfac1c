"""Injects the faults of a run on real nodes. Jepsen calls the process that does so the nemesis."""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Generator
from typing import Any

from simpy.events import Event

from sim.engine.pacing import Pacer
from sim.runs.limit_watch import LimitWatch
from sim.runs.run_folder import RunRecord
from sim.runs.spectator import Order, Spectator
from sim.scenario.faults import BrokerFault, Fault
from sim.scenario.quantities import BROKER
from sim.scenario.schema import Scenario

_ORDERS_EVERY_S = 0.1
Inject = Callable[[Fault, Callable[[], Awaitable[None]]], Awaitable[None]]


class Nemesis:
    """Plays the scenario's faults, and the faults that a spectator orders."""

    def __init__(self, scenario: Scenario, pacer: Pacer, record: RunRecord, limits: LimitWatch, inject: Inject) -> None:
        self.ordered: list[Fault] = []
        """The faults that a spectator has ordered."""
        self._time = scenario.time
        self._pacer = pacer
        self._environment = pacer.environment
        self._record = record
        self._limits = limits
        self._inject = inject
        self._active: Counter[str | None] = Counter()
        """The number of active faults by host."""
        self._latest_orders: dict[str | None, Event] = {}
        self._planned = [self._environment.process(self._play_planned(fault)) for fault in scenario.faults]

    def all_ended(self) -> Event:
        """Return an event that triggers when all faults so far have ended."""
        return self._environment.all_of([*self._planned, *self._latest_orders.values()])

    def follow_orders(self, spectator: Spectator, closing: Event) -> Generator[Event, Any, None]:
        """SimPy process that carries out a spectator's orders until the run closes."""
        while not closing.triggered:
            for order in spectator.take_orders():
                if order.action == "end":
                    self._limits.end_by_hand()
                else:
                    self._begin_ordered(order)
            yield self._environment.timeout(_ORDERS_EVERY_S * self._time.scale)

    def _begin_ordered(self, order: Order) -> None:
        """Break a host that is up. The fault ends by ``time.duration_s``, as it does in virtual time."""
        at_s = round(self._environment.now, 3)
        for_s = round(min(order.seconds * self._time.scale, self._time.duration_s - at_s), 3)
        if for_s > 0 and not self._active[order.host]:
            fault = order.fault(at_s, for_s)
            self.ordered.append(fault)
            self._latest_orders[order.host] = self._begin(fault)

    def _play_planned(self, fault: Fault) -> Generator[Event, Any, None]:
        yield self._limits.or_aborted(self._environment.timeout(fault.at_s))
        if (ordered := self._latest_orders.get(_host_of(fault))) is not None:
            yield ordered  # a process can't be started twice
        if not self._limits.has_ended:
            yield self._begin(fault)

    def _begin(self, fault: Fault) -> Event:
        self._active[_host_of(fault)] += 1
        return self._pacer.event_of(self._play(fault))

    async def _play(self, fault: Fault) -> None:
        async def hold() -> None:
            """Record the fault and wait for the fault's duration. The fault is active until this coroutine returns."""
            self._record.fault(fault, "broken", self._pacer.now_s())
            await asyncio.sleep(fault.for_s / self._time.scale)
            self._record.fault(fault, "mending", self._pacer.now_s())

        await self._inject(fault, hold)
        self._record.fault(fault, "mended", self._pacer.now_s())
        self._active[_host_of(fault)] -= 1


def _host_of(fault: Fault) -> str | None:
    return BROKER if isinstance(fault, BrokerFault) else fault.on_node
