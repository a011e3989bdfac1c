"""The definition of a site, as given by a points file or ``PUT /v1/sites/{id}``, and the validation of definitions."""

import re
from collections.abc import Collection, Iterator
from contextlib import suppress
from dataclasses import MISSING
from typing import Annotated, Any, Literal, Self

from pydantic import AfterValidator, BaseModel, BeforeValidator, ConfigDict, Field, model_validator

from nodes.domain.fields import MS_MAX, PRICE_MINOR_MAX, Member
from nodes.domain.ids import is_point_id, is_slug, owner_of
from nodes.domain.sites.site import Circuit, CurveStep, Meter, Price, ScheduledLimit, Site, SitePoint
from nodes.features.site_power.limits import Row, SiteLimits, week_seconds
from nodes.responses.record_models import ModelOf, field, or_none
from nodes.sites.own_schedulers import SchedulerError, check_name
from nodes.store.codec import decoder
from nodes.util.documents import Finding, Path, Plain, check
from nodes.util.documents.problems import found, suggestion
from nodes.util.iso_time import iso_time
from nodes.util.time_zones import checked_time_zone

IGNORED = {"grid_limits", "version", "warnings"}
"""Members of a response that are no part of the definition."""
CIRCUITS_MAX = 200
SITE_POINTS_MAX = 5_000
SCHEDULED_LIMITS_MAX = 100
CURVE_STEPS_MAX = 672  # a week in quarters of an hour
PRICES_MAX = 40_000  # a year in quarters of an hour
_LEAST_LIMIT_W = 1_000
"""Lowest accepted limit.

No car charges with less and no building's peak is lower, so a lower number was meant in kW.
"""
_LEAST_SHARE_W = 500
"""Lowest accepted power of one point, for the same reason. A point takes 600 W with 6 A at 100 V."""
_MOST_CURRENT_A = 6_300
"""Highest accepted current: the rating of the largest low-voltage circuit breakers."""
_MOST_VOLTAGE_V = 350
"""Highest accepted voltage between a phase and neutral.

Canada's 600 V grids have 347 V. A higher number is the voltage between two phases, which would give 1.7 times the
power.
"""
_OF_POWER = ("circuits", "points", "scheduler", "min_power_w", "schedule", "load", "solar", "meter", "prices")
_TIME_OF_DAY = re.compile(r"([01]?[0-9]|2[0-3]):[0-5][0-9]|24:00")
_SCHEDULER_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_-]{0,63}")


def _in_watts(least_w: int) -> AfterValidator:
    def checked(power_w: int) -> int:
        if 0 < power_w < least_w:
            raise ValueError(f"{power_w} W is too little; the unit is watts: {power_w} kW is {power_w * 1000}")
        return power_w

    return AfterValidator(checked)


def _in_amperes(current_a: float) -> float:
    if current_a > _MOST_CURRENT_A:
        raise ValueError(f"{current_a:g} A is more than a fuse has; if it is in watts, give limit_w")
    return current_a


def _to_neutral(voltage_v: int) -> int:
    if voltage_v > _MOST_VOLTAGE_V:
        raise ValueError(f"expected the voltage between a phase and neutral, found {voltage_v}; a 400 V grid has 230")
    return voltage_v


def _time_of_day(text: str) -> str:
    if not _TIME_OF_DAY.fullmatch(text):
        raise ValueError(f"expected a time of day such as '17:00', found {found(text)}")
    return text.zfill(len("HH:MM"))


def _printable(text: str) -> str:
    if not text.isprintable():
        raise ValueError("expected printable characters only")
    return text


def _scheduler_name(text: str) -> str:
    if not _SCHEDULER_NAME.fullmatch(text):
        advice = "start the node with --scheduler NAME=FILE.py:FUNCTION, and give NAME here"
        raise ValueError(f"expected a scheduler's name, found {found(text)}; for one of your own, {advice}")
    return text


def _point_name(text: str) -> str:
    if not (is_slug(text) or is_point_id(text)):
        raise ValueError(f"expected a point's id, such as centro-01 or server1.centro-01, found {found(text)}")
    return text


def _distinct(items: list[str]) -> list[str]:
    if len(set(items)) < len(items):
        raise ValueError(f"expected each only once, found {', '.join(items)}")
    return items


