"""The work of ``recarga price``: reads the files and options, and explains the result."""

import re
from collections.abc import Iterable, Sequence
from datetime import UTC, datetime
from fractions import Fraction
from json import dumps
from math import ceil
from pathlib import Path
from time import time_ns
from typing import Any, NamedTuple
from zoneinfo import ZoneInfo

import typer

from nodes.clients.errors import BadInput
from nodes.clients.times import moments_of, parse_duration_s
from nodes.domain.fields import ENERGY_WH_MAX
from nodes.domain.tariffs import pricing
from nodes.domain.tariffs.pricing import Priced, Tariff, money_text
from nodes.domain.tariffs.pricing.calendar import instant_text
from nodes.domain.tariffs.pricing.tariff_output import NO_PARTY, PARTY_PATTERN, party_members
from nodes.errors import ConfigError
from nodes.util.command_line import say
from nodes.util.documents import Document, DocumentError, Problem, read_document
from nodes.util.iso_time import iso_time
from nodes.util.time_zones import checked_time_zone, is_time_zone

_DAYS_MAX = 31
_IDENTITY = ("country_code", "party_id", "id", "last_updated")
_Place = tuple[str | int, ...]


class SimpleCharge(NamedTuple):
    """The options that describe a charge at constant power."""

    start: str | None
    charge: str | None
    idle: str | None
    kwh: str | None
    reserved: str | None
    amperes: int | None


def checked_zone(name: str | None) -> str | None:
    """Return the validated value of ``--time-zone``. Raises ``ConfigError``."""
    try:
        return None if name is None else checked_time_zone(name)
    except ValueError as error:
        raise ConfigError(f"--time-zone: {error}") from None


