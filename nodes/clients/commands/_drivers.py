"""``recarga driver``: invite drivers, see their devices, and block them."""

import sys
from collections.abc import Iterable
from typing import TYPE_CHECKING, Annotated, Any
from urllib.parse import quote

import typer
from rich.table import Table
from rich.text import Text

from nodes.clients.commands.command import CommandContext, add_command
from nodes.clients.commands.station import _group
from nodes.clients.commands.tables import _table
from nodes.clients.errors import BadInput, ClientError, Unreachable
from nodes.clients.output import Localizer, plain

if TYPE_CHECKING:
    from nodes.clients._driver_api import Device, Driver

_Name = Annotated[str, typer.Argument(metavar="DRIVER", help="The driver's name.")]
_New = Annotated[bool, typer.Option("--new", help="Also if the name differs from a known one only in case or accents.")]


async def _list(
    context: CommandContext,
    part: Annotated[str | None, typer.Argument(metavar="[TEXT]", help="A part of the name.")] = None,
) -> None:
    """List the drivers of all nodes."""
    context.print_list(*await _drivers(context, q=part), _drivers_table, "no_drivers")


async def _invite(
    context: CommandContext,
    name: _Name,
    url: Annotated[
        str | None, typer.Option(help="The web client's address, as the driver reaches it. Default: the node's own.")
    ] = None,
    new: _New = False,
) -> None:
    """Print a link that signs one device in for 180 days; on a terminal also its QR code. It works once, within 7 days."""
    from nodes.clients._driver_api import Invitation

    await _check_name(context, name, is_new=new)
    body = {"driver_id": name, "is_new": True, "page_url": url}
    invitation = Invitation.read((await context.network.client.ask("POST", "/v1/invitations", body=body)).data)
    if sys.stdout.isatty() and not context.json:
        import segno

        segno.make_qr(invitation.url).terminal(compact=True)
    context.print_object(invitation, plain(invitation.url))


async def _devices(context: CommandContext, name: _Name) -> None:
    """List a driver's devices and open invitations."""
    from nodes.clients._driver_api import Device

    drivers, errors = await _check_name(context, name)
    devices = [Device.read(device) for each in drivers if each.id == name for device in each.raw["devices"]]
    context.print_list(devices, errors, _devices_table, "no_devices")


async def _sign_out(
    context: CommandContext, device: Annotated[str, typer.Argument(metavar="DEVICE", help="Its id, from 'devices'.")]
) -> None:
    """Sign a device out, or withdraw its invitation."""
    await _notify(context, "device_signed_out", "DELETE", f"/v1/devices/{quote(device, safe='')}")


async def _block(context: CommandContext, name: _Name, new: _New = False) -> None:
    """Block a driver at all nodes: cards, devices and tokens. Reservations and a running charge stay."""
    drivers, _ = await _check_name(context, name, is_new=new)
    if not drivers and not new:
        context.warn(context.localizer("driver_unknown", name=plain(name)))
    await _notify(context, "driver_blocked", "POST", "/v1/blocks", {"driver_id": name, "blocked": True})


async def _unblock(context: CommandContext, name: _Name) -> None:
    """End a driver's block."""
    await _check_name(context, name)
    await _notify(context, "driver_unblocked", "POST", "/v1/blocks", {"driver_id": name, "blocked": False})


async def _notify(
    context: CommandContext, key: str, method: str, path: str, body: dict[str, Any] | None = None
) -> None:
    from nodes.clients._driver_api import Notice

    notice = Notice.read((await context.network.client.ask(method, path, body=body)).data)
    if notice.pending:
        context.warn(context.localizer("notice_pending", nodes=plain(", ".join(notice.pending))))
    context.print_object(notice, context.localizer(key))


async def _check_name(
    context: CommandContext, name: str, *, is_new: bool = False
) -> tuple[list["Driver"], list[ClientError]]:
    """Return the drivers with such a name. Raises ``BadInput`` if all of them spell it differently."""
    drivers, errors = await _drivers(context, like=name)
    if drivers and not is_new and all(each.id != name for each in drivers):
        raise BadInput("bad.similar_name", typed=plain(name), known=plain(", ".join(each.id for each in drivers)))
    return drivers, errors


async def _drivers(context: CommandContext, **query: str | None) -> tuple[list["Driver"], list[ClientError]]:
    from nodes.clients._driver_api import Driver

    drivers: list[Driver] = []
    errors: dict[str, ClientError] = {}
    while True:
        page = (await context.network.client.ask("GET", "/v1/drivers", query=query)).data
        drivers += map(Driver.read, page["items"])
        errors |= {each["node"]: Unreachable(each["node"]) for each in page["missing"]}
        if page["next_cursor"] is None:
            return drivers, list(errors.values())
        query["cursor"] = page["next_cursor"]


def _drivers_table(drivers: "Iterable[Driver]", localizer: Localizer, _now_ms: int) -> Table:
    table = _table(localizer, "name", "driver_devices", "driver_cards", "state")
    for each in drivers:
        devices = sum(device.signed_in_ms is not None for device in each.devices)
        state = localizer("driver_blocked") if each.blocked else ""
        table.add_row(*map(Text, (plain(each.id), str(devices), str(each.cards), state)))
    return table


def _devices_table(devices: "Iterable[Device]", localizer: Localizer, now_ms: int) -> Table:
    table = _table(localizer, "id", "name", "device_since", "device_until")
    for each in devices:
        since = (
            localizer("device_invited") if each.signed_in_ms is None else localizer.moment(each.signed_in_ms, now_ms)
        )
        cells = plain(each.id), plain(each.name or "–"), since, localizer.moment(each.expires_ms, now_ms)
        table.add_row(*map(Text, cells))
    return table


driver = _group("Drivers: invite them, see their devices, block them. For operators, at any node.")
for _function in (_list, _invite, _devices, _sign_out, _block, _unblock):
    add_command(driver, _function, _function.__name__.lstrip("_").replace("_", "-"))
