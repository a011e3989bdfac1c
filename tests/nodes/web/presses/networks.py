"""The networks of real nodes in which the presses take place."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

from aiosmtpd.controller import Controller

from sim.worlds.process import free_port
from tests.nodes.web.browser_user import BrowserUser, is_connection_error
from tests.nodes.web.companies import running_companies
from tests.nodes.web.conftest import wait_for_points
from tests.nodes.web.network import Process, WebNetwork, ask, done
from tests.nodes.web.presses.scene import CompanyScene, Scene
from tests.nodes.web.signing_in import recarga, sign_in
from tests.support import waiting


@dataclass
class Network:
    """A running network, as the oracle uses it."""

    url: str
    far: Process
    """The node that faults hit."""
    far_point: str
    new_scene: Callable[[], Scene]
    tokens: dict[str, str]
    """The token of each role; empty if the nodes have no keys."""

    def credentials(self, role: str = "operator") -> dict[str, str]:
        return {"Authorization": f"Bearer {self.tokens[role]}"} if self.tokens else {}

    def wait_for_all_nodes(self) -> None:
        def are_alive() -> bool:
            states = {node["state"] for node in ask(f"{self.url}/v1/nodes", **self.credentials()).json["items"]}
            reply = ask(f"{self.url}/v1/points/{self.far_point}?fresh=true", **self.credentials())
            return states == {"ALIVE"} and reply.status == 200

        waiting.wait_until(are_alive)

    def open_page(self, user: BrowserUser, scene: Scene, role: str) -> Any:
        """Return a browser tab that is ready to load the page of ``server1``, signed in if the nodes have keys."""
        open_at = partial(user.open, self.url, zone="UTC", driver=scene.name, expects=is_connection_error)
        if not self.tokens:
            return open_at("/v1/nodes", waits_for="body")  # any document will do, and this one loads quickly
        page = open_at("/ui/", waits_for="dialog[open]")
        sign_in(page, self.tokens[role])
        page.wait_for_selector(".light.live")
        return page


@contextmanager
def one_company(folder: Path) -> Iterator[Network]:
    """Two nodes of one company, without keys."""
    running = WebNetwork(folder)
    try:
        running.start()
        wait_for_points(running)
        for server in (running.server1, running.server2):
            done(f"{server.url}/v1/company", "PUT", {"name": "Lua"})
        url = running.server1.url
        yield Network(url, running.server2, "server2.farol", partial(Scene, url, running.server2.url), {})
    finally:
        running.stop()


class Mailbox:
    """A mail server's handler that accepts every mail, and notes its recipients."""

    def __init__(self) -> None:
        self.recipients: list[str] = []

    async def handle_DATA(self, _server: object, _session: object, envelope: Any) -> str:  # noqa: N802 - aiosmtpd's name
        self.recipients += envelope.rcpt_tos
        return "250 OK"


@contextmanager
def two_companies(folder: Path) -> Iterator[Network]:
    """Two companies with keys and a mail server. The user belongs to Sol, whose far node is ``server3``."""
    mailbox = Mailbox()
    mail_server = Controller(mailbox, hostname="127.0.0.1", port=free_port())
    mail = ("--mail-url", f"smtp://127.0.0.1:{mail_server.port}", "--mail-from", "bays@sol.example")
    with ExitStack() as stack:
        mail_server.start()
        stack.callback(mail_server.stop)
        companies = stack.enter_context(running_companies(folder, *mail))
        far = companies.nodes["server3"]
        signing = ("token", "--keys", str(folder / "sol.json"), "--role", "operator", "--sub", "olga")
        far_token = recarga(*signing, "--node", "server3").strip()

        def new_scene() -> Scene:
            return CompanyScene(
                network.url,
                far.url,
                "server3",
                network.credentials(),
                companies=companies,
                far_token=far_token,
                recipients=mailbox.recipients,
            )

        tokens = {role: companies.tokens["sol", role] for role in ("operator", "driver")}
        network = Network(companies.url("sol"), far, "server3.largo", new_scene, tokens)
        yield network