def show_tariff(path: Path, version: str | None, is_foreign: bool, json: bool, party: str | None = None) -> None:
    """Print each tariff of a file in one line, or in OCPI's form."""
    if version not in (None, "2.2.1", "2.3.0"):
        raise ConfigError(f"--ocpi: expected 2.2.1 or 2.3.0, found {version[:20]!r}")
    if not re.fullmatch(PARTY_PATTERN, party or NO_PARTY):
        raise ConfigError("--party: expected a country and three letters or digits, such as BR-ABC")
    now_ms = time_ns() // 10**6
    unnamed = party_members(NO_PARTY) | {"id": path.stem[:36], "last_updated": instant_text(now_ms // 1000)}
    given = party_members(party) if party else {}
    tariffs, warnings = _read_tariffs(path, is_foreign, now_ms=now_ms)
    for identity, tariff in tariffs:
        if version is None:
            line = pricing.summary_line(tariff)
            say(json, line, event="tariff", currency=tariff.currency, line=line, warnings=warnings)
        else:
            typer.echo(
                dumps(pricing.write_tariff(tariff, version, **unnamed | identity | given), indent=None if json else 2)
            )


def price_charge(path: Path, charge: SimpleCharge, zone: str | None, is_foreign: bool, json: bool) -> None:
    """Print the cost of a simple charge."""
    tariffs, warnings = _read_tariffs(path, is_foreign, now_ms=time_ns() // 10**6)
    if len(tariffs) > 1:
        raise ConfigError(f"{path}: has {len(tariffs)} tariffs; a simple charge needs a file with one")
    tariff = tariffs[0][1]
    usage = _usage(charge, tariff, zone)
    if not tariff.is_valid_at(usage.start_ms):
        warnings += _warned([f"{path}: the tariff isn't valid when this charge begins; it is applied all the same"])
    priced = pricing.price_usage(tariff, usage, zone)
    text = _explained(priced, [tariff], zone if charge.start else None, has_times=charge.start is not None)
    say(json, text, **pricing.priced_json(priced), event="priced", warnings=warnings)


def check_cdrs(tariff_path: Path | None, path: Path, zone: str | None, is_foreign: bool, json: bool) -> None:
    """Print the cost of each CDR of a file, and whether the CDR's own total agrees."""
    document = read_document(path)
    cdrs = _objects(document, "charging_periods")
    currency = _member(cdrs[0][1], "currency")
    tariffs, tariff_warnings = _read_tariffs(tariff_path, is_foreign, currency) if tariff_path else ([], [])
    by_id = {identity.get("id", str(index)): tariff for index, (identity, tariff) in enumerate(tariffs)}
    problems: list[Problem] = []
    for place, cdr in cdrs:
        # OCPI's CDR has no time zone, but some companies add it.
        own_zones = (_member(cdr, "time_zone"), _member(cdr, "cdr_location", "time_zone"))
        cdr_zone = zone or next((own_zone for own_zone in own_zones if own_zone and is_time_zone(own_zone)), None)
        check = pricing.price_cdr(cdr, by_id, cdr_zone)
        problems += document.problems(place, check.problems)
        if (priced := check.priced) is None:
            continue
        warnings = tariff_warnings + _warned(document.problems(place, check.warnings))
        members: dict[str, Any] = {"cdr_id": _member(cdr, "id"), "warnings": warnings}
        text = _explained(priced, check.tariffs, cdr_zone, has_times=True)
        if cdr.get("credit") is True:
            text += "\nThis is a credit CDR, so the amounts are negated."
        if check.stated_minor != (None, None):
            totals = zip(check.stated_minor, (priced.excl_minor, priced.incl_minor), strict=True)
            agrees = all(stated in (None, found) for stated, found in totals)
            net, gross = (
                None if amount_minor is None else money_text(amount_minor, priced.currency)
                for amount_minor in check.stated_minor
            )
            members.update(cdr_total={"excl_vat": net, "incl_vat": gross}, agrees=agrees)
            stated = " and ".join(f"{amount} {words}" for amount, words in ((net, "net"), (gross, "gross")) if amount)
            text += "\nThe CDR's total agrees." if agrees else f"\nThe CDR's total DIFFERS: it says {stated}."
        if len(cdrs) > 1:
            text = f"CDR {members['cdr_id'] or place[-1]!r}\n{text}\n"
        say(json, text, **pricing.priced_json(priced), event="priced", **members)
    if problems:
        raise DocumentError(problems)


def _objects(document: Document, key: str) -> list[tuple[_Place, Any]]:
    """Return a file's objects, each with its path in the document.

    The file holds an object or a list, possibly within an OCPI response. ``key`` is a member that the objects have.
    """
    data: Any = document.data
    place: _Place = ()
    if isinstance(data, dict) and key not in data and "data" in data:
        data = data["data"]
        place = ("data",)
    if data == []:
        raise document.error(place, "the list is empty")
    return [((*place, index), item) for index, item in enumerate(data)] if isinstance(data, list) else [(place, data)]


def _member(data: Any, *keys: str) -> str | None:
    for key in keys:
        data = data.get(key) if isinstance(data, dict) else None
    return str(data) if isinstance(data, str | int) else None


def _read_tariffs(
    path: Path, is_foreign: bool, currency: str | None = None, now_ms: int | None = None
) -> tuple[list[tuple[dict[str, str], Tariff]], list[str]]:
    """Return a file's tariffs as (identifying members, tariff), and the warnings, which are also printed.

    If ``now_ms`` is given, the tariffs are checked for gaps from then on.
    """
    document = read_document(path)
    tariffs = []
    warnings = []
    for place, written in _objects(document, "elements"):
        if (data := pricing.without_groups(written)) != written:
            warnings += _warned([document.problem((*place, "groups"), "left out: this is for drivers in no group")])
        if isinstance(data, dict) and "charging_periods" in data:
            raise document.error(place, "expected a tariff, found a CDR; name it after --cdr")
        reading = pricing.read_tariff(data, None if _member(data, "currency") else currency, is_foreign)
        if reading.tariff is None:
            if not is_foreign and pricing.read_tariff(data, currency, is_foreign=True).tariff is not None:
                typer.echo("recarga: if this is another company's tariff, --lenient reads it with warnings", err=True)
            raise DocumentError(document.problems(place, reading.problems))
        warnings += _warned(document.problems(place, reading.warnings))
        if now_ms and (gap := pricing.gap(reading.tariff, now_ms)):
            warnings += _warned([document.problem(place, gap)])
        tariffs.append(({key: value for key in _IDENTITY if (value := _member(data, key))}, reading.tariff))
    return tariffs, warnings


def _warned(warnings: Iterable[object]) -> list[str]:
    texts = [str(warning) for warning in warnings]
    for text in texts:
        typer.echo(f"recarga: warning: {text}", err=True)
    return texts


def _usage(charge: SimpleCharge, tariff: Tariff, zone: str | None) -> pricing.Usage:
    """Return the usage that the options describe. An option is required only if the cost depends on the option."""
    is_no_show = charge.reserved is not None and (charge.charge, charge.idle, charge.kwh) == (None, None, None)
    dimensions = {
        part.dimension for parts, restrictions in tariff.elements if not restrictions.reservation for part in parts
    }
    has_duration = "TIME" in dimensions or tariff.needs_curve
    required = (
        ("--time-zone Europe/Berlin", zone, tariff.needs_time_zone),
        ("--start 2026-03-02T19:00", charge.start, tariff.needs_time_zone),
        ("--charge 90m", charge.charge, has_duration and not is_no_show),
        ("--kwh 20", charge.kwh, ("ENERGY" in dimensions or tariff.needs_power) and not is_no_show),
        ("--amperes 48", charge.amperes, tariff.needs_current and not is_no_show),
    )
    if missing := [option for option, value, is_needed in required if is_needed and value is None]:
        raise ConfigError(f"the cost under this tariff depends on more; add, for example, {' '.join(missing)}")
    start_ms = _start_ms(charge.start, zone)
    reserved_ms = _duration_ms("--reserved", charge.reserved)
    if is_no_show:
        return pricing.reservation_usage(start_ms, start_ms + reserved_ms, is_expired=True)
    charge_ms = _duration_ms("--charge", charge.charge)
    idle_ms = _duration_ms("--idle", charge.idle)
    usage = pricing.simple_usage(start_ms, charge_ms, idle_ms, _energy_wh(charge.kwh or "0"), reserved_ms)
    return usage._replace(currents=() if charge.amperes is None else ((start_ms, charge.amperes),))


def _start_ms(text: str | None, zone: str | None) -> int:
    clock = ZoneInfo(zone) if zone else UTC  # without a zone, the tariff has no local times
    now = datetime.now(clock)
    try:
        if text is None:
            written = now
        elif re.fullmatch(r"\d\d?:\d\d", text):
            written = iso_time(f"{now.date()}T{text.zfill(5)}")
        else:
            written = iso_time(text)
        if not 1971 <= written.year < 9000:
            raise ValueError(text)  # noqa: TRY301 - the same message
    except ValueError:
        raise ConfigError(
            f"--start: expected a time such as 2026-03-02T19:00 or 19:00, found {str(text)[:40]!r}"
        ) from None
    written = written.replace(microsecond=0)
    found_ms = [round(written.timestamp()) * 1000] if written.tzinfo else moments_of(written, clock)
    if len(found_ms) != 1:
        reason = "occurs twice" if found_ms else "doesn't exist"
        raise ConfigError(
            f"--start: {text} {reason} in {zone}, where clocks are changed then; add an offset such as +01:00"
        )
    return found_ms[0]


def _duration_ms(option: str, text: str | None) -> int:
    try:
        seconds = 0 if text is None else parse_duration_s(text)
    except BadInput:
        raise ConfigError(f"{option}: expected a duration such as 90m or 1h30m, found {str(text)[:40]!r}") from None
    if seconds > _DAYS_MAX * 86_400:
        raise ConfigError(f"{option}: expected at most {_DAYS_MAX} days, found {text}")
    return seconds * 1000


def _energy_wh(text: str) -> int:
    number = re.fullmatch(r"([0-9]{1,9}(?:[.,][0-9]{1,9})?) ?(?:kwh)?", text.strip().lower())
    if number is None or (energy_wh := ceil(Fraction(number[1].replace(",", ".")) * 1000)) > ENERGY_WH_MAX:
        raise ConfigError(
            f"--kwh: expected a number from 0 to {ENERGY_WH_MAX // 1000}, such as 20.5, found {text[:40]!r}"
        )
    return energy_wh


def _explained(priced: Priced, tariffs: Sequence[Tariff], zone: str | None, has_times: bool) -> str:
    """Return the tariff, a table of the lines, and the taxes."""
    currency = priced.currency

    def span(from_s: int, until_s: int, form: str) -> str:
        begin, end = (datetime.fromtimestamp(time_s, ZoneInfo(zone) if zone else UTC) for time_s in (from_s, until_s))
        end_form = "%H:%M" if until_s - from_s < 86_400 else "%a %Y-%m-%d %H:%M"
        return f"{begin:{form}}" + (f" to {end:{end_form}}" if until_s > from_s else "")

    head = [f"Tariff: {pricing.summary_line(tariff)}" for tariff in tariffs]
    if has_times:
        last = priced.periods[-1]
        whole = span(priced.periods[0].start_s, last.start_s + last.duration_s, "%a %Y-%m-%d %H:%M")
        head.append(f"Charge: {whole} ({zone or 'UTC'})")
    rows = [("", "net", "tax", "gross")]
    for line in priced.lines:
        is_timed = (
            has_times
            and line.unit
            and sum(other_line.kind == line.kind and bool(other_line.unit) for other_line in priced.lines) > 1
        )
        text = pricing.line_text(line, currency) + (
            f" ({span(line.from_s, line.until_s, '%H:%M')})" if is_timed else ""
        )
        tax = f"{line.tax_percent} %" if line.tax_percent else ""
        rows.append((text, money_text(line.excl_minor, currency), tax, money_text(line.incl_minor, currency)))
    rows.append(
        (f"Total in {currency}", money_text(priced.excl_minor, currency), "", money_text(priced.incl_minor, currency))
    )
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    table = ["  ".join([row[0].ljust(widths[0]), *map(str.rjust, row[1:], widths[1:], strict=False)]) for row in rows]
    notes = [
        f"{tax.name}{f' {tax.percent} %' if tax.percent else ''} of {money_text(tax.base_minor, currency)}: "
        f"{money_text(tax.amount_minor, currency)}"
        for tax in priced.taxes
    ]
    if grace_s := sum(period.duration_s for period in priced.periods if period.state == "grace"):
        notes.append(f"Idle time within the grace period is free: {grace_s // 60}:{grace_s % 60:02} min.")
    return "\n".join([*head, "", *table, "", *notes]).rstrip()
