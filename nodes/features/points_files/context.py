"""Settings that the readers of all formats share, such as the date of prices, and the notes for the user."""

from collections.abc import Collection
from dataclasses import dataclass, field
from datetime import UTC, datetime

from nodes.core.point_search.places import Near
from nodes.util.names import named

UNUSABLE = "entries that can't be used are left out"
"""The note for faulty entries in a public register, which the user can't correct."""
CSV_ADVICE = "if this is a table's row, save the table as CSV"
"""The advice for JSON that has a list in the place of a point."""


class Notes:
    """Collects notes for the user about what a reader decided or left out. Equal notes are merged into one text."""

    def __init__(self) -> None:
        self._about: dict[str, dict[str, None]] = {}
        self._unknown: list[str] = []
        self._about_values: set[str] = set()

    def add(self, note: str, about: str) -> None:
        """Add a note about a point, a tariff or a place."""
        self._about.setdefault(note, {})[about] = None

    def add_about_value(self, note: str, point_id: str) -> None:
        """Add a note on how a point's value was read. ``forget_values`` removes the note if the point is left out."""
        self._about_values.add(note)
        self.add(note, point_id)

    def forget_values(self, point_ids: Collection[str]) -> None:
        """Remove the notes on the values of points that were left out."""
        for note in self._about_values:
            self._about[note] = {about: None for about in self._about[note] if about not in point_ids}

    def add_unknown(self, place: str) -> None:
        """Count a cell such as ``unknown`` or ``n/a``, which is read as an empty cell."""
        self._unknown.append(place)

    def texts(self) -> list[str]:
        """Return the notes in the order in which they came up: ``note (about, about and 3 more)``."""
        texts = [f"{note} ({named(about)})" for note, about in self._about.items() if about]
        if self._unknown:
            note = f"cells that stand for no value are read as empty: {len(self._unknown):,}"
            texts.append(f"{note} ({named(self._unknown)})")
        return texts


def _now() -> datetime:
    return datetime.now(UTC)


@dataclass(frozen=True, slots=True)
class Context:
    """Options for reading a points file, and the notes collected meanwhile."""

    at: datetime = field(default_factory=_now)
    """The time at which a tariff must be valid to be used."""
    assumes: bool = False
    """Whether usual values stand in for a power and a price that a public register lacks."""
    notes: Notes = field(default_factory=Notes)
    near: Near | None = None
    """Only points in this circle are read."""
    currency: str = "BRL"
    """Currency of prices that name none."""
    is_currency_given: bool = False
    """Whether ``currency`` is from the file's defaults."""

    def is_near(self, lat: object, lon: object) -> bool:
        """Whether a place is in the circle ``near``. True for invalid coordinates, so that they are reported."""
        if self.near is None or not isinstance(lat, (int, float)) or not isinstance(lon, (int, float)):
            return True
        return self.near.distance_m(lat, lon) <= self.near.radius_m
