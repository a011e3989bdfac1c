"""The command ``recarga up``: a local network to try out."""

import asyncio
import sqlite3
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from nodes.web.libraries import require_libraries
from sim.cli.terminal import CommandError, JsonOption, console, foreseen, say, warn, warn_of_variables

if TYPE_CHECKING:
    from sim.city.charger.background import StationPlan
    from sim.city.city import City

_EMPTY_MARK = "no-samples"
"""Name of a marker file in the data folder, which keeps a later start without ``--empty`` from adding samples to
the user's own data.
"""
_QUIET_STATIONS_MAX = 300
"""Limit of the stations without drivers. Each holds a socket, and many systems allow a process 1,024 open files."""


def up(
    nodes: Annotated[
        int | None,
        typer.Option(min=1, max=20, help="Number of nodes (servers). Default: 3, or 1 for an empty network (--empty)."),
    ] = None,
    points_per_node: Annotated[int, typer.Option(min=1, max=1_000, help="Number of charging points per node.")] = 20,
    port: Annotated[
        int, typer.Option(min=1, max=65_000, help="Port of the first node; the other nodes use the following ports.")
    ] = 9001,
    data: Annotated[
        Path, typer.Option(help="Folder for the databases and logs. The next start continues with this data.")
    ] = Path("data"),
    json: JsonOption = False,
    stations: Annotated[
        bool,
        typer.Option(
            "--stations/--no-stations",
            help="Simulate a station at every point (up to 300), and drivers who charge at some in the background.",
        ),
    ] = True,
    history: Annotated[
        bool | None,
        typer.Option(
            "--history/--no-history",
            help="Fill a new data folder with a week of past charges and bills. Default: on, but off with "
            "--no-stations.",
        ),
    ] = None,
    empty: Annotated[
        bool,
        typer.Option(
            "--empty",
            help="Begin a new data folder without sample points, drivers or charges. Later starts add no samples "
            "either.",
        ),
    ] = False,
) -> None:
    """Start a broker and nodes on this machine, print their addresses, and keep them running until Ctrl-C."""
    with foreseen(json=json):
        require_libraries()
        warn_of_variables(json=json)
        try:
            # A checkout has points files there. A WAL file that was left behind would be applied to a new database.
            is_new = not data.is_file() and not any(data.glob("*.db*"))
            if empty or (data / _EMPTY_MARK).exists():
                if history:
                    raise CommandError("--history needs the sample company, which an empty network doesn't have")
                _mark_as_empty(data, is_new=is_new)
                asyncio.run(_up(_empty_city(nodes or 1), port, data, json=json, has_stations=False))
                return
            _refuse_other_databases(data)
            city = _city(nodes or 3, points_per_node)
            if is_new and (stations if history is None else history):
                _write_history(city, data, json=json, has_stations=stations)
            elif history:
                warn([f"{data}/ isn't new, so no history is added; name another folder with --data"], json=json)
            asyncio.run(_up(city, port, data, json=json, has_stations=stations))
        except KeyboardInterrupt:
            raise CommandError("interrupted before the network was up") from None


def _refuse_other_databases(data: Path) -> None:
    """Raise ``CommandError`` if the folder has a database that isn't a sample node's."""
    for path in sorted(data.glob("*.db")):
        if not _is_sample(path):
            raise CommandError(
                f"{path} was made or used outside 'recarga up', so it may hold real data, to which the sample company "
                "would be added; name another folder with --data"
            )


def _is_sample(path: Path) -> bool:
    """Whether a database is a sample node's.

    Earlier versions stored no sign, and a start may have ended before storing the sign. ``recarga up`` is then known by
    the points file and the log that it writes beside the database.
    """
    from sim.records.databases import DatabaseInUseError, open_read_only

    sign = None
    with suppress(sqlite3.Error, DatabaseInUseError), open_read_only(path) as connection:
        sign = connection.execute("SELECT min(is_sample) FROM node").fetchone()[0]
    if sign is None:
        return path.with_suffix(".points.json").exists() and path.with_suffix(".log").exists()
    return bool(sign)


def _mark_as_empty(data: Path, *, is_new: bool) -> None:
    mark = data / _EMPTY_MARK
    if data.is_file() or not (is_new or mark.exists()):
        raise CommandError(f"{data} isn't a new folder, so it can't start empty; name another folder with --data")
    data.mkdir(parents=True, exist_ok=True)
    mark.touch()


def _empty_city(nodes: int) -> City:
    from sim.city.city import City
    from sim.scenario.schema import Network

    network = Network(nodes=nodes, points_per_node=1)
    files = {node_id: {"points": list[object]()} for node_id in network.node_ids}
    return City(network.node_ids, network.area, [], files, zipf_s=1.0)


def _city(nodes: int, points_per_node: int) -> City:
    from sim.city.city import build_city
    from sim.city.places import place_points
    from sim.cli.demo.tariffs import add_tariffs
    from sim.engine.randomness import Randomness
    from sim.scenario.schema import Network, TermsModel

    terms = TermsModel.model_validate({"max_reservations": 5, "max_reserved_s": 86_400})
    city = build_city(Network(nodes=nodes, points_per_node=points_per_node, terms=terms), 1.0, Randomness(1))
    place_points(city)
    add_tariffs(city)
    return city


