"""The texts around a verdict: the promises, their violations, the limits, and the summary of a run."""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import orjson
from pydantic import BaseModel, ConfigDict, computed_field

from sim.measure.columns import Tally
from sim.measure.conclusion import Conclusion
from sim.measure.drivers.vehicle_outcomes import Service
from sim.measure.limits.judging import NEVER, UNJUDGED, LimitResult, LimitVerdict
from sim.measure.run_metadata import FAIL, NO_DATA, PASS
from sim.report.wording import count, duration, duration_ms, figure, listed, sentence, share, wait_words
from sim.scenario.limits.parser import parse_limit
from sim.scenario.limits.terms import Number
from sim.scenario.limits.units import compares_shares, shown_unit
from sim.util.wording import LONG_MS, numeral

NOT_TESTED = LimitResult.NOT_TESTED.value
NOT_REACHED = LimitResult.NOT_REACHED.value
_TITLES = ("title", "message", "text", "summary", "check")
_STORIES = ("story", "lines", "steps")
_LINES_MAX = 40
"""Maximum number of lines in a violation's description.

Longer descriptions are cut, but are whole in ``report.json``.
"""
_LINE_MAX = 400
_DIGITS_MAX = 12
_EXCUSES = {
    "fee-waived": ("fee", "rightly waived"),
    "released-unasked": ("booking", "ended by a site or station"),
    "corrected-later": ("session", "corrected later"),
    "unregistered": ("list", "incomplete during a fault"),
    "key-expired": ("repetition", "after the key had expired"),
}
"""A noun and its explanation for the audit's excuses. All other excuses are about a node's time."""


@dataclass(frozen=True, slots=True)
class Story:
    """The description of a violation: title and lines."""

    title: str
    lines: list[str]


def story_of(violation: Any) -> Story:
    """Return the description of a violation. If the audit gives none, the violation's members are listed."""
    if not isinstance(violation, Mapping):
        return Story(_short(_text(violation)), [])
    title_key = next((key for key in _TITLES if violation.get(key)), None)
    story_key = next((key for key in _STORIES if violation.get(key)), None)
    title = "Violation" if title_key is None else _text(violation[title_key])
    lines = _lines(violation[story_key]) if story_key is not None else _members(violation, title_key)
    if lines and title in lines[0]:
        lines = lines[1:]
    return Story(_short(title), [_short(line) for line in _cut(lines)])


def _lines(story: Any) -> list[str]:
    if isinstance(story, str):
        return story.splitlines()
    return [_text(line) for line in story] if isinstance(story, list | tuple) else [_text(story)]


def _members(violation: Mapping[str, Any], title_key: str | None) -> list[str]:
    lines: list[str] = []
    for key, value in violation.items():
        if key == title_key or value in (None, [], {}, ""):
            continue
        lines += [f"{key}: {_text(item)}" for item in (value if isinstance(value, list) else [value])]
    return lines


def _text(value: Any) -> str:
    return value if isinstance(value, str) else orjson.dumps(value, default=str).decode()


def _cut(lines: list[str]) -> list[str]:
    if len(lines) <= _LINES_MAX:
        return lines
    return [*lines[:_LINES_MAX], f"… and {len(lines) - _LINES_MAX} more lines, in report.json"]


def _short(line: str) -> str:
    return line if len(line) <= _LINE_MAX else line[: _LINE_MAX - 1] + "…"


@dataclass(frozen=True, slots=True)
class PromiseText:
    """The text of a promise."""

    title: str
    text: str
    kept: str
    """Part of the sentence that explains a passed run."""


