"""Formats numbers, times and money; the glossary of the report's terms, and explanations of errors."""

import re
from collections.abc import Iterable, Mapping, Sequence
from datetime import UTC, datetime, timedelta, tzinfo

from nodes.domain.tariff import minor_digits
from nodes.problem_types import PROBLEM_TYPES

GLOSSARY: dict[str, str] = {
    "offered": "A request that a vehicle sent. A retry counts again.",
    "accepted": "The node executed the request.",
    "refused": "The point's owner refused, for example because the window was taken. Nothing was done.",
    "unavailable": "There was no decision: the node was unreachable, stopping or overloaded. Nothing was done.",
    "unknown": "There was no response, or one that leaves the outcome open. A retry with the same key resolves it.",
    "from the intended time": "Latency since the time at which the request was due. It includes delays of the load "
    "generator, so that slow responses can't hide the requests behind them (coordinated omission).",
    "from the send time": "Latency since the time at which the request was sent.",
    "p50, p90, p99, p99.9": "Percentiles by nearest rank: 99 of 100 requests took at most the p99. All requests count; "
    "there is no sampling.",
    "trip": "Reservations on points of any nodes, made together: all stops are reserved, or none.",
    "requested window": "A window that a request to reserve names: one for a reservation, one per stop for a trip.",
    "elsewhere": "A stop of a trip that its point did not refuse: the trip was refused because of another stop.",
    "cancel trip": "Cancels a whole trip. Stops that were used, or that it is too late to cancel, are kept.",
    "attempts": "Reservations or points that a vehicle tried until it got one or gave up.",
    "busy": "The point was reserved or charging.",
    "window": "The time that a reservation covers, from its start to its end, the end excluded.",
    "in force": "A reservation is in force from its start until it is released or ends.",
    "wished start": "When the driver wanted to plug in. The waiting time counts from here.",
    "gave up": "The driver ran out of time, attempts or points to try.",
    "refused at start": "The driver came with a reservation, and could not plug in.",
    "no show": "The driver had a reservation and did not come, as the scenario determined.",
    "left": "The run ended before the driver was served.",
    "lost": "The outcome of one of the driver's requests stayed unknown.",
    "epoch": "Number of a node's process: each start raises it.",
    "node, point, session": "A server; a charging point that it owns, for one vehicle at a time; one vehicle's charging.",
    "the scenario's time": "The simulated time of day. In a local run it passes faster than real time.",
    "virtual time": "Simulated time that jumps from event to event. Computing takes none of it.",
    "trace hash": "A hash over every step of a virtual run. Runs with the same hash are identical.",
}

_CLIENT_ERRORS = {
    "unreachable": "There was no connection to the node",
    "disconnected": "The connection broke before the response",
    "timeout": "There was no response in time",
    "not-decided": "The trip was not decided yet when the node responded",
    "no-completion": "There was no response when the run ended",
}
"""Errors that vehicles record themselves. All others are the nodes' problem types."""


def meaning_of(error: str) -> str:
    """Return the explanation of an error; empty if it is unknown."""
    problem = PROBLEM_TYPES.get(error)
    return _CLIENT_ERRORS.get(error, "") if problem is None else problem.title


NOTHING = "\N{EN DASH}"
"""Shown in place of a missing figure."""


_HIDDEN = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]")


def visible(text: str) -> str:
    """Return the text without terminal escape sequences and bidirectional control characters."""
    return _HIDDEN.sub("\N{REPLACEMENT CHARACTER}", text)


def typeset(text: str) -> str:
    """Return the text with typographic apostrophes, and no line break between number and unit."""
    text = re.sub(r"(?<=\w)'", "\N{RIGHT SINGLE QUOTATION MARK}", text)
    return re.sub(r"(?<=\d) (?=(ms|s|min|h|d|kWh)\b|%)", "\N{NO-BREAK SPACE}", text)


def whole(number: float | None) -> str:
    """``5,553``."""
    return NOTHING if number is None else f"{number:,.0f}"


def count(number: int, noun: str) -> str:
    """``1 point``, ``60 points``."""
    return f"{number:,} {noun}{'' if number == 1 else 's'}"


def request_name(f: str) -> str:
    """``cancel trip``: a kind of request in words."""
    return f.replace("_", " ")


def times(number: int) -> str:
    """``once``, ``twice``, ``3 times``."""
    return {1: "once", 2: "twice"}.get(number, f"{number:,} times")


def decimal(number: float | None, digits: int = 1) -> str:
    """``4.7``."""
    return NOTHING if number is None else f"{number:,.{digits}f}"


