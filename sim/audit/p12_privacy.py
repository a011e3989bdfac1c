"""P12: nobody learns another driver's data.

Everything that drivers, readers and the public feed received is searched as text, whatever its members are called. Who owns
a name, a card or a trip is taken from the requests, the stations and the nodes' tables.

Nodes forward drivers' requests to each other, but no credentials: no card, and no token that isn't for the receiver. A
simulated token names its node. Between companies, ``sim.audit.p12_partners`` says who may know what.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from string import ascii_letters, digits

from sim.audit.audit_input import AuditInput
from sim.audit.history import Operation
from sim.audit.p12_partners import Confined, check_party_privacy, confined_words, marks_in, stored_texts
from sim.audit.received import FILE, Received, read_received
from sim.audit.verdicts import Findings

_WORD_BYTES = (ascii_letters + digits + "-.").encode()
_SPACES = bytes(byte if byte in _WORD_BYTES else ord(" ") for byte in range(256))
"""Turns what separates words into spaces, so that ``driver-1`` is found in a sentence, but not in ``driver-12``."""
_CHANNELS = {
    b"response": "a response of {}",
    b"live": "the event stream of {}",
    b"replay": "the replayed event stream of {}",
    b"mqtt": "an MQTT message on {}",
}
_PEER = b"peer"
_REPLY = b"reply"
_TOKEN = re.compile(rb"token-for-([a-z0-9-]+)")
_NEED = re.compile(rb'"(?:departure_ms|wanted_wh)": ?[0-9]')
_EXCERPT_BYTES = 120
"""Length of the text that a violation quotes on each side of a match."""


@dataclass(slots=True)
class _Secret:
    """A name, a card's or app's identifier, or a trip's id."""

    kind: str
    text: str
    owners: set[str] = field(default_factory=set)


class _Secrets:
    """All secrets of a run, indexed by longest word, so that the cost of a search doesn't grow with the number of
    secrets.
    """

    def __init__(self, audit_input: AuditInput) -> None:
        self.kinds: set[str] = set()
        self._by_word: defaultdict[bytes, dict[str, _Secret]] = defaultdict(dict)
        for kind, text, owner in set(_owned(audit_input)):
            if words := text.encode().translate(_SPACES).split():
                self.kinds.add(kind)
                longest = max(words, key=len)
                for word in (longest, longest + b"."):  # at the end of a sentence
                    self._by_word[word].setdefault(text, _Secret(kind, text)).owners.add(owner)
        self._words = frozenset(self._by_word)

    def among(self, words: list[bytes], text: bytes) -> list[_Secret]:
        """Return the secrets in a text with these words."""
        found = self._words.intersection(words)
        secrets = (secret for word in sorted(found) for _, secret in sorted(self._by_word[word].items()))
        return [secret for secret in secrets if secret.text.encode() in text] if found else []


def _owned(audit_input: AuditInput) -> Iterator[tuple[str, str, str]]:
    """Yield kind, text and owner of every secret."""
    names = {
        row.driver_id
        for rows in (audit_input.reservations, audit_input.sessions, audit_input.trips)
        for row in rows.values()
    }
    for operation in audit_input.history.operations:
        if (driver := operation.asked.get("driver_id")) is not None:
            names.add(driver)
            if operation.f == "trip" and operation.trip is not None:  # a crash may have lost its row
                yield "trip", operation.trip, driver
    for trip in audit_input.trips.values():
        yield "trip", trip.id, trip.driver_id
    if (stations := audit_input.stations) is not None:
        names.update(stations.cards.values())
        for card, driver in stations.cards.items():
            yield "card", card, driver
        # The others are identifiers of apps, or cards that nobody registered: of whoever used them, or pays.
        shown = [(transaction.card, transaction.visitor) for transaction in stations.transactions]
        used = {card.upper() for card, _ in shown}
        billed = [(row.id_tag, row.driver_id) for row in audit_input.sessions.values() if row.id_tag in used]
        for tag, user in (*shown, *billed):
            if tag and user is not None and tag.upper() not in stations.cards:
                yield "card", tag.upper(), user
    if (companies := audit_input.companies) is not None:
        yield from (("contract", contract_id, name) for contract_id, (name, *_) in companies.contracts.items())
    for name in names:
        yield "name", name, name


