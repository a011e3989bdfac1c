"""``recarga site``: commands for points that share a grid connection. For operators."""

import asyncio
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Any

import typer
from rich.table import Table
from rich.text import Text

from nodes.clients.commands.command import CommandContext, add_command
from nodes.clients.commands.station import _group
from nodes.clients.commands.tables import _table
from nodes.clients.errors import BadInput, InvalidRequest, NotFound
from nodes.clients.input import parse_power, parse_thousandths
from nodes.clients.output import Localizer, json_line, plain
from nodes.clients.times import parse_duration_ms, parse_time_ms
from nodes.domain.ids import is_point_id, owner_of

if TYPE_CHECKING:
    from nodes.clients.site_api import GridLimit, SiteRecord, Sites
    from nodes.util.documents import Document

_Site = Annotated[str, typer.Argument(metavar="SITE", help="The site's id, with its node: server1.depot.")]
_Name = Annotated[str, typer.Argument(metavar="NAME", help="The grid limit's name, such as evening-peak.")]
_Kw = Annotated[str | None, typer.Option(metavar="KW", help="The limit in kW, on all phases together.")]
_Amperes = Annotated[str | None, typer.Option(metavar="A", help="The limit in amperes on each phase.")]


def _sites(context: CommandContext, site_id: str | None = None) -> Sites:
    """Return the client for sites.

    ``site_id`` must name the site's node, because any of several nodes may get the request.
    """
    from nodes.clients.site_api import Sites

    if site_id is not None and not is_point_id(site_id):
        raise BadInput("bad.site_id", typed=site_id[:60])
    return Sites(context.network)


async def _list(context: CommandContext) -> None:
    """List the sites of all nodes."""
    found = await _sites(context).list()
    context.print_list(found.items, found.errors, _sites_table, "no_sites")


async def _show(context: CommandContext, site: _Site) -> None:
    """Show a site and its grid limits. --json prints the whole definition, which can be edited and set again."""
    _print(context, await _sites(context, site).get(site))


async def _set(
    context: CommandContext,
    site: _Site,
    file: Annotated[
        Path | None, typer.Argument(metavar="[FILE]", help="File with the site's whole definition, in YAML or JSON.")
    ] = None,
    kw: _Kw = None,
    amperes: _Amperes = None,
    points: Annotated[
        list[str] | None, typer.Option("--point", metavar="POINT", help="Add a three-phase point; may be repeated.")
    ] = None,
    scheduler: Annotated[
        str | None,
        typer.Option(metavar="NAME", help="The scheduler that shares the site's power, such as fair or equal_share."),
    ] = None,
    without: Annotated[
        list[str] | None, typer.Option(metavar="POINT", help="Remove this point from the site; may be repeated.")
    ] = None,
) -> None:
    """Create or change a site. A file replaces the definition; without a file, omitted options stay unchanged.

    --kw '' or --amperes '' removes that limit. A site without a limit has no power control. Drivers can still ask for any point of the site, and wait in the site's
    line.
    """
    api = _sites(context, site)
    document = None if file is None else read(file)
    definition: dict[str, Any] = {}
    place: tuple[str | int, ...] = ()
    if document is None:
        with suppress(NotFound):
            definition |= (await api.get(site)).raw
    else:
        place, definition = _site_in(document)
    if_version = definition.get("version", 0) if document is None else None
    changes = _limits(kw or None, amperes or None) | {"scheduler": scheduler}
    definition |= {name: None for name, typed in (("limit_w", kw), ("limit_a", amperes)) if typed == ""}
    definition |= {name: value for name, value in changes.items() if value is not None}
    if points and isinstance(known := definition.setdefault("points", []), list):
        wired = {entry.get("point_id") for entry in known if isinstance(entry, dict) and document is None}
        known += (point for point in points if point not in wired and f"{owner_of(site)}.{point}" not in wired)
    for name in without or ():
        whole = name if "." in name else f"{owner_of(site)}.{name}"
        listed = definition.get("points", [])
        definition["points"] = [
            entry for entry in listed if not isinstance(entry, dict) or entry.get("point_id") != whole
        ]
        if definition["points"] == listed:
            raise BadInput("bad.not_in_site", point=name[:60], site=site)
    try:
        _print(context, saved := await api.put(site, definition, if_version))
        context.print_warnings(saved)
    except InvalidRequest as error:
        if document is None or context.json or points or any(changes.values()) or "errors" not in error.body:
            raise
        for problem in error.body["errors"]:
            path = tuple(int(step) if step.isdecimal() else step for step in problem["field"].split("."))
            context.warn(plain(document.problem((*place, *path), problem["message"])))
        raise BadInput("bad.site_unchanged", site=site) from error


