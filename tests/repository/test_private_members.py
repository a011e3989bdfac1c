"""Private members of libraries that the code uses, one test for each: a release that changes one fails here and is named."""

import asyncio
import gc
import socket
from asyncio import events
from importlib.metadata import version
from inspect import signature
from platform import python_version
from typing import Annotated

import aiohttp
import aiomqtt
import uvicorn
from amqtt.broker import Broker
from fastapi import Body, FastAPI, Request, Response
from fastapi.routing import APIRoute
from paho.mqtt import client as paho
from simpy import Environment, Event, Process
from simpy.events import NORMAL
from sqlalchemy import create_engine, text
from sqlalchemy.util import LRUCache
from starlette.middleware.errors import ServerErrorMiddleware
from starlette.middleware.gzip import GZipMiddleware
from starlette.routing import Route
from starlette.types import Receive, Scope, Send
from uvicorn.protocols.http.httptools_impl import HttpToolsProtocol
from uvicorn.protocols.websockets.websockets_sansio_impl import WebSocketsSansIOProtocol
from uvicorn.server import ServerState

from sim.engine.loop import VirtualLoop

UVICORN = f"uvicorn {version('uvicorn')}"
FASTAPI = f"FastAPI {version('fastapi')}"
STARLETTE = f"Starlette {version('starlette')}"
PAHO = f"paho-mqtt {version('paho-mqtt')}"
AIOMQTT = f"aiomqtt {version('aiomqtt')}"
AMQTT = f"amqtt {version('amqtt')}"
SIMPY = f"SimPy {version('simpy')}"
ASYNCIO = f"asyncio of Python {python_version()}"


class SinkTransport(asyncio.Transport):
    """Takes everything and sends nothing."""

    def write(self, data: bytes | bytearray | memoryview) -> None:
        pass

    def close(self) -> None:
        pass

    def is_closing(self) -> bool:
        return False


async def empty_response(_scope: Scope, _receive: Receive, send: Send) -> None:
    await send({"type": "http.response.start", "status": 204, "headers": []})
    await send({"type": "http.response.body"})


async def wait_for_nothing() -> None:
    await asyncio.get_running_loop().create_future()


def changed_methods(owner: type, methods: dict[str, list[str]]) -> list[str]:
    """Return the methods that are missing, or take other parameters than these after ``self``."""
    return [
        name
        for name, parameters in methods.items()
        if not hasattr(owner, name) or list(signature(getattr(owner, name)).parameters)[1:] != parameters
    ]


def unused(owner, names):
    """Return the names that no method of a class uses. Overriding or setting them would have no effect."""
    methods = (method for method in vars(owner).values() if hasattr(method, "__code__"))
    return set(names) - {name for method in methods for name in method.__code__.co_names}


def test_uvicorns_http_protocol_has_the_methods_that_are_overridden() -> None:
    methods = {
        "connection_made": ["transport"],
        "connection_lost": ["exc"],
        "data_received": ["data"],
        "send_400_response": ["msg"],
        "on_message_begin": [],
        "on_header": ["name", "value"],
        "on_headers_complete": [],
        "on_body": ["body"],
        "on_message_complete": [],
        "on_response_complete": [],
        "_should_upgrade": [],
        "_unset_keepalive_if_required": [],
    }
    changed = changed_methods(HttpToolsProtocol, methods)
    assert not changed, f"{UVICORN}: HttpToolsProtocol has changed in {changed}, which LimitedHttpProtocol overrides"


def test_uvicorns_websocket_protocol_has_the_methods_that_are_overridden() -> None:
    methods = {
        "handle_events": [],
        "handle_text": ["event"],
        "handle_bytes": ["event"],
        "handle_cont": ["event"],
        "handle_parser_exception": [],
        "run_asgi": [],
        "send": ["message"],
    }
    changed = changed_methods(WebSocketsSansIOProtocol, methods)
    assert not changed, f"{UVICORN}: WebSocketsSansIOProtocol has changed in {changed}, see LimitedWebSocket"


