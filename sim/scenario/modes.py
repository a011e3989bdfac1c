"""Checks that a scenario can run in local mode, or against the given nodes in remote mode, and which settings have no
effect in a mode.
"""

from collections.abc import Iterable

from nodes.documents import DocumentError
from nodes.documents.problems import Problem
from sim.scenario.faults import LOCAL_KINDS
from sim.scenario.load import LoadedScenario
from sim.scenario.schema import Client, Scenario
from sim.scenario.virtual import Virtual

_ONLY_VIRTUAL = "happens in virtual runs only"
_NO_REMOTE_FAULTS = "a remote run injects no faults: it has no control over the nodes"


_REAL_TIME = ("time.scale", "generator", "client.connections_max")
"""Settings that concern local and remote runs only."""
_NODES = ("faults", "random_faults", "virtual", "client", "network.strategy", "network.stations")
"""Settings that concern the nodes, and messages to and between them."""


def without_effect(paths: Iterable[str], *, has_nodes: bool) -> list[str]:
    """Return the settings, given by path, that change nothing in a virtual run, or in one without nodes."""
    settings = _REAL_TIME if has_nodes else (*_REAL_TIME, *_NODES)
    return [path for path in paths if any(f"{path}.".startswith(f"{each}.") for each in settings)]


def ignored_without_nodes(scenario: Scenario) -> list[str]:
    """Return the parts of a scenario that have no effect in a run without nodes: faults and the network."""
    given = {
        "faults": bool(scenario.faults),
        "random_faults": any(rate.per_hour for _, rate in scenario.random_faults.rates()),
        "virtual": scenario.virtual != Virtual(),
        "client": scenario.client != Client(),
        "network.strategy": scenario.network.strategy != "mailbox",
        "network.stations": scenario.network.stations.per_node > 0,
    }
    return [path for path, is_given in given.items() if is_given]


def warnings_without_nodes(scenario: Scenario) -> list[str]:
    """Return warnings that name these parts, and the limits that can't be checked."""
    found = {
        "these parts of the scenario have no effect": ", ".join(ignored_without_nodes(scenario)),
        "these limits are not checked": "; ".join(each.limit for each in scenario.slo if each.comparison.needs_nodes),
    }
    return [f"without nodes (--mode model) {what}: {names}" for what, names in found.items() if names]


def check_local(loaded: LoadedScenario) -> None:
    """Check that a scenario can run on real processes. Raises ``DocumentError`` with every problem and its position.

    The section ``virtual`` is ignored: real networks, disks and clocks can't be configured.
    """
    problems = []
    for number, fault in enumerate(loaded.scenario.faults):
        if fault.kind not in LOCAL_KINDS:
            message = f"{fault.kind} {_ONLY_VIRTUAL}; local runs have {', '.join(LOCAL_KINDS)}"
            problems.append(loaded.problem(("faults", number, "kind"), message))
    for kind, rate in loaded.scenario.random_faults.rates():
        if rate.per_hour:
            message = f"{kind} at random {_ONLY_VIRTUAL}; list the faults of a local run under 'faults'"
            problems.append(loaded.problem(("random_faults", kind), message, on_key=True))
    if loaded.scenario.network.strategy == "none":
        problems.append(loaded.problem(("network", "strategy"), f"none {_ONLY_VIRTUAL}"))
    problems += _stations_problems(loaded)
    problems += _outage_problems(loaded)
    if problems:
        raise DocumentError(problems)


def check_remote(loaded: LoadedScenario) -> None:
    """Check that a scenario has no faults. Raises ``DocumentError`` with every problem and its position."""
    scenario = loaded.scenario
    problems = [
        loaded.problem(("faults", number, "kind"), f"{fault.kind}: {_NO_REMOTE_FAULTS}")
        for number, fault in enumerate(scenario.faults)
    ]
    problems += [
        loaded.problem(("random_faults", kind), _NO_REMOTE_FAULTS)
        for kind, rate in scenario.random_faults.rates()
        if rate.per_hour
    ]
    problems += _stations_problems(loaded)
    problems += _outage_problems(loaded)
    if problems:
        raise DocumentError(problems)


def _stations_problems(loaded: LoadedScenario) -> list[Problem]:
    """Return the problem of a scenario with charging stations, which are simulated in virtual time."""
    if not loaded.scenario.network.stations.per_node:
        return []
    return [loaded.problem(("network", "stations"), f"charging by OCPP {_ONLY_VIRTUAL}", on_key=True)]


def _outage_problems(loaded: LoadedScenario) -> list[Problem]:
    """Return the problems of chargers that fail, or are out of service by plan: an operator's requests, which these runs
    don't send.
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
    missing, more = [node for node in wanted if node not in found], [node for node in found if node not in wanted]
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
        message = f"the nodes' time runs {rate:g} times as fast as the clock, the scenario's {scale:g} times"
        raise DocumentError([loaded.problem(("time", "scale"), f"{message}; --set time.scale={rate:g}")])
