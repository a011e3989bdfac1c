"""``recarga driver``: import, invite, block, export and erase drivers, set contacts, and list devices."""

import json
import re
import sys
from collections.abc import Iterable
from typing import TYPE_CHECKING, Annotated, Any
from urllib.parse import quote, urlencode

import typer
from rich.table import Table
from rich.text import Text

from nodes.clients.commands.command import CommandContext, ExitCode, Yes, add_command, is_asked
from nodes.clients.commands.driver_import import import_drivers
from nodes.clients.commands.driver_names import New, check_name, find_drivers, settled_name
from nodes.clients.commands.station import _group
from nodes.clients.commands.tables import _table
from nodes.clients.errors import BadInput, InvalidResponse, Unreachable
from nodes.clients.output import Localizer, json_line, plain
from nodes.clients.texts import find_text
from nodes.util.names import driver_name

if TYPE_CHECKING:
    from nodes.clients.driver_api import Contact, Device, Driver, Erasure

_SILENCE_S = 30.0
"""Read timeout of an export. An exporting node sends data every few seconds."""
_Name = Annotated[str, typer.Argument(metavar="DRIVER", help="The driver's name.")]


async def _list(
    context: CommandContext,
    part: Annotated[
        str | None, typer.Argument(metavar="[TEXT]", help="Only drivers whose name contains this text.")
    ] = None,
) -> None:
    """List the drivers of all nodes."""
    context.print_list(*await find_drivers(context, q=part), _drivers_table, "no_drivers")


async def _invite(
    context: CommandContext,
    name: _Name,
    url: Annotated[
        str | None, typer.Option(help="The web client's address, as the driver reaches it. Default: the node's own.")
    ] = None,
    new: New = False,
    yes: Yes = False,
    mail: Annotated[bool, typer.Option("--mail", help="Also mail the link to the driver's address.")] = False,
) -> None:
    """Print a link that signs one device in for 180 days; on a terminal also its QR code. It works once, within 7 days."""
    from nodes.clients.driver_api import Invitation

    name, drivers, errors = await check_name(context, name, is_new=new)
    context.warn_unavailable(errors)
    is_known = any(driver.id == name for driver in drivers)
    if (is_known or errors) and is_asked(yes):
        context.confirm(context.localizer("invite_known" if is_known else "invite_unchecked", name=plain(name)))
    body = {"driver_id": name, "is_new": True, "page_url": url}
    if mail:
        body["mail"] = True
    invitation = await context.network.read(Invitation, "POST", "/v1/invitations", body)
    if sys.stdout.isatty() and not context.json:
        import segno

        segno.make_qr(invitation.url).terminal(compact=True)
    context.print_object(invitation, plain(invitation.url))


async def _contact(
    context: CommandContext,
    name: _Name,
    email: Annotated[
        str | None, typer.Option(metavar="ADDRESS", help="The driver's mail address; '' for none.")
    ] = None,
    mail_language: Annotated[str | None, typer.Option(metavar="en|pt", help="Language of the mail.")] = None,
    mute: Annotated[
        str | None,
        typer.Option(metavar="KINDS", help="Kinds of mail not to send, such as full,no-show; '' to send all."),
    ] = None,
    new: New = False,
    staff_number: Annotated[str | None, typer.Option(help="The employer's number for the driver; '' for none.")] = None,
) -> None:
    """Show or change a driver's address for mail, at all nodes. Omitted options stay unchanged."""
    from nodes.clients.company import visit_company
    from nodes.clients.driver_api import Contact, contact_path

    name, _, _ = await check_name(context, name, is_new=new)
    muted = None if mute is None else mute.replace(",", " ").split()
    given = {"email": email, "language": mail_language, "muted": muted, "staff_number": staff_number}
    body = {member: value for member, value in given.items() if value is not None}

    async def ask(node_id: str) -> Contact:
        return await context.network.read(
            Contact, "PATCH" if body else "GET", contact_path(name, node_id), body or None
        )

    visit = await visit_company(context.network, ask)
    for node_id, contact in visit.responses.items():
        context.print_line(
            json_line(contact.raw | {"node": node_id}) if context.json else _contact_line(node_id, contact)
        )
    if body:
        context.end_change(visit)
    else:
        context.fail_if_missing(visit.unrefused().missing)


