"""P9: cost is exact, billed energy is what the meters reported, and it exceeds power times time and the battery's capacity
by the tolerance at most.

Cost is rounded half up, also while charging, and an ``INVALID`` session costs 0. Readings never fall, unless the last
one was implausible. Nothing within the tolerance counts as implausible; stations are exempt, because their meters
decide. Price and power are those announced, and acknowledged costs add up to those in the table.

P9 doesn't detect a meter that counts wrongly, a tariff that is stored wrongly, or idle time that a vehicle wrongly
reports over HTTP. It also misses a wrong running cost if the final cost is right, and a wrong ``price_per_kwh_minor``
at a point with a tariff, which only old clients use.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from sim.audit.billing.p9_bills import check_bills
from sim.audit.billing.p9_claims import check_claims, check_unanswered_starts
from sim.audit.billing.point_prices import price_of
from sim.audit.linearizability.p5_explanations import SETTLED
from sim.audit.point_model import PointLog
from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.history import Operation
from sim.audit.reading.rows import Event, SessionRow
from sim.audit.requests import reading_wh
from sim.audit.stations.records import read_accepted_starts
from sim.audit.verdicts import Findings
from sim.audit.whole_run import WholeRun, of_run_with
from sim.util.wording import count

_MS_PER_HOUR = 3_600_000
_SHOWN = 5
"""Number of stops shown with a wrong sum."""
_TOLERATED_PERCENT = 120
"""Mains voltage, meters and charging losses may add a fifth to nominal power and to the battery's capacity."""
_ROUNDING_WH = 2
"""Nodes round limits down to whole watt-hours, before and after the tolerance."""


def check_billing(audit_input: AuditInput, findings: Findings) -> None:
    """Check promise P9."""
    for row in audit_input.sessions.values():
        findings.checked += 1
        for check, message in _wrong_with(row):
            asked = audit_input.askers(row.id)
            findings.violated(check, row.point_id, message, operations=asked, rows=[row])
        _check_price(audit_input, row, findings)
    for log in audit_input.logs.values():
        _check_readings(audit_input, log, findings)
    audit_input.report_anomalies(findings, {"price": "price-differs", "power": "power-differs"})
    _check_sum(audit_input, findings)
    check_bills(audit_input, findings)
    check_claims(audit_input, findings)
    check_unanswered_starts(audit_input, read_accepted_starts(audit_input.history.path.parent), findings)


def cost_minor(energy_wh: int, price_per_kwh_minor: int) -> int:
    """Return the price of an energy in the currency's minor unit, rounded half up."""
    return (energy_wh * price_per_kwh_minor + 500) // 1000


def _wrong_with(row: SessionRow) -> Iterator[tuple[str, str]]:
    """Yield the checks that a session fails, and how."""
    until_ms = row.metered_ms if row.status == "ACTIVE" else row.ended_ms
    energy_wh = row.energy_wh
    if until_ms is None:
        until_ms = row.started_ms
    due = 0 if row.status == "INVALID" else cost_minor(energy_wh, row.price_per_kwh_minor)
    has_cost = row.status != "ACTIVE" or row.cost_minor  # 0 in journals without running costs
    if row.cost_minor != due and has_cost and (row.tariff_id is None or row.status == "INVALID"):
        yield "cost", f"session {row.id} ({row.status}, {energy_wh} Wh) costs {row.cost_minor} instead of {due}"
    if row.station_id is not None:
        return  # what a station has measured is billed, whatever the point's description says
    length_ms = until_ms - row.started_ms
    if energy_wh < 0 or energy_wh > _power_limit_wh(row.max_power_w, length_ms):
        yield "energy", f"session {row.id} has {energy_wh} Wh, impossible with {row.max_power_w} W in {length_ms} ms"
    if row.max_energy_wh is not None and energy_wh > _tolerated(row.max_energy_wh):
        yield "room", f"session {row.id} has {energy_wh} Wh, but its battery had room for {row.max_energy_wh} Wh"


def _power_limit_wh(power_w: int, length_ms: int) -> int:
    """Return the maximum energy that may be billed for ``length_ms`` at ``power_w``."""
    return _tolerated(power_w * length_ms) // _MS_PER_HOUR


def _tolerated(nominal: int) -> int:
    return nominal * _TOLERATED_PERCENT // 100


def _check_price(audit_input: AuditInput, row: SessionRow, findings: Findings) -> None:
    """Check that a session has the same price as the session's reservation."""
    held = audit_input.reservations.get(row.reservation_id)
    if held is None or price_of(held) == price_of(row) or (held.tariff_id and row.tariff_id):  # see ``p9_tariffs``
        return
    message = (
        f"session {row.id} is billed at {row.price_per_kwh_minor} minor units of {row.currency} per kWh, "
        f"but its reservation has {held.price_per_kwh_minor} {held.currency}"
    )
    asked = audit_input.askers(held.id, row.id)
    findings.violated("price-differs", row.point_id, message, operations=asked, rows=[held, row])


