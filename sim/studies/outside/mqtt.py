"""``http.mqtt`` of adapters: publishes a request, and waits for the reply on another topic."""

import asyncio
import socket
import time
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from dataclasses import dataclass
from typing import Any

import aiomqtt

from nodes.cluster.gossip.broker_address import BrokerAddress
from nodes.errors import ConfigError
from nodes.util.tasks import end
from nodes.util.tls import client_context
from sim.errors import TargetError
from sim.studies.outside.http import KEPT_CHARS, Exchange, NoDecision, Response, json_text

METHOD = "PUBLISH"
Match = Callable[[Response], Any]


@dataclass(slots=True, eq=False)
class _Wait:
    topic: str
    match: Match | None
    reply: asyncio.Future[Response]


class Broker:
    """The connection to the MQTT broker, which all drivers share."""

    def __init__(self, client: aiomqtt.Client, url: str) -> None:
        self.client = client
        self.url = url
        self.waits: list[_Wait] = []
        self.unanswered: set[str] = set()
        """Reply topics on which the reply to an earlier request may still come."""

    def asker(self, exchanges: list[Exchange], timeout_s: float) -> Asker:
        """Return ``http.mqtt`` for one call."""
        return Asker(self, exchanges, timeout_s)

    async def listen(self) -> None:
        """Pass each message to the waiting request. When the connection is lost, requests get no reply."""
        with suppress(aiomqtt.MqttError):
            async for message in self.client.messages:
                response = Response(200, message.payload.decode(errors="replace"))
                for wait in self.waits:
                    if not message.retain and message.topic.matches(wait.topic) and not wait.reply.done():
                        _offer(wait, response)


def _offer(wait: _Wait, response: Response) -> None:
    try:
        if wait.match is None or wait.match(response):
            wait.reply.set_result(response)
    except Exception as error:  # noqa: BLE001 - the adapter's, which its call reports
        wait.reply.set_exception(error)


@dataclass(frozen=True, slots=True)
class Asker:
    """Sends and records the MQTT requests of one call."""

    broker: Broker
    exchanges: list[Exchange]
    timeout_s: float

    async def ask(self, topic: str, payload: Any, reply_topic: str, match: Match | None = None) -> Response:
        """Publish a request, and return the first reply that ``match`` accepts, with status 200.

        Raises ``NoDecision``.
        """
        broker = self.broker
        if match is None and any(wait.topic == reply_topic for wait in broker.waits):
            raise TargetError(f"several drivers wait on {reply_topic}; tell their replies apart with match=")
        text = payload.decode() if isinstance(payload, bytes) else payload
        body = text if isinstance(text, str) else json_text(text)
        headers = {"Reply-To": reply_topic}
        exchange = Exchange(method=METHOD, target=broker.url, path=f"/{topic}", body=body, sent_headers=headers)
        self.exchanges.append(exchange)
        if match is None and reply_topic in broker.unanswered:
            exchange.text = "not sent: the reply might be taken for that to an earlier request"
            raise NoDecision(exchange)
        wait = _Wait(reply_topic, match, asyncio.get_running_loop().create_future())
        broker.waits.append(wait)
        try:
            async with asyncio.timeout(self.timeout_s):
                await broker.client.subscribe(reply_topic)
                await broker.client.publish(topic, body)
                response = await wait.reply
        except (TimeoutError, aiomqtt.MqttError) as error:
            broker.unanswered.add(reply_topic)
            exchange.text = f"no reply on {reply_topic}: {str(error) or 'not in time (race.timeout_ms)'}"
            exchange.is_own_fault = isinstance(error, aiomqtt.MqttError)
            raise NoDecision(exchange) from None
        finally:
            broker.waits.remove(wait)
            exchange.done_s = time.perf_counter()
        exchange.status = response.status
        exchange.text = response.text[:KEPT_CHARS]
        return response


@asynccontextmanager
async def connected(url: str) -> AsyncIterator[Broker]:
    """Connect to a broker. Raises ``TargetError``."""
    async with AsyncExitStack() as stack:
        try:
            address = BrokerAddress.parse(url)
            client = aiomqtt.Client(
                address.host,
                address.port,
                username=address.username,
                password=address.password,
                tls_context=client_context() if address.is_tls else None,
                transport="tcp" if address.websocket_path is None else "websockets",
                websocket_path=address.websocket_path,
                socket_options=[(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)] if address.websocket_path is None else [],
            )
            client.pending_calls_threshold = 1_000  # it would warn of a crowd
            await stack.enter_async_context(client)
        except (ConfigError, aiomqtt.MqttError) as error:
            raise TargetError(f"race.broker: {error}") from None
        broker = Broker(client, f"mqtt://{address.host}:{address.port}")
        stack.push_async_callback(end, asyncio.create_task(broker.listen()))
        yield broker
