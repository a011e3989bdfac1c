"""Determines whether the load can slow requests in a virtual run, and how many requests its nodes can surely decide.

If the load can't slow requests, a latency limit that holds in the run was not tested.
"""

from statistics import fmean

from nodes.config import Limits
from sim.engine.randomness import Randomness
from sim.scenario.distribution import Distribution
from sim.scenario.faults import traits_of
from sim.scenario.limits.terms import OF_REQUESTS, Comparison
from sim.scenario.schema import Scenario
from sim.scenario.virtual import Virtual

_STRATEGIES_WITHOUT_WAITS = ("mailbox", "none")
_WAITING_LIMITS = ("segment_records", "peer_requests_max")
"""Node limits at which requests wait. At the other limits, requests are refused or unaffected."""
_WAITING_FAULT_POINTS = frozenset({"peers.no_answer"})
"""Fault points at which requests wait.

The other fault points cost a turn of the loop or a read, or refuse a request.
"""
_SLOWER = 2.0
"""Factor by which a duration's mean has to exceed the default's mean to count as slower, whatever the distribution."""
_DRAWS = 1_000
_REFUSING_LIMITS = ("mailbox_capacity", "mailbox_burst", "requests_max", "request_timeout_ms_max")
"""Node limits that may turn a burst away although the node has the time for the burst."""
_TURNS_PER_TIMEOUT_MIN = 5


def has_fixed_latency(scenario: Scenario, *, has_cpu: bool | None = None) -> bool:
    """Whether a request in virtual time takes no longer than the default network and disk, whatever the load.

    Without a CPU profile requests don't wait for each other, except under the strategies with locks and retries. Only
    settings that make requests slower test a limit then: a faster disk or network leaves the limit untested.
    ``has_cpu`` says whether a run had a profile according to the history. By default the scenario decides.
    """
    virtual = scenario.virtual
    if virtual.cpu != "none" if has_cpu is None else has_cpu:
        return False
    kinds = scenario.fault_kinds
    kinds |= {"crash"} if virtual.crash_at_commit_share or virtual.archive_fault_share else set()
    plans_trips = any(vehicle_class.trip_share > 0 for vehicle_class in scenario.fleet.classes)
    unslowed = ("nothing",) if plans_trips else ("nothing", "trips")
    are_faults_harmless = all(traits_of(kind).slows in unslowed for kind in kinds)
    has_waits = scenario.network.strategy not in _STRATEGIES_WITHOUT_WAITS
    return are_faults_harmless and not has_waits and not _slows_requests(virtual)


def assured_rate_per_s(scenario: Scenario) -> float | None:
    """Return how many forwarded reservations a second one node's CPU can handle, by which the audit notices a collapse.

    Returns None if the scenario has no CPU profile, or something other than the CPU may rightly keep nodes from deciding.
    """
    virtual = scenario.virtual
    profile = virtual.cpu_profile()
    limits = virtual.node_limits()
    has_low_limits = any(getattr(limits, name) < getattr(Limits(), name) for name in _REFUSING_LIMITS)
    has_hidden_faults = virtual.buggify or virtual.crash_at_commit_share or virtual.archive_fault_share
    has_other_work = scenario.network.strategy != "mailbox" or scenario.network.stations.per_node
    if profile is None or has_low_limits or has_hidden_faults or has_other_work or _slows_requests(virtual):
        return None
    cost_us = profile.loop_us.reserve + profile.loop_us.forward + profile.loop_us.record + profile.writer_us.record
    if virtual.cores is not None:
        cost_us *= max(1, len(scenario.network.node_ids) / virtual.cores)
    turn_ms = Limits().mailbox_burst * cost_us / 1000
    is_impatient = scenario.client.timeout_ms < max(1_000, _TURNS_PER_TIMEOUT_MIN * turn_ms)
    return None if is_impatient or not cost_us else 1e6 / cost_us


def _slows_requests(virtual: Virtual) -> bool:
    """Whether the simulated world is slower than the default world in some respect."""
    usual = Virtual()
    limits = virtual.node_limits()
    durations = [
        (virtual.latency_ms, usual.latency_ms),
        *((link.latency_ms, usual.latency_ms) for link in virtual.links if link.latency_ms is not None),
        (virtual.fsync_ms, usual.fsync_ms),
        (virtual.read_ms, usual.fsync_ms),  # a read is a tenth of a commit: it matters once it takes as long
    ]
    return (
        any(given != default and _mean(given) > _SLOWER * _mean(default) for given, default in durations)
        or any(link.loss_share for link in virtual.links)
        or any(getattr(limits, name) < getattr(Limits(), name) for name in _WAITING_LIMITS)
        or not _WAITING_FAULT_POINTS.isdisjoint(virtual.buggify)
    )


def _mean(duration: Distribution) -> float:
    """Return the mean of seeded draws, which takes the distribution's bounds into account."""
    rng = Randomness(0).stream("mean")
    return fmean(duration.draw(rng) for _ in range(_DRAWS))


def is_about_latency(comparison: Comparison) -> bool:
    """Whether a limit compares nothing but durations of requests."""
    return bool(comparison.figures) and all(figure.name in OF_REQUESTS for figure in comparison.figures)
