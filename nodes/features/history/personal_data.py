"""Finds a driver in a node's tables, for an erasure or an export. Each call reads a bounded part of a table."""

import re
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace

import orjson
from sqlalchemy import ColumnElement, Connection, Table, false, or_, select, true

from nodes.domain.history.erasure import ERASED, UNKNOWN_DRIVER, Erasure, Person, Rewrite, card_digest, name_digest
from nodes.domain.json_object import Json
from nodes.features.drivers.queries import driver_names
from nodes.store.codec import json_text
from nodes.store.models import Row
from nodes.store.models.driver_in_text import DriverInJson, DriverInKey
from nodes.store.models.history_writes import REWRITTEN
from nodes.util.names import folded

Key = str | int
_TABLES = Row.metadata.tables
_BEGINS = {
    "reservation": "created_ms",
    "waiting_entry": "created_ms",
    "session": "started_ms",
    "trip": "created_ms",
    "bill": "started_ms",
    "old_charge": "started_ms",
}
"""The tables of bookings, each with the column that holds the booking's beginning."""
_INDEXED = ("reservation", "session", "trip", "bill", "waiting_entry")
"""The tables of bookings that have an index by driver."""
_NOT_INDEXED = ("driver_group", "station", "station_event")
"""The tables that an export has to scan."""
_SCANNED_ROWS = 10_000
"""Maximum number of rows scanned in one step. The database compares them in about 10 ms."""
_LARGE_ROWS = 5
"""Maximum number of large rows in one step. A group may have 20,000 drivers; a session comes with its readings."""
_DRIVER_IN_JSON = re.compile(r'"driver_id":("(?:[^"\\]|\\.)*")')
_CARD_IN_JSON = re.compile(r'"id_tag":("(?:[^"\\]|\\.)*")')
_HAS_FAULT = '"fault":"'
_SHOWN = {
    "card": ("id", "status", "expires_ms", "created_ms", "is_deleted", "concurrent"),
    "invitation": ("id", "created_ms", "use_by_ms", "expires_ms", "used_ms", "device"),
    "driver_group": ("name", "version", "created_ms"),
    "driver_notice": ("is_blocked", "at_ms", "nodes"),
    "contract": ("id", "partner", "created_ms"),
    "partner_bill": ("bill_id", "contract_id", "document"),
    "station_event": ("station_id", "code", "at_ms", "last_ms", "count", "connector", "id_tag"),
    "idempotency_key": ("key", "fingerprint", "status", "location", "created_ms"),
}
"""The columns that an export shows, for tables whose rows also hold other people's data or secrets."""
EXPORTED = (*_INDEXED, *_SHOWN, "contact", "sent_mail", "station", "journal")


def find_person(connection: Connection, erasure: Erasure) -> Person:
    """Return the subject of an unfinished erasure, with the person's cards, bookings and groups."""
    assert erasure.secret is not None
    name = erasure.name or next(
        (known_name for known_name in _known_names(connection) if _is_of(erasure, known_name)), None
    )
    person = Person(erasure.secret, erasure.until_ms, name, frozenset(_cards(connection, erasure, name)))
    if name is None:
        return person
    found: list[tuple[Json, int]] = []
    for table in (_TABLES[table_name] for table_name in _INDEXED):
        columns = [
            column for column in table.c if column.name in ("id", "driver_id", "id_tag", "reservation_id", "session_id")
        ]
        query = select(table.c[_BEGINS[table.name]], *columns).where(table.c.driver_id.in_((name, person.pseudonym)))
        found += ((row._asdict(), row[0]) for row in connection.execute(query))
    # Twice, because a session or bill that began late is theirs if its reservation is, and the other way round.
    for _ in range(2):
        theirs = [row for row, at_ms in found if row["driver_id"] != name or person.owns(row, at_ms)]
        ids = {row.get(column) for row in theirs for column in ("id", "reservation_id", "session_id")}
        person = replace(person, bookings=frozenset(filter(None, ids)))
    group = _TABLES["driver_group"].c
    listed = or_(_has(group.drivers, json_text(name)), _has(group.drivers, person.pseudonym))
    versions = connection.execute(select(group.name, group.drivers).where(listed, group.created_ms < erasure.until_ms))
    groups = {row.name for row in versions if {name, person.pseudonym} & set(orjson.loads(row.drivers))}
    return replace(person, groups=frozenset(groups), is_named=any(person.owns(*dated_record) for dated_record in found))


def _is_of(erasure: Erasure, name: str) -> bool:
    return name_digest(name) == erasure.name_digest