def _write_history(city: City, data: Path, *, json: bool, has_stations: bool) -> None:
    from sim.cli.demo.history import write_history

    if not json:
        console().print("simulating a week of charges for the new data folder; --no-history leaves that out")
    write_history(city, data, _stations(city, dict.fromkeys(city.node_ids, "")) if has_stations else ())


def _stations(city: City, urls: dict[str, str]) -> list[StationPlan]:
    from sim.city.charger.background import plan_stations

    points = {
        node_id: [(f"{node_id}.{point['id']}", point["max_power_w"]) for point in file["points"]]
        for node_id, file in city.files.items()
    }
    return plan_stations(urls, points)


def _quiet_stations(city: City, urls: dict[str, str], others: list[StationPlan]) -> list[StationPlan]:
    """Plan a station for each point that the ``others`` leave out. Beyond the limit, each node's first points get one."""
    from sim.city.charger.background import plan_quiet_station

    wired = {point_id for plan in others for point_id in plan.point_ids}
    return [
        plan_quiet_station(urls[node_id], point_id, point["max_power_w"])
        for node_id, file in city.files.items()
        for point in file["points"][: _QUIET_STATIONS_MAX // len(urls)]
        if (point_id := f"{node_id}.{point['id']}") not in wired
    ]


async def _up(city: City, port: int, data: Path, *, json: bool, has_stations: bool) -> None:
    from sim.cli.demo.mail import printing_mail

    async with printing_mail(json=json) as variables:
        await _run_network(city, port, data, json=json, has_stations=has_stations, variables=variables)


async def _run_network(
    city: City, port: int, data: Path, *, json: bool, has_stations: bool, variables: dict[str, str]
) -> None:
    from nodes.util.process import stop_signals
    from sim.cli.demo.mail import give_addresses
    from sim.report.wording import count
    from sim.worlds.local import LocalWorld

    nodes = len(city.node_ids)
    world = LocalWorld(city, data, variables=variables, node_options=["--sample"] if city.points else [])
    if not json:
        console().print(f"starting {count(nodes, 'node')} and a broker; databases and logs are in {data}/")
    await world.start(ports=range(port, port + nodes))
    charging = None
    try:
        await world.wait_until_ready()
        await _make_partners(world.urls)
        if city.points:
            await give_addresses(world.urls.values())
        with stop_signals() as stop:
            _say_where(world.urls, json=json, has_stations=has_stations, is_empty=not city.points)
            if has_stations:
                charging = asyncio.create_task(_charge(city, world.urls, json=json))
            stopping = asyncio.ensure_future(stop.wait())
            failing = asyncio.ensure_future(world.failed())
            await asyncio.wait((stopping, failing), return_when=asyncio.FIRST_COMPLETED)
            stopping.cancel()
            if failing.done():
                failing.result()
            failing.cancel()
    finally:
        if charging is not None:
            charging.cancel()
            await asyncio.gather(charging, return_exceptions=True)
        codes = await world.stop()
        if json:
            say(event="stopped", exit_codes=codes)
        else:
            console().print("the network has stopped; nothing is left running")


async def _make_partners(urls: dict[str, str]) -> None:
    """Let all companies accept each other's drivers. Existing terms from an earlier start are left unchanged."""
    from nodes.util.http_sessions import direct_session

    async with direct_session(raise_for_status=True) as session:
        for node_id, url in urls.items():
            async with session.get(f"{url}/v1/partners") as response:
                stated = {item["node"] for item in (await response.json())["items"] if item["own"]}
            for other in sorted(urls.keys() - {node_id, *stated}):
                terms = {"accept_drivers": True, "send_drivers": True}
                (await session.put(f"{url}/v1/partners/{other}", json=terms)).release()


async def _charge(city: City, urls: dict[str, str], *, json: bool) -> None:
    """Run the stations, and let drivers charge at some points of each node, until cancelled."""
    from sim.city.charger.background import charge_in_background

    def tell(text: str) -> None:
        if not json:
            console().print(text)

    with_drivers = _stations(city, urls)
    await charge_in_background([*with_drivers, *_quiet_stations(city, urls, with_drivers)], tell)


def _say_where(urls: dict[str, str], *, json: bool, has_stations: bool, is_empty: bool) -> None:
    if json:
        say(event="ready", urls=urls)
        return
    for node_id, url in urls.items():
        console().print(f"{node_id}: {url}/ui/ (web client), {url}/docs (API)")
    first = next(iter(urls.values()))
    if is_empty:
        console().print(f"\nthe network is up; add your points and drivers: {first}/ui/#/operator")
    else:
        console().print(f"\nthe network is up; try: curl '{first}/v1/points?available=true&limit=3'")
    if has_stations:
        console().print(f"drivers begin to charge; see what ana pays: {first}/ui/#/mine (enter the name ana)")
        console().print(f"see the company's day: {first}/ui/#/operator")
    console().print("Ctrl-C stops everything")
