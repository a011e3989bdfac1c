"""Replay of recorded charging sessions: each becomes a vehicle."""

import os
from collections.abc import Container
from dataclasses import replace
from datetime import datetime, timedelta
from functools import lru_cache
from hashlib import sha256
from math import ceil, inf
from pathlib import Path

from nodes.domain.amounts import NO_CURRENCY
from nodes.domain.frozen import replaced
from nodes.domain.ids import slug_from
from nodes.domain.point import Terms
from nodes.util.documents import DocumentError
from nodes.util.documents.tables import read_content
from nodes.util.names import named
from sim.city.city import City
from sim.city.generated_points import CitySite
from sim.city.recordings.session_file import RecordedSession, read_session_file
from sim.fleet.plan import Plan
from sim.scenario.schema import Network, Replay, Time

__all__ = ["RecordedSession", "check_replay", "network_for", "read_sessions", "replay_plans", "stations_of"]

_slug_from = lru_cache(maxsize=4_096)(slug_from)
"""Cached ``slug_from``, because many sessions have the same station."""
_HEADROOM = 1.25
"""Factor on a session's mean power, so that the vehicle finishes charging before it leaves."""


def read_sessions(replay: Replay, warnings: list[str] | None = None) -> list[RecordedSession]:
    """Return the sessions that arrive in ``[from, to)``, by arrival. Raises ``DocumentError`` with line and column.

    Adds to ``warnings`` what is probably a mistake in the file.
    """
    if not os.path.isfile(replay.path):  # noqa: PTH113 - unlike Path.is_file it raises nothing
        return _read_sessions(replay, warnings)
    key = replay.model_dump_json(), sha256(read_content(replay.path)).digest()
    if key not in _last_read:
        found: list[str] = []
        sessions = _read_sessions(replay, found)
        _last_read.clear()
        _last_read[key] = sessions, found
    sessions, found = _last_read[key]
    if warnings is not None:
        warnings += found
    return list(sessions)


_last_read: dict[tuple[str, bytes], tuple[list[RecordedSession], list[str]]] = {}
"""Cache of the last file's sessions and warnings, keyed by the replay's settings and the file's content.

All replications of a sweep read the same file.
"""


def _read_sessions(replay: Replay, warnings: list[str] | None) -> list[RecordedSession]:
    """Read and check the replay's file, without the cache. Return the sessions by arrival. Raises ``DocumentError``."""
    file = read_session_file(replay)
    path = Path(replay.path)
    if file.problems and replay.invalid_rows == "reject":
        first, *others = file.problems
        advice = f"{first.message}; fleet.replay.invalid_rows: skip leaves out such rows, here {file.invalid}"
        raise DocumentError([replace(first, message=advice), *others])
    if not file.sessions and file.problems and not file.outside:
        raise DocumentError(file.problems)
    if not file.sessions:
        raise _error(path, 1, "arrival", "no session arrives between fleet.replay.from and to")
    if warnings is not None:
        warnings += (f"{replay.path}: {warning}" for warning in file.warnings)
        if file.invalid:
            first = file.problems[0]
            lines = named((f"line {problem.line}" for problem in file.problems), file.invalid)
            rows = f"{file.invalid:,} of {file.invalid + len(file.sessions):,} rows can't be replayed and are left out"
            warnings.append(f"{replay.path}: {rows} ({lines}); the first: {first.path}: {first.message}")
    _check_slugs(path, file.sessions)
    sessions = sorted(file.sessions, key=lambda row: (row.arrival.timestamp(), row.station))
    return sessions if replay.format == "acn" else _with_connectors(sessions)


_USUAL_POWERS_W = (22_000, 50_000, 150_000, 400_000, 1_000_000)
"""Usual power ratings of chargers. The last rating is the most that a session may have."""
_LONGEST_WINDOW_S = 30 * 86_400
"""Longest window that a point's terms allow."""


