"""Simplifications of a scenario, as plain data: fewer vehicles, faults and settings, and a shorter time."""

from collections.abc import Sequence

from sim.fleet.fleet import Fleet
from sim.records.history import Json
from sim.scenario.fleet import LOAD_KEYS
from sim.scenario.load import scenario_from_data

_BASELINE: Json = {
    "latency_ms": 2,
    "links": [],
    "fsync_ms": 1,
    "read_ms": 0.1,
    "boot_s": 1,
    "clock_skew_ms": 0,
    "shuffle": False,
    "through_api": False,
    "crash_at_commit_share": 0.0,
    "archive_fault_share": 0.0,
    "repeat_share": 0.0,
    "late_repeats_per_hour": 0.0,
    "crowds_per_hour": 0.0,
    "operator_acts_per_hour": 0.0,
    "retirements_per_hour": 0.0,
    "meter_values_per_hour": 0.0,
    "grid_limits_per_hour": 0.0,
    "billing_acts_per_hour": 0.0,
    "agreement_ends_per_hour": 0.0,
    "nuisance_per_hour": 0.0,
    "view_reads_per_hour": 0.0,
    "point_reads_per_hour": 0.0,
}
"""The simplest virtual world: constant latencies, and nothing provoked."""
_COLLECTIONS = ("limits", "buggify")
"""Settings whose members are left out one by one."""
_STATION_FAULTS = (
    "breaks_per_hour",
    "offline_per_hour",
    "restarts_per_hour",
    "failures_per_hour",
    "clock_skew_s",
    "idle_share",
)
"""Settings of ``network.stations`` that are 0 in the simplest world."""
_PROVOKING = ("crash_at_commit_share", "repeat_share", "crowds_per_hour", "nuisance_per_hour", "point_reads_per_hour")
"""Settings that provoke rare events: a share of commits or requests, or a rate."""
_RAISED_RATES = (0.1, 0.4)
"""Values to which the provoking settings are raised for a run with few vehicles."""
_RUSH_S = 1.0
"""Length of the rush at the new end, in seconds, during which all later vehicles arrive."""


def faults_of(data: Json) -> list[Json]:
    """Return the scheduled faults."""
    return list(data.get("faults") or [])


def with_faults(data: Json, faults: Sequence[Json]) -> Json:
    """Return the scenario with these faults, and no random faults."""
    return {name: value for name, value in data.items() if name != "random_faults"} | {"faults": list(faults)}


def vehicles_of(data: Json) -> list[int]:
    """Return the numbers of the vehicles that take part. The visits of users have none in advance, and all stay."""
    fleet = data.get("fleet") or {}
    only = fleet.get("only")
    if only is not None:
        return list(only)
    if not _has_sites(data) and not any(fleet.get(key) for key in LOAD_KEYS if key != "vehicles"):
        return list(range(fleet.get("vehicles", 100)))
    return list(range(Fleet(scenario_from_data(data, "scenario").scenario).size))


def _has_sites(data: Json) -> bool:
    return bool((data.get("network") or {}).get("sites"))


def can_end_earlier(data: Json) -> bool:
    """Whether ``with_end`` keeps the arrivals before the new end.

    Arrivals of sites and recordings have their own times.
    """
    fleet = data.get("fleet") or {}
    return fleet.get("replay") is None and not isinstance(fleet.get("arrivals"), dict) and not _has_sites(data)


def with_vehicles(data: Json, vehicles: Sequence[int]) -> Json:
    """Return the scenario with these vehicles only. The vehicles' plans don't change."""
    return data | {"fleet": {**(data.get("fleet") or {}), "only": list(vehicles)}}


def settings_of(data: Json) -> list[str]:
    """Return the settings that differ from the simplest virtual world: ``shuffle``, ``limits.keys_known``, …"""
    virtual = data.get("virtual") or {}
    plain = [name for name, value in _BASELINE.items() if virtual.get(name) != value]
    members = [f"{listed}.{member}" for listed in _COLLECTIONS for member in virtual.get(listed) or ()]
    stations = _stations_of(data)
    quirks = [f"quirks.{name}" for name in stations.get("quirks") or ()]
    return [*plain, *members, *(f"stations.{name}" for name in _STATION_FAULTS if stations.get(name)), *quirks]


def _stations_of(data: Json) -> Json:
    found: Json = (data.get("network") or {}).get("stations") or {}
    return found


