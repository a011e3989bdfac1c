"""Hints for unknown keys of a scenario: the key that was probably meant, also for the words of k6, Locust and Gatling."""

import re
from dataclasses import replace
from difflib import get_close_matches
from functools import lru_cache

from nodes.util.documents import Problem
from sim.scenario.keys.listing import all_paths
from sim.scenario.keys.units import factor_between, stem_and_unit
from sim.scenario.thousands import text_at
from sim.util.wording import numeral

_UNKNOWN_KEY = re.compile(r"(unknown key '([\w-]+)'); (?:known keys: .*|did you mean '(\w+)'\?)")
_UNIT_SUFFIX = re.compile(r"_(us|ms|s|min|h|w|wh|m)$")
_NUMBER = re.compile(r"""(?:["'\w-]+\s*:\s*)?(\d+(?:\.\d+)?)\s*(ms|s|m|min|h|d)?\s*(?:[,}#]|$)""")
"""A number, perhaps with a unit of time, after its key unless the number comes from ``--set``."""
_TYPO_SIMILARITY = 0.78
"""Least similarity of a misspelt key and the real key. ``duration`` and ``description`` have 0.63."""

_SYNONYMS = {
    "time.duration_s": "duration maxduration runtime during length",
    "time.drain_s": "gracefulstop gracefulrampdown stoptimeout",
    "network.nodes": "servers replicas instances",
    "network.points": "chargers chargingpoints",
    "fleet.vehicles": "iterations rampusers drivers cars clients",
    "fleet.users": "vus constantconcurrentusers",
    "fleet.pause_s": "waittime sleep pause",
    "fleet.rate_per_s": "rate arrivalrate constantuserspersec",
    "fleet.ramp": "rampup rampuserspersec inject injection shape executor",
    "fleet.crowds": "crowd races contention spike burst atonceusers concurrency",
    "fleet.crowds[].drivers": "size",
    "fleet.crowds[].every_s": "rate rps interval",
    "fleet.crowds[].at_s": "after from",
    "fleet.arrivals[].from_s": "after",
    "fleet.classes": "scenarios tasks userclasses",
    "fleet.classes[].share": "weight",
    "fleet.ramp[].at_s": "at time",
    "fleet.ramp[].rate_per_s": "rate",
    "fleet.ramp[].users": "vus",
    "faults": "chaos failures crash crashes kill",
    "faults[].kind": "type fault action",
    "faults[].at_s": "time when start starttime after from",
    "faults[].for_s": "duration during length",
    "faults[].node": "server target",
    "client.timeout_ms": "timeout",
    "virtual.limits.mailbox_capacity": "mailbox mailboxcapacity mailboxsize mailboxlength queuesize queuelength",
    "slo": "thresholds threshold assertions checks limits sla slos",
    "the option --target URL": "host hosts url baseurl target",
}
"""The words that people try for each key, in lower case, without underscores and without a unit."""

_STAGES = (
    "a stage such as {duration: 40s, target: 50} is two points of fleet.ramp, whose times count from the start: "
    "[{at_s: 0s, rate_per_s: 0}, {at_s: 40s, rate_per_s: 50}]; for VUs, write users instead of rate_per_s"
)
_OTHER_MEANINGS = {
    _STAGES: "stages startrate startvus ramp.duration ramp.during ramp.target",
    "to add 5 users a second up to 50, write under fleet: ramp: [{at_s: 0s, users: 0}, {at_s: 10s, users: 50}]": (
        "spawnrate hatchrate rampconcurrentusers"
    ),
    "rates count vehicles, which make several requests each; 50 vehicles a second are fleet.rate_per_s: 50": (
        "rps throttle throughput"
    ),
    "a rate needs no pool of users, so leave this key out; for a closed model, write fleet.users": "maxvus preallocatedvus",
    "fleet.pause_s is a user's pause between visits, and a class's think_s is the wait after a refusal": (
        "thinktime pace classes.waittime classes.sleep classes.pause"
    ),
}
"""Advice for the words of other tools that no key replaces alone. A word may be limited to the items of a list."""

_FAULT_END_WORDS = ("until", "to", "end", "endtime", "stop")

_UNKNOWN_KIND = re.compile(r"expected one of .*, found '([\w -]+)'.*")
_FAULT_SYNONYMS = {
    "crash": "kill sigkill stop restart reboot down outage shutdown terminate",
    "pause": "freeze hang suspend sigstop",
    "partition": "split netsplit disconnect isolate",
    "delay": "latency lag slow",
    "loss": "drop packetloss",
}


