"""Checks that a scenario can run in local mode, on containers, or against the given nodes in remote mode, and which settings have no
effect in a mode.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence

from pydantic import BaseModel

from nodes.util.documents import DocumentError
from nodes.util.documents.problems import Problem
from sim.scenario.faults import TRAITS, BrokerFault
from sim.scenario.limits.terms import OF_STATIONS
from sim.scenario.load import LoadedScenario
from sim.scenario.own_code import is_own_code
from sim.scenario.quantities import BROKER
from sim.scenario.schema import Client, Scenario
from sim.scenario.tariffs.definitions import tariff_keys
from sim.scenario.virtual import Virtual
from sim.util.wording import listed, numeral

_ONLY_VIRTUAL = "happens in virtual runs only"
_NO_REMOTE_FAULTS = (
    "a remote run injects no faults: it has no control over the nodes, unless --compose names their project"
)
_NO_REMOTE_LIMITS = (
    "a remote run sets no limits on the nodes' points; remove this key, or play the scenario in another mode"
)
_NO_REMOTE_TARIFFS = "a remote run leaves the nodes' tariffs as they are; remove this key"
_NO_REMOTE_CHARGERS = "a remote run creates no chargers; list the nodes' own under points, instead of chargers"


_ALL = frozenset({"virtual", "model", "local", "compose", "remote"})
_WITH_NODES = _ALL - {"model"}
_OWN_POINTS = _ALL - {"remote"}
_REAL = frozenset({"local", "compose", "remote"})
_SIMULATED = _ALL - _REAL
_VIRTUAL = frozenset({"virtual"})
_POWER_KEYS = (
    "limit_w limit_a scheduler period_s min_power_w knows_departures prices demand_charge_per_kw schedule load solar "
    "circuits voltage_v phases rotates_phases feed_in_per_kwh demand_charge_period repeats battery"
)


def _each(part: str, keys: str, modes: frozenset[str]) -> dict[str, frozenset[str]]:
    return {f"{part}.{key}".removeprefix("."): modes for key in keys.split()}


_PLAYED_IN: dict[str, frozenset[str]] = {
    **_each("", "name description seed extends slo checks sweep", _ALL),
    **_each("time", "time_zone duration_s drain_s", _ALL),
    **_each("time", "start", _OWN_POINTS),
    **_each("time", "scale", _REAL),
    **_each("network", "nodes area points_files", _ALL),
    **_each("network", "points points_per_node terms currency tariff", _OWN_POINTS),
    **_each("", "tariffs", _OWN_POINTS),
    **_each("network.sites[]", "tariff", _OWN_POINTS),
    **_each("network", "strategy keep_history_s", _WITH_NODES - {"remote"}),
    **_each("network", "container_cpus", frozenset({"compose"})),
    **_each("network", "stations", _WITH_NODES),
    **_each("network", "companies parties", _VIRTUAL),
    **_each("network.power", f"{_POWER_KEYS} per_node", _ALL),
    **_each("network.power", "reserved_w", _WITH_NODES),
    **_each("network.sites[].power", _POWER_KEYS, _ALL),
    **_each("network.sites[].power", "reserved_w", _WITH_NODES),
    **_each("network.kinds[]", "max_power_w connector price_per_kwh_minor tariff share", _OWN_POINTS),
    **_each("network.kinds[]", "mtbf_h repair_h", _SIMULATED),
    **_each("network.sites[]", "name node location points vehicles_per_day vehicles_per_h arrivals classes", _ALL),
    **_each("network.sites[]", "own_vehicles", _ALL),
    **_each("network.sites[]", "economics", _OWN_POINTS),
    **_each("network.sites[].chargers", "max_power_w connector price_per_kwh_minor tariff count", _OWN_POINTS),
    **_each("network.sites[].chargers", "mtbf_h repair_h out_of_service", _SIMULATED),
    **_each("network.kinds[]", "ocpp", _VIRTUAL),
    **_each("network.sites[].chargers", "ocpp", _VIRTUAL),
    **_each("fleet", "vehicles rate_per_h arrivals popularity_zipf_s candidates look_radius_m meter_every_s", _ALL),
    **_each("fleet", "rate_per_s users pause_s ramp classes replay only near_points", _ALL),
    **_each("fleet", "crowds crowds_per_hour crowd_size", _WITH_NODES),
    **_each("fleet", "greedy_bursts_per_hour greedy_burst_size", _VIRTUAL),
    **_each("", "faults report", _WITH_NODES),
    **_each("", "random_faults", _VIRTUAL),
    **_each("", "race", frozenset()),  # ``sim.studies.outside`` plays it, instead of any mode
    **_each("virtual", "crowds_per_hour crowd_size through_api view_reads_per_hour", _WITH_NODES),
    **_each("virtual", "latency_ms links fsync_ms read_ms boot_s clock_skew_ms shuffle buggify limits", _VIRTUAL),
    **_each("virtual", "window_grid_s blind_walk_in_share", _ALL),
    **_each("virtual", "crash_at_commit_share repeat_share operator_acts_per_hour nuisance_per_hour", _VIRTUAL),
    **_each(
        "virtual", "meter_values_per_hour grid_limits_per_hour billing_acts_per_hour retirements_per_hour", _VIRTUAL
    ),
    **_each("virtual", "hoarding_per_hour relocations_per_hour archive_fault_share agreement_ends_per_hour", _VIRTUAL),
    **_each("virtual", "exploration late_repeats_per_hour point_reads_per_hour settle_s cpu cores broker_us", _VIRTUAL),
    **_each("client", "timeout_ms retries_max follows_owner tab_share", _WITH_NODES),
    **_each("client", "backoff_ms backoff_factor backoff_jitter", _WITH_NODES),
    **_each("client", "connections_max", _REAL),
    **_each("generator", "late_ms_p99_max begun_share_max", _REAL),
}
"""The modes in which each key, including all nested keys, has an effect.