def _known_names(connection: Connection) -> Iterator[str]:
    """Yield the names of all drivers, to match against a notice's hash. Names that are quick to find come first."""
    for table in _INDEXED:
        yield from driver_names(connection, _TABLES[table])
    card = _TABLES["card"].c
    response = _TABLES["idempotency_key"].c
    named = (_TABLES[table].c.driver_id for table in ("card", "contract", "driver_notice"))
    for column in (*named, _TABLES["invitation"].c.holder, _TABLES["contact"].c.id):
        yield from filter(None, connection.scalars(select(column).distinct()).all())
    for drivers in connection.scalars(select(_TABLES["driver_group"].c.drivers).distinct()).all():
        yield from orjson.loads(drivers or "[]")
    for text in connection.scalars(select(card.deletions).where(card.deletions != "[]")).all():
        yield from map(orjson.loads, _DRIVER_IN_JSON.findall(text))
    for key, fingerprint in connection.execute(
        select(response.key, response.fingerprint).where(response.status >= 400)
    ).all():
        yield key.partition("\ndriver ")[2]
        yield from map(orjson.loads, _DRIVER_IN_JSON.findall(fingerprint))


def _cards(connection: Connection, erasure: Erasure, name: str | None) -> set[str]:
    """Return the cards that the driver had last, and the notice's cards unless they are somebody else's here."""
    card = _TABLES["card"].c
    station = _TABLES["station"].c
    cards = set(erasure.cards)
    cards.update(connection.scalars(select(card.id).where(card.driver_id == name, card.created_ms < erasure.until_ms)))
    if unknown := set(erasure.card_digests) - set(map(card_digest, cards)):
        seen = {
            driver_name.removeprefix(UNKNOWN_DRIVER) for driver_name in driver_names(connection, _TABLES["session"])
        }
        for column in (card.id, card.parent, _TABLES["station_event"].c.id_tag):
            seen.update(id_tag.upper() for id_tag in connection.scalars(select(column).distinct()) if id_tag)
        for texts in connection.execute(select(station.pending, station.unassigned)):
            seen.update(
                orjson.loads(quoted_tag).upper() for text in texts for quoted_tag in _CARD_IN_JSON.findall(text or "")
            )
        cards.update(id_tag for id_tag in seen if card_digest(id_tag) in unknown)
    is_anothers = (card.driver_id != name) | (card.created_ms >= erasure.until_ms)
    in_use = select(card.id).where(card.id.in_(sorted(cards)), card.is_deleted.is_not(True), is_anothers)
    return cards.difference(connection.scalars(in_use))


def next_rewrite(connection: Connection, person: Person, table: str, after: Key | None, limit: int) -> Rewrite:
    """Return the changes that remove a person from up to ``limit`` rows of a table, after the key ``after``."""
    source = _TABLES[table]
    key, *columns = REWRITTEN[table]
    limit = _LARGE_ROWS if table == "driver_group" else limit
    rows, following = _page(connection, source, _may_have(source, person.name, person.cards), after, limit)
    changed = []
    deleted = []
    cached = []
    for row in rows:
        new = _RULES.get(table, _erase_from_booking)(person, row, table)
        if new is None:
            deleted.append(row[key])
        elif any(new[column] != row[column] for column in columns):
            changed.append((*(new[column] for column in columns), row[key]))
            cached += [row["key"]] if table == "idempotency_key" else []
    return Rewrite(f"{table} {after}", table, changed, deleted, following, cached)


def _may_have(table: Table, name: str | None, cards: frozenset[str]) -> ColumnElement[bool]:
    """Return a condition that holds for all rows with the name, a card, or free text."""
    c = table.c
    tags = sorted(cards)
    names = [] if name is None else [name]
    quoted = [*map(json_text, names), *(json_text(tag)[1:] for tag in tags)]  # a card may follow ``card:``

    def in_json(column: ColumnElement[str], *more: str) -> ColumnElement[bool]:
        return or_(false(), *(_has(column, text) for text in (*quoted, *more)))

    match table.name:
        case "journal":
            return (c.type != "session.metered") & in_json(c.data, _HAS_FAULT)
        case "idempotency_key":
            is_of_caller = or_(
                false(), *(c.key.endswith(f"\ndriver {driver_name}", autoescape=True) for driver_name in names)
            )
            return is_of_caller | in_json(c.fingerprint, "PlanTrip ") | in_json(c.body, _HAS_FAULT)
        case "driver_group":
            return in_json(c.drivers)
        case "invitation":
            return c.holder.in_(names)
        case "card":
            return c.id.in_(tags) | c.parent.is_not(None) | in_json(c.deletions)
        case "station_event":
            return c.id_tag.in_(tags) | c.detail.is_not(None)
    named = c.driver_id.in_([*names, *(UNKNOWN_DRIVER + tag for tag in tags)])
    with_card = c.id_tag.in_(tags) if "id_tag" in c else false()
    return named | with_card | (c.reason.is_not(None) if table.name == "bill" else false())


