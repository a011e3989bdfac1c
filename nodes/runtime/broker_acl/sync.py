"""Keeps the broker's access control list, the nodes' keys and the programs' tokens up to date."""

import asyncio
import logging
from collections.abc import Callable, Collection, Mapping, Sequence
from pathlib import Path
from time import monotonic
from typing import Any
from urllib.parse import quote

import aiohttp
from pydantic import BaseModel, Field, ValidationError

from nodes.auth.algorithm import Algorithm
from nodes.auth.key_file import KeySource, read_key_file, write_key_file
from nodes.auth.keys import new_key, public_half
from nodes.auth.revocations import Revocation
from nodes.auth.tokens import Grant, sign
from nodes.errors import ConfigError
from nodes.ports import Clock
from nodes.requests.principal import Role
from nodes.runtime.broker_acl.files import AccessFolder, is_own
from nodes.util.http_sessions import direct_session
from nodes.util.redaction import redacted, redacted_url

Jwk = dict[str, Any]


class NodeKeys:
    """Creates a key for each node, and updates the nodes' key files (``<folder>/<node>/keys.json``).

    A node's key signs only the node's own tokens, in no other role; the other nodes get the public half. HS256 isn't
    used here: without a public half, every verifier could sign.
    """

    def __init__(self, keys: Path, folder: AccessFolder, node_ids: Sequence[str]) -> None:
        """Keep the paths. ``keys`` is the file with the network's keys, including the private halves."""
        self._keys = keys
        self._folder = folder
        self._node_ids = node_ids

    def write(self) -> None:
        """Create missing keys and write changed files. Raises ``ConfigError``."""
        jwks, revocations = read_key_file(self._keys)
        named = {jwk["kid"] for jwk in jwks}
        own = {node_id: self._own(node_id, named) for node_id in self._node_ids}
        halves = [half for jwk in own.values() if jwk["kid"] not in named and (half := public_half(jwk)) is not None]
        if halves:  # for nodes that read the network's file itself
            jwks = [*jwks, *halves]
            write_key_file(self._keys, jwks, revocations, is_new=False)
        for node_id, private in own.items():
            others = [public_half(jwk) or jwk for jwk in jwks if jwk["kid"] != private["kid"]]
            self._write(node_id, [private, *others], revocations)

    def _own(self, node_id: str, named: Collection[str]) -> Jwk:
        """Return the node's key; a new key if there is none, or if an operator has removed it from the network's
        file.
        """
        path = self._folder.keys_of(node_id)
        if path.exists():
            (private, *_), _ = read_key_file(path)
            if private["kid"] in named:
                return private
        return new_key(Algorithm.EDDSA, [Role.NODE], node_id)

    def _write(self, node_id: str, jwks: list[Jwk], revocations: list[Revocation]) -> None:
        path = self._folder.keys_of(node_id)
        is_new = not path.exists()
        if is_new or read_key_file(path) != (jwks, revocations):
            path.parent.mkdir(parents=True, exist_ok=True)
            write_key_file(path, jwks, revocations, is_new=is_new)


ACL_SYNC_ROLE = "keeper"
"""The ``sub`` of this program's own token."""
RENEWED_S = 3_600
"""How often tokens are renewed, and so how soon after a key rotation all tokens are signed with the new key."""
_LIFETIME_S = 86_400
"""Lifetime of tokens: this program may be down for most of a day."""


class ServiceTokens:
    """Signs tokens for programs that cannot sign in, such as Prometheus.

    ``roles`` gives each token's role, by the name of the token's folder.
    """

    def __init__(
        self, keys: KeySource, clock: Clock, folder: AccessFolder, cluster: str, roles: Mapping[str, Role]
    ) -> None:
        self._keys = keys
        self._clock = clock
        self._folder = folder
        self._cluster = cluster
        self._roles = roles
        self._own = ""
        self._due_s = clock.monotonic_s()

    def own(self) -> str:
        """Return this program's own token, with the role ``reader``. Renews all tokens when due."""
        if self._clock.monotonic_s() >= self._due_s:
            self._due_s = self._clock.monotonic_s() + RENEWED_S
            self._own = self._sign(Role.READER, ACL_SYNC_ROLE)
            for name, role in self._roles.items():
                self._folder.write_token(name, self._sign(role, name))
        return self._own

    def _sign(self, role: Role, sub: str) -> str:
        signing = self._keys.keys().signing(role, sub)
        if signing is None:
            raise ConfigError(f"no private key may sign for {role} {sub}")
        return sign(signing, Grant(self._cluster, role, sub), self._clock.now_ms(), _LIFETIME_S)


