"""Reads OCPI 2.1.1, 2.2 and 2.3 Locations: one point for each EVSE. docs/reference/points_files.md lists the fields.

The file is a list of Locations, or a mapping that has the list, or a single Location, under ``data`` (as in an OCPI server's
response) or ``locations``, or a Location alone. The mapping may also have ``tariffs`` and ``defaults``. Other fields are ignored.
"""

import math
import re
from collections.abc import Iterator
from dataclasses import dataclass

from nodes.features.points_files.context import CSV_ADVICE, Context, Notes
from nodes.features.points_files.draft import SAME_NAMES, Draft, connector_from
from nodes.features.points_files.ocpi_tariffs import EXPLICIT, TARIFFS_KEY, TariffError, Tariffs, price_of
from nodes.util.documents import Document, Path, Plain, Problem
from nodes.util.documents.problems import found

__all__ = [
    "EXPLICIT",
    "LOCATION_KEYS",
    "NOT_IN_SERVICE",
    "PHASES",
    "TARIFFS_KEY",
    "Evse",
    "TariffError",
    "Tariffs",
    "evses_of",
    "is_location",
    "power_of",
    "price_of",
    "read_ocpi",
]

LOCATION_KEYS = ("locations", "data")
NOT_IN_SERVICE = ("REMOVED", "PLANNED")


@dataclass(frozen=True, slots=True)
class Evse:
    """An EVSE and its Location."""

    at: Path
    fields: dict[str, Plain]
    location_at: Path
    location: dict[str, Plain]
    is_alone: bool
    """Whether the Location has no other EVSE in service."""


def is_location(data: Plain) -> bool:
    """Whether this is an OCPI Location, which may have no EVSEs."""
    return isinstance(data, dict) and ("evses" in data or {"coordinates", "address", "city"} <= data.keys())


def evses_of(document: Document, problems: list[Problem], notes: Notes | None = None) -> Iterator[Evse]:
    """Yield the EVSEs in service; adds problems of invalid Locations and EVSEs."""
    for location_at, location in _locations(document, problems):
        given = location.get("evses")
        if given is None and is_location(location):
            if notes is not None:
                notes.add("Locations without EVSEs have no points", str(location.get("id")))
            continue
        if not isinstance(given, list):
            message = f"expected the Location's list of EVSEs, found {found(given)}"
            problems.append(document.problem((*location_at, "evses"), message))
            continue
        in_service: list[tuple[Path, dict[str, Plain]]] = []
        for index, evse in enumerate(given):
            at = (*location_at, "evses", index)
            if not isinstance(evse, dict):
                problems.append(document.problem(at, f"expected an EVSE, found {found(evse)}"))
            elif evse.get("status") not in NOT_IN_SERVICE:
                in_service.append((at, evse))
            elif notes is not None:
                notes.add("EVSEs that are planned or removed are left out", str(evse.get("uid") or evse.get("evse_id")))
        for at, evse in in_service:
            yield Evse(at, evse, location_at, location, len(in_service) == 1)


def _locations(document: Document, problems: list[Problem]) -> Iterator[tuple[Path, dict[str, Plain]]]:
    root = document.data
    key = next((key for key in LOCATION_KEYS if key in root), None) if isinstance(root, dict) else None
    base: Path = () if key is None else (key,)
    given = root[key] if isinstance(root, dict) and key is not None else root
    if isinstance(given, dict):
        yield base, given
        return
    for index, location in enumerate(given if isinstance(given, list) else [given]):
        at = (*base, index) if isinstance(given, list) else base
        if isinstance(location, dict):
            yield at, location
        else:
            advice = f"; {CSV_ADVICE}" if isinstance(location, list) else ""
            problems.append(document.problem(at, f"expected a Location, found {found(location)}{advice}"))


PHASES = {"AC_1_PHASE": 1, "AC_3_PHASE": 3, "DC": 1}
"""Number of phases by OCPI's ``power_type``.

For three phases, OCPI's max_voltage is line to neutral. For two phases OCPI doesn't define the voltage, so the power
isn't guessed.
"""

