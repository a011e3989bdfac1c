"""Convergence of a network of real processes, read over HTTP: no trip stops in doubt, and all views up to date."""

import asyncio
import time
from collections.abc import Mapping
from typing import Any

import aiohttp

_POLL_S = 0.1
_TIMEOUT_S = 5.0
_PAGE = 500
_IN_DOUBT = "recarga_stops_in_doubt "

PointVersions = dict[str, tuple[tuple[int, int], bool]]
"""A node's version of each point, and whether the node marks the point as stale."""


async def wait_for_convergence(urls: Mapping[str, str], within_s: float) -> dict[str, Any]:
    """Poll the nodes until they have converged, for ``within_s`` at most. There must be no other requests.

    Returns ``views``, the number of views; ``agreed_ms`` and ``decided_ms``, the times after which all views were up
    to date and no stop was in doubt (None: never); ``late``, the views that are not up to date; and ``in_doubt``,
    the number of stops in doubt.
    """
    begun_s = time.monotonic()
    found: dict[str, Any] = {"agreed_ms": None, "decided_ms": None}
    timeout = aiohttp.ClientTimeout(total=_TIMEOUT_S)
    async with aiohttp.ClientSession(timeout=timeout) as session:
        while True:
            found["in_doubt"] = await stops_in_doubt(session, urls)
            found["views"], found["late"] = await _outdated_views(session, urls)
            passed_ms = round((time.monotonic() - begun_s) * 1000)
            for name, is_reached in (("decided_ms", found["in_doubt"] == 0), ("agreed_ms", not found["late"])):
                if is_reached and found[name] is None:
                    found[name] = passed_ms
            if None not in (found["agreed_ms"], found["decided_ms"]) or passed_ms > within_s * 1000:
                return found
            await asyncio.sleep(_POLL_S)


async def stops_in_doubt(session: aiohttp.ClientSession, urls: Mapping[str, str]) -> int | None:
    """Return the number of trip stops in doubt on all nodes; None if a node does not answer."""
    total = 0
    for url in urls.values():
        try:
            async with session.get(f"{url}/metrics") as answer:
                lines = (await answer.text()).splitlines()
        except (aiohttp.ClientError, TimeoutError):
            return None
        total += sum(int(float(line.removeprefix(_IN_DOUBT))) for line in lines if line.startswith(_IN_DOUBT))
    return total


async def _outdated_views(session: aiohttp.ClientSession, urls: Mapping[str, str]) -> tuple[int, list[str]]:
    """Return the number of views, and a list of the outdated or stale views, each as ``point at node``."""
    owners = {node_id: await _read_points(session, f"{url}/v1/points?node={node_id}") for node_id, url in urls.items()}
    own = {point_id: version for known in owners.values() for point_id, (version, _) in known.items()}
    count = 0
    late = [f"no points of {node_id}" for node_id, known in owners.items() if not known]
    for node_id, url in urls.items():
        known = await _read_points(session, f"{url}/v1/points?")
        foreign = [point_id for point_id in own if point_id not in owners[node_id]]
        count += len(foreign)
        for point_id in foreign:
            version, is_stale = known.get(point_id, ((0, 0), True))
            if is_stale or version < own[point_id]:
                late.append(f"{point_id} at {node_id}")
    return count, late


async def _read_points(session: aiohttp.ClientSession, url: str) -> PointVersions:
    """Return all points that a node lists; an empty dict if the node does not answer."""
    known: PointVersions = {}
    cursor = ""
    try:
        while True:
            async with session.get(f"{url}&limit={_PAGE}{cursor}") as answer:
                page = await answer.json()
            for item in page["items"]:
                known[item["id"]] = (item["witness"][0], item["witness"][1]), item["stale"]
            if not page.get("next_cursor"):
                return known
            cursor = f"&cursor={page['next_cursor']}"
    except (aiohttp.ClientError, TimeoutError, KeyError):
        return {}
