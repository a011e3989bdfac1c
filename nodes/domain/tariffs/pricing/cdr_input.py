"""Reprices an OCPI CDR, ours or another company's, and reports its doubtful parts."""

from collections.abc import Iterator, Mapping
from fractions import Fraction
from itertools import islice
from typing import NamedTuple

from nodes.domain.amounts import minor_digits
from nodes.domain.tariffs.pricing.calculator import Priced, price
from nodes.domain.tariffs.pricing.calendar import clock_cuts, local_seconds
from nodes.domain.tariffs.pricing.fields import Field, Remark, Remarks
from nodes.domain.tariffs.pricing.numbers import decimal_text, rounded
from nodes.domain.tariffs.pricing.periods import GracePeriod, Period, State, matches_of, moments_of
from nodes.domain.tariffs.pricing.tariff import Moment, Number, Tariff
from nodes.domain.tariffs.pricing.tariff_input import tariff_at

_PERIODS_MAX = 100_000  # a day with a period for each second
_CHECKED_CUTS_MAX = 50  # within one period; they only lead to a warning
_TIMES = ("TIME", "PARKING_TIME", "RESERVATION_TIME", "RESERVATION_EXPIRES")
_EXTREMES = tuple(f"{side}{name}" for name in ("POWER", "CURRENT") for side in ("MIN_", "MAX_", ""))
_DIMENSIONS = ("ENERGY", "ENERGY_IMPORT", "ENERGY_EXPORT", "STATE_OF_CHARGE", *_TIMES, *_EXTREMES)


class CdrCheck(NamedTuple):
    """The cost of a CDR by its tariffs, or the problems that prevent pricing the CDR."""

    priced: Priced | None
    """The computed cost, which is negative for a credit CDR."""
    stated_minor: tuple[int | None, int | None]
    """The net and gross totals that the CDR itself has."""
    tariffs: tuple[Tariff, ...]
    problems: tuple[Remark, ...]
    warnings: tuple[Remark, ...]


class _Entry(NamedTuple):
    """An item of a CDR's ``charging_periods``."""

    start_s: int
    volumes: dict[str, Fraction]
    field: Field

    def seconds(self, *names: str) -> int:
        # Hours have four decimals: 10 minutes are 0.1667 h, or 600.12 s, which would begin another step.
        return rounded(sum(self.volumes.get(name, 0) for name in names) * 3600)

    @property
    def energy_wh(self) -> Number:
        return self.volumes.get("ENERGY", self.volumes.get("ENERGY_IMPORT", 0)) * 1000

    @property
    def is_only_reserved(self) -> bool:
        has_use = self.energy_wh or self.seconds("TIME", "PARKING_TIME")
        return not has_use and bool(
            self.seconds(*_TIMES[2:]) or (self.volumes and self.volumes.keys() <= {*_TIMES[2:]})
        )

    @property
    def tariff_id(self) -> str | None:
        return str(self.field["tariff_id"].value).upper() if self.field["tariff_id"] else None


def price_cdr(data: object, tariffs: Mapping[str, Tariff], zone: str | None) -> CdrCheck:
    """Price each period of a CDR at the prices of the period's start.

    ``tariffs``, by id, take precedence over the tariffs within the CDR. A single tariff applies whatever its id, unless
    the CDR has several.
    """
    remarks = Remarks(is_foreign=True)
    root = Field(data, (), remarks)
    entries = _entries(root)
    chosen = [] if remarks.problems else _chosen_tariffs(root, entries, tariffs)
    used = tuple({id(tariff): tariff for tariff in chosen if tariff.elements}.values())
    for tariff in used:
        currency = str(root["currency"].value or used[0].currency).upper()
        if tariff.currency != currency:
            root["currency"].refuse(
                f"is {currency[:10]}, but the tariff has {tariff.currency}: currencies can't be mixed"
            )
        if tariff.needs_time_zone and zone is None:
            root.refuse(
                "the tariff has local times or dates; give the location's time zone, as --time-zone Europe/Berlin"
            )
    if remarks.problems:
        return CdrCheck(None, (None, None), used, tuple(remarks.problems), tuple(remarks.warnings))

    first = used[0] if used else chosen[0]
    ends_s = [*(entry.start_s for entry in entries[1:]), max(entries[-1].start_s, _instant(root["end_date_time"]) or 0)]
    placed = list(_periods(entries, ends_s, chosen, _instant(root["start_date_time"])))
    periods = [period for period, _, _ in placed]
    if not first.is_valid_at(entries[0].start_s * 1000):
        root["start_date_time"].warn("the tariff isn't valid at this time; it is applied all the same")
    for (period, moment), (_, entry, end_s) in zip(moments_of(first, periods, zone), placed, strict=True):
        if entry is not None and _changes_price(period, moment, end_s, zone):
            entry.field.warn(
                "a price changes within this period, which should be split there; it is priced as at its start"
            )
    _check_quantities(root, entries, used)
    priced = price(first, periods, zone)
    priced = priced.negated() if root["credit"].value is True else priced
    stated = _stated_minor(root["total_cost"], first.currency)
    return CdrCheck(priced, stated, used, (), tuple(dict.fromkeys(remarks.warnings)))


