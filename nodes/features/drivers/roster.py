"""The list of a node's drivers, in pages whose cost doesn't depend on the number of drivers."""

import asyncio
from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from nodes.core.core import Core
from nodes.domain.drivers import DriverQuery, Invitation
from nodes.domain.history.erasure import Erasure, Rewrite
from nodes.domain.mail import Contact
from nodes.domain.reservation import Reservation
from nodes.domain.session import Session
from nodes.domain.tariffs.catalog import GroupVersion
from nodes.features.drivers import queries
from nodes.features.drivers.invitations import Invitations
from nodes.ports import Batch
from nodes.store.row_conversion import row_format
from nodes.util.long_work import paced
from nodes.util.names import folded

_WRITTEN_MAX = 20_000
"""Maximum number of names that wait to be sorted in. Beyond this number, reading all names again is cheaper."""
_SEARCHED_AT_ONCE = 10_000
"""Number of names that a search compares before other requests go on."""
_DRIVER_PLACES = {kind: row_format(kind).columns.index("driver_id") for kind in (Reservation, Session)}


class Driver(NamedTuple):
    """A driver, with the number of cards, and the open invitations and devices, oldest first."""

    name: str
    cards: int
    devices: list[Invitation]


class Roster:
    """Lists the drivers who have a booking, a bill, a contact, a card, a device, a notice or a group at this node.

    Databases can't sort without case and accents, so the roster keeps a sorted index of names. The first page reads
    all names, and each commit then adds the names that it has written. The index only proposes names: a page looks
    each name up in the database and the groups, so nothing has to report that a driver is gone.
    """

    def __init__(self, node: Core, invitations: Invitations) -> None:
        self._node = node
        self._invitations = invitations
        self._index: list[tuple[str, str]] = []
        """Pairs of a folded name and the name, sorted."""
        self._written: set[str] | None = None
        """The names that were committed since the last page. None: the next page reads all names."""
        self._turn = asyncio.Lock()
        node.actor.journal.on_written.add(self._on_written)

    async def page(self, query: DriverQuery) -> list[Driver]:
        """Return the drivers that the query asks for, sorted by name."""
        drivers: list[Driver] = []
        async with self._turn:
            index = await self._updated_index()
            after = query.after
            while len(drivers) < query.limit:
                names = await _search(index, query, after)
                if not names:
                    break
                drivers += await self._look_up(index, names)
                after = names[-1]
        return drivers[: query.limit]

    def _on_written(self, batch: Batch) -> None:
        if self._written is None:
            return
        self._written.update(_names_in(batch))
        is_erasing = any(isinstance(record, (Erasure, Rewrite)) for record in batch.registered.values())
        if is_erasing or len(self._written) > _WRITTEN_MAX:  # an erasure replaces a name by a pseudonym
            self._written = None
            self._index = []

    async def _updated_index(self) -> list[tuple[str, str]]:
        """Return the index, after sorting the written names in. If ``_written`` is None, all names are read anew."""
        index = self._index
        written = self._written
        meanwhile: set[str] = set()
        self._written = meanwhile
        try:
            if written is None:
                members = list(self._node.actor.tariffs.memberships)
                index = await self._node.store.read_long(queries.sorted_names, members)
            async for name in paced(written or ()):
                entry = folded(name), name
                place = bisect_left(index, entry)
                if index[place : place + 1] != [entry]:
                    index.insert(place, entry)
        except BaseException:  # also a cancellation leaves the index incomplete
            self._written = None
            raise
        # ``_on_written`` may have stopped tracking during the awaits. The index then serves only the present page.
        self._index = index if self._written is meanwhile else []
        return index

    async def _look_up(self, index: list[tuple[str, str]], names: list[str]) -> list[Driver]:
        """Return the drivers among the names, and take the names that nothing mentions any more out of the index."""
        stored = await self._node.store.read_long(queries.look_up, names)
        invited = defaultdict(list)
        for invitation in stored.invitations:
            invited[invitation.holder].append(invitation)
        drivers = []
        for name in names:
            devices = list(filter(self._invitations.is_in_force, invited.get(name, ())))
            if devices or name in stored.names or name in self._node.actor.tariffs.memberships:
                drivers.append(Driver(name, stored.cards.get(name, 0), devices))
            elif name not in invited:  # an expired invitation returns if the clock is set back
                del index[bisect_left(index, (folded(name), name))]
        return drivers


async def _search(index: list[tuple[str, str]], query: DriverQuery, after: str | None) -> list[str]:
    """Return the first names of the index that follow ``after`` and match the query."""
    first = 0 if after is None else bisect_right(index, (folded(after), after))
    end = len(index)
    if query.like is not None:
        like = folded(query.like)
        first = max(first, bisect_left(index, like, key=lambda entry: entry[0]))
        end = bisect_right(index, like, key=lambda entry: entry[0])
    part = folded(query.part or "")
    step = _SEARCHED_AT_ONCE if part else query.limit
    names: list[str] = []
    for start in range(first, end, step):
        names += (name for folded_name, name in index[start : min(end, start + step)] if part in folded_name)
        if len(names) >= query.limit:
            break
        await asyncio.sleep(0)
    return names[: query.limit]


def _names_in(batch: Batch) -> Iterator[str]:
    """Yield the drivers' names in the records of a batch."""
    for event in batch.events:
        yield from (values[_DRIVER_PLACES[kind]] for kind, values in event.changed or () if kind in _DRIVER_PLACES)
    for record in batch.registered.values():
        if isinstance(record, GroupVersion):
            yield from record.drivers or ()
        elif isinstance(record, Invitation):
            yield record.holder
        elif isinstance(record, Contact):
            yield record.id
        elif name := getattr(record, "driver_id", None):
            yield name
