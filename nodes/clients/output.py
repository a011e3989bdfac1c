"""Text output of the clients: sanitizing, localization (English, Portuguese), colours, and the description of a point."""

import json
import os
import re
from datetime import tzinfo
from typing import TYPE_CHECKING, Any

import orjson
from rich.text import Text

from nodes.clients._tariff_line import tariff_line
from nodes.clients.errors import BadInput, ClientError, InvalidResponse, Problem, Undecided, Unreachable
from nodes.clients.texts import find_text
from nodes.clients.times import find_zone, local_time, midnight_ms, moments_of, next_minute_ms
from nodes.domain.tariff import cost_minor, minor_digits
from nodes.responses.problem_types import PROBLEM_TYPES

if TYPE_CHECKING:
    from nodes.clients.objects import (
        KnownNode,
        Point,
        Reservation,
        Session,
        Station,
        StationConnector,
        UnassignedReport,
    )

# Text from other people or from servers may hold escape sequences or bidirectional overrides: it passes through ``plain``
# or ``json_line`` before it is written to a terminal.

SHOWN_CHARS_MAX = 300
"""Longer texts are truncated; no text that a node accepts is longer."""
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
"""In the order of the texts in ``texts.TEXTS``."""
_CURRENCY_SIGNS = {"BRL": "R$", "EUR": "€", "GBP": "£", "USD": "$"}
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
    """America/Sao_Paulo -> Sao Paulo."""
    return plain(zone_name or "").rpartition("/")[2].replace("_", " ")


