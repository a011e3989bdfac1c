"""One side of an OCPP-J connection. It knows the rules of the protocol, and does no I/O: the caller passes in what has
arrived, and a ``Link`` sends what has to be sent. Nodes and simulated stations use it alike.
"""

import asyncio
import logging
from collections import deque
from collections.abc import Awaitable, Callable
from typing import Any, Protocol

import orjson

from nodes.ocpp.schemas import CallFailed, ErrorCode, Json, Version, check, error_code

_CALL, _RESULT, _ERROR = 2, 3, 4
"""Message types of OCPP-J."""
_ID_CHARS_MAX = 36
_UNKNOWN_ID = "-1"
"""Message id of an error about a message whose own id can't be read (2.0.1, part 4, 4.2.3)."""
_WAITING_MAX = 100
"""Calls of the peer that may wait. By the standard it waits for each response, so that more than one is a fault."""

_log = logging.getLogger(__name__)


class Link(Protocol):
    """The transport of a connection."""

    def send(self, text: str) -> None:
        """Send a message."""

    def close(self, code: int, reason: str) -> None:
        """Close the connection with a WebSocket close code."""


class Disconnected(Exception):
    """The connection has ended. Whether the peer got the call is unknown."""


class TryLater(Exception):
    """The call can't be answered now. The connection is closed, so that a station keeps the message and repeats it. After an
    error it would give up after a few attempts, and lose what it has measured.
    """


Answer = Callable[[str, Json], Awaitable[Json]]
"""Answers a call: takes action and payload, returns the payload of the response. May raise ``CallFailed`` or ``TryLater``."""


AnswerInvalid = Callable[[str, object, CallFailed], Awaitable[Json]]
"""Like ``Answer``, for a call that violates its schema; also takes the error that the standard wants."""