_BETWEEN_PHASES_V = 360
"""Threshold from which a three-phase voltage is taken as line to line, which many files give.

Three-phase grids have at most 347 V from line to neutral, and at least 380 V between lines.
"""
_OTHER_STANDARDS = re.compile("(DOMESTIC_|IEC_60309_|IEC_62196_T3|NEMA_|PANTOGRAPH_|TESLA_|CHAOJI).*")
"""OCPI's connectors that a point can't have."""
_TOO_MUCH = 1e9
"""Upper bound for numbers, larger than any voltage, current or power in W."""
_DIGITS = re.compile("[0-9]{1,9}")
_DEGREES = re.compile(r"-?[0-9]{1,3}(?:\.[0-9]{1,15})?")


def read_ocpi(
    document: Document, defaults: dict[str, Plain], problems: list[Problem], context: Context | None = None
) -> list[Draft]:
    """Return a draft per EVSE in service; adds problems of invalid Locations and EVSEs."""
    context = context or Context()
    tariffs = Tariffs(document, problems, context)
    drafts = []
    for evse in evses_of(document, problems, context.notes):
        if standard := _other_standard(evse):
            name = f"{evse.fields.get('uid')}: {standard}"
            context.notes.add("EVSEs without a connector that points can have are left out", name)
            continue
        draft = Draft(document, evse.at)
        _identity(draft, evse)
        _place(draft, evse)
        connector_at, connector = _connector(draft, evse, context.notes)
        levels = [(connector_at, connector), (evse.at, evse.fields), (evse.location_at, evse.location)]
        if not _beside_ocpi(draft, levels):
            has_zone = "time_zone" in draft.fields or "time_zone" in defaults
            has_default = "price_per_kwh_minor" in defaults
            tariffs.give_tariff(draft, connector, has_zone=has_zone, has_default=has_default)
            tariffs.give_price(draft, connector_at, connector, has_default=has_default)
        drafts.append(draft)
    return drafts


def _identity(draft: Draft, evse: Evse) -> None:
    key = "uid" if "uid" in evse.fields else "evse_id"
    if key in evse.fields:
        draft.give_id(evse.fields[key], (*evse.at, key))
    else:
        draft.fault("id", (*evse.at, "uid"), "required, but missing")
    given = evse.location.get("name")
    address = evse.location.get("address")
    name_key = "address" if given is None or (isinstance(given, str) and not given.strip()) else "name"
    name = evse.location.get(name_key)
    if name is None:
        draft.fault("name", (*evse.location_at, "name"), "required, but missing; the Location has no address either")
        return
    if not evse.is_alone and isinstance(name, str):
        label = evse.fields.get("physical_reference") or evse.fields.get(key)
        if given is not None and name is address:  # earlier versions took the empty name
            draft.former["name"] = f"{given} ({label})"
        name = f"{name} ({label})"
    draft.give("name", name, (*evse.location_at, name_key))


def _place(draft: Draft, evse: Evse) -> None:
    at, fields = (evse.at, evse.fields) if evse.fields.get("coordinates") else (evse.location_at, evse.location)
    at = (*at, "coordinates")
    coordinates = fields.get("coordinates")
    if not isinstance(coordinates, dict):
        message = f"expected a mapping with latitude and longitude, found {found(coordinates)}"
        draft.fault("location", at, message)
        return
    location: dict[str, Plain] = {}
    for name, key in (("lat", "latitude"), ("lon", "longitude")):
        origin = (*at, key)
        value = coordinates.get(key)
        draft.origins["location", name] = origin
        if isinstance(value, str) and _DEGREES.fullmatch(value):
            location[name] = float(value)
        elif isinstance(value, (int, float)) and not isinstance(value, bool):
            location[name] = value
        else:
            message = f"expected degrees with a decimal point, such as '-12.97111', found {found(value)}"
            draft.fault("location", origin, message)
    town = " ".join(text for key in ("postal_code", "city") if isinstance(text := evse.location.get(key), str))
    address = ", ".join(text for text in (evse.location.get("address"), town) if isinstance(text, str) and text)
    draft.give("location", location | {"address": address or None}, at)
    draft.origins["location", "address"] = (*evse.location_at, "address")


def _other_standard(evse: Evse) -> str | None:
    """Return the first connector's standard if all of the EVSE's standards are OCPI's but unsupported for points."""
    given = evse.fields.get("connectors")
    standards = (
        [connector.get("standard") if isinstance(connector, dict) else None for connector in given]
        if isinstance(given, list)
        else []
    )
    are_other = all(isinstance(standard, str) and _OTHER_STANDARDS.fullmatch(standard) for standard in standards)
    return str(standards[0]) if standards and are_other else None


