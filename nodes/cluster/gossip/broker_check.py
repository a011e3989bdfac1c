"""Tests whether a broker can carry gossip, by the round trips of some messages.

The test has a separate connection, without a last will, because many brokers close the connection after an unacceptable
message. The test uses QoS 0, because an echoed message needs no acknowledgement.
"""

import asyncio
import secrets
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass

from aiomqtt import MqttError

from nodes.cluster.gossip.broker_address import BrokerAddress
from nodes.cluster.gossip.broker_connection import BrokerConnection
from nodes.cluster.gossip.messages import encode_event
from nodes.config import Limits
from nodes.domain.cluster import Refused
from nodes.ports import BrokerRefusal, Message

_ECHO_S = 1.0
"""Time for a message to come back from a responsive broker."""
_RETAINED_S = 0.1
"""Time for a retained message to follow the acknowledgement of the subscription."""
_POINT_BYTES = 2_000
"""Size of the state of a point with many reservations."""
_ARRIVED_MAX = 100
"""Maximum number of unread messages.

Only one test message is under way at a time, but others can write to the topic.
"""


class NotDelivered(Exception):
    """Raised if a broker has not delivered a test message. The text describes the broker's behaviour."""


class CheckClient:
    """A connection to a broker that sends test messages and waits for the echo."""

    def __init__(self, address: BrokerAddress, client_id: str, limits: Limits) -> None:
        self._arrived: asyncio.Queue[Message] = asyncio.Queue(_ARRIVED_MAX)
        self.connection = BrokerConnection.to(address, self._on_message, limits, identifier=client_id)
        self.connection.qos = 0
        self._last_filter = ""

    async def subscribe(self, topic_filter: str) -> None:
        """Subscribe to a topic filter. Raises ``NotDelivered``, or ``MqttError`` if the broker is silent."""
        self._last_filter = topic_filter
        async with self._reporting_hang_up():
            if await self.connection.subscribe([topic_filter]):
                raise NotDelivered(f"it has refused the subscription to {topic_filter}")

    async def send(self, topic: str, size_bytes: int = 0, *, retain: bool = False) -> bytes:
        """Publish a message of at least ``size_bytes``, and return the unique payload. Raises like ``subscribe``."""
        _, _, node_id, _ = topic.split("/")
        event = encode_event(  # a CloudEvent like all gossip, for programs that read every topic
            type_="node.check",
            node=node_id,
            subject=node_id,
            epoch=0,
            ver=0,
            pointseq=0,
            now_ms=time.time_ns() // 1_000_000,
            data={"nonce": secrets.token_hex(8)},
        )
        payload = event.ljust(size_bytes)
        async with self._reporting_hang_up():
            await self.connection.publish([Message(topic, payload, retain)])
        return payload

    async def receive(self, payload: bytes) -> Message:
        """Wait for the message with the given payload, and return the message. Raises like ``subscribe``."""
        message = await self._wait_for(payload)
        if message is None:
            await self.subscribe(self._last_filter)  # shows whether the broker has hung up, or is only slow
            message = await self._wait_for(payload)
        if message is None:
            raise NotDelivered("it has dropped the message")
        return message

    async def read_retained(self, topic: str) -> bytes:
        """Return the payload of a topic's retained message; empty if there is none. Raises like ``subscribe``."""
        await self.subscribe(topic)
        with suppress(TimeoutError):
            async with asyncio.timeout(_RETAINED_S):
                return (await self._arrived.get()).payload
        return b""

    def _on_message(self, message: Message) -> None:
        """Queue an arriving message. If the queue is full, the oldest message is dropped."""
        if self._arrived.full():
            self._arrived.get_nowait()
        self._arrived.put_nowait(message)

    async def _wait_for(self, payload: bytes) -> Message | None:
        """Return the next message with this payload, skipping all others. None if it doesn't come within ``_ECHO_S``."""
        with suppress(TimeoutError):
            async with asyncio.timeout(_ECHO_S):
                while True:
                    message = await self._arrived.get()
                    if message.payload == payload:
                        return message
        return None

    @asynccontextmanager
    async def _reporting_hang_up(self) -> AsyncIterator[None]:
        """Turn an ``MqttError`` into ``NotDelivered`` if the broker has closed the connection, which is a refusal."""
        try:
            yield
        except MqttError as error:
            if self.connection.ended.done():
                raise NotDelivered("it has closed the connection") from error
            raise


@asynccontextmanager
async def connected(address: BrokerAddress, client_id: str, limits: Limits) -> AsyncIterator[CheckClient]:
    """Provide a logged-in test client. Raises ``MqttError``, such as ``LoginRefused``, or ``OSError``."""
    client = CheckClient(address, client_id, limits)
    try:
        async with asyncio.timeout(limits.broker_timeout_s):
            await client.connection.open(address.host, address.port)
        yield client
    finally:
        await client.connection.close()


@dataclass(frozen=True, slots=True)
class BrokerFit:
    """The result of a broker's test: which messages the broker refuses, and how the broker treats topics."""

    refusal: BrokerRefusal | None = None
    """The first kind of message that the broker has not delivered."""
    splits_dots: bool = False
    """Whether the broker takes a dot in a topic for a slash."""


async def check_fit(client: CheckClient, topics: tuple[str, str], limits: Limits) -> BrokerFit:
    """Send ever more demanding messages, until a message doesn't come back.

    ``topics`` are the result of ``check_topics``. Raises ``MqttError`` if the broker is silent.
    """
    plain_topic, dotted_topic = topics
    try:
        await client.subscribe(plain_topic)
        await client.receive(await client.send(plain_topic))
    except NotDelivered as error:
        return BrokerFit(BrokerRefusal(Refused.MESSAGES, f"{error} in a test of {plain_topic}"))

    try:
        await client.subscribe(dotted_topic)
        echo = await client.receive(await client.send(dotted_topic))
    except NotDelivered as error:
        return BrokerFit(BrokerRefusal(Refused.TOPICS, str(error)))
    splits_dots = echo.topic != dotted_topic

    for size_bytes in (_POINT_BYTES, limits.gossip_bytes_max):
        try:
            await client.receive(await client.send(plain_topic, size_bytes))
        except NotDelivered as error:
            return BrokerFit(BrokerRefusal(Refused.SIZE, f"{error} at {size_bytes:,} bytes"), splits_dots)
    return BrokerFit(None, splits_dots)
