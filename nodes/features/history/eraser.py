"""Carries out erasures at one node, in the background.

Every step can be repeated, so after a crash an erasure begins again:

1. The driver is blocked, and their reservations are cancelled. What can't be ended is waited for.
2. The driver is removed from memory, so that nothing writes the name again, and then from the tables.
3. The stations drop the driver's cards. Until then the node keeps the cards, without the name.
4. The store removes the old copies of the driver's rows from its files.
"""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import AbstractContextManager, ExitStack, nullcontext
from dataclasses import replace

from nodes.actors.envelopes import Pseudonymise
from nodes.actors.node_actor import NodeActor
from nodes.actors.point_actor import PointActor
from nodes.domain.commands import Cancel, ReportFault
from nodes.domain.drivers import DriverNotice
from nodes.domain.history.erasure import Erasure, Person, card_digest
from nodes.domain.reservation import Reservation, ReservationStatus
from nodes.errors import StoreError, StoreUnreadable
from nodes.features.billing.issuer import BillIssuer
from nodes.features.drivers.blocks import Blocks
from nodes.features.drivers.queries import load as load_drivers
from nodes.features.history import personal_data, queries
from nodes.features.stations.cards.erasure import erase_at_stations
from nodes.features.stations.gateway import StationGateway
from nodes.features.tariffs.catalog import TariffCatalog
from nodes.features.trips.service import Trips
from nodes.ports import Clock, Store
from nodes.requests.request import Ask, Request
from nodes.store.models.history_writes import REWRITTEN
from nodes.util.backoff import backoff
from nodes.util.hooks import Observers
from nodes.util.own_commands import ask_until_decided

RewriteTexts = Callable[[Callable[[str], str]], Awaitable[None]]
"""Function that applies a change to all of a feature's free texts."""
_CLOCKS_MS = 60_000
"""How far the clocks of nodes may differ, as for tokens."""
_POLL_S = (1.0, 10.0)
"""The first and the longest pause between rounds.

The first pause lets requests in flight end. It also lets the second of the notice's date pass, because tokens are dated
in whole seconds.
"""
_WAITS = {ReservationStatus.PENDING: "trip", ReservationStatus.RESERVED: "reservation"}


