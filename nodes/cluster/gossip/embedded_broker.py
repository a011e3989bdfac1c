"""The embedded MQTT broker (amqtt), for trying things out on one machine. Deployments use Mosquitto or another
broker.
"""

import asyncio
import logging
from contextlib import suppress
from io import BytesIO
from typing import Any

from amqtt.adapters import StreamReaderAdapter, StreamWriterAdapter
from amqtt.broker import Broker
from amqtt.errors import BrokerError, MQTTError
from amqtt.mqtt.packet import MQTTFixedHeader
from amqtt.session import Session

from nodes.config import Limits
from nodes.errors import ConfigError

_PACKET_BYTES_MAX = 2 * Limits().gossip_bytes_max
"""Largest packet, as for Mosquitto in the compose files.

MQTT allows 256 MB, of which amqtt would make several copies.
"""


class EmbeddedBroker:
    """An MQTT 3.1.1 broker in this process, without access control, and therefore on a loopback address only."""

    def __init__(self, host: str, port: int) -> None:
        logging.getLogger("amqtt").setLevel(logging.ERROR)
        logging.getLogger("transitions").setLevel(logging.ERROR)
        self._broker = _Broker(
            {
                "listeners": {"default": {"type": "tcp", "bind": f"{host}:{port}", "max_connections": 1_000}},
                "plugins": {"amqtt.plugins.authentication.AnonymousAuthPlugin": {"allow_anonymous": True}},
            }
        )
        self._where = f"{host}:{port}"

    async def start(self) -> None:
        """Listen. Raises ``ConfigError`` if the port is taken."""
        try:
            await self._broker.start()
        except (BrokerError, OSError) as error:
            raise ConfigError(f"broker: cannot listen on {self._where}: {error}") from error

    async def stop(self) -> None:
        """Close all connections and stop."""
        await self._broker.shutdown()


class _Broker(Broker):  # type: ignore[misc] # amqtt has no types
    """amqtt 0.12 with a size limit for packets, and with corrections to its sessions and its delivery of messages."""

    async def stream_connected(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, listener_name: str
    ) -> None:
        """Serve a client."""
        try:
            await self.external_connected(_PacketReader(reader), StreamWriterAdapter(writer), listener_name)
        finally:
            writer.close()

    async def _initialize_client_session(self, *arguments: Any) -> tuple[Any, Session]:
        """Set up a client's session, without resuming an earlier clean session as amqtt would.

        A clean session ends with the connection (MQTT 3.1.1, 3.1.2.4).
        """
        handler, session = await super()._initialize_client_session(*arguments)
        if session.parent and session.clean_session:
            await self._del_all_subscriptions(session)
            session.parent = 0
            session.clean_session = False
        return handler, session

    async def _client_message_loop(self, client_session: Session, handler: Any) -> None:
        """Serve a client's packets, and handle a DISCONNECT only after the messages that came before it.

        amqtt acknowledges a message when it queues the message, but drops the queue on DISCONNECT. A stopping node's
        last messages would be lost.
        """
        wait_disconnect = handler.wait_disconnect
        queue = client_session.delivered_message_queue

        async def wait_disconnect_and_delivery() -> object:
            """Wait for the client's DISCONNECT, and then until its queued messages are delivered."""
            packet = await wait_disconnect()
            while packet is not None and handler.session is not None and not queue.empty():  # noqa: ASYNC110 - the queue has no event for being empty
                await asyncio.sleep(0)
            return packet

        handler.wait_disconnect = wait_disconnect_and_delivery
        await super()._client_message_loop(client_session, handler)

    async def _publish_retained_messages_for_subscription(
        self, subscription: tuple[str, int], session: Session
    ) -> None:
        """Send retained messages only for the client's own subscriptions.

        When a client connects, amqtt calls this method with the subscriptions of all clients.
        """
        subscribers = self.subscriptions.get(subscription[0], ())
        if any(subscriber.client_id == session.client_id for subscriber, _ in subscribers):
            await super()._publish_retained_messages_for_subscription(subscription, session)


class _PacketReader:
    """amqtt's ``ReaderAdapter``, ending the stream at the first packet that is too long, or shorter than its fields."""

    def __init__(self, reader: asyncio.StreamReader) -> None:
        self._stream = StreamReaderAdapter(reader)
        self._header: MQTTFixedHeader | None = None
        """The header of the arriving packet, kept because amqtt cancels a slow read and begins another."""
        self._packet = BytesIO()
        self._left = 0
        """Unread bytes of the packet."""
        self._has_ended = False

    async def read(self, n: int) -> bytes:
        """Return the next bytes. Raises ``ConnectionResetError`` or ``IncompleteReadError`` at the end."""
        if n and not self._left and not self._has_ended:
            await self._read_packet()
        if self._has_ended or not 0 <= n <= self._left:
            self._has_ended = True
            raise ConnectionResetError
        self._left -= n
        return self._packet.read(n)

    async def _read_packet(self) -> None:
        """Buffer the next whole packet. A malformed or too long packet leaves the buffer empty, so ``read`` fails."""
        with suppress(MQTTError):  # a malformed length
            self._header = self._header or await MQTTFixedHeader.from_stream(self._stream)
        if self._header is not None and self._header.remaining_length <= _PACKET_BYTES_MAX:
            packet = self._header.to_bytes() + await self._stream.read(self._header.remaining_length)
            self._header = None
            self._packet = BytesIO(packet)
            self._left = len(packet)

    def feed_eof(self) -> None:
        """End the stream."""
        self._stream.feed_eof()
