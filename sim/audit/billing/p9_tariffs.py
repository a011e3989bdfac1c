"""P9, continued: each booking has the tariff version that was in force for the point, or for the driver's group."""

from collections.abc import Iterator
from math import inf

from sim.audit.billing.bill_rows import Books, parsed
from sim.audit.billing.point_prices import began_ms_of, new_starts
from sim.audit.leaps import Clocks
from sim.audit.point_model import PointLog
from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.databases import Database
from sim.audit.reading.rows import Event
from sim.audit.verdicts import Findings
from sim.records.history import Json

_BOOKED = ("reservation.reserved", "reservation.prepared", "session.recorded")

type GroupDates = dict[tuple[str, int], float]
"""A time for each name and version of a group."""


def check_tariffs(audit_input: AuditInput, acts: dict[str, list[Json]], findings: Findings) -> None:
    """Check the tariff of every booking, and that the operator's versions in ``acts`` were in force once acknowledged."""
    for database in audit_input.databases.values():
        books = database.books
        logs = audit_input.logs_of(database)
        clocks = audit_input.clocks
        groups_error_ms = _groups_error_ms(clocks, database, acts.get("group", []))
        made_by_ms = _made_by_ms(audit_input, database, acts.get("group", []))
        for log in logs if books.tariffs else ():
            for event, message in _wrong_bookings(books, log, findings, clocks, groups_error_ms, made_by_ms):
                asked = audit_input.askers(event.data["reservation_id"]) if "reservation_id" in event.data else ()
                findings.violated("tariff-differs", log.point_id, message, operations=asked, events=[event])
        for line in acts.get("tariff", []):
            if database.owns(line["id"]):
                _check_published(books, logs, line, findings)


def _made_by_ms(audit_input: AuditInput, database: Database, changes: list[Json]) -> GroupDates:
    """Return the time by which each version of a group existed: the earlier of its stored date and its acknowledgement."""
    dates_ms = {(row.name, row.version): float(row.created_ms) for row in database.books.groups}
    start_ms = audit_input.metadata.civil_start_ms
    for line in changes:
        version = line["name"], line["version"]
        if line["node"] == database.node.id and version in dates_ms and start_ms is not None:
            dates_ms[version] = min(dates_ms[version], start_ms + line["at_s"] * 1000)
    return dates_ms


def _groups_error_ms(clocks: Clocks, database: Database, changes: list[Json]) -> int:
    """Return how wrong the dates of a node's groups may be. ``changes`` has the versions that were acknowledged."""
    node_id = database.node.id
    acknowledged_s = {
        (line["name"], line["version"]): line["at_s"] for line in changes[::-1] if line["node"] == node_id
    }
    dates_ms = {(row.name, row.version): row.created_ms for row in database.books.groups}
    errors_ms = [0]
    for row in database.books.groups:
        is_of_set_up = row.version == 1
        written_by_s = 0 if is_of_set_up else acknowledged_s.get((row.name, row.version), inf)
        # A version's date doesn't go back. So the former version's date stands for any earlier date that the clock has shown.
        is_raised = dates_ms.get((row.name, row.version - 1)) == row.created_ms
        from_ms = 0 if is_raised else row.created_ms
        errors_ms.append(clocks.date_error_ms(node_id, from_ms, row.created_ms, written_by_ns=written_by_s * 1e9))
    return max(errors_ms)


