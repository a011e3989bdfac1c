"""Text output of the clients: sanitizing and localization (English, Portuguese)."""

import json
import os
import re
from datetime import tzinfo
from typing import TYPE_CHECKING, Any

import orjson

from nodes.clients.errors import (
    OUTCOME_UNKNOWN,
    BadInput,
    ClientError,
    InvalidResponse,
    MissingNode,
    Problem,
    Refused,
    Undecided,
    Unreachable,
)
from nodes.clients.texts import find_text
from nodes.clients.times import find_zone, local_time, midnight_ms, moments_of, next_minute_ms
from nodes.domain.amounts import CURRENCY_SIGNS, minor_digits
from nodes.responses.problem_types import PROBLEM_TYPES

if TYPE_CHECKING:
    from nodes.clients.objects import (
        KnownNode,
    )

# Text from other people or from servers may hold escape sequences or bidirectional overrides: it passes through ``plain``
# or ``json_line`` before it is written to a terminal.

SHOWN_CHARS_MAX = 2_000
"""Length at which texts are truncated, so that no server floods the terminal. A node's longest advice is far shorter."""
_REPLACEMENT = "\N{REPLACEMENT CHARACTER}"
_NOT_ASCII = re.compile(r"[\x7f-\U0010ffff]")


def plain(text: object) -> str:
    """Return the text without control characters, truncated to ``SHOWN_CHARS_MAX``."""
    shown = str(text)[: SHOWN_CHARS_MAX + 1]
    if len(shown) > SHOWN_CHARS_MAX:
        shown = shown[: SHOWN_CHARS_MAX - 1] + "…"
    return "".join(char if char.isprintable() else _REPLACEMENT for char in shown)


def json_line(data: Any) -> str:
    r"""Return data as one line of JSON, with characters that are not printable escaped as ``\u....``."""
    text = orjson.dumps(data).decode()
    return _NOT_ASCII.sub(lambda found: _escaped(found.group()), text)


def _escaped(char: str) -> str:
    return char if char.isprintable() else json.dumps(char)[1:-1]


LANGUAGES = ("en", "pt")
"""The supported languages, in the order of the texts in ``texts.TEXTS``."""
CONNECTORS = {
    "IEC_62196_T2": "Type 2",
    "IEC_62196_T2_COMBO": "CCS2",
    "IEC_62196_T1": "Type 1",
    "IEC_62196_T1_COMBO": "CCS1",
    "CHADEMO": "CHAdeMO",
    "GBT_AC": "GB/T AC",
    "GBT_DC": "GB/T DC",
    "SAE_J3400": "NACS",
    "MCS": "MCS",
}
_DAY_MS = 86_400_000


def language_of_user() -> str:
    """Return the language set in the environment (``RECARGA_LANGUAGE``, then the locale); English for all others."""
    names = ("RECARGA_LANGUAGE", "LC_ALL", "LC_MESSAGES", "LANG")
    locale = next((value for name in names if (value := os.environ.get(name))), "")
    return "pt" if locale.lower().startswith("pt") else "en"


def place_of(zone_name: str | None) -> str:
    """Return the place in a time zone's name: America/Sao_Paulo -> Sao Paulo."""
    return plain(zone_name or "").rpartition("/")[2].replace("_", " ")