The other modes refuse the key (``check_local``, ``check_remote``) or report the key as ignored. Every key of the schema
has to be listed here (``tests/sim/scenario/advice/test_modes.py``).
"""

_OF_CLOCKS = ("time.", "generator.")
"""Prefixes of the keys that relate a run to the wall clock.

A mode that ignores these keys still answers the same question.
"""
_WHY_IGNORED = {
    "virtual": "in virtual time, which has no wall clock, no containers and no limit of connections",
    "model": "without nodes",
    "local": "in a local run, whose network, disks and clocks are real, and which plays only vehicles, crowds and stations",
    "compose": "on containers, whose network, disks and clocks are real, and which get only vehicles, crowds and stations",
    "ocpp": "at another central system, where only stations are played, from now on, and all drivers use cards",
    "remote": "in a remote run, which begins now, takes nodes and points as they are, and plays only vehicles, crowds and stations",
}


def without_effect(paths: Iterable[str], *, has_nodes: bool, is_local: bool = False) -> list[str]:
    """Return the setting paths that have no effect in a virtual run, a local run, or a run without nodes."""
    mode = "local" if is_local else "virtual" if has_nodes else "model"
    return [path for path in paths if is_ignored(re.sub(r"\.\d+\b", "[]", path), mode)]


def is_ignored(path: str, mode: str) -> bool:
    """Whether a key, or a whole section of the scenario, has no effect in a mode."""
    own = f"{path}.".replace("[]", "")
    keys = ((f"{key}.".replace("[]", ""), modes) for key, modes in _PLAYED_IN.items())
    found = [modes for key, modes in keys if own.startswith(key) or key.startswith(own)]
    return bool(found) and not any(mode in modes for modes in found)


def ignored_keys(scenario: Scenario, mode: str) -> list[str]:
    """Return the keys that are set to a non-default value but have no effect in a mode."""
    if mode == "ocpp":
        return _ignored_at_central_system(scenario)
    return list(dict.fromkeys(_ignored_in(scenario, "", mode)))


def _ignored_at_central_system(scenario: Scenario) -> list[str]:
    stations = scenario.network.stations
    given = {
        "fleet.vehicles": scenario.fleet.mean_vehicles(scenario.time.duration_s) or scenario.fleet.replay,
        "network.sites": scenario.network.sites,
        "network.power": scenario.network.power,
        "network.stations.reserve_share": stations.reserve_share and "reserve_share" in stations.model_fields_set,
        "network.stations.app_share": stations.app_share and "app_share" in stations.model_fields_set,
        "fleet.crowds": scenario.fleet.crowds,
        "fleet.crowds_per_hour": scenario.crowds_per_hour,
        "fleet.greedy_bursts_per_hour": scenario.fleet.greedy_bursts_per_hour,
    }
    return [key for key, is_given in given.items() if is_given]


def _ignored_in(part: BaseModel, path: str, mode: str) -> Iterator[str]:
    for name, field in type(part).model_fields.items():
        value = getattr(part, name)
        key = f"{path}.{name}".removeprefix(".")
        if name not in part.model_fields_set or value is None or value == field.default:
            continue
        if is_ignored(key, mode):
            yield key
        elif key not in _PLAYED_IN:
            for item in value if isinstance(value, list) else [value]:
                if isinstance(item, BaseModel):
                    yield from _ignored_in(item, key, mode)


def is_of_clocks(key: str) -> bool:
    """Whether a key only says how a run relates to the wall clock."""
    return f"{key}.".startswith(_OF_CLOCKS)


def ignored_words(keys: Sequence[str], mode: str) -> str:
    """Return a message that says why ``keys`` have no effect in a mode."""
    return f"{listed(keys)} {'has' if len(keys) == 1 else 'have'} no effect {_WHY_IGNORED[mode]}"


def warnings_in_mode(scenario: Scenario, mode: str) -> list[str]:
    """Return the warning about ignored keys that would change the answer, in a mode with nodes."""
    keys = [key for key in ignored_keys(scenario, mode) if not is_of_clocks(key)]
    return [ignored_words(keys, mode)] if keys else []


def ignored_without_nodes(scenario: Scenario) -> list[str]:
    """Return the parts of a scenario that have no effect in a run without nodes: faults and the network."""
    given = {
        "faults": bool(scenario.faults),
        "random_faults": any(rate.per_hour for _, rate in scenario.random_faults.rates()),
        "fleet.crowds": scenario.fleet.crowds,
        "fleet.crowds_per_hour": scenario.fleet.crowds_per_hour,
        "fleet.greedy_bursts_per_hour": scenario.fleet.greedy_bursts_per_hour,
        "virtual": scenario.virtual != Virtual(),
        "client": scenario.client != Client(),
        "network.strategy": scenario.network.strategy != "mailbox",
        "network.keep_history_s": scenario.network.keep_history_s,
        "network.stations": scenario.network.stations.per_node > 0,
        "ocpp of chargers": any(kind.ocpp is not None for _, kind in scenario.network.charger_kinds()),
        "power.reserved_w": any(power.reserved_w for _, power in scenario.network.power_sections()),
    }
    return [path for path, is_given in given.items() if is_given]


def warnings_without_nodes(scenario: Scenario) -> list[str]:
    """Return warnings for a run without nodes, about the ignored parts of the scenario and the unchecked limits."""
    found = {
        "these parts of the scenario have no effect": ", ".join(ignored_without_nodes(scenario)),
        "these limits are not checked": "; ".join(
            limit.limit for limit in scenario.slo if limit.comparison.needs_nodes
        ),
    }
    return [f"without nodes (--mode model) {what}: {names}" for what, names in found.items() if names]


def refuse_companies(loaded: LoadedScenario) -> None:
    """Raise ``DocumentError`` if the scenario has companies or outside parties, which only virtual runs support."""
    network = loaded.scenario.network
    if network.companies or network.parties:
        key = "companies" if network.companies else "parties"
        message = "works in virtual runs only; use --mode virtual, or remove this key"
        raise DocumentError([loaded.problem(("network", key), message, on_key=True)])


def refuse_only_crowds(loaded: LoadedScenario) -> None:
    """Raise ``DocumentError`` if the whole load is crowds, which a run without nodes doesn't play."""
    if loaded.scenario.has_crowds and not loaded.scenario.has_vehicles:
        message = "has only crowds, and crowds race only at nodes; use --mode virtual, or add vehicles"
        raise DocumentError([loaded.problem(("fleet",), message, on_key=True)])


