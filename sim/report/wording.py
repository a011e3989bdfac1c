"""The report's glossary, explanations of errors, and formatting of times and money.

Also re-exports the formatters of ``sim.util.wording``.
"""

import re
from collections.abc import Mapping
from datetime import UTC, date, datetime, timedelta, tzinfo

from nodes.domain.amounts import minor_digits
from nodes.responses.problem_types import PROBLEM_TYPES
from sim.util.wording import (
    NOTHING,
    count,
    decimal,
    duration,
    duration_ms,
    energy,
    figure,
    listed,
    margin,
    milliseconds,
    power,
    sentence,
    share,
    size,
    times,
    whole,
)

__all__ = [
    "GLOSSARY",
    "NOTHING",
    "clock",
    "count",
    "decimal",
    "duration",
    "duration_ms",
    "energy",
    "figure",
    "listed",
    "margin",
    "meaning_of",
    "milliseconds",
    "moment",
    "money",
    "power",
    "request_name",
    "sentence",
    "share",
    "size",
    "staleness",
    "times",
    "typeset",
    "visible",
    "wait_words",
    "whole",
]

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
    "busy": "The point was reserved, or a vehicle was plugged in.",
    "charging, idle": "A vehicle that is plugged in takes energy; it has the energy that its driver wanted.",
    "satisfied": "The vehicle left with the energy that its driver wanted.",
    "window": "The time that a reservation covers, from its start to its end, the end excluded.",
    "in force": "A reservation is in force from its start until it is released or ends.",
    "wished start": "When the driver wanted to plug in. The waiting time counts from here.",
    "gave up": "The driver ran out of time, attempts or points to try.",
    "refused at start": "The driver came with a reservation, and could not plug in.",
    "not allowed": "The points' terms don't allow what the driver asked for, whether they are free or not.",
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
    "in-line": "No point was free, so the driver got a place in line",
    "no-completion": "There was no response when the run ended",
}
"""Explanations of the errors that vehicles record themselves. All other errors are the nodes' problem types."""


def meaning_of(error: str) -> str:
    """Return the explanation of an error; empty for an unknown error."""
    problem = PROBLEM_TYPES.get(error)
    return _CLIENT_ERRORS.get(error, "") if problem is None else problem.title


_HIDDEN = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]")


def visible(text: str) -> str:
    """Return the text without terminal escape sequences and bidirectional control characters."""
    return _HIDDEN.sub("\N{REPLACEMENT CHARACTER}", text)


def typeset(text: str) -> str:
    """Return the text with typographic quotes and apostrophes, and no line break between number and unit."""
    text = re.sub(r"(?<!\w)'([^']+)'", "\N{LEFT SINGLE QUOTATION MARK}\\1\N{RIGHT SINGLE QUOTATION MARK}", text)
    text = re.sub(r"(?<=\w)'", "\N{RIGHT SINGLE QUOTATION MARK}", text)
    return re.sub(r"(?<=\d) (?=(ms|s|min|h|d|kWh)\b|%)", "\N{NO-BREAK SPACE}", text)


def request_name(f: str) -> str:
    """Return a kind of request in words, such as ``cancel trip``."""
    return f.replace("_", " ")


def staleness(value_ms: float | None) -> str:
    """Format the staleness of a view: ``0``, ``196 ms``, ``1.2 s``."""
    if value_ms is None:
        return NOTHING
    return "0" if value_ms == 0 else f"{milliseconds(value_ms)} ms" if value_ms < 1_000 else duration(value_ms / 1000)


_ROUNDED_FROM_S = 600


def wait_words(waited_s: float | None) -> str:
    """Format a waiting time: ``none``, ``45 s``, ``24 min``. Long waits are given in whole minutes."""
    if waited_s is not None and waited_s < 0.5:
        return "none"
    if waited_s is not None and waited_s >= _ROUNDED_FROM_S:
        return duration(60 * round(waited_s / 60))
    return duration(waited_s)


def money(amounts_minor: Mapping[str, int]) -> str:
    """Format amounts by currency, as ``BRL 5,990.25``. Several currencies are not added up."""
    parts = []
    for currency, minor in amounts_minor.items():
        digits = minor_digits(currency)
        parts.append(f"{currency} {minor / 10**digits:,.{digits}f}")
    return " + ".join(parts) or NOTHING


def clock(civil_ms: int, zone: tzinfo, *, seconds: bool = False, date: bool = False) -> str:
    """Format a time as ``17:45``, ``17:45:27``, or ``04 May 17:45``, in the scenario's time zone."""
    return moment(civil_ms, zone).strftime(("%d %b " if date else "") + ("%H:%M:%S" if seconds else "%H:%M"))


_AUDIT_TIMES = re.compile(r"(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d\.\d{3})(?:, (\d\d:\d\d:\d\d\.\d{3})(?=\)))?")
"""Matches a date and time in UTC as written by ``sim.audit.violation_story``, for a window also the end on the same
day.
"""


def in_zone(message: str, zone: tzinfo, today: date | None = None) -> str:
    """Return a message of the audit with its times in the scenario's time zone. Only days other than ``today`` are named."""

    def localise(found: re.Match[str]) -> str:
        day, *times_of_day = filter(None, found.groups())
        moments = [datetime.fromisoformat(f"{day}T{time}Z").astimezone(zone) for time in times_of_day]
        times = ", ".join(local.time().isoformat("milliseconds") for local in moments)
        return times if today in (None, moments[0].date()) else f"{moments[0].day} {moments[0]:%b} {times}"

    return _AUDIT_TIMES.sub(localise, message)


def moment(civil_ms: int, zone: tzinfo) -> datetime:
    """Return a time of the scenario in its time zone."""
    return (datetime.fromtimestamp(0, UTC) + timedelta(milliseconds=civil_ms)).astimezone(zone)