def check_privacy(audit_input: AuditInput, findings: Findings) -> None:
    """Check promise P12."""
    path = audit_input.history.path.with_name(FILE)
    if not path.exists():
        findings.notes.append(f"not tested: only virtual runs record what clients receive ({FILE})")
        return
    check_party_privacy(audit_input, findings)
    secrets = _Secrets(audit_input)
    routes = _routes(audit_input)
    if not secrets.kinds:
        findings.notes.append("there were no drivers")
        return
    searched: Counter[bytes] = Counter()
    companies = audit_input.companies
    confined = {} if companies is None else confined_words(audit_input, companies)
    for received in read_received(path, is_whole=audit_input.history.ended):
        searched[received.channel] += 1
        if confined and received.channel in (_PEER, _REPLY):
            where = f"a message at {received.time_s.decode()} s"
            _check_confined(audit_input, findings, confined, received.source.decode(), where, received.text)
            continue
        text = received.source + b" " + received.text
        words = text.translate(_SPACES).split()
        if received.channel == _PEER:
            _check_credentials(audit_input, findings, received, secrets.among(words, text))
            continue
        for secret in secrets.among(words, text):
            reader = received.driver.decode(errors="replace")
            if (reader if companies is None else companies.revealed(reader)) not in secret.owners:
                owner = min(secret.owners)
                what = f"the name {owner}" if secret.kind == "name" else f"{owner}'s {secret.kind} {secret.text}"
                _report(audit_input, findings, f"{secret.kind}-shown", received, what, owner, secret.text)
        if received.channel != b"response" and (need := _NEED.search(text)):  # a response would have the name, too
            _report(audit_input, findings, "needs-shown", received, "a driver's stated needs", "", need[0].decode())
        if routes and _is_about_one_point(received):
            _check_route(audit_input, findings, routes, received, words)
    findings.checked += searched.total()
    for node_id, database in audit_input.databases.items() if confined else ():
        for row in stored_texts(database.path):
            findings.checked += 1
            _check_confined(audit_input, findings, confined, node_id, "its database", row)
    if untested := [f"{kind}s" for kind in ("card", "trip") if kind not in secrets.kinds]:
        findings.notes.append(f"not tested: {' and '.join(untested)}, because nobody had one")
    if silent := [channel.decode() for channel in _CHANNELS if not searched[channel]]:
        findings.notes.append(f"nothing was received by these channels: {', '.join(silent)}")


def _check_credentials(audit_input: AuditInput, findings: Findings, received: Received, found: list[_Secret]) -> None:
    tokens = [token[0].decode() for token in _TOKEN.finditer(received.text) if token[1] != received.source]
    for credential in (*tokens, *(secret.text for secret in found if secret.kind == "card")):
        _report(audit_input, findings, "credential-sent", received, f"the credential {credential}", "", credential)


def _check_confined(
    audit_input: AuditInput, findings: Findings, confined: Confined, node_id: str, where: str, text: bytes
) -> None:
    """Search a text that a node stores, or has received from another node, for words that the company must not know."""
    words = {word.rstrip(b".") for word in text.translate(_SPACES).split()} | marks_in(text)
    for word in sorted(words & confined.keys()):
        kind, driver, nodes = confined[word]
        if node_id not in nodes:
            message = f"{node_id} has the {kind} {word.decode()} of another company in {where}: {_around(text, word)}"
            asked = _evidence(audit_input, findings, driver)
            findings.violated(f"{kind}-reached-partner", None, message, operations=asked)


_Routes = dict[bytes, dict[bytes, str]]
"""The driver of a trip, indexed by two points that were stops of the trip, in both orders."""


def _routes(audit_input: AuditInput) -> _Routes:
    stops: defaultdict[tuple[str, str], set[bytes]] = defaultdict(set)
    for row in audit_input.reservations.values():
        if row.trip_id is not None:
            stops[row.trip_id, row.driver_id].add(row.point_id.encode())
    routes: _Routes = defaultdict(dict)
    for (_, driver), points in stops.items():
        for point in points:
            routes[point].update(dict.fromkeys(points - {point}, driver))
    return routes


def _is_about_one_point(received: Received) -> bool:
    """Whether the received text is an event, or a message of the public feed.

    Responses and messages between nodes may list many points.
    """
    return received.channel in (b"live", b"replay") or received.source.startswith(b"pontos/")


def _check_route(
    audit_input: AuditInput, findings: Findings, routes: _Routes, received: Received, words: list[bytes]
) -> None:
    """Report an event that names two stops of a trip, which reveals the route even without the trip's id."""
    points = sorted(routes.keys() & words)
    for one in points[:-1]:
        for other in points:
            if (driver := routes[one].get(other)) is not None and driver.encode() != received.driver:
                what = f"two stops of a trip of {driver}, {one.decode()} and {other.decode()},"
                _report(audit_input, findings, "route-shown", received, what, driver, other.decode())
                return


def _report(
    audit_input: AuditInput, findings: Findings, check: str, received: Received, what: str, owner: str, found: str
) -> None:
    who = received.driver.decode(errors="replace") or ("a node" if received.channel == _PEER else "anybody")
    where = _CHANNELS.get(received.channel, "a call to {}").format(received.source.decode(errors="replace"))
    excerpt = _around(received.text, found.encode())
    message = f"{who} can read {what} in {where}, at {received.time_s.decode(errors='replace')} s: {excerpt}"
    findings.violated(check, None, message, operations=_evidence(audit_input, findings, owner))


def _around(text: bytes, found: bytes) -> str:
    at = max(0, text.find(found))
    return f"…{text[max(0, at - _EXCERPT_BYTES) : at + len(found) + _EXCERPT_BYTES].decode(errors='replace')}…"


def _evidence(audit_input: AuditInput, findings: Findings, driver: str) -> list[Operation]:
    """Return the driver's first successful request, by which the shrinker knows the vehicle."""
    # Searching the history for each violation takes long, and only the first ones are listed.
    if findings.violation_count != len(findings.violations):
        return []
    own = (
        operation
        for operation in audit_input.history.operations
        if operation.asked.get("driver_id") == driver and operation.is_ok
    )
    first = next(own, None)
    return [] if first is None else [first]