def _has(column: ColumnElement[str], text: str) -> ColumnElement[bool]:
    return column.contains(text, autoescape=True)


def _page(
    connection: Connection,
    table: Table,
    wanted: ColumnElement[bool],
    after: Key | None,
    limit: int,
    *,
    scans: bool = True,
) -> tuple[list[Json], Key | None]:
    """Return the wanted rows in key order, and the key after which to continue.

    ``scans`` means that no index finds the rows, so the number of scanned rows is limited too.
    """
    key = table.c[REWRITTEN.get(table.name, ("id",))[0]]
    is_later = true() if after is None else key > after
    bound = select(key).where(is_later).order_by(key).offset(_SCANNED_ROWS).limit(1)
    last = connection.scalar(bound) if scans else None
    query = table.select().where(is_later, true() if last is None else key <= last, wanted).order_by(key).limit(limit)
    rows = [{str(name): value for name, value in row.items()} for row in connection.execute(query).mappings()]
    return rows, rows[-1][key.name] if len(rows) == limit else last


def _erase_from_booking(person: Person, row: Json, table: str) -> Json:
    new: Json = person.without(row, row[_BEGINS[table]])
    if "folded_driver" in row and new["driver_id"] != row["driver_id"]:
        new["folded_driver"] = folded(new["driver_id"])
    if table == "bill" and row["reason"] is not None:
        is_written_about_them = row["issued_by"] is not None and person.is_about(row)
        may_mean_own_driver = person.text(row["driver_id"]) != row["driver_id"]  # "Ana" on a bill of Ana Paula
        if is_written_about_them or not may_mean_own_driver:
            new["reason"] = person.text(row["reason"])
    if row.get("corrections") and new["driver_id"] != row["driver_id"]:
        new["corrections"] = _json_without(person, row["corrections"], 0)
    return new


def _erase_from_event(person: Person, row: Json, _table: str) -> Json:
    is_of_their_trip = row["point_id"] in person.bookings
    return row | {"data": _json_without(person, row["data"], 0 if is_of_their_trip else row["at_ms"])}


def _erase_from_response(person: Person, row: Json, _table: str) -> Json:
    """Remove a person from a cached response.

    The response's key stays in use, so that a late repetition of the request doesn't book under the name again.
    """
    body = _json_without(person, row["body"], row["created_ms"])
    data = orjson.loads(row["body"])
    is_theirs = row["created_ms"] < person.until_ms and person.name is not None and _is_request_of(person.name, row)
    if is_theirs or person.is_about(data):
        return row | {"key": person.key(row["key"]), "fingerprint": ERASED, "body": body}
    asked = row["fingerprint"].casefold()  # it may have reported a fault that names them
    quotes_them = body != row["body"] and any(json_text(word)[1:-1].casefold() in asked for word in person.words)
    return row | {"fingerprint": ERASED if quotes_them else row["fingerprint"], "body": body}


def _is_request_of(name: str, row: Json) -> bool:
    return bool(row["key"].endswith(f"\ndriver {name}") or f'"driver_id":{json_text(name)}' in row["fingerprint"])


def _erase_from_group(person: Person, row: Json, _table: str) -> Json:
    """Replace a person's name in a version of a group by the pseudonym.

    Old versions stay, because they show which tariff was due. The digest of the file's list is removed, because it
    would confirm a guess of the name.
    """
    drivers = orjson.loads(row["drivers"])
    if row["name"] not in person.groups or person.name not in drivers:
        return row
    renamed = sorted(person.pseudonym if driver == person.name else driver for driver in drivers)
    return row | {"drivers": json_text(renamed), "file_digest": None}


def _erase_invitation(person: Person, row: Json, _table: str) -> Json | None:
    """Return None for a driver's invitation from before the erasure, which deletes the invitation."""
    is_persons = row["role"] == "driver" and row["created_ms"] < person.until_ms
    return None if is_persons else row


def _erase_from_card(person: Person, row: Json, _table: str) -> Json | None:
    if row["id"] in person.cards:
        return None
    deletions = row["deletions"] and json_text(
        [person.without(deletion, deletion["at_ms"]) for deletion in orjson.loads(row["deletions"])]
    )
    return row | {"parent": person.parent(row["parent"]), "deletions": deletions}


def _erase_from_station_event(person: Person, row: Json, _table: str) -> Json:
    id_tag = None if row["id_tag"] in person.cards else row["id_tag"]
    return row | {"id_tag": id_tag, "detail": row["detail"] and person.text(row["detail"])}