PROMISES: dict[str, PromiseText] = {
    "P1": PromiseText(
        "No double booking",
        "Two reservations in force on one point never overlap, and a point never has two active sessions.",
        "no charger was booked twice",
    ),
    "P2": PromiseText(
        "Acknowledged means durable",
        "What was acknowledged is on disk: no crash loses it.",
        "nothing acknowledged was lost",
    ),
    "P3": PromiseText(
        "Trips are atomic",
        "All stops of a trip are reserved, or none stays reserved.",
        "every trip was atomic",
    ),
    "P4": PromiseText(
        "Exactly one effect per request",
        "Retries with the same key have one effect and the same response, from any node, also after a crash.",
        "every retry had one effect",
    ),
    "P5": PromiseText(
        "Linearizable per point",
        "For each point, one order of the requests, consistent with real time, explains every response.",
        "every point was linearizable",
    ),
    "P6": PromiseText(
        "Owner decides, gossip informs",
        "Only a point's owner changes it; lost, late, repeated or forged gossip never makes a booking wrong.",
        "only owners changed their points",
    ),
    "P7": PromiseText(
        "Views converge",
        "After faults stop, every node's view of every point equals the owner's.",
        "all views converged",
    ),
    "P8": PromiseText(
        "Nothing leaks",
        "No stop stays in doubt, and no-shows free the point by its terms.",
        "no point stayed blocked",
    ),
    "P9": PromiseText(
        "The books balance",
        "Costs and energy are exact; energy never exceeds power times time, nor what the battery can take.",
        "costs and energy were exact",
    ),
    "P10": PromiseText(
        "Bounded everything",
        "Every queue, retry, batch and loop has a limit; beyond it the response is 429 or 503 with Retry-After.",
        "every queue stayed within its limit",
    ),
    "P11": PromiseText(
        "Every watt-hour is billed once",
        "What a charging station's meter counted is billed exactly once, to the driver who took it.",
        "stations' energy was billed once",
    ),
    "P12": PromiseText(
        "Nobody learns another driver's data",
        "No response, event or MQTT message shows a driver's name, card or trip to other drivers, readers or the public.",
        "nobody was shown another driver's data",
    ),
    "P13": PromiseText(
        "No circuit is overloaded",
        "Stations that obey never exceed a limit of their site, whatever crashes; one that doesn't, for 5 minutes at most, "
        "if the node can make room for it.",
        "the nodes overloaded no circuit",
    ),
    "P14": PromiseText(
        "Both companies' books agree",
        "Every bill and credit for a partner's driver reaches that driver's company exactly once. A partner that lies "
        "stops no node, and a bill beyond what the company's own records allow is refused or disputed, with an alert.",
        "the companies' books agreed",
    ),
    "P15": PromiseText(
        "Nobody is passed over",
        "No time is reserved while an older waiting entry fits it, and an entry that fits is booked within five seconds. "
        "It gets one reservation, which costs nothing unless it is used.",
        "nobody in line was passed over",
    ),
    "P16": PromiseText(
        "Outside parties get every CDR",
        "Each bill or credit for an outside party has one CDR, whose id and content never change. It is sent until "
        "confirmed or refused, and can always be pulled. A party's CDRs add up to its statement.",
        "outside parties got every CDR",
    ),
}


@dataclass(frozen=True, slots=True)
class Challenge(Conclusion):
    """The events of a run that put a promise to the test."""

    event: str
    """Kind of the events, such as ``race``."""
    count: int
    key: str
    """The scenario key that makes a run contain this kind of event, with a suggested value if few values work."""
    is_key_set: bool = False
    """Whether the scenario already sets ``key``."""

    @property
    def words(self) -> str:
        """The number of events in words: ``58 races``, ``2 crashes``, ``no race``."""
        if not self.count:
            return f"no {self.event}"
        return count(self.count, self.event, f"{self.event}es" if self.event.endswith("sh") else "")


class Promise(BaseModel):
    """The audit's result for one promise. ``verdict``: ``PASS``, ``FAIL`` or ``NO DATA``."""

    model_config = ConfigDict(frozen=True, defer_build=True)

    verdict: str
    checked: int
    """Number of comparisons."""
    violations: list[Any]
    """The first violations of ``violation_count``, as in the audit's result."""
    violation_count: int
    note: str | None
    """Note on the parts that were not checked, and why."""
    double_bookings: int = 0
    """Number of windows granted over another window, for P1.

    Each double booking counts as several violations, as P1 has three sources.
    """
    excused: dict[str, int] = {}
    """Number of findings that are no violations, by the name of the audit's excuse."""
    challenge: Challenge | None = None
    """The events that put the promise to the test, or None if the promise was not checked or the file is of an
    older version.
    """
    applies: bool = True
    """False if the run lacks the promise's subject, such as a second node or trips. Summaries leave the promise out."""

    @property
    def is_untested(self) -> bool:
        """Whether no event of the run put the promise to the test."""
        return self.challenge is not None and not self.challenge.count

    @computed_field  # type: ignore[prop-decorator]
    @property
    def shown_verdict(self) -> str:
        """The verdict in all files of a run: a promise that has passed without any challenge is ``not tested``."""
        return NOT_TESTED if self.verdict == PASS and self.is_untested else self.verdict

    @property
    def excused_words(self) -> str:
        """The clause that follows the promise's evidence, such as ``; 1 fee rightly waived``; empty without any."""
        counts: Counter[tuple[str, str]] = Counter()
        for excuse, number in self.excused.items():
            counts[_EXCUSES.get(excuse, ("deviation", "explained by a fault or a wrong clock"))] += number
        return "".join(f"; {count(number, noun)} {why}" for (noun, why), number in counts.items())

    @property
    def damage(self) -> str:
        """Extent of the breach in words: ``41 double bookings``, ``3 violations``."""
        if self.double_bookings:
            return count(self.double_bookings, "double booking")
        return count(self.violation_count, "violation")


