"""``recarga statement``: the amounts that partners owe each other, their bills, and disputes."""

from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Literal

import typer
from rich.text import Text

from nodes.clients.commands.bills import _Bill, _bills, _locale, _write, check_export_name
from nodes.clients.commands.command import CommandContext, add_command
from nodes.clients.commands.partners import _Partner, _Server, read_statement
from nodes.clients.commands.station import _group
from nodes.clients.commands.tables import _table
from nodes.clients.errors import BadInput
from nodes.clients.output import json_line, plain
from nodes.clients.times import local_zone

if TYPE_CHECKING:
    from nodes.clients.partner_api import Statement
    from nodes.domain.json_object import Json

_Month = Annotated[
    str | None, typer.Option(metavar="2026-12", help="The statement's month. Default: the current month.")
]
_StatementServer = Annotated[
    str | None,
    typer.Option("--server", metavar="ID", help="Your node. Default: each of your nodes that has the partner."),
]
_Side = Annotated[
    Literal["receivable", "payable"],
    typer.Option(help="receivable: your bills to the partner; payable: the partner's bills to you."),
]
_IssuedMs = Annotated[
    int | None,
    typer.Option(
        metavar="MS",
        help="The bill's time of issue. Needed only if the partner has reused the bill's id after a restore.",
    ),
]


async def _nodes_with_statement(context: CommandContext, partner: str, server: str | None) -> list[str | None]:
    """Return the named node, or else each node of the company that has ever stated terms for the partner.

    If there is no such node, return ``[None]``, which stands for the answering node.
    """
    if server:
        return [server]
    from nodes.clients.company import visit_company
    from nodes.clients.partner_api import Partner

    async def has_partner(node_id: str) -> bool:
        partners = await context.network.items(Partner, "/v1/partners", node=node_id)
        return any(known.node == partner and known.raw["own"] is not None for known in partners)

    visit = (await visit_company(context.network, has_partner, own_only=True, without=partner)).unrefused()
    if visit.missing:
        context.warn(context.localizer("statement.node_missing"))
    context.fail_if_missing(visit.missing)
    return [node_id for node_id, has_it in visit.responses.items() if has_it] or [None]


async def _show(
    context: CommandContext,
    partner: Annotated[
        str | None, typer.Argument(metavar="PARTNER", help="The partner's node, or an outside party. Drivers omit it.")
    ] = None,
    month: _Month = None,
    server: _StatementServer = None,
) -> None:
    """Show the amounts owed for a month, in each direction and currency.

    Each node of a company has a separate statement. With --json, each statement is one line, which names its node.
    """
    node_ids = await _nodes_with_statement(context, partner, server) if partner else [server]
    for node_id in node_ids:
        statement = await read_statement(context, partner, month, node_id)
        if context.json:
            context.print_line(json_line(statement.raw | {"node": node_id} if node_id else statement.raw))
            continue
        if len(node_ids) > 1:
            context.print_line(f"{node_id}:")
        _print_statement(context, statement, partner)


def _print_statement(context: CommandContext, statement: Statement, partner: str | None) -> None:
    localizer = context.localizer
    for side in ("receivable", "payable") if partner else ("payable",):
        amounts = [
            " + ".join(
                f"{localizer.money(total.incl_minor, total.currency)} ({total.bills})"
                for total in getattr(statement, name)
            )
            for name in (side, f"disputed_{side}")
        ]
        state = "closed" if getattr(statement, f"is_{side}_closed") else "open"
        month_text = localizer(f"statement.{state}", month=statement.month) if partner else statement.month
        line = f"{month_text}: {localizer(f'statement.{side}')} {amounts[0] or '0'}"
        context.print_line(f"{line}; {localizer('statement.disputed')} {amounts[1]}" if amounts[1] else line)
        if side == "receivable":
            _print_providers(context, statement)


def _print_providers(context: CommandContext, statement: Statement) -> None:
    """Print each provider's part of the amount owed, if the partner is a platform with several providers."""
    localizer = context.localizer
    by_provider = statement.raw.get("receivable_by_provider", {})
    for provider, owed in by_provider.items() if len(by_provider) > 1 else ():
        parts = (f"{localizer.money(part['incl_minor'], part['currency'])} ({part['bills']})" for part in owed)
        context.print_line(f"  {plain(provider)}: {' + '.join(parts)}")