def _with_connectors(sessions: list[RecordedSession]) -> list[RecordedSession]:
    """Assign separate connectors to sessions that overlap at one station, where the file doesn't tell them apart.

    The first connector has no number.
    """
    free_at: dict[str, list[datetime]] = {}
    """The time at which each connector is free again, by point name."""
    names = {slug_from(name) for name in stations_of(sessions)}
    numbered = []
    for session in sessions:
        connectors = free_at.setdefault(point_name(session), [])
        number = next((at for at, free in enumerate(connectors) if free <= session.arrival), len(connectors))
        connectors[number : number + 1] = [session.departure]  # replaces the time, or appends a new connector
        other = replace(session, connector=f"{session.connector} {number + 1}".strip()) if number else session
        if number and slug_from(point_name(other)) in names:
            other = replace(other, connector=f"{other.connector}b")  # the file has "Yard 2" beside "Yard"
        numbered.append(other)
    return numbered


def point_name(session: RecordedSession) -> str:
    """Return the name of the point that a session was at: the station's, with the connector if the file has it."""
    return f"{session.station} {session.connector}".strip()


def network_for(sessions: list[RecordedSession], replay: Replay, network: Network) -> Network:
    """Return the network with points that can repeat the sessions: their power and terms, where the scenario sets none.

    Points get no price but the scenario's.
    """
    if replay.site is not None:  # its chargers are as the scenario describes them
        return network
    network = _without_default_prices(network)
    if replay.format == "acn":  # existing scenarios with this format rely on their own powers and terms
        return network
    stays_s = [(session.departure - session.arrival).total_seconds() for session in sessions]
    changes: dict[str, object] = {}
    if not all("max_power_w" in kind.model_fields_set for kind in network.kinds):
        both = zip(sessions, stays_s, strict=True)
        most_w = max(session.energy_wh * 3_600 / (session.charging_s or stay_s) for session, stay_s in both)
        power = {
            "max_power_w": next((power_w for power_w in _USUAL_POWERS_W if power_w >= most_w), _USUAL_POWERS_W[-1])
        }
        changes["kinds"] = [
            kind if "max_power_w" in kind.model_fields_set else kind.model_copy(update=power) for kind in network.kinds
        ]
    usual = Terms()
    windows = {
        "min_window_s": min(usual.min_window_s, max(1, int(min(stays_s)))),
        "max_window_s": min(_LONGEST_WINDOW_S, max(usual.max_window_s, ceil(max(stays_s)))),
    }
    given = network.terms.model_dump(exclude_none=True)
    changes["terms"] = network.terms.model_copy(update=windows | given)
    return network.model_copy(update=changes)


def _without_default_prices(network: Network) -> Network:
    """Return the network with the price 0 for kinds that have none; if none has one, without a currency too."""
    is_priced = ["price_per_kwh_minor" in kind.model_fields_set for kind in network.kinds]
    has_tariff = any(network.tariff_at(("kinds",), kind) is not None for kind in network.kinds)
    kinds = [
        kind if has_price else kind.model_copy(update={"price_per_kwh_minor": 0})
        for kind, has_price in zip(network.kinds, is_priced, strict=True)
    ]
    currency = network.currency if has_tariff or any(is_priced) else NO_CURRENCY
    return network.model_copy(update={"kinds": kinds, "currency": currency})


def idle_warnings(sessions: list[RecordedSession], replay: Replay) -> list[str]:
    """Return a warning if sessions have no end of charging, so that a tariff bills their whole stay as charging."""
    if not (unknown := sum(session.charging_s is None for session in sessions)):
        return []
    key = "columns.done_charging or columns.charging_duration" if replay.uses_done_charging else "uses_done_charging"
    return [
        (
            f"{replay.path}: {unknown:,} of {len(sessions):,} sessions have no time of done charging, so their whole "
            f"stay is billed as charging, without an idle fee; see fleet.replay.{key}"
        )
    ]


def check_replay(sessions: list[RecordedSession], replay: Replay, time: Time, city: City) -> None:
    """Raise ``DocumentError`` for sessions outside of the scenario's time, or at stations without a point."""
    path = Path(replay.path)
    first = sessions[0].arrival
    last = sessions[-1].arrival
    end = time.start + timedelta(seconds=time.duration_s)
    if first < time.start or last >= end:
        found = f"sessions arrive from {first} to {last}, the scenario plays from {time.start} to {end}"
        raise _error(path, 1, "arrival", f"{found}; change time.start, time.duration_s, fleet.replay.from or to")
    slugs = {point.id.partition(".")[2] for point in city.points}
    for session in sessions if replay.site is None else ():
        if _slug_of(session, slugs) not in slugs:
            name = slug_from(session.station)
            raise _error(path, 1, "station", f"no points file has a point {name} for {session.station!r}")


