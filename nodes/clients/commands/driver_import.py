"""``recarga driver import``: adds the staff numbers, addresses, cards and groups of a table to all nodes."""

from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Any
from urllib.parse import quote

import typer

from nodes.clients.commands.command import CommandContext, ExitCode
from nodes.clients.errors import BadInput, Refused
from nodes.clients.output import json_line, plain

if TYPE_CHECKING:
    from nodes.clients.api import Network
    from nodes.clients.driver_api import Driver
    from nodes.features.driver_files.plan import KnownDrivers, PlannedDriver
    from nodes.features.driver_files.table import DriverTable


@dataclass(slots=True)
class _Additions:
    """The contacts, cards and group members of an imported table that a node lacks."""

    node_id: str
    contacts: dict[str, dict[str, str]] = field(default_factory=dict)
    """The new members of each contact, by driver id."""
    cards: dict[str, str] = field(default_factory=dict)
    """The driver id of each new card, by card."""
    members: dict[str, set[str]] = field(default_factory=dict)
    """The new drivers of each group, by group name."""
    groups: dict[str, Any] = field(default_factory=dict)
    """The node's groups before the import, by name."""


@dataclass(slots=True)
class _NodeData:
    """A node's contacts, cards and groups before the import."""

    node_id: str
    contacts: dict[str, Any]
    """The contacts, by driver id."""
    card_holders: dict[str, str]
    card_statuses: dict[str, str]
    """The statuses of the cards that can't charge."""
    groups: dict[str, Any]
    """The groups, by name."""


async def import_drivers(
    context: CommandContext,
    file: Annotated[
        Path, typer.Argument(help="CSV or Excel, with the columns name, staff number, email, card and group.")
    ],
    dry_run: Annotated[bool, typer.Option("--dry-run", help="Only check the file.")] = False,
    invite: Annotated[bool, typer.Option("--invite", help="Print a link for each driver without a device.")] = False,
    url: Annotated[str | None, typer.Option(help="The web client's address in the invitation links.")] = None,
    new: Annotated[
        bool, typer.Option("--new", help="Accept names that differ from known names only in case or accents.")
    ] = False,
    mail: Annotated[bool, typer.Option("--mail", help="Like --invite, but mail the links where possible.")] = False,
) -> None:
    """Add the addresses, cards and groups of a table to all nodes. If any row has an error, nothing is written."""
    from nodes.clients.driver_api import Driver
    from nodes.features.driver_files.plan import plan_import

    network = context.network
    table = _read(file)
    known = [Driver.read(item) async for page in network.pages("/v1/drivers") for item in page["items"]]
    nodes = await _read_nodes(network)
    drivers = plan_import(table, _known_drivers(known, nodes), allows_similar_names=new)
    for note in table.notes:
        context.warn(plain(note))
    if table.problems:
        for problem in sorted(set(table.problems)):
            context.warn(plain(str(problem)))
        context.warn("nothing was imported")
        raise typer.Exit(ExitCode.BAD_INPUT)
    statuses = {card: status for node in nodes for card, status in node.card_statuses.items()}
    for node in nodes:
        additions = _compare(drivers, node)
        if not dry_run:
            await _write(network, additions, statuses)
        _report(context, additions, dry_run=dry_run)
    if (invite or mail) and not dry_run:
        await _invite(context, drivers, known, url, mail=mail)


def _read(file: Path) -> DriverTable:
    from nodes.features.driver_files.table import read_drivers
    from nodes.util.documents import DocumentError

    try:
        return read_drivers(file)
    except DocumentError as error:
        raise BadInput("bad.document", reason=error) from error


async def _read_nodes(network: Network) -> list[_NodeData]:
    """Return the data of all nodes. Raises if a node is missing, because that node may have a card's block or other holder."""
    from nodes.clients.company import visit_company

    async def read_node(node_id: str) -> _NodeData:
        async def by_key(path: str, key: str) -> dict[str, Any]:
            response = await network.client.ask("GET", path, query={"node": node_id})
            return {item[key]: item for item in response.data["items"]}

        groups = await by_key("/v1/groups", "name")
        contacts = await by_key("/v1/contacts", "driver_id")
        pages = network.pages("/v1/cards", node=node_id)
        cards = [card async for page in pages for card in page["items"]]
        holders = {card["id_tag"]: card["driver_id"] for card in cards}
        statuses = {card["id_tag"]: card["status"] for card in cards if card["status"] != "ACCEPTED"}
        return _NodeData(node_id, contacts, holders, statuses, groups)

    return list((await visit_company(network, read_node)).complete().values())


