"""``recarga tariff`` and ``recarga group``: commands for tariffs, and for groups of drivers with special tariffs."""

import re
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer
from rich.table import Table
from rich.text import Text

from nodes.clients.commands.command import CommandContext, add_command
from nodes.clients.commands.driver_names import New, check_names, settled_name
from nodes.clients.commands.network import check_point_id
from nodes.clients.commands.site import read
from nodes.clients.commands.station import _group
from nodes.clients.commands.tables import _table
from nodes.clients.descriptions import price_of
from nodes.clients.errors import BadInput, InvalidRequest, NotFound
from nodes.clients.input import parse_thousandths
from nodes.clients.output import Localizer, json_line, plain
from nodes.clients.times import parse_duration_ms, parse_time_ms
from nodes.domain.ids import is_point_id, owner_of

if TYPE_CHECKING:
    from nodes.clients.tariff_api import Group, Tariff, Tariffs

_Tariff = Annotated[str, typer.Argument(metavar="TARIFF", help="The tariff's name, with its node: server1.standard.")]
_Group = Annotated[str, typer.Argument(metavar="GROUP", help="The group's name, with its node: server1.staff.")]
_Drivers = Annotated[list[str], typer.Argument(metavar="DRIVER...", help="Drivers' ids.")]


def _api(context: CommandContext, name: str | None = None) -> Tariffs:
    """Return the client for tariffs.

    ``name`` must begin with a node's id, because any of several nodes may get the request.
    """
    from nodes.clients.tariff_api import Tariffs

    if name is not None and not is_point_id(name):
        raise BadInput("bad.with_node", typed=name[:60])
    return Tariffs(context.network)


async def _list(context: CommandContext) -> None:
    """List the tariffs of all nodes."""
    found = await _api(context).all()
    context.print_list(found.items, found.errors, _tariffs_table, "no_tariffs")


async def _show(
    context: CommandContext,
    tariff: Annotated[
        str,
        typer.Argument(
            metavar="TARIFF", help="A tariff, such as server1.standard, or a version, such as server1.standard.v3."
        ),
    ],
    ocpi: Annotated[
        str | None, typer.Option(metavar="VERSION", help="Print the tariff in this OCPI version: 2.2.1 or 2.3.0.")
    ] = None,
    party: Annotated[
        str | None, typer.Option(metavar="ID", help="With --ocpi: your OCPI party id, such as BR-ABC.")
    ] = None,
) -> None:
    """Show a tariff, or a version of a tariff."""
    found = await _api(context, ".".join(tariff.split(".")[:2])).get(tariff, ocpi)
    if ocpi is None:
        _print(context, found)
    else:
        from nodes.domain.tariffs.pricing.tariff_output import NO_PARTY, PARTY_PATTERN, party_members

        if not re.fullmatch(PARTY_PATTERN, party := party or NO_PARTY):
            raise BadInput("bad.party")
        context.print_line(json_line(found.tariff | party_members(party)))


async def _versions(context: CommandContext, tariff: _Tariff) -> None:
    """List a tariff's last versions, newest first."""
    context.print_list(await _api(context, tariff).versions(tariff), (), _tariffs_table, "no_tariffs")


async def _set(
    context: CommandContext,
    tariff: _Tariff,
    file: Annotated[
        Path,
        typer.Argument(metavar="FILE", help="File with the tariff in YAML or JSON, in OCPI's form or the short form."),
    ],
) -> None:
    """Create a tariff, or the next version of a tariff. Existing reservations and sessions keep their version."""
    api = _api(context, tariff)
    document = read(file)
    if not isinstance(document.data, dict):
        raise BadInput("bad.tariff_file", file=document.path)
    try:
        saved = await api.put(tariff, document.data)
    except InvalidRequest as error:
        if context.json or "errors" not in error.body:
            raise
        for problem in error.body["errors"]:
            steps = () if problem["field"] == "body" else problem["field"].split(".")
            path = tuple(int(step) if step.isdecimal() else step for step in steps)
            context.warn(plain(document.problem(path, problem["message"])))
        raise BadInput("bad.site_unchanged", site=tariff) from error
    _print(context, saved)
    context.print_warnings(saved)
    if saved.groups and "groups" not in document.data:
        context.warn(context.localizer("groups_kept", groups=", ".join(map(plain, saved.groups)), none="groups: {}"))


