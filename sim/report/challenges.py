"""Counts the challenges of each promise: the events of a run that put the promise to the test.

Without such an event, a ``PASS`` says little.

Three counts are upper bounds. P4 counts a repetition even if the first attempt never reached its owner. P11 counts a
lost connection even if that station wasn't charging. P13 counts a site even if its vehicles never wanted more than the
limit.
"""

from bisect import bisect_right
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from nodes.domain.ids import owner_of
from sim.measure.columns import Operations, Outcome
from sim.measure.contention.exchanges import BUSY
from sim.measure.contention.race_count import Races
from sim.measure.databases import NodeDatabase
from sim.measure.faults.effects import Fault
from sim.measure.recording import Recording
from sim.measure.run_metadata import FAIL, NO_DATA, PASS, VIRTUAL
from sim.report.model import Report
from sim.report.verdict import NOT_TESTED, PROMISES, Challenge, Promise
from sim.report.wording import listed
from sim.scenario.advice.modes import is_ignored
from sim.scenario.schema import Scenario

RACE_NEEDS = "simultaneous requests for overlapping, free time"
_CROWDS = "fleet.crowds"
_JUST_BEFORE_S = 1.0
"""Time after an acknowledgement in which a crash may reveal that the node answered before its commit."""
_OVERLOAD_ERRORS = ("node-busy", "too-many-requests", "deadline-passed")
_OF_FEATURES = ("P3", "P11", "P13", "P14", "P15", "P16")
"""The promises about trips, stations, power, companies, waiting lists and OCPI, which have no data without them."""
_WITHOUT = {
    "race": "no two drivers raced for a point",
    "acknowledged change": "no node acknowledged a change",
    "crash": "no node crashed",
    "crash near a write": "no node crashed near a write",
    "released stop": "no trip had to be undone",
    "repeated request": "no request was repeated after a lost answer",
    "forwarded request": "no request was forwarded to another node",
    "fault that disturbs views": "no fault disturbed the gossip",
    "absent driver": "no driver stayed away",
    "released no-show": "no unused reservation ran out",
    "session": "no vehicle charged",
    "surge": "no node was overloaded",
    "rejection": "no request found a queue full",
    "lost connection": "no station lost its connection",
    "limited site": "no site had to limit its power",
    "lie": "no partner lied",
    "line booking": "nobody got a point from a waiting list",
    "party fault": "no outside party failed",
}
"""Why a promise was not tested, by the kind of event that the run lacked."""
_CALM_ERROR_SHARE = 0.01
_CALM_P99_MS = 1_000
_CALM_CPU_SHARE = 0.9


def with_challenges(
    report: Report, recording: Recording, databases: Sequence[NodeDatabase], scenario: Scenario
) -> dict[str, Promise]:
    """Return the report's promises, with the challenge added to each promise that was checked."""
    challenges = _challenges(report, recording, databases, scenario)
    given = scenario.model_dump(exclude_unset=True, warnings=False)
    for name, challenge in challenges.items():
        challenges[name] = replace(challenge, is_key_set=_is_set(given, challenge.key))
    promises = {}
    for name, promise in report.promises.items():
        met = None if promise.verdict == NO_DATA else challenges[name]
        is_tested = promise.verdict == FAIL or (met is not None and met.count > 0)
        applies = is_tested or _has_subject(name, report)
        promises[name] = promise.model_copy(update={"challenge": met, "applies": applies})
    return promises


def _has_subject(name: str, report: Report) -> bool:
    """Whether the run has what a promise is about."""
    if name in ("P6", "P7"):
        return len(report.nodes) > 1
    if name in ("P8", "P9"):
        return not report.has_only_crowds
    return name not in _OF_FEATURES or report.promises[name].verdict != NO_DATA


def _is_set(given: Any, key: str) -> bool:
    """Whether the scenario's data has a value other than zero or empty at a dotted key."""
    for part in key.split("."):
        members = {str(place): item for place, item in enumerate(given)} if isinstance(given, list) else given
        given = members.get(part) or {}
    return bool(given)