def _entries(root: Field) -> list[_Entry]:
    if not isinstance(root.value, dict):
        root.expected("an OCPI CDR")
        return []
    entries = []
    start_s = _instant(root["start_date_time"]) or 0
    for period in root["charging_periods"].required().items(_PERIODS_MAX, 1):
        volumes: dict[str, Fraction] = {}
        for dimension in period["dimensions"].required().items(50):
            name = str(dimension["type"].required().value).upper()
            # A meter that jumps within a millisecond gives a huge power.
            bounds = (0, 10**5) if name in _TIMES else (-(10**12), 10**12)
            volume = dimension["volume"].required().number(*bounds) or Fraction()
            if name not in _DIMENSIONS:
                dimension["type"].warn("unknown dimension, which is ignored")
            elif name in volumes:
                dimension["type"].refuse(f"the period has {name} twice")
            else:
                volumes[name] = volume
        entry = _Entry(period["start_date_time"].required().instant() or 0, volumes, period)
        if entry.start_s < start_s and not entry.is_only_reserved:
            period["start_date_time"].warn("is before the CDR's start, which is taken instead")
            entry = entry._replace(start_s=start_s)
        entries.append(entry)
    ordered = sorted(entries, key=lambda entry: entry.start_s)
    if ordered != entries:
        root["charging_periods"].warn("are not in the order of their times, and are priced in that order")
    return ordered


def _instant(field: Field) -> int | None:
    """Read a time that pricing can do without, ignoring errors: OCPI's text for an unknown time is no valid date."""
    return Field(field.value, field.path, Remarks(is_foreign=True)).instant()


def _chosen_tariffs(root: Field, entries: list[_Entry], given: Mapping[str, Tariff]) -> list[Tariff]:
    """Return the tariff of each entry."""
    ids = {entry.tariff_id for entry in entries} - {None}
    known = {key.upper(): tariff for key, tariff in given.items()}
    if len(known) == 1 and len(ids) == 1:
        known = {str(name): tariff for name in ids for tariff in known.values()}
    if not known or not ids <= known.keys():
        for index, field in enumerate(root["tariffs"].items(1000)):
            if (tariff := tariff_at(field, None)) is not None:
                known.setdefault(str(field["id"].value or index).upper(), tariff)
    if not known:
        if not root.remarks.problems:
            root.refuse("has no tariffs; name the tariff's file too")
        return []
    default = next((tariff for tariff in known.values() if tariff.is_valid_at(entries[0].start_s * 1000)), None)
    default = default or next(iter(known.values()))
    if not ids and len(known) > 1:
        root["charging_periods"].warn("name none of the tariffs; the first that is valid at the start is applied")
    chosen = []
    for entry in entries:
        if entry.tariff_id is None and ids:
            entry.field.warn("has no tariff_id, unlike other periods, so it is free")
            chosen.append(Tariff(default.currency, ()))
        elif entry.tariff_id is None or (len(known) == 1 and len(ids) == 1):
            chosen.append(default)
        elif entry.tariff_id in known:
            chosen.append(known[entry.tariff_id])
        else:
            entry.field["tariff_id"].refuse("names a tariff that is neither in the CDR nor in the tariff's file")
    return chosen


def _periods(
    entries: list[_Entry], ends_s: list[int], tariffs: list[Tariff], start_s: int | None
) -> Iterator[tuple[Period, _Entry | None, int]]:
    """Yield a period for each kind of time in each entry, with that entry and its end."""
    has_session = not all(entry.is_only_reserved for entry in entries)
    if start_s and start_s < entries[0].start_s and not entries[0].is_only_reserved:
        yield Period(start_s, 0, "paused", tariff=tariffs[0]), None, start_s  # durations count from here
    grace = GracePeriod()
    for entry, end_s, tariff in zip(entries, ends_s, tariffs, strict=True):
        charging_s = entry.seconds("TIME")
        parking_s = entry.seconds("PARKING_TIME")
        reserved_s = entry.seconds(*_TIMES[2:])
        if reserved_s or entry.is_only_reserved:
            is_kept = has_session or entry.field["cancelled"].value is True
            yield Period(entry.start_s, reserved_s, "reserved" if is_kept else "expired", tariff=tariff), entry, end_s
        if entry.is_only_reserved:
            continue
        parts: list[tuple[int, int, State]] = []
        is_idle = parking_s > 0 or ("PARKING_TIME" in entry.volumes and "TIME" not in entry.volumes)
        if charging_s or not is_idle:
            grace.charged_wh += entry.energy_wh if charging_s else 0
            parts.append((entry.start_s, charging_s or end_s - entry.start_s, "charging" if charging_s else "paused"))
        if is_idle:
            # Our own CDRs have the grace as periods with a PARKING_TIME of 0; from other parking time it is taken here.
            idle_s = parking_s or end_s - entry.start_s
            free_s = grace.use(idle_s, tariff.idle_grace_s)
            grace_s = free_s if parking_s else idle_s
            if grace_s or not parking_s:
                parts.append((entry.start_s, grace_s, "grace"))
            if parking_s > grace_s:
                parts.append((entry.start_s + grace_s, parking_s - grace_s, "idle"))
        power_w = _extremes(entry, "POWER", 1000)
        current_a = _extremes(entry, "CURRENT", 1)
        if power_w is None and parts[0][1]:
            mean_w = Fraction(entry.energy_wh * 3600, parts[0][1])
            power_w = (mean_w, mean_w)
        for index, (at_s, duration_s, state) in enumerate(parts):
            energy_wh = 0 if index else entry.energy_wh
            yield Period(at_s, duration_s, state, energy_wh, power_w, current_a, tariff), entry, end_s


