"""``recarga partner``: agreements with other companies."""

import asyncio
import os
import sys
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Literal
from urllib.parse import quote

import typer

from nodes.clients.commands.command import CommandContext, ExitCode, add_command
from nodes.clients.commands.station import _group
from nodes.clients.errors import BadInput, ClientError, NotAllowed
from nodes.clients.output import json_line, plain
from nodes.clients.times import local_zone, parse_duration_s
from nodes.util.files import read_secret

if TYPE_CHECKING:
    from nodes.clients.partner_api import Partner, Statement
    from nodes.domain.json_object import Json

_Partner = Annotated[
    str, typer.Argument(metavar="PARTNER", help="The other company's node, such as server2, or an outside party.")
]
_Server = Annotated[str | None, typer.Option(metavar="ID", help="Your node. Default: the node that answers.")]
_Servers = Annotated[
    str | None,
    typer.Option("--server", metavar="ID", help="Your node. Default: all nodes of your company."),
]
_HubClients = Annotated[
    list[str] | None,
    typer.Option(
        metavar="ID",
        help="A provider that the party may act for as a hub, such as DE-NOR; '*' for any. May be repeated.",
    ),
]
_STATES = ("none", "sends"), ("accepts", "both")
"""Names of an agreement's states, indexed by whether the partner's drivers are accepted, and whether our drivers
are sent.
"""
_CONNECT_S = 60.0
"""Timeout of a handshake with an outside party. The node makes three calls, and waits 15 s for each."""
_REFUSED_MONTHS_MAX = 12
"""How many monthly statements are searched for refused CDRs."""


async def _list(context: CommandContext, server: _Server = None) -> None:
    """List partners and offers."""
    from nodes.clients.partner_api import Partner

    _print(context, await context.network.items(Partner, "/v1/partners", node=server))


async def _show_partner(context: CommandContext, partner: _Partner, server: _Server = None) -> None:
    """Show an agreement. For an outside party, also list the CDRs that the party has refused, with the reasons."""
    from nodes.clients.partner_api import Partner

    found = await context.network.get(Partner, _path(partner), node=server)
    _print(context, [found])
    if found.ocpi is None or context.json:
        return
    missing = found.ocpi.refused_cdrs
    month = (await read_statement(context, partner, None, server)).month
    for _ in range(_REFUSED_MONTHS_MAX):
        if missing <= 0:
            return
        query = {"partner": partner, "month": month, "side": "receivable", "node": server}
        async for page in context.network.pages("/v1/statements/bills", **query):
            for bill in page["items"]:
                if bill["dispute"] is not None:
                    context.print_line(f"  {plain(bill['id'])}: {plain(bill['dispute'])}")
                    missing -= 1
        month = _month_before(month)


def _month_before(month: str) -> str:
    year, number = map(int, month.split("-"))
    return f"{year - 1}-12" if number == 1 else f"{year}-{number - 1:02}"


async def _agree(
    context: CommandContext,
    partner: _Partner,
    accept: Annotated[bool | None, typer.Option(help="Let the partner's drivers use your points.")] = None,
    send: Annotated[
        bool | None, typer.Option(help="Let your drivers use the partner's points, at your expense.")
    ] = None,
    group: Annotated[
        str | None,
        typer.Option(
            metavar="NAME", help="The group whose tariff the partner's drivers get; '' for the public tariff."
        ),
    ] = None,
    offline_cards: Annotated[
        str | None,
        typer.Option(
            metavar="DURATION",
            help="While a card's company is unreachable, accept the card for this long after its last check.",
        ),
    ] = None,
    time_zone: Annotated[
        str | None, typer.Option(metavar="ZONE", help="Time zone in which your bills are divided into months.")
    ] = None,
    server: _Servers = None,
) -> None:
    """State your terms for a partner. Drivers can charge there once the partner's operator has done the same.

    A new agreement is for both directions. For an existing agreement, omitted options stay unchanged.
    """
    from nodes.clients.partner_api import Partner

    offline_s = None if offline_cards is None else parse_duration_s(offline_cards)

    async def state_terms(node_id: str) -> Partner:
        known = await context.network.items(Partner, "/v1/partners", node=node_id)
        seen: Json = next(
            (known_partner.raw for known_partner in known if known_partner.node == partner), {"version": 0}
        )
        own = seen.get("own") or {}
        is_new = not (own.get("accept_drivers") or own.get("send_drivers"))
        body: Json = {"group": group, "time_zone": time_zone, "offline_cards_s": offline_s}
        for name, given in (("accept_drivers", accept), ("send_drivers", send)):
            body[name] = (is_new or own[name]) if given is None else given
        query = {"node": node_id, "if_version": seen.get("version")}
        return await context.network.read(Partner, "PUT", _path(partner), body, query)

    await _change(context, partner, server, state_terms)