async def test_uvicorns_http_protocol_has_the_attributes_that_are_read() -> None:
    """The limits on connections depend on what is unread, queued and answered."""
    server_state = ServerState()
    protocol = HttpToolsProtocol(uvicorn.Config(empty_response, ws="none"), server_state=server_state, app_state={})
    missing = {"transport", "loop", "flow", "headers", "pipeline", "cycle"} - vars(protocol).keys()
    assert not missing, f"{UVICORN}: HttpToolsProtocol has no {missing}, which LimitedHttpProtocol reads"
    protocol.connection_made(SinkTransport())
    assert protocol.flow.read_paused is False, f"{UVICORN}: flow.read_paused no longer says whether reading is paused"
    protocol.data_received(b"GET / HTTP/1.1\r\nhost: a\r\n\r\n")
    cycle = protocol.cycle
    why = f"{UVICORN}: cycle.response_started and response_complete no longer say how far a response is"
    assert (cycle.response_started, cycle.response_complete) == (False, False), why
    await asyncio.gather(*server_state.tasks)
    assert (cycle.response_started, cycle.response_complete) == (True, True), why
    protocol.connection_lost(None)


def test_uvicorns_server_has_the_methods_that_are_overridden_and_the_attributes_that_are_set() -> None:
    changed = changed_methods(uvicorn.Server, {"startup": ["sockets"], "main_loop": [], "capture_signals": []})
    assert not changed, f"{UVICORN}: Server has changed in {changed}, which HttpServer overrides"
    server = uvicorn.Server(uvicorn.Config(empty_response))
    missing = {"started", "should_exit", "server_state"} - vars(server).keys()
    assert not missing, f"{UVICORN}: Server has no {missing}, which HttpServer sets or reads"
    assert "servers" in uvicorn.Server.shutdown.__code__.co_names, (
        f"{UVICORN}: Server.shutdown no longer closes what HttpServer.startup leaves in Server.servers"
    )


def test_fastapi_describes_and_validates_the_parameters_of_an_endpoint():
    async def endpoint(http: Request, number: int, body: Annotated[list[int], Body()], limit: int = 1):
        return http, number, body, limit

    takes = APIRoute("/{number}", endpoint, methods=["POST"]).dependant
    why = f"{FASTAPI}: APIRoute.dependant has changed, by which DirectCalls calls endpoints"
    assert takes.request_param_name == "http", why
    assert not (takes.dependencies or takes.header_params or takes.cookie_params), why
    fields = [*takes.path_params, *takes.body_params, *takes.query_params]
    required = [(field.name, field.field_info.is_required()) for field in fields]
    assert required == [("number", True), ("body", True), ("limit", False)], why
    assert [fields[0].validate("7"), fields[1].validate([7])] == [(7, []), ([7], [])], why
    assert fields[0].validate("seven")[1], why


def test_fastapi_builds_its_middleware_late_and_from_a_list():
    app = FastAPI()
    why = f"{FASTAPI}: the middleware is built differently, which the node's application reorders"
    assert app.middleware_stack is None, why
    app.add_middleware(GZipMiddleware, minimum_size=1)
    assert [tuple(entry) for entry in app.user_middleware] == [(GZipMiddleware, (), {"minimum_size": 1})], why
    outermost = app.build_middleware_stack()
    assert isinstance(outermost, ServerErrorMiddleware), why
    assert callable(outermost.app), why


def test_starlettes_response_has_only_the_attributes_that_are_set_without_its_constructor():
    expected = {"status_code": 200, "background": None, "body": b"a", "raw_headers": [(b"content-length", b"1")]}
    assert vars(Response(b"a")) == expected, f"{STARLETTE}: Response has other attributes than the API's answers set"


async def test_a_router_passes_a_request_to_the_handle_of_its_route():
    """Permissions are checked there."""
    handled = []

    async def handle(scope, _receive, _send):
        handled.append(scope["path"])

    router = FastAPI().router
    for route in (Route("/plain", wait_for_nothing), APIRoute("/api", wait_for_nothing)):
        route.handle = handle
        router.routes.append(route)
        await router({"type": "http", "method": "GET", "path": route.path, "headers": []}, None, None)
    assert handled == ["/plain", "/api"], f"{FASTAPI}, {STARLETTE}: a route's handle can't be replaced"


def test_pahos_client_has_the_members_that_are_overridden_and_used():
    methods = {
        "_sock_recv": ["bufsize"],
        "_handle_connack": [],
        "_create_socket": [],
        "_send_pingreq": [],
        "_sock_close": [],
    }
    attributes = {"_sock", "_ssl", "_ssl_context", "_websocket_path", "_last_bytes_received"}
    missing = attributes - vars(paho.Client(paho.CallbackAPIVersion.VERSION2)).keys()
    changed = {*changed_methods(paho.Client, methods), *unused(paho.Client, [*methods, *attributes]), *missing}
    assert not changed, f"{PAHO}: Client has changed in {changed}, see BoundedPaho and BrokerConnection"


