"""``recarga station history``, ``messages``, ``uptime`` and ``config``."""

from collections.abc import Iterable
from typing import Annotated, Any
from urllib.parse import quote, urlencode

import typer
from rich.text import Text

from nodes.clients.commands.command import CommandContext
from nodes.clients.commands.tables import _table
from nodes.clients.errors import BadInput
from nodes.clients.output import json_line, plain

_Station = Annotated[str, typer.Argument(metavar="STATION", help="The station's id, such as CP1.")]
_PAGE = 200


async def history(
    context: CommandContext,
    station: _Station,
    kinds: Annotated[
        list[str] | None,
        typer.Option(
            "--kind",
            metavar="KIND",
            help="Only events of this kind: connection, boot, fault, security, firmware, card, command or message.",
        ),
    ] = None,
) -> None:
    """Show a station's events, oldest first. --kind card says why cards were refused."""
    query = [("limit", str(_PAGE)), *(("kind", kind) for kind in kinds or ())]
    page = await _ask(context, station, "events", query)
    events = page["items"]
    while page["next_cursor"] is not None:
        page = await _ask(context, station, "events", [*query, ("cursor", page["next_cursor"])])
        events += page["items"]
    words = context.localizer
    for event in reversed(events):
        place = "" if event["connector"] is None else f" [{event['connector']}]"
        last = words.moment(event["last_ms"], context.now_ms)
        repeats = "" if event["count"] == 1 else f" ({words('station_repeats', n=event['count'], when=last)})"
        _print(context, event, f"{words.moment(event['at_ms'], context.now_ms)}{place}  {event['text']}{repeats}")
    if not events and not context.json:
        context.print_line(words("station_nothing"))


async def messages(context: CommandContext, station: _Station) -> None:
    """Show a station's last OCPP messages without secrets, oldest first. > is to the station, < from the station."""
    found = (await _ask(context, station, "messages"))["items"]
    for message in reversed(found):
        when = context.localizer.moment(message["at_ms"], context.now_ms)
        arrow = ">" if message["direction"] == "to-station" else "<"
        _print(context, message, f"{when} {arrow} {message['text']}{'…' if message['is_cut'] else ''}")
    if not found and not context.json:
        context.print_line(context.localizer("station_nothing"))


async def uptime(context: CommandContext, station: _Station) -> None:
    """Show how long a station was connected in the last day, week and month. The node's downtime doesn't count."""
    periods = await _ask(context, station, "uptime")
    words = context.localizer
    if context.json:
        context.print_line(json_line(periods))
        return
    table = _table(words, "uptime.period", "uptime.share", "station.online", "station.offline", "uptime.node_down")
    for name, period in periods.items():
        known_ms = period["online_ms"] + period["offline_ms"]
        share = f"{words.number(period['online_ms'] * 1000 // known_ms / 10, 1)} %" if known_ms else "–"
        times = (words.duration(period[part]) for part in ("online_ms", "offline_ms", "node_down_ms"))
        table.add_row(*map(Text, (words.named("uptime", name), share, *times)))
    context.print_tables(table)


async def config(
    context: CommandContext,
    station: _Station,
    key: Annotated[
        str | None, typer.Argument(metavar="[KEY]", help="The configuration key; in OCPP 2.0.1, Component/Variable.")
    ] = None,
    value: Annotated[str | None, typer.Argument(metavar="[VALUE]", help="The key's new value.")] = None,
) -> None:
    """Show a station's configuration or a single key, or set a key."""
    words = context.localizer
    if key is not None and value is not None:
        changed = await _ask(context, station, "configuration", body={"key": key, "value": value})
        _print(context, changed, words("config.needs_restart" if changed["needs_restart"] else "config.set", name=key))
        return
    found = await _ask(context, station, "configuration")
    if not found["is_complete"]:
        context.warn(words("config.incomplete"))
    items = [item for item in found["items"] if key is None or item["key"].lower() == key.lower()]
    if key is not None and not items:
        raise BadInput("bad.config_key", station=plain(station), name=plain(key))
    for item in items:
        shown = item["value"] or ("***" if item["is_secret"] else "")
        note = f"  ({words('config.read_only')})" if item["is_read_only"] else ""
        _print(context, item, f"{item['key']} = {shown}{note}")


async def _ask(
    context: CommandContext, station_id: str, part: str, query: Iterable[tuple[str, str]] = (), body: Any = None
) -> Any:
    from nodes.clients.station_api import COMMAND_TIMEOUT_S, Stations

    node = (await Stations(context.network).get(station_id)).node
    path = f"/v1/stations/{quote(station_id, safe='')}/{part}?{urlencode([('node', node), *query])}"
    client = context.network.client
    timeout_s = context.settings.deadline_s or COMMAND_TIMEOUT_S
    if part != "configuration":
        return (await client.ask("GET", path)).data
    return (await client.ask_once("GET" if body is None else "POST", path, body=body, timeout_s=timeout_s)).data


def _print(context: CommandContext, item: Any, line: str) -> None:
    """Print an item as JSON, or else print ``line`` untruncated, with a station's control characters replaced."""
    context.print_line(json_line(item) if context.json else "".join(c if c.isprintable() else "?" for c in line))
