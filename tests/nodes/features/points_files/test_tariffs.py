"""Tariffs and groups in points files, and how a file and the API go together."""

import copy
import json
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from nodes.features.points_files import read_points_file
from nodes.features.points_files.points_file import digest_of
from nodes.util.documents import DocumentError
from tests.nodes.features.points_files.points_files import LOCATIONS
from tests.nodes.running import Client, running_node

POINT = "location: {lat: 1, lon: 2}, name: P"
FILE = f"""
defaults: {{currency: EUR, max_power_w: 22000, connector: CCS2, tariff: standard}}
tariffs:
  standard: {{energy: 0.289, groups: {{staff: cheap}}}}
  cheap: {{energy: 0.10}}
groups: {{staff: [ana]}}
points:
  - {{id: a, {POINT}}}
  - {{id: b, {POINT}, price_per_kwh_minor: 70}}
  - {{id: c, {POINT}, tariff: {{energy: 0.50}}}}
  - {{id: d, {POINT}, price_per_kwh_minor: 80}}
  - {{id: e, {POINT}}}
sites:
  - id: depot
    limit_a: 63
    time_zone: Europe/Berlin
    points: [c, d, e]
    tariff: {{energy: 0.60, times: [{{from: "22:00", until: "06:00", energy: 0.60, per_min: 0.01}}]}}
"""


def written(folder: Path, text: str, name: str = "points.yaml") -> Path:
    (folder / name).write_text(text, encoding="utf-8")
    return folder / name


async def prices(client: Client) -> dict[str, Any]:
    points = (await client.get("/v1/points")).body["items"]
    return {each["id"][8:]: ((each["tariff_id"] or "")[8:], each["price_per_kwh_minor"]) for each in points}


@pytest.mark.slow
async def test_a_file_makes_versions_only_when_its_entries_change(tmp_path: Path) -> None:
    path = written(tmp_path, FILE)
    expected = {"a": ("standard.v1", 29), "b": ("", 70), "c": ("point-c.v1", 50)}
    expected |= dict.fromkeys("de", ("site-depot.v1", 60))
    async with running_node(tmp_path, points=path) as client:
        assert await prices(client) == expected
        await client.send("PUT", "/v1/tariffs/standard", {"energy": 0.35})
        await client.send("PUT", "/v1/groups/staff/drivers/bob")
        ver = client.node.actor.journal.ver
    async with running_node(tmp_path, points=path) as client:
        assert await prices(client) == expected | {"a": ("standard.v2", 35)}
        assert (await client.reserve(point_id="server1.a", driver_id="bob")).body["tariff_id"] == "server1.cheap.v1"
        assert client.node.actor.journal.ver == ver + 1
    written(tmp_path, FILE.replace("0.289", "0.31").replace("[ana]", "[eva]").replace("energy: 0.60,", "energy: 0.61,"))
    async with running_node(tmp_path, points=path) as client:
        expected |= {"a": ("standard.v3", 31)} | dict.fromkeys("de", ("site-depot.v2", 61))
        assert await prices(client) == expected
        assert (await client.get("/v1/groups/staff")).body["drivers"] == ["eva"]
        await client.create("f", currency="EUR", tariff="standard")
    written(tmp_path, FILE.replace("EUR", "USD"))
    with pytest.raises(DocumentError, match=r"tariffs.standard: .* server1.f has the currency EUR"):
        async with running_node(tmp_path, points=path):
            pass


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("energy: 0.289", "enrgy: 0.289, energy: 1", r":4:\d+: tariffs.standard.enrgy: unknown key"),
        ("tariff: standard", "tariff: standrd", "defaults.tariff: this file has no tariff 'standrd'; did you mean"),
        ("staff: cheap", "staf: cheap", "groups.staf: there is no group staf; did you mean"),
        ("energy: 0.10", "energy: 0.10, currency: USD", "the tariff cheap is in USD"),
        ("[ana]", "[007]", r"groups.staff\[0\]: expected a driver's id as text"),
        ("    time_zone: Europe/Berlin\n", "", "has local times, so d needs a time_zone"),
        ("{energy: 0.50}", "0.289", r"points\[2\].tariff: expected a tariff, such as"),
        ("{energy: 0.50}", "none", r"points\[2\].price_per_kwh_minor: required"),
    ],
)
def test_mistakes_are_refused_with_their_place(tmp_path: Path, old: str, new: str, message: str) -> None:
    with pytest.raises(DocumentError, match=message):
        read_points_file(written(tmp_path, FILE.replace(old, new)))


