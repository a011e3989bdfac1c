"""Swarm testing: the scenario of one seed of an exploration, with the faults and the settings of the simulated world.

Swarm testing (Groce, Zhang, Eide, Chen and Regehr, 2012) leaves most features out of each test, different features each time.
This finds more bugs than tests with all features, because features mask one another: a network that loses every message
never shows what a torn write does. A seed draws these settings:

==================  ==================================================================================================
faults              each kind occurs in a third of the seeds, 1 to 20 times an hour (log-uniform), for about 1, 10 or
                    60 s. Nodes move to another machine 3 to 30 times an hour. One seed in 20 has no faults: then even a
                    refusal without reason is a violation. Takeovers and failovers occur only at the scenario's own rates
final crashes       in 15 % of the seeds the broker and then a node crash in the last minute of the safety phase, so that
                    the node's view can only be rebuilt from what the owners publish afterwards
lost broker         in a fifth of the seeds one node can't reach the broker for 5 to 15 minutes
single fault        in a fifth of the seeds one fault lasts five minutes, without other faults, so that the audit can check
                    P7's time limits: a node is down, the broker is lost, or nodes are cut apart
old backup          in 4 % of the seeds a node restarts from a backup that is 15 to 30 minutes old, without other faults.
                    In half of these seeds the node has lost its database or its folder instead.
                    A booking right after the backup makes the backup lack a change that the peers have confirmed.
                    With companies, only a node whose company has a second node, which stops the outdated node
network, disk       one of a few profiles each, from a rack to another continent, from NVMe to a disk with long pauses
clocks              correct in half of the seeds, else wrong by tens of milliseconds or by seconds
limits              each limit in ``TINY`` is tiny in a quarter of the seeds, so that full queues, batches of one record
                    and expired idempotency keys are common
buggify             each fault point in the nodes' code is active in a quarter of the seeds, as in FoundationDB
crashes at commits  at up to 2 % of the commits (some 20 in a run of a thousand), and at up to 10 % of the responses that a
                    node sends during a commit
repeated requests   up to 30 % of the requests are delivered twice
crowds              in half of the seeds, up to 15 an hour: 3, 6 or 10 drivers want the same point at once
operator            in half of the seeds, 20 or 60 changes an hour: prices, and points out of service for a while
misbehaving client  in half of the seeds, up to 16 visits an hour (``sim.fleet.background.misbehaving_client``)
readers             in half of the seeds, 60 or 240 reads an hour of a point that is being changed
stations            if there are any, their connections break up to 6 times an hour; in half of the seeds they are offline, and
                    in half they restart, up to once an hour; in a third connectors fail, and in half the stations'
                    clocks are wrong by seconds or hours
quirks              if the scenario lists any, a station has each with a chance of 10, 25 or 50 %; in one seed of 8, none
shared power        if stations share ``network.power``: its schedule and its reserved shares are each left out in half of the
                    seeds; a quarter has a building's meter, a quarter a grid operator. Stations are offline more often, more of
                    their clocks are wrong by up to 50 s, and they have fewer quirks. If ``rejects-phases`` is listed, they
                    are DC chargers in a fifth of the seeds
tariffs             if the scenario names any, an operator publishes versions and corrects bills 15 or 40 times an hour; in
                    three quarters of the seeds a bill waits only 1 or 10 minutes for its station
retention           if the scenario has ``network.keep_history_s``: in two thirds of the seeds the node is killed, or finds the
                    disk full, at 1 or 4 % of its writes to the archive; steps and files are small in some
companies           if the scenario has any: in half of the seeds an operator ends an agreement 4 or 20 times an hour, and
                    makes it again; no request passes through the HTTP API. In half one company lies, each way
                    with a chance of a half; in a quarter a company's partners see the company restored after 1, 2 or 4 bills. With false
                    replies to searches, the network counts as large
outside parties     if the scenario has any: each has each of its faults in half of the seeds, 2 or 8 times an hour
clock leap          in a quarter of the seeds one clock is wrong by minutes to years for a while, or leaps to the right time
client timeout      the scenario's in half of the seeds, else at most 1 s or 0.6 s
overload            in a tenth of the seeds mailboxes and batches hold one or two requests, disks are slow, and crowds
                    are frequent and large
API                 in a tenth of the seeds requests pass through the HTTP API, which doubles the run's duration
==================  ==================================================================================================

A scenario with one node, or with its own ``faults``, ``virtual`` settings or fault rates other than ``aimed``, has no
seeds with a single fault.

A scenario with ``random_faults.aimed`` first gets the settings of ``sim.scenario.schedules.short_seeds``.

Each setting has a separate random stream, so that a new fault point or limit changes no other draw.
"""

