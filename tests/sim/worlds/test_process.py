"""Free ports and resource usage of processes."""

import os
import socket
import sys
from pathlib import Path

import pytest

from nodes.api.server.uvicorn_server import listen
from sim.city.city import build_city
from sim.engine.randomness import Randomness
from sim.scenario.schema import Network
from sim.worlds.local import LocalWorld
from sim.worlds.process import ChildError, free_port, reserve_port, resource_usage


def test_a_free_port_is_handed_out_once() -> None:
    """Among 1,000 random ports of 22,528, about 22 would be repeated."""
    ports = [free_port() for _ in range(1_000)]
    assert len(set(ports)) == len(ports)
    assert not reserve_port(ports[-1])


def test_a_reserved_port_refuses_connections_until_a_server_listens_on_it() -> None:
    port = free_port()
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", port))
    with listen("127.0.0.1", port) as server:
        server.listen()
        socket.create_connection(("127.0.0.1", port)).close()
        assert not reserve_port(port)


@pytest.mark.skipif(sys.platform != "linux", reason="there is no /proc")
def test_a_running_process_has_used_cpu_time_and_memory() -> None:
    used = resource_usage(os.getpid())
    assert used is not None
    assert used["cpu_s"] > 0
    assert 10_000_000 < used["rss_peak_bytes"] < 100_000_000_000


def test_the_usage_of_a_process_that_does_not_run_is_unknown() -> None:
    """A node may be down when the run ends."""
    assert resource_usage(None) is None
    assert resource_usage(2**22 + 1) is None


def test_a_points_file_of_somebody_else_is_not_overwritten(tmp_path: Path) -> None:
    """``recarga up --data`` may name any folder. At the next start, the file is the node's own."""
    city = build_city(Network(nodes=1, points_per_node=1), 1.0, Randomness(1))
    world = LocalWorld(city, tmp_path)
    file = tmp_path / "server1.points.json"
    file.write_text("mine")
    with pytest.raises(ChildError, match="is not from an earlier start of this node"):
        world._prepare_node("server1", "mqtt://127.0.0.1:1")
    assert file.read_text() == "mine"
    file.unlink()
    for _ in range(2):
        world._prepare_node("server1", "mqtt://127.0.0.1:1")
