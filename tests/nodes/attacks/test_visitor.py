"""Set up as its guide says, a deployment lets a visitor without credentials do only what the manual lists as open.

The duo and the trio get the same visitor in ``tests/deploy``.
"""

import asyncio
import json
from contextlib import ExitStack

import pytest

from tests.sim.cli.commands import command, free_ports
from tests.support import visitor
from tests.support.visitor import FROM_OUTSIDE, answering, guides_proxy, registration

pytestmark = pytest.mark.system


def succeeds(folder, *arguments):
    with command(folder, *arguments) as started:
        said = started.end()
    assert said.code == 0, said.err
    return said.out.strip()


def url_of(started):
    return json.loads(started.wait_for_line('"ready"'))["url"]


def port_of(url):
    return int(url.rpartition(":")[2])


async def test_a_node_with_keys(tmp_path):
    succeeds(tmp_path, "keys", "new", "keys.json")
    token = succeeds(tmp_path, "token", "--keys", "keys.json", "--role", "operator", "--sub", "me")
    (tmp_path / "token").write_text(token)
    options = ("--id", "server1", "--port", "0", "--json", "--auth-keys", "keys.json")
    with command(tmp_path, "node", *options, "--points", str(visitor.DOCS.parent / "data/server1.yaml")) as node:
        url = url_of(node)
        await visitor.check_alone_and_behind_the_proxy(port_of(url))
        accept = ("station", "accept", "CP1", "--connector", "1=server1.salvador-01")
        await asyncio.to_thread(succeeds, tmp_path, *accept, "--node", url, "--token-file", "token")
        assert await registration(url, "CP1") == 401


@pytest.mark.parametrize("has_web", [False, True], ids=["node", "recarga web"])
async def test_the_nodes_of_recarga_up_serve_only_their_own_machine(tmp_path, has_web):
    port = free_ports(1)
    url = f"http://127.0.0.1:{port}"
    options = ("--nodes", "1", "--points-per-node", "3", "--port", str(port))
    with ExitStack() as running:
        running.enter_context(command(tmp_path, "up", *options)).wait_for_line("Ctrl-C stops everything")
        if has_web:
            url = url_of(running.enter_context(command(tmp_path, "web", "--node", url, "--port", "0", "--json")))
        with guides_proxy(port_of(url)) as public:
            found = await answering(public, FROM_OUTSIDE)
            if has_web:  # its own page is at the root, and it passes on only the API and the health checks
                found = {operation for operation in found if " /v1/" in operation}
            assert found == set()
            assert await registration(public, "STRANGER", FROM_OUTSIDE) == 403
            assert await registration(public, "NEIGHBOUR") == "Pending"