async def _end(context: CommandContext, partner: _Partner, server: _Servers = None) -> None:
    """End an agreement. Existing bookings can still be started, and are billed. Exit code 6: a node may still have the agreement."""
    from nodes.clients.partner_api import Partner

    async def end(node_id: str) -> Partner:
        return await context.network.read(Partner, "DELETE", _path(partner), None, {"node": node_id})

    async def may_keep_agreement(node_id: str) -> bool:
        values = {"node": plain(node_id), "partner": plain(partner)}
        try:
            partners = await context.network.items(Partner, "/v1/partners", node=node_id)
        except NotAllowed:
            return False  # the node is another company's
        except ClientError:
            context.warn(context.localizer("agreement.unread", **values))
            return True
        terms = next((known.raw["own"] for known in partners if known.node == partner), None) or {}
        is_agreed = bool(terms.get("accept_drivers") or terms.get("send_drivers"))
        if is_agreed:
            context.warn(context.localizer("agreement.left_out", **values))
        return is_agreed

    await _change(context, partner, server, end, may_keep_agreement)


async def _connect(
    context: CommandContext,
    name: Annotated[
        str, typer.Argument(metavar="NAME", help="A name of your choice for the party, made of a-z, 0-9 and dashes.")
    ],
    origin: Annotated[
        list[str],
        typer.Option(
            metavar="URL",
            help="An origin at which the node may call the party, such as https://ocpi.example. May be repeated.",
        ),
    ],
    accept_drivers: Annotated[
        bool | None,
        typer.Option(
            "--accept-drivers/--no-drivers",
            help="Whether the party's drivers may charge, as for a new party. If not, the party only gets locations and tariffs.",
        ),
    ] = None,
    group: Annotated[
        str | None,
        typer.Option(metavar="NAME", help="The group whose tariff the party gets; '' for the public tariff."),
    ] = None,
    versions_url: Annotated[
        str | None,
        typer.Option(metavar="URL", help="Register at this versions URL of the party, using the party's token A."),
    ] = None,
    locations_url: Annotated[
        str | None,
        typer.Option(
            metavar="URL", help="Skip the handshake, and push locations to this URL, using the party's token."
        ),
    ] = None,
    tariffs_url: Annotated[
        str | None, typer.Option(metavar="URL", help="Skip the handshake, and push tariffs to this URL.")
    ] = None,
    pull_only: Annotated[
        bool, typer.Option("--pull-only", help="Skip the handshake, and push nothing; the party pulls the data.")
    ] = False,
    ocpi_version: Annotated[
        Literal["2.2.1", "2.3.0"] | None,
        typer.Option(help="The OCPI version to use if there is no handshake. Default: 2.2.1."),
    ] = None,
    party_token_file: Annotated[
        Path | None, typer.Option(help="File with the party's token. Default: RECARGA_PARTY_TOKEN, or a prompt.")
    ] = None,
    replace: Annotated[
        bool,
        typer.Option(
            "--replace",
            help="Replace an existing connection. The party's drivers can't charge until the party has "
            "registered again.",
        ),
    ] = False,
    server: _Server = None,
    hub_client: _HubClients = None,
) -> None:
    """Connect an outside party over OCPI, and print the details to pass on to the party.

    By default the party is invited, and registers later. A party without a handshake sends no drivers. A party that is
    connected again gets new tokens, and keeps its bills and what omitted options have set.
    """
    from nodes.clients.http_client import query_text

    endpoints = {module: url for module, url in (("locations", locations_url), ("tariffs", tariffs_url)) if url}
    if sum(map(bool, (versions_url, endpoints, pull_only))) > 1:
        raise BadInput("bad.party_ways")
    partners = (await context.network.client.ask("GET", "/v1/partners", query={"node": server})).data["items"]
    known: Json = next((item for item in partners if item["node"] == name), {})
    party = known.get("ocpi") or {}
    if party.get("state") == "connected" and not replace:
        raise BadInput("bad.party_connected", name=name)
    if accept_drivers is None:
        accept_drivers = known["own"]["accept_drivers"] if party.get("state") in ("invited", "connected") else True
    body: Json = {"origins": origin, "accept_drivers": accept_drivers, "group": group, "version": ocpi_version}
    if hub_client:
        body["hub_clients"] = hub_client
    if versions_url:
        body |= {"versions_url": versions_url, "token_a": _party_token(context, party_token_file)}
    elif endpoints or pull_only:
        token = _party_token(context, party_token_file) if endpoints else None
        body |= {"endpoints": endpoints, "token": token, "accept_drivers": False}
        body["version"] = ocpi_version or party.get("version")

    # Not retried: a party takes its token A only once.
    path = f"{_path(name)}/ocpi{query_text({'node': server})}"
    response = (await context.network.client.ask_once("POST", path, body=body, timeout_s=_CONNECT_S)).data
    way = "invited" if response.get("token_a") else "may_pull" if response.get("token") else "registered"
    values = {"url": plain(response["versions_url"]), "token": plain(response.get("token_a") or response.get("token"))}
    context.print_line(
        json_line(response) if context.json else context.localizer(f"connect.{way}", name=name, **values)
    )


