"""The time that listed crowds ask for, and the check that the points' terms have room for the crowds."""

from collections.abc import Iterator
from math import ceil

from nodes.util.documents import DocumentError, Problem
from nodes.util.documents.problems import suggestion
from sim.city.city import City, CityPoint
from sim.city.site_power.power_setup import Locate
from sim.scenario.crowds import Crowd
from sim.scenario.limits.of_sites import is_named
from sim.scenario.schema import Scenario
from sim.util.wording import count, duration

_USUAL_WINDOW_MS = 60_000
_HORIZON_SHARE = 0.9
"""Part of a point's horizon that crowds use. The rest allows for a node whose clock is behind."""
_RESPONSE_MS = 60_000
"""Civil time that a crowd has for its responses, before the first of its windows can no longer be cancelled."""
_FREE = b"\0"
_WANTED = b"\1"
_DOUBTFUL = b"\2"
"""State of a slot that a driver may still hold, because a response was lost or a cancellation failed."""


def window_ms(point: CityPoint, wanted_ms: int = _USUAL_WINDOW_MS) -> int:
    """Return the length of a crowd's windows, as near to ``wanted_ms`` as the point's terms allow."""
    return max(point.term_ms("min_window_s"), min(point.term_ms("max_window_s"), wanted_ms))


class FreeTime:
    """Hands out the points' time to crowds, in slots of one window's length that count from the scenario's start.

    A crowd gets the latest free slots within the horizon, because vehicles and other clients book the near future.
    """

    def __init__(self) -> None:
        self._states: dict[str, bytearray] = {}
        """The state of each slot, for the points that have a slot in use."""

    def take(self, point: CityPoint, crowd: Crowd, due_s: float) -> slice | None:
        """Return consecutive slots that no unfinished crowd wants, or None if the horizon has no room."""
        allowed = _allowed_slots(point, crowd, due_s)
        needed = _slots_needed(crowd)
        states = self._states.setdefault(point.id, bytearray())
        states += _FREE * (allowed.stop - len(states))
        first = states.rfind(_FREE * needed, allowed.start, allowed.stop)
        if first < 0:  # after a long outage, coming on time matters more than being sure that the time is free
            first = states.replace(_DOUBTFUL, _FREE).rfind(_FREE * needed, allowed.start, allowed.stop)
        if first < 0:
            return None
        slots = slice(first, first + needed)
        states[slots] = _WANTED * needed
        return slots

    def give_back(self, point: CityPoint, slots: slice, *, are_free: bool) -> None:
        """Take back the slots of a crowd that has finished."""
        states = self._states[point.id]
        states[slots] = (_FREE if are_free else _DOUBTFUL) * (slots.stop - slots.start)
        if _WANTED not in states and _DOUBTFUL not in states:
            del self._states[point.id]


def _slots_needed(crowd: Crowd) -> int:
    return {"same": 1, "overlapping": 2, "separate": crowd.drivers}[crowd.windows]


def _allowed_slots(point: CityPoint, crowd: Crowd, due_s: float) -> range:
    """Return the slots that the point's terms let a crowd reserve, and cancel afterwards."""
    earliest_ms = (due_s + crowd.within_s) * 1000 + _RESPONSE_MS + point.term_ms("cancel_until_s")
    latest_ms = due_s * 1000 + _HORIZON_SHARE * point.term_ms("horizon_s")
    return range(ceil(earliest_ms / window_ms(point)), ceil(latest_ms / window_ms(point)))


def check_crowds_and_limits(scenario: Scenario, city: City, locate: Locate) -> None:
    """Raise ``DocumentError`` if a crowd or a limit names an unknown point, or a point's terms can't carry a crowd."""
    if problems := [*_problems(scenario, city, locate), *_problems_of_limits(scenario, city, locate)]:
        raise DocumentError(problems)


def _no_such_point(written: str, ids: list[str]) -> str:
    return f"there is no point {written!r}" + (suggestion(written, ids) or f"; the ids look like {min(ids)}")


def _problems_of_limits(scenario: Scenario, city: City, locate: Locate) -> Iterator[Problem]:
    """Yield a problem for each limit on an unknown point. Such a point has no errors, so the limit might always hold."""
    ids = [point.id for point in (*city.points, *city.station_points)]
    for number, limit in enumerate(scenario.slo):
        named = {value for figure in limit.comparison.figures for tag, value in figure.tags if tag == "point"}
        for written in sorted(named):
            if not any(is_named(identifier, written, ()) for identifier in ids):
                yield locate(("slo", number), _no_such_point(written, ids))


def _problems(scenario: Scenario, city: City, locate: Locate) -> Iterator[Problem]:
    for number, crowd in enumerate(scenario.fleet.crowds):
        path = ("fleet", "crowds", number)
        named = None if crowd.point is None else city.point_named(crowd.point)
        if not city.points:
            yield locate(path, "the network has no point for crowds; set network.points_per_node")
        elif crowd.point is not None and named is None:
            yield locate((*path, "point"), _no_such_point(crowd.point, list(city.by_id)))
        else:
            points = city.points if named is None else [named]
            at_once = crowd.count_within(crowd.within_s, scenario.time.duration_s)
            reasons = (_why_not_carried(point, crowd, at_once) for point in points)
            if reason := next(filter(None, reasons), None):
                yield locate(path, reason)


def _why_not_carried(point: CityPoint, crowd: Crowd, at_once: int) -> str | None:
    """Return why a point's terms have no room for ``at_once`` of these crowds, or None if they have."""
    length_ms = window_ms(point)
    length = duration(length_ms / 1000)
    needed = _slots_needed(crowd) * at_once
    room = len(_allowed_slots(point, crowd, crowd.at_s))
    if needed > room:
        return (
            f"the crowd needs {count(needed, 'free window')} of {length}, but the terms of {point.id} leave room for "
            f"{room:,}; raise horizon_s, or lower min_window_s or cancel_until_s"
        )
    if crowd.windows == "overlapping" and crowd.drivers > length_ms:
        return f"{crowd.drivers:,} different windows of {length} can't share a moment; raise max_window_s of {point.id}"
    if 0 < point.term_ms("max_reserved_s") < length_ms:
        return f"the crowd asks for windows of {length}, which max_reserved_s of {point.id} doesn't allow"
    return None
