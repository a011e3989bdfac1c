"""The contracts of this node's drivers."""

from collections.abc import Callable, Iterable
from dataclasses import replace

from nodes.cluster.peers.http_encoding import BEHALF_HEADER
from nodes.domain.history.erasure import Person
from nodes.domain.partners.contract import Contract, contract_id, home_of
from nodes.errors import UntrustedNode
from nodes.ports import Clock
from nodes.requests.principal import Caller, Principal, Role
from nodes.store.journal import Journal

CONTRACT_TOKEN = "contract:"  # noqa: S105 - no secret: it counts only beside the token of the contract's home
"""A home sends this prefix and a contract's id in place of its driver's token."""


def caller_under(contract: str, owner: str) -> Caller:
    """Return the caller that represents a contract's driver at the partner."""
    return Caller(Principal(Role.DRIVER, contract, nodes=frozenset({owner})), CONTRACT_TOKEN + contract)


def partner_driver_of(owner: str, credential: str, sender: str) -> Caller | None:
    """Return the driver for whom a node vouches; None: the credential is no contract. Raises ``UntrustedNode``."""
    if not credential.startswith(CONTRACT_TOKEN):
        return None
    contract = credential.removeprefix(CONTRACT_TOKEN)
    if home_of(contract) != sender:
        raise UntrustedNode(f"{BEHALF_HEADER}: {sender} can only vouch for one contract, of its own")
    return caller_under(contract, owner)


class Contracts:
    """Creates and finds contracts. They are the only link between contract ids and drivers' names."""

    def __init__(
        self,
        node_id: str,
        journal: Journal,
        clock: Clock,
        random_bytes: Callable[[int], bytes],
        contracts: Iterable[Contract],
    ) -> None:
        self.by_id: dict[str, Contract] = {}
        self._by_driver: dict[str, dict[str, Contract]] = {}
        self._node_id = node_id
        self._journal = journal
        self._clock = clock
        self._random_bytes = random_bytes
        for contract in contracts:
            self._index(contract)

    def of(self, driver_id: str | None) -> dict[str, Contract]:
        """Return a driver's contracts, by partner."""
        return self._by_driver.get(driver_id or "", {})

    def at(self, partner: str, driver_id: str) -> Contract:
        """Return a driver's contract at a partner. A new one is made in the journal's open transaction.

        Raises ``NodeBusy`` while the database is locked. Otherwise the bookings under the contract would pile up, and
        reach the partner long after their drivers have given up.
        """
        self._journal.check_unlocked()
        if (contract := self.of(driver_id).get(partner)) is None:
            contract = Contract(
                id=contract_id(self._random_bytes(12), self._node_id),
                partner=partner,
                driver_id=driver_id,
                secret=self._random_bytes(16).hex(),
                created_ms=self._clock.now_ms(),
            )
            self._save(contract)
        return contract

    def erase(self, person: Person) -> None:
        """Replace a person's name in their contracts with the pseudonym.

        The partners never had the name, and the bills are still owed.
        """
        for contract in self._by_driver.pop(person.name or "", {}).values():
            is_theirs = contract.created_ms < person.until_ms
            self._save(replace(contract, driver_id=person.pseudonym, secret="") if is_theirs else contract)

    def _save(self, contract: Contract) -> None:
        self._index(contract)
        self._journal.register(contract)

    def _index(self, contract: Contract) -> None:
        self.by_id[contract.id] = contract
        self._by_driver.setdefault(contract.driver_id, {})[contract.partner] = contract
