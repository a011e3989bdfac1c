"""Reads a server's routes from ``/openapi.json``, as served by FastAPI."""

from contextlib import suppress

import aiohttp

from sim.studies.outside.http import Http, NoDecision

_METHODS = ("get", "post", "put", "patch", "delete")
_TIMEOUT_S = 5


async def routes_of(session: aiohttp.ClientSession, target: str) -> dict[str, list[str]]:
    """Return the methods of each path; nothing if the server has no such document."""
    with suppress(NoDecision, ValueError, LookupError, TypeError, AttributeError):
        response = await Http(session, target.rstrip("/"), _TIMEOUT_S).get("/openapi.json")
        return {
            path: [method.upper() for method in operations if method in _METHODS]
            for path, operations in response.json()["paths"].items()
            if path.startswith("/") and path.isprintable()
        }
    return {}