def refuse_asking(loaded: LoadedScenario) -> None:
    """Raise ``DocumentError`` if drivers ask for a site or a place in line. Used by the modes that start no nodes."""
    message = "only point works in this mode, because a node chooses the point and keeps the line; use --mode virtual"
    if paths := loaded.scenario.asking_classes:
        raise DocumentError([loaded.problem((*path, "asks_for"), message) for path in paths])


def check_local(loaded: LoadedScenario) -> None:
    """Check that a scenario can run on real processes. Raises ``DocumentError`` with every problem and its position.

    ``ignored_keys`` lists the keys that a local run ignores.
    """
    refuse_companies(loaded)
    problems = []
    for at, fault in enumerate(loaded.scenario.faults):
        if "local" not in fault.traits.real_modes:
            message = f"{fault.kind} {_ONLY_VIRTUAL}; local runs have {_kinds_of('local')}"
            problems.append(loaded.problem(("faults", at, "kind"), message))
    problems += _random_fault_problems(loaded)
    problems += _strategy_problems(loaded)
    problems += _standby_problems(loaded)
    problems += _real_time_problems(loaded)
    if problems:
        raise DocumentError(problems)


def check_compose(loaded: LoadedScenario) -> None:
    """Check that a scenario can run on containers of its own. Raises ``DocumentError`` with every problem."""
    check_deployable(loaded)
    problems = [*_container_fault_problems(loaded), *_random_fault_problems(loaded), *_real_time_problems(loaded)]
    if problems:
        raise DocumentError(problems)