def promises_from(audit: Mapping[str, Any]) -> dict[str, Promise]:
    """Return all promises from the audit's result; missing promises are ``NO DATA``."""
    return {name: _promise(audit.get(name)) for name in PROMISES}


def _promise(found: Any) -> Promise:
    result: Mapping[str, Any] = found if isinstance(found, Mapping) else {}
    violations = list(result.get("violations") or [])
    verdict = FAIL if violations else str(result.get("verdict", NO_DATA))
    note = result.get("note") or result.get("reason")
    if verdict == NO_DATA and not note:
        note = "nothing in this run could have broken it" if result else "not checked"
    return Promise(
        verdict=verdict,
        checked=int(result.get("checked") or 0),
        violations=violations,
        violation_count=max(len(violations), int(result.get("violation_count") or 0), int(verdict == FAIL)),
        note=None if note is None else str(note),
        double_bookings=int(result.get("double_bookings") or 0),
        excused=result.get("excused") or {},
    )


def model_summary(service: Service, ignored: Sequence[str]) -> str:
    """Return the result of a run without nodes. ``ignored`` lists the parts of the scenario without effect."""
    sentences = served_sentences(service)
    sentences.append("There were no nodes, so there are no latencies, and no promise was checked.")
    sentences += [f"These parts of the scenario had no effect: {listed(ignored)}."] if ignored else []
    return " ".join(sentences)


def nodes_summary(
    promises: Mapping[str, Promise],
    untested: str,
    reserve: Tally,
    points: int,
    trips: Tally,
    limits: Sequence[LimitVerdict],
    service: Service | None,
) -> str:
    """Return the promises that were kept, and the number of limits that held. ``untested`` is the sentence about the
    untested promises. ``reserve`` and ``trips`` are the requests' counts. ``service`` is named if nobody reserved.
    """
    passed = [name for name, promise in promises.items() if promise.verdict == PASS]
    kept = [name for name in passed if promises[name].shown_verdict == PASS]
    sentences = []
    if service is not None and service.vehicles and not reserve.offered and not trips.offered:
        sentences += served_sentences(service)
    sentences += [
        _not_twice(passed, reserve, trips, points),
        kept_sentence(kept),
        untested,
        held_sentence(limits),
        *_untested(limits),
    ]
    return " ".join(filter(None, sentences))


def kept_sentence(names: Sequence[str]) -> str:
    """Return a sentence saying that the named promises were kept.

    P1 is left out, having a separate sentence. The result may be empty.
    """
    others = [PROMISES[name].kept for name in names if name != "P1"]
    return sentence(listed(others)) if others else ""


def _untested(limits: Sequence[LimitVerdict]) -> list[str]:
    untested = sum(limit.result == NOT_TESTED and not limit.saw_nothing for limit in limits)
    if not untested:
        return []
    return [
        f"{count(untested, 'latency limit')} can't fail in virtual time, so {'it was' if untested == 1 else 'they were'} not tested."
    ]


def served_words(service: Service) -> str:
    """Return how many vehicles charged, and how long these vehicles waited."""
    charged = f"{service.served:,} of {count(service.vehicles, 'vehicle')} charged"
    if service.waiting_p50_s is None:
        return charged
    half = wait_words(service.waiting_p50_s)
    most = wait_words(service.waiting_p95_s)
    if most == wait_words(0):
        waits = "at least 95 % of them did not wait"
    elif half == wait_words(0):
        waits = f"at least half of them did not wait, and 95 % waited at most {most}"
    else:
        waits = f"half of them waited at most {half}, and 95 % at most {most}"
    return f"{charged} ({share(service.served, service.vehicles)}); {waits}"


def energy_words(service: Service) -> str:
    """Return how many vehicles left with the wanted energy, and the share of energy delivered; empty if unknown."""
    if service.satisfied is None or not service.wanted_wh:
        return ""
    satisfied = f"{service.satisfied:,} left with the energy they wanted ({share(service.satisfied, service.vehicles)})"
    return f"{satisfied}; {share(service.energy_wh, service.wanted_wh)} of the wanted energy was delivered"


