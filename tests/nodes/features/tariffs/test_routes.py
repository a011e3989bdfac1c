"""``/v1/tariffs``, ``/v1/groups`` and quotes: which tariff a point has, and which one a driver pays by."""

from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from tests.nodes.running import CENTRO, MINUTE, POINT, Client, ok, running_node

STANDARD = {"currency": "BRL", "energy": 0.289, "idle": {"after_min": 10, "per_min": 0.10}}
NIGHT = {"currency": "BRL", "energy": 0.40, "times": [{"from": "22:00", "until": "06:00", "energy": 0.20}]}


async def put(client: Client, name: str, tariff: dict[str, Any] = STANDARD, **changes: Any) -> Any:
    return await ok(client, "PUT", f"/v1/tariffs/{name}", tariff | changes)


async def with_staff(client: Client) -> None:
    """Give the point a tariff under which ana pays less."""
    await ok(client, "PUT", "/v1/groups/staff", {"drivers": ["ana"]})
    await put(client, "cheap", {"currency": "BRL", "energy": 0.11})
    await put(client, "standard", groups={"staff": "cheap"})
    assert (await client.create(tariff="standard")).status == 201


def price(record: dict[str, Any]) -> tuple[str | None, int]:
    return record["tariff_id"], record["price_per_kwh_minor"]


async def test_a_driver_pays_by_the_version_of_their_reservation_also_after_a_restart(tmp_path: Path) -> None:
    async with running_node(tmp_path) as client:
        first = await put(client, "standard")
        assert (await put(client, "standard"))["id"] == first["id"] == "server1.standard.v1"
        await client.create(tariff="standard")
        reserved = (await client.reserve(minute=1)).body
        assert price(reserved) == ("server1.standard.v1", 29)
        assert (await put(client, "standard", energy=0.5))["points"] == 1
        assert price(await ok(client, "GET", CENTRO)) == ("server1.standard.v2", 50)
    async with running_node(tmp_path) as client:
        session = await ok(client, "POST", f"/v1/reservations/{reserved['id']}/start", {})
        assert price(session) == ("server1.standard.v1", 29)
        assert price((await client.reserve(minute=120, key="later")).body) == ("server1.standard.v2", 50)
        old = await ok(client, "GET", "/v1/tariffs/server1.standard.v1")
        assert (old["tariff"], old["short_form"], old["points"]) == (first["tariff"], STANDARD, 0)
        assert [each["version"] for each in (await ok(client, "GET", "/v1/tariffs/standard/versions"))["items"]] == [
            2,
            1,
        ]


async def test_both_forms_of_ocpi_are_read_back_as_the_same_prices(client: Client) -> None:
    first = await put(client, "a", vat=25, tax_included=False)
    for form in ("2.2.1", "2.3.0"):
        written = (await ok(client, "GET", f"/v1/tariffs/a?form={form}"))["tariff"]
        assert ("tax_included" in written) == (form == "2.3.0")
        assert (await put(client, "b", written))["summary"] == first["summary"]


async def test_a_point_has_its_own_tariff_else_its_sites_else_its_own_price(client: Client) -> None:
    await put(client, "standard")
    await put(client, "night", NIGHT, times=[{"days": "mon-sun", "from": "00:00", "until": "00:01", "energy": 0.4}])
    await client.create(price_per_kwh_minor=150)
    site = {"limit_a": 63, "points": ["centro-01"], "tariff": "night", "time_zone": "America/Recife"}
    await ok(client, "PUT", "/v1/sites/depot", site)
    point = await ok(client, "GET", CENTRO)
    assert (price(point), point["time_zone"]) == (("server1.night.v1", 40), "America/Recife")
    for change, expected in (
        ({"tariff": "standard"}, ("server1.standard.v1", 29)),
        ({"name": "Other"}, ("server1.standard.v1", 29)),
        ({"tariff": "none"}, (None, 150)),
        ({"tariff": ""}, ("server1.night.v1", 40)),
        ({"price_per_kwh_minor": 77}, (None, 77)),
        ({"tariff": ""}, ("server1.night.v1", 40)),
    ):
        assert price(await ok(client, "PATCH", CENTRO, change)) == expected, change
    assert (await client.get("/")).body[0]["preco_kwh"] == 0.40
    await ok(client, "DELETE", "/v1/sites/depot")
    assert price(await ok(client, "GET", CENTRO)) == (None, 77)