class Localizer:
    """Translates texts and formats values for one language. Call it with a key of ``texts.TEXTS`` and its values.

    Values come in the API's units (ms, W, Wh, minor units of a currency). ``zone``: time zone of the times; None: the
    local one.
    """

    def __init__(self, language: str, zone: tzinfo | None = None) -> None:
        assert language in LANGUAGES
        self.language = language
        self.zone = zone
        self.tariffs: dict[str, dict[str, Any]] = {}
        """The summaries of the versions that have been read, by id."""

    def __call__(self, key: str, /, **values: Any) -> str:
        """Return the text of a key with its placeholders filled in."""
        texts = find_text(key)
        assert texts is not None, key
        return self._pick(texts).format(**values)

    def status(self, status: str) -> str:
        """Return the name of a status; one of a newer node, which has no translation, as it is."""
        return self.named("is", status)

    def named(self, kind: str, value: str | None) -> str:
        """Return the name of a value whose texts begin with ``kind``; without a translation, the value itself."""
        return self(f"{kind}.{value}") if find_text(f"{kind}.{value}") is not None else plain(value or "?")

    def reservation_status(self, status: str) -> str:
        """As ``status``, for a reservation: in Portuguese, its gender differs from a point's."""
        return self("reservation.RESERVED") if status == "RESERVED" else self.status(status)

    def reason(self, node: "KnownNode") -> str:
        """Return the reason for a node's state; one of a newer node, which has no translation, in the node's English.

        Trouble with the broker takes the place of "this client is connected to it".
        """
        broker = node.broker
        if broker is not None and node.reason_code == "SELF" and (broker.refused or not broker.connected):
            key = f"broker.{broker.refused or 'away'}"
            return plain(broker.detail) if find_text(key) is None else self(key, detail=plain(broker.detail))
        key = f"reason.{node.reason_code}"
        if find_text(key) is None:
            return plain(node.reason)
        values = {name: "?" if value is None else plain(value) for name, value in node.reason_values}
        return self(key, **values, detail=plain(node.reason))

    def explain(self, error: ClientError, now_ms: int) -> str:
        """Return an error as one sentence; a problem type without a translation, in the node's English."""
        if isinstance(error, BadInput) and find_text(error.text) is not None:
            return self(error.text, **{name: self._typed(value) for name, value in error.values.items()})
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
        return text[0].lower() + text[1:].removesuffix(".") + unused

    def _typed(self, value: object) -> str:
        return str(value).replace(".", self.separator) if isinstance(value, float) else plain(value)

    def connector(self, connector: str | None, label: str | None = None) -> str:
        """Return the common name of a connector type, or its label for a type that is not standard."""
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
        """189, BRL -> R$ 1.89."""
        digits = minor_digits(currency)
        return f"{_CURRENCY_SIGNS.get(currency, plain(currency))} {self.number(minor / 10**digits, digits)}"

    def tariff(self, summary: dict[str, Any]) -> str:
        """Return a tariff's summary as one line: R$ 1.899/kWh; R$ 0.50/min idle after 10 min."""
        sign = _CURRENCY_SIGNS.get(summary["currency"], summary["currency"])
        line = tariff_line(summary, self, lambda text: f"{sign} {text.replace('.', self.separator)}")
        return "; ".join(map(plain, line.split("; ")))

    def power(self, watts: int) -> str:
        """22000 -> 22 kW, 7360 -> 7.36 kW."""
        digits = next(digits for digits in range(4) if watts % 10 ** (3 - digits) == 0)
        return f"{self.number(watts / 1000, digits)} kW"

    def energy(self, wh: int) -> str:
        """7200 -> 7.20 kWh."""
        return f"{self.number(wh / 1000, 2)} kWh"

    def distance(self, metres: int) -> str:
        """350 -> 350 m, 2512 -> 2.5 km."""
        return f"{metres} m" if metres < 1000 else f"{self.number(metres / 1000, 1)} km"

    # times

    def at(self, zone_name: str | None) -> "Localizer":
        """Return a localizer for a point's time zone; this one if it is not known."""
        zone = None if zone_name is None else find_zone(zone_name)
        return self if zone is None else Localizer(self.language, zone)

    def clock(self, ms: int) -> str:
        """14:30; with the offset from UTC, 01:30 (-03:00), in an hour that the clocks repeat."""
        when = local_time(ms, self.zone)
        is_repeated = len(moments_of(when.replace(tzinfo=None, fold=0), self.zone)) > 1
        return f"{when:%H:%M}" + (f" ({when.isoformat()[-6:]})" if is_repeated else "")

    def other_time(self, ms: int) -> str:
        """Return how to type the other 01:30 of a day whose clocks go back and show it twice; ``""`` on other days."""
        wall = local_time(ms, self.zone).replace(second=0, microsecond=0, tzinfo=None, fold=0)
        other = next((each for each in moments_of(wall, self.zone) if abs(each - ms) > 60_000), None)
        if other is None:
            return ""
        return self(
            "other_time", time=f"{wall:%H:%M}", other=local_time(other, self.zone).isoformat(timespec="minutes")
        )

    def day(self, ms: int, now_ms: int) -> str:
        """Today, tomorrow, yesterday, or Thu 24 Dec."""
        days = (local_time(ms, self.zone).date() - local_time(now_ms, self.zone).date()).days
        if -1 <= days <= 1:
            return self(("yesterday", "today", "tomorrow")[days + 1])
        when = local_time(ms, self.zone)
        return f"{self('weekdays').split()[when.weekday()]} {when.day} {self('months').split()[when.month - 1]}"

    def moment(self, ms: int, now_ms: int) -> str:
        """14:30, or tomorrow 14:30."""
        is_today = local_time(ms, self.zone).date() == local_time(now_ms, self.zone).date()
        return self.clock(ms) if is_today else f"{self.day(ms, now_ms)} {self.clock(ms)}"

    def soon(self, ms: int, now_ms: int) -> str:
        """14:30 within the next 24 hours, else only the day: for narrow columns."""
        return self.clock(ms) if ms < now_ms + _DAY_MS else self.day(ms, now_ms)

    def span(self, start_ms: int, end_ms: int, now_ms: int) -> str:
        """14:30–15:30, or tomorrow 14:30–15:30."""
        is_one_day = end_ms <= midnight_ms(start_ms, 1, self.zone)
        end = self.clock(end_ms) if is_one_day else f"{self.day(end_ms, now_ms)} {self.clock(end_ms)}"
        return f"{self.moment(start_ms, now_ms)}–{end}"

    def window(self, start_ms: int, end_ms: int, now_ms: int, zone_name: str | None) -> str:
        """As ``span``; if a point's clocks differ, with its time: 14:30–15:30 (13:30–14:30 in Manaus)."""
        here, there = self.span(start_ms, end_ms, now_ms), self.at(zone_name).span(start_ms, end_ms, now_ms)
        return here if here == there else self("in_zone", here=here, there=there, place=place_of(zone_name))

    def offer(self, window: tuple[int, int], now_ms: int, zone_name: str | None = None) -> str:
        """Return a free window that a node suggests, in whole minutes."""
        return self("offer", window=self.window(next_minute_ms(window[0]), window[1], now_ms, zone_name))

    def age(self, ms: int) -> str:
        """4000 -> 4 s; from two minutes on as a duration."""
        return f"{max(0, ms // 1000)} s" if ms < 120_000 else self.duration(ms)

    def duration(self, ms: int) -> str:
        """5400000 -> 1 h 30 min, 40000 -> 40 s."""
        if 0 < ms < 60_000:
            return f"{-(-ms // 1000)} s"
        hours, minutes = divmod(max(0, round(ms / 60_000)), 60)
        days, hours = divmod(hours, 24) if hours >= 48 else (0, hours)
        parts = [self("days", n=days)] * (days > 0) + [f"{hours} h"] * (hours > 0)
        return " ".join(parts + [f"{minutes} min"] * (minutes > 0 or not parts))

    def _pick(self, texts: tuple[str, str]) -> str:
        return texts[LANGUAGES.index(self.language)]