class Connection:
    """Calls and responses of one connection.

    ::

        connection = Connection(Version.V1_6, link, answer, new_id)
        connection.receive('[2,"1","Heartbeat",{}]')
        response = await connection.call("Reset", {"type": "Soft"}, timeout_s=30)
        connection.end()

    Calls of the peer are answered one after the other. Own calls are sent one at a time: the next one waits for the response
    to the one before, as the standard demands.
    """

    def __init__(
        self,
        version: Version,
        link: Link,
        answer: Answer,
        new_id: Callable[[], str],
        answer_invalid: AnswerInvalid | None = None,
    ) -> None:
        """``new_id`` returns message ids, each only once for a station. Without ``answer_invalid`` such calls are refused."""
        self.version = version
        self.ended: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        """Done when the connection has ended."""
        self._link = link
        self._answer = answer
        self._answer_invalid = answer_invalid
        self._new_id = new_id
        self._turn = asyncio.Lock()
        self._response: tuple[str, asyncio.Future[Any]] | None = None
        """Id and future response of the own call that is under way."""
        self._waiting: deque[tuple[str, str, Any]] = deque()
        self._answering: asyncio.Task[None] | None = None

    def receive(self, text: str | bytes) -> None:
        """Take a message that has arrived."""
        try:
            frame = orjson.loads(text)
        except orjson.JSONDecodeError as error:
            return self._refuse(_UNKNOWN_ID, CallFailed(ErrorCode.FRAMEWORK_ERROR, f"malformed JSON: {error}"))
        match frame:
            case [2, str(message_id), str(action), payload] if 0 < len(message_id) <= _ID_CHARS_MAX:
                self._take(message_id, action, payload)
            case [3, str(message_id), payload]:
                self._settle(message_id, payload)
            case [4, str(message_id), str(code), description, *details]:
                self._settle(message_id, CallFailed(code, str(description), _object(details)))
            case [int(kind), *_] if kind not in (_CALL, _RESULT, _ERROR):
                if self.version is not Version.V1_6:  # where unknown types are ignored (1.6 J, 4.1.3)
                    self._refuse(_id_of(frame), CallFailed(ErrorCode.TYPE_NOT_SUPPORTED, f"message type {kind}"))
            case _:
                expected = "expected [2, id, action, payload], [3, id, payload] or [4, id, code, description, details]"
                self._refuse(_id_of(frame), CallFailed(ErrorCode.FRAMEWORK_ERROR, expected))
        return None

    async def call(
        self, action: str, payload: Json, timeout_s: float, message_id: str | None = None, *, is_lenient: bool = False
    ) -> Json:
        """Send a call and return the payload of the response. ``message_id``: by default a new one. ``is_lenient``: any object
        is a valid response.

        Raises ``CallFailed`` if the response is an error or invalid, ``TimeoutError`` and ``Disconnected`` if there is none.
        """
        async with asyncio.timeout(timeout_s), self._turn:
            if self.ended.done():
                raise Disconnected
            message_id = message_id or self._new_id()
            response: asyncio.Future[Any] = asyncio.get_running_loop().create_future()
            self._response = message_id, response
            try:
                self._send([_CALL, message_id, action, payload])
                result = await response
            finally:
                self._response = None
        if not (is_lenient and isinstance(result, dict)):
            check(self.version, action, result, is_response=True)
        checked: Json = result
        return checked

    def end(self) -> None:
        """The connection has ended: calls fail, and what waits is dropped. A call that is being answered goes on."""
        if self.ended.done():
            return
        self.ended.set_result(None)
        self._waiting.clear()
        if self._response is not None and not self._response[1].done():
            self._response[1].set_exception(Disconnected())

    def close(self, code: int, reason: str) -> None:
        """Close the connection."""
        self._link.close(code, reason)
        self.end()

    def _take(self, message_id: str, action: str, payload: object) -> None:
        if len(self._waiting) >= _WAITING_MAX:
            return self._refuse(message_id, CallFailed(ErrorCode.GENERIC_ERROR, "wait for the response to each call"))
        self._waiting.append((message_id, action, payload))
        if self._answering is None:
            self._answering = asyncio.get_running_loop().create_task(self._answer_all())
        return None

    async def _answer_all(self) -> None:
        while self._waiting:
            message_id, action, payload = self._waiting.popleft()
            try:
                response = await self._answer_one(action, payload)
            except CallFailed as error:
                self._refuse(message_id, error)
            except TryLater as reason:
                _log.warning("%s is not answered, the connection is closed: %s", action, reason)
                self.close(1013, "try again later")
            except Exception as error:  # noqa: BLE001 - the station repeats the call
                _log.exception("%s failed", action)
                self._refuse(message_id, CallFailed(ErrorCode.INTERNAL_ERROR, type(error).__name__))
            else:
                self._send([_RESULT, message_id, response])
        self._answering = None

    def _answer_one(self, action: str, payload: Any) -> Awaitable[Json]:
        try:
            check(self.version, action, payload)
        except CallFailed as error:
            if self._answer_invalid is None:
                raise
            return self._answer_invalid(action, payload, error)
        return self._answer(action, payload)

    def _settle(self, message_id: str, result: object) -> None:
        """Pass a response to the call that waits for it. Others are late: their call has timed out."""
        if self._response is None or self._response[0] != message_id or self._response[1].done():
            return
        if isinstance(result, CallFailed):
            self._response[1].set_exception(result)
        else:
            self._response[1].set_result(result)

    def _refuse(self, message_id: str, error: CallFailed) -> None:
        code = error_code(error.code, self.version) if isinstance(error.code, ErrorCode) else error.code
        self._send([_ERROR, message_id, code, error.description[:255], error.details])

    def _send(self, frame: list[Any]) -> None:
        if not self.ended.done():
            self._link.send(orjson.dumps(frame).decode())


def _id_of(frame: object) -> str:
    """Return the id of a malformed message, if it has one."""
    match frame:
        case [_, str(message_id), *_] if 0 < len(message_id) <= _ID_CHARS_MAX:
            return message_id
    return _UNKNOWN_ID


def _object(details: list[Any]) -> Json | None:
    return details[0] if details and isinstance(details[0], dict) else None
