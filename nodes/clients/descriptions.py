"""Formats points, sessions and stations as text: statuses, colours, prices and full descriptions."""

from typing import TYPE_CHECKING

from rich.text import Text

from nodes.clients.errors import Problem
from nodes.clients.output import Localizer, plain
from nodes.clients.texts import find_text
from nodes.clients.times import next_minute_ms
from nodes.domain.amounts import cost_minor

if TYPE_CHECKING:
    from nodes.clients.api import TripCancellation
    from nodes.clients.objects import (
        Entry,
        Point,
        Reservation,
        Session,
        Station,
        StationConnector,
        UnassignedReport,
    )

# Colours only support the text of a status; they never replace it.

_STYLES = {
    "AVAILABLE": "green",
    "RESERVED": "yellow",
    "BLOCKED": "yellow",
    "CHARGING": "cyan",
    "ACTIVE": "cyan",
    "PENDING": "yellow",
    "FULFILLED": "green",
    "COMPLETED": "green",
    "CONFIRMED": "green",
    "ALIVE": "green",
    "SUSPECT": "yellow",
}
_DIM = frozenset({"CANCELED", "NO_SHOW", "REJECTED", "LEFT", "REMOVED", "UNKNOWN"})


def style_of(status: str) -> str:
    """Return the ``rich`` style of a status. Statuses that need attention are red."""
    return _STYLES.get(status, "dim" if status in _DIM else "red")


def shown_status(point: Point) -> str:
    """Return the status to show for a point.

    ``INOPERATIVE`` without maintenance is replaced by the station's problem.
    """
    if point.retired_ms is not None:
        return "RETIRED"
    if point.status == "INOPERATIVE" and not point.maintenance:
        return "OFFLINE" if point.station_state == "OFFLINE" else "UNAVAILABLE"
    return point.status


def session_status(session: Session, localizer: Localizer) -> Text:
    """Return a session's status as text.

    There are special texts for an unconfirmed stop, and for a session never begun.
    """
    status = "STOP_PENDING" if session.stop_pending else session.status
    if session.reason == "station" and session.station_id is None:
        status = "NOT_BEGUN"
    return Text(localizer.status(status), style_of(status))


def point_status(point: Point, localizer: Localizer, now_ms: int, *, is_short: bool = False) -> Text:
    """Return a point's status and the time of the next change.

    ``is_short`` gives a form with an arrow, for a table's cell.
    """
    status = shown_status(point)
    is_out = not is_short and find_text(f"out.{status}") is not None
    text = Text(localizer(f"out.{status}") if is_out else localizer.status(status), style_of(status))
    free = point.next_free
    if point.status == "AVAILABLE" and free.end_ms is not None:
        when = f" → {localizer.soon(free.end_ms, now_ms)}"
        text.append(when if is_short else f" {localizer('until', when=localizer.moment(free.end_ms, now_ms))}")
    elif point.status in ("RESERVED", "CHARGING"):
        free_ms = next_minute_ms(free.start_ms)
        when = f" → {localizer.soon(free_ms, now_ms)}"
        text.append(when if is_short else f", {localizer('next_free')} {localizer.moment(free_ms, now_ms)}")
        if point.taken is not None and point.taken.open_ended and not is_short:
            text.append(f" {localizer('or_later')}")
    return text.append(" ?", "yellow") if point.stale else text


def point_clock(point: Point, localizer: Localizer, now_ms: int) -> str:
    """Return the time at a point if the point's clock differs from the user's, otherwise an empty text."""
    there = localizer.at(point.local_zone).clock(now_ms)
    if there == localizer.clock(now_ms):
        return ""
    return localizer("point_time", clock=there, zone=plain(point.local_zone))


def price_of(item: Point | Reservation | Session, localizer: Localizer) -> str:
    """Return the price per kWh or the tariff's summary: a point's present price, or the price at which a booking
    was made.
    """
    price = localizer("per_kwh", price=localizer.money(item.price_per_kwh_minor, item.currency))
    if item.tariff_id is None:
        return price
    summary = localizer.tariffs.get(item.tariff_id)
    return localizer.tariff(summary) if summary else localizer("by_tariff", price=price, name=plain(item.tariff_id))


