"""A process that writes a node's SQLite file.

In a thread, each statement would need the interpreter lock several times, and would wait each time until the busy event
loop releases the lock. Meanwhile the requests whose commit is on disk would wait too. Writing in a thread cost a third
of the node's throughput.
"""

import asyncio
import logging
import socket
import sqlite3
import subprocess
import sys
from collections import deque
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from pathlib import Path
from types import TracebackType

import orjson

from nodes.store.sqlite.writer_program import LENGTH_BYTES

_PROGRAM = Path(__file__).with_name("writer_program.py")

_log = logging.getLogger(__name__)


class WriterProcess:
    """Collects the statements of a batch, as a connection in autocommit mode, and has the process execute them.

    ::

        writer.start(path, settings, lock)
        writer.execute("insert …", parameters)
        await writer.commit()
        writer.end()    # blocks until the process has executed all it got
        writer.close()

    The process inherits the lock on the database, so that no other node can open it while a killed one's last batch is
    being written.
    """

    def __init__(self) -> None:
        self._process: subprocess.Popen[bytes] | None = None
        self._socket: socket.socket | None = None
        self._loop: asyncio.AbstractEventLoop | None = None
        self._sending = asyncio.Lock()
        self._batch: list[tuple[str, list[object]]] = []
        self._waiting: deque[asyncio.Future[bool | None]] = deque()
        """The commits that were sent and aren't answered, in order."""
        self._received = b""
        self._on_lost: Callable[[], None] = lambda: None

    def start(self, path: Path, settings: Sequence[str], lock: int) -> None:
        """Start the process. ``lock``: file descriptor of the lock. Raises ``OSError``."""
        ours, theirs = socket.socketpair()
        try:
            with theirs:
                files = [theirs.fileno(), lock]
                command = [sys.executable, "-I", str(_PROGRAM), str(files[0]), str(path), *settings]
                # The process has its own pipe for errors, because nobody may be reading the node's log.
                self._process = subprocess.Popen(  # noqa: S603 - our own program
                    command, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, pass_fds=files
                )
        except BaseException:
            ours.close()
            raise
        ours.setblocking(False)
        self._socket = ours

    def execute(self, statement: str, parameters: Iterable[object] = ()) -> None:
        """Add a statement to the batch."""
        self._batch.append((statement, [tuple(parameters)]))

    def executemany(self, statement: str, parameters: Iterable[Sequence[object]]) -> None:
        """Add a statement to the batch, to be executed with each of these parameters."""
        self._batch.append((statement, list(parameters)))

    def __enter__(self) -> None:
        """Begin a transaction, as with a connection."""

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, _: TracebackType | None) -> None:
        self.execute("commit" if error is None else "rollback")

    def watch(self, on_lost: Callable[[], None]) -> None:
        """Call back if the process ends before ``end`` is called. The running loop now reads the process's responses."""
        assert self._socket is not None
        self._on_lost = on_lost
        if self._loop is None:
            self._loop = asyncio.get_running_loop()
            self._loop.add_reader(self._socket, self._read)

    async def commit(self) -> None:
        """Execute the batch. Returns when it is on disk. Raises ``sqlite3.Error`` or ``OSError``."""
        batch = orjson.dumps(self._batch)
        self._batch = []
        await self._ask(batch)

    async def wipe(self) -> bool:
        """Run ``Checkpoints.wipe``, between two batches. Raises ``OSError``."""
        return bool(await self._ask(b"null"))

    async def _ask(self, batch: bytes) -> bool | None:
        if self._socket is None:
            raise ConnectionError("the writer process has not been started")
        if self._loop is None:
            self.watch(self._on_lost)
        loop = asyncio.get_running_loop()
        committed: asyncio.Future[bool | None] = loop.create_future()
        async with self._sending:
            self._waiting.append(committed)
            await loop.sock_sendall(self._socket, len(batch).to_bytes(LENGTH_BYTES, "little") + batch)
        return await committed

    def end(self) -> None:
        """Let the process finish the batches that it has received, and wait until the process has ended."""
        self._on_lost = lambda: None
        if self._socket is not None:
            with suppress(OSError):  # it has ended by itself
                self._socket.shutdown(socket.SHUT_WR)
        if self._process is not None and self._process.stderr and not self._process.stderr.closed:
            _, errors = self._process.communicate()
            if errors:
                _log.error("the writer process has reported: %s", errors.decode(errors="replace").rstrip())

    def close(self) -> None:
        """Read the last responses of the ended process, and close the socket."""
        while self._socket is not None:
            self._read()

    def _read(self) -> None:
        """Read the writer process's responses, and complete the corresponding commits."""
        assert self._socket is not None
        try:
            received = self._socket.recv(65_536)
        except BlockingIOError:
            return
        except ConnectionError:
            received = b""
        if not received:
            self._lose()
            return
        self._received += received
        while len(self._received) >= LENGTH_BYTES:
            end = LENGTH_BYTES + int.from_bytes(self._received[:LENGTH_BYTES], "little")
            if len(self._received) < end:
                break
            result = orjson.loads(self._received[LENGTH_BYTES:end])
            self._received = self._received[end:]
            _complete(self._waiting.popleft(), _error(*result) if isinstance(result, list) else result)

    def _lose(self) -> None:
        """Handle the end of the process: close the socket, fail the waiting commits, and call back."""
        assert self._socket is not None
        if self._loop is not None:
            self._loop.remove_reader(self._socket)
        self._socket.close()
        self._socket = None
        while self._waiting:
            _complete(self._waiting.popleft(), ConnectionError("the writer process has ended"))
        self._on_lost()


def _error(code: int | None, message: str) -> sqlite3.Error:
    error = sqlite3.OperationalError(message)
    if code is not None:
        error.sqlite_errorcode = code
    return error


def _complete(committed: asyncio.Future[bool | None], result: Exception | bool | None) -> None:
    if committed.done():  # its waiter was cancelled
        return
    if isinstance(result, Exception):
        committed.set_exception(result)
    else:
        committed.set_result(result)
