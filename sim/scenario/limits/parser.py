"""Limits on a run's figures (service-level objectives): their parser, and their key in a scenario.

Examples: ``p99(reserve) < 50ms``, ``goodput >= 90 %``. The grammar::

    limit    = sum ("<" | "<=" | ">" | ">=" | "==") sum ["from" duration] ["until" duration]
    sum      = product {("+" | "-") product}
    product  = factor {("*" | "/") factor}
    factor   = number [unit] | figure | function "(" figure ")" | "(" sum ")"
    figure   = {tag "."} [kind "."] [outcome "."] name | "own." name
    tag      = ("site." | "class." | "node." | "owner." | "point." name ".") name | "local" | "forwarded" | "bystanders"
    function = "p0" | … | "p99_5" | … | "p100" | "mean" | "min" | "max" | "rate" | "count" | "sum"

``NAME_FUNCTION`` is short for ``FUNCTION(NAME)``: ``staleness_ms_p99``. ``p99.9`` may be written for ``p99_9``.
A function without a distribution is about ``latency_ms``: ``p95``, ``p99(reserve)``, ``p99(node.server2)``.
``errors`` is short for ``unavailable + unknown``, and ``error_rate`` for their share of ``offered``. ``sim.measure.limits.judging`` evaluates limits.
"""

import re
from collections.abc import Callable
from dataclasses import replace
from math import inf
from typing import Annotated, Any, cast, get_args

from pydantic import Field, GetJsonSchemaHandler, model_validator
from pydantic_core import CoreSchema

from nodes.util.documents.problems import suggestion
from nodes.util.durations import DURATION, seconds_of
from sim.scenario.limits.of_sites import OF_GROUPS, OF_POWER
from sim.scenario.limits.terms import (
    ACTIONS,
    BY_ACTION,
    BYSTANDERS,
    COUNTS,
    DISTRIBUTIONS,
    KINDS,
    MAILBOX_LENGTH,
    MQTT_MESSAGES,
    NAMED_TAGS,
    OF_REQUESTS,
    OF_STATIONS,
    OUTCOMES,
    OWN,
    OWN_FUNCTIONS,
    OWN_NAME,
    OWN_NAME_WORDS,
    RATE,
    ROUTES,
    SCALARS,
    Comparison,
    Figure,
    Number,
    Operator,
    Relation,
    Tags,
    Term,
    Value,
    figure_names,
)
from sim.scenario.limits.units import UNITS, with_units_resolved
from sim.scenario.quantities import ScenarioModel, Seconds
from sim.scenario.site_power.economics import OF_ECONOMICS, PAYBACK

_OF_DISTRIBUTION = r"mean|min|max|p100|p\d\d?(?:_\d+)?"
_WINDOW = re.compile(rf"(?:\sfrom\s+({DURATION}))?(?:\s+until\s+({DURATION}))?$")
_WINDOW_WORDS = {"after": "from", "since": "from", "before": "until", "till": "until"}
"""The words of a window, by the words that people try for them."""
_RELATIONS = get_args(Relation)
_OTHER_NAMES = {"avg": "mean", "med": "p50", "median": "p50"}
"""The names that other load testing tools have for functions."""
_MEANT = dict.fromkeys(("availability", "available", "uptime"), "goodput")
"""Figures for common names whose nearest spelling would mislead, as ``unavailable`` does."""
_MEANT |= dict.fromkeys(("rate", "http_req_failed", "fail_ratio"), "error_rate")
_ERROR_FIGURES = ("errors", "error_rate")
_OF_TAGGED = (*COUNTS, *sorted(OF_REQUESTS))
_OVER_TIME = ("staleness_ms", MAILBOX_LENGTH, MQTT_MESSAGES)
"""The figures besides those of requests that can have a window."""
_BY_TAG = {
    "site": (*OF_GROUPS, *OF_POWER, *OF_ECONOMICS),
    "class": (*OF_GROUPS, *_OF_TAGGED),
    **dict.fromkeys(("node", "route", BYSTANDERS), _OF_TAGGED),
    **dict.fromkeys(("owner", "point"), (*_OF_TAGGED, MAILBOX_LENGTH)),
}
"""The figures that a limit can restrict by each tag."""
_EXAMPLES = "limits look like p95 < 200ms, error_rate < 1 % or served_share >= 90 %"
_NAMED_TAGS = ("site", *NAMED_TAGS)
_TAG = rf"(?:(?:{'|'.join(_NAMED_TAGS)}|point\.[\w-]+)\.[\w -]+|{'|'.join(ROUTES)}|{BYSTANDERS})"
_NAME = rf"(?:{_TAG}\.)*(?:{_TAG}(?=\))|[a-z][a-z0-9_]*(?:\.[A-Za-z0-9_]+)*)"
_UNIT = "|".join(UNITS).replace("/", "/ *")
_NUMBER = re.compile(rf"(\d+(?:\.\d+)?(?:[eE][+-]?\d+)?)(?:\s*(%|(?:{_UNIT})(?![\w.(])))?")
_WHOLE_DURATION = rf"{DURATION}(?![\w.(]| +\d)"
_TOKEN = re.compile(rf"\s*(?:{_WHOLE_DURATION}|{_NUMBER.pattern}|{_NAME}|<=|>=|==|[<>()+*/-])")
_DEPTH_MAX = 20
"""Maximum nesting depth of brackets, which bounds the parser's recursion."""


