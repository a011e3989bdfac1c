"""The readings in SDAT-CH's XML, which Swiss grid operators send."""

from collections.abc import Iterator
from datetime import datetime, timedelta
from xml.etree import ElementTree as ET


def readings_of(root: ET.Element) -> Iterator[dict[str, str]]:
    """Yield a row for each observation. Raises ``ValueError`` or ``OverflowError`` for a malformed document."""
    for series in root.iterfind("{*}MeteringData"):
        if series.findtext("{*}Resolution/{*}Unit") != "MIN":
            raise ValueError("its resolution isn't in minutes")
        step = timedelta(minutes=int(series.findtext("{*}Resolution/{*}Resolution", "")))
        first = datetime.fromisoformat(series.findtext("{*}Interval/{*}StartDateTime", ""))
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
