"""Reads ``parties.jsonl``: what outside parties have allowed, received and pulled.

Each line has ``type``, ``party``, ``node``, ``at_s``, and the node's ``epoch`` if the node runs.
The types, with their further members:

- ``driver``: ``id``, the ``uid`` of the token, and its ``whitelist``, which is ``NEVER`` unless it ``is_listed``.
- ``invited``: the party begins a registration.
- ``consent``: the party has allowed a charge of ``uid`` under a ``reference``.
- ``listed``: the node has confirmed the valid token ``uid``.
- ``revoked``: the party has made ``uid`` invalid. The node may learn that later, or never.
- ``unblocked``: the party has made ``uid`` valid again.
- ``refusal``: the node was told that ``uid`` is blocked, in response to its question, at ``node_ms`` by its clock.
- ``blocked``: the node has confirmed that ``uid`` is invalid, at ``node_ms`` by its clock.
- ``received``: a call with ``module``, ``ids`` and ``body``, ``to`` a provider. Its ``outcome`` is ``taken``, ``refused``, ``failed``,
  or for a single CDR ``failed_for_ever``. The ``body`` of a location is its state after the call. Unless it ``is_answered``, the node hasn't learnt that.
- ``pull_begun``, ``pulled``: a list of a ``module``. The second has the ``items`` of all pages.
- ``fault``: its ``kind``.
- ``recovered``: a lasting fault is over. ``provider`` is the provider that has failed, if the others have worked.
- ``statement``: what is ``owed`` at the end, according to the node.
"""

from dataclasses import dataclass, field
from math import inf
from pathlib import Path

import orjson

from sim.audit.reading.databases import Database
from sim.audit.reading.rows import PassRow
from sim.errors import AuditError
from sim.records.history import Json

FILE = "parties.jsonl"


@dataclass(frozen=True, slots=True)
class Connection:
    """The lines of ``parties.jsonl`` about one party's connection to one node."""

    party: str
    node: str
    lines: list[Json] = field(default_factory=list)

    def __str__(self) -> str:
        return f"{self.party} at {self.node}"

    def of(self, line_type: str, module: str | None = None) -> list[Json]:
        """Return the lines of a type. For calls and pulls, ``module`` selects the module."""
        return [line for line in self.lines if line["type"] == line_type and line.get("module") == module]

    def last_pull(self, module: str) -> dict[str, Json]:
        """Return the objects of the last whole list, by id."""
        return {item["id"]: item for line in self.of("pulled", module)[-1:] for item in line["items"]}

    def is_pass(self, driver_id: str) -> bool:
        """Whether the driver of a session or bill is a pass of this party."""
        return driver_id.endswith(f"@{self.party}")


@dataclass(frozen=True, slots=True)
class OcpiEvidence:
    """All parties of a run."""

    connections: list[Connection] = field(default_factory=list)
    drivers: dict[str, str] = field(default_factory=dict)
    """The parties' drivers, by the uid of the driver's token."""
    passes: dict[str, PassRow] = field(default_factory=dict)
    """The passes of all nodes, by id."""

    def name_of(self, driver_id: str) -> str:
        """Return the driver behind a pass; any other id as it is."""
        row = self.passes.get(driver_id)
        return driver_id if row is None else self.drivers.get(row.uid, driver_id)

    def whitelisted_span_s(self, uid: str) -> tuple[float, float] | None:
        """Return from and until when a card could certainly charge without a question to its party.

        None: it never could, or its party has registered again, which ends all tokens of the former registration.
        """
        for connection in self.connections:
            lines = [line for line in connection.lines if line.get("uid") == uid]
            listed_s = [line["at_s"] for line in lines if line["type"] == "listed"]
            revoked_s = [line["at_s"] for line in lines if line["type"] in ("revoked", "blocked")]
            needs_no_question = any(line.get("whitelist") in ("ALWAYS", "ALLOWED") for line in lines)
            if listed_s and needs_no_question and len(connection.of("invited")) <= 1 and not listed_s[1:]:
                return listed_s[0], min(revoked_s, default=inf)
        return None


def read_ocpi(folder: Path, databases: dict[str, Database]) -> OcpiEvidence:
    """Read ``parties.jsonl`` from a run's folder, if the file exists. Raises ``AuditError``."""
    path = folder / FILE
    connections: dict[tuple[str, str], Connection] = {}
    try:
        for line in map(orjson.loads, path.read_bytes().splitlines()):
            key = line["party"], line["node"]
            connections.setdefault(key, Connection(*key)).lines.append(line)
        drivers = {line["uid"]: line["id"] for connection in connections.values() for line in connection.of("driver")}
    except FileNotFoundError:
        return OcpiEvidence()
    except (OSError, ValueError, TypeError, KeyError) as error:
        raise AuditError(f"{path}: {type(error).__name__}: {error}") from error
    passes = {row.id: row for database in databases.values() for row in database.passes}
    return OcpiEvidence(list(connections.values()), drivers, passes)
