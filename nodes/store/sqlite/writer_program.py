"""Program of a node's writer process: executes statements on an SQLite file. ``writer_process`` starts and describes it.

Called with the file descriptor of its socket, the path of the database, and the connection's pragmas. It imports the standard
library only, to start fast.
"""

import ctypes
import json
import signal
import socket
import sqlite3
import sys
from contextlib import suppress
from typing import Any

LENGTH_BYTES = 8
"""Each message is JSON text, after its length (little-endian)."""
_PR_SET_PDEATHSIG = 1
_CHECKPOINT_ROWS = 750
"""Changed rows between two checkpoints. The next commit waits for a checkpoint, so larger ones set the p99."""


def main(file_descriptor: int, path: str, *settings: str) -> None:
    """Execute batches until the node closes the socket."""
    # The node decides when it stops. If it is killed, this process must not go on: the next node needs the database.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.SIG_IGN)
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)
    node = socket.socket(fileno=file_descriptor)
    connection = sqlite3.connect(path, isolation_level=None)
    for setting in settings:
        connection.execute(setting)
    checkpointed = 0
    with node.makefile("rb") as incoming:
        while len(length := incoming.read(LENGTH_BYTES)) == LENGTH_BYTES:
            size = int.from_bytes(length, "little")
            batch = incoming.read(size)
            if len(batch) < size:
                break  # the node has ended while it sent this
            answer = json.dumps(_execute(connection, json.loads(batch))).encode()
            node.sendall(len(answer).to_bytes(LENGTH_BYTES, "little") + answer)
            # SQLite would checkpoint within a commit. After the answer, the node has replies to send meanwhile.
            if connection.total_changes - checkpointed >= _CHECKPOINT_ROWS:
                checkpointed = connection.total_changes
                with suppress(sqlite3.Error):  # as SQLite does: all is in the log, and a commit reports a failed disk
                    connection.execute("PRAGMA wal_checkpoint(PASSIVE)").fetchall()
    connection.close()


def _execute(connection: sqlite3.Connection, batch: list[tuple[str, list[Any]]]) -> tuple[int | None, str] | None:
    """Execute each statement with each of its parameters; return SQLite's error code and message, or None."""
    try:
        for statement, parameters in batch:
            if len(parameters) == 1:  # ``executemany`` takes no "begin"
                connection.execute(statement, parameters[0])
            else:
                connection.executemany(statement, parameters)
    except sqlite3.Error as error:
        if connection.in_transaction:
            connection.rollback()
        return getattr(error, "sqlite_errorcode", None), str(error)
    return None


if __name__ == "__main__":
    main(int(sys.argv[1]), *sys.argv[2:])