def parse_limit(text: str) -> Comparison:
    """Parse a limit. Raises ``ValueError`` with the position of the error and what was expected."""
    found = _Parser(text).limit()
    if not found.figures:
        raise ValueError("expected a figure of the run on one side at least, such as p95")
    if found.payback is None and any(figure.name == PAYBACK for figure in found.figures):
        raise ValueError(f"expected the form {PAYBACK} <= 8, with years above 0: a site may never pay back")
    return with_units_resolved(found, text)


def window_text(text: str) -> str:
    """Return the window at the end of a limit as it is written; empty if the limit has none."""
    window = _WINDOW.search(text.rstrip())
    return "" if window is None else window[0].strip()


class _Parser:
    """Recursive-descent parser. ``_at`` is the index of the next token."""

    def __init__(self, text: str) -> None:
        window = _WINDOW.search(text.rstrip())
        assert window is not None  # both of its parts are optional
        self._text = text[: window.start()]
        from_s = float(seconds_of(window[1]) or 0) if window[1] else 0.0
        until_s = float(seconds_of(window[2]) or 0) if window[2] else inf
        self._window_s = (from_s, until_s) if window[0] else None
        self._tokens: list[tuple[str, int]] = []
        self._at = 0
        self._depth = 0
        self._split()

    def limit(self) -> Comparison:
        left = self._sum()
        if self._next not in _RELATIONS:
            raise self._error("expected <, <=, >, >= or ==")
        relation = cast("Relation", self._take())
        right = self._sum()
        if self._next in ("from", "until"):
            raise self._wrong("expected a window with units, such as from 60 s until 5m")
        if self._next in _WINDOW_WORDS:
            raise self._wrong(f"write {_WINDOW_WORDS[self._next]} instead of {self._next}, as in from 60 s until 5m")
        if self._next:
            raise self._error("expected the end of the limit")
        if self._window_s is not None and self._window_s[0] >= self._window_s[1]:
            raise self._error("expected a window that ends after it begins")
        return Comparison(relation, left, right)

    def _split(self) -> None:
        """Split the text into tokens, each with its position (from 1) for error messages."""
        # k6 writes p(95). The spaces keep the positions.
        text = re.sub(r"\bp\(([\d.]+)\)", r"p\1  ", self._text).rstrip()
        text = re.sub(r"(p\d+)\.(\d+)\b(?!\.)", r"\1_\2", text)
        place = 0
        while place < len(text):
            match = _TOKEN.match(text, place)
            if match is None:
                examples = "numbers are written as 0.5 or 1000, and sides are compared by <, <=, >, >= or =="
                raise ValueError(f"at character {place + 1}: expected a number, a figure or an operator; {examples}")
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
        if number := _NUMBER.fullmatch(word):
            self._take()
            unit = (number[2] or "").replace(" ", "")
            return Number(float(number[1]) / (100 if unit == "%" else 1), unit, word)
        if (seconds := seconds_of(word)) is not None:
            self._take()
            return Number(float(seconds), "s", word)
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
        function = _OTHER_NAMES.get(self._next, self._next)
        is_of_distribution = re.fullmatch(_OF_DISTRIBUTION, function) is not None
        if following != "(" and not is_of_distribution:
            return self._parse_name(None)
        inside = self._tokens[self._at + 2][0] if self._at + 2 < len(self._tokens) else ""
        is_of_own = function in OWN_FUNCTIONS and inside.startswith(OWN)
        if function != RATE and not is_of_distribution and not is_of_own:
            raise self._error("expected mean, min, max, rate or a percentile before a bracket, as in p99.5(latency_ms)")
        self._take()
        if following != "(":
            return Figure("latency_ms", function=function, window_s=self._window_s)
        return self._in_brackets(lambda: self._parse_name(function))

    def _parse_errors(self, kind: str | None, name: str, function: str | None, tags: Tags) -> Term:
        """Parse ``errors`` or ``error_rate`` into the counts that they stand for."""
        if function is not None and (function, name) != (RATE, "errors"):
            raise self._wrong(f"{name} is a single value: it has no {function}")
        self._take()
        offered = Figure("offered", kind, None, function, tags=tags, window_s=self._window_s)
        errors = Term("+", replace(offered, name="unavailable"), replace(offered, name="unknown"))
        return errors if name == "errors" else Term("/", errors, offered, is_error_rate=True)

    def _parse_name(self, function: str | None) -> Figure | Term:
        words = self._next.split(".")
        if words[0] == "ocpp":
            return self._parse_ocpp(words, function)
        if self._next.startswith(OWN):
            return self._parse_own(function)
        tags = _pop_tags(words)
        is_of_latency = not words or words[-1] in (*KINDS, *OUTCOMES, "latency")
        is_count = not tags and words in ([outcome] for outcome in OUTCOMES)
        if function not in (None, RATE) and is_of_latency and not is_count:
            words = [*(word for word in words if word != "latency"), "latency_ms"]
        if not words:
            raise self._wrong(
                f"expected a figure of these requests, as in p99({self._next}) or {self._next}.error_rate"
            )
        kind = words.pop(0) if len(words) > 1 and words[0] in KINDS else None
        outcome = words.pop(0) if len(words) > 1 and words[0] in OUTCOMES else None
        name = ".".join(words)
        if function is None and re.fullmatch(_OF_DISTRIBUTION, name):
            raise self._wrong(f"write {name}({self._next.rpartition('.')[0]})")
        of_requests = tuple(sorted(tag for tag in tags.items() if tag[0] != "site"))
        if name in _ERROR_FIGURES and "site" not in tags and outcome is None:
            return self._parse_errors(kind, name, function, of_requests)
        if function is None:
            name, function = _short_form(name)
        self._check(name, kind, outcome, function)
        for tag, known in _BY_TAG.items():
            if tag in tags and name not in known:
                raise self._wrong(f"{name} doesn't exist by {tag}; there are {', '.join(known)}")
        self._take()
        return Figure(name, kind, outcome, function, tags.get("site"), of_requests, self._window_s)

    def _parse_own(self, function: str | None) -> Figure:
        if not OWN_NAME.fullmatch(self._next.removeprefix(OWN)):
            raise self._error(f"expected {OWN}NAME, where the name has {OWN_NAME_WORDS}")
        if function is None:
            raise self._wrong(f"expected a function of {self._next}, such as p95({self._next}) or sum({self._next})")
        return Figure(self._take(), function=function, window_s=self._window_s)

    def _parse_ocpp(self, words: list[str], function: str | None) -> Figure:
        action = words.pop(1) if len(words) > 2 else None
        name = ".".join(words)
        if name not in OF_STATIONS:
            raise self._wrong(f"there is no figure {name!r}; there are {', '.join(OF_STATIONS)}")
        if action is not None and action not in ACTIONS:
            raise self._wrong(f"there is no action {action!r}; there are {', '.join(ACTIONS)}")
        if action is not None and name not in BY_ACTION:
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
        if self._next.startswith("point.") and name.startswith("point."):
            raise self._wrong("expected a point's whole id, as in p50(point.server1.p01.reserve)")
        if name.startswith(OWN):
            raise self._wrong(f"an own figure has no tag and no kind; write {name} alone")
        if name.partition(".")[0] in (*ROUTES, *NAMED_TAGS, "point", BYSTANDERS):
            raise self._wrong("each tag comes once, and before the kind and the outcome, as in p99(forwarded.reserve)")
        if meant := _MEANT.get(name):
            raise self._wrong(f"there is no figure {name!r}; did you mean {meant!r}?")
        if name not in (*COUNTS, *DISTRIBUTIONS, *SCALARS, MQTT_MESSAGES):
            known = [*_ERROR_FIGURES, *figure_names(), BYSTANDERS]
            hint = suggestion(name, known) or "; docs/reference/limits.md lists the figures"
            if function is not None or "." in name:
                hint += " (a class of vehicles is written class.NAME, and a node node.NAME)"
            raise self._wrong(f"there is no figure {name!r}{hint}")
        self._check_measurement(name, function)
        if name in (*SCALARS, MQTT_MESSAGES) and kind is not None:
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
        elif name == MQTT_MESSAGES:
            if function != RATE:
                raise self._wrong(f"{name} exists as a rate only; write rate({name})")
        elif function is not None and not (function == RATE and name in COUNTS):
            raise self._wrong(f"{name} is a single value: it has no {function}")
        if self._window_s is not None and name not in (*COUNTS, *OF_REQUESTS, *_OVER_TIME):
            needed = f"figures of requests, or {', '.join(_OVER_TIME)}"
            raise self._wrong(f"{name} exists for the whole run only; from and until need {needed}")


