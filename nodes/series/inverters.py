"""The readings in the files that inverters' loggers serve: Fronius's GetArchiveData, and Solar-Log's min_day.js."""

import re
from collections.abc import Iterator
from datetime import datetime, timedelta
from typing import Any

FRONIUS_ENERGY = "EnergyReal_WAC_Sum_Produced"
SOLAR_LOG_BEGINNING = b'm[mi++]="'


def fronius_readings(archive: Any) -> Iterator[dict[str, Any]]:
    """Yield the energy of each inverter and interval, whose key is its end in seconds. Raises ``ValueError``."""
    try:
        devices = archive["Body"].get("Data", archive["Body"])
        for name, device in devices.items():
            channel = device["Data"].get(FRONIUS_ENERGY, {"Values": {}})
            for seconds in sorted(channel["Values"], key=int):
                end = datetime.fromisoformat(device["Start"]) + timedelta(seconds=int(seconds))
                yield {"end": str(end), "inverter": name, f"production ({channel['Unit']})": channel["Values"][seconds]}
    except (LookupError, TypeError, AttributeError) as error:
        raise ValueError("expected devices in Body, each with Start and Data") from error


def solar_log_readings(text: str) -> Iterator[dict[str, Any]]:
    """Yield the power of each device, which is the first number of its block. Raises ``ValueError`` for another line."""
    for number, line in enumerate(text.splitlines(), 1):
        if reading := re.fullmatch(r'm\[mi\+\+\]="(.*)";?', line.strip()):
            end, *devices = reading[1].split("|")
            yield {"end": end} | {f"Pac {at} (W)": device.split(";")[0] for at, device in enumerate(devices, 1)}
        elif line.strip():
            raise ValueError(f"line {number} is incomplete")