def with_hint(problem: Problem) -> Problem:
    """Return the problem with the best hint if the problem is an unknown key or fault, and otherwise unchanged."""
    if re.fullmatch(r"faults\[\d+\]\.kind", problem.path) and (kind := _UNKNOWN_KIND.fullmatch(problem.message)):
        return _with_fault_hint(problem, kind[1])
    match = _UNKNOWN_KEY.fullmatch(problem.message)
    if match is None:
        return problem
    complaint, key, similar_key = match.groups()
    path = re.sub(r"\[\d+\]", "[]", problem.path)
    is_key_of_other_faults = path in all_paths()
    is_misspelt = similar_key is not None and _is_misspelling(key, similar_key)
    section = path.rpartition(".")[0]
    if advice := _advice_for(key, section):
        return replace(problem, message=f"{complaint}; {advice}")
    if conversion := _conversion(problem, key, section, similar_key):
        return replace(problem, message=f"{complaint}; {conversion}")
    if is_key_of_other_faults or is_misspelt:
        return problem
    same_name = _paths_with_name(key, section)
    meant = _in_section(same_name, section) or _paths_for_synonym(key, section) or same_name
    if meant:
        return replace(problem, message=f"{complaint}; did you mean {' or '.join(meant)}?")
    if similar_key is not None and not section:
        known = ", ".join(path for path in all_paths() if "." not in path)
        return replace(problem, message=f"{complaint}; known keys: {known}")
    return problem


def _conversion(problem: Problem, key: str, section: str, similar_key: str | None) -> str:
    """Return the line that was probably meant if its key has another unit; otherwise an empty string."""
    stem = stem_and_unit(key)[0]
    same_stem = [path for path in all_paths() if stem_and_unit(path.rpartition(".")[2])[0] == stem]
    similar = [f"{section}.{similar_key}"] if similar_key is not None and section else []
    candidates = (_in_section(same_stem, section), _paths_for_synonym(stem, section), similar, same_stem)
    convertible = ({path: factor for path in paths if (factor := factor_between(key, path))} for paths in candidates)
    factors = next(filter(None, convertible), {})
    if not factors or 1 in factors.values():
        return ""
    number = _NUMBER.match(text_at(problem))
    if number and number[2]:  # a duration with a unit means the same under every key
        return f"did you mean {' or '.join(factors)}, with the same value?"
    value = float(number[1]) if number else 1
    lines = " or ".join(f"{path}: {numeral(value * factor, grouped=False)}" for path, factor in factors.items())
    return f"did you mean {lines}?" if number else f"convert the value, because {key}: 1 would be {lines}"


def _with_fault_hint(problem: Problem, word: str) -> Problem:
    for kind, words in _FAULT_SYNONYMS.items():
        if _plain_word(word) in words.split():
            return replace(problem, message=f"there is no fault {word!r}; did you mean {kind!r}?")
    return problem


def _is_misspelling(key: str, real_key: str) -> bool:
    return bool(get_close_matches(key.lower(), [real_key], cutoff=_TYPO_SIMILARITY))


@lru_cache(maxsize=1024)  # each unknown key is compared with all known keys
def _plain_word(key: str) -> str:
    """Return a key without its unit and its style of spelling: ``maxduration`` for ``max_duration_s`` and ``maxDuration``."""
    return re.sub(r"[_-]", "", _UNIT_SUFFIX.sub("", key.lower()))


def _advice_for(key: str, section: str) -> str:
    """Return the advice for a word that means something else in other tools, or an empty string."""
    if section == "faults[]" and _plain_word(key) in _FAULT_END_WORDS:
        return "a fault begins at at_s and lasts for_s, so write the difference as for_s"
    if section.partition(".")[0] not in ("", "fleet") or section == "fleet.crowds[]":
        return ""
    names = {_plain_word(key), f"{section.removeprefix('fleet.').removesuffix('[]')}.{_plain_word(key)}"}
    return next((advice for advice, words in _OTHER_MEANINGS.items() if not names.isdisjoint(words.split())), "")


def _paths_for_synonym(key: str, section: str) -> list[str]:
    """Return the key for which people try this word, preferably a key of the section in which the word stands."""
    if section.startswith(("race", "sweep", "network.sites")):  # the same words mean other things there
        return []
    paths = [path for path, words in _SYNONYMS.items() if _plain_word(key) in words.split()]
    outside_lists = [path for path in paths if "[]" not in path]
    return (_in_section(paths, section) or outside_lists or paths)[:1]


def _paths_with_name(key: str, section: str) -> list[str]:
    """Return the keys of the same name, with or without a unit, preferably those of the section."""
    paths = [path for path in all_paths() if _plain_word(path.rpartition(".")[2]) == _plain_word(key)]
    return _in_section(paths, section) or paths


def _in_section(paths: list[str], section: str) -> list[str]:
    return [path for path in paths if section and path.rpartition(".")[0] == section]
