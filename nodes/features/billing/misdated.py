"""Stores the steps of the node's clock, and names the bills that a wrong clock has dated."""

from collections.abc import Callable
from contextlib import suppress
from functools import partial

from nodes.actors.node_actor import NodeActor
from nodes.domain.billing.bill import Bill
from nodes.domain.billing.wrong_times import WrongTime, wrong_times
from nodes.domain.clock_steps import ClockStep
from nodes.errors import StoreError
from nodes.features.billing import queries
from nodes.ports import Store
from nodes.util.hooks import Observers
from nodes.util.supervisor import Supervisor
from nodes.util.trusted_clock import PROVISIONAL_S


class MisdatedBills:
    """Names the bills of each ``WrongTime``: the issued bills at the correction, and later bills as they are issued."""

    def __init__(
        self, node_actor: NodeActor, store: Store, supervisor: Supervisor, last_number: Callable[[], int]
    ) -> None:
        self.on_found: Observers[[list[str]]] = Observers()
        """Observers of the ids of misdated bills."""
        self._journal = node_actor.journal
        self._retry_s = node_actor.config.limits.read_retry_s[0]
        self._store = store
        self._supervisor = supervisor
        self._clock = node_actor.clock
        stored = node_actor.recovered(queries.load).clock_steps
        self._wrong_times = list(wrong_times(stored))
        steps = self._clock.steps
        steps.on_forgotten.add(self._journal.register)
        steps.on_step.add(self._journal.register)
        steps.on_step.add(self._follow_step)
        steps.resume(stored, last_number)

    def check(self, bill: Bill) -> None:
        """Name a new bill whose charge has a date of a wrong clock that has been corrected."""
        if bill.replaces is None and any(wrong.has_dated(bill) for wrong in self._wrong_times):
            self.on_found([bill.id])

    def _follow_step(self, step: ClockStep) -> None:
        self._wrong_times = list(wrong_times(self._clock.steps.latest))
        if self._wrong_times and (wrong := self._wrong_times[-1]).correction is step:
            # If the error's beginning is unknown, the clock's estimate applies.
            from_ms = 0 if wrong.beginning else min(step.to_ms, self._clock.misdated_from_ms)
            self._supervisor.restarting("misdated_bills", partial(self._name_issued_bills, wrong, from_ms))

    async def _name_issued_bills(self, wrong: WrongTime, from_ms: int) -> None:
        if not wrong.is_certain:
            await self._clock.sleep_s(PROVISIONAL_S)
            if not self._clock.may_be_slow:  # a time server has undone the step
                return
        while self._journal.failure is None:
            with suppress(StoreError):
                await self._journal.flushed()
                self.on_found(await self._store.read(queries.list_ids_issued_since, from_ms, wrong.bill_numbers))
                return
            await self._clock.sleep_s(self._retry_s)