def _pop_tags(words: list[str]) -> dict[str, str]:
    """Remove the tags from the beginning of a figure's words, and return their values. A tag counts once."""
    tags: dict[str, str] = {}
    while words:
        if words[0] in ROUTES and "route" not in tags:
            tags["route"] = words.pop(0)
        elif words[0] == BYSTANDERS and BYSTANDERS not in tags:
            tags[BYSTANDERS] = words.pop(0)
        elif len(words) > 1 and words[0] in _NAMED_TAGS and words[0] not in tags:
            tags[words[0]] = words[1].strip()
            del words[:2]
        elif len(words) > 2 and words[0] == "point" and "point" not in tags:
            tags["point"] = ".".join(words[1:3]).strip()
            del words[:3]
        else:
            break
    return tags


def _short_form(name: str) -> tuple[str, str | None]:
    """Split ``staleness_ms_p99`` into a distribution and a function."""
    match = re.fullmatch(rf"(\w+)_({_OF_DISTRIBUTION})", name)
    return (match[1], match[2]) if match and match[1] in DISTRIBUTIONS else (name, None)


class Limit(ScenarioModel):
    """A limit on the run's figures (service-level objective). Plain text is short for ``limit``."""

    limit: Annotated[str, Field(min_length=3, max_length=300)]
    """The condition that must hold: ``p99(reserve) < 50ms``, ``error_rate < 1 %``, ``rate(goodput) > 100 from 1m until 2m``
    (docs/reference/limits.md)."""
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
    def _is_valid(self) -> Limit:
        try:
            comparison = parse_limit(self.limit)
        except ValueError as error:
            raise ValueError(f"limit: {error}; {_EXAMPLES}") from error
        if self.abort_after_s is not None:
            for figure in comparison.figures:
                if not figure.is_live:
                    what = figure.name if figure.site is None else f"{figure.name} of a site"
                    what += " of bystanders" if figure.is_of_bystanders else ""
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