def point_notes(point: Point, localizer: Localizer, now_ms: int) -> Text:
    """Return the warnings to show beside a point's status, a line each: faults, outdated data, a different clock."""
    notes = Text()
    if point.maintenance and point.status != "INOPERATIVE":  # there is a fault as well
        notes.append(f"\n{localizer('maintenance')}", "red")
    if point.is_restricted:
        notes.append(f"\n{localizer('restricted')}", "yellow")
    if point.fault:
        notes.append(f"\n{localizer('fault')}: {plain(point.fault)}", "red")
    if point.stale:
        notes.append(f"\n{localizer('stale', when=localizer.moment(point.as_of_ms, now_ms))}", "yellow")
    if clock := point_clock(point, localizer, now_ms):
        notes.append(f"\n{clock}", "yellow")
    return notes


def cost_so_far(session: Session) -> int:
    """Return a session's cost in the currency's minor unit. For a running session, this is the cost so far."""
    if session.is_open and session.tariff_id is None:
        return cost_minor(session.energy_wh, session.price_per_kwh_minor)
    return session.cost_minor


def idle_note(session: Session, localizer: Localizer, now_ms: int) -> str | None:
    """Return a note on since when a vehicle takes no power, and from when an idle fee applies.

    None if the session isn't idle.
    """
    if session.idle_since_ms is None:
        return None
    since = localizer("idle_since", when=localizer.moment(session.idle_since_ms, now_ms))
    if (fee_ms := session.idle_fee_from_ms) is None:
        return since
    when = localizer.moment(fee_ms, now_ms)
    fee = localizer("idle_fee_from", when=when) if fee_ms > now_ms else localizer("idle_fee_since", when=when)
    return f"{since}; {fee}"


def wanted_time(booking: Reservation | Entry, localizer: Localizer, now_ms: int) -> str:
    """Return the window of a reservation or waiting entry as text, or the length for an entry without a start."""
    if booking.start_ms is None or booking.end_ms is None:
        return localizer.duration(1000 * booking.raw["duration_s"])
    return localizer.span(booking.start_ms, booking.end_ms, now_ms)


def outcome_text(outcome: Reservation | Entry | Problem, localizer: Localizer, now_ms: int) -> str:
    """Return a line that describes a refusal, or the place, time and status of a reservation or waiting entry."""
    from nodes.clients.objects import Entry

    if isinstance(outcome, Problem):
        return localizer.explain(outcome, now_ms)
    place = outcome.point_id
    status = localizer.reservation_status(outcome.status)
    if isinstance(outcome, Entry):
        place = place or outcome.site_id
        if outcome.position is not None:
            until = localizer.moment(outcome.wait_until_ms, now_ms)
            status = localizer("waiting.position", position=outcome.position, when=until)
    return f"{plain(place)}, {wanted_time(outcome, localizer, now_ms)}: {status}"


def cancellation_text(result: TripCancellation, localizer: Localizer, now_ms: int) -> str:
    """Return a line that says whether a trip is cancelled, and a line for each stop that is not."""
    is_whole = not (result.kept or result.pending)
    lines = [localizer("cancelled" if is_whole else "trip_not_cancelled", what=plain(result.trip.id))]
    lines += [localizer("stop_kept", stop=outcome_text(stop, localizer, now_ms), id=stop.id) for stop in result.kept]
    lines += [localizer("stop_to_cancel", point=plain(stop.point_id)) for stop in result.pending]
    return "\n".join(lines)