async def test_a_point_without_a_price_of_its_own_never_becomes_free(client: Client) -> None:
    await put(client, "standard")
    bare = {name: value for name, value in POINT.items() if name != "price_per_kwh_minor"} | {"id": "centro-01"}
    assert (await client.post("/v1/points", bare)).body["errors"][0]["field"] == "price_per_kwh_minor"
    await ok(client, "POST", "/v1/points", bare | {"tariff": "standard"})
    for name in ("", "none"):
        assert "no price of its own" in (await client.send("PATCH", CENTRO, {"tariff": name})).body["detail"]
    await ok(client, "PUT", "/v1/sites/depot", {"limit_a": 63, "points": ["centro-01"], "tariff": "standard"})
    await ok(client, "PATCH", CENTRO, {"tariff": ""})
    await ok(client, "DELETE", "/v1/sites/depot")
    assert price(await ok(client, "GET", CENTRO)) == ("server1.standard.v1", 29)


async def test_what_does_not_fit_is_refused_with_its_place_and_changes_nothing(client: Client) -> None:
    await with_staff(client)
    await put(client, "night", NIGHT)
    await put(client, "euro", currency="EUR")
    before = await ok(client, "GET", "/v1/tariffs")
    site = {"limit_a": 63, "points": ["b"]}
    await client.create("b")
    for method, path, body, words in (
        ("PUT", "/v1/tariffs/x", STANDARD | {"enrgy": 1}, "enrgy: unknown key"),
        ("PUT", "/v1/tariffs/x", {"energy": 1}, "currency: "),
        ("PUT", "/v1/tariffs/x", STANDARD | {"energy": 10**30}, "expected"),
        ("PUT", "/v1/tariffs/none", STANDARD, "not none or preview"),
        ("PUT", "/v1/tariffs/x", STANDARD | {"groups": {"staf": "cheap"}}, "groups.staf: there is no group staf; did"),
        ("PUT", "/v1/tariffs/x", STANDARD | {"groups": {"staff": "euro"}}, "groups.staff: the tariff euro is in EUR"),
        ("PUT", "/v1/tariffs/x", STANDARD | {"groups": {"staff": "standard"}}, "has groups itself"),
        ("PUT", "/v1/tariffs/x", STANDARD | {"groups": ["staff"]}, "groups: expected"),
        ("PUT", "/v1/tariffs/cheap", STANDARD | {"groups": {"staff": "night"}}, "so it can't have any"),
        ("PUT", "/v1/tariffs/cheap", NIGHT, "server1.centro-01 needs a time_zone"),
        ("PUT", "/v1/tariffs/standard", NIGHT, "server1.centro-01 needs a time_zone"),
        ("PUT", "/v1/tariffs/standard", STANDARD | {"currency": "EUR", "groups": {}}, "has the currency BRL"),
        ("PUT", "/v1/tariffs/x", before["items"][0]["tariff"] | {"start_date_time": "2999-01-01T00:00:00Z"}, "start_"),
        ("PATCH", CENTRO, {"tariff": "night"}, "needs a time_zone"),
        ("PATCH", CENTRO, {"tariff": "euro"}, "has the currency BRL"),
        ("POST", "/v1/points", POINT | {"id": "c", "tariff": "x"}, "there is no tariff x"),
        ("PUT", "/v1/sites/depot", site | {"tariff": "nigt"}, "tariff: there is no tariff nigt; did you mean"),
        ("PUT", "/v1/sites/depot", site | {"tariff": "night"}, "server1.b needs a time_zone"),
        ("DELETE", "/v1/tariffs/standard", None, "used by server1.centro-01"),
        ("DELETE", "/v1/tariffs/cheap", None, "used by the tariff standard"),
        ("DELETE", "/v1/groups/staff", None, "in the groups of standard"),
    ):
        reply = await client.send(method, path, body)
        assert reply.status in (409, 422) and words in reply.body["detail"], (path, body, reply.body)
    assert await ok(client, "GET", "/v1/tariffs") == before