def test_pahos_client_keeps_packets_where_they_are_bounded():
    client = paho.Client(paho.CallbackAPIVersion.VERSION2)
    client.on_socket_register_write = lambda *_: None  # as under aiomqtt, it then writes only when it is told to
    ours, brokers = socket.socketpair()
    with ours, brokers:
        ours.setblocking(False)
        client._sock = ours
        brokers.sendall(b"\x34\x06\x00\x01t")  # the first part of a PUBLISH with QoS 2
        client.loop_read()
        assert client._in_packet["packet"] == bytearray(b"\x00\x01t"), f"{PAHO}: _in_packet isn't what has arrived"
        brokers.sendall(b"\x00\x01x")
        client.loop_read()
        assert len(client._in_messages) == 1, f"{PAHO}: _in_messages doesn't have the messages with QoS 2"
        assert len(client._out_packet) == 1, f"{PAHO}: _out_packet doesn't have the unsent acknowledgement"


def test_pahos_websocket_has_the_methods_that_are_overridden_and_keeps_a_frame_while_it_is_read(monkeypatch):
    wrapper = paho._WebsocketWrapper
    methods = {"_create_frame": ["opcode", "data", "do_masking"], "_recv_impl": ["length"], "_send_impl": ["data"]}
    constructor = {"__init__": ["socket", "host", "port", "is_ssl", "path", "extra_headers"]}
    changed = {*changed_methods(wrapper, methods | constructor), *unused(wrapper, methods)}
    assert not changed, f"{PAHO}: _WebsocketWrapper has changed in {changed}, which BoundedPaho's WebSocket overrides"
    monkeypatch.setattr(wrapper, "_do_handshake", lambda *_: None)
    ours, brokers = socket.socketpair()
    with ours, brokers:
        websocket = wrapper(ours, "localhost", 80, False, "/", None)
        brokers.sendall(b"\x82\x03abc")
        assert websocket.recv(2) == b"ab"
        kept = websocket._readbuffer, websocket._payload_head
        assert kept == (b"\x82\x03ab", 2), f"{PAHO}: _readbuffer and _payload_head aren't what was read of a frame"


async def test_aiomqtts_client_has_pahos_and_a_future_for_each_end_of_a_connection():
    client = aiomqtt.Client("localhost")
    why = f"{AIOMQTT}: Client has changed in what BrokerConnection uses"
    assert type(client._client) is paho.Client, why
    assert client._client.on_socket_close == client._on_socket_close, why
    assert not changed_methods(aiomqtt.Client, {"_on_socket_close": ["client", "userdata", "sock"]}), why
    connected = client._connected
    disconnected = client._disconnected
    client._client.on_connect(client._client, None, None, 0, None)
    assert (connected.done(), disconnected.done()) == (True, False), why
    client._client.on_disconnect(client._client, None, None, 0, None)
    assert disconnected.done(), why


def test_amqtts_broker_has_the_methods_that_are_overridden_and_called():
    methods = {
        "_initialize_client_session": ["reader", "writer", "remote_address", "remote_port", "listener_name"],
        "_publish_retained_messages_for_subscription": ["subscription", "session"],
        "_del_all_subscriptions": ["session"],
    }
    changed = {*changed_methods(Broker, methods), *unused(Broker, [*methods, "parent", "clean_session"])}
    assert not changed, f"{AMQTT}: Broker has changed in {changed}, which the embedded broker corrects"


async def test_aiohttps_session_can_be_told_to_send_a_request_once() -> None:
    async with aiohttp.ClientSession() as session:
        assert getattr(session, "_retry_connection", None) is True, (
            f"aiohttp {version('aiohttp')}: ClientSession._retry_connection is gone, which keeps a DELETE from being sent twice"
        )


def test_simpys_queue_and_clock_can_be_used_directly() -> None:
    environment = Environment()
    event = environment.timeout(3)
    (entry,) = environment._queue
    why = f"{SIMPY}: Environment._queue is no heap of (time, priority, number, event), to which VirtualLoop adds timers"
    assert (entry[0], entry[1], entry[3]) == (3, NORMAL, event), why
    assert next(environment._eid) == entry[2] + 1, f"{SIMPY}: Environment._eid no longer numbers the events"
    environment._now = 2
    assert environment.now == 2, f"{SIMPY}: Environment._now is not the time, which VirtualLoop sets"
    environment.step()
    assert environment._now == 3, f"{SIMPY}: Environment.step does not set Environment._now"


