"""The client side of an OCPI party: calls a node through the node's ASGI application."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from random import Random
from typing import TYPE_CHECKING, Any, NamedTuple
from urllib.parse import urlsplit

import orjson

from nodes.cluster.peers.http_encoding import HttpRequest
from nodes.domain.commands import PlugIn, Stop
from nodes.features.billing.cdr_export import ocpi_id
from nodes.features.ocpi.messages import time_ms, time_text
from sim.fleet.background.station_drivers import StationDriver
from sim.fleet.client.request_outcome import RequestOutcome
from sim.records.history import Json
from sim.scenario.ocpi import Party
from sim.worlds.virtual.host import Host
from sim.worlds.virtual.node_adapter import call_application
from sim.worlds.virtual.ocpi.server import PartyServer, authorization

if TYPE_CHECKING:
    from starlette.types import ASGIApp

_WHITELISTS = ("ALWAYS", "ALLOWED", "ALLOWED_OFFLINE", "NEVER")
_PROVIDER_LETTERS = "EFGHIJKLM"
_PUSHED_SHARE = 0.8
_RESPONSE_S = 20.0
_RETRY_S = 5.0
_IDLE_S = (30.0, 400.0)
_PAGE_PAUSE_S = (0.0, 60.0)
"""Range of the pause between two pages of a pull: long enough for the lists to change."""
_PAGE_SIZE = 2
_BLOCKING_SHARE = 0.15
"""Share of a party's acts that make a token invalid. The others are pulls."""


class _Reply(NamedTuple):
    data: Any
    next_path: str | None


