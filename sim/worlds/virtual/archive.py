"""A node's archive on a simulated disk: the production code on real files, with delays, crashes and a full disk."""

import asyncio
import errno
import os
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from random import Random

from nodes.features.history.archive_folder import ArchiveFolder, Draft

_STEP_S = 0.2
"""Maximum duration of a call to the archive."""
_CRASH_WITHIN_S = 1.0
"""Maximum delay of a crash after the triggering archive call, so that crashes also hit the following commits."""
_FULL_SHARE = 0.25
"""Share of the archive's faults that are a full disk. The other faults are crashes."""


class VirtualArchive(ArchiveFolder):
    """One process's access to the archive, which all processes of a node share. Set the callbacks before use."""

    def __init__(self, root: Path, node_id: str, epoch: int, rng: Random, counts: Counter[str]) -> None:
        super().__init__(root, node_id, epoch)
        self.fault_share: Callable[[], float] = lambda: 0.0
        self.crash_in: Callable[[float], object] = lambda _delay_s: None
        self.is_detached: Callable[[], bool] = lambda: False
        """Whether the node has moved to another machine, with database and archive."""
        self._rng = rng
        self._counts = counts
        self._synced: set[Path] = set()
        self._unsynced: list[Path] = []

    async def run(self, step: Callable[..., None], *arguments: object) -> None:
        """Run a step of the archive after a random delay, without a thread.

        An injected fault raises ``OSError`` for a full disk, or schedules a crash. A detached archive raises
        ``OSError`` too.
        """
        await asyncio.sleep(self._rng.uniform(0, _STEP_S))
        if self.is_detached():
            raise OSError(errno.EIO, os.strerror(errno.EIO))
        if step != self.prepare and self._rng.random() < self.fault_share():
            if self._rng.random() < _FULL_SHARE:
                self._counts["archive_full"] += 1
                raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
            self._counts["crash_at_archive"] += 1
            self.crash_in(self._rng.uniform(0, _CRASH_WITHIN_S))
        step(*arguments)

    def sync(self, draft: Draft) -> None:
        """Mark a draft as synced, so that the content survives a simulated crash. No real disk is synced."""
        self._synced.add(draft.path)

    def publish(self, draft: Draft, name: str) -> None:
        """Rename a draft to its final name; a crash empties the file if it wasn't synced. No real disk is synced."""
        path = self.root / name
        path.parent.mkdir(exist_ok=True)
        draft.path.replace(path)
        self._counts["archive_files"] += 1
        if draft.path not in self._synced:
            self._unsynced.append(path)

    def crash(self) -> None:
        """Simulate a power loss: files that weren't synced are empty."""
        for path in self._unsynced:
            path.write_bytes(b"")
