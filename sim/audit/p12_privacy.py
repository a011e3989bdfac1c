"""P12: nobody learns another driver's data.

Everything that drivers, readers and the public feed received is searched as text, whatever its members are called. Who owns
a name, a card or a trip is taken from the requests, the stations and the nodes' tables.

Nodes forward drivers' requests to each other, but no credentials: no card, and no token that isn't for the receiver. A
simulated token names its node. Between companies, ``sim.audit.partners.p12_partners`` says who may know what.

The search includes a driver's stated departure and energy, and two stops of one trip. Cards are tested only if the
scenario has stations, and trips only if vehicles make some. P12 doesn't find data that is hashed, encoded or guessed
from times, except for a driver's mark. Simulated nodes have no keys, so ``tests/nodes/attacks`` tests signatures and
roles.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import groupby
from operator import itemgetter
from string import ascii_letters, digits
from typing import NamedTuple

from sim.audit.partners.p12_partners import Confined, check_party_privacy, confined_words, marks_in, stored_texts
from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.history import Operation
from sim.audit.reading.received import FILE, Received, read_received
from sim.audit.verdicts import Findings
from sim.audit.whole_run import WholeRun, of_run_with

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


class _Secret(NamedTuple):
    """A name, a card's or app's identifier, or a trip's id."""

    kind: str
    text: str
    owners: tuple[str, ...]


class _Secrets:
    """All secrets of a run, indexed by longest word, so that the cost of a search doesn't grow with the number of
    secrets.
    """

    def __init__(self, owned: Iterable[tuple[str, str, str]]) -> None:
        self.kinds: set[str] = set()
        self._by_word: dict[bytes, tuple[_Secret, ...]] = {}
        for text, same in groupby(sorted(set(owned), key=itemgetter(1, 0, 2)), itemgetter(1)):
            kinds, _, owners = zip(*same, strict=True)
            if words := _words(text.encode()):
                self.kinds.update(kinds)
                longest = max(words, key=len)
                self._by_word[longest] = (*self._by_word.get(longest, ()), _Secret(kinds[0], text, owners))

    def among(self, words: list[bytes], text: bytes) -> list[_Secret]:
        """Return the secrets in a text with these words."""
        found = self._by_word.keys() & words
        secrets = (secret for word in sorted(found) for secret in self._by_word[word])
        return [secret for secret in secrets if secret.text.encode() in text] if found else []


def _words(text: bytes) -> list[bytes]:
    """Return the words of a text, without the full stop at the end of a sentence."""
    return (text + b" ").translate(_SPACES).replace(b". ", b" ").split()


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


_Routes = dict[bytes, dict[bytes, str]]
"""The driver of a trip, indexed by two points that were stops of the trip, in both orders."""


class _Part(NamedTuple):
    """The evidence of who may know which data, from one part of the run."""

    owned: list[tuple[str, str, str]]
    routes: _Routes
    confined: Confined


def _part(audit_input: AuditInput) -> _Part:
    companies = audit_input.companies
    confined = {} if companies is None else confined_words(audit_input, companies)
    return _Part(list(_owned(audit_input)), _routes(audit_input), confined)


class _Leaks:
    """Reports violations, each with its driver's first successful request, by which the shrinker knows the vehicle."""

    def __init__(self, findings: Findings) -> None:
        self._findings = findings
        self._drivers: dict[int, str] = {}
        """The driver of each listed violation, by the violation's place."""

    def violated(self, check: str, message: str, driver: str) -> None:
        """Add a violation, so far without evidence."""
        self._drivers[len(self._findings.violations)] = driver
        self._findings.violated(check, None, message)

    def add_evidence(self, operations: Iterable[Operation]) -> None:
        """Find the requests of all violations in one pass."""
        drivers = set(self._drivers.values())
        firsts: dict[str, Operation] = {}
        for operation in operations if drivers else ():
            driver = operation.asked.get("driver_id")
            if driver in drivers and operation.is_ok and operation.index <= firsts.get(driver, operation).index:
                firsts[driver] = operation
        violations = self._findings.violations
        for place, violation in enumerate(violations):
            if first := firsts.get(self._drivers.get(place, "")):
                violations[place] = replace(violation, operations=(first,))


def check_privacy(audit_input: AuditInput, findings: Findings) -> None:
    """Check promise P12."""
    if not (audit_input.folder / FILE).exists():
        findings.notes.append(f"not tested: only virtual runs record what clients receive ({FILE})")
        return
    check_party_privacy(audit_input, findings)
    _check_received(audit_input, findings)