async def _delete(context: CommandContext, site: _Site) -> None:
    """Delete a site. The site's points are no longer limited."""
    deleted = await _sites(context, site).delete(site)
    context.print_object(deleted, context.localizer("site_deleted", site=plain(deleted.id)))


async def _limit(
    context: CommandContext,
    site: _Site,
    name: _Name,
    kw: _Kw = None,
    amperes: _Amperes = None,
    start: Annotated[
        str | None,
        typer.Option("--from", metavar="TIME", help="Start of the limit: 18:00, +20m or RFC 3339. Default: now."),
    ] = None,
    duration: Annotated[
        str | None, typer.Option("--for", metavar="DURATION", help="Duration of the limit, such as 30m or 1h30m.")
    ] = None,
    end: Annotated[str | None, typer.Option("--until", metavar="TIME", help="End, instead of --for.")] = None,
) -> None:
    """Lower the limit of the grid connection for some time. Replaces a grid limit of the same name."""
    if (duration is None) == (end is None) or (kw is None and amperes is None):
        raise BadInput("bad.grid_limit")
    start_ms = None if start is None else parse_time_ms(start, context.now_ms)
    from_ms = start_ms or context.now_ms
    end_ms = from_ms + parse_duration_ms(duration or "") if end is None else parse_time_ms(end, from_ms)
    api = _sites(context, site)
    _print(context, await api.limit(site, name, start_ms=start_ms, end_ms=end_ms, **_limits(kw, amperes)))


async def _lift(context: CommandContext, site: _Site, name: _Name) -> None:
    """Delete a grid limit before its end."""
    try:
        _print(context, await _sites(context, site).lift(site, name))
    except NotFound as error:
        if error.kind == "not-found" and not context.json:  # its usual text doesn't say what is missing
            context.warn(plain(str(error.body.get("detail"))))
        raise


async def _meter(
    context: CommandContext,
    site: _Site,
    kw: Annotated[str | None, typer.Option(metavar="KW", help="The load in kW; a negative value is a surplus.")] = None,
    amperes: Annotated[
        list[str] | None,
        typer.Option(metavar="A", help="The current in amperes; give it three times, for L1, L2 and L3."),
    ] = None,
) -> None:
    """Report the present load on the grid connection from everything but the site's points."""
    power_w = None if kw is None else _signed_thousandths(kw)
    currents_a = [_signed_thousandths(current_a) / 1000 for current_a in amperes] if amperes else None
    effect = await _sites(context, site).meter(site, power_w=power_w, currents_a=currents_a)
    power = context.localizer.power(effect.limit_w)
    when = context.localizer.moment(effect.stale_ms, context.now_ms)
    context.print_object(effect, context.localizer("site_left", power=power, when=when))


async def _power(context: CommandContext, site: _Site) -> None:
    """Show how a site's power is shared now, and the site's problems."""
    state = await _sites(context, site).power(site)
    localizer = context.localizer
    if context.json:
        context.print_line(json_line(state.raw))
        return
    table = _table(localizer, "point", "status", "granted", "counted", "measured", "why_less")
    for point in state.points:
        watts = (point.granted_w, point.counted_w, point.measured_w)
        powers = ("–" if power_w is None else localizer.power(round(power_w, -1)) for power_w in watts)
        cells = (point.point_id, point.state, *powers, point.reason or "")
        table.add_row(*(Text(plain(cell)) for cell in cells))
    granted_w = sum(point.granted_w for point in state.points)
    given, limit = (localizer.power(round(power_w, -1)) for power_w in (granted_w, state.limit_w))
    context.print_tables(localizer("site_counted", counted=given, limit=limit), table)
    for problem in state.problems:
        context.warn(plain(str(problem.get("text"))))


