"""A node in virtual time with two outside parties. The first point of CP1 is published; its second and CP2's are not."""

import asyncio
from functools import wraps
from inspect import signature
from typing import NamedTuple
from urllib.parse import unquote, urlsplit

import orjson
import pytest

from nodes.ports import WebResponse
from nodes.runtime.application import create_app
from tests.nodes.features.ocpi.party import Platform, authorization
from tests.nodes.features.stations import virtual_site
from tests.nodes.features.stations.virtual_site import POINT, VirtualSite

QUAY = {
    "address": "Wilgenkade 3",
    "city": "Utrecht",
    "country": "NLD",
    "coordinates": {"latitude": "52.100000", "longitude": "5.100000"},
    "time_zone": "Europe/Amsterdam",
    "evses": [{"point_id": POINT}],
}


class Reply(NamedTuple):
    status: int
    headers: dict
    body: dict

    @property
    def code(self):
        return self.body["status_code"]

    @property
    def data(self):
        assert self.status in (200, 201) and self.code == 1000, self.body
        return self.body.get("data")


class Quay(VirtualSite):
    """It is also the node's ``Web``."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.web = self
        self.north = Platform("north", "DE-NOR")
        self.south = Platform("south", "BE-SUD", version="2.3.0")
        self.platforms = [self.north, self.south]

    async def start(self):
        await super().start()
        self.app = create_app(self.node)

    async def set_up(self):
        await self.do("PUT", "/v1/company", {"party": "NL-REC"})
        await self.do("PUT", "/v1/locations/quay", QUAY)
        for platform in list(self.platforms):
            await self.connect(platform)

    async def connect(self, platform, status=200, *, accept_drivers=True, **more):
        if platform not in self.platforms:
            self.platforms.append(platform)
        way = {"versions_url": f"{platform.base}/versions", "token_a": f"secret-of-{platform.name}"}
        body = {"origins": [platform.base], "accept_drivers": accept_drivers, **way, **more}
        return await self.do("POST", f"/v1/partners/{platform.name}/ocpi", body, status)

    async def request(self, asked):
        [platform] = (each for each in self.platforms if asked.url.startswith(f"{each.base}/"))
        response: WebResponse = await platform.serve(asked)
        return response

    async def close(self):
        pass

    async def restore(self):
        """Go back to a snapshot of the whole machine, which the node can't notice."""
        await self.node.stop()
        self._disk.lose("changes")
        self._disk.witness.position = self._witnessed
        await self.start()

    def back_up(self):
        self._disk.back_up()
        self._witnessed = self._disk.witness.position

    async def http(self, method, target, body=None, headers=None):
        """Call the node's application, and give what follows from that a moment."""
        content = body if isinstance(body, bytes) else b"" if body is None else orjson.dumps(body)
        sent = {"Host": "server1", "Content-Type": "application/json", "Content-Length": str(len(content))}
        url = urlsplit(target)
        scope = {
            "type": "http",
            "method": method,
            "scheme": "http",
            "path": unquote(url.path),
            "raw_path": url.path.encode(),
            "query_string": url.query.encode(),
            "headers": [(name.lower().encode(), value.encode()) for name, value in (sent | (headers or {})).items()],
        }
        messages = []

        async def receive():
            return {"type": "http.request", "body": content}

        async def send(message):
            messages.append(message)

        await self.app(scope, receive, send)
        await asyncio.sleep(0.2)
        start, *parts = messages
        shown = {name.decode(): value.decode() for name, value in start["headers"]}
        return Reply(start["status"], shown, orjson.loads(b"".join(part["body"] for part in parts)))

    async def do(self, method, path, body=None, status=200):
        reply = await self.http(method, path, body)
        assert reply.status == status, reply.body
        return reply.body

    async def call(self, platform, method, path, body=None, owner=None):
        headers = authorization(platform.secret)
        if owner is not None:
            headers |= {"OCPI-from-country-code": owner[:2], "OCPI-from-party-id": owner[3:]}
        return await self.http(method, f"/ocpi/{platform.version}/{path}", body, headers)

    async def push(self, platform, token):
        path = f"tokens/{token['country_code']}/{token['party_id']}/{token['uid']}?type={token['type']}"
        return await self.call(platform, "PUT", path, token)

    async def command(self, platform, name, owner=None, **body):
        body = {"response_url": f"{platform.base}/results", **body}
        return (await self.call(platform, "POST", f"commands/{name}", body, owner)).data["result"]

    async def charge(self, box, tag, register=1_000, energy_wh=2_000):
        assert await box.begin(tag, register) == "Accepted"
        await asyncio.sleep(600)
        await box.end(register + energy_wh)
        await asyncio.sleep(5)

    async def state_of(self, platform):
        return (await self.do("GET", f"/v1/partners/{platform.name}"))["ocpi"]

    async def owed(self, platform):
        statement = await self.do("GET", f"/v1/statements?partner={platform.name}")
        return sum(row["incl_minor"] for row in statement["receivable"])


def at_quay(story):
    """Turn a coroutine whose first argument is a ``Quay`` into a test."""
    quay, *others = signature(story).parameters.values()

    @wraps(story)
    def test(tmp_path, **arguments):
        async def play(place):
            await place.set_up()
            await story(place, **arguments)

        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(virtual_site, "VirtualSite", Quay)
            virtual_site.play(tmp_path, play)

    del test.__wrapped__
    test.__signature__ = signature(story).replace(parameters=[quay.replace(name="tmp_path"), *others])
    return test
