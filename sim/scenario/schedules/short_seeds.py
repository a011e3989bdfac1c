"""The settings of a short seed, which packs aimed faults and rare situations into a few simulated minutes.

``sim.scenario.schedules.swarm`` draws its rates for runs of an hour or more, so a run of minutes would have hardly any fault. For a scenario
with ``random_faults.aimed``, this module draws first, and the swarm draws what is left:

==============  ======================================================================================================
aimed faults    a few of the kinds and a few of the moments, so that each combination gets several tries
other faults    each kind in a sixth of the seeds, 1 to 4 times, for about 0.5, 4 or 20 s
disk            a profile, with a factor by which a slow disk lets deadlines pass during a commit
limits          also those of ``TINY_IN_SHORT_SEEDS``. Half of the seeds count as a large network, with cells and a directory
strategy        ``row_lock`` and ``optimistic`` in a tenth of the seeds each
API             in a twentieth of the seeds requests pass through the HTTP API
drivers         in half of the seeds windows lie on a grid, and in half some walk-ins try points that look taken
busy stops      in a sixth of the seeds crowds meet slow, small commits, and half of the aimed faults are graceful stops
long crash      in an eighth of the seeds nodes are off for over five minutes after most drivers have booked, without other faults
other clients   crowds, late repeats, a hoarder, the operator, the misbehaving client and readers, several times a minute or not at all
==============  ======================================================================================================
"""

from random import Random
from typing import get_args

from sim.engine.randomness import Randomness
from sim.records.history import Json
from sim.scenario.faults import Moment, traits_of
from sim.scenario.random_faults import RandomFaults
from sim.scenario.schedules.drawn_limits import TINY, TINY_IN_SHORT_SEEDS, draw_limits
from sim.scenario.schema import Scenario

_AIMED_KINDS = {
    "crash": 0.8,
    "pause": 0.3,
    "partition": 0.4,
    "one_way": 0.2,
    "broker_crash": 0.2,
    "disk_slow": 0.4,
    "disk_full": 0.15,
    "clock_jump": 0.1,
    "takeover": 0.1,
    "store_lock": 0.15,
    "stop": 0.15,
}
"""The share of seeds that aim each kind of fault."""
_MOMENT_SHARE = 0.4
_KIND_SHARE = 1 / 6
_TIMES_PER_SEED = (1, 4)
_FOR_S = (0.5, 4, 20)
_LARGE_NETWORK_SHARE = 0.5
_THROUGH_API_SHARE = 0.05
_STRATEGIES = (*["mailbox"] * 8, "row_lock", "optimistic")
_DISKS: tuple[tuple[Json, Json, float], ...] = (
    ({"uniform": [0.3, 3]}, {"uniform": [0.02, 0.3]}, 2_500),
    ({"uniform": [2, 20]}, {"uniform": [0.5, 20]}, 300),
    ({"uniform": [20, 200]}, {"uniform": [0.02, 0.3]}, 30),
    ({"uniform": [2, 20]}, {"exponential": 100, "at_most": 500}, 50),
    ({"exponential": 400, "at_most": 2_000}, {"uniform": [0.5, 20]}, 5),
)
"""Profiles of a disk: the duration of a commit, the duration of a read, and the factor of a slow phase."""
_BUSY_STOPS_SHARE = 1 / 6
_BUSY_STOPS_DISK: tuple[Json, Json, float] = ({"uniform": [100, 400]}, {"uniform": [0.5, 20]}, 15)
"""A disk that is slow enough for requests to queue, and fast enough for the queue to empty before the requests' deadlines."""
_BUSY_STOPS_CROWDS_PER_HOUR = 360.0
_CLIENTS_PER_HOUR = {
    "crowds_per_hour": (0.0, 60.0, 180.0),
    "late_repeats_per_hour": (0.0, 600.0, 1_200.0),
    "operator_acts_per_hour": (0.0, 0.0, 120.0),
    "retirements_per_hour": (0.0, 0.0, 0.0, 30.0),
    "relocations_per_hour": (0.0, 0.0, 0.0, 60.0),
    "hoarding_per_hour": (0.0, 0.0, 600.0),
    "nuisance_per_hour": (0.0, 120.0, 360.0),
    "point_reads_per_hour": (0.0, 600.0),
    "view_reads_per_hour": (300.0, 600.0),
}
_HABITS = {"window_grid_s": (0, 0, 15, 30), "blind_walk_in_share": (0.0, 0.5)}
_LONG_CRASH_S = 330
"""Long enough that a node holds its bookings afterwards."""
_SETTLE_S = 45
"""Time without requests in which views must agree: twice as long as two rounds of anti-entropy."""


