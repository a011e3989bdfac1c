"""Runs HAProxy with the shipped configuration, and nginx with the manual's, in front of a node."""

import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from bench.release import ROOT
from bench.servers import Server, running
from sim.worlds.process import free_port

_NGINX_FOLDERS = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")


def program_of(name: str) -> str | None:
    """Return the path of a proxy's program, if the proxy is installed."""
    return shutil.which(name, path=f"{os.environ['PATH']}:/usr/sbin")


@contextmanager
def haproxy(node_port: int, connections: int = 8_000) -> Iterator[Server]:
    """Run HAProxy on a free port."""
    port = free_port()
    text = (ROOT / "docker/haproxy/common.cfg").read_text()
    text = text.replace("bind :9000", f"bind 127.0.0.1:{port}").replace("maxconn 8000", f"maxconn {connections}")
    with TemporaryDirectory(prefix="recarga-proxy-") as folder:
        file = Path(folder, "haproxy.cfg")
        file.write_text(f"{text}\nbackend node\n  server process1 127.0.0.1:{node_port}\n")
        with running([str(program_of("haproxy")), "-db", "-f", str(file)], port) as server:
            yield server


@contextmanager
def nginx(node_port: int, connections: int = 8_000) -> Iterator[Server]:
    """Run nginx on a free port. The node is below the path ``/charging``."""
    port = free_port()
    block = (ROOT / "docs/guides/add_a_proxy_and_tls.md").read_text().split("```nginx")[1].partition("```")[0]
    block = block.replace("listen 80", f"listen 127.0.0.1:{port}").replace(":8001", f":{node_port}")
    folders = "".join(f"{name}_temp_path {name};" for name in _NGINX_FOLDERS)
    with TemporaryDirectory(prefix="recarga-proxy-") as folder:
        file = Path(folder, "nginx.conf")
        file.write_text(
            "daemon off; master_process off; pid pid;"
            f"events {{ worker_connections {2 * connections}; }} http {{ access_log off; {folders} {block} }}"
        )
        with running([str(program_of("nginx")), "-e", "stderr", "-p", folder, "-c", str(file)], port) as server:
            yield server