def check_deployable(loaded: LoadedScenario) -> None:
    """Check that a scenario's network can be written as a Compose project. Raises ``DocumentError``."""
    refuse_companies(loaded)
    problems = _strategy_problems(loaded)
    if "keeper" in loaded.scenario.network.node_ids:
        problems.append(
            loaded.problem(("network", "nodes"), "keeper is the service that has the keys; rename the node")
        )
    if problems:
        raise DocumentError(problems)


def _container_fault_problems(loaded: LoadedScenario) -> Iterator[Problem]:
    """Yield a problem for each fault that Docker can't play, with the modes that can."""
    for at, fault in enumerate(loaded.scenario.faults):
        if "containers" not in fault.traits.real_modes:
            modes = "--mode local or --mode virtual" if "local" in fault.traits.real_modes else "--mode virtual"
            message = f"{fault.kind} needs {modes}; containers have {_kinds_of('containers')}"
            yield loaded.problem(("faults", at, "kind"), message)


def _random_fault_problems(loaded: LoadedScenario) -> Iterator[Problem]:
    for kind, rate in loaded.scenario.random_faults.rates():
        if rate.per_hour:
            message = f"{'an aimed fault' if kind == 'aimed' else kind} at random {_ONLY_VIRTUAL}; list the faults of a real run under 'faults'"
            yield loaded.problem(("random_faults", kind), message, on_key=True)


def _strategy_problems(loaded: LoadedScenario) -> list[Problem]:
    strategy = loaded.scenario.network.strategy
    if strategy != "none" and not is_own_code(strategy):
        return []
    what = "none" if strategy == "none" else "a strategy of your own"
    return [loaded.problem(("network", "strategy"), f"{what} {_ONLY_VIRTUAL}")]


def _real_time_problems(loaded: LoadedScenario) -> list[Problem]:
    """Return the problems that all modes with real nodes have."""
    return [
        *_stations_problems(loaded),
        *_outage_problems(loaded),
        *_ocpp_problems(loaded),
        *_greedy_problems(loaded),
        *_moment_problems(loaded),
    ]


