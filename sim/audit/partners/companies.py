"""Reads ``companies.json``, and restores the driver names and keys that home companies hide from partners.

Most checks therefore need not know of companies.
"""

import hmac
import re
from collections import defaultdict
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from typing import Any

import orjson

from sim.audit.billing.bill_rows import PartnerBillRow
from sim.audit.reading.databases import Database
from sim.audit.reading.erasures import substituted
from sim.audit.reading.history import Operation, owner_of
from sim.errors import AuditError

FILE = "companies.json"
_NOT_FOUND = 404
_HIDDEN = re.compile(r"C[A-Z2-7]{19}@[a-z0-9-]+|^[0-9a-f]{32}(?=\n|$)")
"""Pattern of a contract id, or of the keyed hash of an idempotency key. A stored key is followed by its caller."""


@dataclass(frozen=True)
class Companies:
    """The contents of ``companies.json``."""

    nodes: dict[str, str]
    """The company of each node."""
    homes: dict[str, str]
    """The company of each driver."""
    keys: dict[str, str]
    """The driver of each idempotency key."""
    cards: dict[str, str]
    """The node at whose station each card is presented, by card."""
    contracts: dict[str, list[str]]
    """Driver, partner and secret of each contract that any process has had. Databases lack erased drivers'
    contracts.
    """
    drained_ms: dict[str, int]
    """Each node's clock when the run stopped waiting for the exchange of bills. Empty: the run didn't get that far."""
    liars: list[str] = field(default_factory=list)
    """The nodes of the companies that the scenario lets lie."""
    renamed: dict[str, dict[str, Any]] = field(default_factory=dict)
    """The ``sequence``, ``bill_id`` and ``credits`` in a restored owner's database, by the id of the home's copy."""
    alerts: dict[str, list[list[str]]] = field(default_factory=dict)
    """Kind and subject of the alerts of each node that was serving at ``drained_ms``."""
    stops: list[list[Any]] = field(default_factory=list)
    """Stopped nodes, each with ``fenced``, ``forked`` or ``not serving at the end``, and with the second of the run
    if that is recorded. Replaced processes are left out.
    """
    ends: list[tuple[str, str, int]] = field(default_factory=list)
    """Ended agreements: the node that ended the agreement, the partner, and the node's clock at the time."""
    search_liars: list[str] = field(default_factory=list)
    """The nodes of the companies that falsify replies to searches in this scenario."""

    def revealed(self, value: Any) -> Any:
        """Return rows or JSON data with names in place of contract ids, and with the drivers' own idempotency keys."""
        return substituted(value, _HIDDEN, self._originals)

    def as_issued(self, copy: PartnerBillRow) -> PartnerBillRow:
        """Return a bill's copy with the sequence number and ids from the owner's database, if a restore has changed
        these.
        """
        if (true := self.renamed.get(copy.id)) is None:
            return copy
        return copy._replace(sequence=true["sequence"], bill_id=true["bill_id"], credits=true["credits"])

    def is_search(self, operation: Operation) -> bool:
        """Whether a partner has found no such booking of the driver. P5 checks that response, but P4 doesn't.

        Each node of the driver's company asks in turn under its own contract, or without a key if it has none. So there are
        several such responses for one key, or none is stored.
        """
        owner = owner_of(operation)
        return operation.status == _NOT_FOUND and self.nodes.get(owner) != self.nodes.get(operation.node or "")

    @cached_property
    def _originals(self) -> dict[str, str]:
        keys_of: defaultdict[str, list[str]] = defaultdict(list)
        for key, driver_id in self.keys.items():
            keys_of[driver_id].append(key)
        originals = {}
        for contract_id, (driver_id, _, secret) in self.contracts.items():
            originals[contract_id] = driver_id
            for key in keys_of[driver_id]:
                originals[hmac.new(secret.encode(), key.encode(), "sha256").hexdigest()[:32]] = key
        return originals


def without_searches(database: Database) -> Database:
    """Return a database without the stored responses to which ``Companies.is_search`` applies."""
    return replace(
        database, responses=[row for row in database.responses if row.status != _NOT_FOUND or "@" not in row.key]
    )


def read_companies(folder: Path) -> Companies | None:
    """Read the file of a run's folder; None: the run had no companies. Raises ``AuditError``."""
    path = folder / FILE
    try:
        return Companies(**orjson.loads(path.read_bytes()))
    except FileNotFoundError:
        return None
    except (OSError, ValueError, TypeError) as error:
        raise AuditError(f"{path}: {type(error).__name__}: {error}") from error
