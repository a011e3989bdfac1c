"""Two companies with keys of their own, as real processes: Sol has ``server1`` and ``server3``, Lua has ``server2``."""

import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from itertools import product
from pathlib import Path
from typing import Any
from uuid import uuid4

from sim.worlds.process import free_port
from tests.nodes.web.browser_user import BrowserUser
from tests.nodes.web.network import Process, ask, node
from tests.nodes.web.signing_in import recarga

SOL = "Sol"
LUA = "Lua <b>&</b> Cia"
NODES = {"sol": ("server1", "server3"), "lua": ("server2",), "network": ()}
"""Of each key. That of the network is for all."""
POINTS = {"server1": "Farol", "server2": "Porto", "server3": "Largo"}


@dataclass
class Companies:
    """The nodes, and the tokens of each key's operator and of its driver ``ana``."""

    nodes: dict[str, Process] = field(default_factory=dict)
    tokens: dict[tuple[str, str], str] = field(default_factory=dict)

    def url(self, key: str) -> str:
        return self.nodes[(NODES[key] or ("server1",))[0]].url

    def send(self, key: str, method: str, path: str, body: Any = None, role: str = "operator") -> Any:
        """Send a request to the company's first node, and return its JSON."""
        headers = {"Authorization": f"Bearer {self.tokens[key, role]}", "Idempotency_Key": uuid4().hex}
        reply = ask(f"{self.url(key)}/v1/{path}", method, body, **headers)
        assert reply.status < 300, reply.body
        return reply.json

    def bill(self, owner: str, session_id: str, energy_wh: int) -> Any:
        """Correct a stopped session's bill to this energy: no charge is that fast."""
        (empty,) = self.send(owner, "GET", f"bills?session_id={session_id}")["items"]
        correction = {"reason": "Meter", "energy_wh": energy_wh}
        return self.send(owner, "POST", f"bills/{empty['id']}/corrections", correction)["bill"]

    def open(self, user: BrowserUser, key: str, role: str, path: str, **options: Any) -> Any:
        """Sign in at the company's first node."""
        options.setdefault("expects", lambda text: "401" in text)
        page = user.open(self.url(key), f"/ui/#/{path}", waits_for="dialog[open]", **options)
        page.locator("#token").fill(self.tokens[key, role])
        page.keyboard.press("Enter")
        page.wait_for_selector(".light.live")
        return page


@contextmanager
def running_companies(folder: Path, *options: str) -> Iterator[Companies]:
    """Start the nodes with further ``options``, name the companies, and wait until each node has all points with their names."""
    companies = Companies()
    trusted = str(folder / "network.json")
    recarga("keys", "new", trusted)
    for key, node_ids in NODES.items():
        file = str(folder / f"{key}.json")
        limit = [part for each in node_ids for part in ("--node", each)]
        if node_ids:
            recarga("keys", "new", file, "--role", "operator", "--role", "driver", *limit)
            recarga("keys", "trust", trusted, file)
        for role, sub in (("operator", "olga"), ("driver", "ana")):
            signing = ("token", "--keys", file, "--role", role, "--sub", sub)
            companies.tokens[key, role] = recarga(*signing, *(limit or ["--all-nodes"])).strip()
    with ExitStack() as stack:
        port = str(free_port())
        stack.callback(Process("broker", "--port", port).stop)
        ports = {node_id: free_port() for node_id in POINTS}
        for node_id, name in POINTS.items():
            more = ["--broker", f"mqtt://127.0.0.1:{port}", "--auth-keys", trusted, *options]
            more += (f"--peer={other}=http://127.0.0.1:{at}" for other, at in ports.items() if other != node_id)
            companies.nodes[node_id] = node(folder, node_id, {name.lower(): name}, *more, port=ports[node_id])
            stack.callback(companies.nodes[node_id].stop)
        bearer = f"Bearer {companies.tokens['network', 'operator']}"
        for process, other in product(companies.nodes.values(), POINTS):
            while ask(f"{process.url}/v1/company?node={other}", Authorization=bearer).status != 200:
                time.sleep(0.1)
        for key, name in (("sol", SOL), ("lua", LUA)):
            for node_id in NODES[key]:
                companies.send(key, "PUT", f"company?node={node_id}", {"name": name})
        for key in ("sol", "lua"):
            while sum(bool(each["company"]) for each in companies.send(key, "GET", "points")["items"]) < len(POINTS):
                time.sleep(0.1)
        yield companies
