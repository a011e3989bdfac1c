"""The part of P15 about a site's limits per driver.

After each transaction, a driver's unused reservations at a site's working points are within the site's limits
(``over-site-limit``). No reservation is cancelled for a limit that all of its driver's reservations together would
keep (``limited-needlessly``). The limits are those in the database, so the check needs a run in which nobody changes them.
"""

from collections import defaultdict
from collections.abc import Iterable
from datetime import datetime
from itertools import groupby
from operator import attrgetter
from zoneinfo import ZoneInfo

from sim.audit.point_model import PointState
from sim.audit.reading.databases import Database
from sim.audit.reading.rows import Event, ReservationRow, SiteRow
from sim.audit.verdicts import Findings


def check_site_limits(database: Database, findings: Findings) -> None:
    """Check the limits of one node's sites."""
    sites = {site.id: site for site in database.sites if site.max_parallel_reservations or site.max_days_per_week}
    states: dict[str, PointState] = {}
    replaced: set[str | None] = set()
    for (point_id, _), together in groupby(database.own_events() if sites else (), attrgetter("point_id", "at_ms")):
        events = list(together)
        state = states.setdefault(point_id, PointState(point_id))
        for event in events:
            state.apply(event)
            replaced.add(event.data.get("replaces"))
        site = sites.get(_site_of(state) or "")
        if site is None:
            continue
        for event in events:
            if event.data.get("reason") == "over-limit":
                _check_cancellation(site, states, event, findings)
        if not _check_site(site, states.values(), replaced, events, findings):
            del sites[site.id]  # each later event would show the same violation


def _check_cancellation(site: SiteRow, states: dict[str, PointState], event: Event, findings: Findings) -> None:
    """Check a cancellation for a site's limits. Ended reservations count, because they may be used or relocated."""
    cancelled = states[event.point_id].reservations[event.data["reservation_id"]]
    at_site = (row for state in states.values() if _site_of(state) == site.id for row in state.reservations.values())
    findings.checked += 1
    if _excess(site, [row for row in at_site if row.driver_id == cancelled.driver_id]) is None:
        message = f"{cancelled.id} was cancelled, although {cancelled.driver_id} was within the limits of {site.id}"
        findings.violated("limited-needlessly", event.point_id, message, events=[event], rows=[cancelled])


def _check_site(
    site: SiteRow, states: Iterable[PointState], replaced: set[str | None], events: list[Event], findings: Findings
) -> bool:
    """Check all drivers of a site, and return whether they are within the limits."""
    by_driver = defaultdict(list)
    for state in states:
        if _site_of(state) == site.id and _is_working(state):
            for row in state.reservations.values():
                if row.status == "RESERVED" and row.id not in replaced:
                    by_driver[row.driver_id].append(row)
    for driver_id, held in by_driver.items():
        findings.checked += 1
        # A node keeps overdue reservations while its clock is in doubt. Such a reservation limits no later booking.
        booked_ms = max(row.created_ms for row in held)
        counted = [row for row in held if row.end_ms > booked_ms or row.created_ms == booked_ms]
        if (excess := _excess(site, counted)) is not None:
            message = f"{driver_id} holds {excess} at {site.id}, which is more than the site allows"
            findings.violated("over-site-limit", events[0].point_id, message, events=events, rows=held)
            return False
    return True


def _excess(site: SiteRow, held: list[ReservationRow]) -> str | None:
    """Return what exceeds a limit, in words; None if nothing does."""
    at_once = max(sum(other.start_ms <= row.start_ms < other.end_ms for other in held) for row in held)
    if at_once > (site.max_parallel_reservations or at_once):
        return f"{at_once} reservations at once"
    by_week = defaultdict(set)
    for row in held:
        year, week, day = datetime.fromtimestamp(row.start_ms / 1000, ZoneInfo(site.time_zone or "UTC")).isocalendar()
        by_week[year, week].add(day)
    days = max(map(len, by_week.values()))
    return f"{days} days of a week" if days > (site.max_days_per_week or days) else None


def _site_of(state: PointState) -> str | None:
    return None if state.point is None else state.point.site_id


def _is_working(state: PointState) -> bool:
    return state.point is not None and not state.out_of_service and state.point.station_state in (None, "OCCUPIED")
