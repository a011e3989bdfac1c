"""The space that a node's data takes, and has left."""

import asyncio
import shutil
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from nodes.errors import StoreError
from nodes.ports import Store
from nodes.store.sql_store import SqlStore


class Disk(NamedTuple):
    """The file system of a folder."""

    free_bytes: int
    total_bytes: int
    device: int = 0


@dataclass(slots=True)
class Space:
    """The last measurement. PostgreSQL doesn't tell its clients how much of its disk is free."""

    disks: dict[str, Disk] = field(default_factory=dict)
    """By what the folder holds: ``data`` or ``archive``."""
    database_bytes: int | None = None

    async def measure(self, store: Store, folders: Mapping[str, Path]) -> None:
        """Measure again. What can't be measured keeps its value: a disk or database that is gone fails the next write."""
        for name, folder in folders.items():
            with suppress(OSError):
                self.disks[name] = await asyncio.to_thread(_disk_of, folder)
        if isinstance(store, SqlStore):
            with suppress(StoreError, OSError):
                self.database_bytes = await store.size_bytes()


def _disk_of(folder: Path) -> Disk:
    existing = next(each for each in (folder, *folder.absolute().parents) if each.exists())
    usage = shutil.disk_usage(existing)
    return Disk(usage.free, usage.total, existing.stat().st_dev)