def point_sheet(point: Point, localizer: Localizer, now_ms: int) -> Text:
    """Return a point's full description: address, power, connector, price, status, faults and terms."""
    sheet = Text.assemble((plain(point.name), "bold"), f"\n{plain(point.id)}")
    if point.company:
        sheet.append(f"\n{plain(point.company)}")
    where = point.location
    if where.address:
        sheet.append(f"\n{plain(where.address)}")
    if where.lat is not None and where.lon is not None:
        sheet.append(f"\n{where.lat:.5f}, {where.lon:.5f}")
    plug = localizer.connector(point.connector, point.connector_label)
    sheet.append(f"\n{localizer.power(point.max_power_w)} · {plug}\n{price_of(point, localizer)}\n")
    sheet.append_text(point_status(point, localizer, now_ms))
    sheet.append_text(point_notes(point, localizer, now_ms))
    if point.session_id is not None:
        sheet.append(f"\n{localizer('charge')}: {plain(point.session_id)}")
    sheet.append("\n")
    for term, seconds in point.terms.items():
        if find_text(f"length.{term}") is not None:
            is_zero = seconds == 0 and find_text(f"zero.{term}") is not None
            length = localizer(f"zero.{term}") if is_zero else localizer.duration(1000 * seconds)
            sheet.append(f"\n{localizer(f'length.{term}')}: {length}")
    if most := point.terms.get("max_reservations"):
        sheet.append(f"\n{localizer('term.max_reservations')}: {most}")
    return sheet


def station_status(station: Station, localizer: Localizer) -> Text:
    """Return a station's status as text: online or offline if the station is accepted, otherwise pending or
    rejected.
    """
    if station.registration != "ACCEPTED":
        name = localizer.named("station", station.registration)
        return Text(name, "yellow" if station.is_waiting else "red")
    return (
        Text(localizer("station.online"), "green") if station.connected else Text(localizer("station.offline"), "red")
    )


def connector_text(number: str, connector: StationConnector, localizer: Localizer) -> str:
    """Return a line about a connector, such as ``1: server1.centro-01, charging``."""
    point = plain(connector.point_id or localizer("no_point"))
    return f"{plain(number)}: {point}, {localizer.named('connector', connector.status)}"


def station_sheet(station: Station, localizer: Localizer, now_ms: int) -> Text:
    """Return a station's full description: status, model, and the points and statuses of its connectors."""
    sheet = Text.assemble((plain(station.id), "bold"), f"\n{localizer('node')}: {plain(station.node)}\n")
    sheet.append_text(station_status(station, localizer))
    if not station.connected and station.last_seen_ms is not None:
        sheet.append(f", {localizer('station_seen', when=localizer.moment(station.last_seen_ms, now_ms))}")
    facts = (station.vendor, station.model, station.firmware, station.protocol)
    sheet.append("\n" + " · ".join(plain(fact) for fact in facts if fact))
    if station.certificate_name is not None:
        sheet.append(f"\n{localizer('certificate')}: {plain(station.certificate_name)}")
    if station.without_credentials:
        sheet.append(f"\n{localizer('station_open')}")
    if station.lenient:
        sheet.append(f"\n{localizer('station_lenient')}")
    for number, connector in station.connectors.items():
        sheet.append(f"\n{connector_text(number, connector, localizer)}")
    if station.warning is not None and station.warning_ms is not None:
        when = localizer.moment(station.warning_ms, now_ms)
        sheet.append(f"\n{localizer('station_warning')}, {when}: {plain(station.warning)}", "yellow")
    for report in station.unassigned:
        sheet.append(f"\n{_unassigned_text(report, localizer, now_ms)}", "yellow")
    return sheet


def _unassigned_text(report: UnassignedReport, localizer: Localizer, now_ms: int) -> str:
    """Return a line about an unassigned report, such as ``Not billed, no.

    1: today 10:05, connector 2, 0.7 kWh (…)``.
    """
    facts = [localizer.moment(report.last_ms, now_ms)]
    if report.connector is not None:
        facts.append(localizer("connector_no", n=report.connector))
    if report.id_tag is not None:
        facts.append(f"{localizer('card')} {plain(report.id_tag)}")
    if report.energy_wh is not None:
        facts.append(localizer.energy(report.energy_wh))
    elif report.last_wh is not None:
        facts.append(localizer("unassigned_meter", energy=localizer.energy(report.last_wh)))
    cause = localizer.named("unassigned", report.cause)
    return f"{localizer('unassigned_no', n=report.number)}: {', '.join(facts)} ({cause})"