def _moment_problems(loaded: LoadedScenario) -> Iterator[Problem]:
    for at, fault in enumerate(loaded.scenario.faults):
        if fault.moment is not None:
            yield loaded.problem(("faults", at, "moment"), f"a fault at a moment {_ONLY_VIRTUAL}; remove this key")


def _kinds_of(mode: str) -> str:
    return ", ".join(kind for kind, traits in TRAITS.items() if mode in traits.real_modes)


def _standby_problems(loaded: LoadedScenario) -> Iterator[Problem]:
    """Yield the problems of faults that a local run with standbys can't play."""
    if not loaded.scenario.has_standbys:
        return
    has_failed_over = False
    for at, fault in enumerate(loaded.scenario.faults):
        if fault.kind in ("partition", "one_way"):
            message = f"{fault.kind} together with takeovers or a failover {_ONLY_VIRTUAL}"
            yield loaded.problem(("faults", at, "kind"), message)
        elif fault.kind == "failover" and has_failed_over:
            message = f"a second failover {_ONLY_VIRTUAL}: the database of a local run has one standby"
            yield loaded.problem(("faults", at, "kind"), message)
        has_failed_over |= fault.kind == "failover"


def check_remote(loaded: LoadedScenario, containers: Collection[str] | None = None) -> None:
    """Check that a scenario can run on existing nodes. Raises ``DocumentError`` with every problem and its position.

    ``containers`` names the hosts whose containers the run may disturb. None: the run has no control over any.
    """
    refuse_companies(loaded)
    refuse_asking(loaded)
    scenario = loaded.scenario
    problems = list(
        _remote_fault_problems(loaded) if containers is None else _project_fault_problems(loaded, containers)
    )
    problems += [
        loaded.problem(("network", "sites", at), _NO_REMOTE_CHARGERS)
        for at, site in enumerate(scenario.network.sites)
        if site.points is None
    ]
    problems += [
        loaded.problem(("network", *path, "limit_w" if power.limit_a is None else "limit_a"), _NO_REMOTE_LIMITS)
        for path, power in scenario.network.power_sections()
        if power.has_limit
    ]
    problems += [loaded.problem(path, _NO_REMOTE_TARIFFS, on_key=True) for path, _ in tariff_keys(scenario)]
    problems += _real_time_problems(loaded)
    if problems:
        raise DocumentError(problems)


def _remote_fault_problems(loaded: LoadedScenario) -> Iterator[Problem]:
    for at, fault in enumerate(loaded.scenario.faults):
        yield loaded.problem(("faults", at, "kind"), f"{fault.kind}: {_NO_REMOTE_FAULTS}")
    for kind, rate in loaded.scenario.random_faults.rates():
        if rate.per_hour:
            yield loaded.problem(("random_faults", kind), _NO_REMOTE_FAULTS)


def _project_fault_problems(loaded: LoadedScenario, containers: Collection[str]) -> Iterator[Problem]:
    """Yield the problems of faults on the containers of a running Compose project."""
    yield from _container_fault_problems(loaded)
    yield from _random_fault_problems(loaded)
    for at, fault in enumerate(loaded.scenario.faults):
        needs_broker = isinstance(fault, BrokerFault) or any(host == BROKER for _, host in fault.named_hosts())
        if needs_broker and BROKER not in containers:
            yield loaded.problem(("faults", at, "kind"), "needs a project whose nodes use one broker of that project")


def _greedy_problems(loaded: LoadedScenario) -> list[Problem]:
    """Return a problem if the scenario has a greedy caller, which only virtual runs support."""
    if not loaded.scenario.fleet.greedy_bursts_per_hour:
        return []
    message = (
        "works in virtual runs only: in real time, the greedy caller would hold up the load generator's own drivers"
    )
    return [loaded.problem(("fleet", "greedy_bursts_per_hour"), message, on_key=True)]


