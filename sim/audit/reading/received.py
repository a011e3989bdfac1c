"""Reads ``received.tsv.gz``: what drivers, readers, subscribers of the broker and nodes received in a virtual run.

A line has five fields, separated by tabs:

1. the virtual time in seconds
2. the channel: ``response``, ``live`` or ``replay`` (the event stream), ``mqtt``, ``peer`` (a call between nodes), ``reply``
   (the response to such a call, in runs with companies)
3. the node that sent it, or the topic; between nodes, the one that received it
4. the driver who received it; empty: anybody may
5. the body or payload as it was sent, with spaces for line breaks
"""

import gzip
import zlib
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from sim.errors import AuditError

FILE = "received.tsv.gz"
_CHUNK_BYTES = 262_144


class Received(NamedTuple):
    """One line."""

    time_s: bytes
    channel: bytes
    source: bytes
    driver: bytes
    text: bytes


def read_received(path: Path, *, is_whole: bool) -> Iterator[Received]:
    """Yield the lines. Raises ``AuditError``. Unless ``is_whole``, the run was interrupted, and the file may be cut."""
    number = 0
    rest = b""
    try:
        with gzip.open(path, "rb") as file:
            while chunk := file.read1(_CHUNK_BYTES):
                *lines, rest = (rest + chunk).split(b"\n")
                for line in lines:
                    number += 1
                    fields = line.split(b"\t", 4)
                    if len(fields) != len(Received._fields):
                        raise AuditError(f"{path}:{number}: expected five fields, separated by tabs")
                    yield Received(*fields)
    except EOFError as error:
        if is_whole:
            raise AuditError(f"{path}: is truncated after line {number}") from error
    except (OSError, zlib.error) as error:
        raise AuditError(f"{path}: cannot be read: {error}") from error
