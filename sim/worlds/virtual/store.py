"""The ``Store`` port on a simulated disk."""

import asyncio
from collections.abc import Callable
from typing import TypeVar, TypeVarTuple

from nodes.errors import StoreFailed, StoreFull
from nodes.ports import Batch, Recovered
from nodes.store._reads import DatabaseReads
from sim.worlds.virtual.disk import VirtualDisk

T = TypeVar("T")
_Ts = TypeVarTuple("_Ts")


class VirtualStore(DatabaseReads):
    """One process's access to its node's database: the production code, with the disk's delays and failures."""

    def __init__(self, disk: VirtualDisk) -> None:
        self._disk = disk
        self._database = disk.database
        self._is_open = False

    def open(self, now_ms: int) -> Recovered:
        """See ``Store.open``."""
        if self._disk.is_full:
            raise StoreFull(str(self._disk.database.path), "the disk is full")
        recovered = self._disk.database.open(now_ms)
        self._is_open = True
        return recovered

    async def append(self, batch: Batch) -> None:
        """See ``Store.append``."""
        self._check_open()
        await self._disk.write(batch)

    async def close(self) -> None:
        """See ``Store.close``."""
        if self._is_open:
            self._is_open = False
            await self._disk.finished()
            self._disk.close()

    async def _read(self, query: Callable[[*_Ts], T], *arguments: *_Ts) -> T:
        """Run a query in the middle of the time that it takes."""
        self._check_open()
        takes_s = self._disk.read_s()
        await asyncio.sleep(takes_s / 2)
        self._disk.flush()
        found = query(*arguments)
        await asyncio.sleep(takes_s / 2)
        return found

    def _check_open(self) -> None:
        if not self._is_open:
            raise StoreFailed(str(self._disk.database.path), "the store is closed")
