"""Limits on a run's figures (service-level objectives): the available figures, the expressions over them, and their
parser.

Examples: ``p99(reserve.latency_ms) < 50``, ``goodput >= 0.9 * offered``. The grammar::

    limit    = sum ("<" | "<=" | ">" | ">=") sum ["from" number "s"] ["until" number "s"]
    sum      = product {("+" | "-") product}
    product  = factor {("*" | "/") factor}
    factor   = number ["%"] | figure | function "(" figure ")" | "(" sum ")"
    figure   = [kind "."] [outcome "."] name | ["site." site "."] ["class." class "."] name
    function = "p0" | … | "p99_5" | … | "p100" | "mean" | "min" | "max" | "rate"

``NAME_FUNCTION`` is short for ``FUNCTION(NAME)``: ``staleness_ms_p99``. ``p99.9`` may be written for ``p99_9``.
``sim.measure.limits`` evaluates limits.
"""

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from math import inf
from typing import Annotated, Any, Literal, cast

from pydantic import Field, GetJsonSchemaHandler, model_validator
from pydantic_core import CoreSchema

from nodes.documents.problems import suggestion
from sim.scenario.economics import OF_ECONOMICS, PAYBACK
from sim.scenario.quantities import ScenarioModel, Seconds
from sim.scenario.site_limits import OF_GROUPS, OF_POWER

KINDS = ("reserve", "cancel", "start", "meter", "stop", "trip", "cancel_trip", "operate", "read", "move", "leave")
"""Kinds of request, named as in histories."""
OUTCOMES = ("accepted", "refused", "unavailable", "unknown")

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
    "queue_ms": "of that, in the mailbox of the point; of a trip, until its coordinator begins it",
    "service_ms": "of that, until the point's owner has decided and written to disk; of a trip, its coordinator",
    "staleness_ms": "age of a node's view of another node's point, when the view was read",
    "waited_s": "of served vehicles, from the wished start to plugging in",
}
"""Descriptions of the figures with a value per request, vehicle or view.

A limit applies to a percentile, the mean or an extreme of the values.
"""
OF_REQUESTS = frozenset({"latency_ms", "sent_latency_ms", "queue_ms", "service_ms"})
"""Distributions with a value per request.

Each can be restricted to a kind and an outcome: ``reserve.accepted.latency_ms``.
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
_BY_ACTION = tuple(OF_STATIONS)[:4]
ACTIONS = (
    "Connect", "BootNotification", "Heartbeat", "StatusNotification", "Authorize", "StartTransaction", "MeterValues",
    "StopTransaction", "TransactionEvent",
)  # fmt: skip
_OF_NODES = (
    OF_REQUESTS
    | set(OF_STATIONS)
    | {"unavailable", "unknown", "timed_out", "retried", "goodput", "staleness_ms", "recovery_s"}
)
SCALARS: dict[str, str] = {
    "jain_fairness": "Jain's index of the shares of each class's vehicles that got a charger; 1: all classes alike",
    "gini": "Gini coefficient of the demand for points: 0: all alike, 1: one point had all",
    "attempts_per_intent": "reservations or points that a vehicle tried, mean over vehicles",
    "served_share": "of the vehicles that are done, the share that charged",
    "satisfied_share": "of the vehicles that are done, the share that left with the energy that they wanted",
    "no_show_share": "of the vehicles that are done, the share that reserved and didn't come",
    "energy_share": "of the energy that vehicles wanted, the share that they got",
    "utilisation": "of the points' time, the share in which they were reserved or a vehicle was plugged in",
    "charging_share": "of the points' time, the share in which a vehicle took energy",
    "idle_share": "of the points' time, the share in which a vehicle had its energy and was still plugged in",
    "recovery_s": "longest time from a fault's end to full recovery, by the history's clock",
    **OF_POWER,
    **OF_ECONOMICS,
}
"""Figures with a single value for the run."""
LIVE_SCALARS = frozenset(
    {"jain_fairness", "attempts_per_intent", "served_share", "satisfied_share", "no_show_share", "recovery_s"}
)
"""Scalars that are known during the run; the others are computed from the nodes' databases afterwards."""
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
_OF_DISTRIBUTION = r"mean|min|max|p100|p\d\d?(?:_\d+)?"
_WINDOW = re.compile(r"(?:\sfrom\s+(\d+(?:\.\d+)?)\s*s)?(?:\s+until\s+(\d+(?:\.\d+)?)\s*s)?$")


