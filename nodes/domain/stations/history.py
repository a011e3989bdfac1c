"""The history of stations: their events, their times online, and the times at which their node ran."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from enum import StrEnum
from typing import Annotated

from nodes.domain.fields import Millis, Value

EVENTS_KEPT = 100
"""Number of events kept per kind and station, so that a station that keeps reconnecting doesn't displace its faults."""
SPANS_KEPT = 1_000
"""Number of online spans kept per station, and of runs kept per node.

A station adds at most one span an hour, and one span with each run.
"""


class EventKind(StrEnum):
    """The category of a station's event."""

    CONNECTION = "connection"
    BOOT = "boot"
    FAULT = "fault"
    SECURITY = "security"
    FIRMWARE = "firmware"
    CARD = "card"
    """A card was refused."""
    COMMAND = "command"
    """A call to the station has failed."""
    MESSAGE = "message"
    """A message of the station was refused."""


@dataclass(frozen=True, slots=True, kw_only=True)
class StationEvent:
    """An entry of a station's history."""

    id: Annotated[int, Value("the entry's id; a node's later entries have higher ids", 4_294_967_297)]
    station_id: str
    kind: EventKind
    code: Annotated[
        str,
        Value(
            "a code for what has happened, or for why a card was refused; `skipped`: there were too many "
            "events at once",
            "unknown",
        ),
    ]
    at_ms: Millis
    last_ms: Millis
    count: Annotated[int, Value("how often the event occurred from `at_ms` to `last_ms`", 1)] = 1
    connector: int | None = None
    id_tag: Annotated[
        str | None, Value("identifier of the refused card, unless it is a PIN or comes from an app", "04A1B2C3")
    ] = None
    detail: Annotated[
        str | None, Value("details of the event, in English or in the station's own words", "Rejected")
    ] = None


@dataclass(frozen=True, slots=True, kw_only=True)
class EventQuery:
    """A query for station events, newest first."""

    station_id: str | None = None
    """The station whose events are wanted. None: all stations."""
    kinds: tuple[EventKind, ...] = ()
    """The kinds of event that are wanted. Empty: all kinds."""
    before: int | None = None
    """If given, only events with a lower id are returned."""
    limit: int = 50


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeRun:
    """The time for which a process of the node has run."""

    id: int
    """The epoch of the process."""
    started_ms: Millis
    alive_ms: Millis
    """When the process stopped, or was last known to run."""


@dataclass(frozen=True, slots=True, kw_only=True)
class OnlineSpan:
    """A station's connections that began within one hour and one run of the node."""

    id: int
    station_id: str
    epoch: int
    from_ms: Millis
    resumed_ms: Millis
    """When the span's last connection began."""
    gaps_ms: int = 0
    """Total time between the span's connections."""
    to_ms: Millis | None = None
    """End of the span. None: the span lasts as long as the node's run."""


@dataclass(frozen=True, slots=True)
class Uptime:
    """A period, divided into the time in which a station was online, was offline, or its node was down."""

    from_ms: Annotated[
        int, Value("start of the period, or the station's first known connection if that is later", 1_793_602_800_000)
    ]
    online_ms: int
    offline_ms: Annotated[int, Value("time in which the node ran and the station wasn't connected", 0)]
    node_down_ms: Annotated[int, Value("time in which the node didn't run", 0)]


def uptime(spans: Sequence[OnlineSpan], runs: Iterable[NodeRun], from_ms: int, to_ms: int) -> Uptime:
    """Compute a station's uptime in a period, as far as records of the period exist."""
    by_epoch = {run.id: run for run in runs}
    spans = [span for span in spans if span.epoch in by_epoch]
    known = [span.from_ms for span in spans] or [run.started_ms for run in by_epoch.values()]
    from_ms = min(to_ms, max(from_ms, min(known, default=to_ms)))

    def overlap_ms(start_ms: int, end_ms: int) -> int:
        return max(0, min(end_ms, to_ms) - max(start_ms, from_ms))

    online_ms = 0
    for span in spans:
        online_ms += overlap_ms(span.resumed_ms, span.to_ms or by_epoch[span.epoch].alive_ms)
        if flapping_ms := overlap_ms(span.from_ms, span.resumed_ms):  # its gaps count as evenly spread
            online_ms += max(0, flapping_ms - span.gaps_ms * flapping_ms // (span.resumed_ms - span.from_ms))
    # Runs and spans overlap if the clock was set back.
    running_ms = min(to_ms - from_ms, sum(overlap_ms(run.started_ms, run.alive_ms) for run in by_epoch.values()))
    online_ms = min(online_ms, running_ms)
    return Uptime(from_ms, online_ms, running_ms - online_ms, to_ms - from_ms - running_ms)
