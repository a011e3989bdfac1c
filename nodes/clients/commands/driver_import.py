"""``recarga driver import``: adds the addresses, cards and groups of a table to all nodes."""

from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Any
from urllib.parse import quote

import typer

from nodes.clients.commands.command import CommandContext, ExitCode
from nodes.clients.errors import BadInput
from nodes.clients.output import json_line, plain

if TYPE_CHECKING:
    from nodes.clients.api import Network
    from nodes.clients.driver_api import Driver
    from nodes.clients.driver_table import DriverTable


@dataclass(slots=True)
class _Additions:
    """What one node lacks of a table."""

    node_id: str
    emails: dict[str, str] = field(default_factory=dict)
    """By driver."""
    cards: dict[str, str] = field(default_factory=dict)
    """The driver of each."""
    members: dict[str, set[str]] = field(default_factory=dict)
    """The new drivers of each group."""
    groups: dict[str, Any] = field(default_factory=dict)
    """The node's groups as they were read, by name."""


async def import_drivers(
    context: CommandContext,
    file: Annotated[Path, typer.Argument(help="CSV or Excel, with the columns name, email, card and group.")],
    dry_run: Annotated[bool, typer.Option("--dry-run", help="Only check the file.")] = False,
    invite: Annotated[bool, typer.Option("--invite", help="Print a link for each driver without a device.")] = False,
    url: Annotated[str | None, typer.Option(help="The web client's address in those links.")] = None,
    new: Annotated[bool, typer.Option("--new", help="Also names that differ only in case or accents.")] = False,
) -> None:
    """Add the addresses, cards and groups of a table to all nodes. If any row has an error, nothing is written."""
    from nodes.clients.driver_api import Driver

    network = context.network
    drivers = _read(context, file)
    known = [Driver.read(item) async for page in network.pages("/v1/drivers") for item in page["items"]]
    _check_rows(drivers)
    if not new:
        _check_spellings(drivers, known)
    additions = await _compare_everywhere(network, drivers)
    if drivers.problems:
        for problem in sorted(set(drivers.problems)):
            context.warn(plain(str(problem)))
        context.warn("nothing was imported")
        raise typer.Exit(ExitCode.BAD_INPUT)
    for of_node in additions:
        if not dry_run:
            await _write(network, of_node)
        _report(context, of_node, dry_run=dry_run)
    if invite and not dry_run:
        await _invite(context, drivers, known, url)


def _read(context: CommandContext, file: Path) -> "DriverTable":
    from nodes.clients.driver_table import read_drivers
    from nodes.documents import DocumentError

    try:
        drivers = read_drivers(file)
    except DocumentError as error:
        raise BadInput("bad.document", reason=error) from error
    for warning in drivers.table.warnings:
        context.warn(plain(warning))
    if headings := drivers.unread_headings():
        context.warn(plain(f"these columns are ignored: {', '.join(headings)}"))
    return drivers


def _check_rows(drivers: "DriverTable") -> None:
    """Refuse rows that contradict earlier ones."""
    holders: dict[str, str] = {}
    emails: dict[str, str] = {}
    for row in drivers.rows:
        if row.card and holders.setdefault(row.card, row.name) != row.name:
            drivers.refuse(row.line, "card", f"an earlier row gives {row.card} to {holders[row.card]}")
        if row.email and emails.setdefault(row.name, row.email).lower() != row.email.lower():
            drivers.refuse(row.line, "email", f"an earlier row gives {row.name} the address {emails[row.name]}")


def _check_spellings(drivers: "DriverTable", known: list["Driver"]) -> None:
    """Refuse new names that are probably another spelling of a known one, or of one in an earlier row."""
    from nodes.documents.tables import simplified

    names = {driver.id for driver in known}
    spellings = {simplified(name): name for name in names}
    for row in drivers.rows:
        first = spellings.setdefault(simplified(row.name), row.name)
        if row.name not in names and first != row.name:
            drivers.refuse(row.line, "name", f"there is a driver {first}: use that name, or --new for another driver")