def _contact_line(node_id: str, contact: Contact) -> str:
    parts = [contact.email or "no address", contact.language]
    if contact.staff_number:
        parts.append(f"staff number: {contact.staff_number}")
    if contact.muted:
        parts.append(f"muted: {', '.join(contact.muted)}")
    if contact.last_error is not None:
        parts.append(contact.last_error)
    if not contact.has_mail:
        parts.append("this node sends no mail")
    return plain(f"{node_id}: {'; '.join(parts)}")


async def _devices(context: CommandContext, name: _Name) -> None:
    """List a driver's devices and open invitations."""
    from nodes.clients.driver_api import Device

    name, drivers, errors = await check_name(context, name)
    devices = [Device.read(device) for driver in drivers if driver.id == name for device in driver.raw["devices"]]
    context.print_list(devices, errors, _devices_table, "no_devices")


async def _sign_out(
    context: CommandContext,
    device: Annotated[
        str, typer.Argument(metavar="DEVICE", help="The device's id, as listed by 'recarga driver devices'.")
    ],
) -> None:
    """Sign a device out, or withdraw its invitation."""
    await _notify(context, "device_signed_out", "DELETE", f"/v1/devices/{quote(device, safe='')}")


async def _block(context: CommandContext, typed: _Name, new: New = False) -> None:
    """Block a driver at all nodes: cards, devices and tokens. Reservations and a running charge stay."""
    name, drivers, errors = await check_name(context, typed, is_new=new)
    if not drivers and not errors and not new:
        context.warn(context.localizer("driver_unknown", name=plain(name)))
    if others := [driver.id for driver in drivers if driver.id != name and not driver.blocked]:
        context.warn(context.localizer("similar_unblocked", names=", ".join(f'"{plain(other)}"' for other in others)))
    spelling = typed if errors else name  # a missing node may have the typed spelling, whose block covers both
    await _notify(context, "driver_blocked", "POST", "/v1/blocks", {"driver_id": spelling, "blocked": True})


async def _unblock(context: CommandContext, name: _Name) -> None:
    """End a driver's block."""
    name, _, _ = await check_name(context, name)
    await _notify(context, "driver_unblocked", "POST", "/v1/blocks", {"driver_id": name, "blocked": False})


async def _export(
    context: CommandContext,
    name: Annotated[
        str | None, typer.Argument(metavar="[DRIVER]", help="The driver's name. Default: yourself.")
    ] = None,
) -> None:
    """Print all data that the nodes hold about a driver, as JSON. The exit code is 6 if a node is missing."""
    import aiohttp

    client = context.network.client
    driver_id = await settled_name(context, name) if name else await context.driver()
    query = urlencode({"driver_id": driver_id})
    await client.ask("GET", "/healthz")  # finds a node that is up
    try:
        async with await client.stream(
            client.url, f"/v1/driver-data?{query}", {"Accept": "application/json"}, _SILENCE_S
        ) as response:
            document = json.loads(await response.read())
    except (aiohttp.ClientError, TimeoutError) as error:
        raise Unreachable(f"{client.url}: the export broke off") from error
    except ValueError as error:
        raise InvalidResponse(f"{client.url}: the export is not valid JSON") from error
    context.print_line(_readable_json(document, None if context.json else 2))
    if not any(rows for tables in document["nodes"].values() for rows in tables.values()):
        context.warn(context.localizer("driver_unknown", name=plain(document["driver_id"])))
    for missing_node in document["missing"]:
        context.warn(
            context.localizer("export_missing", node=plain(missing_node["node"]), detail=plain(missing_node["detail"]))
        )
    if document["missing"]:
        raise typer.Exit(ExitCode.UNREACHABLE)


def _readable_json(document: Any, indent: int | None) -> str:
    """Return a document as JSON with accents unescaped, since the driver reads the file.

    Characters that a terminal would execute or hide stay escaped.
    """
    if (sys.stdout.encoding or "").lower() != "utf-8":
        return json.dumps(document, indent=indent)
    text = json.dumps(document, indent=indent, ensure_ascii=False)
    return re.sub(r"[^\n -~]", lambda match: match[0] if match[0].isprintable() else json.dumps(match[0])[1:-1], text)