IN_WATTS = _in_watts(_LEAST_LIMIT_W)
_CHECKS = {
    "limit_w": IN_WATTS,
    "firm_limit_w": IN_WATTS,
    "limit_a": AfterValidator(_in_amperes),
    "firm_limit_a": AfterValidator(_in_amperes),
    "voltage_v": AfterValidator(_to_neutral),
    "reserved_w": _in_watts(_LEAST_SHARE_W),
    "min_power_w": _in_watts(_LEAST_SHARE_W),
    "start": AfterValidator(_time_of_day),
    "end": AfterValidator(_time_of_day),
    "name": AfterValidator(_printable),
    "scheduler": AfterValidator(_scheduler_name),
    "time_zone": AfterValidator(checked_time_zone),
}
_Days = Annotated[
    list[Literal["mon", "tue", "wed", "thu", "fri", "sat", "sun"]],
    Field(min_length=1, max_length=7),
    AfterValidator(_distinct),
]


def _definition_field(member: Member) -> tuple[Any, Any] | None:
    """Field rule of definitions (``nodes.responses.record_models``), for numbers, texts and days."""
    if member.name == "days":
        return _Days, [day.value for day in member.default]
    if member.name == "id" or member.type not in (int, float, str):
        return None
    value = member.value
    more = dict[str, Any]()
    if value.max_chars is not None:
        more = {"min_length": value.min_chars, "max_length": value.max_chars}
    elif member.name.endswith("_a"):
        more = {"ge": 0}
    kind: Any = Annotated[member.type, field(member, **more)]
    if member.name in _CHECKS:
        kind = Annotated[kind, _CHECKS[member.name]]
    return or_none(member, kind), ... if member.default is MISSING else member.default


class Definition(BaseModel):
    """Base of the parts of a definition."""

    model_config = ConfigDict(strict=True, extra="forbid", allow_inf_nan=False, defer_build=True)

    @model_validator(mode="after")
    def _has_a_limit(self) -> Self:
        names = [name for name in type(self).model_fields if name.endswith(("limit_w", "limit_a"))]
        if names and not isinstance(self, SiteDefinition) and all(getattr(self, name) is None for name in names):
            raise ValueError(f"expected {' or '.join(names)}, found neither")
        return self


def _with_start_ms(given: Any) -> Any:
    """Return the mapping with its RFC 3339 ``start`` converted to ``start_ms``."""
    if not isinstance(given, dict) or "start" not in given:
        return given
    if "start_ms" in given:
        raise ValueError("expected start or start_ms, found both")
    text = given["start"]
    with suppress(TypeError, ValueError):
        when = iso_time(text)
        if when.tzinfo is not None and 0 <= (start_ms := round(when.timestamp() * 1000)) <= MS_MAX:
            return {name: value for name, value in given.items() if name != "start"} | {"start_ms": start_ms}
    raise ValueError(f"expected start with its offset, such as 2026-11-02T17:00:00-03:00, found {found(text)}")


class CircuitDefinition(ModelOf[Definition, Circuit, _definition_field]):
    """A fuse or cable behind the grid connection, with `limit_w`, `limit_a` or both."""


class SitePointDefinition(ModelOf[Definition, SitePoint, _definition_field]):
    """How a charging point is wired. Its id alone stands for three phases at the grid connection."""

    point_id: Annotated[
        str, AfterValidator(_point_name), Field(description="the point's id, with or without the node's id")
    ]
    phases: Annotated[
        list[Literal["L1", "L2", "L3"]],
        Field(
            min_length=1,
            max_length=3,
            description="the grid phase that is wired to each of the point's phases, in order; one entry for a "
            "single-phase point",
        ),
        AfterValidator(_distinct),
    ] = ["L1", "L2", "L3"]


class ScheduledLimitDefinition(ModelOf[Definition, ScheduledLimit, _definition_field]):
    """A lower limit of the grid connection in some hours of each week. An `end` before `start` is on the next day."""


class CurveStepDefinition(ModelOf[Definition, CurveStep, _definition_field]):
    """A step of a weekly curve. A step holds until the next step starts."""


class MeterDefinition(ModelOf[Definition, Meter, _definition_field]):
    """A meter whose values are pushed. Without a fresh one, the points share the firm limit."""


class PriceDefinition(ModelOf[Definition, Price, _definition_field]):
    """The site's purchase price of energy, valid until the next price.

    `start`, in RFC 3339, may stand for `start_ms`.
    """

    price: float = Field(
        ge=-PRICE_MINOR_MAX,
        le=PRICE_MINOR_MAX,
        description="price per kWh, in the currency's main unit",
        examples=[0.31],
    )


def _point_entry(given: Any) -> Any:
    return {"point_id": given} if isinstance(given, str) else given


_Point = Annotated[SitePointDefinition, BeforeValidator(_point_entry, json_schema_input_type=SitePointDefinition | str)]
_Price = Annotated[PriceDefinition, BeforeValidator(_with_start_ms)]