# Colours only support the text of a status; they never replace it.

_STYLES = {
    "AVAILABLE": "green",
    "RESERVED": "yellow",
    "BLOCKED": "yellow",
    "CHARGING": "cyan",
    "ACTIVE": "cyan",
    "PENDING": "yellow",
    "FULFILLED": "green",
    "COMPLETED": "green",
    "CONFIRMED": "green",
    "ALIVE": "green",
    "SUSPECT": "yellow",
}
_DIM = frozenset({"CANCELED", "NO_SHOW", "REJECTED", "LEFT", "REMOVED", "UNKNOWN"})


def style_of(status: str) -> str:
    """Return the rich style of a status; red for those that need attention."""
    return _STYLES.get(status, "dim" if status in _DIM else "red")


def shown_status(point: "Point") -> str:
    """Return a point's status; in place of ``INOPERATIVE`` without maintenance, what is wrong with its station."""
    if point.retired_ms is not None:
        return "RETIRED"
    if point.status == "INOPERATIVE" and not point.maintenance:
        return "OFFLINE" if point.station_state == "OFFLINE" else "UNAVAILABLE"
    return point.status


def session_status(session: "Session", localizer: Localizer) -> Text:
    """Return a session's status, or that its station hasn't confirmed the stop, or never began it."""
    status = "STOP_PENDING" if session.stop_pending else session.status
    if session.reason == "station" and session.station_id is None:
        status = "NOT_BEGUN"
    return Text(localizer.status(status), style_of(status))


def point_status(point: "Point", localizer: Localizer, now_ms: int, *, is_short: bool = False) -> Text:
    """Return a point's status and when it changes next. ``is_short``: for a table's cell, with an arrow."""
    status = shown_status(point)
    is_out = not is_short and find_text(f"out.{status}") is not None
    text = Text(localizer(f"out.{status}") if is_out else localizer.status(status), style_of(status))
    free = point.next_free
    if point.status == "AVAILABLE" and free.end_ms is not None:
        when = f" → {localizer.soon(free.end_ms, now_ms)}"
        text.append(when if is_short else f" {localizer('until', when=localizer.moment(free.end_ms, now_ms))}")
    elif point.status in ("RESERVED", "CHARGING"):
        free_ms = next_minute_ms(free.start_ms)
        when = f" → {localizer.soon(free_ms, now_ms)}"
        text.append(when if is_short else f", {localizer('next_free')} {localizer.moment(free_ms, now_ms)}")
        if point.taken is not None and point.taken.open_ended and not is_short:
            text.append(f" {localizer('or_later')}")
    return text.append(" ?", "yellow") if point.stale else text


def point_clock(point: "Point", localizer: Localizer, now_ms: int) -> str:
    """Return the time at a point if clocks there differ from the local ones, else ``""``."""
    there = localizer.at(point.time_zone).clock(now_ms)
    if there == localizer.clock(now_ms):
        return ""
    return localizer("point_time", clock=there, zone=plain(point.time_zone))


def price_of(item: "Point | Reservation | Session", localizer: Localizer) -> str:
    """Return a price per kWh, or a tariff's line: a point's present one, or the one that a booking was made at."""
    price = localizer("per_kwh", price=localizer.money(item.price_per_kwh_minor, item.currency))
    if item.tariff_id is None:
        return price
    summary = localizer.tariffs.get(item.tariff_id)
    return localizer.tariff(summary) if summary else localizer("by_tariff", price=price, name=plain(item.tariff_id))


def point_notes(point: "Point", localizer: Localizer, now_ms: int) -> Text:
    """Return what a user has to know beside the status, a line each: faults, outdated data, other clocks."""
    notes = Text()
    if point.maintenance and point.status != "INOPERATIVE":  # there is a fault as well
        notes.append(f"\n{localizer('maintenance')}", "red")
    if point.fault:
        notes.append(f"\n{localizer('fault')}: {plain(point.fault)}", "red")
    if point.stale:
        notes.append(f"\n{localizer('stale', when=localizer.moment(point.as_of_ms, now_ms))}", "yellow")
    if clock := point_clock(point, localizer, now_ms):
        notes.append(f"\n{clock}", "yellow")
    return notes


def cost_so_far(session: "Session") -> int:
    """Return a session's cost in the currency's minor unit; of a running one, the cost so far."""
    if session.is_open and session.tariff_id is None:
        return cost_minor(session.energy_wh, session.price_per_kwh_minor)
    return session.cost_minor


