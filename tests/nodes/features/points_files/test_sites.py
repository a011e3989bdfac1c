"""The sites of a points file: their errors, and how file and API go together."""

from pathlib import Path

import pytest

from nodes.features.points_files import read_points_file
from nodes.util.documents import DocumentError
from tests.nodes.running import running_node

POINTS = """defaults: {connector: Type 2, max_power_w: 11000, price_per_kwh_minor: 100}
points:
  - {id: a, name: A, location: {lat: -8, lon: -35}}
  - {id: b, name: B, location: {lat: -8, lon: -35}}
sites:
"""
DEPOT = "{id: depot, limit_w: 20000, points: [a]}"


def write(folder: Path, *sites: str) -> Path:
    (file := folder / "points.yaml").write_text(POINTS + ("".join(f"  - {site}\n" for site in sites) or "  []"))
    return file


@pytest.mark.parametrize(
    ("second", "message"),
    [
        ("{id: yard, limit_w: 9000, points: [b, a]}", "7:43: sites[1].points[1]: 'a' is in the site 'depot' already"),
        ("{id: yard, limit_w: 9000, points: [bb]}", "7:40: sites[1].points[0]: this file has no point 'bb'"),
        ("{id: yard, limit_w: 9000, points: [server2.b]}", "7:40: sites[1].points[0]: expected the id of a point of"),
        ("{id: yard, limit_w: 9, points: [b]}", "7:25: sites[1].limit_w: 9 W is too little"),
        ("{id: depot, limit_w: 9000, points: [b]}", "7:10: sites[1].id: expected a site with an id of its own"),
        ("{id: yard, limit_w: 9000, points: [b], prices: p.csv}", "7:5: sites[1].time_zone: a price file needs"),
    ],
)
def test_a_mistake_is_named_with_its_line(second: str, message: str, tmp_path: Path) -> None:
    with pytest.raises(DocumentError) as raised:
        read_points_file(write(tmp_path, DEPOT, second))
    assert f"points.yaml:{message}" in str(raised.value) and len(raised.value.problems) == 1


def test_a_file_that_names_a_table_adds_sites_and_their_prices(tmp_path: Path) -> None:
    (tmp_path / "t.csv").write_text(
        "id,name,latitude,longitude,power_kw,connector,price_per_kwh\na,A,-8,-35,11,Type 2,1\n"
    )
    (tmp_path / "p.csv").write_text("time,price\n1970-01-01T00:00,0.25\n1970-01-01T01:00,-0.5\n")
    site = "{id: depot, limit_a: 16, points: [a], time_zone: America/Recife, prices: p.csv}"
    (file := tmp_path / "points.yaml").write_text(f"file: t.csv\nsites: [{site}]")
    (entry,) = read_points_file(file).sites
    assert [(each.start_ms, each.price) for each in entry.site.prices] == [(10_800_000, 0.25), (14_400_000, -0.5)]
    assert entry.at_node("server7").points[0].point_id == "server7.a"


@pytest.mark.slow
async def test_the_file_changes_a_site_only_when_its_entry_is_edited(tmp_path: Path) -> None:
    async def start(*sites: str) -> dict[str, tuple[int | None, int]]:
        async with running_node(tmp_path, points=write(tmp_path, *sites)) as client:
            return {site.id: (site.limit_w, len(site.grid_limits)) for site in client.node.sites.all()}

    async with running_node(tmp_path, points=write(tmp_path, DEPOT)) as client:
        await client.send("PUT", "/v1/sites/depot", {"limit_w": 15_000, "points": ["a"]})
        await client.send("PUT", "/v1/sites/depot/limits/x", {"limit_w": 0, "end": "2999-01-01T00:00:00Z"})
        await client.send("PUT", "/v1/sites/yard", {"limit_w": 5_000, "points": ["b"]})
    yard = {"server1.yard": (5_000, 0)}
    assert await start(DEPOT) == {"server1.depot": (15_000, 1)} | yard
    with pytest.raises(DocumentError, match=r"6:45: sites\[0\].points\[1\]: server1.b is in the site server1.yard"):
        await start(DEPOT.replace("[a]", "[a, b]"))
    with pytest.raises(DocumentError, match=r"sites\[0\].scheduler: expected one of the schedulers"):
        await start(DEPOT.replace("}", ", scheduler: mine}"))
    assert await start(DEPOT.replace("20000", "9000")) == {"server1.depot": (9_000, 1)} | yard
    assert await start() == {"server1.depot": (9_000, 1)} | yard
    assert await start(DEPOT.replace("depot", "garage")) == {"server1.garage": (20_000, 1)} | yard


def test_a_site_says_how_its_price_file_is_read(tmp_path: Path) -> None:
    (tmp_path / "t.csv").write_text(
        "id,name,latitude,longitude,power_kw,connector,price_per_kwh\na,A,-8,-35,11,Type 2,1\n"
    )
    (tmp_path / "p.csv").write_text("time,net,gross\n1970-01-01T00:00,20,24\n1970-01-01T01:00,30,36\n")
    prices = "{file: p.csv, column: gross, unit: ct/kWh, vat: 20}"
    site = f"{{id: depot, limit_a: 16, points: [a], time_zone: UTC, prices: {prices}}}"
    (file := tmp_path / "points.yaml").write_text(f"file: t.csv\nsites: [{site}]")
    (entry,) = read_points_file(file).sites
    assert [each.price for each in entry.site.prices] == [0.2, 0.3]
