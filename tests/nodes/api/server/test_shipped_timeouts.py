"""Each hop keeps an idle connection for longer than the hop before it, so that no request meets a closing connection."""

import math
import re
from pathlib import Path

import aiohttp

from nodes.api.server.uvicorn_server import uvicorn_config
from nodes.cluster.peers.http_peers import open_session
from nodes.config import Limits
from nodes.runtime import http_web
from sim.worlds import http_client

ROOT = Path(__file__).parents[4]
MARGIN_S = 10


def number_in(path, setting):
    (number,) = re.findall(rf"^ *(?:default-server )?{setting} (\d+)s?;?$", (ROOT / path).read_text(), re.MULTILINE)
    return int(number)


async def test_the_idle_timeouts_grow_from_the_callers_to_the_node():
    haproxy = "docker/haproxy/common.cfg"
    async with open_session(1) as of_peers_and_web, aiohttp.ClientSession() as of_clients:
        callers_s = [session.connector._keepalive_timeout for session in (of_peers_and_web, of_clients)]
    callers_s += [http_client._IDLE_S, http_web._KEEP_ALIVE_S]
    nginx_upstream_s = number_in("docs/guides/add_a_proxy_and_tls.md", "keepalive_timeout")
    haproxy_callers_s = number_in(haproxy, "timeout http-keep-alive")
    halvings = math.log2(number_in(haproxy, "maxconn")) + 1
    haproxy_pool_s = number_in(haproxy, "pool-purge-delay") * halvings
    node_s = uvicorn_config(None, "127.0.0.1", 0, Limits()).timeout_keep_alive

    assert max(*callers_s, nginx_upstream_s) + MARGIN_S <= haproxy_callers_s
    assert max(*callers_s, nginx_upstream_s, haproxy_pool_s) + MARGIN_S <= node_s
