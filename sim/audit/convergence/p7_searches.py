"""P7, continued: in a large network a search lists each point of its circle once, or says that something is missing.

After the last fault, nothing is missing. If a company falsifies its replies to searches, this holds for the points of the
searching node's own company, and invented points must not push these off the page.
"""

import math
from bisect import bisect_left
from collections import Counter
from collections.abc import Collection, Sequence
from typing import NamedTuple

from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.history import Operation
from sim.audit.reading.rows import Event
from sim.audit.verdicts import Findings
from sim.audit.whole_run import WholeRun, of_run_with

_METRES_PER_RADIAN = 6_371_008.8
_EDGE = 0.999
"""Share of the radius within which points must be listed. Points closer to the circle's edge may be listed or not."""
_COMPANY_SHARE = 0.25
"""Share of a page that the points of the searching node's company get, however many points a competitor invents."""


class _Part(NamedTuple):
    """The searches whose points were recorded, and the events that describe each point, in a part of the run."""

    searches: list[Operation]
    states: dict[str, list[Event]]


def _part(audit_input: AuditInput) -> _Part:
    searches = [operation for operation in audit_input.acknowledged("read") if "circle" in operation.asked]
    return _Part(
        searches, {point_id: list(filter(_describes, log.events)) for point_id, log in audit_input.logs.items()}
    )


@of_run_with(_part)
def check_searches(run: WholeRun, parts: Sequence[_Part], findings: Findings) -> None:
    """Check the searches whose points were recorded."""
    searches = [search for part in parts for search in part.searches]
    states = {point_id: events for part in parts for point_id, events in part.states.items() if searches}
    by_lat = sorted((lat, point_id) for point_id, events in states.items() if (lat := _last_lat(events)) is not None)
    forged_ns = run.metadata.begun_ns("gossip_forge")
    has_liars = run.companies is not None and bool(run.companies.search_liars)
    for search in searches:
        findings.checked += 1
        is_last = search.asked.get("last") is True and run.metadata.heal_ns is not None
        listed: Counter[str] = Counter(search.response["points"])
        for point_id in (point_id for point_id, times in listed.items() if times > 1):
            message = f"a search at {search.node} lists {point_id} twice"
            findings.violated("point-twice", point_id, message, operations=[search])
        for point_id in (point_id for point_id in listed if point_id.endswith(".incomplete")):
            message = (
                f"a search at {search.node} passes on {point_id}, which a lying holder has sent without most members"
            )
            findings.violated("point-incomplete", point_id, message, operations=[search])
        if search.response["missing"]:
            if is_last and not has_liars:
                message = f"a search at {search.node} still lacks points, long after the last fault"
                findings.violated("area-missing", None, message, operations=[search])
        elif _has_room(run, search, listed) and (is_last or (search.end_ns or 0) < forged_ns):
            lat, _, radius_m = search.asked["circle"]
            height = math.degrees(radius_m / _METRES_PER_RADIAN)
            for _, point_id in by_lat[bisect_left(by_lat, (lat - height,)) : bisect_left(by_lat, (lat + height,))]:
                events = states[point_id]
                # Until the end, a view may still show any earlier state, and a point that moves may be at no holder.
                possible = events[-1:] if is_last else events
                stays = all(
                    event.data["spec"]["location"] == possible[0].data["spec"]["location"] for event in possible
                )
                is_due = point_id not in listed and _is_promised(run, search, point_id)
                if stays and is_due and all(_is_in(search, event) for event in possible):
                    message = f"a search at {search.node} omits {point_id}, and doesn't say that anything is missing"
                    findings.violated("point-omitted", point_id, message, operations=[search], events=events[-1:])


def _is_promised(run: WholeRun, search: Operation, point_id: str) -> bool:
    """Whether a search must list a point in its circle. A lying holder can hide those of other companies than the searcher's."""
    companies = run.companies
    if companies is None or not companies.search_liars:
        return True
    owner = point_id.partition(".")[0]
    return companies.nodes.get(owner) == companies.nodes.get(search.node or "")


def _has_room(run: WholeRun, search: Operation, listed: Collection[str]) -> bool:
    """Whether a search's page could have listed a further point that is promised."""
    limit: int = search.asked["limit"]
    promised = sum(_is_promised(run, search, point_id) for point_id in listed)
    return len(listed) < limit or promised < math.ceil(_COMPANY_SHARE * (limit - 1))


def _describes(event: Event) -> bool:
    return "spec" in event.data


def _last_lat(events: list[Event]) -> float | None:
    return events[-1].data["spec"]["location"]["lat"] if events else None


def _is_in(search: Operation, event: Event) -> bool:
    """Whether a point, as ``event`` describes it, belongs in the search's result."""
    spec = event.data["spec"]
    lat, lon, radius_m = search.asked["circle"]
    place = spec["location"]
    if place["lat"] is None or spec.get("retired_ms") is not None:
        return False
    north = math.radians(lat)
    south = math.radians(place["lat"])
    east = math.radians(lon - place["lon"])
    cosine = math.sin(north) * math.sin(south) + math.cos(north) * math.cos(south) * math.cos(east)
    return bool(_METRES_PER_RADIAN * math.acos(min(1.0, cosine)) < _EDGE * radius_m)