def with_settings(data: Json, settings: Sequence[str]) -> Json:
    """Return the scenario with these settings unchanged, and all others as in the simplest world."""
    before = data.get("virtual") or {}
    virtual = {name: value for name, value in before.items() if name not in _BASELINE and name not in _COLLECTIONS}
    for name, value in _BASELINE.items():
        if name not in settings:
            virtual[name] = value
        elif name in before:
            virtual[name] = before[name]
    limits = {name: value for name, value in (before.get("limits") or {}).items() if f"limits.{name}" in settings}
    buggify = [place for place in before.get("buggify") or [] if f"buggify.{place}" in settings]
    simpler = data | {"virtual": virtual | {"limits": limits, "buggify": buggify}}
    if stations := _stations_of(data):
        unused = {name: 0 for name in _STATION_FAULTS if stations.get(name) and f"stations.{name}" not in settings}
        kept = stations | unused
        if stations.get("quirks"):
            kept["quirks"] = [name for name in stations["quirks"] if f"quirks.{name}" in settings]
        simpler["network"] = data["network"] | {"stations": kept}
    return simpler


def provoked_more(data: Json) -> list[Json]:
    """Return variants of the scenario with raised shares and rates of provoked events.

    A small share of the requests of a few vehicles is often none at all, so that a failure among many vehicles would
    not appear among a few.
    """
    virtual = data.get("virtual") or {}
    provoking = [name for name in _PROVOKING if virtual.get(name)]
    return [
        data | {"virtual": virtual | {name: max(share, virtual[name]) for name in provoking}}
        for share in _RAISED_RATES
        if any(virtual[name] < share for name in provoking)
    ]


def coarse_candidates(data: Json) -> list[Json]:
    """Return scenarios in which much is left out at once, the cheapest first. Often such a scenario still fails."""
    provoking = [name for name in (*_PROVOKING, "shuffle") if name in settings_of(data)]
    settings: list[list[str]] = [[], provoking] if provoking else [[]]
    removals = [with_settings(with_faults(data, faults), kept) for faults in ([], faults_of(data)) for kept in settings]
    return removals + [raised for removal in removals for raised in provoked_more(removal)]


def with_end(data: Json, end_s: float) -> Json:
    """Return the scenario with arrivals and faults up to ``end_s`` only. Earlier arrivals keep their times.

    A vehicle's arrival is drawn as a share of the total weight of all arrivals. To keep the total, a short step at the
    end gets the weight of all later arrivals.
    """
    time = data["time"]
    fleet = data.get("fleet") or {}
    before_s = time["duration_s"]
    steps = fleet.get("arrivals") or [{"from_s": 0, "weight": 1}]
    bounds = [step["from_s"] for step in steps[1:]] + [before_s]
    later = sum(
        step["weight"] * max(0.0, min(until_s, before_s) - max(step["from_s"], end_s))
        for step, until_s in zip(steps, bounds, strict=True)
    )
    kept = [step for step in steps if step["from_s"] < end_s]
    arrivals = [*kept, {"from_s": end_s, "weight": later / _RUSH_S}]
    faults = [
        fault | {"for_s": min(fault.get("for_s", 60), end_s + _RUSH_S - fault["at_s"])}
        for fault in faults_of(data)
        if fault["at_s"] < end_s
    ]
    return with_faults(data, faults) | {
        "time": {**time, "duration_s": end_s + _RUSH_S},
        "fleet": {**fleet, "arrivals": arrivals, **_crowds_until(fleet, end_s)},
    }


def _crowds_until(fleet: Json, end_s: float) -> Json:
    """Return the fleet's keys that leave out the listed crowds from ``end_s`` on."""
    if not fleet.get("crowds"):
        return {}
    early = [crowd for crowd in fleet["crowds"] if crowd.get("at_s", 0) + crowd.get("within_s", 0) < end_s]
    cut = [crowd | {"until_s": min(crowd["until_s"], end_s)} if crowd.get("until_s") else crowd for crowd in early]
    return {"crowds": cut or [{"drivers": 1}]}  # without any crowd, the default of fleet.vehicles would change


def with_drain(data: Json, drain_s: float) -> Json:
    """Return the scenario with ``time.drain_s`` replaced."""
    return data | {"time": {**data["time"], "drain_s": drain_s}}


def size_of(data: Json) -> dict[str, float]:
    """Return the size of a scenario: vehicles, faults, settings, seconds."""
    return {
        "vehicles": len(vehicles_of(data)),
        "faults": len(faults_of(data)),
        "settings": len(settings_of(data)),
        "seconds": data["time"]["duration_s"] + data["time"].get("drain_s", 3_600),
    }