import json
import math
from random import Random
from typing import get_args

from nodes.util.fault_points import FAULT_POINTS
from sim.engine.randomness import Randomness
from sim.records.history import Json
from sim.scenario.faults import plain_fault, traits_of
from sim.scenario.fleet import CROWD_KEYS
from sim.scenario.ocpi import PartyFault
from sim.scenario.partners import Lie
from sim.scenario.quantities import BROKER, NOT_NODES
from sim.scenario.random_faults import RandomFaults
from sim.scenario.schedules.drawn_limits import TINY, draw_limits
from sim.scenario.schedules.plan import plan_faults
from sim.scenario.schedules.short_seeds import with_long_crash, with_short_seed_settings
from sim.scenario.schema import Scenario

_NO_FAULTS_SHARE = 0.05
_KIND_SHARE = 1 / 3
_PER_HOUR = (1.0, 20.0)
_PER_HOUR_OF = {"move": (3.0, 30.0)}
"""Ranges of rates for the kinds of fault that differ from ``_PER_HOUR``.

Moves are more frequent, because a move matters only in the short time in which nodes still reach the old process before
fencing.
"""
_FOR_S = (1, 10, 60)
_FAULT_POINT_SHARE = 0.25
_LINKS_SHARE = 0.3
_THROUGH_API_SHARE = 0.1

