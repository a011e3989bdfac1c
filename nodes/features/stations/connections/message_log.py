"""The last OCPP messages of a station, in both directions.

The messages are kept in memory only: writing each would double the node's writes, and put secrets into backups.
Messages are kept as they were sent, and secrets are hidden on reading, so that a message costs no more than an append.
"""

from collections.abc import Iterator
from typing import Any, NamedTuple

import orjson

from nodes.domain.json_object import Json
from nodes.features.stations.ocpp.frames import head_of, read_frame
from nodes.features.stations.ocpp.schemas import CallFailed
from nodes.features.stations.ocpp.secrets import HIDDEN, has_secret, shown_fragment, shown_json, shown_text

MESSAGES_MAX = 100
MESSAGE_BYTES_MAX = 4_096
"""Maximum stored size of a message. Longer messages are truncated."""
STATION_BYTES_MAX = 64 * 1024
NODE_BYTES_MAX = 24 * 1024 * 1024
"""Memory for all message logs, shared equally by the stations. Each of 5,000 has room for about a dozen messages."""
_ENTRY_BYTES = 180
"""Python's memory overhead per entry, besides the text."""
_TYPES = {2: "call", 3: "result", 4: "error"}


class _Call(NamedTuple):
    action: str | None
    has_secret: bool


_UNKNOWN_CALL = _Call(None, has_secret=True)


class MessageLog:
    """A station's last messages."""

    __slots__ = ("_bytes", "_entries")

    def __init__(self) -> None:
        self._entries: list[tuple[int, bool, int, str | bytes]] = []
        """The messages, oldest first.

        Each has the time, whether the node was the sender, the full size, and the text.
        """
        self._bytes = 0

    def add(self, at_ms: int, data: str | bytes, is_sent: bool, stations: int) -> None:
        """Add a message to the log. ``stations``: the number of stations that share the node's memory."""
        entries = self._entries
        kept = data[:MESSAGE_BYTES_MAX]
        entries.append((at_ms, is_sent, len(data), kept))
        self._bytes += len(kept) + _ENTRY_BYTES
        bytes_max = min(STATION_BYTES_MAX, NODE_BYTES_MAX // stations)
        while len(entries) > MESSAGES_MAX or (self._bytes > bytes_max and len(entries) > 1):
            self._bytes -= len(entries.pop(0)[3]) + _ENTRY_BYTES

    def clear(self) -> None:
        """Forget all messages."""
        self._entries = []
        self._bytes = 0

    def shown(self) -> list[Json]:
        """Return the messages without their secrets, newest first."""
        return list(self._shown())[::-1]

    def _shown(self) -> Iterator[Json]:
        calls: dict[tuple[bool, str], _Call] = {}
        for at_ms, is_sent, size, kept in self._entries:
            data = kept.encode() if isinstance(kept, str) else kept
            kind, message_id = head_of(data) or (0, "")
            is_cut = size > len(kept)
            frame = None if is_cut else _frame(data)
            # A response may quote its call.
            call = _Call(None, has_secret=False) if kind == 2 else calls.get((not is_sent, message_id), _UNKNOWN_CALL)
            is_about_unreadable = is_sent and message_id == "-1"
            if is_about_unreadable or (kind == 0 and not any(call.has_secret for call in calls.values())):
                call = _Call(None, has_secret=False)
            match frame:
                case [2, str(), str(action), dict(payload)]:
                    call = _Call(shown_text(action)[:50], has_secret(payload))
                    text = _text([2, message_id, call.action, shown_json(payload)])
                case [3, str(), dict(payload)]:
                    text = _text([3, message_id, shown_json(payload, is_secret=call.has_secret)])
                case [4, str(), str(code), *rest]:
                    text = _text(
                        [4, message_id, shown_text(code), *([HIDDEN] if call.has_secret else shown_json(rest))]
                    )
                case _:
                    whole = data.decode(errors="replace")
                    text = shown_fragment(whole, is_secret=call.has_secret)
                    if kind == 2:
                        name = text.split('"')[3][:50] if text.count('"') >= 4 else None
                        call = _Call(name, has_secret=text.endswith(HIDDEN))
            if kind == 2:
                calls[is_sent, message_id] = call
            yield {
                "at_ms": at_ms,
                "direction": "to-station" if is_sent else "from-station",
                "type": _TYPES.get(kind, "unreadable") if frame is not None or is_cut else "unreadable",
                "action": call.action,
                "text": text,
                "size": size,
                "is_cut": is_cut,
            }


def _frame(data: bytes) -> object:
    try:
        return read_frame(data)
    except CallFailed:
        return None


def _text(frame: list[Any]) -> str:
    return orjson.dumps(frame).decode()