def idle_note(session: "Session", localizer: Localizer, now_ms: int) -> str | None:
    """Return that a session's vehicle takes no power, and from when that costs money; None if it isn't idle."""
    if session.idle_since_ms is None:
        return None
    since = localizer("idle_since", when=localizer.moment(session.idle_since_ms, now_ms))
    if (fee_ms := session.idle_fee_from_ms) is None:
        return since
    when = localizer.moment(fee_ms, now_ms)
    fee = localizer("idle_fee_from", when=when) if fee_ms > now_ms else localizer("idle_fee_since", when=when)
    return f"{since}; {fee}"


def point_sheet(point: "Point", localizer: Localizer, now_ms: int) -> Text:
    """Return a point's full description: address, power, connector, price, status, faults and terms."""
    sheet = Text.assemble((plain(point.name), "bold"), f"\n{plain(point.id)}")
    if point.company:
        sheet.append(f"\n{plain(point.company)}")
    where = point.location
    if where.address:
        sheet.append(f"\n{plain(where.address)}")
    if where.lat is not None and where.lon is not None:
        sheet.append(f"\n{where.lat:.5f}, {where.lon:.5f}")
    plug = localizer.connector(point.connector, point.connector_label)
    sheet.append(f"\n{localizer.power(point.max_power_w)} · {plug}\n{price_of(point, localizer)}\n")
    sheet.append_text(point_status(point, localizer, now_ms))
    sheet.append_text(point_notes(point, localizer, now_ms))
    if point.session_id is not None:
        sheet.append(f"\n{localizer('charge')}: {plain(point.session_id)}")
    sheet.append("\n")
    for term, seconds in point.terms.items():
        if find_text(f"length.{term}") is not None:
            is_zero = seconds == 0 and find_text(f"zero.{term}") is not None
            length = localizer(f"zero.{term}") if is_zero else localizer.duration(1000 * seconds)
            sheet.append(f"\n{localizer(f'length.{term}')}: {length}")
    if most := point.terms.get("max_reservations"):
        sheet.append(f"\n{localizer('term.max_reservations')}: {most}")
    return sheet


def station_status(station: "Station", localizer: Localizer) -> Text:
    """Return whether a station is connected; or that it waits to be accepted, or is rejected."""
    if station.registration != "ACCEPTED":
        name = localizer.named("station", station.registration)
        return Text(name, "yellow" if station.is_waiting else "red")
    return (
        Text(localizer("station.online"), "green") if station.connected else Text(localizer("station.offline"), "red")
    )


def connector_text(number: str, connector: "StationConnector", localizer: Localizer) -> str:
    """1: server1.centro-01, charging."""
    point = plain(connector.point_id or localizer("no_point"))
    return f"{plain(number)}: {point}, {localizer.named('connector', connector.status)}"


def station_sheet(station: "Station", localizer: Localizer, now_ms: int) -> Text:
    """Return a station's full description: status, model, and the points and statuses of its connectors."""
    sheet = Text.assemble((plain(station.id), "bold"), f"\n{localizer('node')}: {plain(station.node)}\n")
    sheet.append_text(station_status(station, localizer))
    if not station.connected and station.last_seen_ms is not None:
        sheet.append(f", {localizer('station_seen', when=localizer.moment(station.last_seen_ms, now_ms))}")
    facts = (station.vendor, station.model, station.firmware, station.protocol)
    sheet.append("\n" + " · ".join(plain(fact) for fact in facts if fact))
    if station.certificate_name is not None:
        sheet.append(f"\n{localizer('certificate')}: {plain(station.certificate_name)}")
    if station.lenient:
        sheet.append(f"\n{localizer('station_lenient')}")
    for number, connector in station.connectors.items():
        sheet.append(f"\n{connector_text(number, connector, localizer)}")
    if station.warning is not None and station.warning_ms is not None:
        when = localizer.moment(station.warning_ms, now_ms)
        sheet.append(f"\n{localizer('station_warning')}, {when}: {plain(station.warning)}", "yellow")
    for report in station.unassigned:
        sheet.append(f"\n{_unassigned_text(report, localizer, now_ms)}", "yellow")
    return sheet


def _unassigned_text(report: "UnassignedReport", localizer: Localizer, now_ms: int) -> str:
    """Not billed, no. 1: today 10:05, connector 2, 0.7 kWh (it fits no charge)."""
    facts = [localizer.moment(report.last_ms, now_ms)]
    if report.connector is not None:
        facts.append(localizer("connector_no", n=report.connector))
    if report.id_tag is not None:
        facts.append(f"{localizer('card')} {plain(report.id_tag)}")
    if report.energy_wh is not None:
        facts.append(localizer.energy(report.energy_wh))
    elif report.last_wh is not None:
        facts.append(localizer("unassigned_meter", energy=localizer.energy(report.last_wh)))
    cause = localizer.named("unassigned", report.cause)
    return f"{localizer('unassigned_no', n=report.number)}: {', '.join(facts)} ({cause})"