def _connector(draft: Draft, evse: Evse, notes: Notes) -> tuple[Path, dict[str, Plain]]:
    """Set connector and power from the EVSE's most powerful known connector. Returns its path and its fields."""
    at = (*evse.at, "connectors")
    given = evse.fields.get("connectors")
    connectors = given if isinstance(given, list) else []
    known = [
        (index, connector)
        for index, connector in enumerate(connectors)
        if isinstance(connector, dict) and connector_from(str(connector.get("standard")))
    ]
    if known:
        index, connector = max(known, key=lambda candidate: _strength(candidate[1]))
        at = (*at, index)
        draft.give_connector(connector.get("standard"), (*at, "standard"))
        _power(draft, at, connector, notes)
        return at, connector
    draft.faulty.add("max_power_w")
    first = connectors[0] if connectors else None
    if isinstance(first, dict):
        draft.give_connector(first.get("standard"), (*at, 0, "standard"))
        return (*at, 0), first
    draft.fault("connector", at, f"expected a list of connectors, found {found(given)}")
    return evse.at, {}


def _strength(connector: dict[str, Plain]) -> float:
    """Return a connector's power in W. An invalid power ranks highest, so that it is chosen and reported."""
    key, power = power_of(connector)
    if key is None:
        return -1
    return power if type(power) is int else float("inf")


def _power(draft: Draft, at: Path, connector: dict[str, Plain], notes: Notes) -> None:
    """Give the draft a connector's power, which is stated, or else computed from voltage and current."""
    key, power = power_of(connector)
    if key is None:
        message = (
            "required, but missing; it can be computed only from whole max_voltage and max_amperage and a power_type of "
            + ", ".join(PHASES)
        )
        draft.lack("max_power_w", (*at, "max_electric_power"), message)
        return
    draft.give("max_power_w", power, (*at, key))
    volts, amperes = _electricity(connector)
    if key != "max_electric_power" and volts and amperes and _is_between_phases(connector, volts):
        notes.add(f"{volts} V of three phases are taken as the voltage between them", str(draft.fields.get("id")))
        # Stored points may have the voltage as that of each phase. The importer needs that power to recognise them.
        draft.former["max_power_w"] = volts * amperes * PHASES["AC_3_PHASE"]


def power_of(connector: dict[str, Plain]) -> tuple[str | None, Plain]:
    """Return the key that holds a connector's power, and the power in W; no key if it is missing."""
    given = connector.get("max_electric_power")
    volts, amperes = _electricity(connector)
    phases = PHASES.get(str(connector.get("power_type")))
    has_both = phases is not None and volts is not None and amperes is not None
    if given is not None and not (given == 0 and has_both):  # some servers write 0 for none
        return "max_electric_power", _whole(given) or given
    if phases is None or volts is None or amperes is None:
        return None, None
    power_w = volts * amperes * (math.sqrt(phases) if _is_between_phases(connector, volts) else phases)
    return "max_amperage" if "max_amperage" in connector else "amperage", round(power_w)


def _electricity(connector: dict[str, Plain]) -> tuple[int | None, int | None]:
    """Return a connector's voltage and current, which have other names in OCPI 2.1.1."""
    volts, amperes = (connector.get(f"max_{name}", connector.get(name)) for name in ("voltage", "amperage"))
    return _whole(volts), _whole(amperes)


def _is_between_phases(connector: dict[str, Plain], volts: int) -> bool:
    return connector.get("power_type") == "AC_3_PHASE" and volts >= _BETWEEN_PHASES_V


def _whole(value: Plain) -> int | None:
    """Return a whole number, which may be written as ``32.0`` or as text."""
    if isinstance(value, str) and _DIGITS.fullmatch(value):
        return int(value)
    if isinstance(value, float) and value.is_integer() and abs(value) < _TOO_MUCH:
        return int(value)
    return value if type(value) is int else None


def _beside_ocpi(draft: Draft, levels: list[tuple[Path, dict[str, Plain]]]) -> bool:
    """Set fields that are given under Recarga's names beside OCPI's own; the innermost object wins.

    Returns whether the price is among them.
    """
    for name in ("currency", "price_per_kwh_minor", *SAME_NAMES):
        for at, fields in reversed(levels):
            if name in fields:
                draft.give(name, fields[name], (*at, name))
    names = (fields.get("tariff") for _, fields in levels)
    draft.tariff_name = next((name for name in names if isinstance(name, str)), None)
    draft.drop_unknown_time_zone()
    return "price_per_kwh_minor" in draft.fields
