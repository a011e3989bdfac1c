"""The archive of one node: immutable gzip files of JSON lines, in the format of the export."""

import asyncio
import errno
import os
import shutil
import zlib
from collections.abc import Callable, Mapping, Sequence
from itertools import count
from pathlib import Path

import orjson

from nodes.util.files import PRIVATE, sync_folder

_GZIP = 31
"""zlib's ``wbits`` for the gzip format."""
_FREE_BYTES_MIN = 64 * 10**6
"""Free space that the archive leaves on the disk, which the database may share."""


class Draft:
    """A file that is being written, under a hidden name. All calls block, and raise ``OSError``."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self._compressor = zlib.compressobj(wbits=_GZIP)  # it releases the GIL

    def create(self) -> None:
        """Create the empty file, for its owner alone: events name drivers and cards."""
        self.path.touch(PRIVATE)
        self.path.write_bytes(b"")

    def add(self, lines: Sequence[Mapping[str, object]]) -> None:
        """Add lines."""
        text = b"".join([orjson.dumps(line, option=orjson.OPT_APPEND_NEWLINE) for line in lines])
        if data := self._compressor.compress(text):
            self._append(data)

    def finish(self) -> None:
        """Write the end of the compressed stream."""
        self._append(self._compressor.flush())

    def _append(self, data: bytes) -> None:
        if shutil.disk_usage(self.path).free < _FREE_BYTES_MIN:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        with self.path.open("r+b") as file:  # fails if a later process has deleted it
            file.seek(0, os.SEEK_END)
            file.write(data)


class ArchiveFolder:
    """The folder ``root/<node id>`` with a node's archive files. The methods raise ``OSError``."""

    def __init__(self, root: Path, node_id: str, epoch: int) -> None:
        self.root = root
        self._own = root / node_id
        self._epoch = epoch
        self._numbers = count(1)

    async def run(self, step: Callable[..., None], *arguments: object) -> None:
        """Run a blocking method of this class or of a draft in a thread."""
        await asyncio.to_thread(step, *arguments)

    def new_draft(self) -> Draft:
        """Return a draft that no other process or attempt uses."""
        return Draft(self._own / f".{self._epoch}-{next(self._numbers)}.draft")

    def prepare(self) -> None:
        """Delete the drafts of this and of earlier processes, and check that files can be written."""
        self._own.mkdir(parents=True, exist_ok=True)
        for path in sorted(self._own.glob(".*-*.draft")):
            epoch = path.name[1:].partition("-")[0]
            if epoch.isdecimal() and int(epoch) <= self._epoch:
                path.unlink(missing_ok=True)
        probe = self.new_draft()
        probe.create()
        try:
            probe.finish()
        finally:
            probe.path.unlink(missing_ok=True)

    def sync(self, draft: Draft) -> None:
        """Make a draft's content durable."""
        with draft.path.open("r+b") as file:
            os.fsync(file.fileno())

    def publish(self, draft: Draft, name: str) -> None:
        """Rename a draft to its final name, durably. An existing file is from an earlier attempt, and is replaced."""
        path = self.root / name
        path.parent.mkdir(exist_ok=True)
        draft.path.replace(path)
        for folder in (path.parent, self._own, self.root, self.root.parent):
            sync_folder(folder)