def quantile_of(function: str) -> float | None:
    """Return the quantile that a function of a distribution takes (0: minimum, 1: maximum), or None for the mean."""
    # Not a division: 99.9 / 100 is above 0.999, which can be one rank higher.
    return FUNCTIONS[function] if function in FUNCTIONS else float(f"{function[1:].replace('_', '.')}e-2")


def figure_names() -> Iterator[str]:
    """Yield the names of all figures, for error messages."""
    yield from COUNTS
    yield from DISTRIBUTIONS
    yield from SCALARS
    yield from OF_STATIONS


Operator = Literal["+", "-", "*", "/"]
Relation = Literal["<", "<=", ">", ">="]
_RELATIONS = ("<", "<=", ">", ">=")
_GROUP = r"(?:(?:site|class)\.[\w -]+\.)*"
_TOKEN = re.compile(
    rf"\s*(?:(\d+(?:\.\d+)?(?:[eE][+-]?\d+)?\s*%?)|({_GROUP}[a-z][a-z0-9_]*(?:\.[A-Za-z0-9_]+)*)|(<=|>=|[<>()+*/-]))"
)
_DEPTH_MAX = 20
"""Maximum nesting depth of brackets, which bounds the parser's recursion."""


@dataclass(frozen=True, slots=True)
class Number:
    """A numeric literal."""

    value: float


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
    vehicle_class: str | None = None
    """Name of a vehicle class as written in the limit, or None for all classes."""
    window_s: tuple[float, float] | None = None
    """Start and end of the window in which the requests were due, in seconds of civil time, or None for the whole
    run.
    """

    @property
    def needs_nodes(self) -> bool:
        """Whether the figure concerns latencies or faults, and so has no data in a run without nodes."""
        return self.name in _OF_NODES

    @property
    def is_live(self) -> bool:
        """Whether the figure is known during the run."""
        is_known = self.name in COUNTS or self.name in LIVE_SCALARS or self.name in LIVE_DISTRIBUTIONS
        return is_known and self.site is None


@dataclass(frozen=True, slots=True)
class Term:
    """A binary operation."""

    operator: Operator
    left: "Value"
    right: "Value"


Value = Number | Figure | Term


@dataclass(frozen=True, slots=True)
class Comparison:
    """A parsed limit."""

    relation: Relation
    left: Value
    right: Value

    @property
    def needs_nodes(self) -> bool:
        """Whether any figure of the limit has no data in a run without nodes."""
        return any(figure.needs_nodes for figure in self.figures)

    @property
    def figures(self) -> list[Figure]:
        """All figures in the limit."""
        return [*_figures(self.left), *_figures(self.right)]

    @property
    def payback(self) -> tuple[Figure, float] | None:
        """The figure and the years if the limit has the form ``payback_years <= 8``, otherwise None."""
        match self:
            case Comparison("<" | "<=", Figure(name) as figure, Number(years)) if name == PAYBACK and years > 0:
                return figure, years
            case _:
                return None


def parse_limit(text: str) -> Comparison:
    """Parse a limit. Raises ``ValueError`` with the position of the error and what was expected."""
    found = _Parser(text).limit()
    if not found.figures:
        raise ValueError("expected a figure of the run on one side at least, such as p99(reserve.latency_ms)")
    if found.payback is None and any(figure.name == PAYBACK for figure in found.figures):
        raise ValueError(f"expected the form {PAYBACK} <= 8, with years above 0: a site may never pay back")
    return found


def _figures(value: Value) -> list[Figure]:
    match value:
        case Figure():
            return [value]
        case Term():
            return [*_figures(value.left), *_figures(value.right)]
        case Number():
            return []