def _party_token(context: CommandContext, file: Path | None) -> str:
    """Read the token that a party has given.

    The token is never an argument, which other users of the machine could see.
    """
    try:
        token = os.environ.get("RECARGA_PARTY_TOKEN", "") if file is None else read_secret(file)
    except OSError as error:
        raise BadInput("bad.party_token_file", reason=error.strerror) from error
    if not token and file is None and sys.stdin.isatty():
        token = typer.prompt(context.localizer("party_token"), hide_input=True, err=True)
    if not token.strip():
        raise BadInput("bad.party_token")
    return token.strip()


async def _resend(context: CommandContext, partner: _Partner, server: _Server = None) -> None:
    """Resend the CDRs and locations that an outside party has refused, in the background."""
    reply = await context.network.client.ask("POST", f"{_path(partner)}/ocpi/repetitions", query={"node": server})
    context.print_line(json_line(reply.data) if context.json else context.localizer("party_resent", name=partner))


async def _hub(
    context: CommandContext, partner: _Partner, hub_client: _HubClients = None, server: _Server = None
) -> None:
    """Replace the providers that a hub may bring. With --hub-client '', the hub may bring no providers."""
    if not hub_client:
        raise BadInput("bad.hub_clients")
    path = f"{_path(partner)}/ocpi/hub-clients"
    body = {"hub_clients": [client for client in hub_client if client]}
    await context.network.client.ask("PUT", path, body=body, query={"node": server})
    await _show_partner(context, partner, server)


async def _renew(context: CommandContext, partner: _Partner, server: _Server = None) -> None:
    """Exchange new credentials tokens with an outside party. The party's drivers can go on charging."""
    from nodes.clients.http_client import query_text

    path = f"{_path(partner)}/ocpi/renewals{query_text({'node': server})}"
    await context.network.client.ask_once("POST", path, body={}, timeout_s=_CONNECT_S)
    await _show_partner(context, partner, server)


def _path(partner: str) -> str:
    return f"/v1/partners/{quote(partner, safe='')}"


async def _change(
    context: CommandContext,
    partner: str,
    server: str | None,
    change: Callable[[str], Awaitable[Partner]],
    is_undone_at: Callable[[str], Awaitable[bool]] | None = None,
) -> None:
    """Change an agreement at the named node, or else at each of the company's nodes that knows the partner.

    ``is_undone_at`` is called for each node that is left out only because its company has another name. The command fails
    if such a node may still need the change.
    """
    from nodes.clients.company import visit_company

    if server:
        _print(context, [await change(server)])
        return
    visit = await visit_company(context.network, change, own_only=True, without=partner)
    is_undone = is_undone_at is not None and any(await asyncio.gather(*map(is_undone_at, visit.named_otherwise)))
    _print(context, list(visit.where_known().responses.values()))
    context.end_change(visit)
    if is_undone:
        raise typer.Exit(ExitCode.UNREACHABLE)


def _print(context: CommandContext, partners: list[Partner]) -> None:
    localizer = context.localizer
    for partner in partners:
        name = plain(f"{partner.node} ({partner.company})" if partner.company else partner.node)
        state = localizer(f"partner.{_STATES[partner.accepts_drivers][partner.sends_drivers]}")
        offline_s = (partner.raw["own"] or {}).get("offline_cards_s")
        options = partner.group and f"--group {plain(partner.group)}", offline_s and f"--offline-cards {offline_s}s"
        context.print_object(partner, "; ".join(filter(None, (f"{name}: {state}", *options))))
        if partner.ocpi is not None and not context.json:
            _print_party(context, partner.raw["ocpi"])
        for note in partner.notes:
            context.warn(plain(note))
    if not partners and not context.json:
        context.print_line(localizer("no_partners"))


def _print_party(context: CommandContext, party: Json) -> None:
    localizer = context.localizer
    unconfirmed = party["unconfirmed_cdrs"]
    refused = party["refused_cdrs"]
    facts = (
        localizer.named("party", party["state"]),
        party["version"] and f"OCPI {party['version']}",
        *party["roles"],
        " ".join(f"--hub-client {client}" for client in party.get("hub_clients", ())),
        party["state"] == "invited" and ", ".join(party["origins"]),
        unconfirmed is not None and localizer("cdrs.unconfirmed", n=unconfirmed),
        refused and localizer("cdrs.refused", n=refused),
    )
    context.print_line("  " + "; ".join(plain(fact) for fact in facts if fact))
    for module, problem in party["problems"].items():
        context.print_line(f"  {plain(module)}: {plain(problem)}")


async def read_statement(
    context: CommandContext, partner: str | None, month: str | None, server: str | None
) -> Statement:
    """Return a node's statement of a month, and print its notes as warnings."""
    from nodes.clients.partner_api import Statement

    query = {"partner": partner, "month": month, "node": server, "time_zone": local_zone()}
    statement = await context.network.get(Statement, "/v1/statements", **query)
    for note in statement.notes:
        context.warn(plain(note))
    return statement


partner = _group("Manage roaming agreements with other companies. For operators.")
for _function in (_list, _show_partner, _agree, _connect, _hub, _renew, _resend, _end):
    add_command(partner, _function, _function.__name__.lstrip("_").removesuffix("_partner"))