_LATENCIES_MS: tuple[Json, ...] = (
    {"lognormal": [2, 0.5]},
    {"lognormal": [0.3, 0.3]},
    {"lognormal": [40, 0.5]},
    {"exponential": 20},
    {"uniform": [1, 200]},
)
_FSYNCS_MS: tuple[Json, ...] = (
    {"uniform": [0.3, 3]},
    {"constant": 0.1},
    {"uniform": [2, 20]},
    {"lognormal": [3, 1.5], "at_most": 2_000},
    {"exponential": 100, "at_most": 2_000},
)
_READS_MS: tuple[Json, ...] = ({"uniform": [0.02, 0.3]}, {"uniform": [0.5, 20]}, {"exponential": 100, "at_most": 2_000})
_SKEWS_MS: tuple[Json, ...] = (
    {"constant": 0},
    {"constant": 0},
    {"uniform": [-50, 50]},
    {"uniform": [-3_000, 3_000]},
)
_BOOTS_S: tuple[Json, ...] = ({"uniform": [0.5, 3]}, {"constant": 0.05}, {"uniform": [5, 30]})
_CRASH_SHARES = (0.0, 0.0, 0.002, 0.006, 0.02)
_REPEAT_SHARES = (0.0, 0.0, 0.05, 0.3)
_CROWDS_PER_HOUR = (0.0, 0.0, 6.0, 15.0)
_CROWD_SIZES = (3, 6, 10)
_OPERATOR_ACTS_PER_HOUR = (0.0, 0.0, 20.0, 60.0)
_MISBEHAVING_PER_HOUR = (0.0, 0.0, 8.0, 16.0)
_POINT_READS_PER_HOUR = (0.0, 0.0, 60.0, 240.0)
_CLIENT_TIMEOUTS_MS = (None, None, 1_000, 600)
_STATION_FAULTS: dict[str, tuple[float | Json, ...]] = {
    "breaks_per_hour": (0.0, 0.5, 6.0),
    "offline_per_hour": (0.0, 0.0, 0.3, 1.0),
    "restarts_per_hour": (0.0, 0.0, 0.3, 1.0),
    "failures_per_hour": (0.0, 0.0, 1.0),
    "clock_skew_s": (0, 0, {"uniform": [-5, 5]}, {"uniform": [-7_200, 7_200]}),
}
_QUIRK_SHARES = (0.0, 0.1, 0.1, 0.25, 0.25, 0.25, 0.5, 0.5)
_SHARING_STATIONS: dict[str, tuple[float | Json, ...]] = {
    "offline_per_hour": (0.0, 1.0, 3.0),
    "clock_skew_s": (0, {"uniform": [-50, 50]}, {"uniform": [-50, 50]}, {"uniform": [-7_200, 7_200]}),
    "quirk_share": (0.0, 0.05, 0.1, 0.1, 0.25),
}
"""Choices for the settings of stations that share a grid connection.

Quirks are rarer here: a single unmanageable station leaves the others little power, and so hides errors in the sharing.
"""
_TOLD_LIMITS_PER_HOUR = {"meter_values_per_hour": 30.0, "grid_limits_per_hour": 2.0}
_TOLD_LIMITS_SHARE = 0.25
_DC_SHARE = 0.2
_BILLING_ACTS_PER_HOUR = (15.0, 40.0)
_BILL_WAITS_S = (60, 60, 600, 86_400)
_AGREEMENT_ENDS_PER_HOUR = (0.0, 0.0, 4.0, 20.0)
_LIAR_SHARE = 0.5
_RESTORED_OWNER_SHARE = 0.25
_RESTORED_AFTER_BILLS = (1, 2, 4)
_PARTY_FAULTS_PER_HOUR = (0.0, 0.0, 2.0, 8.0)
_ARCHIVE_FAULT_SHARES = (0.0, 0.01, 0.04)
_ARCHIVE_LIMITS = {"history_step_rows": (20, 200), "archive_events": (30, 1_000_000)}
_FINAL_CRASHES_SHARE = 0.15
_FINAL_CRASHES_S = 60.0
_LOST_BROKER_SHARE = 0.2
_LOST_BROKER_S = (300.0, 900.0)
_SINGLE_FAULT_SHARE = 0.2
_SINGLE_FAULT_S = 300.0
"""Longer than a node may take to repair a view, or to declare another node dead."""
_SINGLE_FAULT_RUN_S = 480.0
"""Least duration of a short seed with a single fault, which leaves time to see views being repaired afterwards."""
_HEALTHY_WORLD: Json = {"latency_ms": _LATENCIES_MS[0], "links": [], "buggify": [], "crash_at_commit_share": 0.0}
_LONG_CRASH_SHARE = 0.16
_LEAP_SHARE = 0.25
_LEAP_MINUTES = (10, 50, 120, 14 * 60, *(days * 1_440 for days in (2, 7, 30, 365, 3_650)))
_LEAP_FROM_S = 300.0
"""Earliest leap, unless the run is short. A new database has no trusted time with which a node could compare its clock."""
_LEAP_FOR_S = (30.0, 900.0)
_OLD_BACKUP_SHARE = 0.04
_LOSSES = ("changes", "changes", "database", "folder")
_OLD_BACKUP_AT_S = (600.0, 2_400.0)
_OLD_BACKUP_AGE_S = (900.0, 1_800.0)
_LONG_SEED_S = 4_200.0
"""Duration into which every old backup fits. A short seed has the same times in proportion."""
_OVERLOAD_SHARE = 0.1
_OVERLOAD_SIZES = (1, 2)
_OVERLOAD_FSYNC_MS: Json = {"exponential": 400, "at_most": 2_000}


