"""``recarga site`` and drivers' needs, run against real nodes. The site is at another node than the one that is asked."""

import re
from pathlib import Path

import pytest

from tests.nodes.clients.command_runner import CommandRunner
from tests.nodes.clients.processes import NodeProcess

pytestmark = [pytest.mark.system, pytest.mark.long]
SITE = "server2.depot"


def test_a_site_is_defined_limited_and_deleted(nodes: tuple[NodeProcess, NodeProcess], tmp_path: Path) -> None:
    site = CommandRunner(nodes[:1], "site")
    file = tmp_path / "depot.yaml"
    assert "such as server1.depot" in site.run("show", "depot", code=2).stderr
    site.run("set", SITE, "--amperes", "63", "--point", "server2.a")
    changed = site.one("set", SITE, "--kw", "30", "--point", "a", "--point", "b")
    assert (changed["limit_a"], changed["limit_w"], len(changed["points"])) == (63, 30_000, 2)
    assert [each["point_id"] for each in site.one("set", SITE, "--without", "a")["points"]] == ["server2.b"]
    changed = site.one("set", SITE, "--kw", "")
    assert (changed["limit_a"], changed["limit_w"]) == (63, None)
    assert "a is not in the site" in site.run("set", SITE, "--without", "a", code=2).stderr
    file.write_text("limit_a: 32\npoints:\n  - a\n  - nowhere\n")
    assert (
        "depot.yaml:4:5: points[1]: there is no point server2.nowhere"
        in site.run("set", SITE, str(file), code=2).stderr
    )
    file.write_text("sites:\n  - {limit_a: 32, points: [nowhere]}\n")
    assert "depot.yaml:2:28: sites[0].points[0]: there is no" in site.run("set", SITE, str(file), code=2).stderr
    file.write_text("sites:\n  - {id: depot, limit_a: 32, points: [a], meter: {firm_limit_a: 6}}\n")
    site.run("set", SITE, str(file))
    assert "peak: 10 kW" in site.run("limit", SITE, "peak", "--kw", "10", "--for", "2h").stdout
    assert site.one("meter", SITE, "--kw", "-2,5")["limit_w"] == 12_500
    assert "server2.a  IDLE  0 kW  0 kW  –" in re.sub(" {2,}", "  ", site.run("power", SITE).stdout)
    assert site.run("check", SITE).stdout == "No point of this site has a station.\n"
    station = CommandRunner(nodes[:1], "station")
    station.run("accept", "ABSENT", "--connector", "1=server2.a")
    assert re.search(
        r"server2.a \(ABSENT\).*profile +None accepted.*to do .*Connect", site.run("check", SITE).stdout, re.DOTALL
    )
    for option, points in (("2=server2.b", ["server2.a", "server2.b"]), ("1=", ["server2.b"])):
        connectors = station.one("accept", "ABSENT", "--connector", option)["connectors"]
        assert [connector["point_id"] for connector in connectors.values() if connector["point_id"]] == points
    station.run("delete", "ABSENT")
    assert "no grid limit peek; did you mean 'peak'?" in site.run("lift", SITE, "peek", code=5).stderr
    assert site.one("lift", SITE, "peak")["grid_limits"] == []
    assert "3 × 32 A" in site.run("list").stdout
    site.run("delete", SITE)
    site.run("show", SITE, code=5)


def test_a_driver_states_and_changes_needs(client: CommandRunner) -> None:
    session = client.one("start", "server2.a", "--leave", "+3h", "--want-kwh", "40")
    assert session["wanted_wh"] == 40_000 and session["departure_ms"] > session["started_ms"]
    assert client.one("needs", session["id"], "--want-kwh", "12,5")["departure_ms"] == session["departure_ms"]
    assert client.run("needs", session["id"], "--leave", "").stdout == "departure: –; energy: 12.50 kWh\n"
    client.run("stop", session["id"])