async def _erase(
    context: CommandContext,
    typed: _Name,
    yes: Yes = False,
    new: New = False,
) -> None:
    """Erase a driver at all nodes, for good. Bills keep their amounts under a pseudonym.

    Cards and devices stop working, reservations are cancelled, and a running charge is waited for.
    """
    from nodes.clients.driver_api import Erasure

    name, drivers, errors = await check_name(context, typed, is_new=new)
    if name != typed:  # a missing node may have another driver with the typed spelling
        context.fail_if_missing(errors)
    if not drivers and not errors and not new:
        context.warn(context.localizer("driver_unknown", name=plain(name)))
    if not yes:
        if not sys.stdin.isatty():
            raise BadInput("bad.erase_unconfirmed")
        if typer.prompt(context.localizer("erase_ask", name=plain(name)), err=True) != name:
            raise BadInput("bad.erase_other_name")
    erasure = await context.network.read(Erasure, "POST", "/v1/erasures", {"driver_id": name})
    _print_erasure(context, erasure, has_begun_now=True)


async def _erasure(context: CommandContext, name: _Name) -> None:
    """Show which nodes have erased a driver, and why the other nodes are still waiting."""
    from nodes.clients.driver_api import Erasure

    erasure = await context.network.get(Erasure, "/v1/erasures", driver_id=name)  # no node lists an erased spelling
    if name != driver_name(name) and all(node.state == "not-asked" for node in erasure.nodes):
        erasure = await context.network.get(Erasure, "/v1/erasures", driver_id=driver_name(name))
    _print_erasure(context, erasure)


def _print_erasure(context: CommandContext, erasure: Erasure, *, has_begun_now: bool = False) -> None:
    def said(word: str, **values: str) -> str:
        return context.localizer(key, **values) if find_text(key := f"erasure.{word}") else plain(word)

    lines = []
    for node in erasure.nodes:
        words = node.waits_for if node.state == "waiting" else [node.state]
        stations = plain(", ".join(node.stations))
        lines.append(f"{plain(node.node)}: {'; '.join(said(word, stations=stations) for word in words)}")
    if has_begun_now and any(node.state not in ("done", "not-asked") for node in erasure.nodes):
        lines.append(context.localizer("erasure_follow"))
    context.print_object(erasure, "\n".join(lines))


async def _notify(
    context: CommandContext, key: str, method: str, path: str, body: dict[str, Any] | None = None
) -> None:
    from nodes.clients.driver_api import Notice

    notice = await context.network.read(Notice, method, path, body)
    if notice.pending:
        context.warn(context.localizer("notice_pending", nodes=plain(", ".join(notice.pending))))
    context.print_object(notice, context.localizer(key))


def _drivers_table(drivers: Iterable[Driver], localizer: Localizer, _now_ms: int) -> Table:
    table = _table(localizer, "name", "driver_devices", "driver_cards", "state")
    for driver in drivers:
        devices = sum(device.signed_in_ms is not None for device in driver.devices)
        state = localizer("driver_blocked") if driver.blocked else ""
        table.add_row(*map(Text, (plain(driver.id), str(devices), str(driver.cards), state)))
    return table


def _devices_table(devices: Iterable[Device], localizer: Localizer, now_ms: int) -> Table:
    table = _table(localizer, "id", "name", "device_since", "device_until")
    for device in devices:
        since = (
            localizer("device_invited")
            if device.signed_in_ms is None
            else localizer.moment(device.signed_in_ms, now_ms)
        )
        cells = plain(device.id), plain(device.name or "–"), since, localizer.moment(device.expires_ms, now_ms)
        table.add_row(*map(Text, cells))
    return table


driver = _group("Drivers: invite them, see their devices, block, export and erase them. For operators, at any node.")
for _function in (_list, _invite, _contact, _devices, _sign_out, _block, _unblock, _export, _erase, _erasure):
    add_command(driver, _function, _function.__name__.lstrip("_").replace("_", "-"))
add_command(driver, import_drivers, "import")
