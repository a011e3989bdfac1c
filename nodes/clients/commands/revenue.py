"""``recarga client figures``: revenue, energy and utilisation of a day or month."""

import re
from contextlib import suppress
from datetime import UTC, date, datetime, timedelta, tzinfo
from typing import TYPE_CHECKING, Annotated

import typer
from rich.text import Text

from nodes.clients.commands.command import CommandContext
from nodes.clients.commands.tables import _table
from nodes.clients.errors import BadInput
from nodes.clients.output import Localizer, json_line, plain
from nodes.clients.times import find_zone, local_zone

if TYPE_CHECKING:
    from nodes.features.billing.schemas import FiguresAnswer

_DAYS_AGO = {"today": 0, "hoje": 0, "yesterday": 1, "ontem": 1}
_MONTH = re.compile(r"\d{4}-\d\d", re.ASCII)


async def figures(
    context: CommandContext,
    when: Annotated[
        str,
        typer.Argument(
            metavar="DAY",
            help="A day, shown by hour: today, yesterday, 2026-11-02. Or a month, shown by day: month, 2026-11.",
        ),
    ] = "today",
    time_zone: Annotated[
        str | None, typer.Option(metavar="ZONE", help="Time zone of the days and hours. Default: this machine's.")
    ] = None,
    server: Annotated[
        str | None, typer.Option(metavar="ID", help="Only the figures of this node. Default: all nodes.")
    ] = None,
) -> None:
    """Show revenue, energy and utilisation of a day or month, and of the previous day or month. For operators."""
    from nodes.clients.bill_api import Comparison

    zone_name = time_zone or local_zone() or "UTC"
    zone = find_zone(zone_name) or UTC  # the node refuses a name that it doesn't know either
    period, day = _period(when.lower(), datetime.fromtimestamp(context.now_ms / 1000, zone).date())
    found = await context.network.get(
        Comparison, "/v1/figures", period=period, date=str(day) if day else None, time_zone=zone_name, node=server
    )
    localizer = context.localizer
    for missing_node in found.missing:
        context.warn(localizer("figures.missing", node=plain(missing_node.node)))
    if context.json:
        context.print_line(json_line(found.raw))
        return
    table = _table(localizer, "window", "figures.charges", "energy", "figures.revenue", "figures.utilisation")
    for step in found.current.steps:
        table.add_row(*_row(_local(step.from_ms, zone, "%H:%M" if period == "day" else "%Y-%m-%d"), step, localizer))
    table.add_section()
    table.add_row(*_row(localizer("figures.total"), found.current.total, localizer))
    is_whole = found.previous.total.until_ms == found.previous.until_ms
    before = localizer(f"figures.{period}_before" if is_whole else f"figures.{period}_before_by_now")
    table.add_row(*_row(before, found.previous.total, localizer))
    context.print_tables(table)
    context.print_line(localizer("figures.basis", nodes=", ".join(map(plain, found.nodes)), zone=zone_name))


def _period(text: str, today: date) -> tuple[str, date | None]:
    """Parse a period, and return the kind (day or month) and a day in the period. None stands for the node's today."""
    if text in ("month", "mês", "mes"):
        return "month", None
    if text in _DAYS_AGO:
        return "day", today - timedelta(days=_DAYS_AGO[text]) if _DAYS_AGO[text] else None
    with suppress(ValueError):
        return (
            ("month", date.fromisoformat(f"{text}-01")) if _MONTH.fullmatch(text) else ("day", date.fromisoformat(text))
        )
    raise BadInput("bad.day", typed=text[:40])


def _local(at_ms: int, zone: tzinfo, form: str) -> str:
    return datetime.fromtimestamp(at_ms / 1000, zone).strftime(form)


def _row(name: str, found: FiguresAnswer, localizer: Localizer) -> list[Text]:
    revenue = "\n".join(localizer.money(total.incl_minor, total.currency) for total in found.revenue)
    share = "–" if found.utilisation is None else f"{localizer.number(100 * found.utilisation, 1)} %"
    return [Text(cell) for cell in (name, str(found.charges), localizer.energy(found.energy_wh), revenue or "–", share)]
