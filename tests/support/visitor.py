"""A visitor without credentials, who tries every operation of OpenAPI, the OCPI routes and the OCPP endpoint."""

import json
import re
from contextlib import contextmanager
from itertools import product
from pathlib import Path

import aiohttp
import pytest

from bench import proxies

DOCS = Path(__file__).parents[2] / "docs"
FROM_OUTSIDE = {"X-Forwarded-For": "203.0.113.7"}
"""The proxy appends to this header, so the node sees what it would see if the visitor were on another machine."""
LEGACY = {"GET /", "POST /", "POST /reservar", "GET /v1/load-tests", "PUT /v1/load-tests/{id}"}
_OCPI_MODULES = ("", "credentials", "locations", "locations/a/b", "tariffs", "sessions", "cdrs", "tokens/NL/REC/a")
_OCPI_CHANGES = ("sessions/a/charging_preferences", "commands/START_SESSION", "commands/STOP_SESSION")


def listed_as_open():
    """Return the operations in the manual's table of what needs no token."""
    section = (DOCS / "reference/security.md").read_text().split("## What needs no token")[1].split("\n## ")[0]
    return set(re.findall(r"`((?:GET|POST|DELETE) /\S*)`", section))


def operations():
    paths = json.loads((DOCS / "openapi.json").read_bytes())["paths"]
    yield from (f"{method.upper()} {path}" for path, item in paths.items() for method in item if method != "parameters")
    yield "GET /ocpi/versions"
    methods = ("GET", "POST", "PUT", "PATCH", "DELETE")
    for method, version, module in product(methods, ("2.2.1", "2.3.0"), (*_OCPI_MODULES, *_OCPI_CHANGES)):
        yield f"{method} /ocpi/{version}/{module}"


async def answering(url, headers=None):
    """Return the operations that don't turn the visitor away. An error about the request's content counts as an answer."""
    found = set()
    async with aiohttp.ClientSession(headers=headers) as http:
        for operation in operations():
            method, path = operation.split()
            refusals = (401, 403, 405, 429) if path.startswith("/ocpi") else (401, 403)
            body = None if method == "GET" else {}
            async with http.request(method, url + re.sub(r"\{.*?\}", "a", path), json=body) as response:
                if response.status not in refusals:
                    found.add(operation)
    return found


async def registration(url, station_id, headers=None):
    """Boot as a station without a password. Returns the node's decision, or the status that refuses the connection."""
    boot = [2, "1", "BootNotification", {"chargePointVendor": "visitor", "chargePointModel": "none"}]
    async with aiohttp.ClientSession(headers=headers) as http:
        try:
            async with http.ws_connect(f"{url}/ocpp/{station_id}", protocols=["ocpp1.6"]) as station:
                await station.send_json(boot)
                async for message in station:
                    if message.json()[0] == 3:
                        return message.json()[2]["status"]
        except aiohttp.WSServerHandshakeError as refusal:
            return refusal.status
    raise AssertionError("the node has closed the connection without a response")


@contextmanager
def guides_proxy(port):
    """Run nginx as the guide shows, and yield the node's address behind it."""
    if proxies.program_of("nginx") is None:
        pytest.skip("nginx is not installed")
    with proxies.nginx(port, 50) as proxy:
        yield f"http://127.0.0.1:{proxy.port}/charging"


async def check_alone_and_behind_the_proxy(port, *, open_at_localhost=frozenset()):
    """Check that a node with keys answers a visitor only where the manual says so."""
    direct = f"http://localhost:{port}"
    with guides_proxy(port) as public:
        for url, headers, also_open in (
            (public, FROM_OUTSIDE, set()),
            (direct, {}, open_at_localhost),
            (direct, {"Host": "charging.example"}, set()),
        ):
            found = await answering(url, headers)
            assert "GET /healthz" in found
            assert found - listed_as_open() == also_open, (url, headers, found - listed_as_open())
            assert await registration(url, "STRANGER", headers) == "Pending"