class Localizer:
    """Translates texts and formats values for a language. Call an instance with a key of ``texts.TEXTS`` and the
    values.

    Values come in the API's units (ms, W, Wh, minor units of a currency). ``zone`` is the time zone in which times are
    shown, or None for the local zone.
    """

    def __init__(self, language: str, zone: tzinfo | None = None) -> None:
        assert language in LANGUAGES
        self.language = language
        self.zone = zone
        self.tariffs: dict[str, dict[str, Any]] = {}
        """Summaries of the tariff versions read so far, by id."""

    def __call__(self, key: str, /, **values: Any) -> str:
        """Return the text of a key with its placeholders filled in."""
        texts = find_text(key)
        assert texts is not None, key
        return self._pick(texts).format(**values)

    def status(self, status: str) -> str:
        """Return the translated name of a status. An unknown status from a newer node is returned untranslated."""
        return self.named("is", status)

    def named(self, kind: str, value: str | None) -> str:
        """Return the translated name of a value, under the key ``kind.value``.

        Without a translation, returns the value itself.
        """
        return self(f"{kind}.{value}") if find_text(f"{kind}.{value}") is not None else plain(value or "?")

    def reservation_status(self, status: str) -> str:
        """Return the translated name of a reservation's status.

        In Portuguese, the gender differs from a point's status.
        """
        return self("reservation.RESERVED") if status == "RESERVED" else self.status(status)

    def reason(self, node: KnownNode) -> str:
        """Return the translated reason for a node's state. A refusal, and a newer node's reason, stay in English.

        For the answering node, a problem with the broker replaces the usual reason, which only says that the client is
        connected to this node.
        """
        broker = node.broker
        if broker is not None and node.reason_code == "SELF" and (broker.refused or not broker.connected):
            key = f"broker.{broker.refused or 'away'}"
            return plain(broker.detail) if find_text(key) is None else self(key, detail=plain(broker.detail))
        key = f"reason.{node.reason_code}"
        if find_text(key) is None or node.reason_values.refusal:
            return plain(node.reason)
        values = {name: "?" if value is None else plain(value) for name, value in node.reason_values}
        return self(key, **values, detail=plain(node.reason))

    def explain(self, error: ClientError, now_ms: int) -> str:
        """Return an error as a sentence. A refusal between nodes, and an unknown problem type, stay in English."""
        if error.refusal:
            return plain(error)
        if isinstance(error, BadInput) and find_text(error.text) is not None:
            return self(error.text, **{name: self._typed(value) for name, value in error.values.items()})
        if isinstance(error, MissingNode):
            return self(f"missing.{error.reason}", node=plain(error.node))
        if isinstance(error, Unreachable) and not isinstance(error, Undecided):
            return f"{self('unreachable')} ({plain(error)})"
        if isinstance(error, InvalidResponse):
            return f"{self('invalid_response')} ({plain(error)})"
        kind = PROBLEM_TYPES.get(error.kind) if isinstance(error, Problem) else None
        if kind is None or not isinstance(error, Problem):
            return plain(error)
        # Each problem type has at most one time, duration, window and list of nodes; its text uses their names below.
        body = error.body
        earliest = (body.get(name) for name in ("start_from_ms", "free_from_ms"))
        latest = (body.get(name) for name in ("cancel_until_ms", "move_until_ms", "latest_start_ms"))
        times = [next_minute_ms(ms) for ms in earliest if isinstance(ms, int)] + [
            ms for ms in latest if isinstance(ms, int)
        ]
        when = self.moment(times[0], now_ms) if times else "?"
        durations = (body.get(name) for name in ("min_window_s", "max_window_s", "max_reserved_s"))
        span = next((self.duration(1000 * seconds) for seconds in durations if isinstance(seconds, int)), "?")
        match body.get("taken_start_ms"), body.get("taken_end_ms"):
            case int(start), int(end):
                taken = self.span(start, next_minute_ms(end), now_ms)
            case _:
                taken = "?"
        names = body.get("nodes")
        nodes = ", ".join(map(plain, names)) if isinstance(names, list) else "?"
        values = {"when": when, "span": span, "taken": taken, "nodes": nodes, "detail": f": {plain(error)}"}
        text = self._pick((kind.en, kind.pt)).format(**values, most=plain(body.get("max_reservations", "?")))
        no_show_ms = body.get("no_show_ms")
        unused = (
            self("unless_used", when=self.moment(next_minute_ms(no_show_ms), now_ms))
            if isinstance(no_show_ms, int)
            else ""
        )
        if (present := getattr(error, "present", None)) is not None:  # the reservation of ``ReservationChanged``
            window = self.span(present.start_ms, present.end_ms, now_ms)
            status = self.reservation_status(present.status)
            text = f"{text.removesuffix('.')} ({plain(present.point_id)}, {window}: {status})"
        if error.outcome == OUTCOME_UNKNOWN and error.key is None and error.status < 500:
            return self("earlier_attempt", why=plain(error))  # the refusal may be due to the request's own effect
        is_own = isinstance(error, Refused) and error.is_own_booking
        return text[0].lower() + text[1:].removesuffix(".") + (self("own_booking") if is_own else unused)

    def _typed(self, value: object) -> str:
        return str(value).replace(".", self.separator) if isinstance(value, float) else plain(value)

    def connector(self, connector: str | None, label: str | None = None) -> str:
        """Return the common name of a connector type, or ``label`` for a non-standard type."""
        if connector is None:
            return plain(label or "–")
        return CONNECTORS.get(connector, plain(connector)).replace("Type", self("type"))

    def number(self, value: float, digits: int) -> str:
        """Return a number with ``digits`` decimals and separators between thousands."""
        text = f"{value:,.{digits}f}"
        return text if self.language == "en" else text.translate(str.maketrans(",.", ".,"))

    @property
    def separator(self) -> str:
        """The decimal separator."""
        return "." if self.language == "en" else ","

    def money(self, minor: int, currency: str) -> str:
        """Format an amount of money: 189, BRL -> R$ 1.89."""
        digits = minor_digits(currency)
        return f"{CURRENCY_SIGNS.get(currency, plain(currency))} {self.number(minor / 10**digits, digits)}"

    def tariff(self, summary: dict[str, Any]) -> str:
        """Return a tariff's summary as one line: R$ 1.899/kWh; R$ 0.50/min idle after 10 min."""
        line = summary.get("lines", {}).get(self.language) or summary.get("line", summary["currency"])
        return "; ".join(map(plain, line.split("; ")))

    def power(self, watts: int) -> str:
        """Format a power: 22000 -> 22 kW, 7360 -> 7.36 kW."""
        digits = next(digits for digits in range(4) if watts % 10 ** (3 - digits) == 0)
        return f"{self.number(watts / 1000, digits)} kW"

    def energy(self, wh: int) -> str:
        """Format an energy: 7200 -> 7.20 kWh."""
        return f"{self.number(wh / 1000, 2)} kWh"

    def distance(self, metres: int) -> str:
        """Format a distance: 350 -> 350 m, 2512 -> 2.5 km."""
        return f"{metres} m" if metres < 1000 else f"{self.number(metres / 1000, 1)} km"

    # times

    def at(self, zone_name: str | None) -> Localizer:
        """Return a localizer for a point's time zone, or this localizer if the zone is not known."""
        zone = None if zone_name is None else find_zone(zone_name)
        return self if zone is None else Localizer(self.language, zone)

    def clock(self, ms: int) -> str:
        """Format a time of day: 14:30.

        In an hour that the clocks repeat, the offset from UTC is added: 01:30 (-03:00).
        """
        when = local_time(ms, self.zone)
        is_repeated = len(moments_of(when.replace(tzinfo=None, fold=0), self.zone)) > 1
        return f"{when:%H:%M}" + (f" ({when.isoformat()[-6:]})" if is_repeated else "")

    def other_time(self, ms: int) -> str:
        """Return a hint on how to type the other occurrence of a time that the clocks repeat. Empty for other times."""
        wall = local_time(ms, self.zone).replace(second=0, microsecond=0, tzinfo=None, fold=0)
        other = next((moment_ms for moment_ms in moments_of(wall, self.zone) if abs(moment_ms - ms) > 60_000), None)
        if other is None:
            return ""
        return self(
            "other_time", time=f"{wall:%H:%M}", other=local_time(other, self.zone).isoformat(timespec="minutes")
        )

    def day(self, ms: int, now_ms: int) -> str:
        """Format a day: today, tomorrow, yesterday, or Thu 24 Dec."""
        days = (local_time(ms, self.zone).date() - local_time(now_ms, self.zone).date()).days
        if -1 <= days <= 1:
            return self(("yesterday", "today", "tomorrow")[days + 1])
        when = local_time(ms, self.zone)
        day = f"{self('weekdays').split()[when.weekday()]} {when.day} {self('months').split()[when.month - 1]}"
        return day if abs(days) < 365 else f"{day} {when.year}"

    def moment(self, ms: int, now_ms: int) -> str:
        """Format a time, with the day unless the day is today: 14:30, or tomorrow 14:30."""
        is_today = local_time(ms, self.zone).date() == local_time(now_ms, self.zone).date()
        return self.clock(ms) if is_today else f"{self.day(ms, now_ms)} {self.clock(ms)}"

    def soon(self, ms: int, now_ms: int) -> str:
        """Format a time for narrow columns: 14:30 within the next 24 hours, otherwise only the day."""
        return self.clock(ms) if ms < now_ms + _DAY_MS else self.day(ms, now_ms)

    def span(self, start_ms: int, end_ms: int, now_ms: int) -> str:
        """Format a time span: 14:30–15:30, or tomorrow 14:30–15:30."""
        is_one_day = end_ms <= midnight_ms(start_ms, 1, self.zone)
        end = self.clock(end_ms) if is_one_day else f"{self.day(end_ms, now_ms)} {self.clock(end_ms)}"
        return f"{self.moment(start_ms, now_ms)}–{end}"

    def window(self, start_ms: int, end_ms: int, now_ms: int, zone_name: str | None) -> str:
        """Format a time span, adding the point's local time if different: 14:30–15:30 (13:30–14:30 in Manaus)."""
        here = self.span(start_ms, end_ms, now_ms)
        there = self.at(zone_name).span(start_ms, end_ms, now_ms)
        return here if here == there else self("in_zone", here=here, there=there, place=place_of(zone_name))

    def offer(self, window: tuple[int, int], now_ms: int, zone_name: str | None = None) -> str:
        """Format a free window that a node suggests, in whole minutes."""
        return self("offer", window=self.window(next_minute_ms(window[0]), window[1], now_ms, zone_name))

    def age(self, ms: int) -> str:
        """Format an age in seconds (4000 -> 4 s), or from two minutes on as ``duration`` does."""
        return f"{max(0, ms // 1000)} s" if ms < 120_000 else self.duration(ms)

    def duration(self, ms: int) -> str:
        """Format a duration: 5400000 -> 1 h 30 min, 40000 -> 40 s."""
        if 0 < ms < 60_000:
            return f"{-(-ms // 1000)} s"
        hours, minutes = divmod(max(0, round(ms / 60_000)), 60)
        days, hours = divmod(hours, 24) if hours >= 48 else (0, hours)
        parts = [self("days", n=days)] * (days > 0) + [f"{hours} h"] * (hours > 0)
        return " ".join(parts + [f"{minutes} min"] * (minutes > 0 or not parts))

    def _pick(self, texts: tuple[str, str]) -> str:
        return texts[LANGUAGES.index(self.language)]