def _slug_of(session: RecordedSession, slugs: Container[str]) -> str:
    """Return the id of a session's point, without the node: the connector's slug, or else the whole station's."""
    slug = _slug_from(point_name(session))
    return slug if slug in slugs else _slug_from(session.station)


def replay_plans(sessions: list[RecordedSession], replay: Replay, city: City, start: datetime) -> list[Plan]:
    """Return one plan per session, by time. A vehicle reserves ``reserve_ahead_s`` before it arrives, unless
    it comes to a site.
    """
    points = {point.id.partition(".")[2]: point for point in city.points}
    site = next((site for site in city.sites if site.name == replay.site), None)
    strongest = site and max((city.by_id[point] for point in site.points), key=lambda point: point.max_power_w)
    plans: list[Plan] = []
    for vehicle, row in enumerate(sessions):
        point = strongest or points[_slug_of(row, points)]
        arrival_s = (row.arrival - start).total_seconds()
        stay_s = (row.departure - row.arrival).total_seconds()
        decides_s = max(0.0, arrival_s - replay.reserve_ahead_s)
        power_w = max(1_000.0, _HEADROOM * row.energy_wh / stay_s * 3600)
        is_done_early = row.charging_s is not None and row.charging_s < stay_s and row.energy_wh >= 1
        if row.charging_s is not None and is_done_early:
            power_w = row.energy_wh / row.charging_s * 3600
        plans.append(
            Plan(
                vehicle=vehicle,
                class_name="replayed",
                arrival_s=decides_s,
                home=vehicle % len(city.node_ids),
                place=point.place,
                lead_s=arrival_s - decides_s,
                stay_s=stay_s,
                patience_s=0.0,
                attempts_max=1,
                walks_up=False,
                shows_up=True,
                cancels=False,
                insists=True,
                lateness_s=0.0,
                overstay_s=0.0,
                capacity_wh=max(1.0, row.energy_wh),
                power_w=min(point.max_power_w, power_w),
                soc=0.0,
                taper_from=1.0,
                wanted_wh=row.energy_wh,
                station=point.id,
                leaves_when_full=False,
                tells_idle=is_done_early,
            )
        )
    return plans if site is None else [_at_site(plan, site, replay, city) for plan in plans]


def _at_site(plan: Plan, site: CitySite, replay: Replay, city: City) -> Plan:
    """Return the plan of a recorded session whose vehicle takes any charger of a site, with all its power, or waits for one."""
    assert plan.station is not None
    return replaced(
        plan,
        arrival_s=plan.wished_s,
        leaves_s=plan.wished_s + plan.stay_s,
        lead_s=0.0,
        home=city.node_ids.index(site.node_id),
        site=site,
        place=site.place,
        station=None,
        power_w=city.by_id[plan.station].max_power_w,
        walks_up=True,
        queues=True,
        patience_s=min(plan.longest_wait_s, inf if replay.patience_s is None else replay.patience_s),
        leaves_when_full=replay.leaves_when_full,
        tells_idle=True,
    )


def stations_of(sessions: list[RecordedSession]) -> list[str]:
    """Return the names of the points that sessions were at, sorted."""
    return sorted({point_name(session) for session in sessions})


def _check_slugs(path: Path, sessions: list[RecordedSession]) -> None:
    """Raise ``DocumentError`` if two stations would get the same slug."""
    names: dict[str, str] = {}
    for station in stations_of(sessions):
        other = names.setdefault(slug_from(station), station)
        if other != station:
            raise _error(path, 1, "station", f"{other!r} and {station!r} would both be called {slug_from(station)}")


def _error(path: Path, line: int, field: str, message: str) -> DocumentError:
    return DocumentError.of(str(path), line, 1, (field,) if field else (), message)