def with_short_seed_settings(data: Json, randomness: Randomness) -> Json:
    """Return a scenario, as plain data, with the drawn settings of a short seed where the scenario gives none."""

    def rng(name: str) -> Random:
        return randomness.stream("short_seed", name)

    has_busy_stops = rng("busy_stops").random() < _BUSY_STOPS_SHARE
    fsync_ms, read_ms, slow_factor = _BUSY_STOPS_DISK if has_busy_stops else rng("disk").choice(_DISKS)
    given = data.get("virtual") or {}
    limits = draw_limits(randomness, {**TINY, **TINY_IN_SHORT_SEEDS})
    if "answer_retention_s" in limits:  # a response in memory would hide what the store has kept
        limits["answers_recent"] = 1
    if rng("large_network").random() < _LARGE_NETWORK_SHARE:
        limits["small_network_nodes"] = 2
    virtual: Json = {name: rng(name).choice(rates) for name, rates in (_CLIENTS_PER_HOUR | _HABITS).items()}
    virtual["through_api"] = rng("through_api").random() < _THROUGH_API_SHARE
    aimed = _aimed_rate(rng("aimed"), slow_factor)
    if has_busy_stops:
        limits["segment_records"] = 1
        virtual["crowds_per_hour"] = _BUSY_STOPS_CROWDS_PER_HOUR
        aimed["kinds"] += ["stop"] * len(aimed["kinds"])
        aimed["moments"].append("backlog")
    virtual |= {
        "fsync_ms": fsync_ms,
        "read_ms": read_ms,
        "settle_s": _SETTLE_S,
        **given,
        "limits": limits | given.get("limits", {}),
    }
    rates = _other_rates(randomness, data["time"]["duration_s"]) | data["random_faults"]
    rates["aimed"] = aimed | rates["aimed"]
    rates["move"] = {"per_hour": 0} | rates.get("move", {})
    network = {"strategy": rng("strategy").choice(_STRATEGIES), **(data.get("network") or {})}
    return data | {"network": network, "virtual": virtual, "random_faults": rates}


def with_long_crash(data: Json, scenario: Scenario, rng: Random) -> Json:
    """Return a scenario in which nodes are off for minutes between two halves of the load.

    Further drivers book for the time after the crash, and further drivers walk in.
    """
    half_s = scenario.time.duration_s / 2
    node_ids = scenario.network.node_ids
    crashed = rng.sample(node_ids, rng.randint(1, len(node_ids)))
    fleet = data.get("fleet") or {}
    classes = fleet.get("classes") or [{}]
    further = classes[0] | {"share": sum(kind.share for kind in scenario.fleet.classes)}
    lead_s = {"uniform": [_LONG_CRASH_S, _LONG_CRASH_S + 2 * half_s]}
    early = further | {"name": "early-booker", "walk_up_share": 0, "lead_s": lead_s}
    walking = further | {"name": "passer-by", "walk_up_share": 1}
    weights = {0: 2, half_s: 0, half_s + _LONG_CRASH_S: 1}
    changed = {
        "vehicles": 3 * (scenario.fleet.vehicles or 0),
        "classes": [*classes, early, walking],
        "arrivals": [{"from_s": from_s, "weight": weight} for from_s, weight in weights.items()],
    }
    return data | {
        "time": data["time"] | {"duration_s": scenario.time.duration_s + _LONG_CRASH_S},
        "fleet": fleet | changed,
        "faults": [{"at_s": half_s, "kind": "crash", "for_s": _LONG_CRASH_S, "node": node} for node in crashed],
    }


def _aimed_rate(rng: Random, slow_factor: float) -> Json:
    """Draw the kinds, the moments and the duration of a seed's aimed faults."""
    kinds = [kind for kind, share in _AIMED_KINDS.items() if rng.random() < share]
    moments = [moment for moment in get_args(Moment) if rng.random() < _MOMENT_SHARE]
    if "disk_slow" in kinds:  # only a disk that is slow before a commit begins lets a deadline pass during the commit
        moments.append("change")
    return {
        "kinds": kinds or ["crash"],
        "moments": moments or ["answer"],
        "for_s": {"lognormal": [rng.choice(_FOR_S), 1]},
        "factor": slow_factor,
    }


def _other_rates(randomness: Randomness, duration_s: float) -> Json:
    """Draw the rates of the faults that come at random times."""
    rates: Json = {}
    for kind in RandomFaults.model_fields:
        rng = randomness.stream("short_seed", f"fault.{kind}")
        if kind != "aimed" and not traits_of(kind).needs_standbys and rng.random() < _KIND_SHARE:
            per_hour = rng.uniform(*_TIMES_PER_SEED) * 3_600 / duration_s
            rates[kind] = {"per_hour": round(per_hour, 2), "for_s": {"lognormal": [rng.choice(_FOR_S), 1]}}
    return rates