@of_run_with(_part)
def _check_received(run: WholeRun, parts: Sequence[_Part], findings: Findings) -> None:
    """Search everything that was received for the secrets of others."""
    secrets = _Secrets(owned for part in parts for owned in part.owned)
    routes = {point: others for part in parts for point, others in part.routes.items()}
    confined = {word: confinement for part in parts for word, confinement in part.confined.items()}
    if not secrets.kinds:
        findings.notes.append("there were no drivers")
        return
    searched: Counter[bytes] = Counter()
    companies = run.companies
    leaks = _Leaks(findings)
    for received in read_received(run.folder / FILE, is_whole=run.metadata.ended):
        searched[received.channel] += 1
        if confined and received.channel in (_PEER, _REPLY):
            where = f"a message at {received.time_s.decode()} s"
            _check_confined(leaks, confined, received.source.decode(), where, received.text)
            continue
        text = received.source + b" " + received.text
        words = _words(text)
        if received.channel == _PEER:
            _check_credentials(leaks, received, secrets.among(words, text))
            continue
        for secret in secrets.among(words, text):
            reader = received.driver.decode(errors="replace")
            if (reader if companies is None else companies.revealed(reader)) not in secret.owners:
                owner = min(secret.owners)
                what = f"the name {owner}" if secret.kind == "name" else f"{owner}'s {secret.kind} {secret.text}"
                _report(leaks, f"{secret.kind}-shown", received, what, owner, secret.text)
        if received.channel != b"response" and (need := _NEED.search(text)):  # a response would have the name, too
            _report(leaks, "needs-shown", received, "a driver's stated needs", "", need[0].decode())
        if routes and _is_about_one_point(received):
            _check_route(leaks, routes, received, words)
    findings.checked += searched.total()
    for node_id, database in run.databases.items() if confined else ():
        for row in stored_texts(database.path):
            findings.checked += 1
            _check_confined(leaks, confined, node_id, "its database", row)
    leaks.add_evidence(run.whole_history)
    if untested := [f"{kind}s" for kind in ("card", "trip") if kind not in secrets.kinds]:
        findings.notes.append(f"not tested: {' and '.join(untested)}, because nobody had one")
    if silent := [channel.decode() for channel in _CHANNELS if not searched[channel]]:
        findings.notes.append(f"nothing was received by these channels: {', '.join(silent)}")


def _check_credentials(leaks: _Leaks, received: Received, found: list[_Secret]) -> None:
    tokens = [token[0].decode() for token in _TOKEN.finditer(received.text) if token[1] != received.source]
    for credential in (*tokens, *(secret.text for secret in found if secret.kind == "card")):
        _report(leaks, "credential-sent", received, f"the credential {credential}", "", credential)


def _check_confined(leaks: _Leaks, confined: Confined, node_id: str, where: str, text: bytes) -> None:
    """Search a text that a node stores, or has received from another node, for words that the company must not know."""
    words = {word.rstrip(b".") for word in text.translate(_SPACES).split()} | marks_in(text)
    for word in sorted(words & confined.keys()):
        kind, driver, nodes = confined[word]
        if node_id not in nodes:
            message = f"{node_id} has the {kind} {word.decode()} of another company in {where}: {_around(text, word)}"
            leaks.violated(f"{kind}-reached-partner", message, driver)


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


def _check_route(leaks: _Leaks, routes: _Routes, received: Received, words: list[bytes]) -> None:
    """Report an event that names two stops of a trip, which reveals the route even without the trip's id."""
    points = sorted(routes.keys() & words)
    for one in points[:-1]:
        for other in points:
            if (driver := routes[one].get(other)) is not None and driver.encode() != received.driver:
                what = f"two stops of a trip of {driver}, {one.decode()} and {other.decode()},"
                _report(leaks, "route-shown", received, what, driver, other.decode())
                return


def _report(leaks: _Leaks, check: str, received: Received, what: str, owner: str, found: str) -> None:
    who = received.driver.decode(errors="replace") or ("a node" if received.channel == _PEER else "anybody")
    where = _CHANNELS.get(received.channel, "a call to {}").format(received.source.decode(errors="replace"))
    excerpt = _around(received.text, found.encode())
    message = f"{who} can read {what} in {where}, at {received.time_s.decode(errors='replace')} s: {excerpt}"
    leaks.violated(check, message, owner)


def _around(text: bytes, found: bytes) -> str:
    at = max(0, text.find(found))
    return f"…{text[max(0, at - _EXCERPT_BYTES) : at + len(found) + _EXCERPT_BYTES].decode(errors='replace')}…"
