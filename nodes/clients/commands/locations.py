"""``recarga location``: publish points to outside parties over OCPI."""

from pathlib import Path
from typing import TYPE_CHECKING, Annotated
from urllib.parse import quote

import typer
from rich.text import Text

from nodes.clients.commands.command import CommandContext, ExitCode, add_command
from nodes.clients.commands.partners import _Server
from nodes.clients.commands.station import _group
from nodes.clients.commands.tables import _table
from nodes.clients.errors import BadInput, NotFound
from nodes.clients.output import json_line, plain

if TYPE_CHECKING:
    from nodes.domain.json_object import Json


async def _list(context: CommandContext, server: _Server = None) -> None:
    """List the published locations."""
    _print(context, await _published(context, server))


async def _set(
    context: CommandContext,
    location_id: Annotated[
        str, typer.Argument(metavar="ID", help="The location's id in OCPI, of up to 36 characters.")
    ],
    point: Annotated[
        list[str] | None,
        typer.Option(
            metavar="ID",
            help="A point of the location; repeat it for each point. Points that are left out become REMOVED.",
        ),
    ] = None,
    address: Annotated[str | None, typer.Option(help="Street and number.")] = None,
    city: Annotated[str | None, typer.Option(help="City or town.")] = None,
    country: Annotated[str | None, typer.Option(metavar="NLD", help="Three-letter country code (ISO 3166-1).")] = None,
    postal_code: Annotated[str | None, typer.Option(help="Postal code; '' for none.")] = None,
    name: Annotated[str | None, typer.Option(help="Name that drivers see; '' for none.")] = None,
    time_zone: Annotated[
        str | None, typer.Option(metavar="ZONE", help="The location's time zone. Default: the points' time zone.")
    ] = None,
    server: _Server = None,
) -> None:
    """Publish points at an address. For an existing location, omitted options stay unchanged.

    A point can never move to another location.
    """
    ask = context.network.client.ask
    query = {"node": server}
    try:
        seen = (await ask("GET", _path(location_id), query=query)).data
    except NotFound:
        seen = {"definition": {"evses": []}, "version": 0}
    body = seen["definition"]
    if point:
        former = {evse["point_id"]: evse for evse in body["evses"]}
        body["evses"] = [former.get(point_id, {"point_id": point_id}) for point_id in point]
    given = {
        "address": address,
        "city": city,
        "country": country and country.upper(),
        "postal_code": postal_code,
        "name": name,
        "time_zone": time_zone,
    }
    body |= {member: text or None for member, text in given.items() if text is not None}
    saved = await ask("PUT", _path(location_id), query=query | {"if_version": seen.get("version")}, body=body)
    _print(context, [saved.data])


async def _import(
    context: CommandContext,
    file: Annotated[Path, typer.Argument(help="File with OCPI Locations, such as the node's points file.")],
    dry_run: Annotated[bool, typer.Option("--dry-run", help="Only check the file.")] = False,
    server: _Server = None,
) -> None:
    """Publish the Locations of a file, with its ids and addresses. If the file has an error, nothing is written.

    Each Location replaces the published location with the same id. EVSEs that aren't points of the node are left out.
    """
    from nodes.clients.api import PointFilters
    from nodes.clients.location_file import LocationFile
    from nodes.util.documents import DocumentError, read_document

    try:
        document = read_document(file)
    except DocumentError as error:
        raise BadInput("bad.document", reason=error) from error
    localizer = context.localizer
    ask = context.network.client.ask
    node_id = (await ask("GET", "/v1/company", query={"node": server})).data["node"]
    points = [point async for point in context.network.points(PointFilters(node=node_id))]
    read = LocationFile(document, node_id, points, await _published(context, node_id))

    if read.unknown_members:
        context.warn(localizer("location.left_out", names=", ".join(map(plain, sorted(read.unknown_members)))))
    for problem in (*read.warnings, *sorted(read.errors)):
        context.warn(plain(problem))
    if read.errors:
        context.warn(localizer("location.not_imported"))
        raise typer.Exit(ExitCode.BAD_INPUT)

    if not dry_run:
        for location_id, body in read.bodies.items():
            await ask("PUT", _path(location_id), query={"node": node_id}, body=body)
    counts = {"locations": len(read.bodies), "points": sum(len(body["evses"]) for body in read.bodies.values())}
    summary = localizer("location.checked" if dry_run else "location.imported", **counts)
    context.print_line(json_line({"node": node_id, "dry_run": dry_run, **counts}) if context.json else summary)


def _path(location_id: str) -> str:
    return f"/v1/locations/{quote(location_id, safe='')}"


async def _published(context: CommandContext, node_id: str | None) -> list[Json]:
    return [item async for page in context.network.pages("/v1/locations", node=node_id) for item in page["items"]]


def _print(context: CommandContext, locations: list[Json]) -> None:
    table = _table(context.localizer, "id", "address", "points")
    for location in locations:
        definition = location["definition"]
        address = f"{definition['address']}, {definition['city']}"
        point_ids = " ".join(evse["point_id"] for evse in definition["evses"])
        table.add_row(*(Text(plain(cell)) for cell in (location["id"], address, point_ids)))
        if context.json:
            context.print_line(json_line(location))
    if not context.json:
        context.print_tables(table if locations else context.localizer("no_locations"))


location = _group("Locations: the points that outside parties and access points see over OCPI. For operators.")
for _function in (_list, _set, _import):
    add_command(location, _function, _function.__name__.lstrip("_"))
