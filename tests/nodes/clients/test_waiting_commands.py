"""Commands for any point, the line and several days. The site is at another node than the one that is asked."""

from datetime import UTC, datetime, timedelta

import pytest

from tests.nodes.clients.command_runner import CommandRunner
from tests.nodes.clients.processes import NodeProcess, open_yard

pytestmark = [pytest.mark.system, pytest.mark.long]
Nodes = tuple[NodeProcess, NodeProcess]
TODAY = datetime.now(UTC).date()


@pytest.fixture(scope="module", autouse=True)
def yard(nodes: Nodes) -> None:
    open_yard(nodes)


def day(days: int) -> str:
    return str(TODAY + timedelta(days))


def any_point(days: int) -> tuple[str, ...]:
    return "reserve", "server2.a", "--any", "--from", f"{day(days)}T08:00Z", "--for", "9h"


def test_a_driver_gets_another_point_or_waits_and_leaves(client: CommandRunner) -> None:
    assert client.one(*any_point(2), "--driver", "rui")["point_id"] == "server2.a"
    assert client.run(*any_point(2), "--driver", "rita").stdout.startswith("reserved: server2.b, ")
    assert client.one(*any_point(2), code=4)["type"].endswith("site-full")
    text, entry_id = client.run(*any_point(2), "--wait").stdout.splitlines()
    assert "08:00–17:00: number 1 in line" in text
    assert client.run("waiting").stdout == f"{entry_id}  {text}\n"
    assert client.one("cancel", entry_id)["status"] == "CANCELED"
    assert client.run("waiting").stdout == "no places in line\n"


def test_each_day_has_its_own_result_and_a_range_is_cancelled(client: CommandRunner) -> None:
    for driver in ("rui", "rita"):
        client.run(*any_point(6), "--driver", driver)
    week = (
        "repeat",
        "server2.a",
        "--any",
        "--days",
        "mon,tue,wed,thu,fri,sat,sun",
        "--from",
        "8:00",
        "--until",
        "17:00",
    )
    days = ("--first-day", day(5), "--last-day", day(8))
    assert [result["status"] for result in client.lines(*week, *days, code=4)] == [201, 409, 201, 201]
    assert "number 1 in line" in client.run(*week, "--first-day", day(6), "--last-day", day(6), "--wait").stdout
    assert "is not a day" in client.run("cancel-days", day(6), "soon", code=2).stderr
    assert [item["status"] for item in client.lines("cancel-days", day(6), day(7))] == ["CANCELED"] * 2
    assert len(client.lines("reservations")) == 2
    assert client.lines("waiting") == []


def test_a_series_over_the_drivers_own_series_blames_no_other_driver(client: CommandRunner) -> None:
    week = ("repeat", "server2.b", "--days", "mon,tue,wed,thu,fri,sat,sun", "--from", "8:00", "--until", "17:00")
    client.run(*week, "--first-day", day(9), "--last-day", day(9), "--driver", "zita")
    client.run(*week, "--first-day", day(10), "--last-day", day(10), "--driver", "rui")
    again = (*week, "--first-day", day(9), "--last-day", day(10), "--driver", "zita")
    own, foreign = client.run(*again, code=4).stdout.splitlines()
    assert ("is yours" in own, "is yours" in foreign) == (True, False)
    assert [set(result) for result in client.lines(*again, code=4)] == [{"day", "status", "body"}] * 2


def test_a_site_has_no_limit_and_a_group_keeps_a_point(nodes: Nodes, client: CommandRunner) -> None:
    site = CommandRunner(nodes[:1], "site")
    assert site.run("set", "server1.gate", "--point", "c").stdout.split()[-5:] == ["server1.gate", "–", "1", "–", "–"]
    group = CommandRunner(nodes[:1], "group")
    group.run("set", "server1.guards", "gil")
    assert "its points: server1.c" in group.run("points", "server1.guards", "server1.c").stdout
    client.run("reserve", "server1.c", code=3)
    assert "only for certain drivers" in client.run("point", "show", "server1.c").stdout
    assert "write ''" in group.run("points", "server1.guards", code=2).stderr
    kept = group.one("set", "server1.guards")
    assert (kept["drivers"], kept["points"]) == (["gil"], ["server1.c"])
    emptied = group.one("set", "server1.guards", "")
    assert (emptied["drivers"], emptied["points"]) == ([], ["server1.c"])
    group.run("set", "server1.guards", "gil")
    released = group.one("points", "server1.guards", "")
    assert (released["drivers"], released.get("points", [])) == (["gil"], [])