def _check_readings(audit_input: AuditInput, log: PointLog, findings: Findings) -> None:
    """Check every reading in the journal's order."""
    last: dict[str, _Session] = {}
    for event in log.events:
        name = event.data.get("session_id", "")
        if event.type == "session.started":
            last[name] = _Session(event, event, event.at_ms)
        elif event.type == "session.moved_back" and name in last:
            started = last[name].started
            moved = started._replace(data=started.data | {"start_ms": event.data["started_ms"]})
            last[name] = _Session(moved, last[name].last, event.data["ended_ms"] or event.at_ms)
        if (row := audit_input.sessions.get(name)) is not None and row.station_id is not None:
            continue
        if event.type not in {"session.metered", "session.stopped", SETTLED} or name not in last:
            continue
        findings.checked += 1
        session = last[name]
        until_ms = session.until_ms
        if event.type != SETTLED:
            until_ms = event.data.get("stopped_ms") or event.data.get("end_ms") or event.data["metered_ms"]
        for check, message in _wrong_reading(audit_input, session, event, until_ms):
            asked = audit_input.askers(name)
            events = [session.last, event]
            findings.violated(check, log.point_id, f"session {name} {message}", operations=asked, events=events)
        last[name] = _Session(session.started, event, until_ms)


class _Session(NamedTuple):
    """The state of a session so far, while the journal's readings are checked."""

    started: Event
    last: Event
    until_ms: int
    """Time until which energy can have flowed, as of the event ``last``."""


def _wrong_reading(
    audit_input: AuditInput, session: _Session, event: Event, until_ms: int
) -> Iterator[tuple[str, str]]:
    """Yield the checks that a reading fails, and how."""
    begun = session.started.data
    energy_wh = event.data["energy_wh"]
    last_wh = reading_wh(session.last)
    read_wh = reading_wh(event)
    implausible_wh = event.data.get("implausible_wh")
    length_ms = until_ms - session.started.data["start_ms"]
    limit_wh = _power_limit_wh(begun["max_power_w"], length_ms)
    if read_wh < last_wh and not session.last.data.get("implausible_wh"):
        yield "meter-back", f"had a reading of {last_wh} Wh, which fell to {read_wh} Wh"
    due = cost_minor(energy_wh, begun["price_per_kwh_minor"])
    if event.type == "session.metered" and not begun.get("tariff_id") and event.data.get("cost_minor", due) != due:
        yield "cost", f"costs {event.data['cost_minor']} so far instead of {due}"
    if energy_wh > limit_wh:
        yield "energy", f"has {energy_wh} Wh, impossible with {begun['max_power_w']} W in {length_ms} ms"
    room_wh = begun["max_energy_wh"]
    if room_wh is not None:
        limit_wh = min(limit_wh, _tolerated(room_wh))
    is_read = event.type != "session.stopped" or event.data.get("metered_ms") == until_ms
    if implausible_wh and is_read and energy_wh < limit_wh - _ROUNDING_WH:
        yield (
            "energy-lost",
            f"has {energy_wh} Wh of a reading of {read_wh} Wh, of which {limit_wh} Wh are plausible",
        )
    if read_wh != last_wh and not _is_reported(audit_input, event):
        yield "not-reported", f"has a reading of {read_wh} Wh, which nobody reported"


def _is_reported(audit_input: AuditInput, event: Event) -> bool:
    """Whether a request of the run reported the event's reading, or another client may have.

    Other clients may report readings of sessions that the run didn't start, and any reading at servers that the run
    didn't start.
    """
    name = event.data["session_id"]
    if audit_input.metadata.mode == "remote" or not audit_input.askers(name):
        return True
    requests = [*audit_input.callers.about("meter", name), *audit_input.callers.about("stop", name)]
    return any(request.attempts[0].asked.get("energy_wh") == reading_wh(event) for request in requests)


class _Costs(NamedTuple):
    """The acknowledged stops of a part of the run, and their sessions in the tables."""

    stops: int
    acknowledged_minor: int
    sessions: int
    booked_minor: int
    different: list[tuple[Operation, SessionRow]]
    """The first stops whose session has another cost."""
    lost: list[Operation]
    """The first stops without a session."""


def _costs(audit_input: AuditInput) -> _Costs:
    """Return a part's costs. Costs that a station's later report has changed are left out."""
    response = {
        stop.response["id"]: stop for stop in audit_input.acknowledged("stop") if audit_input.has_final_cost(stop)
    }
    rows = [audit_input.sessions[name] for name in response if name in audit_input.sessions]
    return _Costs(
        len(response),
        sum(stop.response["cost_minor"] for stop in response.values()),
        len(rows),
        sum(row.cost_minor for row in rows),
        [(response[row.id], row) for row in rows if row.cost_minor != response[row.id].response["cost_minor"]][:_SHOWN],
        [stop for name, stop in response.items() if name not in audit_input.sessions][:_SHOWN],
    )


@of_run_with(_costs)
def _check_sum(_run: WholeRun, parts: Sequence[_Costs], findings: Findings) -> None:
    """Check that the acknowledged costs add up to the costs in the tables."""
    stops = sum(part.stops for part in parts)
    sessions = sum(part.sessions for part in parts)
    acknowledged = sum(part.acknowledged_minor for part in parts)
    booked = sum(part.booked_minor for part in parts)
    findings.checked += bool(stops)
    if (stops, acknowledged) == (sessions, booked):
        return
    message = (
        f"{count(stops, 'acknowledged stop')} cost {acknowledged} in all; "
        f"the {count(sessions, 'session')} in the tables cost {booked}"
    )
    different = [pair for part in parts for pair in part.different][:_SHOWN]
    operations = [stop for stop, _ in different] or [stop for part in parts for stop in part.lost][:_SHOWN]
    findings.violated("sum", None, message, operations=operations, rows=[row for _, row in different])
