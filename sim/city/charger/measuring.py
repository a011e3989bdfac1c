"""Measures the connections and calls of stations, for ``ocpp.jsonl`` (docs/guides/load_test_with_stations.md)."""

import asyncio
from collections.abc import Callable
from math import inf
from typing import Any

import orjson

from nodes.domain.json_object import Json
from nodes.features.stations.ocpp.connection import Connection, Disconnected, Link, Respond
from nodes.features.stations.ocpp.schemas import CallFailed, Version, is_known
from nodes.util.supervisor import Supervisor
from sim.city.charger.dialect import Dialect

_CODE_CHARS_MAX = 40


class MessageLog:
    """Writes the log of OCPP messages, one JSON object a line.

    Payloads and error texts are never logged, because they may contain cards and passwords.
    """

    def __init__(self, write: Callable[[bytes], object], now_s: Callable[[], float]) -> None:
        """``now_s`` returns the history's time."""
        self.now_s = now_s
        self.connected = 0
        self.calls = 0
        self.errors = 0
        self.calling: set[str] = set()
        """Stations that wait for a response."""
        self.is_over = False
        """Whether the run has stopped waiting. From then on, an interrupted call counts as an error."""
        self.tidying_from_s = inf
        """When the drivers were told to leave because the run ends. Later calls are no load, unless they never get a response."""
        self._write = write

    def add(self, kind: str, station: str, outcome: str, **more: object) -> None:
        """Write a line about a ``call``, a ``command`` of the central system, a ``connection`` or a ``storm``."""
        line = {"at_s": round(self.now_s(), 4), "kind": kind, "station": station, "outcome": outcome, **more}
        self._write(orjson.dumps(line, option=orjson.OPT_APPEND_NEWLINE))

    def add_call(self, station: str, action: str, sent_s: float, outcome: str, reason: str = "") -> None:
        """Write a line about a finished call or handshake."""
        self.calls += 1
        self.errors += outcome == "error"
        took_ms = round(1000 * (self.now_s() - sent_s), 3)
        tidying = {"tidying": True} if sent_s >= self.tidying_from_s and not self.is_over else {}
        self.add("call", station, outcome, action=action, reason=reason, ms=took_ms, **tidying)


class MeasuredConnection(Connection):
    """A station's connection that logs opening, closing, and all calls in both directions."""

    def __init__(
        self,
        log: MessageLog,
        station_id: str,
        dialect: Dialect,
        version: Version,
        link: Link,
        respond: Respond,
        new_id: Callable[[], str],
        *,
        supervisor: Supervisor,
    ) -> None:
        super().__init__(
            version, link, self._respond_to_command, new_id, self._refuse_command, observer=self, supervisor=supervisor
        )
        self._log = log
        self._station_id = station_id
        self._dialect = dialect
        self._respond_as_station = respond
        self._sent_s: dict[asyncio.Task[Any] | None, float] = {}
        """Send time of each open call, by calling task. Calls that are still queued have no entry."""
        self._end_outcome = ""
        log.connected += 1
        log.add("connection", station_id, "opened")

    async def call(
        self, action: str, payload: Json, timeout_s: float, message_id: str | None = None, *, is_lenient: bool = False
    ) -> Json:
        """Send a call, log its outcome and duration, and return the response's payload. An unsent call isn't logged."""
        outcome = "error"
        reason = ""
        try:
            response = await super().call(action, payload, timeout_s, message_id, is_lenient=is_lenient)
            reason = self._refusal(action, response)
            outcome = "refused" if reason else "accepted"
        except CallFailed as error:
            reason = "invalid response" if isinstance(error, _InvalidResponse) else f"CALLERROR {_word(error.code)}"
            raise
        except TimeoutError:
            reason = "timeout"
            raise
        except Disconnected, asyncio.CancelledError:
            reason = "unanswered at the end" if self._log.is_over else "connection lost"
            if self._end_outcome == "closed" and not self._log.is_over:
                outcome = "interrupted"
                reason = ""
            raise
        finally:
            if (sent_s := self._sent_s.pop(asyncio.current_task(), None)) is not None:
                self._log.calling.discard(self._station_id)
                self._log.add_call(self._station_id, action, sent_s, outcome, reason)
        return response

    def _refusal(self, action: str, response: Json) -> str:
        """Return the status with which a response refuses the station or a card; empty if nothing is refused."""
        try:
            found = self._dialect.authorization(response)
        except (ValueError, OverflowError) as error:  # the schemas don't check times
            raise _InvalidResponse("PropertyConstraintViolation", "the card's expiry is no time") from error
        status = response["status"] if action == "BootNotification" else found.status if found else "Accepted"
        return "" if status == "Accepted" else str(status)

    def on_sent(self, action: str, payload: Json) -> None:
        """Note the send time of a call, and mark the station as waiting for a response."""
        del action, payload
        self._sent_s[asyncio.current_task()] = self._log.now_s()
        self._log.calling.add(self._station_id)

    def on_refused(self, error: CallFailed) -> None:
        """Log an error for a central system's message that was refused, being unreadable or one call too many."""
        self._log.add("command", self._station_id, "error", action="(unreadable)", reason=_word(error.code))

    def tolerates(self, action: str, response: object, error: CallFailed) -> bool:
        """Tolerate nothing, but tell a response that violates its schema from a CALLERROR."""
        del action, response
        raise _InvalidResponse(error.code, error.description, error.details)

    def close(self, code: int, reason: str, *, keeps_calls: bool = False) -> None:
        """Close the connection, and log the end as ``closed`` unless an end has been logged already."""
        self._log_end("closed")
        super().close(code, reason, keeps_calls=keeps_calls)

    def end(self) -> None:
        """Mark the connection as ended, and log the end as ``lost`` unless an end has been logged already."""
        self._log_end("lost")
        super().end()

    def _log_end(self, outcome: str) -> None:
        if not self._end_outcome:
            self._end_outcome = outcome
            self._log.connected -= 1
            self._log.add("connection", self._station_id, outcome)

    async def _respond_to_command(self, action: str, payload: Json) -> Json:
        try:
            response = await self._respond_as_station(action, payload)
        except CallFailed as error:
            return await self._refuse_command(action, payload, error)
        except (ValueError, OverflowError) as error:
            failed = CallFailed("PropertyConstraintViolation", "a time or a number can't be used")
            failed.__cause__ = error
            return await self._refuse_command(action, payload, failed)
        self._log.add("command", self._station_id, "accepted", action=action, reason="")
        return response

    async def _refuse_command(self, action: str, _payload: object, error: CallFailed) -> Json:
        name = action if is_known(self.version, action) else _word(action)
        self._log.add("command", self._station_id, "error", action=name, reason=_word(error.code))
        raise error


class _InvalidResponse(CallFailed):
    """A response violates its schema."""


def _word(text: str) -> str:
    """Return a name chosen by the central system if the name is a plain word, else a placeholder."""
    return str(text) if text.isascii() and text.isalpha() and len(text) <= _CODE_CHARS_MAX else "(other)"