def test_a_simpy_event_can_be_given_its_outcome_directly():
    event = Event(Environment())
    event._ok = True
    event._value = 7
    assert (event.triggered, event.ok, event.value) == (True, True, 7), f"{SIMPY}: Event._ok and _value have changed"


def test_a_simpy_process_takes_each_step_in_a_method_that_can_be_overridden():
    times = []

    class Watched(Process):
        def _resume(self, event):
            times.append(self.env.now)
            super()._resume(event)

    environment = Environment()
    environment.run(Watched(environment, (environment.timeout(delay) for delay in (1, 2))))
    assert times == [0, 1, 3], f"{SIMPY}: Process._resume has changed, which OwnProcess overrides"


def test_a_simpy_process_keeps_its_generator():
    generator = (None for _ in ())
    why = f"{SIMPY}: Process._generator is gone, by which OwnProcess names the line of a user's mistake"
    assert Process(Environment(), generator)._generator is generator, why


async def test_an_awaited_future_is_marked_as_blocking_until_its_task_takes_it():
    future = asyncio.get_running_loop().create_future()
    assert next(future.__await__()) is future
    why = f"{ASYNCIO}: Future._asyncio_future_blocking has changed, which the engine resets as a task does"
    assert future._asyncio_future_blocking is True, why
    future._asyncio_future_blocking = False
    assert not future._asyncio_future_blocking, why


def test_sqlalchemys_cache_is_bounded_and_takes_compiled_statements():
    cache = LRUCache(2)
    with create_engine("sqlite://", execution_options={"compiled_cache": cache}).connect() as connection:
        for number in range(9):
            connection.execute(text(f"select {number}"))
        connection.invalidate()
    why = f"SQLAlchemy {version('sqlalchemy')}: util.LRUCache has changed, in which all files share their statements"
    assert 0 < len(cache) <= 3, why


async def test_an_asyncio_task_knows_whether_its_error_was_read():
    async def fail():
        raise KeyError

    task = asyncio.create_task(fail())
    await asyncio.wait([task])
    why = f"{ASYNCIO}: Task._log_traceback no longer marks an unread error, by which a user's tasks are blamed"
    assert task._log_traceback, why
    task.exception()
    assert not task._log_traceback, why


def test_asyncios_handles_have_the_attributes_that_are_set() -> None:
    """``VirtualLoop`` sets them without the constructors of ``asyncio``, which would take longer."""
    loop = VirtualLoop(Environment())
    for handle in (loop.call_soon(print), loop.call_later(0, print), loop.call_later(1, print)):
        names = {name for owner in type(handle).__mro__ for name in getattr(owner, "__slots__", ())} - {"__weakref__"}
        unset = {name for name in names if not hasattr(handle, name)}
        assert names, f"{ASYNCIO}: handles have no slots"
        assert not unset, f"{ASYNCIO}: handles have new attributes, which {type(handle).__name__} does not set: {unset}"


def test_asyncios_running_loop_can_be_set() -> None:
    loop = asyncio.new_event_loop()
    events._set_running_loop(loop)
    try:
        assert asyncio.get_running_loop() is loop, f"{ASYNCIO}: _set_running_loop does not set the running loop"
        assert events._get_running_loop() is loop, f"{ASYNCIO}: _get_running_loop does not return the running loop"
    finally:
        events._set_running_loop(None)
        loop.close()


async def test_an_asyncio_task_can_be_dropped_without_a_message() -> None:
    """The tasks of a killed node are never done; asyncio would log each."""
    loop = asyncio.get_running_loop()
    messages = list[str]()
    loop.set_exception_handler(lambda _, context: messages.append(context["message"]))
    for is_logged in (True, False):
        task = asyncio.Task(wait_for_nothing(), loop=loop)
        await asyncio.sleep(0)
        task._log_destroy_pending = is_logged  # type: ignore[attr-defined]
        del task
        gc.collect()
    why = f"{ASYNCIO}: Task._log_destroy_pending does not decide whether a pending task that is dropped is logged"
    assert messages == ["Task was destroyed but it is pending!"], why
