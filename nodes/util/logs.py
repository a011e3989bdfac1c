"""Logging of a process: lines of text, or one JSON object per line."""

import logging
import sys
from contextvars import ContextVar
from dataclasses import dataclass
from datetime import UTC, datetime
from enum import StrEnum
from typing import Any

import orjson

from nodes.util.log_buffer import LogBuffer


@dataclass(slots=True)
class RequestContext:
    """The request and trip that a log line belongs to."""

    request_id: str
    trip_id: str | None = None


request_context: ContextVar[RequestContext | None] = ContextVar("request_context", default=None)
"""The context of the running request, if requests have ids (``nodes.api.middleware.request_log``).

Inherited by tasks.
"""


def note_trip(trip_id: str) -> None:
    """Set the trip of the present context."""
    if (found := request_context.get()) is not None:
        found.trip_id = trip_id


def logged_path(path: str) -> str:
    """Return a request's path for logs and traces, with any card's id masked: the id is enough to charge."""
    before, cards, _ = path.partition("/tokens/" if "/ocpi/" in path else "/v1/cards/")
    return f"{before}{cards}{{id}}" if cards else path


_TEXT = "%(asctime)s %(levelname)s %(name)s: %(message)s"
_OWN = frozenset(vars(logging.makeLogRecord({}))) | {"message", "asctime", "taskName"}
"""Attributes of every log record. All others come from ``extra``."""


class OnceAMinute(logging.Filter):
    """Lets each message of a logger through once a minute, whatever the arguments.

    Meant for messages that every request may cause.
    """

    def __init__(self) -> None:
        super().__init__()
        self._logged_s: dict[str, float] = {}

    def filter(self, record: logging.LogRecord) -> bool:
        """Whether to log a record: only if the same message hasn't been logged within a minute."""
        is_due = abs(record.created - self._logged_s.get(record.msg, 0)) >= 60
        if is_due:
            self._logged_s[record.msg] = record.created
        return is_due


class LogFormat(StrEnum):
    """The format of log lines."""

    TEXT = "text"
    JSON = "json"


def set_up(level: int, log_format: LogFormat = LogFormat.TEXT, **members: str) -> None:
    """Send logs and warnings to standard error, without ever waiting for its reader.

    JSON lines contain ``members``, such as ``node="server1"``.
    """
    if logging.root.handlers:  # a program that embeds the server has its own
        return
    try:
        handler: logging.Handler = LogBuffer(sys.stderr.fileno())
    except AttributeError, OSError:  # a program has replaced or closed the stream
        handler = logging.StreamHandler()
    logging.captureWarnings(True)
    handler.setFormatter(JsonLines(members) if log_format is LogFormat.JSON else logging.Formatter(_TEXT))
    logging.basicConfig(level=level, handlers=[handler])


class JsonLines(logging.Formatter):
    """Formats a record as a line of JSON, with the record's ``extra`` and the ids of request and trip."""

    def __init__(self, members: dict[str, str]) -> None:
        super().__init__()
        self._members = members

    def format(self, record: logging.LogRecord) -> str:
        """Return a record as one line of JSON."""
        line: dict[str, Any] = {
            "time": datetime.fromtimestamp(record.created, UTC).isoformat(timespec="milliseconds"),
            "level": record.levelname.lower(),
            "logger": record.name,
            **self._members,
            "message": record.getMessage(),
        }
        if (found := request_context.get()) is not None:
            line["request_id"] = found.request_id
            if found.trip_id is not None:
                line["trip_id"] = found.trip_id
        line |= {name: value for name, value in vars(record).items() if name not in _OWN}
        if record.exc_info:
            line["exception"] = self.formatException(record.exc_info)
        return orjson.dumps(line, default=str).decode()