def swarm(data: Json, seed: int) -> Json:
    """Return the scenario of one seed of an exploration, with all faults listed explicitly.

    ``data`` is a scenario as plain data. The given ``virtual`` and ``random_faults`` settings are kept; all other
    settings of the simulated world are drawn, and so is an upper bound of the client's timeout. The result has a list
    of faults in place of rates, so that the shrinker can remove single faults.
    """
    randomness = Randomness(seed)
    given_rates = data.get("random_faults") or {}
    is_unrestricted = not (data.get("virtual") or data.get("faults") or given_rates.keys() - {"aimed"})
    if given_rates.get("aimed"):
        data = with_short_seed_settings(data, randomness)
    virtual = dict(data.get("virtual") or {})
    rates = _rates(randomness, dict(data.get("random_faults") or {}))
    drawn: Json = data | {"seed": seed, "virtual": virtual, "random_faults": rates, "client": _client(randomness, data)}
    if network := data.get("network"):
        drawn["network"] = _network(randomness, network, virtual, rates)
    scenario = Scenario.model_validate_json(json.dumps(drawn))
    _complete_virtual(randomness, scenario, drawn)
    faults = [plain_fault(fault) for fault in plan_faults(scenario)]
    groups = [company.nodes for company in scenario.network.companies] or [scenario.network.node_ids]
    # Only its own company's nodes tell a node that its database is an old copy.
    with_peers = [node_id for group in groups if len(group) > 1 for node_id in group]
    may_have_one_fault = is_unrestricted and with_peers
    is_long_enough = given_rates or scenario.time.duration_s >= _SINGLE_FAULT_RUN_S
    if may_have_one_fault and randomness.stream("swarm", "is_old_backup").random() < _OLD_BACKUP_SHARE:
        faults = _old_backup(randomness, scenario, virtual, with_peers)
    elif may_have_one_fault and is_long_enough and randomness.stream("swarm", "single").random() < _SINGLE_FAULT_SHARE:
        drawn["time"] = data["time"] | {"duration_s": max(scenario.time.duration_s, _SINGLE_FAULT_RUN_S)}
        faults = _single_fault(randomness, scenario, virtual)
    elif is_unrestricted and given_rates and (rng := randomness.stream("swarm", "long")).random() < _LONG_CRASH_SHARE:
        virtual["blind_walk_in_share"] = 0.5
        drawn = with_long_crash(drawn, scenario, rng)
        faults = drawn["faults"]
    elif faults:
        with_crashes = [*faults, *_final_crashes(randomness, scenario), *_lost_broker(randomness, scenario)]
        with_leap = [*with_crashes, *_clock_leap(randomness, scenario)]
        faults = sorted(with_leap, key=lambda fault: (fault["at_s"], fault["kind"], fault.get("node", "")))
    return {name: value for name, value in drawn.items() if name != "random_faults"} | {"faults": faults}


def _complete_virtual(randomness: Randomness, scenario: Scenario, drawn: Json) -> None:
    """Draw the settings of ``virtual`` that the scenario leaves open."""
    virtual = drawn["virtual"]
    world = _world(randomness, scenario.network.node_ids)
    if scenario.tariffs:
        world["billing_acts_per_hour"] = randomness.stream("swarm", "billing_acts").choice(_BILLING_ACTS_PER_HOUR)
        world["limits"]["bill_wait_s"] = randomness.stream("swarm", "bill_wait").choice(_BILL_WAITS_S)
    if scenario.network.companies:
        world["through_api"] = False
        if _has_false_searches(drawn["network"]):
            world["limits"]["small_network_nodes"] = 2  # only a large network has holders
        world["agreement_ends_per_hour"] = randomness.stream("swarm", "agreements").choice(_AGREEMENT_ENDS_PER_HOUR)
    if scenario.network.keep_history_s:
        world["archive_fault_share"] = randomness.stream("swarm", "archive_faults").choice(_ARCHIVE_FAULT_SHARES)
        for name, values in _ARCHIVE_LIMITS.items():
            world["limits"][name] = randomness.stream("swarm", name).choice(values)
    given_crowd_keys = scenario.fleet.model_fields_set.intersection(CROWD_KEYS)
    for name, value in world.items():
        if name not in given_crowd_keys:
            virtual.setdefault(name, value)
    if scenario.virtual.cores is None:
        virtual.setdefault("cpu", "none")  # tiny limits fill the queues, and the planted bugs' budgets rely on them


def _network(randomness: Randomness, given: Json, virtual: Json, rates: Json) -> Json:
    """Return the network with the drawn settings of its stations, companies and parties. Adjusts ``virtual`` and ``rates``."""
    network = dict(given)
    if given.get("stations"):
        network["stations"] = _stations(randomness, given["stations"])
        network |= _shared_power(randomness, given, virtual) if given.get("power") else {}
    if given.get("companies"):
        network["companies"] = _companies(randomness, given["companies"])
        if _has_false_searches(network) and rates.get("move"):
            # A node that starts without the broker, and has no peer's address, can't know that a search lacks something.
            rates["move"] = {"kept_share": 1} | rates["move"]
    if given.get("parties"):
        network["parties"] = [_party(randomness, party) for party in given["parties"]]
    return network


