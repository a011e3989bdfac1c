"""A single aiomqtt connection to a broker, which can be ended at any moment."""

import asyncio
import logging
import math
import socket
import ssl
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from itertools import batched
from typing import Any, cast

import aiomqtt
from aiomqtt import MqttError
from paho.mqtt.client import MQTTMessage
from paho.mqtt.reasoncodes import ReasonCode

from nodes.cluster.gossip.broker_address import BrokerAddress
from nodes.cluster.gossip.paho import BoundedPaho
from nodes.config import Limits
from nodes.ports import Message

_CLOSE_S = 1.0
"""Time for the last packets to leave when a connection is closed."""
_UNCONFIRMED_MAX = 96
"""Maximum number of messages of a call in flight together: three for each point in a batch of the publisher.

AWS IoT allows 100, and aiomqtt's time per message grows with the number of messages.
"""
FILTERS_PER_PACKET_MAX = 8
"""Maximum number of topic filters in a SUBSCRIBE or UNSUBSCRIBE. AWS IoT closes the connection for more."""
_TOPIC_BYTES_MAX = 65_535
_LOGIN_REFUSALS = {
    1: "unacceptable protocol version",
    2: "client id rejected",
    3: "server unavailable",
    4: "bad user name or password",
    5: "not authorized",
}
"""Return codes of CONNACK (MQTT 3.1.1, 3.2.2.3)."""

_log = logging.getLogger(__name__)
_library_log = logging.getLogger(f"{__name__}.aiomqtt")
_library_log.setLevel(logging.CRITICAL)  # it warns of every batch ("pending publish calls"); the bus logs failures


class LoginRefused(MqttError):
    """Raised if the broker has refused the connection. The text is the broker's reason."""


