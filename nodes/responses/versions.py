"""The versions of records that people edit, which protect against lost updates (``if_version``)."""

from zlib import crc32

import orjson

from nodes.errors import RecordChanged


def version_of(content: object) -> int:
    """Return the ``version`` of a record without a counter: a checksum of the editable content, and never 0."""
    return crc32(orjson.dumps(content)) + 1


def check_version(seen: int | None, present: int | None) -> None:
    """Raise ``RecordChanged`` unless the caller has seen the present version.

    ``present`` is None if no record exists.
    """
    if seen not in (None, present or 0):
        raise RecordChanged("somebody has changed this since you read it; read it again, and repeat your change")
