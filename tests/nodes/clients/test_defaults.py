"""With default settings, commands do what their user means. Run against real nodes."""

import json
from datetime import datetime, timedelta
from zoneinfo import ZoneInfo

import pytest

from sim.worlds.process import free_port
from tests.nodes.clients.command_runner import CommandRunner
from tests.nodes.clients.processes import NodeProcess, wait_for_points, write_points
from tests.nodes.web.network import ask

pytestmark = [pytest.mark.system, pytest.mark.long]
POINT = {"name": "Gate", "max_power_w": 22_000, "price_per_kwh_minor": 49}
TAX = {"currency": "BRL", "energy": 0.5, "tax_included": False}


@pytest.mark.parametrize(("point", "zone"), [("server2.b", "Pacific/Kiritimati"), ("server2.c", "Pacific/Pago_Pago")])
def test_the_days_of_a_series_are_the_points(nodes, point, zone):
    client = CommandRunner(nodes[1:])
    client.driver = zone[-4:]
    client.run("point", "change", point, "--time-zone", zone)
    tomorrow = datetime.now(ZoneInfo(zone)).date() + timedelta(1)
    start, end = ("06:00", "07:00") if point == "server2.b" else ("22:00", "23:00")  # another day in UTC
    series = ("--from", start, "--until", end, "--days", "mon,tue,wed,thu,fri,sat,sun")
    days = client.lines("repeat", point, *series, "--last-day", str(tomorrow + timedelta(2)))
    assert days[0]["day"] == str(tomorrow)
    assert client.one("cancel-days", days[1]["day"], days[1]["day"])["id"] == days[1]["body"]["id"]
    assert client.one("cancel-days", "tomorrow", "tomorrow")["id"] == days[0]["body"]["id"]


def test_a_new_point_has_the_currency_of_its_tariff_or_its_node(nodes):
    client = CommandRunner(nodes[:1])
    url = nodes[0].url
    for slug in "abc":
        client.run("point", "change", f"server2.{slug}", "--currency", "JPY", "--price", "50")
    assert ask(f"{url}/v1/points", "POST", POINT | {"id": "server2.d"}).json["currency"] == "JPY"
    create = ("point", "create", "--name", "Gate", "--kw", "22", "--price", "49")
    at_owner = CommandRunner(nodes[1:])
    created = at_owner.one(*create, "server2.e")
    assert (created["currency"], created["price_per_kwh_minor"]) == ("JPY", 49)
    assert ask(f"{url}/v1/tariffs/server2.euros", "PUT", {"currency": "EUR", "energy": 0.5}).status == 200
    assert ask(f"{url}/v1/points", "POST", POINT | {"id": "server2.f", "tariff": "euros"}).json["currency"] == "EUR"
    refused = ask(f"{url}/v1/points", "POST", POINT | {"id": "server2.g"})
    assert refused.status == 422 and "currency: is required" in refused.json["detail"]
    assert "--currency" in at_owner.run(*create, "server2.g", code=2).stderr
    assert at_owner.one(*create, "server2.g", "--currency", "EUR")["currency"] == "EUR"


def test_a_tariff_with_a_slip_is_refused_and_can_be_meant(nodes, tmp_path):
    tariff = CommandRunner(nodes[:1], "tariff")
    file = tmp_path / "tariff.json"

    def save(data, code):
        file.write_text(json.dumps(data))
        return tariff.run("set", "server1.slip", str(file), code=code).stderr

    assert "'0.19 %' if that is meant" in save(TAX | {"vat": 0.19}, 2)
    assert save(TAX | {"vat": "0.19 %"}, 0) == ""
    save(TAX | {"vat": 0.19}, 0)  # the tariff in force
    in_ocpi = {"type": "ENERGY", "price": 2, "vat": 0.19}
    assert "'0.19 %' if that is meant" in save({"elements": [{"price_components": [in_ocpi]}]}, 2)
    save({"elements": [{"price_components": [in_ocpi | {"vat": "0.19 %"}]}]}, 0)
    slow = {"price_components": [{"type": "ENERGY", "price": 1}], "restrictions": {"max_power": 22}}
    assert "or 0 if that is meant" in save({"elements": [slow]}, 2)
    save({"elements": [slow, {"price_components": [{"type": "ENERGY", "price": 0}]}]}, 0)


def test_a_node_restarts_with_a_slip_that_it_has_stored(tmp_path):
    file = write_points(tmp_path / "hill.json", "hill", tariff="standard")
    points = json.loads(file.read_text())
    node = NodeProcess(tmp_path, "hill", free_port(), "--points", str(file))
    for vat in ("0.19 %", 0.19):
        file.write_text(json.dumps(points | {"tariffs": {"standard": TAX | {"vat": vat}}}))
        try:
            node.start()
            wait_for_points(node, 3)
            assert ask(f"{node.url}/v1/tariffs/hill.standard").json["version"] == 1
        finally:
            node.kill()


def test_an_export_has_all_nodes_bills_or_fails_and_replaces_only_an_export(nodes, tmp_path):
    client = CommandRunner(nodes[:1])
    for point in ("server1.a", "server2.a"):
        client.run("stop", client.one("start", point)["id"], "--kwh", "0")
    bills = CommandRunner(nodes[:1], "bills")
    bills.driver = ""
    assert len(bills.lines("list")) == 2
    file = tmp_path / "month"
    for form in (("--locale", "pt-BR"), ("--ocpi", "2.3.0"), ("--locale", "en")):
        bills.run("export", str(file), *form)
        assert "server1.b1" in file.read_text() and "server2.b1" in file.read_text()
    staff = tmp_path / "staff.csv"
    staff.write_text("id;name\n1;Ines\n")
    assert "is not an export of bills" in bills.run("export", str(staff), code=2).stderr
    assert staff.read_text() == "id;name\n1;Ines\n"
    file.write_text(file.read_text().replace("reason", "reason,paid", 1))
    assert "is not an export of bills" in bills.run("export", str(file), code=2).stderr
    file.unlink()
    nodes[1].kill()
    for target in (str(tmp_path / "short.csv"), "-"):
        failed = bills.run("export", target, code=6)
        assert "the bills of server2" in failed.stderr and "--server" in failed.stderr and not failed.stdout
    assert not (tmp_path / "short.csv").exists()
    bills.run("export", str(file), "--server", "server1")