def share(part: float, all_of: float) -> str:
    """``8.5 %``; never 0 % for a value above 0, and never 100 % for one below 1."""
    if not all_of:
        return NOTHING
    percent = 100 * part / all_of
    if 0 < percent < 0.05:
        return "< 0.1 %"
    if 99.95 <= percent < 100:
        return "> 99.9 %"
    return f"{percent:.0f} %" if percent in (0, 100) else f"{percent:.1f} %"


def figure(value: float | None) -> str:
    """``0.982``, ``17.4``, ``6,454``: three significant digits, or all of a whole number."""
    if value is None:
        return NOTHING
    if value == int(value) or abs(value) >= 999.5:
        return f"{value:,.0f}"
    return f"{value:.3g}" if abs(value) >= 0.0005 else f"{value:.1e}"


def margin(value: float | None) -> str:
    """``+28.4``, with a sign: above 0, the limit holds."""
    if value is None:
        return NOTHING
    sign = "+" if value > 0 else "\N{MINUS SIGN}" if value < 0 else "\N{PLUS-MINUS SIGN}"
    return f"{sign}{figure(abs(value))}"


def staleness(value_ms: float | None) -> str:
    """``0``, ``196 ms``, ``1.2 s``."""
    if value_ms is None:
        return NOTHING
    return "0" if value_ms == 0 else f"{milliseconds(value_ms)} ms" if value_ms < 1_000 else duration(value_ms / 1000)


def size(number: float | None) -> str:
    """``0.4 MB``, ``12.3 MB``."""
    return NOTHING if number is None else f"{number / 1e6:,.1f} MB"


def milliseconds(value: float | None) -> str:
    """``0.42``, ``7.99``, ``98.5``, ``1,234``: three significant digits."""
    if value is None:
        return NOTHING
    return f"{value:.2f}" if value < 9.995 else f"{value:.1f}" if value < 99.95 else f"{value:,.0f}"


def duration(seconds: float | None) -> str:
    """``0.8 s``, ``72 s``, ``9 min 1 s``, ``3 h``, ``2 d 4 h``."""
    if seconds is None:
        return NOTHING
    if seconds < 0:
        return f"\N{MINUS SIGN}{duration(-seconds)}"
    if seconds < 9.95:
        return f"{seconds:.1f} s".replace(".0 s", " s")
    whole_s = round(seconds)
    if whole_s < 100:
        return f"{whole_s} s"
    units = ((86_400, "d"), (3_600, "h"), (60, "min"), (1, "s"))
    at = next(at for at, (size, _) in enumerate(units) if whole_s >= size)
    big, rest = divmod(whole_s, units[at][0])
    small = rest // units[at + 1][0]
    return f"{big} {units[at][1]}" + (f" {small} {units[at + 1][1]}" if small else "")


_ROUNDED_FROM_S = 600


def wait_words(waited_s: float | None) -> str:
    """Return a waiting time: ``none``, ``45 s``, ``24 min``. Long ones are given in whole minutes."""
    if waited_s is not None and waited_s < 0.5:
        return "none"
    if waited_s is not None and waited_s >= _ROUNDED_FROM_S:
        return duration(60 * round(waited_s / 60))
    return duration(waited_s)


def energy(energy_wh: float | None) -> str:
    """``3,664.7 kWh``."""
    return NOTHING if energy_wh is None else f"{energy_wh / 1000:,.1f} kWh"


def power(power_w: float | None) -> str:
    """``22 kW``, ``7.4 kW``."""
    return NOTHING if power_w is None else f"{power_w / 1000:,.1f}".removesuffix(".0") + " kW"


def money(amounts_minor: Mapping[str, int]) -> str:
    """``BRL 5,990.25``; several currencies are not added up."""
    parts = []
    for currency, minor in amounts_minor.items():
        digits = minor_digits(currency)
        parts.append(f"{currency} {minor / 10**digits:,.{digits}f}")
    return " + ".join(parts) or NOTHING


def clock(civil_ms: int, zone: tzinfo, *, seconds: bool = False, date: bool = False) -> str:
    """``17:45``, ``17:45:27``, or ``04 May 17:45``, in the scenario's time zone."""
    return moment(civil_ms, zone).strftime(("%d %b " if date else "") + ("%H:%M:%S" if seconds else "%H:%M"))


def moment(civil_ms: int, zone: tzinfo) -> datetime:
    """Return a time of the scenario in its time zone."""
    return (datetime.fromtimestamp(0, UTC) + timedelta(milliseconds=civil_ms)).astimezone(zone)


def listed(parts: Iterable[str]) -> str:
    """``a, b and c``."""
    found: Sequence[str] = [part for part in parts if part]
    return found[0] if len(found) == 1 else f"{', '.join(found[:-1])} and {found[-1]}" if found else ""


def sentence(text: str) -> str:
    """Return the text with a capital letter and a full stop."""
    return f"{text[:1].upper()}{text[1:].rstrip('.')}." if text else ""