def served_sentences(service: Service) -> list[str]:
    """Return ``served_words`` and ``energy_words`` as sentences."""
    return [sentence(words) for words in (served_words(service), energy_words(service)) if words]


def held_sentence(limits: Sequence[LimitVerdict]) -> str:
    """Return how many of the limits were tested and held; empty without limits."""
    return sentence(held_words(limits))


def held_words(limits: Sequence[LimitVerdict]) -> str:
    """Return ``held_sentence`` as a clause."""
    held = sum(limit.result == PASS for limit in limits)
    untested = sum(limit.result in UNJUDGED for limit in limits)
    if held and held + untested == len(limits) > held:
        return f"{count(held, 'limit')} held ({untested} not tested)"
    if held < len(limits):
        return f"{held} of {count(len(limits), 'limit')} held"
    return {0: "", 1: "The limit held", 2: "Both limits held"}.get(held, f"All {held} limits held")


def why_failed(limit: LimitVerdict) -> str:
    """Return the figure of a limit that failed, or why the limit has no figure to compare."""
    if limit.result == NO_DATA:
        return "no data"
    is_mismatch = limit.margin is None and limit.note not in (None, NEVER)
    return str(limit.note) if is_mismatch else f"it was {measured_sides(limit)[0]}"


def failed_words(limit: LimitVerdict) -> str:
    """Return a limit that failed, with the reason."""
    if limit.result == NO_DATA:
        return f"{limit.limit} has no data"
    _, bound = measured_sides(limit)
    what = "does not hold" if limit.ended_run_s is None else f"ended the run at {duration(limit.ended_run_s)}"
    return f"{limit.limit} {what}: {why_failed(limit)}" + (f", and the bound was {bound}" if bound else "")


def measured_sides(limit: LimitVerdict) -> tuple[str, str]:
    """Return a limit's measured value, and its bound if the limit doesn't state the bound as a number."""
    comparison = parse_limit(limit.limit)
    if isinstance(comparison.left, Number):
        return limit_value(limit, limit.bound), ""
    is_stated = isinstance(comparison.right, Number) or limit.margin is None
    return limit_value(limit, limit.figure), "" if is_stated else limit_value(limit, limit.bound)


def limit_value(limit: LimitVerdict, value: float | None) -> str:
    """Format a side or the margin of a limit, with the figure's unit. A limit that compares unlike things shows no values."""
    if value is None and limit.note == NEVER:
        return "never"
    comparison = parse_limit(limit.limit)
    if value is None or comparison.mismatch is not None:
        return figure(None)
    unit = shown_unit(comparison)
    if unit == "%" or ("%" in limit.limit and compares_shares(comparison)):
        return f"{numeral(round(100 * value, 9), _telling_digits(limit, 4, factor=100))} %"
    if unit == "ms" and abs(value) >= LONG_MS and duration_ms(limit.figure) != duration_ms(limit.bound):
        return duration(value / 1000)
    return f"{numeral(round(value, 9), _telling_digits(limit, 3))} {unit}".rstrip().replace(" /", "/")


def _telling_digits(limit: LimitVerdict, usual: int, factor: int = 1) -> int:
    """Return how many significant digits show on which side of its bound a limit's figure is."""
    if limit.figure is None or limit.bound is None:
        return usual
    value = round(factor * limit.figure, 9)
    bound = round(factor * limit.bound, 9)
    for digits in range(usual, _DIGITS_MAX):
        shown, shown_bound = (float(numeral(side, digits, grouped=False)) for side in (value, bound))
        # People see the bound as it is written in the limit, or rounded like the figure.
        if all((shown > seen, shown < seen) == (value > bound, value < bound) for seen in (bound, shown_bound)):
            return digits
    return _DIGITS_MAX


def _not_twice(kept: Sequence[str], reserve: Tally, trips: Tally, points: int) -> str:
    if not reserve.accepted and not trips.accepted:
        offered = reserve.offered + trips.offered
        asked = {0: "none asked to", 1: "the only request was not accepted"}.get(
            offered, f"none of {offered:,} requests was accepted"
        )
        return f"No vehicle reserved a charger ({asked}), so none could be booked twice."
    acknowledged = count(reserve.accepted, "acknowledged reservation")
    if trips.accepted:
        acknowledged = listed([acknowledged if reserve.accepted else "", count(trips.accepted, "acknowledged trip")])
    if "P1" not in kept:
        return f"{acknowledged} on {count(points, 'point')}; whether they overlap was not checked."
    return f"No charger was booked twice: {acknowledged} on {count(points, 'point')}, 0 overlaps."
