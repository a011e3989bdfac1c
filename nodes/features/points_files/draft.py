"""Drafts of points during the reading of a file, and conversions of other formats' units and connector names.

A draft has fields in Recarga's format, each with its place in the file.
"""

import re
import unicodedata
from collections.abc import Collection
from dataclasses import dataclass, field
from decimal import ROUND_HALF_UP, Decimal

from nodes.domain.amounts import minor_digits
from nodes.domain.fields import PRICE_MINOR_MAX, members
from nodes.domain.ids import slug_from
from nodes.domain.point import Connector, PointSpec
from nodes.features.points_files.context import Notes
from nodes.util.documents import Document, Path, Plain, Problem
from nodes.util.documents.problems import found, suggestion
from nodes.util.time_zones import is_time_zone

USUAL_POWER_W_MIN = 1_000
"""Lowest plausible power. A lower value, less than a household socket gives, was probably meant in kilowatts."""


def watts(power_kw: float) -> int:
    """Convert kilowatts to watts. Raises ``ValueError`` if the result isn't a whole number."""
    scaled = exact(power_kw) * 1000
    if scaled != int(scaled):
        raise ValueError(f"expected a power in kW that is a whole number of watts, found {power_kw}")
    return int(scaled)


def minor_units(price: float | Decimal, currency: str) -> int:
    """Convert a price to the currency's minor unit by ISO 4217: 2.5 BRL to 250.

    Raises ``ValueError`` if the result isn't a whole number.
    """
    digits = minor_digits(currency)
    scaled = exact(price) * 10**digits
    if scaled != int(scaled):
        raise ValueError(f"expected a price with at most {digits} decimals, as {currency} has, found {price}")
    return int(scaled)


_ROUNDING_MAX = Decimal("0.05")
"""Largest relative change that rounding a price may cause.

Rounding 0.4622 EUR to cents changes it by 0.5 %. A price that changes by more than 5 % is wrong, or of another
currency.
"""


def rounded_minor_units(price: float | Decimal, currency: str, notes: Notes, about: str) -> int:
    """Convert a price to the currency's minor unit, rounded half up, with a note if rounding changes the price.

    Raises ``ValueError`` if rounding changes the price by more than 5 %.
    """
    scaled = exact(price) * 10 ** minor_digits(currency)
    rounded = scaled.to_integral_value(ROUND_HALF_UP)
    if abs(rounded - scaled) > scaled * _ROUNDING_MAX:
        minor_units(price, currency)  # raises
    if rounded != scaled:
        notes.add_about_value(f"prices are rounded to {minor_digits(currency)} decimals, as {currency} has", about)
    return int(rounded)


def exact(number: float | Decimal) -> Decimal:
    """Return a number exactly as written: the shortest text that reads back as the same number."""
    return number if isinstance(number, Decimal) else Decimal(repr(number))


ALIASES: dict[str, Connector] = {
    "TYPE2COMBO": Connector.IEC_62196_T2_COMBO,
    "CCSTYPE2": Connector.IEC_62196_T2_COMBO,
    "CCSCOMBO2": Connector.IEC_62196_T2_COMBO,
    "TYPE1COMBO": Connector.IEC_62196_T1_COMBO,
    "CCSTYPE1": Connector.IEC_62196_T1_COMBO,
    "CCSCOMBO1": Connector.IEC_62196_T1_COMBO,
    "TYPE1J1772": Connector.IEC_62196_T1,
    "TYPE2": Connector.IEC_62196_T2,
    "MENNEKES": Connector.IEC_62196_T2,
    "CCS2": Connector.IEC_62196_T2_COMBO,
    "COMBO2": Connector.IEC_62196_T2_COMBO,
    "TYPE1": Connector.IEC_62196_T1,
    "J1772": Connector.IEC_62196_T1,
    "SAEJ1772": Connector.IEC_62196_T1,
    "CCS1": Connector.IEC_62196_T1_COMBO,
    "COMBO1": Connector.IEC_62196_T1_COMBO,
    "NACS": Connector.SAE_J3400,
    "J3400": Connector.SAE_J3400,
    "TESLA": Connector.SAE_J3400,
}
"""Other names of connectors, in capitals and digits only. ``CCS`` is left out, because it is ambiguous."""

