"""Commands that list the network's points and nodes, and a point's calendar."""

from collections.abc import Iterable
from contextlib import aclosing
from dataclasses import replace
from typing import TYPE_CHECKING, Annotated

import typer

from nodes.clients.commands.command import CommandContext
from nodes.clients.commands.tables import nodes_table, points_table
from nodes.clients.errors import BadInput, ClientError
from nodes.clients.input import parse_position, parse_thousandths
from nodes.clients.output import json_line
from nodes.clients.times import next_minute_ms, parse_duration_ms, parse_time_ms
from nodes.domain.ids import is_point_id

if TYPE_CHECKING:
    from nodes.clients.objects import Point

_RADIUS_LIMIT_M = 20_000_000


async def points(
    context: CommandContext,
    available: Annotated[
        bool | None,
        typer.Option("--available/--taken", help="Only points that are free now, or only points that are taken."),
    ] = None,
    maintenance: Annotated[
        bool | None,
        typer.Option("--maintenance/--no-maintenance", help="Only points under maintenance, or only the other points."),
    ] = None,
    connector: Annotated[str | None, typer.Option(help="Connector type, such as IEC_62196_T2 or CHADEMO.")] = None,
    min_kw: Annotated[str | None, typer.Option(metavar="KW", help="Minimum power.")] = None,
    owner: Annotated[str | None, typer.Option(help="Only points of this node.", metavar="NODE")] = None,
    name: Annotated[str | None, typer.Option(help="Only points with exactly this name.")] = None,
    near: Annotated[
        str | None, typer.Option(metavar="LAT,LON", help="Only points near this position, nearest first.")
    ] = None,
    radius_km: Annotated[
        str | None, typer.Option(metavar="KM", help="Radius for --near, up to 20000. Default: 5.")
    ] = None,
    start: Annotated[
        str | None,
        typer.Option(
            "--from", metavar="TIME", help="Only points that are free from this time on, for the duration of --for."
        ),
    ] = None,
    duration: Annotated[
        str | None, typer.Option("--for", metavar="DURATION", help="Duration for --from, such as 30m.")
    ] = None,
    limit: Annotated[int, typer.Option(min=1, max=100_000, help="Maximum number of points.")] = 1_000,
    with_retired: Annotated[bool, typer.Option("--with-retired", help="List retired points, too.")] = False,
    search: Annotated[
        str | None,
        typer.Option(
            metavar="WORDS", help="Search words, which must all occur in the name, address, id, company or connector."
        ),
    ] = None,
) -> None:
    """List the charging points of all nodes."""
    from nodes.clients.api import PointFilters

    filters = PointFilters(
        available=available,
        maintenance=maintenance,
        with_retired=with_retired or None,
        connector=connector,
        min_power_w=None if min_kw is None else parse_thousandths(min_kw),
        node=owner,
        name=name,
        q=search,
        near=None if near is None else ",".join(map(str, parse_position(near))),
        radius_m=None if radius_km is None else _parse_radius(radius_km),
    )
    if (start is None) != (duration is None):
        raise BadInput("bad.from_for")
    if start is not None and duration is not None:
        from_ms = parse_time_ms(start, context.now_ms)
        filters = replace(filters, free_from=from_ms, free_until=from_ms + parse_duration_ms(duration))
    found: list[Point] = []
    missing: dict[str, ClientError] = {}
    async with aclosing(context.network.points(filters, missing)) as matching:
        async for point in matching:
            if len(found) == limit:
                context.warn(context.localizer("more_points", n=limit))
                break
            found.append(point)
            if context.json:
                context.print_line(json_line(point.raw))
    context.warn_unavailable(missing.values())
    if not context.json:
        context.print_tables(
            points_table(found, context.localizer, context.now_ms) if found else context.localizer("no_points")
        )


async def calendar(
    context: CommandContext,
    point: Annotated[str, typer.Argument(help="Id of a point, such as server1.centro-01.")],
    start: Annotated[str, typer.Option("--from", metavar="TIME", help="Start of the period.")] = "now",
    duration: Annotated[str, typer.Option("--for", metavar="DURATION", help="Length of the period.")] = "1d",
) -> None:
    """List the free and taken windows of a point, read from the point's own node."""
    from_ms = parse_time_ms(start, context.now_ms)
    until_ms = from_ms + parse_duration_ms(duration)
    found = await context.network.calendar(check_point_id(point), from_ms, until_ms, fresh=True)
    if context.json:
        context.print_line(json_line(found.raw))
        return
    # Print the taken windows and the free ones between them; an empty window at the end closes the last free one.
    localizer = context.localizer
    at_ms = from_ms
    zone_name = (await time_zones_of(context, [point])).get(point)
    busy = [(start_ms, next_minute_ms(end_ms)) for start_ms, end_ms in found.busy]
    for start_ms, end_ms in [*busy, (until_ms, until_ms)]:
        if at_ms < min(start_ms, until_ms):
            window = localizer.window(at_ms, min(start_ms, until_ms), context.now_ms, zone_name)
            context.print_line(f"{window}  {localizer('free_here')}")
        if start_ms < end_ms:
            window = localizer.window(start_ms, end_ms, context.now_ms, zone_name)
            context.print_line(f"{window}  {localizer('taken_here')}")
        at_ms = max(at_ms, end_ms)


async def time_zones_of(context: CommandContext, point_ids: Iterable[str]) -> dict[str, str | None]:
    """Return the time zones of points by id, for showing local times beside the terminal's. Empty with --json."""
    from nodes.clients.api import look_up

    if context.json:
        return {}
    try:
        points: list[Point] = (await look_up(context.network.point, point_ids)).items
    except ClientError:  # it must not hide that the command itself has succeeded
        return {}
    return {point.id: point.local_zone for point in points}


async def nodes(context: CommandContext) -> None:
    """List the nodes and their states, as seen by the answering node."""
    found = await context.network.nodes()
    if context.json:
        for node in found:
            context.print_line(json_line(node.raw))
    else:
        context.print_tables(nodes_table(found, context.localizer, context.now_ms))


def _parse_radius(text: str) -> int:
    radius_m = parse_thousandths(text)
    if not 1 <= radius_m <= _RADIUS_LIMIT_M:
        raise BadInput("bad.radius", typed=text)
    return radius_m


def check_point_id(text: str) -> str:
    """Return the text if it is a point's id. Raises ``BadInput``."""
    if not is_point_id(text):
        raise BadInput("bad.point_id", typed=text[:60])
    return text
