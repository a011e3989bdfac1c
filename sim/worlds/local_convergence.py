"""Convergence of a network of real processes, read over HTTP: no trip stops in doubt, and all views up to date."""

import asyncio
import time
from collections.abc import Mapping
from typing import Any

import aiohttp

from nodes.util.http_sessions import direct_session

_POLL_S = 0.1
_TIMEOUT_S = 5.0
_PAGE = 500
_IN_DOUBT = "recarga_stops_in_doubt "

PointVersions = dict[str, tuple[tuple[int, int], bool]]
"""A node's version of each point, and whether the node marks the point as stale."""
View = tuple[str, str]
"""A node, and another node's point."""


async def wait_for_convergence(
    urls: Mapping[str, str], within_s: float, headers: Mapping[str, str] | None = None, *, hold_all: bool = True
) -> dict[str, Any]:
    """Poll the nodes until each view has been up to date once, and no stop is in doubt, for ``within_s`` at most.

    Returns ``views``, the number of views; ``agreed_ms`` and ``decided_ms``, the times after which all views were up
    to date and no stop was in doubt (None: never); ``late``, the views that are not up to date; and ``in_doubt``,
    the number of stops in doubt. For ``hold_all``, see ``compare_views``.
    """
    begun_s = time.monotonic()
    found: dict[str, Any] = {"agreed_ms": None, "decided_ms": None}
    agreed: set[View] = set()
    async with polling_session(headers) as session:
        while True:
            found["in_doubt"] = await stops_in_doubt(session, urls)
            views, silent = await compare_views(session, urls, hold_all=hold_all)
            agreed.update(view for view, is_current in views.items() if is_current)
            found["views"] = len(views)
            found["late"] = [f"no points of {node_id}" for node_id in silent]
            found["late"] += [
                f"{point_id} at {node_id}" for node_id, point_id in views if (node_id, point_id) not in agreed
            ]
            passed_ms = round((time.monotonic() - begun_s) * 1000)
            for name, is_reached in (("decided_ms", found["in_doubt"] == 0), ("agreed_ms", not found["late"])):
                if is_reached and found[name] is None:
                    found[name] = passed_ms
            if None not in (found["agreed_ms"], found["decided_ms"]) or passed_ms > within_s * 1000:
                return found
            await asyncio.sleep(_POLL_S)


def polling_session(headers: Mapping[str, str] | None) -> aiohttp.ClientSession:
    """Return a session for short requests to the nodes, with an operator's headers."""
    return direct_session(timeout=aiohttp.ClientTimeout(total=_TIMEOUT_S), headers=headers)


async def stops_in_doubt(session: aiohttp.ClientSession, urls: Mapping[str, str]) -> int | None:
    """Return the number of trip stops in doubt on all nodes; None if a node does not answer."""
    total = 0
    for url in urls.values():
        try:
            async with session.get(f"{url}/metrics") as response:
                lines = (await response.text()).splitlines()
        except aiohttp.ClientError, TimeoutError:
            return None
        total += sum(int(float(line.removeprefix(_IN_DOUBT))) for line in lines if line.startswith(_IN_DOUBT))
    return total


async def compare_views(
    session: aiohttp.ClientSession, urls: Mapping[str, str], *, hold_all: bool
) -> tuple[dict[View, bool], list[str]]:
    """Return for each view whether the view is up to date and not stale; and the nodes that don't answer.

    With ``hold_all``, a node must have a view of every other node's point. Otherwise only its listed points count, as in
    a large network, where each node holds an area.
    """
    owners = {node_id: await _read_points(session, f"{url}/v1/points?node={node_id}") for node_id, url in urls.items()}
    own = {point_id: version for known in owners.values() for point_id, (version, _) in (known or {}).items()}
    views = {}
    for node_id, url in urls.items():
        known = await _read_points(session, f"{url}/v1/points?") or {}
        for point_id, owners_version in own.items():
            if point_id not in (owners[node_id] or {}) and (hold_all or point_id in known):
                version, is_stale = known.get(point_id, ((0, 0), True))
                views[node_id, point_id] = not is_stale and version >= owners_version
    return views, [node_id for node_id, known in owners.items() if known is None]


async def _read_points(session: aiohttp.ClientSession, url: str) -> PointVersions | None:
    """Return all points that a node lists; None if the node does not answer."""
    known: PointVersions = {}
    cursor = ""
    try:
        while True:
            async with session.get(f"{url}&limit={_PAGE}{cursor}") as response:
                page = await response.json()
            for item in page["items"]:
                known[item["id"]] = (item["witness"][0], item["witness"][1]), item["stale"]
            if not page.get("next_cursor"):
                return known
            cursor = f"&cursor={page['next_cursor']}"
    except aiohttp.ClientError, TimeoutError, KeyError:
        return None