_NAMES = {re.sub("[^A-Z0-9]", "", connector): connector for connector in Connector} | ALIASES


def connector_from(name: str) -> Connector | None:
    """Return the connector with that name in any spelling (``Type 2``, ``CHAdeMO``, ``iec-62196-t2``), or None."""
    return _NAMES.get(re.sub("[^A-Z0-9]", "", name.upper()))


def connector_hint(name: Plain) -> str:
    """Return a suggestion for an unknown connector name, or an empty string."""
    if isinstance(name, str) and re.fullmatch(r"\W*(CCS|COMBO|CCS COMBO)\W*", name.upper()):
        return "; CCS is CCS2 in Europe and Brazil, CCS1 in North America"
    return suggestion(name, Connector)


DEFAULTS_KEY = "defaults"
SAME_NAMES = tuple(
    member.name
    for member in members(PointSpec)
    if member.layout.is_public and member.layout.since > 1 and member.name not in ("tariff", "tariff_id")
)
"""Fields with the same name in all formats: a GeoJSON property, or a member beside OCPI's own."""
NO_DEFAULTS = ("id", "name", "location")  # what makes a point this point
_PRICE_DECIMALS = 6
"""Number of decimals that are kept of a price. Further decimals are a spreadsheet's binary rounding errors."""
FOREIGN_ID_CHARS_MAX = 255  # of GeoJSON and OCPI, whose ids become slugs