async def _assign(
    context: CommandContext,
    tariff: Annotated[
        str,
        typer.Argument(
            metavar="TARIFF",
            help="A tariff, such as server1.standard; none for the point's own price; inherit for its site's tariff.",
        ),
    ],
    points: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="[POINT]...", help="The points that get the tariff. They must belong to the tariff's node."
        ),
    ] = None,
    site: Annotated[
        str | None,
        typer.Option(
            metavar="ID",
            help="A site that gets the tariff. It applies to the site's points that have no tariff of their own.",
        ),
    ] = None,
) -> None:
    """Give points or a site a tariff."""
    from nodes.clients.operator_api import Operator, PointChange
    from nodes.clients.site_api import Sites

    targets = [check_point_id(target) for target in (*(points or ()), *(() if site is None else (site,)))]
    name = {"none": "none", "inherit": ""}.get(tariff, tariff.partition(".")[2])
    if not targets or (
        tariff not in ("none", "inherit") and any(f"{owner_of(target)}.{name}" != tariff for target in targets)
    ):
        raise BadInput("bad.assignment")
    if site is not None:
        sites = Sites(context.network)
        present = (await sites.get(site)).raw
        changed = await sites.put(site, present | {"tariff": name if "." in tariff else None}, present["version"])
        context.print_object(changed, context.localizer("changed", point=plain(changed.id)))
    for point_id in points or ():
        point = await Operator(context.network.client).change_point(point_id, PointChange(tariff=name))
        await context.learn_tariff(point)
        context.print_object(point, f"{plain(point.id)}: {price_of(point, context.localizer)}")


async def _delete(context: CommandContext, tariff: _Tariff) -> None:
    """Delete an unused tariff. The versions stay, for bookings and bills."""
    context.print_object(await _api(context, tariff).delete(tariff), context.localizer("site_deleted", site=tariff))


async def _quote(
    context: CommandContext,
    point: Annotated[str, typer.Argument(metavar="POINT", help="Id of a point, such as server1.centro-01.")],
    start: Annotated[
        str | None,
        typer.Option("--from", metavar="TIME", help="Start of the charge: 18:00, +20m or RFC 3339. Default: now."),
    ] = None,
    duration: Annotated[
        str | None,
        typer.Option("--for", metavar="DURATION", help="Length of the reserved window, such as 30m or 1h30m."),
    ] = None,
    kwh: Annotated[str, typer.Option(metavar="KWH", help="The most energy that the car takes.")] = "40",
) -> None:
    """Show your tariff at a point, and the cost of a charge. Operators name the driver with --driver."""
    quote = await _api(context).quote(
        check_point_id(point),
        start_ms=None if start is None else parse_time_ms(start, context.now_ms),
        duration_s=None if duration is None else parse_duration_ms(duration) // 1000,
        energy_wh=parse_thousandths(kwh),
        driver_id=context.settings.driver,
    )
    localizer = context.localizer
    cost, staying = (
        localizer.money(amount_minor, quote.currency) for amount_minor in (quote.cost_minor, quote.staying_cost_minor)
    )
    energy = localizer.energy(quote.energy_wh)
    span = localizer.duration(1000 * quote.charge_s)
    lines = [localizer.tariff(quote.summary), localizer("quote", energy=energy, span=span, cost=cost)]
    if staying != cost:
        lines.append(localizer("quote_staying", cost=staying))
    context.print_object(quote, "\n".join(lines))


def _print(context: CommandContext, tariff: Tariff) -> None:
    context.print_list([tariff], (), _tariffs_table, "no_tariffs")


