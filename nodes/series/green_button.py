"""The readings in Green Button's XML (NAESB ESPI), which utilities in North America offer for download."""

from collections.abc import Iterator
from datetime import UTC, datetime
from xml.etree import ElementTree as ET

_WATT_HOURS = "72"
_FLOWS = {"1": "import", "4": "net", "19": "export"}
_POWER_OF_TEN_MAX = 12


def has_readings(root: ET.Element) -> bool:
    """Whether a document has Green Button's blocks of readings."""
    return root.find(".//{*}IntervalBlock") is not None


def readings_of(root: ET.Element) -> Iterator[dict[str, str]]:
    """Yield a row for each reading of energy. Raises ``ValueError`` or ``OverflowError`` for a malformed reading."""
    if root.find(".//{*}ReadingType") is None and root.find("{*}entry") is None:
        yield from _rows_without_type(root)
    entries = root.findall("{*}entry")
    types = {_link(entry, "self"): found for entry in entries if (found := entry.find(".//{*}ReadingType")) is not None}

    # A block's address begins with that of its meter reading, which refers to the type with the unit.
    type_by_address = {
        f"{_link(entry, 'self')}/": types[href]
        for entry in entries
        if entry.find(".//{*}MeterReading") is not None
        for link in entry.iterfind("{*}link")
        if (href := link.get("href", "")) in types
    }
    for entry in entries:
        if entry.find(".//{*}IntervalBlock") is None:
            continue
        address = _link(entry, "self") or _link(entry, "up")
        linked = [found for beginning, found in type_by_address.items() if address.startswith(beginning)]
        reading_types = linked or list(types.values())
        if len(reading_types) != 1:
            raise ValueError("a block of readings has no ReadingType that tells its unit")
        if reading_types[0].findtext("{*}uom") == _WATT_HOURS:
            yield from _rows_of(entry, reading_types[0])


def _rows_of(entry: ET.Element, reading_type: ET.Element) -> Iterator[dict[str, str]]:
    power_of_ten = int(reading_type.findtext("{*}powerOfTenMultiplier") or 0)
    if abs(power_of_ten) > _POWER_OF_TEN_MAX:
        raise ValueError(f"the powerOfTenMultiplier is {power_of_ten}")
    flow = _FLOWS.get(reading_type.findtext("{*}flowDirection", "1"), "other")
    for reading in entry.iterfind(".//{*}IntervalReading"):
        start_s = int(reading.findtext("{*}timePeriod/{*}start", ""))
        end_s = start_s + int(reading.findtext("{*}timePeriod/{*}duration", ""))
        if end_s == start_s:  # a reading of the register, beside the intervals
            continue
        energy_wh = float(reading.findtext("{*}value", "")) * 10.0**power_of_ten
        start, end = (str(datetime.fromtimestamp(at_s, UTC)) for at_s in (start_s, end_s))
        yield {"start": start, "end": end, "energy_wh": f"{energy_wh:.6f}", "flow": flow}


def _rows_without_type(entry: ET.Element) -> Iterator[dict[str, str]]:
    """Yield the rows of a document that is a single entry, as Duke Energy's is. The unit may be missing."""
    unit = entry.findtext(".//{*}unitOfMeasure", "")
    for reading in entry.iterfind(".//{*}IntervalReading"):
        start = datetime.fromtimestamp(int(reading.findtext("{*}timePeriod/{*}start", "")), UTC)
        yield {"start": str(start), "energy": reading.findtext("{*}value", ""), "unit": unit}


def _link(entry: ET.Element, relation: str) -> str:
    return next((link.get("href", "") for link in entry.iterfind("{*}link") if link.get("rel") == relation), "")
