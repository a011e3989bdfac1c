"""The readings in the formats of meters and inverters. ``formats`` reports the exceptions for malformed files."""

import csv
import re
from collections import defaultdict
from collections.abc import Iterator
from datetime import UTC, date, datetime, timedelta
from functools import lru_cache
from math import gcd
from typing import Any
from xml.etree import ElementTree as ET

from nodes.util.iso_time import iso_time

_WATT_HOURS = "72"
_FLOWS = {"1": "import", "4": "net", "19": "export"}
_POWER_OF_TEN_MAX = 12
_DIRECTIONS = {"E": "Import", "B": "Export"}
"""The channels of active energy, by the first letter of their suffix."""
_KWH_PER_UNIT = {"wh": 0.001, "kwh": 1, "mwh": 1000}
_DAY_MINUTES = 1_440
FRONIUS_ENERGY = "EnergyReal_WAC_Sum_Produced"


def green_button_readings(root: ET.Element) -> Iterator[dict[str, str]]:
    """Yield a row for each reading of energy in Green Button's XML (NAESB ESPI), which utilities in North America offer."""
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
    """Yield the rows of a document that is a single entry. The unit may be missing."""
    unit = entry.findtext(".//{*}unitOfMeasure", "")
    for reading in entry.iterfind(".//{*}IntervalReading"):
        start = datetime.fromtimestamp(int(reading.findtext("{*}timePeriod/{*}start", "")), UTC)
        yield {"start": str(start), "energy": reading.findtext("{*}value", ""), "unit": unit}


def _link(entry: ET.Element, relation: str) -> str:
    return next((link.get("href", "") for link in entry.iterfind("{*}link") if link.get("rel") == relation), "")


def sdat_readings(root: ET.Element) -> Iterator[dict[str, str]]:
    """Yield a row for each observation in SDAT-CH's XML, which Swiss grid operators send."""
    for series in root.iterfind("{*}MeteringData"):
        if series.findtext("{*}Resolution/{*}Unit") != "MIN":
            raise ValueError("its resolution isn't in minutes")
        step = timedelta(minutes=int(series.findtext("{*}Resolution/{*}Resolution", "")))
        first = iso_time(series.findtext("{*}Interval/{*}StartDateTime", ""))
        flow = "import" if series.find("{*}ProductionMeteringPoint") is None else "export"
        unit = series.findtext("{*}Product/{*}MeasureUnit", "")
        meter = series.findtext(".//{*}VSENationalID", "")
        for observation in series.iterfind("{*}Observation"):
            end = first + step * int(observation.findtext("{*}Position/{*}Sequence", ""))
            volume = observation.findtext("{*}Volume", "")
            yield {
                "start": str(end - step),
                "end": str(end),
                "energy": volume,
                "unit": unit,
                "flow": flow,
                "meter": meter,
            }


@lru_cache(maxsize=1)  # a line has up to 288 intervals, and advice reads a file in many ways
def nem12_readings(text: str) -> list[dict[str, str]]:
    """Return a row for each interval, with a column for each channel, such as ``Import E1 (kWh)``.

    In NEM12, the format of Australian meters, a record 200 begins a channel, and each record 300 is one of its days. A
    channel with longer intervals than the others is spread evenly.
    """
    records = list(filter(None, csv.reader(text.splitlines())))
    channels = [record for record in records if record[0] == "200"]
    has_several_meters = len({channel[1] for channel in channels}) > 1
    step = gcd(*(int(channel[8]) for channel in channels))
    rows: dict[str, dict[str, str]] = defaultdict(dict)
    channel = channels[0]
    for record in records:
        if record[0] == "200":
            channel = record
        _, meter, _, _, suffix, _, _, unit, minutes, *_ = channel
        if record[0] != "300" or suffix[0] not in _DIRECTIONS:
            continue
        of_meter = f" NMI{meter}" if has_several_meters else ""
        name = f"{_DIRECTIONS[suffix[0]]} {suffix}{of_meter} (kWh)"
        factor = _KWH_PER_UNIT[unit.lower()] * step / int(minutes)
        day = date.fromisoformat(record[1])
        for minute in range(0, _DAY_MINUTES, step):
            if cell := record[2 + minute // int(minutes)]:
                rows[f"{day} {minute // 60:02}:{minute % 60:02}"][name] = f"{factor * float(cell):.9f}"
    return [{"start": start} | rows[start] for start in sorted(rows)]


def fronius_readings(archive: Any) -> Iterator[dict[str, Any]]:
    """Yield the energy of each inverter and interval in Fronius's GetArchiveData. An interval's key is its end in seconds."""
    try:
        devices = archive["Body"].get("Data", archive["Body"])
        for name, device in devices.items():
            channel = device["Data"].get(FRONIUS_ENERGY, {"Values": {}})
            for seconds in sorted(channel["Values"], key=int):
                end = iso_time(device["Start"]) + timedelta(seconds=int(seconds))
                yield {"end": str(end), "inverter": name, f"production ({channel['Unit']})": channel["Values"][seconds]}
    except (LookupError, TypeError, AttributeError) as error:
        raise ValueError("each device in Body needs Start and Data") from error


def solar_log_readings(text: str) -> Iterator[dict[str, Any]]:
    """Yield the power of each device in Solar-Log's min_day.js, which is the first number of the device's block."""
    for number, line in enumerate(text.splitlines(), 1):
        if reading := re.fullmatch(r'm\[mi\+\+\]="(.*)";?', line.strip()):
            end, *devices = reading[1].split("|")
            yield {"end": end} | {f"Pac {at} (W)": device.split(";")[0] for at, device in enumerate(devices, 1)}
        elif line.strip():
            raise ValueError(f"line {number} is incomplete")