_TIMEOUT = aiohttp.ClientTimeout(total=10, sock_connect=2)
_START_S = 60.0
"""Time in which nodes may be absent without a warning. They start after the keeper, which writes their keys."""
_PAGE = 1_000
_PAGES_MAX = 20
"""Maximum number of pages read from a node: enough for all points (``Limits.points_max``)."""

_log = logging.getLogger(__name__)


class _Node(BaseModel):
    id: str
    points: int


class _WrongNode(Exception):
    """Raised if another node responds at the address. The argument is the responding node's id."""


class _Nodes(BaseModel):
    items: list[_Node] = Field(min_length=1)
    """The known nodes, the responding node first."""


class _Point(BaseModel):
    id: str


class _Page(BaseModel):
    items: list[_Point]
    next_cursor: str | None


def _is_not_serving(error: Exception) -> bool:
    """Whether a node doesn't listen, or its proxy has no process to ask."""
    if isinstance(error, aiohttp.ClientResponseError):
        return error.status == 503
    return isinstance(error, aiohttp.ClientConnectorError) and not isinstance(error, aiohttp.ClientSSLError)


class AclSync:
    """Updates the access control list in ``folder`` from the points of the nodes at ``urls`` (by node id).

    Each node is asked for its own points only, so that no node can gain access to another node's topics. ``token``
    returns the bearer token for a request, None if nodes have no keys.
    """

    def __init__(
        self, folder: AccessFolder, urls: Mapping[str, str], token: Callable[[], str | None] = lambda: None
    ) -> None:
        self._folder = folder
        self._urls = urls
        self._token = token
        known = folder.known_points()
        self._points = {node_id: set(known.get(node_id, ())) for node_id in urls}
        self._listed: dict[str, int] = {}
        """The number of points of each node at the last listing."""
        self._failing: set[str] = set()
        """Nodes whose last query failed, so that only the first failure is logged."""
        self._started_by_s = monotonic() + _START_S

    def add(self, node_id: str, point_ids: set[str]) -> bool:
        """Add points of a node. Returns whether any was new."""
        known = self._points[node_id]
        new = {point_id for point_id in point_ids if is_own(node_id, point_id)} - known
        known |= new
        return bool(new)

    def write(self) -> None:
        """Write the list of all known points."""
        self._folder.write_acl(self._points)

    async def follow(self, every_s: float) -> None:
        """Every ``every_s`` seconds, ask each node for the number of points, and list the points after a change.

        Never returns.
        """
        async with direct_session(timeout=_TIMEOUT) as session:
            while True:
                changed = await asyncio.gather(*(self._poll(session, *node) for node in self._urls.items()))
                if any(changed):
                    self.write()
                await asyncio.sleep(every_s)

    async def _poll(self, session: aiohttp.ClientSession, node_id: str, url: str) -> bool:
        try:
            count = await self._count(session, node_id, url)
            if count == self._listed.get(node_id):
                return False
            changed = self.add(node_id, await self._list(session, node_id, url))
        except (aiohttp.ClientError, TimeoutError, ValidationError, _WrongNode) as error:
            is_starting = _is_not_serving(error) and node_id not in self._listed and monotonic() < self._started_by_s
            if node_id not in self._failing and not is_starting:
                reason = redacted(f"{type(error).__name__}: {error}")  # not its repr, which has the request's headers
                _log.warning("%s at %s: cannot read its points: %s", node_id, redacted_url(url), reason)
                self._failing.add(node_id)
            return False
        self._failing.discard(node_id)
        self._listed[node_id] = count
        return changed

    async def _count(self, session: aiohttp.ClientSession, node_id: str, url: str) -> int:
        node = _Nodes.model_validate_json(await self._get(session, f"{url}/v1/nodes")).items[0]
        if node.id != node_id:
            raise _WrongNode(node.id)
        return node.points

    async def _list(self, session: aiohttp.ClientSession, node_id: str, url: str) -> set[str]:
        found: set[str] = set()
        first_query = f"node={node_id}&limit={_PAGE}&with_retired=true"  # a retired point may come back
        query = first_query
        for _ in range(_PAGES_MAX):
            page = _Page.model_validate_json(await self._get(session, f"{url}/v1/points?{query}"))
            found.update(point.id for point in page.items)
            if page.next_cursor is None:
                break
            query = f"{first_query}&cursor={quote(page.next_cursor, safe='')}"
        return found

    async def _get(self, session: aiohttp.ClientSession, url: str) -> bytes:
        token = self._token()
        headers = {} if token is None else {"Authorization": f"Bearer {token}"}
        async with session.get(url, headers=headers, allow_redirects=False) as response:
            response.raise_for_status()
            return await response.read()