class SiteDefinition(ModelOf[Definition, Site, _definition_field]):
    """A site: charging points of a node at the same place.

    With `limit_w`, `limit_a` or both, the points share a grid connection.
    """

    id: str | None = Field(None, description="if given, must be the site's id, with or without the node's id")
    name: Annotated[str, Field(min_length=1, max_length=200), _CHECKS["name"]] | None = None
    circuits: list[CircuitDefinition] = Field([], max_length=CIRCUITS_MAX)
    points: list[_Point] = Field(max_length=SITE_POINTS_MAX)
    schedule: list[ScheduledLimitDefinition] = Field([], max_length=SCHEDULED_LIMITS_MAX)
    load: list[CurveStepDefinition] = Field(
        [], max_length=CURVE_STEPS_MAX, description="weekly curve of the most power that the building draws"
    )
    solar: list[CurveStepDefinition] = Field(
        [], max_length=CURVE_STEPS_MAX, description="weekly curve of the least power that the building generates"
    )
    meter: MeterDefinition | None = None
    prices: list[_Price] = Field([], max_length=PRICES_MAX)
    grid_limits: list[Any] = Field(
        [], description="ignored, so that a response can be sent back as a request; to set grid limits, see `…/limits`"
    )
    version: int | None = Field(
        None, description="ignored, so that a response can be sent back as a request; see `if_version`"
    )
    warnings: Any = Field(None, description="ignored, so that a response can be sent back as a request")


def site_from(data: Plain, site_id: str, schedulers: Collection[str] | None = None) -> Site | list[Finding]:
    """Return the site that plain data defines, or everything that is wrong with the data.

    ``site_id`` includes the node. ``schedulers``: the names of the users' own schedulers; None accepts any name. The
    caller has to check that the points exist and are in no other site.
    """
    definition = check(SiteDefinition, data)
    if isinstance(definition, list):
        return definition
    node, _, slug = site_id.partition(".")
    values: dict[str, Any] = definition.model_dump(exclude=IGNORED) | {
        "id": site_id,
        "name": definition.name or slug,
    }
    for point in values["points"]:
        if is_slug(point["point_id"]):
            point["point_id"] = f"{node}.{point['point_id']}"
    site: Site = decoder(Site)(values)
    findings = [
        *_limit_findings(site),
        *_tree_findings(site),
        *_point_findings(site),
        *_time_findings(site),
        *_unit_findings(site),
    ]
    if definition.id not in (None, slug, site_id):
        findings.append(Finding(("id",), f"expected {site_id!r} or no id, found {found(definition.id)}"))
    if schedulers is not None:
        findings += scheduler_findings(site, schedulers)
    if site.has_limit and not findings:
        findings += _share_findings(site)
    return findings or site


def scheduler_findings(site: Site, own: Collection[str]) -> list[Finding]:
    """Return a finding if a node with the user-defined schedulers ``own`` can't run the site's scheduler."""
    try:
        check_name(site.scheduler, own)
    except SchedulerError as error:
        return [Finding(("scheduler",), str(error))]
    return []


def _limit_findings(site: Site) -> Iterator[Finding]:
    """Yield a finding if a site without a limit has settings of power control: its limit was probably forgotten."""
    plain = Site(id=site.id, name=site.name, points=tuple(SitePoint(point_id=wired.point_id) for wired in site.points))
    given = [name for name in _OF_POWER if getattr(site, name) != getattr(plain, name)]
    if given and not site.has_limit:
        yield Finding((), f"expected limit_w or limit_a, found neither; the settings in {given[0]} need one")


def _tree_findings(site: Site) -> Iterator[Finding]:
    parents: dict[str, str | None] = {}
    for index, circuit in enumerate(site.circuits):
        if circuit.name in parents:
            yield Finding(("circuits", index, "name"), f"duplicate name {found(circuit.name)}")
        parents[circuit.name] = circuit.parent
    uses: list[tuple[Path, str | None]] = []
    uses += ((("circuits", index, "parent"), circuit.parent) for index, circuit in enumerate(site.circuits))
    uses += ((("points", index, "circuit"), point.circuit) for index, point in enumerate(site.points))
    for path, name in uses:
        if name is not None and name not in parents:
            advice = suggestion(name, parents) or "; add it to circuits, or leave this out for the grid connection"
            yield Finding(path, f"unknown circuit {found(name)}{advice}")
    for index, circuit in enumerate(site.circuits):
        chain = [circuit.name]
        while (parent := parents.get(chain[-1])) is not None and parent not in chain:
            chain.append(parent)
        if parent == circuit.name:
            message = f"the circuits feed one another: {', '.join(chain)}; one must hang on the grid connection"
            yield Finding(("circuits", index, "parent"), message)
            return


