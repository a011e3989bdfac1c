"""A node that a proxy publishes below a path: what it returns leads back there."""

from pathlib import Path

import pytest

from nodes.api.server.root_path import parse_root_path
from nodes.errors import ConfigError
from tests.nodes.running import Client, running_node

HEADERS = {"Idempotency-Key": "k"}


async def links(client: Client, root: str = "", **headers: str) -> list[str]:
    """Return the paths in ``Location`` and ``Link`` of a created reservation and of a list."""
    await client.create()
    body = {"point_id": "server1.centro-01", "driver_id": "ana", "duration_s": 1_800}
    made = await client.post(f"{root}/v1/reservations", body, headers=HEADERS | headers)
    await client.reserve()
    page = await client.get(f"{root}/v1/reservations?driver_id=ana&limit=1", headers=headers)
    assert (made.status, page.status) == (201, 200)
    return [made.headers["Location"].partition("server1.")[0], page.headers["Link"].partition("?")[0]]


async def test_a_node_with_a_root_path_is_reached_with_and_without_it(tmp_path: Path) -> None:
    """Health checks and other nodes don't come through the proxy."""
    async with running_node(tmp_path, root_path="/charging") as client:
        for path in ("/healthz", "/charging/healthz", "/charging/ui/", "/charging/docs", "/charging"):
            assert (await client.get(path, allow_redirects=path != "/charging")).status in (200, 308), path
        assert (await client.get("/charging", allow_redirects=False)).headers["Location"] == "/charging/"
        assert (await client.get("/chargingx/healthz")).status == 404
        assert await links(client, "/charging") == ["/charging/v1/reservations/", "</charging/v1/reservations"]


async def test_the_path_that_proxies_have_removed_is_added_again(tmp_path: Path) -> None:
    """Each of several proxies adds its own. Anything that isn't a path is ignored."""
    async with running_node(tmp_path) as client:
        assert await links(client) == ["/v1/reservations/", "</v1/reservations"]
        for sent, prefix in {"/a": "/a", "/a/": "/a", "/a, /b-2": "/a/b-2", "//x.org": "", "a": "", '/"': ""}.items():
            page = await client.get("/v1/reservations?driver_id=ana&limit=1", headers={"X-Forwarded-Prefix": sent})
            assert page.headers["Link"].startswith(f"<{prefix}/v1/reservations?"), sent


@pytest.mark.parametrize("text", ["charging", "//x.org", "/a b", "/a?b", "/ä"])
def test_an_invalid_root_path_is_rejected(text: str) -> None:
    with pytest.raises(ConfigError, match="--root-path"):
        parse_root_path(text)
    assert parse_root_path("/a/b/") == "/a/b"
    assert parse_root_path("/") == ""
