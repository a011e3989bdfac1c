"""A peer of another cluster responds, so nothing may say that it doesn't."""

import pytest

from sim.worlds.process import free_port
from tests.nodes.clients.command_runner import CommandRunner
from tests.nodes.clients.processes import NodeProcess, get
from tests.support.waiting import wait_until

pytestmark = [pytest.mark.system, pytest.mark.slow]


@pytest.fixture
def own_node(tmp_path):
    stranger = NodeProcess(tmp_path, "quay", free_port(), "--cluster", "trial")
    own = NodeProcess(tmp_path, "mill", free_port(), f"--peer=quay={stranger.url}")
    try:
        stranger.start()
        own.start()
        yield own
    finally:
        own.kill()
        stranger.kill()


def test_the_terminal_client_names_the_refusal(own_node):
    wait_until(lambda: get(own_node, "/v1/nodes")["items"][1]["reason_values"]["probes"])
    for _ in range(10):  # also while the circuit breaker is open
        assert "--cluster" in get(own_node, "/v1/reservations?driver_id=ana")["missing"][0]["refusal"]
    for group, code, *words in (
        ("client", 0, "nodes"),
        ("client", 0, "points"),
        ("client", 0, "reservations"),
        ("client", 6, "calendar", "quay.a"),
        ("station", 0, "list"),
        ("driver", 0, "list"),
    ):
        said = CommandRunner([own_node], group).run("--deadline=2", *words, code=code, width=300).output
        assert "--cluster" in said, said
        assert "respond" not in said, said
        assert "no answer" not in said, said
