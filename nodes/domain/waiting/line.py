"""The waiting line of a node: the entries that wait for a point. All points of the node read the line."""

from collections.abc import Iterable
from operator import attrgetter

from nodes.domain.waiting.entry import WaitingEntry

ENTRIES_MAX = 10_000
"""Maximum number of waiting entries per node. A point that becomes free reads all entries of its site."""
DRIVER_ENTRIES_MAX = 100
"""Maximum number of waiting entries per driver and node: as many as a weekly request can make."""

_Index = dict[str, dict[str, WaitingEntry]]
_RANK = attrgetter("rank")


class Line:
    """Waiting entries by id, by the site or point that they wait for, and by driver. Each index is sorted by ``WaitingEntry.rank``."""

    __slots__ = ("_by_driver", "_by_point", "_by_site", "entries", "overdue")

    def __init__(self) -> None:
        self.entries: dict[str, WaitingEntry] = {}
        self.overdue: set[str] = set()
        """The entries that have expired by a clock that is in doubt. Searches of the line leave these entries out."""
        self._by_site: _Index = {}
        self._by_point: _Index = {}
        self._by_driver: _Index = {}

    def add(self, entry: WaitingEntry) -> None:
        """Add an entry that is younger than all others."""
        self.entries[entry.id] = entry
        for index, key in self._places_of(entry):
            index.setdefault(key, {})[entry.id] = entry
            if entry.replaces is not None:
                index[key] = {other.id: other for other in sorted(index[key].values(), key=_RANK)}

    def remove(self, entry: WaitingEntry) -> None:
        """Remove an entry."""
        del self.entries[entry.id]
        self.overdue.discard(entry.id)
        for index, key in self._places_of(entry):
            del index[key][entry.id]
            if not index[key]:
                del index[key]

    def of_driver(self, driver_id: str) -> list[WaitingEntry]:
        """Return a driver's entries, in the order of service."""
        return [entry for entry in self._by_driver.get(driver_id, {}).values() if entry.id not in self.overdue]

    def waiting_for(self, site_id: str | None, point_ids: Iterable[str] = ()) -> list[WaitingEntry]:
        """Return the entries that wait for a site or for any of the given points, in the order of service."""
        for_site = self._by_site.get(site_id or "", {})
        for_points = [entry for point_id in point_ids for entry in self._by_point.get(point_id, {}).values()]
        entries = [*for_site.values(), *for_points]
        if self.overdue:
            entries = [entry for entry in entries if entry.id not in self.overdue]
        return sorted(entries, key=_RANK) if for_points else entries

    def _places_of(self, entry: WaitingEntry) -> list[tuple[_Index, str]]:
        by_target = (self._by_point, entry.point_id) if entry.point_id else (self._by_site, entry.site_id or "")
        return [by_target, (self._by_driver, entry.driver_id)]