async def _compare_everywhere(network: "Network", drivers: "DriverTable") -> list[_Additions]:
    """Return what each node lacks. Raises if one is down, because it may have other owners for the cards."""
    groups: dict[str, Any] = {}

    async def read_groups(node_id: str) -> tuple[()]:
        groups[node_id] = (await network.client.ask("GET", "/v1/groups", query={"node": node_id})).data["items"]
        return ()

    if errors := (await network.everywhere(read_groups)).errors:
        raise errors[0]
    return [await _compare(network, drivers, node_id, groups[node_id]) for node_id in sorted(groups)]


async def _compare(network: "Network", drivers: "DriverTable", node_id: str, groups: list[Any]) -> _Additions:
    """Return what a node lacks, and refuse the rows that would change what it has."""
    from nodes.clients.driver_api import Contact, contact_path

    additions = _Additions(node_id, groups={group["name"]: group for group in groups})
    members = {group["name"]: set(group["drivers"]) for group in groups}
    pages = network.pages("/v1/cards", node=node_id)
    holders = {card["id_tag"]: card["driver_id"] async for page in pages for card in page["items"]}
    for row in drivers.rows:
        if row.card and row.card not in holders:
            additions.cards[row.card] = row.name
        elif row.card and holders[row.card] != row.name:
            drivers.refuse(row.line, "card", f"{row.card} is the card of {holders[row.card]}")
        if row.group and row.name not in members.get(row.group, ()):
            additions.members.setdefault(row.group, set()).add(row.name)
        if row.email:
            email = (await network.get(Contact, contact_path(row.name, node_id))).email
            if not email:
                additions.emails[row.name] = row.email
            elif email.lower() != row.email.lower():
                drivers.refuse(row.line, "email", f"{row.name} has the address {email}; 'driver contact' changes it")
    return additions


async def _write(network: "Network", additions: _Additions) -> None:
    """Write to one node. The conditions keep what somebody else has changed since the comparison."""
    from nodes.clients.driver_api import contact_path

    ask = network.client.ask
    node_id = additions.node_id
    for card, name in additions.cards.items():
        await ask("PUT", f"/v1/cards/{quote(card, safe='')}?node={node_id}&if_new=true", body={"driver_id": name})
    for name, email in additions.emails.items():
        await ask("PATCH", contact_path(name, node_id), body={"email": email})
    for name, members in additions.members.items():
        group = additions.groups.get(name, {"version": 0, "drivers": []})
        body = {"drivers": sorted(members.union(group["drivers"]))}
        await ask("PUT", f"/v1/groups/{node_id}.{name}?if_version={group['version']}", body=body)


def _report(context: CommandContext, additions: _Additions, *, dry_run: bool) -> None:
    counts = {
        "addresses": len(additions.emails),
        "cards": len(additions.cards),
        "memberships": sum(map(len, additions.members.values())),
    }
    if context.json:
        context.print_line(json_line({"node": additions.node_id, "dry_run": dry_run, **counts}))
        return
    listed = ", ".join(f"{what}: {count:,}" for what, count in counts.items())
    context.print_line(f"{plain(additions.node_id)} {'would get' if dry_run else 'has got'} new {listed}")


async def _invite(context: CommandContext, drivers: "DriverTable", known: list["Driver"], url: str | None) -> None:
    from nodes.clients.driver_api import Invitation

    skipped = {driver.id for driver in known if driver.blocked or any(device.signed_in_ms for device in driver.devices)}
    for name in dict.fromkeys(row.name for row in drivers.rows if row.name not in skipped):
        body = {"driver_id": name, "is_new": True, "page_url": url}
        invitation = await context.network.read(Invitation, "POST", "/v1/invitations", body)
        context.print_object(invitation, f"{plain(name)}\t{plain(invitation.url)}")