def _json_without(person: Person, text: str, at_ms: int) -> str:
    data = orjson.loads(text)
    new = person.without(data, at_ms)
    return text if new == data else json_text(new)


_RULES: dict[str, Callable[[Person, Json, str], Json | None]] = {
    "journal": _erase_from_event,
    "idempotency_key": _erase_from_response,
    "driver_group": _erase_from_group,
    "invitation": _erase_invitation,
    "card": _erase_from_card,
    "station_event": _erase_from_station_event,
}
"""Functions, by table, that return a row without the person, or None if the row is to be deleted."""


def export_driver(
    connection: Connection, driver_id: str, table: str, after: Key | None, limit: int
) -> tuple[list[Json], Key | None]:
    """Return a page of a driver's rows in a table, and the key after which to continue (None at the end)."""
    source = _TABLES[table]
    card = _TABLES["card"].c
    in_use = select(card.id, card.created_ms).where(card.driver_id == driver_id, card.is_deleted.is_not(True))
    # Since when each is theirs: what is older may be of the card's former holder.
    cards = {row.id: row.created_ms for row in connection.execute(in_use)} if table.startswith("station") else {}
    wanted = _exported_rows(source, driver_id, frozenset(cards))
    limit = _LARGE_ROWS if table in ("session", "driver_group") else limit
    rows, following = _page(connection, source, wanted, after, limit, scans=table in _NOT_INDEXED)
    shown: list[Json] = []
    for row in (_decoded(source, row) for row in rows):
        if table == "station":
            shown += _at_station(row, driver_id, cards)
        elif _is_exported(table, row, driver_id, cards):
            shown.append({column: row[column] for column in _SHOWN.get(table, row)})
    for session in shown if table == "session" else ():
        for part in (_TABLES["reading"], _TABLES["signed_value"]):
            query = part.select().where(part.c.session_id == session["id"]).order_by(part.c.at_ms)
            names = [str(column.name) for column in part.c]
            session[f"{part.name}s"] = [dict(zip(names[1:], row[1:], strict=True)) for row in connection.execute(query)]
    return shown, following


def _exported_rows(table: Table, driver_id: str, cards: frozenset[str]) -> ColumnElement[bool]:
    """Return a condition that holds for all rows of a driver's export, and for few others."""
    c = table.c
    in_json = json_text(driver_id).split('"')[1]  # escaped, and up to the first quotation mark, as ``DriverInJson`` is
    match table.name:
        case "journal":  # a session's readings are exported with the session
            return (DriverInJson(c.data) == in_json) & (c.type != "session.metered")
        case "idempotency_key":
            return (DriverInJson(c.fingerprint) == in_json) | (DriverInKey(c.key) == driver_id)
        case "contact":
            return c.id == driver_id
        case "partner_bill":
            contract = _TABLES["contract"].c
            return c.contract_id.in_(select(contract.id).where(contract.driver_id == driver_id))
        case "station":  # no column names a driver, so ``_is_exported`` looks at each row
            return true()
        case "station_event":
            return c.id_tag.in_(sorted(cards))
        case "driver_group" | "invitation":
            return _may_have(table, driver_id, cards)
    return c.driver_id == driver_id


def _is_exported(table: str, row: Json, driver_id: str, cards: dict[str, int]) -> bool:
    match table:
        case "journal":
            return bool(row["data"].get("driver_id") == driver_id)
        case "idempotency_key":
            return _is_request_of(driver_id, row)
        case "driver_group":
            return driver_id in row["drivers"]
        case "invitation":
            return bool(row["role"] == "driver")
        case "station_event":
            return row["id_tag"] in cards and row["at_ms"] >= cards[row["id_tag"]]
    return True


def _at_station(station: Json, driver_id: str, cards: dict[str, int]) -> Iterator[Json]:
    """Yield a station's entries about the driver that belong to no session."""
    for kind in ("pending", "unassigned", "app_tags"):
        for entry in station[kind] or ():
            id_tag = (entry["id_tag"] or "").upper()
            at_ms = entry.get("began_ms") or entry.get("first_ms") or 0
            holder = entry.get("driver_id") or entry.get("refused_driver")
            if holder == driver_id or (holder is None and id_tag in cards and at_ms >= cards[id_tag]):
                yield {"station_id": station["id"], "kind": kind, **entry}


def _decoded(table: Table, row: Json) -> Json:
    for column in table.c:
        if column.type.__visit_name__ == "text":  # the type of the columns that hold JSON
            with suppress(orjson.JSONDecodeError):
                row[column.name] = orjson.loads(row[column.name])
    return row