def _known_drivers(drivers: list[Driver], nodes: list[_NodeData]) -> KnownDrivers:
    from nodes.features.driver_files.plan import KnownDrivers

    known = KnownDrivers(driver.id for driver in drivers)
    for node in nodes:
        for driver_id, contact in node.contacts.items():
            known.add_contact(driver_id, contact["email"], contact["staff_number"])
        for card, driver_id in node.card_holders.items():
            known.card_holders[card].add(driver_id)
    return known


def _compare(drivers: list[PlannedDriver], node: _NodeData) -> _Additions:
    """Return the contacts, cards and group members of the planned drivers that a node lacks."""
    additions = _Additions(node.node_id, groups=node.groups)
    members = {name: set(group["drivers"]) for name, group in node.groups.items()}
    for driver in drivers:
        driver_id = driver.driver_id
        contact = node.contacts.get(driver_id, {})
        for member, value in (("email", driver.email), ("staff_number", driver.staff_number)):
            if value and not contact.get(member):
                additions.contacts.setdefault(driver_id, {})[member] = value
        additions.cards |= {card: driver_id for card in driver.cards if card not in node.card_holders}
        for group in driver.groups:
            if driver_id not in members.get(group, ()):
                additions.members.setdefault(group, set()).add(driver_id)
    return additions


async def _write(network: Network, additions: _Additions, card_statuses: dict[str, str]) -> None:
    """Write the additions to a node. Cards and groups are written conditionally, to keep concurrent changes.

    A card keeps its status at the other nodes, because a block's notice misses the nodes that its token wasn't for.
    """
    from nodes.clients.driver_api import contact_path

    ask = network.client.ask
    node_id = additions.node_id
    for name, contact in additions.contacts.items():  # first, so that a repeated import finds each driver by number
        await ask("PATCH", contact_path(name, node_id), body=contact)
    for card, name in additions.cards.items():
        new_card = {"driver_id": name, "status": card_statuses.get(card, "ACCEPTED")}
        await ask("PUT", f"/v1/cards/{quote(card, safe='')}?node={node_id}&if_new=true", body=new_card)
    for name, members in additions.members.items():
        group = additions.groups.get(name, {"version": 0, "drivers": []})
        body = {"drivers": sorted(members.union(group["drivers"]))}
        await ask("PUT", f"/v1/groups/{node_id}.{name}?if_version={group['version']}", body=body)


def _report(context: CommandContext, additions: _Additions, *, dry_run: bool) -> None:
    counts = {
        "addresses": sum("email" in contact for contact in additions.contacts.values()),
        "cards": len(additions.cards),
        "memberships": sum(map(len, additions.members.values())),
        "staff_numbers": sum("staff_number" in contact for contact in additions.contacts.values()),
    }
    if context.json:
        context.print_line(json_line({"node": additions.node_id, "dry_run": dry_run, **counts}))
        return
    listed = ", ".join(f"{what.replace('_', ' ')}: {count:,}" for what, count in counts.items())
    context.print_line(f"{plain(additions.node_id)} {'would get' if dry_run else 'has got'} new {listed}")


async def _invite(
    context: CommandContext, drivers: list[PlannedDriver], known: list[Driver], url: str | None, *, mail: bool
) -> None:
    """Invite the drivers without a device. A link that can't be mailed is printed, so that nobody is left out."""
    from nodes.clients.driver_api import Invitation

    skipped = {driver.id for driver in known if driver.blocked or any(device.signed_in_ms for device in driver.devices)}
    for name in (driver.driver_id for driver in drivers if driver.driver_id not in skipped):
        body = {"driver_id": name, "is_new": True, "page_url": url}
        if mail:
            try:
                invitation = await context.network.read(Invitation, "POST", "/v1/invitations", body | {"mail": True})
            except Refused as error:
                context.warn(plain(f"the link for {name} is not mailed: {error}"))
            else:
                context.print_object(invitation, f"{plain(name)}\tmailed")
                continue
        invitation = await context.network.read(Invitation, "POST", "/v1/invitations", body)
        context.print_object(invitation, f"{plain(name)}\t{plain(invitation.url)}")
