"""``recarga client figures``, run against real nodes."""

import pytest

from tests.nodes.clients.command_runner import CommandRunner
from tests.nodes.clients.processes import NodeProcess

pytestmark = [pytest.mark.system, pytest.mark.long]


def test_a_day_and_a_month_are_printed_for_the_network(nodes: tuple[NodeProcess, NodeProcess]) -> None:
    client = CommandRunner(nodes[:1])
    found = client.one("figures", "2026-03-29", "--time-zone", "Europe/Berlin")
    assert (found["nodes"], len(found["current"]["steps"])) == (["server1", "server2"], 23)
    assert len(client.one("figures", "2024-02", "--server", "server2")["current"]["steps"]) == 29
    printed = client.run("figures", "yesterday", "--time-zone", "America/Recife").stdout
    for part in ("23:00", "total", "day before", "server1, server2", "America/Recife"):
        assert part in printed
    assert "mês anterior" in client.run("figures", "month", "--language", "pt").stdout
    assert "is no day" in client.run("figures", "2026-13", code=2).stderr
    assert "IANA time zone" in client.run("figures", "--time-zone", "Mars/Base", code=2).stderr
