"""Two nodes with a key each, as ``recarga access`` makes them: neither can sign for a driver or an operator."""

import asyncio
from collections.abc import AsyncGenerator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from http.cookies import SimpleCookie
from pathlib import Path
from typing import Any

import aiohttp

from nodes.auth.algorithm import Algorithm
from nodes.auth.grants import operator_token
from nodes.auth.key_file import signing_key, write_key_file
from nodes.auth.keys import new_key
from nodes.auth.tokens import Grant, sign
from nodes.config import NodeConfig
from nodes.node import Node
from nodes.requests.principal import Role
from nodes.runtime.assembly import Settings
from nodes.runtime.broker_acl.files import AccessFolder
from nodes.runtime.broker_acl.sync import NodeKeys
from nodes.runtime.process import running
from nodes.util.clocks import MachineTime
from sim.worlds.process import free_port
from tests.nodes.attacks.network import Caller
from tests.nodes.running import POINT, Reply
from tests.support.waiting import until

NODES = ("server1", "server2")
OPEN = "/v1/invitations/open"


class Companies:
    """The nodes, which can be stopped and started again."""

    def __init__(self, folder: Path, session: aiohttp.ClientSession, node_ids: Sequence[str] = NODES) -> None:
        self.folder = folder
        self.session = session
        self.keys = folder / "keys.json"
        self.access = AccessFolder(folder / "access", "recarga")
        self.nodes: dict[str, Node] = {}
        self._ports = {node_id: free_port() for node_id in node_ids}
        self._stacks: dict[str, AsyncExitStack] = {}
        write_key_file(self.keys, [new_key(Algorithm.EDDSA)], is_new=True)
        self.hand_out_keys()

    def hand_out_keys(self) -> None:
        NodeKeys(self.keys, self.access, list(self._ports)).write()

    async def start(self, node_id: str) -> None:
        peers = {other: f"http://127.0.0.1:{port}" for other, port in self._ports.items() if other != node_id}
        keys = self.access.keys_of(node_id)
        stack = self._stacks.setdefault(node_id, AsyncExitStack())
        settings = Settings(
            NodeConfig(node_id), port=self._ports[node_id], data=self.folder, peers=peers, auth_keys=keys
        )
        self.nodes[node_id] = await stack.enter_async_context(running(settings))

    async def stop(self, node_id: str) -> None:
        await self._stacks.pop(node_id, AsyncExitStack()).aclose()

    def token(self, role: Role, sub: str, *nodes: str, has_grant: bool = True) -> str:
        """Return a token as ``recarga token`` makes it."""
        to = Grant("recarga", role, sub, frozenset(nodes) or None)
        make = operator_token if role is Role.OPERATOR and has_grant else sign
        return make(signing_key(self.keys, (role, sub)), to, MachineTime().now_ms(), 3_600)

    def caller(self, token: str | None = None, at: str = "server1") -> Caller:
        return Caller(self.session, self.nodes[at], {} if token is None else {"Authorization": f"Bearer {token}"})

    def operator(self, *nodes: str, at: str = "server1", sub: str = "root") -> Caller:
        return self.caller(self.token(Role.OPERATOR, sub, *nodes), at)

    async def invite(self, name: str, operator: Caller | None = None) -> str:
        """Return the code of a new invitation."""
        made = await (operator or self.operator()).send("POST", "/v1/invitations", {"driver_id": name})
        assert made.status == 200, made.body
        return str(made.body["url"].partition("#/invite/")[2])

    async def accept(self, code: str, at: str = "server1", **more: Any) -> Reply:
        return await self.caller(at=at).send("POST", OPEN, {"code": code, "accept": True, **more})

    async def phone(self, name: str, operator: Caller | None = None) -> str:
        """Return the token of a newly invited device."""
        return token_of(await self.accept(await self.invite(name, operator)))

    async def block(self, name: str, operator: Caller | None = None, *, blocked: bool = True) -> list[str]:
        """Return the pending nodes."""
        done = await (operator or self.operator()).send("POST", "/v1/blocks", {"driver_id": name, "blocked": blocked})
        assert done.status == 200, done.body
        return list(done.body["pending"])

    async def statuses(self, token: str) -> list[int]:
        """Return how each node responds to a token."""
        return [(await self.caller(token, at).get("/v1/session")).status for at in NODES]


def cookie_of(reply: Reply) -> str:
    headers: Any = reply.headers
    return str(headers.get("Set-Cookie", ""))


def token_of(reply: Reply) -> str:
    assert reply.status == 200, reply.body
    (cookie,) = SimpleCookie(cookie_of(reply)).values()
    return cookie.value


def kind_of(reply: Reply) -> str:
    return str(reply.body["type"].rpartition(":")[2])


async def _add_point(net: Companies, node_id: str) -> None:
    """On a busy machine, a new node's first commit may take longer than a request waits."""
    async with asyncio.timeout(60):
        while (reply := await net.operator(at=node_id).send("POST", "/v1/points", {"id": "a", **POINT})).status > 500:
            await asyncio.sleep(0.1)
    assert reply.status in (201, 409), reply.body


@asynccontextmanager
async def companies(folder: Path, node_ids: Sequence[str] = NODES) -> AsyncGenerator[Companies]:
    """Run the nodes, each with a point ``a``."""
    async with aiohttp.ClientSession(cookie_jar=aiohttp.DummyCookieJar()) as session, AsyncExitStack() as stack:
        net = Companies(folder, session, node_ids)
        for node_id in node_ids:
            stack.push_async_callback(net.stop, node_id)
            await net.start(node_id)
            await _add_point(net, node_id)
        await until(
            lambda: all(each.state == "ALIVE" for node in net.nodes.values() for each in node.view.nodes.values())
        )
        yield net
