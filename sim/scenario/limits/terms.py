"""The figures of a run that limits may name, and the terms into which ``sim.scenario.limits.parser`` parses a limit."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Literal, NamedTuple

from sim.scenario.limits.of_sites import OF_POWER
from sim.scenario.site_power.economics import OF_ECONOMICS, PAYBACK

KINDS = ("reserve", "cancel", "start", "meter", "stop", "trip", "cancel_trip", "operate", "read", "move", "leave")
"""Kinds of request, named as in histories."""
OUTCOMES = ("accepted", "refused", "unavailable", "unknown")
ROUTES = ("local", "forwarded")
NAMED_TAGS = ("class", "node", "owner")
"""The tags of requests whose values a scenario names, as in ``node.server2``."""
Tags = tuple[tuple[str, str], ...]
"""Pairs of a tag and its value (``sim.measure.request_table``)."""
BYSTANDERS = "bystanders"
"""The tag of the requests beside a fault or a large crowd (``sim.measure.faults.bystanders``). It is its own value."""
LARGE_CROWD_MIN = 50
"""Fewest drivers of a crowd that has bystanders. As for the headroom, fewer requests at once are no peak."""
OWN = "own."
"""Prefix of the figures that a user's behaviours record."""
OWN_NAME = re.compile(r"[a-z][a-z0-9_]{0,39}")
OWN_NAME_WORDS = "up to 40 lower-case letters, digits and _, with a letter first"
OWN_NAMES_MAX = 50
"""Most names of own figures in a run. Each figure gets a chart, and the page must stay small."""
OWN_FUNCTIONS = ("count", "sum")
"""The functions that only own figures have."""
TOTAL_LATENCY = "total_latency_ms"
MAILBOX_LENGTH = "mailbox_length"
MQTT_MESSAGES = "mqtt_messages"
"""The messages that all nodes published and received. Only their rate exists, which is the broker's load."""

COUNTS: dict[str, str] = {
    "offered": "requests that vehicles sent",
    "accepted": "of these, done",
    "refused": "of these, decided against by the point's owner",
    "unavailable": "of these, not decided",
    "unknown": "of these, without a response that says whether they had an effect",
    "timed_out": "of the unknown ones, those that timed out",
    "retried": "of the offered ones, retries with the same idempotency key",
    "goodput": "accepted and refused: the network gave a decision",
}
"""Descriptions of the figures that count requests, of all kinds (``offered``) or of a single kind
(``reserve.offered``).
"""
DISTRIBUTIONS: dict[str, str] = {
    "latency_ms": "from when a request should have been sent to its response",
    "sent_latency_ms": "from when a request was sent to its response",
    TOTAL_LATENCY: "from when a request's first attempt should have been sent to the response to its last attempt",
    "queue_ms": "of a request's latency, in the mailbox of the point; of a trip, until its coordinator begins it",
    "service_ms": "of that, until the point's owner has decided and written to disk; of a trip, its coordinator",
    "staleness_ms": "time from a change's commit until a node that holds the point knows the change",
    MAILBOX_LENGTH: "the longest queue of a point in each step of the load, in its mailbox or in a line before the mailbox",
    "waited_s": "of served vehicles, from the wished start to plugging in",
}
"""Descriptions of the figures with a value per request, vehicle, view or step.

A limit applies to a percentile, the mean or an extreme of the values.
"""
OF_REQUESTS = frozenset({"latency_ms", "sent_latency_ms", TOTAL_LATENCY, "queue_ms", "service_ms"})
"""Distributions with a value per request.

Each can be restricted by tags, to a kind and to an outcome: ``node.server2.reserve.accepted.latency_ms``.
"""
OF_STATIONS: dict[str, str] = {
    "ocpp.latency_ms": "from when a station sent a call to its response or timeout",
    "ocpp.calls": "calls and handshakes of stations",
    "ocpp.refused": "of these, answered without accepting the station or the card",
    "ocpp.errors": "of these, those with a CALLERROR, an invalid response, or none",
    "ocpp.accepted_stations": "stations that were accepted",
    "ocpp.lost_connections": "connections that the central system or the network ended",
    "ocpp.recovery_s": "longest time from a storm's end until all its stations were back",
}
"""Figures of charging stations. The first four can be restricted to an action: ``ocpp.Authorize.errors``."""
BY_ACTION = tuple(OF_STATIONS)[:4]
ACTIONS = (
    "Connect", "BootNotification", "Heartbeat", "StatusNotification", "Authorize", "StartTransaction", "MeterValues",
    "StopTransaction", "TransactionEvent",
)  # fmt: skip


