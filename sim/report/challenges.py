"""Counts the challenges of each promise: the events of a run that put the promise to the test.

Without such an event, a ``PASS`` says little.
"""

from sim.measure.columns import Operations
from sim.measure.exchanges import BUSY
from sim.measure.race_count import Races
from sim.measure.recording import Recording
from sim.measure.run_metadata import NO_DATA, VIRTUAL
from sim.report.model import Report
from sim.report.verdict import NOT_TESTED, PROMISES, Challenge, Promise
from sim.report.wording import listed
from sim.scenario.modes import is_ignored

_KILLS = ("crash", "takeover", "failover", "restore", "restart")
"""Kinds of fault that end a node's process."""
_OVERLOAD_ERRORS = ("node-busy", "too-many-requests", "deadline-passed")


def with_challenges(report: Report, recording: Recording, strategy: str) -> dict[str, Promise]:
    """Return the report's promises, with the challenge added to each promise that was checked."""
    challenges = _challenges(report, recording, strategy)
    return {
        name: promise if promise.verdict == NO_DATA else promise.model_copy(update={"challenge": challenges[name]})
        for name, promise in report.promises.items()
    }


def _challenges(report: Report, recording: Recording, strategy: str) -> dict[str, Challenge]:
    operations = recording.operations
    injected_kills = sum(report.run.figures.get(name, 0) for name in ("crash_at_commit", "crash_at_answer"))
    kills = injected_kills + sum(fault.kind in _KILLS for fault in report.faults)
    races = _races(report.races or Races())
    tight_sites = sum(
        site.lowest_limit_w < site.installed_w for site in report.power if site.lowest_limit_w is not None
    )
    roaming = sum(pair.charges for pair in report.companies if pair.home != pair.owner)
    lies = sum(report.run.figures.get(name, 0) for name in ("untrue_bill", "false_reply"))
    return {
        "P1": races,
        "P2": Challenge("crash", kills, "faults"),
        "P3": Challenge("aborted trip", report.trips.offered - report.trips.accepted, "faults"),
        "P4": Challenge("repeated request", recording.repeats, "virtual.repeat_share"),
        "P5": races,
        "P6": Challenge("forwarded request", _forwarded(operations), "network.nodes"),
        "P7": Challenge("fault", injected_kills + len(report.faults), "faults"),
        "P8": Challenge("absent driver", report.drivers.outcomes.get("no_show", 0), "fleet.classes.0.no_show_share"),
        "P9": Challenge("session", sum(node.sessions for node in report.nodes), "fleet.vehicles"),
        "P10": Challenge("overload", _overloads(operations, strategy), "virtual.limits.requests_max=1"),
        "P11": Challenge("lost connection", 0 if report.stations is None else report.stations.lost, "faults"),
        "P12": Challenge("inspected message", report.promises["P12"].checked, "fleet.vehicles"),
        "P13": Challenge("limited site", tight_sites, "network.power"),
        "P14": _lies(lies, roaming),
        "P15": Challenge("line booking", sum(line.booked for line in report.lines), "fleet.classes.0.asks_for=line"),
        "P16": Challenge("party fault", report.run.figures.get("party_fault", 0), "network.parties.0.faults_per_hour"),
    }


def _races(races: Races) -> Challenge:
    """Return the challenge of races.

    A race for a time that was already taken can't end in a double booking, so at least one race must have a winner.
    """
    if races.count and not races.won:
        return Challenge("race with a winner", 0, "fleet.crowds_per_hour")
    return Challenge("race", races.count, "fleet.crowds_per_hour")


def _lies(lies: int, roaming_charges: int) -> Challenge:
    """Return the challenge of lies between companies.

    A company can lie about bills only if partners' drivers charge at its points.
    """
    if lies or roaming_charges:
        return Challenge("lie", lies, "network.companies.0.lies")
    return Challenge("roaming charge", 0, "network.companies")


def _overloads(operations: Operations, strategy: str) -> int:
    """Return the number of requests that a limit has rejected. Without the mailbox, a busy point is a lost race."""
    errors = (*_OVERLOAD_ERRORS, BUSY) if strategy == "mailbox" else _OVERLOAD_ERRORS
    return sum(operations.error.count(operations.errors[error]) for error in errors if error in operations.errors)


def _forwarded(operations: Operations) -> int:
    """Return the number of requests for which a node called another node."""
    return sum(forward_us > 0 for forward_us in operations.forward_us)


def challenge_words(promise: Promise, mode: str) -> str:
    """Describe a promise's challenge: ``58 races``, or ``no race: set fleet.crowds_per_hour``.

    Empty if the promise wasn't checked.
    """
    challenge = promise.challenge
    if challenge is None:
        return ""
    if challenge.count:
        return challenge.words
    where = " in a virtual run" if mode != VIRTUAL and is_ignored(challenge.key, mode) else ""
    return f"{challenge.words}: set {challenge.key}{where}"


def untested_sentence(report: Report) -> str:
    """Return a sentence naming the promises that passed without any challenge; empty if there are none."""
    untested = [name for name, promise in report.promises.items() if promise.shown_verdict == NOT_TESTED]
    if len(untested) == 1:
        untested = [f"{untested[0]} “{PROMISES[untested[0]].title}”"]
    return f"Not tested: {listed(untested)}." if untested else ""
