"""Keeps load tests away from nodes that are in real use."""

from collections.abc import Iterable

import aiohttp

from nodes.clients.errors import PROBLEM_PREFIX
from sim.errors import TargetError
from sim.util.wording import listed

_START_BYTES = 4_096


async def is_recarga(session: aiohttp.ClientSession, url: str) -> bool:
    """Whether a server answers the question about real use as a node does, or refuses the question as a node does."""
    try:
        async with session.get(f"{url}/v1/load-tests", allow_redirects=False) as response:
            start = await response.content.read(_START_BYTES)
    except aiohttp.ClientError:  # the test itself then says what is wrong with the server
        return False
    return b'"real_use"' in start or PROBLEM_PREFIX.encode() in start


async def read_real_use(session: aiohttp.ClientSession, url: str) -> list[str]:
    """Return the kinds of a node's data that no load test has made. Raises ``TargetError`` if the server doesn't say."""
    try:
        async with session.get(f"{url}/v1/load-tests", raise_for_status=True, allow_redirects=False) as response:
            return [str(kind) for kind in (await response.json())["real_use"]]
    except (aiohttp.ClientError, TimeoutError, ValueError, KeyError, TypeError) as error:
        raise TargetError(f"{url}: doesn't say whether it is in real use: {error}") from error


def refuse_real_use(url: str, kinds: list[str]) -> None:
    """Raise ``TargetError`` if a node has any kind of real data."""
    if kinds:
        raise TargetError(
            f"{url} is in real use: it has {listed(kinds)} that no load test has made. A test would take its points, start "
            "its stations and issue bills that stay. Test a new node with the same points file. To test a restored backup, "
            "or this node all the same, add --live-nodes (in Python: live_nodes=True)"
        )


async def register_load_test(session: aiohttp.ClientSession, urls: Iterable[str], test_id: str) -> None:
    """Tell the nodes the id that the names of a test's drivers and stations contain. Raises ``TargetError``."""
    for url in urls:
        try:
            async with session.put(f"{url}/v1/load-tests/{test_id}", raise_for_status=True):
                pass
        except (aiohttp.ClientError, TimeoutError) as error:
            raise TargetError(f"{url}: the load test cannot be registered: {error}") from error