def _challenges(
    report: Report, recording: Recording, databases: Sequence[NodeDatabase], scenario: Scenario
) -> dict[str, Challenge]:
    operations = recording.operations
    has_peers = len(report.nodes) > 1
    sessions = sum(node.sessions for node in report.nodes)
    lost_connections = report.stations.lost if report.stations is not None and sessions else 0
    races = Challenge("race", (report.races or Races()).count, _CROWDS)
    tight_sites = sum(
        site.lowest_limit_w < site.installed_w
        for site in report.power
        if site.lowest_limit_w is not None and site.energy_wh
    )
    roaming = sum(pair.charges for pair in report.companies if pair.home != pair.owner)
    lies = sum(report.run.figures.get(name, 0) for name in ("untrue_bill", "false_reply"))
    return {
        "P1": races,
        "P2": _durability(report, operations),
        "P3": Challenge("released stop", sum(database.released_stops for database in databases), "faults"),
        "P4": Challenge("repeated request", recording.repeats, "virtual.repeat_share"),
        "P5": races,
        "P6": Challenge("forwarded request", _forwarded(operations) if has_peers else 0, "network.nodes"),
        "P7": _disturbances(report) if has_peers else Challenge("second node", 0, "network.nodes"),
        "P8": _absent_drivers(report, databases, scenario),
        "P9": Challenge("session", sessions, "fleet.vehicles"),
        "P10": _surges(report, _overloads(operations, scenario.network.strategy)),
        "P11": Challenge("lost connection", lost_connections, "faults"),
        "P12": Challenge("inspected message", report.promises["P12"].checked, "fleet.vehicles"),
        "P13": Challenge("limited site", tight_sites, "network.power"),
        "P14": _lies(lies, roaming),
        "P15": Challenge("line booking", sum(line.booked for line in report.lines), "fleet.classes.0.asks_for=line"),
        "P16": Challenge("party fault", report.run.figures.get("party_fault", 0), "network.parties.0.faults_per_hour"),
    }


def _durability(report: Report, operations: Operations) -> Challenge:
    """Return the challenge of P2: the changes whose responses were compared with the disk, or else the crashes that count."""
    if (changes := report.run.figures.get("acknowledged_change")) is not None:
        return Challenge("acknowledged change", changes, "fleet.vehicles")
    kills = [fault for fault in report.faults if fault.traits.ends_process and not fault.is_graceful]
    if not kills:
        return Challenge("crash", _injected_kills(report), "faults")
    count = _injected_kills(report) + sum(_hits_a_change(kill, operations) for kill in kills)
    return Challenge("crash", count, "faults") if count else Challenge("crash near a write", 0, "fleet.vehicles")


def _hits_a_change(kill: Fault, operations: Operations) -> bool:
    """Whether a node was writing, or had just acknowledged a change, when its process ended."""
    killed_ns = kill.broken.at_s * 1e9
    functions = list(operations.functions)
    points = list(operations.points)
    nodes = list(operations.nodes)
    for row in range(bisect_right(operations.sent_ns, killed_ns)):
        done_ns = operations.done_ns[row]
        if 0 <= done_ns < killed_ns - _JUST_BEFORE_S * 1e9 or operations.outcome[row] == Outcome.UNAVAILABLE:
            continue
        writer = owner_of(points[operations.point[row]]) or nodes[operations.node[row]]
        if functions[operations.function[row]] != "read" and kill.node in (None, writer):
            return True
    return False


def _absent_drivers(report: Report, databases: Sequence[NodeDatabase], scenario: Scenario) -> Challenge:
    """Return the challenge of P8: the reservations that a node had to release because their drivers didn't come."""
    released = sum(window.is_no_show for database in databases for window in database.windows)
    if not released and report.drivers.outcomes.get("no_show"):
        return Challenge("released no-show", 0, "time.duration_s")
    may_stay_away = (
        number
        for number, kind in enumerate(scenario.fleet.classes)
        if not (kind.behaviour or kind.looks_only) and max(kind.cancel_share, kind.walk_up_share) < 1
    )
    key = next((f"fleet.classes.{number}.no_show_share" for number in may_stay_away), "fleet.classes")
    return Challenge("absent driver", released, key if scenario.has_vehicles else "fleet.vehicles")