def _point_findings(site: Site) -> Iterator[Finding]:
    node = owner_of(site.id)
    seen = set[str]()
    for index, point in enumerate(site.points):
        if owner_of(point.point_id) != node:
            message = f"{point.point_id} belongs to another node; all points of a site are on one node, here {node}"
            yield Finding(("points", index), message)
        elif point.point_id in seen:
            yield Finding(("points", index), f"{point.point_id.partition('.')[2]!r} is listed twice")
        seen.add(point.point_id)
        if 0 < point.reserved_w < (least_w := site.min_power_of(point)):
            message = f"no car charges with {point.reserved_w:,} W; expected 0, or the point's minimum of {least_w:,} W"
            yield Finding(("points", index, "reserved_w"), f"{message} or more")


def _time_findings(site: Site) -> Iterator[Finding]:
    if site.time_zone is None and (site.schedule or site.load or site.solar):
        yield Finding(("time_zone",), "required with schedule, load or solar; give one such as America/Recife")
    for name, curve in (("load", site.load), ("solar", site.solar)):
        taken = set[int]()
        for index, step in enumerate(curve):
            if taken.intersection(week_seconds(step)):
                yield Finding((name, index, "start"), f"an earlier step starts at {step.start} on the same day")
            taken.update(week_seconds(step))
    for index in range(1, len(site.prices)):
        if site.prices[index].start_ms <= site.prices[index - 1].start_ms:
            yield Finding(("prices", index), "expected a later start than that of the price before")
            return


def _unit_findings(site: Site) -> Iterator[Finding]:
    for name, curve in (("load", site.load), ("solar", site.solar)):
        peak_w = max((step.power_w for step in curve), default=0)
        if 0 < peak_w < _LEAST_LIMIT_W:
            yield Finding((name,), f"its peak is {peak_w} W; the unit is watts: {peak_w} kW is {peak_w * 1000}")
    if site.limit_a is None:
        for index, limit in enumerate(site.schedule):
            if limit.limit_a is not None:
                yield Finding(("schedule", index, "limit_a"), NEEDS_AMPERES)
        if site.meter is not None and site.meter.firm_limit_a is not None:
            yield Finding(("meter", "firm_limit_a"), NEEDS_AMPERES)


NEEDS_AMPERES = "the site has no limit_a, so its phases aren't counted; give this limit in watts, or the site a limit_a"


def _share_findings(site: Site) -> Iterator[Finding]:
    """Yield a finding for each circuit that can't carry the reserved shares, or a point's minimum power."""
    limits = SiteLimits(site)
    reserved_w = [0.0] * len(limits.rows)
    least_w = [0.0] * len(limits.rows)
    for point in site.points:
        for index, share in limits.loads(point.point_id):
            reserved_w[index] += point.reserved_w * share
            least_w[index] = max(least_w[index], site.min_power_of(point) * share)
    places: dict[str | None, Path] = {circuit.name: ("circuits", index) for index, circuit in enumerate(site.circuits)}
    findings: dict[str | None, Finding] = {}
    for row, firm_w, held_w, one_w in zip(limits.rows, limits.firm_from(0), reserved_w, least_w, strict=True):
        what = "the grid connection" if row.circuit is None else f"circuit {row.circuit!r}"
        if round(held_w, 6) > firm_w:
            always = "" if firm_w == row.rated_w else " at all times"
            message = (
                f"{what} can't hold the reserved shares of its points: they add up to {_amount(site, row, held_w)}, "
                f"and it has {_amount(site, row, firm_w)}{always}; lower their reserved_w"
            )
        elif 0 < row.rated_w < round(one_w, 6):
            message = (
                f"{what} has {_amount(site, row, row.rated_w)}, but a car at one of its points needs at least "
                f"{_amount(site, row, one_w)}; check the limit, the point's phases and min_power_w"
            )
        else:
            continue
        in_amperes = row.phase is not None or (row.circuit is None and site.limit_w is None)
        path = (*places.get(row.circuit, ()), "limit_a" if in_amperes else "limit_w")
        findings[row.circuit] = Finding(path, message)
    yield from findings.values()


def _amount(site: Site, row: Row, power_w: float) -> str:
    return f"{power_w:,.0f} W" if row.phase is None else f"{round(power_w / site.voltage_v, 1):g} A on {row.phase}"
