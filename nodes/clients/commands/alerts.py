"""``recarga alerts``: list and dismiss alerts, confirm the clocks, and test the webhooks."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Annotated
from urllib.parse import quote

import typer
from rich.table import Table
from rich.text import Text

from nodes.clients.commands.command import CommandContext, ExitCode, add_command
from nodes.clients.commands.station import _group
from nodes.clients.commands.tables import _table
from nodes.clients.errors import BadInput
from nodes.clients.output import Localizer, json_line, plain

if TYPE_CHECKING:
    from nodes.clients.alert_api import Alert


async def _list(context: CommandContext) -> None:
    """List the open alerts of all nodes, newest first."""
    from nodes.clients.alert_api import Alert

    found = await context.network.list_everywhere(Alert, "/v1/alerts", lambda alert: -alert.since_ms)
    context.print_list(found.items, found.errors, _alerts_table, "no_alerts")


async def _dismiss(
    context: CommandContext,
    subject: Annotated[
        str,
        typer.Argument(
            metavar="SUBJECT",
            help="Id of a session, a bill or a restored node; or of a station, to close all such alerts of that station.",
        ),
    ],
) -> None:
    """Close alerts about doubtful bills or a restore, and leave the bills unchanged."""
    from nodes.clients.alert_api import Alert
    from nodes.domain.alerts import DOUBTS

    found = await context.network.list_everywhere(Alert, "/v1/alerts", lambda alert: -alert.since_ms)
    doubts = [alert for alert in found.items if alert.kind in DOUBTS]
    named = [alert for alert in doubts if subject in (alert.id, alert.subject, alert.details.station_id)]
    for alert in named:
        await context.network.client.ask("DELETE", f"/v1/alerts/{quote(alert.id, safe='')}")
        context.print_object(alert, context.localizer("alert_dismissed", subject=plain(alert.subject)))
    context.fail_if_missing(found.errors)
    if not named:
        raise BadInput("bad.alert", subject=subject)


async def _test(context: CommandContext) -> None:
    """Have each node send a test event to its webhooks. Exit code 1 if a delivery fails, or there are no webhooks."""
    from nodes.clients.alert_api import send_test_events

    found = await send_test_events(context.network)
    for item in found.items:
        outcome = plain(item.error) if item.error else context.localizer("webhook_delivered")
        context.print_line(json_line(item.raw) if context.json else f"{item.node} → {plain(item.receiver)}: {outcome}")
    context.fail_if_missing(found.errors)
    if not found.items:
        typer.echo(f"recarga: {context.localizer('no_webhooks')}", err=True)
    if not found.items or any(item.error for item in found.items):
        raise typer.Exit(int(ExitCode.ERROR))


async def _confirm_clock(context: CommandContext) -> None:
    """Tell the nodes that their clocks are right. Reservations that are over by then end for good, without a fee.

    A node whose clock differs from this machine's refuses.
    """
    from nodes.clients.alert_api import confirm_clocks
    from nodes.clients.times import now_ms

    found = await confirm_clocks(context.network, now_ms())
    for item in found.items:
        key = "clock_points_ahead" if item.points_ahead else "clock_confirmed"
        points = plain(", ".join(item.points_ahead))
        context.print_object(item, context.localizer(key, node=plain(item.node), points=points))
    context.fail_if_missing(found.errors)


def _alerts_table(items: Sequence[Alert], localizer: Localizer, now_ms: int) -> Table:
    table = _table(localizer, "alert.since", "node", "alert.subject", "alert.kind")
    for item in items:
        kind = localizer.named("alert", item.kind)
        if item.details.fault:
            kind += f": {plain(item.details.fault)}"
        elif item.kind == "bill_disputed":
            kind += f": {plain(item.details.bill_id or '')}"
        if item.kind == "clock_in_doubt":
            kind += f". {localizer('clock_advice')}"
        table.add_row(
            *map(Text, (localizer.moment(item.since_ms, now_ms), plain(item.node), plain(item.subject), kind))
        )
    return table


alerts = _group("List alerts, such as stations that are offline, and test the webhooks. For operators.")
add_command(alerts, _list, "list")
add_command(alerts, _dismiss, "dismiss")
add_command(alerts, _confirm_clock, "confirm-clock")
add_command(alerts, _test, "test")