class Scalar(NamedTuple):
    """The declaration of a figure with a single value for the run. ``sim.measure.limits.figures`` computes the value."""

    description: str
    unit: str
    """A key of ``sim.scenario.limits.units.UNITS``, or else ``count``, ``mean``, or ``index`` for a number from 0 to 1."""
    needs: Literal["anything", "nodes", "real nodes"] = "anything"
    """What a run needs to have the figure. In a run without that, a limit on the figure doesn't count."""
    is_live: bool = False
    """Whether the figure is known during the run, so that a limit on it can end the run."""


HEADROOM = "headroom"
OF_RUN = {
    "jain_fairness": Scalar(
        "Jain's index of the shares of each class's vehicles that got a charger; 1: all classes alike",
        "index",
        is_live=True,
    ),
    "gini": Scalar("Gini coefficient of the demand for points: 0: all alike, 1: one point had all", "index"),
    "attempts_per_intent": Scalar("reservations or points that a vehicle tried, on average", "mean", is_live=True),
    "served_share": Scalar("of the vehicles that are done, the share that charged", "%", is_live=True),
    "satisfied_share": Scalar(
        "of the vehicles that are done, the share that left with the energy that they wanted", "%", is_live=True
    ),
    "no_show_share": Scalar(
        "of the vehicles that are done, the share that reserved and didn't come", "%", is_live=True
    ),
    "energy_share": Scalar("of the energy that vehicles wanted, the share that they got", "%"),
    "utilisation": Scalar(
        "of the points' time, the share in which they were reserved or a vehicle was plugged in", "%"
    ),
    "charging_share": Scalar("of the points' time, the share in which a vehicle took energy", "%"),
    "idle_share": Scalar(
        "of the points' time, the share in which a vehicle had its energy and was still plugged in", "%"
    ),
    "recovery_s": Scalar(
        "longest time from a fault's end to full recovery, by the history's clock", "s", "nodes", is_live=True
    ),
    "double_bookings": Scalar(
        "reservations that were granted although another reservation held some of their time", "count", "nodes"
    ),
    "races": Scalar("groups of simultaneous requests for overlapping, free time at one point", "count", "nodes"),
    HEADROOM: Scalar("how many times the load the nodes would take, by their busiest resource", "mean", "nodes"),
    "peak_cpu_share": Scalar("highest share of a core that a node used in a step of the load", "%", "nodes"),
    "peak_memory_mb": Scalar("highest resident memory of a node during the load", "MB", "real nodes"),
    "memory_growth_mb": Scalar("greatest growth of a node's memory in the second half of the load", "MB", "real nodes"),
}
"""The figures with a single value that belong to no site."""
OF_USAGE = ("peak_cpu_share", "peak_memory_mb", "memory_growth_mb")
"""Figures of the nodes' processes."""
_OF_NODES = (
    OF_REQUESTS
    | set(OF_STATIONS)
    | {"unavailable", "unknown", "timed_out", "retried", "goodput", "staleness_ms", MAILBOX_LENGTH, MQTT_MESSAGES}
    | {name for name, scalar in OF_RUN.items() if scalar.needs != "anything"}
)
SCALARS = {name: scalar.description for name, scalar in OF_RUN.items()} | OF_POWER | OF_ECONOMICS
"""Descriptions of all figures with a single value for the run."""
LIVE_SCALARS = frozenset(name for name, scalar in OF_RUN.items() if scalar.is_live)
LIVE_DISTRIBUTIONS = OF_REQUESTS | {"waited_s"}
"""Distributions that are known during the run."""

_PERCENTILES = {f"p{name}": float(name) / 100 for name in ("1", "5", "10", "25", "50", "75", "90", "95", "99")}
FUNCTIONS: dict[str, float | None] = {
    **_PERCENTILES,
    "p99_9": 0.999,
    "p99_99": 0.9999,
    "mean": None,
    "min": 0.0,
    "max": 1.0,
}
"""The usual functions of a distribution, each mapped to its quantile, or to None for the mean."""
RATE = "rate"
"""Name of the function that turns a count into a rate per second."""


def quantile_of(function: str) -> float | None:
    """Return the quantile that a function of a distribution takes (0: minimum, 1: maximum), or None for the mean."""
    # Not a division: 99.9 / 100 is above 0.999, which can be one rank higher.
    return FUNCTIONS[function] if function in FUNCTIONS else float(f"{function[1:].replace('_', '.')}e-2")