def _tariffs_table(tariffs: Iterable[Tariff], localizer: Localizer, now_ms: int) -> Table:
    table = _table(localizer, "tariff_version", "price", "owned")
    for tariff in tariffs:
        made = filter(None, (localizer.moment(tariff.created_ms, now_ms), plain(tariff.created_by or "")))
        groups = (f"{plain(group)}: {plain(name)}" for group, name in tariff.groups.items())
        table.add_row(
            Text(f"{plain(tariff.id)}\n{', '.join(made)}"),
            Text("\n".join((localizer.tariff(tariff.summary), *groups))),
            Text("–" if tariff.points is None else str(tariff.points)),
        )
    return table


async def _list_groups(context: CommandContext) -> None:
    """List the groups of all nodes."""
    found = await _api(context).groups()
    context.print_list(found.items, found.errors, _groups_table, "no_groups")


async def _set_group(
    context: CommandContext,
    group: _Group,
    drivers: Annotated[
        list[str] | None, typer.Argument(metavar="[DRIVER]...", help="Drivers' ids; '' for none.")
    ] = None,
    new: New = False,
) -> None:
    """Create a group, or replace all its drivers. Without drivers, an existing group stays unchanged."""
    api = _api(context, group)
    if not drivers:
        with suppress(NotFound):
            _print_group(context, await api.group("GET", group))
            return
    names = await check_names(context, [name for name in drivers or () if name.strip()], is_new=new)
    _print_group(context, await api.group("PUT", group, body={"drivers": names}))


async def _points_group(
    context: CommandContext,
    group: _Group,
    points: Annotated[list[str] | None, typer.Argument(metavar="POINT...", help="Points' ids; '' for none.")] = None,
) -> None:
    """Replace the points that only a group's drivers may use."""
    if not points:
        raise BadInput("bad.group_points")
    api = _api(context, group)
    present = await api.group("GET", group)
    body = {"drivers": present.drivers, "points": [point for point in points if point]}
    _print_group(context, await api.group("PUT", group, body=body, if_version=present.raw.get("version")))


async def _add_group(context: CommandContext, group: _Group, drivers: _Drivers, new: New = False) -> None:
    """Add drivers to a group."""
    drivers = await check_names(context, drivers, is_new=new)
    _print_group(context, [await _api(context, group).group("PUT", group, "drivers", driver) for driver in drivers][-1])


async def _remove_group(context: CommandContext, group: _Group, drivers: _Drivers) -> None:
    """Take drivers out of a group."""
    drivers = [await settled_name(context, driver) for driver in drivers]
    _print_group(
        context, [await _api(context, group).group("DELETE", group, "drivers", driver) for driver in drivers][-1]
    )


async def _delete_group(context: CommandContext, group: _Group) -> None:
    """Delete a group. The group must have no points, and no tariff may name the group."""
    deleted = await _api(context, group).group("DELETE", group)
    context.print_object(deleted, context.localizer("site_deleted", site=group))


def _print_group(context: CommandContext, group: Group) -> None:
    context.print_list([group], (), _groups_table, "no_groups")


def _groups_table(groups: Iterable[Group], localizer: Localizer, _now_ms: int) -> Table:
    table = _table(localizer, "card_group", "group_drivers")
    for group in groups:
        members = ", ".join(map(plain, group.drivers)) or "–"
        if group.points:
            members += "\n" + localizer("group_points", names=", ".join(map(plain, group.points)))
        table.add_row(Text(plain(group.id.rpartition(".")[0])), Text(members))
    return table


tariff = _group("Show tariffs and quote charges. Operators also define tariffs and assign them to points.")
for _function in (_list, _show, _quote, _set, _assign, _versions, _delete):
    add_command(tariff, _function, _function.__name__.lstrip("_"))

group = _group("Groups of drivers, which can have prices and points of their own. For operators.")
for _group_function in (_list_groups, _set_group, _add_group, _remove_group, _points_group, _delete_group):
    add_command(group, _group_function, _group_function.__name__.split("_")[1])