def _has_false_searches(network: Json) -> bool:
    return any("searches" in company.get("lies", ()) for company in network["companies"])


def _companies(randomness: Randomness, given: list[Json]) -> list[Json]:
    """Return the companies with a liar and a restored owner, for some seeds. A key that any company has isn't drawn."""
    companies = [dict(company) for company in given]
    given_keys = {key for company in given for key in company}
    rng = randomness.stream("swarm", "liar")
    if "lies" not in given_keys and rng.random() < _LIAR_SHARE:
        lies = [lie for lie in get_args(Lie) if rng.random() < 0.5]
        rng.choice(companies)["lies"] = lies
    rng = randomness.stream("swarm", "restored_owner")
    if "restored_after_bills" not in given_keys and rng.random() < _RESTORED_OWNER_SHARE:
        rng.choice(companies)["restored_after_bills"] = rng.choice(_RESTORED_AFTER_BILLS)
    return companies


def _party(randomness: Randomness, given: Json) -> Json:
    """Return an outside party with drawn fault rates, unless the party has rates already."""
    rng = randomness.stream("swarm", f"party.{given.get('name')}")
    return {"faults_per_hour": {kind: rng.choice(_PARTY_FAULTS_PER_HOUR) for kind in get_args(PartyFault)}} | given


def _old_backup(randomness: Randomness, scenario: Scenario, virtual: Json, node_ids: list[str]) -> list[Json]:
    """Return the only fault of a run in which a node restarts from an old backup or none, and adjust ``virtual`` for the run.

    There are no other faults, because a node that cannot reach any peer rightly serves on an old backup.
    """
    rng = randomness.stream("swarm", "old_backup")
    end_s = scenario.time.duration_s
    shortening = end_s / _LONG_SEED_S if scenario.random_faults.aimed else 1
    at_s = rng.uniform(*_OLD_BACKUP_AT_S) * shortening
    age_s = rng.uniform(*_OLD_BACKUP_AGE_S) * shortening
    node = rng.choice(node_ids)
    if at_s + age_s > end_s:
        return []
    virtual |= _HEALTHY_WORLD
    virtual.pop("archive_fault_share", None)
    virtual["limits"] = {**virtual.get("limits", {}), "attest_events": 1}
    loses = rng.choice(_LOSSES)
    return [{"at_s": round(at_s, 3), "kind": "restore", "for_s": round(age_s, 3), "node": node, "loses": loses}]


def _single_fault(randomness: Randomness, scenario: Scenario, virtual: Json) -> list[Json]:
    """Return the only fault of a run, and remove the other causes of failure from ``virtual``."""
    rng = randomness.stream("swarm", "single_fault")
    virtual |= _HEALTHY_WORLD
    virtual.pop("archive_fault_share", None)
    node, *others = rng.sample(scenario.network.node_ids, len(scenario.network.node_ids))
    at_s = rng.uniform(10, max(30, scenario.time.duration_s - _SINGLE_FAULT_RUN_S))
    period = {"at_s": round(at_s, 3), "for_s": _SINGLE_FAULT_S}
    crash = [period | {"kind": "crash", "node": node}]
    cuts = (_cut(period, [node], hosts) for hosts in ([BROKER], others[:1], others))
    return rng.choice((crash, crash, [period | {"kind": "broker_crash"}], *cuts))


def _cut(period: Json, hosts: list[str], others: list[str]) -> list[Json]:
    """Return the faults that cut some hosts off from others in both directions, and leave all other links intact."""
    cut = period | {"kind": "one_way"}
    return [cut | {"from": hosts, "to": others}, cut | {"from": others, "to": hosts}]


def _final_crashes(randomness: Randomness, scenario: Scenario) -> list[Json]:
    """Return, for some seeds, crashes of the broker and then of a node shortly before the end of the safety phase."""
    rng = randomness.stream("swarm", "last_blow")
    end_s = scenario.time.duration_s
    given = scenario.random_faults
    is_excluded = any(rate is not None and rate.per_hour == 0 for rate in (given.crash, given.broker_crash))
    if rng.random() >= _FINAL_CRASHES_SHARE or is_excluded or end_s < _FINAL_CRASHES_S:
        return []
    at_s = end_s - _FINAL_CRASHES_S
    node = rng.choice(scenario.network.node_ids)
    return [
        {"at_s": at_s, "kind": "broker_crash", "for_s": 10.0},
        {"at_s": at_s + 20, "kind": "crash", "for_s": 10.0, "node": node},
    ]


