"""Falsifiers: each function yields the ways to falsify one kind of fact about a request of a passing run.

A falsification is as consistent as a faulty node would make it. A changed response is also changed under its idempotency key,
and a changed row is also changed in the journal.
"""

import json
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.history import RESPONSE_MEMBERS, Operation
from sim.records.history import Json
from tests.sim.audit.changed_runs import execute

_SHIFT_MS = 3_000
_AMOUNTS = ("price_per_kwh_minor", "energy_wh", "cost_minor")


@dataclass
class Falsification:
    """A change of a request's completion in the history, or of the databases."""

    completion: Json = field(default_factory=dict)
    script: str = ""

    def apply(self, folder: Path, operation: Operation) -> None:
        path = folder / "history.jsonl"
        lines = path.read_text().splitlines()
        assert operation.end_index is not None
        line = json.loads(lines[operation.end_index]) | self.completion
        lines[operation.end_index] = json.dumps(line, separators=(",", ":"))
        path.write_text("\n".join(lines) + "\n")
        script = self.script or (
            f"update idempotency_key set status = {line['status']},"
            f" body = json_patch(body, '{json.dumps(line['value'])}')"
            f" where key = '{operation.key}'"
        )
        for database in folder.glob("nodes/*.db"):
            execute(folder, database.stem, f"pragma synchronous = off; {script}")


Ways = Iterator[Falsification]


def _response(operation: Operation, **members: object) -> Falsification:
    return Falsification({"value": operation.response | members})


def _with_changed_stop(operation: Operation, columns: tuple[str, ...], by: int) -> Ways:
    stops = operation.response.get("stops", ())
    for stop in stops:
        changed = stop | {column: stop[column] + by for column in columns}
        yield _response(operation, stops=[changed if other is stop else other for other in stops])


def _records(run: AuditInput, operation: Operation) -> Iterator[tuple[str, str]]:
    """Yield the table and the id of each record that a response acknowledges."""
    told = operation.response
    tables = {"reservation": run.reservations, "session": run.sessions, "trip": run.trips, "charging_point": run.logs}
    for record in (told, *told.get("stops", ())):
        yield from ((table, record["id"]) for table, rows in tables.items() if record.get("id") in rows)
    if "entry" in told:
        yield "waiting_entry", told["entry"]


def _own_event(operation: Operation) -> str | None:
    """Return the SQL condition for the event that an acknowledged change has made."""
    if operation.f == "read" or not operation.is_ok or operation.version is None:
        return None
    return f"point_id = '{operation.point}' and point_seq = {operation.version[1]}"


def _add(table: str, name: str, columns: tuple[str, ...], by: int) -> Falsification:
    """Add a number to columns of a record, in its row and in its events."""
    script = "".join(
        f"update {table} set {column} = {column} + {by} where id = '{name}';"
        f"update journal set data = json_set(data, '$.{column}', json_extract(data, '$.{column}') + {by})"
        f" where type like '{table}.%' and json_extract(data, '$.{table}_id') = '{name}'"
        f" and json_extract(data, '$.{column}') is not null;"
        for column in columns
    )
    return Falsification(script=script)


def _duplicate(table: str, condition: str, changes: str) -> str:
    return (
        f"create temp table copy as select * from {table} where {condition};"
        f"update copy set {changes}; insert into {table} select * from copy;"
    )


def grant_a_refusal(run: AuditInput, operation: Operation) -> Ways:
    # A request that didn't reach its owner was not refused: a correct node might have granted it.
    if operation.status == 409:
        example = next(run.acknowledged(operation.f))
        value = {name: operation.asked.get(name, member) for name, member in example.response.items()}
        if operation.f == "trip":
            value |= {"id": operation.trip, "stops": example.response["stops"]}
        elif "id" not in operation.asked:
            value["id"] = f"{operation.point or example.point}.{'s' if operation.f == 'start' else 'r'}1-999"
        yield Falsification({"type": "ok", "status": example.status, "error": None, "value": value})
    if operation.response.get("status") == "ABORTED":
        yield _response(operation, status="CONFIRMED")
    if operation.response.get("entry_status") in ("EXPIRED", "CANCELED"):
        yield _response(operation, entry_status="BOOKED")


def drop_from_a_database(run: AuditInput, operation: Operation) -> Ways:
    for table, name in _records(run, operation):
        yield Falsification(script=f"delete from {table} where id = '{name}'")
        if operation.f == "stop" and operation.response["cost_minor"]:
            yield Falsification(script=f"delete from bill where session_id = '{name}'")
        if operation.f == "leave" and operation.response["entry_status"] == "CANCELED":
            yield Falsification(script=f"update waiting_entry set status = 'EXPIRED' where id = '{name}'")
        if operation.f == "cancel_trip" and table == "trip" and operation.response["status"] == "CANCELED":
            uncanceled = "status = 'CONFIRMED', cancel_asked = 0, outcomes = '[]'"
            yield Falsification(script=f"update trip set {uncanceled} where id = '{name}'")
    if event := _own_event(operation):
        yield Falsification(script=f"delete from journal where {event}")