async def test_a_deleted_tariff_keeps_its_versions_and_their_numbers(tmp_path: Path) -> None:
    async with running_node(tmp_path) as client:
        await put(client, "a")
        await ok(client, "DELETE", "/v1/tariffs/a")
    async with running_node(tmp_path) as client:
        for name in ("a", "server1.a.v2", "server1.a.v3"):
            assert (await client.get(f"/v1/tariffs/{name}")).problem == "unknown-tariff"
        assert (await ok(client, "GET", "/v1/tariffs/server1.a.v1"))["short_form"] == STANDARD
        assert (await put(client, "a"))["version"] == 3


async def test_a_group_has_its_own_tariff_at_any_node_and_on_trips(client: Client, tmp_path: Path) -> None:
    await with_staff(client)
    async with running_node(tmp_path / "2", "server2", peers={"server1": client.url}) as other:
        assert price((await other.reserve(point_id="server1.centro-01")).body) == ("server1.cheap.v1", 11)
        assert price((await client.reserve(100, key="bob", driver_id="bob")).body) == ("server1.standard.v1", 29)
        await ok(other, "PUT", "/v1/tariffs/server1.cheap", {"energy": 0.12})
        await ok(other, "PUT", "/v1/groups/server1.staff/drivers/b%2Fob")
        assert price(await ok(client, "GET", CENTRO)) == ("server1.standard.v2", 29)
        start_ms = client.node.clock.now_ms() + 200 * MINUTE
        stop = {"point_id": "server1.centro-01", "start_ms": start_ms, "end_ms": start_ms + 30 * MINUTE}
        trip = await other.post("/v1/trips", {"driver_id": "b/ob", "stops": [stop]}, headers={"Idempotency-Key": "t"})
        held = await ok(client, "GET", f"/v1/reservations/{trip.body['stops'][0]['id']}")
        assert price(held) == ("server1.cheap.v2", 12)
        quote = await ok(other, "GET", f"{CENTRO}/quote?driver_id=ana&energy_wh=10000")
        assert (quote["group"], quote["cost_minor"]) == ("staff", 120)
        assert (await ok(other, "DELETE", "/v1/groups/server1.staff/drivers/ana"))["drivers"] == ["b/ob"]
        assert price(await ok(client, "POST", f"{CENTRO}/start", {"driver_id": "ana"})) == ("server1.standard.v2", 29)


async def test_a_quote_prices_the_charge_at_its_time_and_says_what_staying_costs(client: Client) -> None:
    await put(client, "night", NIGHT, idle=STANDARD["idle"], reservation={"fee": 1})
    await client.create(tariff="night", time_zone="America/Recife", max_power_w=10_000)
    tomorrow = datetime.fromtimestamp(client.node.clock.now_ms() / 1000 + 86_400, UTC).date()
    asked = f"{CENTRO}/quote?start_ms={tomorrow}T21:00:00-03:00&duration_s=10800&energy_wh=20000"
    quote = await ok(client, "GET", asked)
    assert (quote["price_per_kwh_minor"], quote["charge_s"]) == (40, 7_200)
    assert (quote["cost_minor"], quote["staying_cost_minor"]) == (100 + 400 + 200, 700 + 500)
    assert (await ok(client, "GET", f"{asked}&reserved=false"))["cost"]["incl_vat"] == "6.00"
    assert (await client.get(f"{CENTRO}/quote?start_ms=0")).status == 422
    await ok(client, "PATCH", CENTRO, {"price_per_kwh_minor": 100})
    short = await ok(client, "GET", f"{CENTRO}/quote?duration_s=1800")
    assert (short["tariff_id"], short["energy_wh"], short["cost_minor"]) == (None, 5_000, 500)


async def test_a_preview_prices_three_charges_and_saves_nothing(client: Client) -> None:
    preview = await ok(client, "POST", "/v1/tariffs/preview?time_zone=Asia/Tokyo", NIGHT | {"idle": STANDARD["idle"]})
    costs = {each["name"]: each["cost_minor"] for each in preview["examples"]}
    assert costs == {"fast": 1_600, "evening": 800 + 200, "overnight": 800 + 2_900}
    assert await ok(client, "GET", "/v1/tariffs") == {"items": []}
