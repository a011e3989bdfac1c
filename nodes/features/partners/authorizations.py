"""Authorizations: the bookings and card checks of this node's drivers that the node has vouched for at partners."""

from collections import defaultdict
from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import replace

from nodes.cluster.sender_guard import Booking
from nodes.domain.commands import PrepareStop
from nodes.domain.ids import owner_of
from nodes.domain.json_object import Json
from nodes.domain.partners.contract import CLOCK_ERROR_MS, Authorization, Contract
from nodes.domain.stations.station import Card
from nodes.errors import RequestError
from nodes.features.partners import queries
from nodes.features.partners.contracts import Contracts
from nodes.features.partners.messages import Price, VouchCard
from nodes.features.partners.publications import Publications
from nodes.ports import Store
from nodes.store.journal import Journal
from nodes.util.trusted_clock import TrustedClock

_CHECK_COVERS_MS = 1_800_000
"""How long after a card's check the charge may begin: the owner's 15 minutes of grace, plus 15 for clock error."""
_BACKLOG_MS = 86_400_000
"""How long before a card's check the charge may have begun. A station that was offline reports charges late."""


class Authorizations:
    """Records authorizations.

    Each is committed before the partner learns of it, so every honest bill has an authorization.
    """

    def __init__(
        self,
        journal: Journal,
        store: Store,
        clock: TrustedClock,
        random_bytes: Callable[[int], bytes],
        contracts: Contracts,
        publications: Publications,
        open_checks: Iterable[Authorization],
    ) -> None:
        self._journal = journal
        self._store = store
        self._clock = clock
        self._random_bytes = random_bytes
        self._contracts = contracts
        self._publications = publications
        self._open_checks: defaultdict[str, dict[str, Authorization]] = defaultdict(dict)
        """Card checks whose charge may still begin, or that have expired recently, by contract and id."""
        for check in open_checks:
            self._open_checks[check.contract_id][check.id] = check

    async def for_booking(self, contract: Contract, point_id: str, booking: Booking, key: str | None) -> Authorization:
        """Vouch for a booking that is about to be sent."""
        start_ms = getattr(booking, "start_ms", None) or self._clock.latest_ms()
        duration_s = getattr(booking, "duration_s", None) or 0
        end_ms = getattr(booking, "end_ms", None) or start_ms + 1000 * duration_s
        authorization = Authorization(
            id=self._random_bytes(12).hex(),
            contract_id=contract.id,
            point_id=point_id,
            from_ms=getattr(booking, "start_ms", None) or self._clock.earliest_ms(),
            until_ms=end_ms,
            key=key and contract.key(key),
            trip_id=booking.trip_id if isinstance(booking, PrepareStop) else None,
        )
        await self._journal.flushed(self._journal.register(authorization))
        return authorization

    async def keep(self, authorization: Authorization) -> None:
        """Store the authorization of an unconfirmed booking, which may have been made nevertheless."""
        self._journal.register(await self._with_published(authorization))

    async def of_request(self, driver_id: str, point_id: str, key: str | None) -> list[Authorization]:
        """Return the authorizations of the attempts with this key that have made, or may have made, a booking."""
        contract = self._contracts.of(driver_id).get(owner_of(point_id))
        if key is None or contract is None:
            return []
        given = await self._store.read(queries.list_authorizations, contract.id, point_id, 0)
        return [authorization for authorization in given if authorization.key == contract.key(key)]

    async def cancel(self, reservation_id: str, *, is_free: bool) -> None:
        """End the authorization of a cancelled reservation.

        ``is_free``: the point's owner says it was cancelled in time.
        """
        now_ms = self._clock.now_ms()
        authorization = await self._store.read(queries.find_authorization, reservation_id)
        is_early = authorization is not None and now_ms + CLOCK_ERROR_MS < (authorization.from_ms or 0)
        if is_free or is_early:
            self._journal.register(Authorization(id=reservation_id, contract_id="", until_ms=0, is_deleted=True))
        elif authorization is not None:  # it stays, because the owner may bill a fee
            self._journal.register(replace(authorization, until_ms=min(authorization.until_ms, now_ms)))

    async def confirmed(
        self, authorization: Authorization, reservation_id: str, confirmation: Json
    ) -> tuple[list[Authorization], Authorization]:
        """Return the authorizations of a request's attempts, and the reservation's authorization that replaces them.

        The new authorization has the reservation's id and the confirmed price. It covers the times of all attempts, and
        the times from before a move.
        """
        contract = self._contracts.by_id[authorization.contract_id]
        confirmed = await self._with_published(replace(authorization, id=reservation_id))
        confirmed = await self._with_price(confirmed, contract, confirmation)
        given = await self._store.read(queries.list_same_booking, authorization, reservation_id)
        for earlier in given:
            confirmed = confirmed.joined(earlier)
        attempts = [earlier for earlier in given if earlier.id != reservation_id]
        return attempts, confirmed

    async def for_card(self, contract: Contract, card: Card, asked: VouchCard, offline_ms: int) -> None:
        """Vouch for one charge with a card. A repeated check for the same charge replaces the earlier check.

        For ``offline_ms``, the agreement also lets any further charges begin without a check.
        """
        await self._journal.wait_for_room()
        name = contract.key(asked.charge) if asked.charge else self._random_bytes(12).hex()
        check = Authorization(
            id=name,
            contract_id=contract.id,
            point_id=asked.point_id,
            from_ms=max(card.created_ms, self._clock.earliest_ms() - _BACKLOG_MS),
            until_ms=self._clock.latest_ms() + _CHECK_COVERS_MS,
            is_for_card=True,
        )
        if offline_ms:
            # An authorization with the contract's id is never used up, so it covers any number of unchecked charges.
            until_ms = check.until_ms + offline_ms
            from_ms = max(card.created_ms, self._clock.earliest_ms() - _BACKLOG_MS - offline_ms)
            self._save_check(replace(check, id=contract.id, point_id=None, from_ms=from_ms, until_ms=until_ms))
        check = await self._with_published(check)
        await self._journal.flushed(self._save_check(check))

    def end_checks_of_driver(self, driver_id: str | None) -> None:
        """Require a new check for a driver's further charges, because one of their cards is no longer valid."""
        for contract in self._contracts.of(driver_id).values():
            self._end_checks(contract.id)

    def end_checks_at(self, partner: str) -> None:
        """Let no further charge begin at a partner, because the agreement has ended."""
        for contract_id in list(self._open_checks):
            if self._contracts.by_id[contract_id].partner == partner:
                self._end_checks(contract_id)

    async def _with_published(self, authorization: Authorization) -> Authorization:
        """Return the authorization with its point's present power and price.

        If the point's owner doesn't answer, both are read when the bill arrives.
        """
        if authorization.point_id is not None:
            with suppress(RequestError):
                return authorization.at(await self._publications.point(authorization.point_id))
        return authorization

    async def _with_price(self, authorization: Authorization, contract: Contract, confirmation: Json) -> Authorization:
        """Return the authorization with the confirmed price.

        If the confirmation has none, the published price stays.
        """
        try:
            price = Price.model_validate(confirmation)
        except ValueError:
            return authorization
        digest = None
        if price.tariff_id is not None:
            with suppress(RequestError):  # the tariff is then read when the bill arrives
                digest = await self._publications.tariff_digest(contract, price.tariff_id)
        return replace(authorization, **price.model_dump(), tariff_digest=digest, is_price_published=False)

    def _save_check(self, check: Authorization) -> int:
        """Store a card's check, and return the number of the journal's segment with the check."""
        now_ms = self._clock.now_ms()
        earlier = self._open_checks[check.contract_id].values()
        kept = {other.id: other for other in earlier if other.until_ms > now_ms and other.id != check.id}
        if check.point_id is None:  # one that names a point is for a charge that has begun
            kept[check.id] = check
        self._open_checks[check.contract_id] = kept
        return self._journal.register(check)

    def _end_checks(self, contract_id: str) -> None:
        now_ms = self._clock.now_ms()
        for check in self._open_checks.pop(contract_id, {}).values():
            self._journal.register(replace(check, until_ms=min(check.until_ms, now_ms)))