def drop_from_a_list(run: AuditInput, operation: Operation) -> Ways:
    told = operation.response
    for name in told.get("ids", ()):
        # A correct list may lack a booking that the driver hasn't been told yet, or whose node the list names as missing.
        earlier = (
            other for other in run.history.operations if other.is_ok and (other.end_index or 0) < operation.index
        )
        is_acknowledged = any(name == record for other in earlier for _, record in _records(run, other))
        if is_acknowledged and name.partition(".")[0] not in told["missing"]:
            yield _response(operation, ids=[other for other in told["ids"] if other != name])
    # Until the run's last searches, a correct view may lack a point that has been retired or restored meanwhile.
    if "circle" in operation.asked and operation.asked.get("last") and operation.is_ok:
        yield from (
            _response(operation, points=[other for other in told["points"] if other != name]) for name in told["points"]
        )
    for member in ("stops", "busy"):
        if told.get(member):
            yield _response(operation, **{member: told[member][:-1]})


def shift_a_window(run: AuditInput, operation: Operation) -> Ways:
    told = operation.response
    times = told.keys() & {"start_ms", "end_ms", "started_ms", "ended_ms", "released_ms"}
    for by_ms in (-_SHIFT_MS, _SHIFT_MS):
        if times:
            yield _response(operation, **{name: told[name] + by_ms for name in sorted(times)})
        if told.get("busy"):
            yield _response(operation, busy=[[start_ms + by_ms, end_ms + by_ms] for start_ms, end_ms in told["busy"]])
        yield from _with_changed_stop(operation, ("start_ms", "end_ms"), by_ms)
        for table, name in _records(run, operation):
            if table == "reservation" or (table == "waiting_entry" and "start_ms" in operation.asked):
                yield _add(table, name, ("start_ms", "end_ms"), by_ms)


def end_a_booking_early(run: AuditInput, operation: Operation) -> Ways:
    told = operation.response
    for table, name in _records(run, operation):
        if table == "reservation":
            yield _add(table, name, ("end_ms",), -_SHIFT_MS)
            if run.reservations[name].status == "NO_SHOW":
                yield _add(table, name, ("released_ms",), -_SHIFT_MS)
    if told.get("status") == "CHARGING":
        yield _response(operation, status="AVAILABLE", session_id=None)
    if told.get("status") == "ACTIVE" and operation.f in RESPONSE_MEMBERS:
        yield _response(operation, status="COMPLETED")
    if told.get("status") == "RESERVED" and "id" in told:
        yield _response(operation, status="CANCELED")
    # A correct node may have ended an entry a moment earlier, so only entries that were booked later are drawn.
    booked = (entry.id for database in run.databases.values() for entry in database.entries if entry.status == "BOOKED")
    if told.get("entry") in booked:
        yield _response(operation, entry_status="EXPIRED")


def change_an_amount(run: AuditInput, operation: Operation) -> Ways:
    told = operation.response
    for amount in (amount for amount in _AMOUNTS if amount in told):
        yield _response(operation, **{amount: told[amount] + 1})
        yield from (_add(table, name, (amount,), 1) for table, name in _records(run, operation))
    yield from _with_changed_stop(operation, ("price_per_kwh_minor",), 1)
    if told.get("cost_minor"):
        for column in ("incl_minor", "energy_wh"):
            yield Falsification(script=f"update bill set {column} = {column} + 1 where session_id = '{told['id']}'")


def repeat_an_effect(run: AuditInput, operation: Operation) -> Ways:
    told = operation.response
    for table, name in _records(run, operation):
        changes = "id = id || '000'"
        if table == "trip":  # the key is unique in this table
            changes += ", idempotency_key = idempotency_key || '-again'"
        yield Falsification(script=_duplicate(table, f"id = '{name}'", changes))
    if event := _own_event(operation):
        point = f"id = '{operation.point}'"
        last = "ver = (select ver + 1 from node), epoch = (select epoch from node)"
        script = _duplicate("journal", event, f"{last}, point_seq = (select seq + 1 from charging_point where {point})")
        script += "update node set ver = (select max(ver) from journal);"
        script += f"update charging_point set seq = seq + 1, epoch = (select epoch from node) where {point}"
        yield Falsification(script=script)
    if told.get("cost_minor"):
        changes = "id = id || '000', number = (select max(number) + 1 from bill)"
        yield Falsification(script=_duplicate("bill", f"session_id = '{told['id']}'", changes))
    for member in ("ids", "points"):
        if told.get(member):
            yield _response(operation, **{member: [*told[member], told[member][0]]})


FALSIFIERS = (
    grant_a_refusal,
    drop_from_a_database,
    drop_from_a_list,
    shift_a_window,
    end_a_booking_early,
    change_an_amount,
    repeat_an_effect,
)