class BrokerConnection:
    """An ``aiomqtt.Client`` for a single connection: ``open``, then ``subscribe`` and ``publish``, and always
    ``close``.

    ``subscribe`` and ``publish`` wait as long as bytes arrive, because the response may be queued behind all retained
    messages. Both raise ``MqttError`` after a silence of ``broker_timeout_s``; ``open`` has no time limit.

    All calls raise ``MqttError`` as soon as the connection ends. With aiomqtt alone, calls outlast the connection, and
    aiomqtt's thread goes on connecting after a cancellation (https://github.com/empicano/aiomqtt/issues/377). So the
    TCP connection is made here, and shut down to end both the calls and the thread.
    """

    def __init__(self, on_message: Callable[[Message], None], limits: Limits, **options: Any) -> None:
        """Create the client, passing ``options`` to ``aiomqtt.Client``.

        The end of a payload above ``gossip_bytes_max`` may be missing.
        """
        self.on_message = on_message
        self.qos = 1
        """The quality of service of subscriptions and of published messages. With 0, the broker acknowledges no message."""
        self.ended: asyncio.Future[str] = asyncio.get_running_loop().create_future()
        """A future that completes with the reason when the connection has ended."""
        self._loop = asyncio.get_running_loop()
        self._silence_s = limits.broker_timeout_s
        self._socket: socket.socket | None = None
        self._opening: asyncio.Task[object] | None = None
        self._client = aiomqtt.Client(timeout=math.inf, max_inflight_messages=0, logger=_library_log, **options)
        self._client._disconnected.add_done_callback(self._on_disconnected)
        self._client._client.__class__ = BoundedPaho  # aiomqtt has no argument for it
        self._paho = cast("BoundedPaho", self._client._client)
        # A PUBLISH has the topic's length, the topic, the packet's id and the payload. One more byte shows excess.
        self._paho.packet_bytes_max = 2 + _TOPIC_BYTES_MAX + 2 + limits.gossip_bytes_max + 1
        self._paho.connect_timeout = limits.broker_timeout_s
        self._paho.on_message = self._on_message
        self._paho.on_socket_close = self._on_socket_close
        self._paho.on_socket_register_write = self._on_socket_register_write

    @classmethod
    def to(
        cls, address: BrokerAddress, on_message: Callable[[Message], None], limits: Limits, **options: Any
    ) -> BrokerConnection:
        """Return a connection with the login and transport of an address, not opened yet. Raises ``OSError``."""
        return cls(
            on_message,
            limits,
            hostname=address.host,
            port=address.port,
            username=address.username,
            password=address.password,
            clean_session=True,
            transport="tcp" if address.websocket_path is None else "websockets",
            websocket_path=address.websocket_path,
            tls_context=address.tls_context(),
            **options,
        )

    async def open(self, host: str, port: int) -> None:
        """Connect and log in. Also raises ``LoginRefused`` and ``OSError``."""
        transport, _ = await self._loop.create_connection(asyncio.Protocol, host, port)  # sets TCP_NODELAY
        try:
            self._socket = self._paho.tcp_socket = transport.get_extra_info("socket").dup()
        finally:
            transport.abort()
        # unsupervised: this function awaits the result
        self._opening = self._loop.create_task(self._client.__aenter__())
        try:
            await asyncio.shield(self._opening)
        except MqttError as error:
            if code := self._paho.login_code:
                raise LoginRefused(_LOGIN_REFUSALS.get(code, f"return code {code}")) from None
            if isinstance(error.__context__, ssl.SSLError):
                raise error.__context__ from None
            raise

    async def subscribe(self, topics: Sequence[str]) -> list[str]:
        """Subscribe to topic filters. Returns the filters refused by the broker."""
        calls = (self._client.subscribe([(topic, self.qos) for topic in packet]) for packet in _packets_of(topics))
        responses = cast("list[list[ReasonCode]]", await self._unless_ended(asyncio.gather(*calls)))
        codes = (code for response in responses for code in response)
        return [topic for topic, code in zip(topics, codes, strict=False) if code.is_failure]

    async def unsubscribe(self, topics: Sequence[str]) -> None:
        """End subscriptions."""
        await self._unless_ended(asyncio.gather(*map(self._client.unsubscribe, _packets_of(topics))))

    async def publish(self, messages: Sequence[Message]) -> None:
        """Publish messages in order, without waiting in between, and wait until the broker has acknowledged all."""
        for batch in batched(messages, _UNCONFIRMED_MAX):
            calls = (
                self._client.publish(message.topic, message.payload, self.qos, message.retain) for message in batch
            )
            await self._unless_ended(asyncio.gather(*calls))

    def ping(self) -> None:
        """Make the broker respond. paho ends the connection if nothing arrives for one to two keep-alives."""
        self._paho._send_pingreq()

    def abort(self, reason: str = "the connection has ended") -> None:
        """End the connection at once. The broker publishes the will."""
        self._end(reason)
        if self._socket is not None:
            with suppress(OSError):
                self._socket.shutdown(socket.SHUT_RDWR)

    async def close(self) -> None:
        """Disconnect cleanly if the connection still exists, so that the broker doesn't publish the will.

        paho closes the socket right after DISCONNECT. The kernel would answer messages still arriving with a reset,
        which the broker may see first. So the connection is read until the broker closes its end.
        """
        self._paho.on_message = None
        if self._socket is None or self._opening is None:
            return
        try:
            if not self.ended.done() and not self._paho.disconnect():
                with suppress(OSError):  # also TimeoutError
                    async with asyncio.timeout(_CLOSE_S):
                        await asyncio.wait([self.ended])
                        while await self._loop.sock_recv(self._socket, 65_536):  # noqa: ASYNC110 - it discards data, and is no polling
                            await asyncio.sleep(0)  # sock_recv doesn't yield while data is there
        finally:
            self.abort()
            self._opening.add_done_callback(self._release)
            await asyncio.wait([self._opening])

    def _release(self, opening: asyncio.Task[object]) -> None:
        """Close the sockets after aiomqtt's thread has ended."""
        assert self._socket is not None
        _retrieve(opening)
        self._paho._sock_close()
        self._socket.close()

    async def _unless_ended[T](self, call: asyncio.Future[T]) -> T:
        """Return a call's result. Raises ``MqttError`` if the connection ends first, or the broker falls silent."""
        call.add_done_callback(_retrieve)
        try:
            either: list[asyncio.Future[Any]] = [call, self.ended]
            left_s = self._silence_s
            while True:
                done, _ = await asyncio.wait(either, timeout=left_s, return_when=asyncio.FIRST_COMPLETED)
                if done:
                    break
                # Any bytes from the broker restart the time limit.
                left_s = self._paho.heard_s + self._silence_s - time.monotonic()
                if left_s <= 0:
                    raise MqttError("the broker does not respond")
            if not call.done():
                raise MqttError(self.ended.result())
            return call.result()
        finally:
            call.cancel()

    def _end(self, reason: str) -> None:
        """Record the end of the connection, which fails all waiting calls. The first reason stays."""
        if self.ended.done():
            return
        self.ended.set_result(reason)
        if not (connected := self._client._connected).done():  # aiomqtt would go on waiting for CONNACK
            connected.set_exception(MqttError(reason))
            _retrieve(connected)

    def _on_message(self, _client: object, _userdata: object, message: MQTTMessage) -> None:
        """Deliver without aiomqtt's queue: a flood then waits at the broker, and nothing is dropped here."""
        if not self.ended.done():
            self.on_message(Message(message.topic, bytes(message.payload), retain=bool(message.retain)))

    def _on_disconnected(self, disconnected: asyncio.Future[None]) -> None:
        """Abort the connection after an exception in reading, because aiomqtt leaves the socket open."""
        error = disconnected.exception()
        if error is None or self.ended.done():
            return
        if not isinstance(error, MqttError | OSError):
            _log.error("a packet from the broker could not be processed", exc_info=error)
        self.abort(str(error))

    def _on_socket_close(self, client: Any, userdata: object, sock: Any) -> None:
        self._client._on_socket_close(client, userdata, sock)
        self._end("the connection has ended")

    def _on_socket_register_write(self, _client: object, _userdata: object, sock: Any) -> None:
        """Watch the socket for writing, as aiomqtt does, but skip a closed socket, whose descriptor may be reused."""

        def add_writer() -> None:
            if (present := self._paho.socket()) is not None and present is sock:
                self._loop.add_writer(present.fileno(), self._paho.loop_write)

        self._loop.call_soon_threadsafe(add_writer)


def _packets_of(topics: Sequence[str]) -> list[list[str]]:
    """Divide topic filters among packets."""
    return [list(packet) for packet in batched(topics, FILTERS_PER_PACKET_MAX)]


def _retrieve(future: asyncio.Future[Any]) -> None:
    """Keep asyncio from logging the exception of a future that is no longer awaited."""
    if not future.cancelled():
        future.exception()
