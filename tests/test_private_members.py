"""Private members of libraries that the code uses, one test for each: a release that changes one fails here and is named."""

import asyncio
import gc
from asyncio import events
from importlib.metadata import version
from inspect import signature
from platform import python_version

import aiohttp
import uvicorn
from simpy import Environment
from simpy.events import NORMAL
from starlette.types import Receive, Scope, Send
from uvicorn.protocols.http.httptools_impl import HttpToolsProtocol
from uvicorn.protocols.websockets.websockets_sansio_impl import WebSocketsSansIOProtocol
from uvicorn.server import ServerState

from sim.engine.loop import VirtualLoop

UVICORN = f"uvicorn {version('uvicorn')}"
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
    }
    changed = changed_methods(HttpToolsProtocol, methods)
    assert not changed, f"{UVICORN}: HttpToolsProtocol has changed in {changed}, which BoundedHttp overrides"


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
    assert not missing, f"{UVICORN}: HttpToolsProtocol has no {missing}, which BoundedHttp reads"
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
    loop, messages = asyncio.get_running_loop(), list[str]()
    loop.set_exception_handler(lambda _, context: messages.append(context["message"]))
    for is_logged in (True, False):
        task = asyncio.Task(wait_for_nothing(), loop=loop)
        await asyncio.sleep(0)
        task._log_destroy_pending = is_logged  # type: ignore[attr-defined]
        del task
        gc.collect()
    why = f"{ASYNCIO}: Task._log_destroy_pending does not decide whether a pending task that is dropped is logged"
    assert messages == ["Task was destroyed but it is pending!"], why