@dataclass(slots=True)
class Draft:
    """A point that has been read from a file but not yet validated.

    Paths refer to the document, unless they are called native, which means Recarga's own format.
    """

    document: Document
    at: Path
    """Path of the mapping in the file that describes the point."""
    fields: dict[str, Plain] = field(default_factory=dict)
    """The point's fields in the native format."""
    origins: dict[Path, Path] = field(default_factory=dict)
    """The document path of each native path. A native path that isn't listed has the same path under ``at``."""
    problems: list[Problem] = field(default_factory=list)
    faulty: set[str] = field(default_factory=set)
    """Native fields with a known problem, for which no second problem is reported."""
    missing: dict[str, Problem] = field(default_factory=dict)
    """Problems of native fields that the file lacks."""
    former: dict[str, Plain] = field(default_factory=dict)
    """The values that earlier versions read for native fields, where different."""
    usual: dict[str, Plain] | None = None
    """Fallback values of native fields. Set only for points from registers and tables, which may lack fields."""
    is_public: bool = False
    """Whether the point comes from a public register, whose unusable entries are left out."""
    given_id: Plain = None
    """The id in another format, before its conversion to a slug."""
    tariff: tuple[str, Plain, Path] | None = None
    """The tariff that represents the point's price from another format: a proposed name, the data, and the path."""
    tariff_name: str | None = None
    """Name of a tariff that another format gives. Used only if the file has it: earlier versions ignored the name."""
    has_own_price: bool = True
    with_unit: Collection[str] = ()
    """The columns, of ``power`` and ``price``, whose cell states the unit, so that no warning doubts the unit."""
    id_made_from: tuple[object, int] | None = None
    """The station and the point's number, if the file doesn't give the point's id itself."""

    def give_price(self, price: float | Decimal, currency: str, origin: Path) -> None:
        """Set the price per kWh, rounded half up to the minor unit. If rounding changes it, set an exact tariff too."""
        amount = exact(price)
        digits = minor_digits(currency)
        price_minor = int((amount * 10**digits).to_integral_value(ROUND_HALF_UP))
        self.give("price_per_kwh_minor", price_minor, origin)
        if (
            0 < amount * 10**digits < PRICE_MINOR_MAX
            and (amount := round(amount, _PRICE_DECIMALS)) * 10**digits != price_minor
        ):
            text = f"{amount.normalize():f}"
            self.tariff = f"{currency}-{text}", {"currency": currency, "energy": float(text)}, origin

    def give(self, name: str, value: Plain, origin: Path) -> None:
        """Set a native field, and record ``origin`` as the field's place in the file."""
        self.fields[name] = value
        self.origins[name,] = origin

    def fault(self, name: str, origin: Path, message: str) -> None:
        """Add a problem about a native field, found at that place."""
        self.faulty.add(name)
        self.problems.append(self.document.problem(origin, message))

    def lack(self, name: str, origin: Path, message: str) -> None:
        """Note the problem that a native field is missing, unless defaults or assumptions fill it in."""
        self.missing[name] = self.document.problem(origin, message)

    def give_id(self, value: Plain, origin: Path) -> None:
        """Set the id from another format's, converted to a slug."""
        self.given_id = value
        text = str(value) if type(value) is int else value
        if not isinstance(text, str):
            self.fault("id", origin, f"expected an id, found {found(text)}")
        elif len(text) > FOREIGN_ID_CHARS_MAX:
            self.fault("id", origin, f"expected at most {FOREIGN_ID_CHARS_MAX} characters, found {found(text)}")
        elif not any(letter.isascii() and letter.isalnum() for letter in unicodedata.normalize("NFKD", text)):
            self.fault("id", origin, f"expected an id with at least one of a-z and 0-9, found {found(text)}")
        else:
            self.give("id", slug_from(text), origin)

    def drop_unknown_time_zone(self) -> None:
        """Drop an invalid time zone of another format. Such files were accepted before nodes read time zones."""
        name = self.fields.get("time_zone")
        if name is None or not isinstance(name, str) or not is_time_zone(name):
            self.fields.pop("time_zone", None)

    def give_connector(self, value: Plain, origin: Path) -> None:
        """Set the connector from another format's name."""
        connector = connector_from(value) if isinstance(value, str) else None
        if connector is not None:
            self.give("connector", connector.value, origin)
        else:
            message = f"expected one of {', '.join(Connector)}, found {found(value)}{connector_hint(value)}"
            self.fault("connector", origin, message)

    def origin(self, path: Path) -> Path:
        """Return the document path of a native path, or of its longest known prefix."""
        for end in range(len(path), 0, -1):
            if path[:end] in self.origins:
                return (*self.origins[path[:end]], *path[end:])
        return (*self.at, *path)

    def fill(self, defaults: dict[str, Plain]) -> None:
        """Fill in missing fields from the defaults; of ``terms``, each term separately."""
        for name, value in defaults.items():
            own = self.fields.get(name)
            if name not in self.fields and name not in self.faulty:
                self.give(name, value, (DEFAULTS_KEY, name))
            elif name == "terms" and isinstance(own, dict) and isinstance(value, dict):
                lacking = {term: seconds for term, seconds in value.items() if term not in own}
                self.origins |= {(name, term): (DEFAULTS_KEY, name, term) for term in lacking}
                self.fields[name] = own | lacking


def defaults_of(document: Document, problems: list[Problem]) -> dict[str, Plain]:
    """Return the file's ``defaults``, and add a problem for each invalid default."""
    defaults = document.data.get(DEFAULTS_KEY, {}) if isinstance(document.data, dict) else {}
    if not isinstance(defaults, dict):
        problems.append(document.problem((DEFAULTS_KEY,), "expected a mapping"))
        return {}
    for name in NO_DEFAULTS:
        if name in defaults:
            message = "cannot have a default: every point has its own"
            problems.append(document.problem((DEFAULTS_KEY, name), message, on_key=True))
    return {name: value for name, value in defaults.items() if name not in NO_DEFAULTS}
