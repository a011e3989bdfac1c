"""One side of an OCPP-J connection, used by nodes and simulated stations alike.

The module implements the protocol's rules and does no I/O: the caller passes in the received messages, and a ``Link``
sends the outgoing messages.
"""

import asyncio
import logging
from collections import deque
from collections.abc import Awaitable, Callable
from typing import Any, NamedTuple, Protocol

import orjson

from nodes.domain.json_object import Json
from nodes.features.stations.ocpp.frames import ID_CHARS_MAX, LARGE_BYTES, head_of, parse_interruptibly, read_frame
from nodes.features.stations.ocpp.schemas import CallFailed, ErrorCode, Version, check, error_code
from nodes.util.long_work import in_thread, let_others_run
from nodes.util.supervisor import Supervisor

_CALL = 2
_RESULT = 3
_ERROR = 4
"""Message types of OCPP-J."""
_UNKNOWN_ID = "-1"
"""Message id of an error about a message whose own id can't be read (2.0.1, part 4, 4.2.3)."""
_WAITING_MAX = 100
"""Maximum number of the peer's calls that may be queued.

By the standard the peer waits for each response, so more than one queued call is the peer's fault.
"""
_WAITING_BYTES = 256 * 1024
"""Size of the queued calls at which the transport is asked to stop reading (``Connection.wait_for_room``)."""
_TURN_TIMEOUTS = 3
"""How long an outgoing call waits for earlier calls to end, in multiples of the call's timeout."""

_log = logging.getLogger(__name__)


class Link(Protocol):
    """The transport of a connection."""

    def send(self, text: str) -> None:
        """Send a message."""

    def close(self, code: int, reason: str) -> None:
        """Close the connection with a WebSocket close code."""


class Disconnected(Exception):
    """The connection has ended. Whether the peer got the call is unknown."""


class NotSent(TimeoutError):
    """A call was never sent, because it waited too long for the responses to earlier calls."""


class TryLater(Exception):
    """The call can't be answered now.

    The connection is closed, so that a station keeps the message and repeats it. After an error response, the station
    would give up after a few attempts, and lose what it has measured.
    """


Respond = Callable[[str, Json], Awaitable[Json]]
"""Answers a call: takes action and payload, returns the payload of the response. May raise ``CallFailed`` or ``TryLater``."""


RespondToInvalid = Callable[[str, object, CallFailed], Awaitable[Json]]
"""A callback like ``Respond``, for a call that violates the schema. Also takes the error prescribed by the standard."""


class Observer(Protocol):
    """Is notified of sent calls and refused messages, and decides whether invalid responses are tolerated."""

    def on_sent(self, action: str, payload: Json) -> None:
        """Called when an outgoing call has been sent."""

    def on_refused(self, error: CallFailed) -> None:
        """Called when a message of the peer is refused, because it is unreadable or too many calls are queued."""

    def tolerates(self, action: str, response: object, error: CallFailed) -> bool:
        """Whether a response is accepted despite violating the schema."""


class _Tap(Protocol):
    """Records a connection's messages and call outcomes, without affecting the connection."""

    def on_frame(self, data: str | bytes, is_sent: bool) -> None:
        """Called for each message that is received or sent."""

    def on_call_ended(self, action: str, payload: Json, outcome: object) -> None:
        """Called when an outgoing call has ended with a response or an exception."""


class _WaitingCall(NamedTuple):
    message_id: str
    action: str
    payload: Any
    size_bytes: int


