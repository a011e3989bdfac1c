"""Finds another process that serves under this node's id, from another database.

The lock of a database keeps out only processes on that database. A process on a copy, such as a restored backup, would
raise the epoch, and the peers would take that process for the node's successor.
"""

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from nodes.api.server.uvicorn_server import url_of
from nodes.cluster.gossip.broker_address import BrokerAddress, random_client_id
from nodes.cluster.gossip.messages import read_message
from nodes.cluster.gossip.topics import Kind, node_topic
from nodes.cluster.peers.http_peers import open_session, without_login
from nodes.errors import ConfigError
from nodes.runtime.assembly import Settings, authenticator_of, clock_of
from nodes.util.redaction import redacted_url
from nodes.util.trusted_clock import TrustedClock

if TYPE_CHECKING:
    import aiohttp

_ASK_S = 1.0
"""Time limit of each question, and so the delay of a start by a peer or broker that is frozen."""


def second_process_error(node_id: str, url: str) -> ConfigError:
    """Return the refusal to start while the node is served at ``url``."""
    return ConfigError(
        f"another process already serves as {node_id} at {redacted_url(url)}, and this process would take its bookings; "
        "stop that process first, or try a copy without --url, --peer and --broker"
    )


async def find_serving_process(settings: Settings, brokers: Sequence[BrokerAddress]) -> str | None:
    """Return an address at which the node is ready, or None.

    The addresses come from ``--url``, from the configured peers and from the broker, which are all asked at once.
    """
    if settings.has_keys and settings.peers:
        brokers = ()  # such a node takes no address from gossip
    if settings.url is None and not settings.peers and not brokers:
        return None
    async with open_session(0) as session:
        search = _Search(settings, session)
        found = await asyncio.gather(
            search.if_ready(settings.url),
            *(search.through_peer(peer_id, url) for peer_id, url in settings.peers.items()),
            *map(search.through_broker, brokers),
        )
    return next(filter(None, found), None)


class _Search:
    """The questions of one search. Each method returns an address at which the node is ready, or None."""

    def __init__(self, settings: Settings, session: aiohttp.ClientSession) -> None:
        self._settings = settings
        self._node_id = settings.config.node_id
        self._session = session
        self._authenticator = authenticator_of(settings, TrustedClock(clock_of(settings)))

    async def if_ready(self, url: str | None) -> str | None:
        """Ask an address whether the node is ready there. No token is sent, because the address may be forged."""
        settings = self._settings
        own_url = url_of(settings.host, settings.port, is_tls=settings.tls is not None)
        if url is None or url == own_url:  # another process on this port makes the start fail anyway
            return None
        match await self._get(f"{url.rstrip('/')}/readyz", {}):
            case {"node": self._node_id}:
                return url
        return None

    async def through_peer(self, peer_id: str, url: str) -> str | None:
        """Try the address that a configured peer lists for the node."""
        headers = {}
        if self._authenticator is not None:
            headers["Authorization"] = f"Bearer {self._authenticator.own_token(peer_id)}"
            url = without_login(url)
        match await self._get(f"{url.rstrip('/')}/v1/nodes", headers):
            case {"items": list(nodes)}:
                for node in nodes:
                    match node:
                        case {"id": self._node_id, "url": str(listed)}:
                            return await self.if_ready(listed)
        return None

    async def through_broker(self, broker: BrokerAddress) -> str | None:
        """Try the address in the node's retained birth message."""
        from aiomqtt import MqttError  # a node without a broker needs no MQTT client

        from nodes.cluster.gossip.broker_check import NotDelivered, connected

        config = self._settings.config
        fixed_id = self._settings.broker_client_id
        # With the same client id, the broker would disconnect the process that serves.
        client_id = random_client_id(self._node_id) if fixed_id is None else f"{fixed_id}c"
        topic = node_topic(config.cluster, self._node_id, Kind.BIRTH)
        payload = b""
        with suppress(MqttError, OSError, NotDelivered):
            async with asyncio.timeout(_ASK_S), connected(broker, client_id, config.limits) as client:
                payload = await client.read_retained(topic)
        birth = read_message(topic, config.cluster, payload)
        if isinstance(birth, str):
            return None
        _, event = birth
        return await self.if_ready(event.data.url)

    async def _get(self, url: str, headers: dict[str, str]) -> Any:
        """Return the JSON of a response with status 200; None if there is none in time."""
        import aiohttp

        with suppress(aiohttp.ClientError, TimeoutError, ValueError):
            async with (
                asyncio.timeout(_ASK_S),
                self._session.get(url, headers=headers, allow_redirects=False) as response,
            ):
                return await response.json(content_type=None) if response.status == 200 else None
        return None