def _lost_broker(randomness: Randomness, scenario: Scenario) -> list[Json]:
    """Return, for some seeds, the faults by which one node loses the broker for minutes, and still reaches everybody else."""
    rng = randomness.stream("swarm", "lost_broker")
    one_way = scenario.random_faults.one_way
    if rng.random() >= _LOST_BROKER_SHARE or (one_way is not None and one_way.per_hour == 0):
        return []
    for_s = round(min(rng.uniform(*_LOST_BROKER_S), scenario.time.duration_s), 3)
    at_s = round(rng.uniform(0, scenario.time.duration_s - for_s), 3)
    return _cut({"at_s": at_s, "for_s": for_s}, [rng.choice(scenario.network.node_ids)], [BROKER])


def _clock_leap(randomness: Randomness, scenario: Scenario) -> list[Json]:
    """Return, for some seeds, a leap of one node's clock by minutes to years.

    The clock is either wrong for a while, ahead or behind, or it has been behind from the start and leaps to the right time.
    """
    rng = randomness.stream("swarm", "clock_leap")
    end_s = scenario.time.duration_s
    jumps = scenario.random_faults.clock_jump
    if rng.random() >= _LEAP_SHARE or (jumps is not None and jumps.per_hour == 0):
        return []
    from_s = min(_LEAP_FROM_S, end_s / 4)
    for_s = round(min(rng.uniform(*_LEAP_FOR_S), rng.uniform(0.1, 0.75) * end_s, end_s - from_s), 3)
    at_s = round(rng.uniform(from_s, end_s - for_s), 3)
    by_s = rng.choice(_LEAP_MINUTES) * 60
    leap = {"at_s": at_s, "kind": "clock_jump", "for_s": for_s, "node": rng.choice(scenario.network.node_ids)}
    ahead = leap | {"by_s": by_s}
    behind = leap | {"by_s": -by_s}
    set_right = behind | {"at_s": 0, "for_s": at_s, "from_boot": True}
    if scenario.network.companies or scenario.network.parties:  # others rightly dispute bills of a clock that is behind
        return [rng.choice((ahead, behind))]
    return [rng.choice((ahead, ahead, behind, set_right, set_right))]


def _world(randomness: Randomness, node_ids: list[str]) -> Json:
    """Draw the settings of the simulated world, each from a separate random stream."""

    def rng(name: str) -> Random:
        return randomness.stream("swarm", name)

    world: Json = {
        "latency_ms": rng("latency").choice(_LATENCIES_MS),
        "links": _links(rng("links"), node_ids),
        "fsync_ms": rng("fsync").choice(_FSYNCS_MS),
        "read_ms": rng("read").choice(_READS_MS),
        "boot_s": rng("boot").choice(_BOOTS_S),
        "clock_skew_ms": rng("skew").choice(_SKEWS_MS),
        "shuffle": True,
        "exploration": True,
        "buggify": [place for place in FAULT_POINTS if rng(f"buggify.{place}").random() < _FAULT_POINT_SHARE],
        "limits": draw_limits(randomness, TINY),
        "through_api": rng("through_api").random() < _THROUGH_API_SHARE,
        "crash_at_commit_share": rng("crash_at_commit").choice(_CRASH_SHARES),
        "repeat_share": rng("repeat").choice(_REPEAT_SHARES),
        "crowds_per_hour": rng("crowds").choice(_CROWDS_PER_HOUR),
        "crowd_size": rng("crowd_size").choice(_CROWD_SIZES),
        "operator_acts_per_hour": rng("operator").choice(_OPERATOR_ACTS_PER_HOUR),
        "nuisance_per_hour": rng("nuisance").choice(_MISBEHAVING_PER_HOUR),
        "point_reads_per_hour": rng("point_reads").choice(_POINT_READS_PER_HOUR),
    }
    return _overloaded(world, rng("jam")) if rng("is_jammed").random() < _OVERLOAD_SHARE else world