def figure_names() -> Iterator[str]:
    """Yield the names of all figures, for error messages."""
    yield from COUNTS
    yield from DISTRIBUTIONS
    yield MQTT_MESSAGES
    yield from SCALARS
    yield from OF_STATIONS


Operator = Literal["+", "-", "*", "/"]
Relation = Literal["<", "<=", ">", ">=", "=="]


@dataclass(frozen=True, slots=True)
class Number:
    """A numeric literal."""

    value: float
    unit: str = field(default="", compare=False)
    """A key of ``sim.scenario.limits.units.UNITS``, or empty. With ``%``, ``value`` is already divided by 100."""
    text: str = field(default="", compare=False)
    """The number as written."""


@dataclass(frozen=True, slots=True)
class Figure:
    """A reference to a figure of the run. ``function`` is set for distributions and rates only."""

    name: str
    kind: str | None = None
    """Kind of request, or None for all kinds."""
    outcome: str | None = None
    """Outcome of the requests, or None for all outcomes."""
    function: str | None = None
    site: str | None = None
    """Name of a site as written in the limit, or None for all sites."""
    tags: Tags = ()
    """The class, node, owner, point and route as written in the limit, as far as the limit names these."""
    window_s: tuple[float, float] | None = None
    """Start and end of the window in which the requests were due, in seconds of civil time, or None for the whole
    run.
    """

    @property
    def vehicle_class(self) -> str | None:
        """Name of a vehicle class as written in the limit, or None for all classes."""
        return dict(self.tags).get("class")

    @property
    def own_name(self) -> str | None:
        """The name under which a behaviour records the figure, or None for a built-in figure."""
        return self.name.removeprefix(OWN) if self.name.startswith(OWN) else None

    @property
    def is_of_bystanders(self) -> bool:
        """Whether the figure has the tag ``bystanders``."""
        return (BYSTANDERS, BYSTANDERS) in self.tags

    @property
    def selection(self) -> Tags:
        """The tags other than ``bystanders`` that a request must have to count, with its kind and outcome."""
        tags = *self.tags, ("kind", self.kind), ("outcome", self.outcome)
        return tuple((tag, value) for tag, value in tags if value is not None and tag != BYSTANDERS)

    @property
    def needs_nodes(self) -> bool:
        """Whether the figure concerns latencies or faults, and so has no data in a run without nodes."""
        return self.name in _OF_NODES or any(tag != "class" for tag, _ in self.tags)

    @property
    def needs_real_nodes(self) -> bool:
        """Whether the figure has no data in virtual time."""
        return self.name in OF_RUN and OF_RUN[self.name].needs == "real nodes"

    @property
    def is_live(self) -> bool:
        """Whether the figure is known during the run."""
        is_known = self.name in COUNTS or self.name in LIVE_SCALARS or self.name in LIVE_DISTRIBUTIONS
        return is_known and self.site is None and not self.is_of_bystanders


@dataclass(frozen=True, slots=True)
class Term:
    """A binary operation."""

    operator: Operator
    left: Value
    right: Value
    is_error_rate: bool = field(default=False, compare=False)
    """Whether the limit writes this term as ``error_rate``."""


Value = Number | Figure | Term


@dataclass(frozen=True, slots=True)
class Comparison:
    """A parsed limit."""

    relation: Relation
    left: Value
    right: Value
    mismatch: str | None = None
    """The reason why the sides can't be compared, with the line that was probably meant. Such a limit never holds."""

    @property
    def needs_nodes(self) -> bool:
        """Whether any figure of the limit has no data in a run without nodes."""
        return any(figure.needs_nodes for figure in self.figures)

    @property
    def figures(self) -> list[Figure]:
        """All figures in the limit."""
        return [*figures_in(self.left), *figures_in(self.right)]

    @property
    def payback(self) -> tuple[Figure, float] | None:
        """The figure and the years if the limit has the form ``payback_years <= 8``, otherwise None."""
        match self:
            case Comparison("<" | "<=", Figure(name) as figure, Number(years)) if name == PAYBACK and years > 0:
                return figure, years
            case _:
                return None


def figures_in(value: Value) -> list[Figure]:
    """Return the figures of one side of a limit, from left to right."""
    match value:
        case Figure():
            return [value]
        case Term():
            return [*figures_in(value.left), *figures_in(value.right)]
        case Number():
            return []