class _Parser:
    """Recursive-descent parser. ``_at`` is the index of the next token."""

    def __init__(self, text: str) -> None:
        window = _WINDOW.search(text.rstrip())
        assert window is not None  # both of its parts are optional
        self._text = text[: window.start()]
        self._window_s = (float(window[1] or 0), float(window[2] or inf)) if window[0] else None
        self._tokens: list[tuple[str, int]] = []
        self._at = 0
        self._depth = 0
        self._split()

    def limit(self) -> Comparison:
        left = self._sum()
        if self._next not in _RELATIONS:
            raise self._error("expected <, <=, > or >=")
        relation = cast("Relation", self._take())
        right = self._sum()
        if self._next in ("from", "until"):
            raise self._wrong("expected a window in seconds, such as from 60 s until 120 s")
        if self._next in ("ms", "s"):
            raise self._wrong(
                "expected the number alone, in the unit that the figure names, as in p95(latency_ms) < 200"
            )
        if self._next:
            raise self._error("expected the end of the limit")
        if self._window_s is not None and self._window_s[0] >= self._window_s[1]:
            raise self._error("expected a window that ends after it begins")
        return Comparison(relation, left, right)

    def _split(self) -> None:
        """Split the text into tokens, each with its position (from 1) for error messages."""
        text = re.sub(r"(p\d+)\.(\d+)\b(?!\.)", r"\1_\2", self._text.rstrip())
        place = 0
        while place < len(text):
            match = _TOKEN.match(text, place)
            if match is None:
                raise ValueError(f"at character {place + 1}: expected a number, a figure or an operator")
            token = match.group(0).strip()
            self._tokens.append((token, match.start(0) + match.group(0).index(token) + 1))
            place = match.end()

    @property
    def _next(self) -> str:
        return self._tokens[self._at][0] if self._at < len(self._tokens) else ""

    def _take(self) -> str:
        self._at += 1
        return self._tokens[self._at - 1][0]

    def _error(self, message: str) -> ValueError:
        if not self._next:
            return ValueError(f"at the end: {message}")
        return self._wrong(f"{message}, found {self._next!r}")

    def _wrong(self, message: str) -> ValueError:
        return ValueError(f"at character {self._tokens[self._at][1]}: {message}")

    def _sum(self) -> Value:
        return self._chain(self._product, ("+", "-"))

    def _product(self) -> Value:
        return self._chain(self._factor, ("*", "/"))

    def _chain(self, part: Callable[[], Value], operators: tuple[str, ...]) -> Value:
        """Parse operands joined by left-associative operators."""
        value = part()
        while self._next in operators:
            operator = cast("Operator", self._take())
            value = Term(operator, value, part())
        return value

    def _factor(self) -> Value:
        word = self._next
        if word == "(":
            return self._in_brackets(self._sum)
        if word and word[0].isdigit():
            self._take()
            return Number(float(word.rstrip("% ")) / (100 if word.endswith("%") else 1))
        if word and word[0].isalpha():
            return self._figure()
        raise self._error("expected a number or a figure")

    def _in_brackets(self, inside: Callable[[], Value]) -> Value:
        self._take()
        self._depth += 1
        if self._depth > _DEPTH_MAX:
            raise self._error("expected fewer brackets within one another")
        value = inside()
        if self._next != ")":
            raise self._error("expected )")
        self._take()
        self._depth -= 1
        return value

    def _figure(self) -> Value:
        """Parse a figure, or a function applied to a figure."""
        following = self._tokens[self._at + 1][0] if self._at + 1 < len(self._tokens) else ""
        if following != "(":
            return self._parse_name(None)
        if self._next != RATE and not re.fullmatch(_OF_DISTRIBUTION, self._next):
            raise self._error("expected mean, min, max, rate or a percentile before a bracket, as in p99.5(latency_ms)")
        function = self._take()
        return self._in_brackets(lambda: self._parse_name(function))

    def _parse_name(self, function: str | None) -> Figure:
        words = self._next.split(".")
        if words[0] == "ocpp":
            return self._parse_ocpp(words, function)
        groups: dict[str, str] = {}
        while len(words) > 2 and words[0] in ("site", "class") and words[0] not in groups:
            groups[words[0]] = words[1]
            del words[:2]
        kind = words.pop(0) if len(words) > 1 and words[0] in KINDS else None
        outcome = words.pop(0) if len(words) > 1 and words[0] in OUTCOMES else None
        name = ".".join(words)
        if function is None:
            name, function = _short_form(name)
        self._check(name, kind, outcome, function)
        for group, known in (("site", (*OF_GROUPS, *OF_POWER, *OF_ECONOMICS)), ("class", OF_GROUPS)):
            if group in groups and name not in known:
                raise self._wrong(f"{name} doesn't exist by {group}; there are {', '.join(known)}")
        self._take()
        return Figure(name, kind, outcome, function, groups.get("site"), groups.get("class"), self._window_s)

    def _parse_ocpp(self, words: list[str], function: str | None) -> Figure:
        action = words.pop(1) if len(words) > 2 else None
        name = ".".join(words)
        if name not in OF_STATIONS:
            raise self._wrong(f"there is no figure {name!r}; there are {', '.join(OF_STATIONS)}")
        if action is not None and action not in ACTIONS:
            raise self._wrong(f"there is no action {action!r}; there are {', '.join(ACTIONS)}")
        if action is not None and name not in _BY_ACTION:
            raise self._wrong(f"{name} exists for the whole run only, not by action")
        self._check_measurement(name, function)
        self._take()
        return Figure(name, action, None, function)

    def _check(self, name: str, kind: str | None, outcome: str | None, function: str | None) -> None:
        """Check that the figure exists and has the given kind, outcome and function."""
        before, _, last = name.rpartition(".")
        if before and last in (*OF_GROUPS, *OF_POWER, *OF_ECONOMICS):
            forms = f"site.NAME.{last}" + (f", class.NAME.{last} or site.NAME.class.NAME.{last}" * (last in OF_GROUPS))
            raise self._wrong(f"there is no figure {name!r}; expected {forms}")
        if name not in COUNTS and name not in DISTRIBUTIONS and name not in SCALARS:
            known = list(figure_names())
            raise self._wrong(
                f"there is no figure {name!r}{suggestion(name, known) or '; there are ' + ', '.join(known)}"
            )
        self._check_measurement(name, function)
        if name in SCALARS and kind is not None:
            raise self._wrong(f"{name} exists for the whole run only, not for {kind} requests")
        if name in DISTRIBUTIONS and name not in OF_REQUESTS and (kind or outcome):
            raise self._wrong(f"{name} exists for the whole run only, not by kind of request or outcome")
        if outcome is not None and name not in OF_REQUESTS:
            raise self._wrong(f"{name} is not counted by outcome")

    def _check_measurement(self, name: str, function: str | None) -> None:
        """Check that the figure can be measured with this function, and in the limit's window."""
        if name in DISTRIBUTIONS or name == "ocpp.latency_ms":
            if function in (None, RATE):
                raise self._wrong(f"{name} is a distribution; expected a function of it, such as p99({self._next})")
        elif function is not None and not (function == RATE and name in COUNTS):
            raise self._wrong(f"{name} is a single value: it has no {function}")
        if self._window_s is not None and name not in (*COUNTS, *OF_REQUESTS):
            raise self._wrong(
                f"{name} exists for the whole run only; from and until need figures of vehicles' requests"
            )