def _overloaded(world: Json, rng: Random) -> Json:
    """Return the settings with slow disks, tiny queues and large crowds, so that queues are often full."""
    sizes = {name: rng.choice(_OVERLOAD_SIZES) for name in ("mailbox_capacity", "segment_records")}
    crowds = {"crowds_per_hour": max(_CROWDS_PER_HOUR), "crowd_size": max(_CROWD_SIZES)}
    return world | crowds | {"fsync_ms": _OVERLOAD_FSYNC_MS, "limits": world["limits"] | sizes}


def _client(randomness: Randomness, data: Json) -> Json:
    """Return the client's settings, with a shorter timeout in half of the seeds."""
    client: Json = dict(data.get("client") or {})
    limit_ms = randomness.stream("swarm", "patience").choice(_CLIENT_TIMEOUTS_MS)
    if limit_ms is not None:
        client["timeout_ms"] = min(client.get("timeout_ms", limit_ms), limit_ms)
    return client


def _stations(randomness: Randomness, given: Json) -> Json:
    """Return the settings of the charging stations, with drawn faults and quirks where the scenario gives none."""
    drawn = {name: randomness.stream("swarm", name).choice(rates) for name, rates in _STATION_FAULTS.items()}
    if given.get("quirks"):
        drawn["quirk_share"] = randomness.stream("swarm", "quirk_share").choice(_QUIRK_SHARES)
    return drawn | given


def _shared_power(randomness: Randomness, network: Json, virtual: Json) -> Json:
    """Return the drawn members of a network whose stations share a connection, and adjust ``virtual`` to match."""

    def rng(name: str) -> Random:
        return randomness.stream("swarm", f"power.{name}")

    for name, per_hour in _TOLD_LIMITS_PER_HOUR.items():
        virtual.setdefault(name, per_hour if rng(name).random() < _TOLD_LIMITS_SHARE else 0.0)
    left_out = [name for name in ("schedule", "reserved_w") if rng(name).random() < 0.5]
    drawn = {name: rng(name).choice(values) for name, values in _SHARING_STATIONS.items()}
    stations = _stations(randomness, drawn | network["stations"])
    power = {name: value for name, value in network["power"].items() if name not in left_out}
    members = {"stations": stations, "power": power}
    if "rejects-phases" in stations.get("quirks", ()) and "kinds" in network and rng("dc").random() < _DC_SHARE:
        stations["quirks"] = [name for name in stations["quirks"] if name != "only-amperes"]  # DC is limited in watts
        return members | {"kinds": [kind | {"connector": "IEC_62196_T2_COMBO"} for kind in network["kinds"]]}
    return members


def _links(rng: Random, node_ids: list[str]) -> list[Json]:
    """Draw one or two bad network links, for some of the seeds."""
    if rng.random() >= _LINKS_SHARE:
        return []
    hosts = [*node_ids, *NOT_NODES]
    links: list[Json] = []
    for _ in range(rng.choice((1, 2))):
        one, other = rng.sample(hosts, 2)
        bad = rng.choice(({"loss_share": 0.1}, {"duplicate_share": 0.3}, {"latency_ms": {"exponential": 500}}))
        links.append({"from": [one], "to": [other], **bad})
    return links


def _rates(randomness: Randomness, given: Json) -> Json:
    """Return the fault rates: the given rates, and drawn rates for the kinds of fault that this seed has."""
    rates = dict(given)
    has_none = randomness.stream("swarm", "no_faults").random() < _NO_FAULTS_SHARE
    for kind in RandomFaults.model_fields:
        rng = randomness.stream("swarm", f"fault.{kind}")
        exists = rng.random() < _KIND_SHARE
        per_hour = math.exp(rng.uniform(*map(math.log, _PER_HOUR_OF.get(kind, _PER_HOUR))))
        for_s = rng.choice(_FOR_S)
        if kind not in (*rates, "aimed") and not traits_of(kind).needs_standbys and exists and not has_none:
            rates[kind] = {"per_hour": round(per_hour, 2), "for_s": {"lognormal": [for_s, 1]}}
    return rates