class Eraser:
    """Carries out a node's erasures. No timer runs unless an erasure is unfinished."""

    def __init__(
        self,
        node_actor: NodeActor,
        store: Store,
        clock: Clock,
        ask: Ask,
        random_bytes: Callable[[int], bytes],
        *,
        blocks: Blocks,
        stations: StationGateway,
        tariffs: TariffCatalog,
        issuer: BillIssuer,
        trips: Trips,
        pause_archiving: Callable[[], AbstractContextManager[object]],
        on_erased: Callable[[Erasure], Awaitable[None]],
    ) -> None:
        """``on_erased`` is called when a driver's rows have been rewritten."""
        self.on_erasing: Observers[[Person]] = Observers()
        """Called when a driver must be removed from memory. The observers' writes share one transaction."""
        self.text_rewriters: list[RewriteTexts] = []
        """The rewriters of features that keep free texts, which may name a driver. Each feature adds its own."""
        self._node_actor = node_actor
        self._journal = node_actor.journal
        self._store = store
        self._clock = clock
        self._ask = ask
        self._random_bytes = random_bytes
        self._blocks = blocks
        self._stations = stations
        self._tariffs = tariffs
        self._issuer = issuer
        self._trips = trips
        self._on_erased = on_erased
        self._pause_archiving = pause_archiving
        self._paused = ExitStack()
        self._started_ms = clock.now_ms()
        self._erasures = {erasure.id: erasure for erasure in node_actor.recovered(queries.load)}
        self._waits: dict[str, list[str]] = {}
        self._wiped: set[str] = set()
        """Ids of the erasures whose old rows are wiped from the files, and that may still wait for stations."""
        self._supervisor = node_actor.supervisor.child()
        self._is_running = False
        self._rounds = 0
        for erasure in self._erasures.values():
            stations.registry.erased_cards.update(erasure.card_digests if erasure.secret is None else ())
        self.on_notices()

    def on_notices(self) -> None:
        """Begin the erasures of new notices, in the same transaction as the notices."""
        for notice in self._blocks.notices.values():
            if notice.is_erasure and _id_of(notice) not in self._erasures:
                # If this process has started since, all that it has taken is of a new driver.
                is_late = self._started_ms > notice.at_ms
                until_ms = min(notice.at_ms + _CLOCKS_MS, self._started_ms) if is_late else notice.at_ms + _CLOCKS_MS
                secret = self._random_bytes(16).hex()
                self._save(Erasure(id=_id_of(notice), until_ms=until_ms, card_digests=notice.cards, secret=secret))
                self._rounds = 0
        erasing_before = self._blocks.erasing
        self._hold()
        if self._is_running:  # the stations' start reviews the cards itself
            self._stations.withdrawals.review(self._blocks.erasing - erasing_before)
        if self._is_running and self._unfinished():
            self._supervisor.restarting("erasure", self._run, key="run")

    def start(self) -> None:
        """Go on with the unfinished erasures."""
        self._is_running = True
        self.on_notices()

    def halt(self) -> None:
        """Cancel the background task, so that nothing more is changed."""
        self._is_running = False
        self._supervisor.halt()

    async def stop(self) -> None:
        """Cancel the background task, and wait until the task has ended."""
        self.halt()
        await self._supervisor.stop()

    def progress(self, notice: DriverNotice) -> tuple[int | None, list[str], list[str]]:
        """Return the progress of a notice's erasure: the time of completion, the reasons for waiting, and the
        awaited stations.
        """
        erasure = self._erasures[_id_of(notice)]
        waits = self._waits.get(erasure.id, [])
        return erasure.done_ms, waits, self._stations_behind(erasure) if "stations" in waits else []

    def _unfinished(self) -> list[Erasure]:
        return [erasure for erasure in self._erasures.values() if erasure.done_ms is None]

    def _hold(self) -> None:
        """Block the drivers whose rows aren't rewritten yet, and keep those rows out of archives."""
        erasing = {erasure.name_digest for erasure in self._unfinished() if erasure.secret is not None}
        if erasing and not self._blocks.erasing:
            self._paused.enter_context(self._pause_archiving())
        elif not erasing:
            self._paused.close()
        self._blocks.erasing = erasing

    async def _run(self) -> None:
        while unfinished := self._unfinished():
            await self._clock.sleep_s(backoff(*_POLL_S, self._rounds))
            self._rounds += 1
            for erasure in unfinished:
                try:
                    self._waits[erasure.id] = await self._advance(erasure)
                except StoreUnreadable:
                    pass  # as after a crash, the next round goes on with what is left
                except StoreError as error:
                    return self._journal.fail(error)
                except Exception as error:  # noqa: BLE001 - one erasure must not hold up the others
                    self._supervisor.report("erasure", error)
                    self._waits[erasure.id] = ["error"]
        return None

    async def _advance(self, erasure: Erasure) -> list[str]:
        """Advance an erasure as far as is possible now. Returns what the erasure waits for."""
        if erasure.secret is not None:
            person = await self._find(erasure)
            erasure = self._save(replace(erasure, name=person.name, cards=tuple(sorted(person.cards))))
            await self._cancel(person)
            if waits := self._in_the_way(person):
                return waits
            self._waits[erasure.id] = []
            await self._erase_in_memory(person)
            await self._rewrite(await self._find(erasure))
            if (await self._find(erasure)).is_named or self._in_the_way(person):
                return []  # an operator has changed a trip meanwhile, say
            await self._on_erased(erasure)
            digests = tuple(sorted({*erasure.card_digests, *map(card_digest, person.cards)}))
            self._stations.registry.erased_cards.update(digests)
            erasure = self._save(replace(erasure, secret=None, name=None, cards=(), card_digests=digests))
            erasing_before = self._blocks.erasing
            self._hold()
            self._stations.withdrawals.review(erasing_before - self._blocks.erasing)
            self._rounds = 0
        is_behind = bool(self._stations_behind(erasure))
        if not is_behind:
            self._stations.withdrawals.forget(erasure.card_digests)
            self._waits[erasure.id] = []
        if not is_behind or erasure.id not in self._wiped:
            await self._journal.flushed()
            if not await self._store.wipe():
                return ["stations"] if is_behind else []
            self._wiped.add(erasure.id)
        if is_behind:
            return ["stations"]
        self._save(replace(erasure, done_ms=self._clock.now_ms()))
        return []

    async def _find(self, erasure: Erasure) -> Person:
        await self._journal.flushed()
        return await self._store.read_long(personal_data.find_person, erasure)

    def _held(self, person: Person) -> list[Reservation]:
        held = self._node_actor.reservations_of(person.name or "")
        return [
            reservation
            for reservation in held
            if reservation.id in person.bookings or reservation.created_ms < person.until_ms
        ]

    async def _cancel(self, person: Person) -> None:
        """Cancel a person's reservations as the driver would. A reservation that its terms keep ends as a no-show."""
        for held in self._held(person):
            if held.status is ReservationStatus.RESERVED:
                await ask_until_decided(self._ask, self._clock, Request(held.point_id, Cancel(held.id)))

    def _in_the_way(self, person: Person) -> list[str]:
        waits = {_WAITS.get(reservation.status, "charge") for reservation in self._held(person)}
        if any(
            trip.id in person.bookings or trip.created_ms < person.until_ms
            for trip in self._trips.coordinator.under_way(person.name)
        ):
            waits.add("trip")
        for point in self._node_actor.points():
            has_fault = point.fault is not None and person.text(point.fault) != point.fault
            if point.session is not None and (has_fault or point.session.id_tag in person.cards):
                waits.add("charge")  # reporting the fault again would end it
        return sorted(waits)

    async def _erase_in_memory(self, person: Person) -> None:
        faults = [
            Request(point.id, ReportFault(fault))  # as a new version, so that gossip has it
            for point in self._node_actor.points()
            if point.fault is not None and (fault := person.text(point.fault)) != point.fault
        ]
        erase_at_stations(self._stations, person)
        self.on_erasing(person)
        invitations = self._node_actor.recovered(load_drivers).invitations
        for invitation in list(invitations.values()):
            if invitation.role == "driver" and person.owns({"driver_id": invitation.holder}, invitation.created_ms):
                del invitations[invitation.id]
        for name in sorted(person.groups):
            if (group := self._tariffs.catalog.group(name)) is not None:
                self._tariffs.put_group(name, (driver for driver in group.drivers or () if driver != person.name))
        self._blocks.forget_name(person.name, person.until_ms)
        for actor in list(self._node_actor.actors.values()):
            if any(map(person.is_named_in, actor.point.ended_sessions())):
                await self._pseudonymise(actor, person)
        for request in faults:
            await ask_until_decided(self._ask, self._clock, request)
        for rewrite in self.text_rewriters:
            await rewrite(person.text)
        await self._journal.flushed()
        for actor in self._node_actor.actors.values():
            actor.forget_ended()

    async def _pseudonymise(self, actor: PointActor, person: Person) -> None:
        """Have a point rename the person in its ended sessions, and wait until the point has done so."""
        message = Pseudonymise(person, asyncio.get_running_loop().create_future())
        while not actor.mailbox.offer(message):
            await self._clock.sleep_s(_POLL_S[0])
        await message.reply

    async def _rewrite(self, person: Person) -> None:
        if person.name is None and not person.cards:
            return
        limits = self._node_actor.config.limits
        for table in REWRITTEN:
            after = None
            while True:
                # A correction copies a bill: it must do so before this step, or after it.
                async with self._issuer.lock if table == "bill" else nullcontext():
                    await self._journal.flushed()
                    step = await self._store.read_long(
                        personal_data.next_rewrite, person, table, after, limits.history_step_rows
                    )
                    if step.changed or step.deleted:
                        await self._journal.flushed(self._journal.register(step))
                self._node_actor.idempotency_cache.forget(step.cached)
                if (after := step.following) is None:
                    break
                await self._pause()

    async def _pause(self) -> None:
        await self._clock.sleep_s(self._node_actor.config.limits.history_pause_ms / 1000)

    def _stations_behind(self, erasure: Erasure) -> list[str]:
        return self._stations.withdrawals.stations_with(erasure.card_digests)

    def _save(self, erasure: Erasure) -> Erasure:
        if self._erasures.get(erasure.id) != erasure:
            self._erasures[erasure.id] = erasure
            self._journal.register(erasure)
        return erasure


def _id_of(notice: DriverNotice) -> str:
    return f"{notice.subject} {notice.at_ms}"