def _wrong_bookings(
    books: Books, log: PointLog, findings: Findings, clocks: Clocks, groups_error_ms: int, made_by_ms: GroupDates
) -> Iterator[tuple[Event, str]]:
    """Yield the events that have the wrong tariff or time zone, each with a message.

    ``groups_error_ms`` is how wrong the dates of the changes of groups may be.
    """
    descriptions: list[Event] = []
    booked: dict[str, tuple[Event, Json, int]] = {}
    """The booking event, the point's settings that apply, and the time at which the settings apply, by reservation."""
    anew = {event.ver for event, _ in new_starts(log.events)}
    for event, following in zip(log.events, [*log.events[1:], None], strict=True):
        data = event.data
        if "spec" in data:
            descriptions.append(event)
        elif (event.type in _BOOKED or event.ver in anew) and descriptions:
            findings.checked += 1
            began_ms = began_ms_of(event, following)
            past = (
                description
                for description in reversed(descriptions)
                if began_ms is not None and description.at_ms <= began_ms
            )
            spec = next(past, descriptions[-1]).data["spec"]
            at_ms = event.at_ms if began_ms is None else began_ms
            booked[data["reservation_id"]] = event, spec, at_ms
            error_ms = groups_error_ms + clocks.event_error_ms(event, max(0, event.at_ms - at_ms))
            due = _versions_for(books, spec.get("tariff_id"), data["driver_id"], at_ms, error_ms, made_by_ms)
            if spec.get("tariff") not in (None, "none") and f".{spec['tariff']}.v" not in (spec.get("tariff_id") or ""):
                due = [spec["tariff"]]
            if data.get("tariff_id") not in due:
                yield event, f"{data['reservation_id']} has the tariff {data.get('tariff_id')} instead of {due[0]}"
            elif data.get("tariff_id") and data.get("time_zone") != spec.get("time_zone"):
                zones = f"{data.get('time_zone')} instead of {spec.get('time_zone')}"
                yield event, f"{data['reservation_id']} is priced in the time zone {zones}"
        elif event.type == "session.started" and data["reservation_id"] in booked:
            held = booked[data["reservation_id"]][0].data
            if any(data.get(name) != held.get(name) for name in ("tariff_id", "time_zone")):
                yield event, f"session {data['session_id']} has another tariff or time zone than its reservation"
        elif event.type == "session.attached" and data.get("tariff_id") and data["session_id"] in log.final.sessions:
            _, spec, at_ms = booked.get(log.final.sessions[data["session_id"]].reservation_id, (event, {}, 0))
            times_ms = at_ms, data["started_ms"], event.at_ms
            error_ms = groups_error_ms + clocks.event_error_ms(event, event.at_ms - min(times_ms))
            due = [
                version
                for at in times_ms
                for version in _versions_for(books, spec.get("tariff_id"), data["driver_id"], at, error_ms, made_by_ms)
            ]
            if data["tariff_id"] not in due:
                yield event, f"session {data['session_id']} gets the tariff {data['tariff_id']} instead of {due[0]}"


def _versions_for(
    books: Books, tariff_id: str | None, driver_id: str, at_ms: int, error_ms: int, made_by_ms: GroupDates
) -> list[str | None]:
    """Return the version that a driver pays by, with and without the changes of groups in the last ``error_ms``."""
    if tariff_id is None:
        return [None]
    if (tariff := books.tariffs.get(tariff_id)) is None:
        return [f"{tariff_id}, which is in no table"]
    found: list[str | None] = []
    made = (row for row in books.groups if made_by_ms[row.name, row.version] <= at_ms)
    changes = sorted(made, key=lambda row: row.created_ms)
    certain = sum(row.created_ms < at_ms - error_ms for row in changes)
    for known in range(len(changes), certain - 1, -1):
        groups = {row.name: row for row in changes[:known]}
        own = (
            version
            for name, version in parsed(tariff_id, tariff.groups)
            if name in groups and driver_id in (parsed(name, groups[name].drivers) or ())
        )
        found.append(next(own, tariff_id))
    return found


def _check_published(books: Books, logs: list[PointLog], line: Json, findings: Findings) -> None:
    findings.checked += 1
    if (new := books.tariffs.get(line["id"])) is None:
        findings.violated("tariff-lost", None, f"the tariff {line['id']} was acknowledged, but is not in the database")
        return
    for log in logs:
        old = None
        for event in log.events:
            if "spec" in event.data:
                old = books.tariffs.get(event.data["spec"].get("tariff_id"))
            is_later = event.type in _BOOKED and event.ver > line["ver"]
            if is_later and old is not None and old.name == new.name and old.version < new.version:
                message = f"{log.point_id} was booked with the tariff {old.id} after {new.id} was acknowledged"
                findings.violated("tariff-outdated", log.point_id, message, events=[event])