def _ocpp_problems(loaded: LoadedScenario) -> list[Problem]:
    """Return a problem for each charger kind with ``ocpp``, which only virtual runs support."""
    message = "works in virtual runs only; for stations in real time, use network.stations"
    return [
        loaded.problem(("network", *path, "ocpp"), message, on_key=True)
        for path, kind in loaded.scenario.network.charger_kinds()
        if kind.ocpp is not None
    ]


def _stations_problems(loaded: LoadedScenario) -> list[Problem]:
    """Return a problem if the scenario has more stations per node than a real node accepts."""
    if not (per_node := loaded.scenario.network.stations.per_node):
        return []
    from nodes.features.stations.registry import STATIONS_MAX

    if per_node <= STATIONS_MAX:
        return []
    message = f"expected at most {STATIONS_MAX}, as a node takes no more stations; use more nodes"
    return [loaded.problem(("network", "stations", "per_node"), message)]


def check_central_system(loaded: LoadedScenario) -> None:
    """Check that a scenario can run against another central system. Raises ``DocumentError`` with every problem."""
    refuse_companies(loaded)
    scenario = loaded.scenario
    problems = []
    if not scenario.network.stations.per_node:
        message = "a ws:// target gets only stations, and there are none: set network.stations, or run station_load"
        problems.append(loaded.problem(("network",), message, on_key=True))
    if scenario.time.scale != 1:
        problems.append(loaded.problem(("time", "scale"), "a central system lives in real time; --set time.scale=1"))
    has_faults = scenario.faults or any(rate.per_hour for _, rate in scenario.random_faults.rates())
    if has_faults:
        message = "a run injects no faults into another central system; network.stations.storms disconnects stations"
        problems.append(loaded.problem(("faults" if scenario.faults else "random_faults",), message, on_key=True))
    problems += [
        loaded.problem(("slo", at), "at another central system only figures such as ocpp.errors are measured")
        for at, limit in enumerate(scenario.slo)
        if not all(figure.name in OF_STATIONS for figure in limit.comparison.figures)
    ]
    if problems:
        raise DocumentError(problems)


def _outage_problems(loaded: LoadedScenario) -> list[Problem]:
    """Return a problem for each charger kind with failures or planned outages.

    Both need an operator's requests, which local and remote runs don't send.
    """
    return [
        loaded.problem(("network", *path, key), "works in virtual runs and with --mode model only", on_key=True)
        for path, kind in loaded.scenario.network.charger_kinds()
        for key in ("mtbf_h", "out_of_service")
        if getattr(kind, key, None) is not None
    ]


def check_nodes(loaded: LoadedScenario, found: dict[str, str]) -> None:
    """Check that the scenario names exactly the nodes that were found (URL by id). Raises ``DocumentError``."""
    wanted = loaded.scenario.network.node_ids
    missing = [node for node in wanted if node not in found]
    more = [node for node in found if node not in wanted]
    targets = ", ".join(f"{node} at {url}" for node, url in found.items())
    if missing:
        message = f"there is no {', '.join(missing)} among the targets, which are {targets}"
        raise DocumentError([loaded.problem(("network", "nodes"), message)])
    if more:
        message = f"the targets are {targets}; the scenario names {', '.join(wanted)} only"
        raise DocumentError([loaded.problem(("network", "nodes"), message)])


def check_rate(loaded: LoadedScenario, rate: float) -> None:
    """Check that the nodes' clocks run at the scenario's ``time.scale``, up to 1 %. Raises ``DocumentError``."""
    scale = loaded.scenario.time.scale
    if abs(rate - scale) > 0.01 * scale:
        message = f"the nodes' time runs {_speed(rate)} as the clock, the scenario's {_speed(scale)}"
        raise DocumentError(
            [loaded.problem(("time", "scale"), f"{message}; --set time.scale={numeral(rate, 4, grouped=False)}")]
        )


def _speed(rate: float) -> str:
    return "as fast" if rate == 1 else f"{numeral(rate, 4)} times as fast"