async def _check(context: CommandContext, site: _Site) -> None:
    """Test how each station accepts, reports and obeys limits. Cars are cut to their minimum for a moment."""
    api = _sites(context, site)
    localizer = context.localizer
    found = await api.check(site)
    if found.is_running and not context.json:
        context.warn(localizer("check.running"))
    while found.is_running:
        await asyncio.sleep(1)
        found = await api.check(site, begins=False)
    if context.json:
        context.print_line(json_line(found.raw))
        return
    for point in found.points:
        table = Table.grid(padding=(0, 2))
        rows = [(name, point[name]) for name in ("profile", "readings", "cut", "offline")]
        for name, text in (*rows, *(("advice", advice) for advice in point["advice"])):
            table.add_row(Text(f"  {localizer(f'check.{name}')}"), Text(plain(text)))
        context.print_tables(plain(f"{point['point_id']} ({point['station_id']})"), table)
    if not found.points:
        context.print_line(localizer("check.none"))


def read(file: Path) -> Document:
    """Read a file that a command names."""
    from nodes.util.documents import DocumentError, read_document

    try:
        return read_document(file)
    except DocumentError as error:
        raise BadInput("bad.document", reason=error) from error


def _site_in(document: Document) -> tuple[tuple[str | int, ...], dict[str, Any]]:
    """Return the path of the only site in a file, and the site's definition. Raises ``BadInput``."""
    match document.data:
        case {"sites": [dict(definition)]}:
            return ("sites", 0), dict(definition)
        case dict(definition) if "sites" not in definition:
            return (), dict(definition)
    raise BadInput("bad.site_file", file=document.path)


def _limits(kw: str | None, amperes: str | None) -> dict[str, Any]:
    return {
        "limit_w": None if kw is None else _watts(kw),
        "limit_a": None if amperes is None else parse_thousandths(amperes) / 1000,
    }


def _watts(kw: str) -> int:
    return 0 if kw.strip() == "0" else parse_power(kw)


def _signed_thousandths(text: str) -> int:
    return -parse_thousandths(text[1:]) if text.startswith("-") else parse_thousandths(text)


def _print(context: CommandContext, site: SiteRecord) -> None:
    if context.json:
        context.print_line(json_line(site.raw))
    else:
        context.print_tables(_sites_table([site], context.localizer, context.now_ms))


def _sites_table(sites: Iterable[SiteRecord], localizer: Localizer, now_ms: int) -> Table:
    table = _table(localizer, "site", "site_limit", "owned", "scheduler", "grid_limits")
    for site in sites:
        grid_limits = (
            f"{plain(grid_limit.name)}: {_limit_text(grid_limit, localizer)}, {localizer.span(grid_limit.start_ms, grid_limit.end_ms, now_ms)}"
            for grid_limit in site.grid_limits
        )
        limit = _limit_text(site, localizer)
        cells = (plain(site.id), limit or "–", str(len(site.points)), plain(site.scheduler) if limit else "–")
        table.add_row(*map(Text, cells), Text("\n".join(grid_limits) or "–"))
    return table


def _limit_text(limited: SiteRecord | GridLimit, localizer: Localizer) -> str:
    amperes = None if limited.limit_a is None else f"3 × {limited.limit_a:g} A".replace(".", localizer.separator)
    return ", ".join(filter(None, (amperes, None if limited.limit_w is None else localizer.power(limited.limit_w))))


site = _group("Sites, whose points share a grid connection: define them, limit them, watch them. For operators.")
for _function in (_list, _show, _set, _delete, _power, _check, _limit, _lift, _meter):
    add_command(site, _function, _function.__name__.lstrip("_"))