class Connection:
    """Calls and responses of one connection.

    ::

        connection = Connection(Version.V1_6, link, respond, new_id)
        connection.receive('[2,"1","Heartbeat",{}]')
        response = await connection.call("Reset", {"type": "Soft"}, timeout_s=30)
        connection.end()

    Calls of the peer are answered one after the other. Own calls are sent one at a time: the next one waits for the response
    to the one before, as the standard demands.

    Calls that have arrived are processed even if the connection ends before their response: a station that restarts sends its
    ``StopTransaction``, closes the connection at once, and may never repeat it.
    """

    def __init__(
        self,
        version: Version,
        link: Link,
        respond: Respond,
        new_id: Callable[[], str],
        respond_to_invalid: RespondToInvalid | None = None,
        *,
        observer: Observer | None = None,
        after: Connection | None = None,
        tap: _Tap | None = None,
        supervisor: Supervisor,
    ) -> None:
        """Create a connection.

        ``new_id`` returns message ids, which must be unique for a station. Without ``respond_to_invalid``, calls that
        violate their schema are refused. ``after``: the peer's previous connection, whose calls are processed first.
        """
        self.version = version
        self.ended: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        """Done when the connection has ended."""
        self.close_reason: str | None = None
        """The reason why this side has closed the connection."""
        self._tap = tap
        self._supervisor = supervisor
        self._link = link
        self._respond = respond
        self._respond_to_invalid = respond_to_invalid
        self._new_id = new_id
        self._turn = asyncio.Lock()
        self._response: tuple[str, asyncio.Future[Any]] | None = None
        """Id and future response of the outgoing call that is under way."""
        self._observer = observer
        self._waiting: deque[_WaitingCall] = deque()
        self._waiting_bytes = 0
        self._has_room = asyncio.Event()
        self._has_room.set()
        self._takes_calls = True
        self._answering: asyncio.Task[None] | None = None
        self._earlier = None if after is None else after.backlog

    @property
    def backlog(self) -> asyncio.Task[None] | None:
        """The task that processes the calls received on this or an earlier connection; None if there is none."""
        return self._answering or self._earlier

    def receive(self, text: str | bytes) -> None:
        """Handle a message that has arrived."""
        data = self._note_arrival(text)
        try:
            frame = read_frame(data)
        except CallFailed as error:
            self._refuse_unreadable(data, error)
        else:
            self._handle(frame, data)

    async def receive_any_size(self, text: str | bytes) -> None:
        """Handle a message like ``receive``, but parse a large message in a thread. Await it before passing the next."""
        if len(text) <= LARGE_BYTES:
            self.receive(text)
            return
        data = self._note_arrival(text)
        try:
            frame = await in_thread(read_frame, data, parse_interruptibly)
        except CallFailed as error:
            self._refuse_unreadable(data, error)
        else:
            self._handle(frame, data)

    def _note_arrival(self, text: str | bytes) -> bytes:
        """Show a received message to the tap, and return the message's bytes."""
        data = text.encode(errors="replace") if isinstance(text, str) else text
        if self._tap is not None:
            self._tap.on_frame(data, False)
        return data

    def _handle(self, frame: object, data: bytes) -> None:
        match frame:
            case [2, str(message_id), str(action), payload] if 0 < len(message_id) <= ID_CHARS_MAX:
                self._take(_WaitingCall(message_id, action, payload, len(data)))
            case [3, str(message_id), payload]:
                self._complete_call(message_id, payload)
            case [4, str(message_id), str(code), description, *details]:
                self._complete_call(message_id, CallFailed(code, str(description), _object(details)))
            case [int(kind), *_] if kind not in (_CALL, _RESULT, _ERROR):
                if self.version is not Version.V1_6:  # where unknown types are ignored (1.6 J, 4.1.3)
                    self._refuse(_id_of(frame), CallFailed(ErrorCode.TYPE_NOT_SUPPORTED, f"message type {kind}"))
            case _:
                expected = "expected [2, id, action, payload], [3, id, payload] or [4, id, code, description, details]"
                self._refuse_unreadable(data, CallFailed(ErrorCode.FRAMEWORK_ERROR, expected), _id_of(frame))

    async def wait_for_room(self) -> None:
        """Wait while the queue of the peer's calls is full.

        A transport that awaits this before each read slows a flood down without losing messages.
        """
        await self._has_room.wait()

    async def call(
        self, action: str, payload: Json, timeout_s: float, message_id: str | None = None, *, is_lenient: bool = False
    ) -> Json:
        """Send a call and return the payload of the response.

        ``message_id``: by default a new id. ``is_lenient``: any JSON object is a valid response.

        ``timeout_s`` begins when the call is sent. Before that, the call waits for its turn for at most three times as
        long, and then raises ``NotSent``. Raises ``CallFailed`` if the response is an error or invalid, and
        ``TimeoutError`` or ``Disconnected`` if there is no response.
        """
        try:
            response = await self._call(action, payload, timeout_s, message_id, is_lenient)
        except (CallFailed, TimeoutError, Disconnected) as error:
            if self._tap is not None:
                self._tap.on_call_ended(action, payload, error)
            raise
        if self._tap is not None:
            self._tap.on_call_ended(action, payload, response)
        return response

    async def _call(
        self, action: str, payload: Json, timeout_s: float, message_id: str | None, is_lenient: bool
    ) -> Json:
        try:
            async with asyncio.timeout(_TURN_TIMEOUTS * timeout_s):
                await self._turn.acquire()
        except TimeoutError:
            raise NotSent("it was not sent, because earlier calls are still unanswered") from None
        try:
            if self.ended.done():
                raise Disconnected
            message_id = message_id or self._new_id()
            response: asyncio.Future[Any] = asyncio.get_running_loop().create_future()
            self._response = message_id, response
            self._send([_CALL, message_id, action, payload])
            if self._observer is not None:
                self._observer.on_sent(action, payload)
            async with asyncio.timeout(timeout_s):
                result = await response
        finally:
            self._response = None
            self._turn.release()
        if not (is_lenient and isinstance(result, dict)):
            try:
                check(self.version, action, result, is_response=True)
            except CallFailed as error:
                if self._observer is None or not self._observer.tolerates(action, result, error):
                    raise
        checked: Json = result
        return checked

    def end(self) -> None:
        """Mark the connection as ended.

        Outgoing calls fail, and the peer's queued calls are still processed, without a response.
        """
        self._end(keeps_calls=True)

    def close(self, code: int, reason: str, *, keeps_calls: bool = False) -> None:
        """Close the connection. The peer's queued calls are dropped, unless ``keeps_calls``."""
        self.close_reason = self.close_reason or reason
        self._link.close(code, reason)
        self._end(keeps_calls=keeps_calls)

    def _end(self, *, keeps_calls: bool) -> None:
        if not keeps_calls:  # a call that is being answered goes on
            self._takes_calls = False
            self._waiting.clear()
            self._has_room.set()
        if self.ended.done():
            return
        self.ended.set_result(None)
        if self._response is not None and not self._response[1].done():
            self._response[1].set_exception(Disconnected())

    def _take(self, call: _WaitingCall) -> None:
        if not self._takes_calls:
            return
        if len(self._waiting) >= _WAITING_MAX:
            self._refuse_message(
                call.message_id, CallFailed(ErrorCode.GENERIC_ERROR, "wait for the response to each call")
            )
            return
        self._waiting.append(call)
        self._count_waiting(call.size_bytes)
        if self._answering is None:
            self._answering = self._supervisor.restarting("station_answers", self._respond_to_all)

    def _count_waiting(self, more_bytes: int) -> None:
        self._waiting_bytes += more_bytes
        if len(self._waiting) < _WAITING_MAX and self._waiting_bytes < _WAITING_BYTES:
            self._has_room.set()
        else:
            self._has_room.clear()

    async def _respond_to_all(self) -> None:
        if self._earlier is not None:
            await asyncio.wait([self._earlier])
            self._earlier = None
        while self._waiting:
            message_id, action, payload, size_bytes = self._waiting.popleft()
            self._count_waiting(-size_bytes)
            try:
                response = await self._respond_to_one(action, payload, is_large=size_bytes > LARGE_BYTES)
            except CallFailed as error:
                self._refuse(message_id, error)
            except TryLater as reason:
                _log.warning("%s is not answered, the connection is closed: %s", action, reason)
                self.close(1013, "try again later")  # later calls must not overtake it
            except Exception as error:  # noqa: BLE001 - the station repeats the call
                self._supervisor.report("station_answers", error)
                _log.error("%s failed", action)
                self._refuse(message_id, CallFailed(ErrorCode.INTERNAL_ERROR, type(error).__name__))
            else:
                self._send([_RESULT, message_id, response])
            if self._waiting:
                await asyncio.sleep(0)  # most answers never wait: let the link send, and other connections be served
        self._answering = None

    async def _respond_to_one(self, action: str, payload: Any, *, is_large: bool) -> Json:
        """Check a call and answer it. The check can't be interrupted, so a large call's check is a step of its own."""
        if is_large:
            await let_others_run()
        try:
            check(self.version, action, payload)
        except CallFailed as error:
            if self._respond_to_invalid is None:
                raise
            return await self._respond_to_invalid(action, payload, error)
        if is_large:
            await let_others_run()
        return await self._respond(action, payload)

    def _complete_call(self, message_id: str, result: object) -> None:
        """Pass a response to the waiting call.

        Responses with another id are ignored, because the call has timed out.
        """
        if self._response is None or self._response[0] != message_id or self._response[1].done():
            return
        if isinstance(result, CallFailed):
            self._response[1].set_exception(result)
        else:
            self._response[1].set_result(result)

    def _refuse_unreadable(self, data: bytes, error: CallFailed, message_id: str = _UNKNOWN_ID) -> None:
        """Refuse an unreadable message, under its own id if the id is readable.

        An unreadable response gets no error reply, and fails its call instead.
        """
        kind, message_id = head_of(data) or (_CALL, message_id)
        if kind == _CALL:
            self._refuse_message(message_id, error)
            return
        self._complete_call(message_id, CallFailed(error.code, f"the response is unreadable: {error.description}"))
        if self._observer is not None:
            self._observer.on_refused(error)

    def _refuse_message(self, message_id: str, error: CallFailed) -> None:
        if self._observer is not None:
            self._observer.on_refused(error)
        self._refuse(message_id, error)

    def _refuse(self, message_id: str, error: CallFailed) -> None:
        code = error_code(error.code, self.version) if isinstance(error.code, ErrorCode) else error.code
        self._send([_ERROR, message_id, code, error.description[:255], error.details])

    def _send(self, frame: list[Any]) -> None:
        if not self.ended.done():
            text = orjson.dumps(frame).decode()
            if self._tap is not None:
                self._tap.on_frame(text, True)
            self._link.send(text)


def _id_of(frame: object) -> str:
    """Return the id of a malformed message, or a placeholder if no id can be found."""
    match frame:
        case [_, str(message_id), *_] if 0 < len(message_id) <= ID_CHARS_MAX:
            return message_id
    return _UNKNOWN_ID


def _object(details: list[Any]) -> Json | None:
    return details[0] if details and isinstance(details[0], dict) else None
