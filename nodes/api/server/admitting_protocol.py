"""The HTTP protocol of a node, which passes a request to uvicorn only when the node admits the request."""

import logging
from typing import Any, NamedTuple, override

from nodes.actors.admission import Admission, Source
from nodes.api.server.cross_origin import cors_headers
from nodes.api.server.http_protocol import LimitedHttpProtocol
from nodes.api.server.refusals import Refusals
from nodes.api.server.route_table import OTHER, RouteTable
from nodes.api.server.waiting_request import WAIT_KEY, enqueue, lacks_body, refusal_of
from nodes.errors import Draining, RequestError
from nodes.util.deadline_queue import left_ms
from nodes.util.hooks import ExtensionPoint

_log = logging.getLogger(__name__)


class Reception(NamedTuple):
    """The parts of a node that its HTTP server needs for a request that hasn't begun."""

    admission: Admission
    routes: RouteTable
    refusals: Refusals


class AdmittingHttpProtocol(LimitedHttpProtocol):
    """Holds a connection's bytes back while its next request waits for admission. Implements ``Waiter``.

    A pipelined request, and the rest of a head that came in pieces, wait without a deadline, because uvicorn has
    begun to parse them.
    """

    reception: ExtensionPoint[Reception | None] = ExtensionPoint(None)
    """The reception of the server's node. Requests begin at once while the server has no node."""

    __slots__ = ("_arrived_s", "_awaits_body", "_operation", "_timeout_ms", "_unparsed")

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self._unparsed: bytes | None = None
        """The bytes that have arrived since the connection began to wait; None while the connection doesn't wait."""
        self._arrived_s = 0.0
        self._operation = OTHER.operation
        """The operation of the waiting request, as far as it is known."""
        self._timeout_ms: int | None = None
        """The timeout of the waiting request, if the request has a deadline."""
        self._awaits_body = False
        """Whether the waiting request is enqueued only with its next bytes, or at the next check of timeouts."""

    @override
    def data_received(self, data: bytes) -> None:  # type: ignore[override] # a transport passes only bytes
        """Parse bytes that belong to an admitted request, and hold other bytes back."""
        if self._unparsed is not None:
            self._unparsed += data
            if len(self._unparsed) > self.limits.head_bytes_max:
                self.flow.pause_reading()
            if self._awaits_body:
                self._enqueue(self._unparsed)
            return
        reception = self.reception.current
        cycle: Any = self.cycle  # uvicorn has none before the first request
        is_serving = cycle is not None and not cycle.response_complete
        if is_serving or self.is_spare or reception is None or reception.admission.try_begin():
            LimitedHttpProtocol.data_received(self, data)
        elif self._in_head or self._in_body:
            self._wait_without_deadline(reception.admission, data)
        else:
            self._unset_keepalive_if_required()
            self._begin_wait(data)
            self._awaits_body = lacks_body(data)
            if not self._awaits_body:
                self._enqueue(data)

    def _enqueue(self, data: bytes) -> None:
        reception = self.reception.current
        assert reception is not None
        self._awaits_body = False
        self._operation, self._timeout_ms = enqueue(self, data, reception.admission, reception.routes, self.limits)

    def _continue_pipeline(self) -> None:
        reception = self.reception.current
        if not self.pipeline or reception is None or reception.admission.try_begin():
            super()._continue_pipeline()
        else:
            self._wait_without_deadline(reception.admission, b"")

    def _wait_without_deadline(self, admission: Admission, data: bytes) -> None:
        self._begin_wait(data)
        admission.enqueue_without_deadline(self, Source.CLIENT)

    def check_timeouts(self, now_s: float) -> None:
        """Close the connection of a slow client, unless the client is waiting for the node."""
        if self._unparsed is None:
            LimitedHttpProtocol.check_timeouts(self, now_s)
        elif self._awaits_body:
            self._enqueue(self._unparsed)

    def is_gone(self) -> bool:
        """Whether the connection has ended."""
        return self.transport.is_closing()

    def begin(self, waited_s: float) -> None:
        """Let uvicorn parse and start the waiting request, and tell the application how much time is left."""
        data = self._end_wait()
        if self.pipeline:
            super()._continue_pipeline()
        try:
            LimitedHttpProtocol.data_received(self, data)
        except Exception:  # noqa: BLE001 - as in the event loop's own call, an error ends only this connection
            _log.exception("a request could not be read")
            self.transport.abort()
        scope: Any = self.scope  # uvicorn has none before the first request
        if self._timeout_ms is not None and scope is not None and not self.pipeline:
            scope[WAIT_KEY] = waited_s, left_ms(self._timeout_ms, waited_s)

    def refuse(self, error: RequestError) -> None:
        """Send a prepared response, which needs neither a task nor any of uvicorn's objects."""
        request = self._unparsed or b""
        headers = self.server_state.default_headers + cors_headers(request, self.limits.allowed_origins)
        response, keeps_alive = refusal_of(request, error, headers)
        if keeps_alive:
            self._send_refusal(response)
            self._end_wait()
            self._awaited_s = None
            self.on_response_complete()
        else:
            self._close(response)
            self._unparsed = None

    @override
    def shutdown(self) -> None:
        """Refuse the waiting request of a stopping server. uvicorn would take the connection for idle, and close it."""
        if self._unparsed is None:
            super().shutdown()
        else:
            self.refuse(Draining("this node is stopping"))

    def _send_refusal(self, response: bytes) -> None:
        super()._send_refusal(response)
        if (reception := self.reception.current) is None:
            return
        status = int(response.split(b" ", 2)[1])
        if self._unparsed is None:
            reception.refusals.add(OTHER.operation, status, 0.0)
        else:
            reception.refusals.add(self._operation, status, self.loop.time() - self._arrived_s)

    def _begin_wait(self, data: bytes) -> None:
        self._unparsed = data
        self._arrived_s = self.loop.time()
        self._operation = OTHER.operation
        self._timeout_ms = None

    def _end_wait(self) -> bytes:
        data = self._unparsed or b""
        self._unparsed = None
        self.flow.resume_reading()
        return data
