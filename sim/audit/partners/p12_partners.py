"""P12, continued: what a company may learn of another's drivers.

All that a node receives from other nodes, and all rows of its database, are searched as text. Reported as
``name-reached-partner``, and the same for ``key``, ``card``, ``token``, ``contract`` and ``mark``.
So is all that an outside party has received or pulled. Reported as ``reached-other-party``.

A driver's name, mark, token and idempotency keys may reach only the driver's company. A contract id may also reach the
partner that the contract is for, and a card the company at whose station the card is shown. Pings aren't searched.
"""

import re
from collections.abc import Iterator
from hashlib import sha256
from pathlib import Path

from sim.audit.partners.companies import Companies
from sim.audit.reading.audit_input import AuditInput
from sim.audit.verdicts import Findings
from sim.records.archives import attach_archive
from sim.records.databases import open_read_only

Confined = dict[bytes, tuple[str, str, set[str]]]
"""Words that only some companies may know, each mapped to (kind, driver if any, nodes of these companies)."""
_MARKS = re.compile(rb'"marks": ?\[([^]]*)')
_WORD = re.compile(r"[\w@-]+")


def marks_in(text: bytes) -> set[bytes]:
    """Return the marks in a message to or from a directory node, as words that no other number can be taken for."""
    return {b"mark-" + mark.strip() for marks in _MARKS.findall(text) for mark in marks.split(b",")}


def confined_words(audit_input: AuditInput, companies: Companies) -> Confined:
    """Return the tokens, names, idempotency keys, marks, contract ids and cards of a run."""
    nodes = companies.nodes
    nodes_of = {name: {node_id for node_id in nodes if nodes[node_id] == name} for name in nodes.values()}
    homes = {name: nodes_of[company] for name, company in companies.homes.items()}
    words = {f"token-for-{node_id}": ("token", "", nodes_of[company]) for node_id, company in nodes.items()}
    words |= {name: ("name", name, home) for name, home in homes.items()}
    words |= {f"mark-{int(sha256(name.encode()).hexdigest()[:6], 16)}": ("mark", name, homes[name]) for name in homes}
    words |= {key: ("key", name, homes[name]) for key, name in companies.keys.items()}
    for contract_id, (name, partner, _) in companies.contracts.items():
        words[contract_id.partition("@")[0]] = "contract", name, homes[name] | nodes_of[nodes[partner]]
    for card, name in () if audit_input.stations is None else audit_input.stations.cards.items():
        words[card] = "card", name, homes[name] | nodes_of[nodes[companies.cards[card]]]
    return {word.encode(): confinement for word, confinement in words.items()}


def check_party_privacy(audit_input: AuditInput, findings: Findings) -> None:
    """Check that an outside party learns no name, and the cards and passes of its own drivers only."""
    parties = audit_input.ocpi
    cards = {} if audit_input.stations is None else audit_input.stations.cards
    secrets = {*cards, *cards.values(), *parties.drivers, *parties.drivers.values(), *parties.passes}
    for connection in parties.connections:
        own = {line["uid"] for line in connection.of("driver")} | set(filter(connection.is_pass, parties.passes))
        foreign = secrets - own
        for line in (line for line in connection.lines if line["type"] in ("received", "pulled")):
            findings.checked += 1
            leaked = foreign.intersection(_WORD.findall(str(line)))
            if line["module"] == "tokens":  # all parties are asked about a card whose token the node lacks
                leaked.difference_update(parties.drivers)
            if leaked:
                message = f"{connection} has got {min(leaked)} in its {line['module']} at {line['at_s']} s"
                findings.violated("reached-other-party", None, message)


def stored_texts(path: Path) -> Iterator[bytes]:
    """Yield every row of a database, archived events included, with the name of its table."""
    with open_read_only(path) as connection:
        attach_archive(path, connection)
        for (table,) in connection.execute("SELECT name FROM sqlite_master WHERE type = 'table'").fetchall():
            for row in connection.execute(f'SELECT * FROM "{table}"'):  # noqa: S608 - the database's own names
                yield " ".join(map(str, (table, *row))).encode()
