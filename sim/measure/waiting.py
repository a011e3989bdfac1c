"""Waiting times in the nodes' waiting lines, taken from the nodes' tables of waiting entries."""

from collections import Counter, defaultdict
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from sim.records.databases import open_read_only
from sim.util.statistics.samples import percentile

_ENTRIES = (
    "SELECT id, coalesce(site_id, point_id), driver_id, status, (ended_ms - created_ms) / 1000.0 FROM waiting_entry"
)


@dataclass(frozen=True, slots=True)
class LineFigures:
    """Outcomes of a vehicle class's entries in a waiting line.

    A wait lasts from an entry's creation to its booking. Waits are None if no entry was booked.
    """

    place: str
    """Id of the site or point that the line is for."""
    vehicle_class: str
    entries: int
    booked: int
    expired: int
    cancelled: int
    """Number of entries cancelled by the driver, also at the end of the driver's patience, or by the node."""
    median_wait_s: float | None
    p90_wait_s: float | None
    longest_wait_s: float | None
    longest_driver: str | None
    """Id of the driver who waited longest."""


class _Entry(NamedTuple):
    id: str
    place: str
    driver_id: str
    status: str
    waited_s: float | None


def line_figures(classes: Mapping[str, str], folder: Path) -> list[LineFigures]:
    """Return the figures by place and class.

    ``classes`` maps the id of each entry reported to a driver to the driver's class.
    """
    groups: dict[tuple[str, str], list[_Entry]] = defaultdict(list)
    for node_id in sorted({entry_id.partition(".")[0] for entry_id in classes}):
        with open_read_only(folder / f"{node_id}.db") as connection:
            for entry in map(_Entry._make, connection.execute(_ENTRIES)):
                if entry.id in classes:
                    groups[entry.place, classes[entry.id]].append(entry)
    return [_figures(*group, entries) for group, entries in sorted(groups.items())]


def _figures(place: str, vehicle_class: str, entries: list[_Entry]) -> LineFigures:
    statuses = Counter(entry.status for entry in entries)
    booked = sorted((max(0.0, entry.waited_s or 0), entry.driver_id) for entry in entries if entry.status == "BOOKED")
    waits_s = [waited_s for waited_s, _ in booked]
    longest_s, longest_driver = booked[-1] if booked else (None, None)
    return LineFigures(
        place=place,
        vehicle_class=vehicle_class,
        entries=statuses.total(),
        booked=len(booked),
        expired=statuses["EXPIRED"],
        cancelled=statuses["CANCELED"],
        median_wait_s=percentile(waits_s, 0.5) if booked else None,
        p90_wait_s=percentile(waits_s, 0.9) if booked else None,
        longest_wait_s=longest_s,
        longest_driver=longest_driver,
    )
