"""The contracts of this node's drivers, and the authorizations given under them."""

from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import replace

from nodes.domain.history.erasure import Person
from nodes.domain.ids import owner_of
from nodes.domain.partners.contract import Authorization, Contract, contract_id
from nodes.partners import queries
from nodes.partners.messages import ConfirmedPrice
from nodes.ports import Clock, Store
from nodes.requests.principal import Caller, Principal, Role
from nodes.responses.record_json import Json
from nodes.store.journal import Journal

CONTRACT_TOKEN = "contract:"  # noqa: S105 - no secret: it counts only beside the token of the contract's home
"""With a contract's id, what a home sends in place of its driver's token."""


def caller_under(contract: str, owner: str) -> Caller:
    """Return the driver of a contract as the partner sees them."""
    return Caller(Principal(Role.DRIVER, contract, nodes=frozenset({owner})), CONTRACT_TOKEN + contract)


class Contracts:
    """The only link between contract ids and names."""

    def __init__(
        self,
        node_id: str,
        journal: Journal,
        store: Store,
        clock: Clock,
        random_bytes: Callable[[int], bytes],
        contracts: Iterable[Contract],
    ) -> None:
        self.by_id: dict[str, Contract] = {}
        self._by_driver: dict[str, dict[str, Contract]] = {}
        self._node_id = node_id
        self._journal = journal
        self._store = store
        self._clock = clock
        self._random_bytes = random_bytes
        for each in contracts:
            self._index(each)

    def of(self, driver_id: str | None) -> dict[str, Contract]:
        """Return a driver's contracts, by partner."""
        return self._by_driver.get(driver_id or "", {})

    async def authorize(
        self,
        driver_id: str,
        partner: str,
        point_id: str | None,
        until_ms: int,
        key: str | None = None,
        trip_id: str | None = None,
    ) -> tuple[Contract, Authorization]:
        """Vouch for a booking at a point, or for the driver's cards. Returns when that and the contract are durable."""
        contract = self.of(driver_id).get(partner)
        if contract is None:
            made, secret = contract_id(self._random_bytes(12), self._node_id), self._random_bytes(16).hex()
            now_ms = self._clock.now_ms()
            contract = Contract(id=made, partner=partner, driver_id=driver_id, secret=secret, created_ms=now_ms)
            self._save(contract)
        name = contract.id if point_id is None else self._random_bytes(12).hex()
        authorization = Authorization(
            id=name,
            contract_id=contract.id,
            point_id=point_id,
            until_ms=until_ms,
            key=key and contract.key(key),
            trip_id=trip_id,
        )
        await self._journal.flushed(self._journal.register(authorization))
        return contract, authorization

    async def has_authorized(self, driver_id: str, point_id: str, key: str | None) -> bool:
        """Whether an earlier attempt of a request has booked, or may have."""
        if key is None or (contract := self.of(driver_id).get(owner_of(point_id))) is None:
            return False
        given = await self._store.read(queries.list_authorizations, contract.id, point_id, 0)
        return any(each.key == contract.key(key) for each in given)

    def withdraw(self, authorization_id: str) -> None:
        """Delete an authorization from which no bill can follow."""
        self._journal.register(Authorization(id=authorization_id, contract_id="", until_ms=0, is_deleted=True))

    def bind(self, authorization: Authorization, reservation_id: str, confirmation: Json) -> None:
        """Give an authorization its reservation's id, so that the repetitions of a request leave only one, and its price."""
        self.withdraw(authorization.id)
        with suppress(ValueError):
            authorization = replace(authorization, **ConfirmedPrice.model_validate(confirmation).model_dump())
        self._journal.register(replace(authorization, id=reservation_id))

    def erase(self, person: Person) -> None:
        """Give a person's contracts their pseudonym. The partners never had the name, and the bills are still owed."""
        for contract in self._by_driver.pop(person.name or "", {}).values():
            is_theirs = contract.created_ms < person.until_ms
            self._save(replace(contract, driver_id=person.pseudonym, secret="") if is_theirs else contract)

    def _save(self, contract: Contract) -> None:
        self._index(contract)
        self._journal.register(contract)

    def _index(self, contract: Contract) -> None:
        self.by_id[contract.id] = self._by_driver.setdefault(contract.driver_id, {})[contract.partner] = contract