class PartyClient:
    """A party's connection to one node. ``invite`` has the node's operator make a token A."""

    def __init__(
        self,
        party: Party,
        number: int,
        node_id: str,
        hosts: Mapping[str, Host],
        rng: Random,
        note: Callable[..., None],
        invite: Callable[[PartyClient], Awaitable[str]],
    ) -> None:
        self.party = party
        self.node_id = node_id
        self.server = PartyServer(party, rng, note, self._node_ms)
        self.note = note
        self._own_id = f"P{number:02}"
        self._provider_ids = [f"{letter}{number:02}" for letter in _PROVIDER_LETTERS[: party.providers]]
        self.server.failing_provider = self._provider_ids[-1]
        self._hosts = hosts
        self._rng = rng
        self._invite = invite
        self._secret: str | None = None
        self._pushed = self.server.listed
        self._due: list[str] = []
        self._application: tuple[object, ASGIApp] | None = None
        """The node's cached OCPI application, with the node object for which the application was built."""

    def adopt(self, driver: StationDriver, station_id: str) -> StationDriver:
        """Return a station's driver as the party's customer."""
        uid = driver.card or ocpi_id(driver.id).upper()
        token = self.server.tokens[uid] = {
            "country_code": "DE",
            "party_id": self._rng.choice(self._provider_ids),
            "uid": uid,
            "type": "RFID" if driver.card else "APP_USER",
            "contract_id": uid,
            "issuer": self.party.name,
            "valid": True,
            "whitelist": self._rng.choice(_WHITELISTS),
            "last_updated": "2026-01-01T00:00:00Z",
        }
        is_listed = self._rng.random() < _PUSHED_SHARE
        if is_listed:
            self._pushed.append(uid)
        whitelist = token["whitelist"] if is_listed else "NEVER"
        self.note("driver", id=driver.id, uid=uid, whitelist=whitelist, is_listed=is_listed)

        async def app(point_id: str, action: PlugIn | Stop) -> RequestOutcome:
            if isinstance(action, Stop):
                return await self._stop_session(action.session_id)
            return await self._start_session(token, station_id, point_id)

        return StationDriver(driver.id, driver.card, app)

    async def act(self, until_s: float) -> None:
        """Stay connected, block tokens and pull lists."""
        while asyncio.get_running_loop().time() < until_s:
            await self.connect()
            await asyncio.sleep(self._rng.uniform(*_IDLE_S))
            if self._pushed and self._rng.random() < _BLOCKING_SHARE:
                self._revoke(self._rng.choice(self._pushed))
            else:
                await self.pull(self._rng.choice(("cdrs", "sessions")), self._rng.uniform(*_PAGE_PAUSE_S))

    def _revoke(self, uid: str) -> None:
        self.server.tokens[uid]["valid"] = False
        self.note("revoked", uid=uid)
        if self.server.fault != "drops_pushes":
            self._due.append(uid)

    def _unblock_all(self) -> None:
        for uid, token in self.server.tokens.items():
            if not token["valid"]:
                token["valid"] = True
                token["last_updated"] = time_text(time_ms(token["last_updated"]) + 1_000)
                self.note("unblocked", uid=uid)
                self._due.append(uid)

    async def suffer_faults(self, until_s: float) -> None:
        """Have one fault after the other, at the scenario's rates."""
        loop = asyncio.get_running_loop()
        rates = self.party.faults_per_hour
        per_s = sum(rates.values()) / 3_600
        while per_s and loop.time() + (pause_s := self._rng.expovariate(per_s)) < until_s:
            await asyncio.sleep(pause_s)
            (fault,) = self._rng.choices(list(rates), list(rates.values()))
            self.note("fault", kind=fault)
            if fault == "loses_state":
                self.server.lose_state()
                self._secret = None
            elif fault == "fails_one_cdr":
                self.server.fails_next_cdr = True
            elif fault == "answers_incompletely":
                self.server.answers_incompletely = True
            elif fault == "blocks_many":
                for uid in self._rng.sample(self._pushed, len(self._pushed) // 2):
                    self._revoke(uid)
            elif fault == "unblocks":
                self._unblock_all()
            elif fault == "renews":
                await self._send_credentials("PUT", self._secret)
            else:
                self.server.fault = fault
                await asyncio.sleep(min(self.party.fault_s.draw(self._rng), until_s - loop.time()))
                self.server.fault = None
                self.note("recovered", provider=self.server.failing_provider if fault == "fails_one_provider" else None)

    async def connect(self) -> None:
        """Register the party if necessary, and push the tokens that the node lacks."""
        while self._secret is None or self._due:
            if self._secret is None:
                self._due = list(self._pushed)
                self.note("invited")
                is_done = await self._send_credentials("POST", await self._invite(self))
            else:
                is_done = await self._push_next_token()
            if not is_done:
                await asyncio.sleep(_RETRY_S)

    async def pull(self, module: str, pause_s: float = 0.0) -> None:
        """Read a list by its links. Only a pull that reaches the last page is recorded."""
        self.note("pull_begun", module=module)
        items: list[Json] = []
        path: str | None = self._path(f"{module}?limit={_PAGE_SIZE}")
        while path is not None:
            if (reply := await self._call("GET", path, None, self._secret)) is None:
                return
            items += reply.data
            path = reply.next_path
            await asyncio.sleep(pause_s)
        self.note("pulled", module=module, items=items)

    async def _send_credentials(self, method: str, secret: str | None) -> bool:
        """Register or renew the credentials. Only OCPI 2.2.1 has a role for hubs; in 2.3.0 hubs list their clients."""
        roles = [("EMSP", party_id) for party_id in self._provider_ids]
        body: Json = {"token": self.server.new_secret(), "url": f"{self.server.origin}/versions"}
        if self.party.is_hub and self.party.version == "2.2.1":
            roles = [("HUB", self._own_id)]
        elif self.party.is_hub:
            body["hub_party_id"] = f"DE{self._own_id}"
        company = {"country_code": "DE", "business_details": {"name": self.party.name}}
        body["roles"] = [{"role": role, "party_id": party_id} | company for role, party_id in roles]
        known = self._secret
        reply = await self._call(method, self._path("credentials"), body, secret)
        if reply is not None and self._secret == known:
            self._secret = reply.data["token"]
        return reply is not None

    async def _push_next_token(self) -> bool:
        token = dict(self.server.tokens[self._due[0]])
        path = self._path(f"tokens/DE/{token['party_id']}/{token['uid']}?type={token['type']}")
        if await self._call("PUT", path, token, self._secret) is None:
            return False
        if token != self.server.tokens[token["uid"]]:
            return True  # the token has changed on the way, and is pushed again
        del self._due[0]
        if token["valid"]:
            self.note("listed", uid=token["uid"])
        else:
            self.note("blocked", uid=token["uid"], node_ms=self._node_ms())
        return True

    async def _start_session(self, token: Json, station_id: str, point_id: str) -> RequestOutcome:
        """Send ``START_SESSION`` for a driver. The returned session id is the authorisation reference."""
        if not token["valid"]:
            return RequestOutcome("fail")
        reference = self.server.consent(token["uid"])
        place = {"location_id": ocpi_id(station_id), "evse_uid": ocpi_id(point_id)}
        reply = await self._command("START_SESSION", place | {"token": token, "authorization_reference": reference})
        is_rejected = reply is not None and reply.data["result"] != "ACCEPTED"
        return RequestOutcome("fail") if is_rejected else RequestOutcome("ok", body={"id": reference})

    async def _stop_session(self, reference: str) -> RequestOutcome:
        session_id = self.server.session_ids.get(reference)
        reply = None if session_id is None else await self._command("STOP_SESSION", {"session_id": session_id})
        return RequestOutcome("fail" if reply is None else "ok")

    async def _command(self, name: str, members: Json) -> _Reply | None:
        body = members | {"response_url": f"{self.server.origin}/results/{name}"}
        return await self._call("POST", self._path(f"commands/{name}"), body, self._secret)

    def _node_ms(self) -> int:
        return self._hosts[self.node_id].clock.now_ms()

    def _path(self, rest: str) -> str:
        return f"/ocpi/{self.party.version}/{rest}"

    async def _call(self, method: str, path: str, body: Json | None, secret: str | None) -> _Reply | None:
        """Call the node, and return the reply if successful. Credentials that the node refuses are dropped."""
        host = self._hosts[self.node_id]
        node = host.node
        if secret is None or node is None or not host.is_listening:
            return None
        if self._application is None or self._application[0] is not node:
            self._application = node, node.ocpi.applications()["/ocpi/"]()
        content = b"" if body is None else orjson.dumps(body)
        http = HttpRequest(method, path, {"Authorization": authorization(secret)}, content)
        task = host.spawn(call_application(self._application[1], http))
        await asyncio.wait([task], timeout=_RESPONSE_S)
        if not task.done() or task.cancelled() or host.is_retired:
            return None
        status, headers, content = task.result()
        if status == 401 and secret == self._secret:
            self._secret = None
        envelope = orjson.loads(content)
        if envelope["status_code"] != 1000:
            return None
        link = urlsplit(headers.get("Link", "").partition(">")[0].removeprefix("<"))
        return _Reply(envelope.get("data"), f"{link.path}?{link.query}" if link.path else None)