def _disturbances(report: Report) -> Challenge:
    """Return the challenge of faults after which views need a repair."""
    count = _injected_kills(report) + sum(fault.traits.disturbs_views for fault in report.faults)
    return Challenge("fault" if count or not report.faults else "fault that disturbs views", count, "faults")


def _injected_kills(report: Report) -> int:
    return sum(report.run.figures.get(name, 0) for name in ("crash_at_commit", "crash_at_answer"))


def _lies(lies: int, roaming_charges: int) -> Challenge:
    """Return the challenge of lies between companies.

    A company can lie about bills only if partners' drivers charge at its points.
    """
    if lies or roaming_charges:
        return Challenge("lie", lies, "network.companies.0.lies")
    return Challenge("roaming charge", 0, "network.companies")


def _surges(report: Report, rejected: int) -> Challenge:
    """Return the challenge of P10. A run that shows strain without a rejection must not be told to raise its load."""
    total = None if report.requests is None else report.requests.total
    has_errors = total is not None and total.outcomes.errors > _CALM_ERROR_SHARE * total.outcomes.offered
    is_slow = total is not None and (total.p99_ms or 0) > _CALM_P99_MS
    peak_share = None if report.usage is None else report.usage.highest("peak_cpu_share", skips_gaps=True)
    is_strained = has_errors or is_slow or (peak_share or 0) > _CALM_CPU_SHARE or report.verdict != PASS
    event = "rejection" if is_strained and not rejected else "surge"
    return Challenge(event, rejected, "virtual.limits.requests_max=1")


def _overloads(operations: Operations, strategy: str) -> int:
    """Return the number of requests that a limit has rejected. Without the mailbox, a busy point is a lost race."""
    errors = (*_OVERLOAD_ERRORS, BUSY) if strategy == "mailbox" else _OVERLOAD_ERRORS
    return sum(operations.error.count(operations.errors[error]) for error in errors if error in operations.errors)


def _forwarded(operations: Operations) -> int:
    """Return the number of requests for which a node called another node."""
    return sum(forward_us > 0 for forward_us in operations.forward_us)


def challenge_words(promise: Promise, mode: str) -> str:
    """Describe a promise's challenge: ``58 races``, or ``no node crashed: set faults``.

    Empty if the promise wasn't checked.
    """
    challenge = promise.challenge
    if challenge is None:
        return ""
    if challenge.count:
        return challenge.words
    reason = why_untested(promise)
    if challenge.event == "surge":
        return f"{reason}: raise the load"
    if challenge.event == "rejection":
        return reason
    if mode != VIRTUAL and is_ignored(challenge.key, mode):
        return f"{reason}: set {challenge.key} in a virtual run"
    if not challenge.is_key_set:
        return f"{reason}: set {challenge.key}"
    return f"{reason}, which needs {RACE_NEEDS}" if challenge.key == _CROWDS else reason


def why_untested(promise: Promise) -> str:
    """Return why nothing put a promise to the test, such as ``no node was overloaded``."""
    if promise.challenge is None:
        return promise.note or ""
    return _WITHOUT.get(promise.challenge.event, f"there was no {promise.challenge.event}")


def untested_sentence(report: Report) -> str:
    """Return a sentence with the promises that passed without any challenge, and why; empty if there are none."""
    titles: dict[str, list[str]] = {}
    for name, promise in report.promises.items():
        if promise.applies and promise.shown_verdict == NOT_TESTED:
            titles.setdefault(why_untested(promise), []).append(f"“{PROMISES[name].title}”")
    if report.kind == "site" and len(titles) > 1:  # a planner needs no list, and the table of promises has one
        return f"Not tested: {sum(map(len, titles.values()))} promises, because nothing in this run could break them."
    clauses = [f"{listed(untested)}, because {reason}" for reason, untested in titles.items()]
    return f"Not tested: {'; '.join(clauses)}." if clauses else ""