def _short_form(name: str) -> tuple[str, str | None]:
    """Split ``staleness_ms_p99`` into a distribution and a function."""
    match = re.fullmatch(rf"(\w+)_({_OF_DISTRIBUTION})", name)
    return (match[1], match[2]) if match and match[1] in DISTRIBUTIONS else (name, None)


class Limit(ScenarioModel):
    """A limit on the run's figures (service-level objective). Plain text is short for ``limit``."""

    limit: Annotated[str, Field(min_length=3, max_length=300)]
    """The condition that must hold: ``p99(reserve.latency_ms) < 50``, ``rate(goodput) > 100 from 60 s until 120 s``
    (docs/reference/report.md, *Limits*)."""
    strict: bool = True
    """Whether the run fails if the limit doesn't hold or can't be measured.

    If false, the result is only shown in the report.
    """
    abort_after_s: Seconds | None = None
    """Time in seconds of civil time from which the run is aborted as soon as the limit doesn't hold. Default: never."""

    @model_validator(mode="before")
    @classmethod
    def _text_is_limit(cls, data: object) -> object:
        return {"limit": data} if isinstance(data, str) else data

    @model_validator(mode="after")
    def _is_valid(self) -> "Limit":
        try:
            comparison = parse_limit(self.limit)
        except ValueError as error:
            raise ValueError(f"limit: {error}") from error
        if self.abort_after_s is not None:
            for figure in comparison.figures:
                if not figure.is_live:
                    what = figure.name if figure.site is None else f"{figure.name} of a site"
                    raise ValueError(f"abort_after_s: {what} is known only when the run is over")
        return self

    @property
    def comparison(self) -> Comparison:
        """The parsed limit."""
        return parse_limit(self.limit)

    @classmethod
    def __get_pydantic_json_schema__(cls, schema: CoreSchema, handler: GetJsonSchemaHandler) -> dict[str, Any]:
        """Return the JSON Schema, which also accepts plain text."""
        whole = handler.resolve_ref_schema(handler(schema))
        return {"anyOf": [{"type": "string", "minLength": 3, "maxLength": 300}, whole], "description": cls.__doc__}
