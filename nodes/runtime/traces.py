"""Traces of requests across nodes, with OpenTelemetry (the extra ``otel``), sent by OTLP over HTTP to a collector.

The collector and further options are set by OpenTelemetry's own environment variables (``OTEL_EXPORTER_OTLP_ENDPOINT``,
``OTEL_TRACES_SAMPLER``, …). Without traces none of this is in the request path.
"""

from typing import Any, override

from opentelemetry.exporter.otlp.proto.http.trace_exporter import OTLPSpanExporter
from opentelemetry.sdk.resources import Resource
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor
from opentelemetry.trace import Span, SpanKind, Status, StatusCode
from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator
from requests import Session
from requests.adapters import HTTPAdapter
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from nodes.ports import Peers
from nodes.requests.actions import Ping
from nodes.requests.request import Request
from nodes.responses.response import Response
from nodes.util.logs import logged_path, request_context
from nodes.util.tls import client_context
from nodes.util.version import VERSION

_UNWATCHED = ("/healthz", "/readyz", "/metrics", "/v1/ping")
"""Routes without traces, because monitoring calls these routes every few seconds."""
_W3C = TraceContextTextMapPropagator()


class _TlsAdapter(HTTPAdapter):
    """Verifies the collector as all other servers are verified. The exporter adds its own authorities to the context."""

    @override
    def init_poolmanager(self, *arguments: Any, **options: Any) -> None:
        super().init_poolmanager(*arguments, ssl_context=client_context(), **options)


class Traces:
    """Creates and exports the spans of a node. ``close`` sends the remaining spans."""

    def __init__(self, node_id: str) -> None:
        resource = Resource.create(
            {"service.name": "recarga", "service.instance.id": node_id, "service.version": VERSION}
        )
        self._provider = TracerProvider(resource=resource, shutdown_on_exit=False)
        session = Session()
        session.mount("https://", _TlsAdapter())
        self._provider.add_span_processor(BatchSpanProcessor(OTLPSpanExporter(session=session)))
        self._tracer = self._provider.get_tracer("recarga", VERSION)

    def app(self, app: ASGIApp) -> ASGIApp:
        """Return the ASGI application with a span for each request, in the caller's trace."""

        async def traced(scope: Scope, receive: Receive, send: Send) -> None:
            if scope["type"] != "http" or scope["path"] in _UNWATCHED:
                await app(scope, receive, send)
                return
            headers = {name.decode("latin-1"): value.decode("latin-1") for name, value in scope["headers"]}
            with self._tracer.start_as_current_span(
                scope["method"], context=_W3C.extract(headers), kind=SpanKind.SERVER
            ) as span:
                span.set_attributes({"http.request.method": scope["method"], "url.path": logged_path(scope["path"])})
                await app(scope, receive, _noting(send, span))
                _name_span(span, scope)

        return traced

    def peers(self, peers: Peers) -> Peers:
        """Return the ``Peers`` port with a span for each request to a peer."""
        return _TracedPeers(peers, self)

    async def ask(self, peers: Peers, node_id: str, url: str, request: Request, timeout_ms: int) -> Response:
        """Send a request to another node within a span."""
        attributes = {"recarga.peer": node_id, "recarga.point_id": request.point_id}
        with self._tracer.start_as_current_span(
            f"ask {type(request.action).__name__}", kind=SpanKind.CLIENT, attributes=attributes
        ) as span:
            response = await peers.ask(node_id, url, request, timeout_ms)
            span.set_attribute("http.response.status_code", response.status)
            return response

    @staticmethod
    def carry(headers: dict[str, str]) -> None:
        """Add the W3C ``traceparent`` header to a request to another node."""
        _W3C.inject(headers)

    def close(self) -> None:
        """Send the remaining spans, if the collector is available. Blocks for some seconds at most."""
        self._provider.shutdown()


class _TracedPeers:
    """The ``Peers`` port with a span for each request to another node.

    Pings monitor nodes and belong to no request, and so get no spans.
    """

    def __init__(self, peers: Peers, traces: Traces) -> None:
        self._peers = peers
        self._traces = traces

    async def ask(self, node_id: str, url: str, request: Request, timeout_ms: int) -> Response:
        if isinstance(request.action, Ping):
            return await self._peers.ask(node_id, url, request, timeout_ms)
        return await self._traces.ask(self._peers, node_id, url, request, timeout_ms)

    async def close(self) -> None:
        await self._peers.close()


def _noting(send: Send, span: Span) -> Send:
    async def noting(message: Message) -> None:
        if message["type"] == "http.response.start":
            span.set_attribute("http.response.status_code", message["status"])
            if message["status"] >= 500:
                span.set_status(Status(StatusCode.ERROR))
        await send(message)

    return noting


def _name_span(span: Span, scope: Scope) -> None:
    """Name a span by the route, which is known only after routing, and add the trip's id as in the logs."""
    route = getattr(scope.get("route"), "path", None)
    if route is not None:
        span.update_name(f"{scope['method']} {route}")
        span.set_attribute("http.route", route)
    if (found := request_context.get()) is not None and found.trip_id is not None:
        span.set_attribute("recarga.trip_id", found.trip_id)