def _extremes(entry: _Entry, name: str, size: int) -> tuple[Number, Number] | None:
    values = [entry.volumes[key] * size for key in (f"MIN_{name}", f"MAX_{name}", name) if key in entry.volumes]
    return (min(values), max(values)) if values else None


def _changes_price(period: Period, first: Moment, end_s: int, zone: str | None) -> bool:
    """Whether the period's energy or time would have another price later in it, or at its least or most power."""
    tariff = period.tariff
    assert tariff is not None

    def differs(moment: Moment) -> bool:
        pairs = zip(matches_of(tariff, period.state, first), matches_of(tariff, period.state, moment), strict=True)
        volumes = (period.energy_wh, period.duration_s, 0)
        return any(
            volume and (one and one[1]) != (other and other[1])
            for volume, (one, other) in zip(volumes, pairs, strict=True)
        )

    def later(at_s: int, energy_wh: Number) -> Moment:
        duration_s = first.duration_s + at_s - period.start_s
        return first._replace(local_s=local_seconds(tariff, at_s, zone), duration_s=duration_s, energy_wh=energy_wh)

    last_s = max(period.start_s, end_s - 1)
    last_wh = first.energy_wh + max(0, period.energy_wh - 1)
    cuts_s = islice(clock_cuts(tariff, period.start_s, last_s, zone), _CHECKED_CUTS_MAX)
    return (
        differs(later(last_s, last_wh))
        # The energy at a time within the period is unknown.
        or any(differs(later(at_s, first.energy_wh)) and differs(later(at_s, last_wh)) for at_s in cuts_s)
        or any(differs(first._replace(power_w=(power_w, power_w))) for power_w in first.power_w or ())
        or any(differs(first._replace(current_a=(current_a, current_a))) for current_a in first.current_a or ())
    )


def _check_quantities(root: Field, entries: list[_Entry], tariffs: tuple[Tariff, ...]) -> None:
    """Warn of quantities that the tariffs need and the periods lack."""
    place = root["charging_periods"]
    charged = [entry for entry in entries if entry.energy_wh]

    def is_lacking(name: str) -> bool:
        return any(
            not any(key.removeprefix("MIN_").removeprefix("MAX_") == name for key in entry.volumes) for entry in charged
        )

    has_time_price = any(
        part.dimension == "TIME" and not restrictions.reservation
        for tariff in tariffs
        for parts, restrictions in tariff.elements
        for part in parts
    )
    if has_time_price and any(not entry.volumes.keys() & {"TIME", "PARKING_TIME"} for entry in charged):
        place.warn("a period has energy but no TIME, so the tariff's price for charging time isn't applied to it")
    if any(tariff.needs_power for tariff in tariffs) and is_lacking("POWER"):
        place.warn("a period has no MIN_POWER or MAX_POWER, so its mean power decides its price")
    if any(tariff.needs_current for tariff in tariffs) and is_lacking("CURRENT"):
        place.warn("a period has no MIN_CURRENT or MAX_CURRENT, so prices that depend on the current don't apply to it")
    total_kwh = Field(root["total_energy"].value, (), Remarks(is_foreign=True)).number()
    sum_kwh = Fraction(sum(entry.energy_wh for entry in charged), 1000)
    has_energy_price = any(part.dimension == "ENERGY" for tariff in tariffs for part in tariff.components)
    if has_energy_price and total_kwh is not None and abs(total_kwh - sum_kwh) > Fraction(len(charged) + 1, 1000):
        root["total_energy"].warn(
            f"is not the sum of the periods, {decimal_text(sum_kwh)} kWh, which is what is priced"
        )


def _stated_minor(cost: Field, currency: str) -> tuple[int | None, int | None]:
    cost = Field(cost.value, (), Remarks(is_foreign=True))  # one that can't be read is like none
    net = cost["excl_vat"].number()
    gross = cost["incl_vat"].number()
    if net is None and (net := cost["before_taxes"].number()) is not None and cost["taxes"]:
        gross = net + sum(tax["amount"].number() or 0 for tax in cost["taxes"].items(100))
    scale = 10 ** minor_digits(currency)
    return None if net is None else rounded(net * scale), None if gross is None else rounded(gross * scale)
