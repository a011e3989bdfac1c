"""Stores the steps of the node's clock, and finds the bills that a wrong clock has dated."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import partial

from nodes.actors.node_actor import NodeActor
from nodes.domain.billing.bill import Bill
from nodes.domain.billing.clock_steps import ClockStep, undone_by
from nodes.domain.timekeeping import LEAP_MIN_MS
from nodes.errors import StoreError
from nodes.features.billing import queries
from nodes.ports import Store
from nodes.util.hooks import Observers
from nodes.util.supervisor import Supervisor
from nodes.util.trusted_clock import PROVISIONAL_S

_STEPS_MAX = 200
"""Number of steps that a node remembers. A healthy machine's clock steps a few times in a year."""


class MisdatedBills:
    """Reports the bills that were issued by a wrong clock, once the clock has returned.

    A step that undoes an earlier step shows exactly which bills those are. Where the node has not seen the error begin,
    as after a start, the clock's own estimate of the beginning applies.
    """

    def __init__(
        self, node_actor: NodeActor, store: Store, supervisor: Supervisor, last_number: Callable[[], int]
    ) -> None:
        self.on_found: Observers[[list[str]]] = Observers()
        """Observers of the ids of misdated bills."""
        self._journal = node_actor.journal
        self._retry_s = node_actor.config.limits.read_retry_s[0]
        self._store = store
        self._supervisor = supervisor
        self._last_number = last_number
        self._ids_by_slow_clock: list[str] = []
        clock = self._clock = node_actor.clock
        clock.steps.latest[:] = node_actor.recovered(queries.load).clock_steps
        clock.steps.on_step.add(self._record_step)
        if clock.steps.at_start is not None:
            self._record_step(*clock.steps.at_start)
        clock.on_changed.add(self._follow_leap)
        self._follow_leap(clock.leapt_ms)
        clock.on_set_back.add(self._follow_step_back)
        if clock.may_be_slow:
            self._follow_step_back(clock.now_ms())

    def check(self, bill: Bill) -> None:
        """Name a new bill with dates of a wrong clock that has returned. Keep a bill whose clock may turn out slow."""
        if bill.replaces is not None:
            return
        if self._clock.may_be_slow:
            self._ids_by_slow_clock.append(bill.id)
        else:
            self._ids_by_slow_clock.clear()
        if bill.ended_ms > bill.issued_ms + LEAP_MIN_MS or bill.started_ms <= self._clock.slow_until_ms:
            self.on_found([bill.id])

    def _record_step(self, by_ms: int, first_ms: int, last_ms: int) -> None:
        """Store a step, and name the bills since the step that it undoes."""
        steps = self._clock.steps.latest
        undone = undone_by(steps, by_ms)
        step = ClockStep(
            id=steps[-1].id + 1 if steps else 1,
            by_ms=by_ms,
            first_ms=first_ms,
            last_ms=last_ms,
            bill_number=self._last_number(),
            wrong_since_ms=None if undone is None else undone.first_ms,
        )
        # The dates after this step will be shown again, and belong to other charges then.
        kept = [earlier for earlier in steps[1 - _STEPS_MAX :] if earlier.first_ms <= last_ms]
        for earlier in steps:
            if earlier not in kept:
                self._journal.register(replace(earlier, is_deleted=True))
        steps[:] = [*kept, step]
        self._journal.register(step)
        if undone is not None and step.changes_amounts:
            self._search(from_ms=0, first_number=undone.bill_number + 1)

    def _follow_leap(self, leap_ms: int) -> None:
        if leap_ms > 0 and not self._clock.may_be_slow:
            asyncio.get_running_loop().call_soon(self.on_found, self._ids_by_slow_clock)
            self._ids_by_slow_clock = []
        if leap_ms < 0:
            self._search(self._clock.misdated_from_ms)

    def _follow_step_back(self, to_ms: int) -> None:
        """Name the bills that a step back leaves in the future, unless a time server soon undoes the step."""
        numbers = range(self._last_number() + 1)

        async def find_if_step_stays() -> None:
            await self._clock.sleep_s(PROVISIONAL_S)
            if self._clock.may_be_slow:
                await self._find(to_ms, numbers)

        self._supervisor.cancel("late search")
        self._supervisor.restarting("misdated_bills", find_if_step_stays, key="late search")

    def _search(self, from_ms: int, first_number: int = 0) -> None:
        """Name, in the background, the bills so far that were issued at ``from_ms`` or later, from a number on."""
        numbers = range(first_number, self._last_number() + 1)
        self._supervisor.restarting("misdated_bills", partial(self._find, from_ms, numbers))

    async def _find(self, from_ms: int, numbers: range) -> None:
        while self._journal.failure is None:
            with suppress(StoreError):
                await self._journal.flushed()
                self.on_found(await self._store.read(queries.list_ids_issued_since, from_ms, numbers))
                return
            await self._clock.sleep_s(self._retry_s)