async def _bills_of(
    context: CommandContext,
    partner: _Partner,
    side: _Side = "payable",
    month: _Month = None,
    server: _StatementServer = None,
) -> None:
    """List the bills of a month's statements, with their disputes."""
    localizer = context.localizer
    table = _table(localizer, "id", "driver", "energy", "cost", "statement.dispute")
    for node_id in await _nodes_with_statement(context, partner, server):
        month = (await read_statement(context, partner, month, node_id)).month
        query = {"partner": partner, "month": month, "side": side, "node": node_id}
        async for page in context.network.pages("/v1/statements/bills", **query):
            for bill in page["items"]:
                amounts = localizer.energy(bill["energy_wh"]), localizer.money(bill["incl_minor"], bill["currency"])
                dispute = localizer("statement.refused") * bill["is_refused"] + (bill["dispute"] or "")
                table.add_row(*(Text(plain(cell)) for cell in (bill["id"], bill["driver_id"], *amounts, dispute)))
                if context.json:
                    context.print_line(json_line(bill))
    if not context.json:
        context.print_tables(table)


async def _export(
    context: CommandContext,
    partner: _Partner,
    file: Annotated[
        Path,
        typer.Argument(
            metavar="FILE", help="File to write, such as bills.csv, or bills.json for OCPI CDRs; - for standard output."
        ),
    ],
    side: _Side = "payable",
    month: _Month = None,
    server: Annotated[
        str | None, typer.Option(metavar="ID", help="Your node. Needed if several of your nodes have the partner.")
    ] = None,
    party: Annotated[
        str | None, typer.Option(metavar="ID", help="For CDRs: OCPI party id of the points' company, such as BR-ABC.")
    ] = None,
    driver_party: Annotated[
        str | None, typer.Option(metavar="ID", help="For CDRs: OCPI party id of the drivers' company.")
    ] = None,
) -> None:
    """Write the bills that are owed as CSV for a spreadsheet, or as OCPI CDRs."""
    check_export_name(file)
    node_ids = await _nodes_with_statement(context, partner, server)
    if len(node_ids) > 1:
        raise BadInput("bad.statement_nodes", nodes=", ".join(map(str, node_ids)))
    month = (await read_statement(context, partner, month, node_ids[0])).month
    query = {"partner": partner, "month": month, "side": side, "node": node_ids[0]}
    query |= {"party": party, "driver_party": driver_party}
    form = {"format": "ocpi" if file.suffix.lower() == ".json" else "csv", "language": _locale(context)}
    await _write(file, _bills(context).export(query | form | {"time_zone": local_zone()}, "/v1/statements/bills"))


async def _dispute(
    context: CommandContext,
    bill: _Bill,
    reason: Annotated[
        str, typer.Option(help="The reason for the dispute. The partner reads it, so don't name a driver.")
    ],
    server: _Server = None,
    issued_ms: _IssuedMs = None,
) -> None:
    """Dispute a partner's bill. The bill stays owed until the partner corrects it."""
    await _set_dispute(context, "PUT", bill, {"reason": reason}, {"node": server, "issued_ms": issued_ms})


async def _withdraw(context: CommandContext, bill: _Bill, server: _Server = None, issued_ms: _IssuedMs = None) -> None:
    """Withdraw a dispute. A bill that your node has refused is owed from then on."""
    await _set_dispute(context, "DELETE", bill, None, {"node": server, "issued_ms": issued_ms})


async def _set_dispute(context: CommandContext, method: str, bill: str, body: Json | None, query: Json) -> None:
    _bills(context, bill)  # checks the id
    reply = await context.network.client.ask(method, f"/v1/statements/disputes/{bill}", body=body, query=query)
    state = context.localizer("statement.disputed" if body else "statement.withdrawn")
    context.print_line(json_line(reply.data) if context.json else f"{bill}: {state}")


statement = _group("Show the monthly statement of a partner or a driver, export its bills, and dispute bills.")
for _command in (_show, _bills_of, _export, _dispute, _withdraw):
    add_command(statement, _command, _command.__name__.lstrip("_").removesuffix("_of"))