def test_a_price_with_more_decimals_than_its_currency_becomes_one_tariff(tmp_path: Path) -> None:
    rows = "a,1,2,22,CCS2,0.289\nb,1,2,22,CCS2,0.289\nc,1,2,22,CCS2,0.30000000000000004\nd,1,2,22,CCS2,\n"
    written(tmp_path, f"id,lat,lon,power kW,connector,price EUR\n{rows}", "points.csv")
    written(tmp_path, '{"energy": 0.5, "currency": "EUR"}', "other.json")
    file = read_points_file(
        written(tmp_path, "file: points.csv\ntariffs: {other: other.json}\ndefaults: {tariff: other}")
    )
    assert [(each.spec.tariff, each.spec.price_per_kwh_minor) for each in file.entries] == [
        ("eur-0-289", 29),
        ("eur-0-289", 29),
        (None, 30),
        ("other", 50),
    ]
    assert json.loads(file.catalog.tariffs["eur-0-289"].short_form) == {"currency": "EUR", "energy": 0.289}
    assert file.warnings == []


def ocpi_file(folder: Path, *components: dict[str, Any]) -> Path:
    location = copy.deepcopy(next(value for key, value in LOCATIONS.items() if key in ("locations", "data"))[0])
    location["evses"] = location["evses"][:1]
    for level in (location, location["evses"][0], *location["evses"][0]["connectors"]):
        level.pop("price_per_kwh_minor", None)
        level["tariff_ids"] = ["T 1"]
    tariff = {"id": "T 1", "currency": "EUR", "elements": [{"price_components": list(components)}]}
    return written(folder, json.dumps({"locations": [location], "tariffs": [tariff]}), "locations.json")


async def test_an_ocpi_tariff_is_billed_whole(tmp_path: Path) -> None:
    energy = {"type": "ENERGY", "price": 0.25, "vat": 10, "step_size": 1}
    path = ocpi_file(tmp_path, energy, {"type": "FLAT", "price": 0.5, "vat": 20, "step_size": 1})
    async with running_node(tmp_path, points=path) as client:
        ((slug, price),) = (await prices(client)).items()
        assert price == ("t-1.v1", 28)
        assert (await client.get(f"/v1/points/server1.{slug}/quote?energy_wh=20000")).body["cost_minor"] == 610


@pytest.mark.slow
async def test_an_upgrade_changes_no_price(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    path = ocpi_file(tmp_path, {"type": "ENERGY", "price": 0.289, "vat": 10, "step_size": 1})
    (entry,) = read_points_file(path).entries
    async with running_node(tmp_path) as client:
        await client.node.import_points(
            [(entry.slug, replace(entry.former, file_digest=digest_of(entry.slug, entry.former)))]
        )
    for _ in range(2):
        async with running_node(tmp_path, points=path) as client:
            assert await prices(client) == {entry.slug: ("", 29)}
    assert caplog.text.count(f"an earlier version read (server1.{entry.slug}: t-1)") == 1


def test_a_group_that_pays_no_tax_gets_a_warning(tmp_path: Path) -> None:
    taxed = FILE.replace("energy: 0.289,", "energy: 0.289, vat: 19, tax_included: true,")
    warning = "groups.staff: the tariff cheap has no taxes, and doesn't get those of this one (tariff standard)"
    assert warning in read_points_file(written(tmp_path, taxed)).warnings
    assert warning not in read_points_file(written(tmp_path, FILE)).warnings
