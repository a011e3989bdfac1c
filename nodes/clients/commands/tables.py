"""Tables of the commands' text output. The tables fit into 80 columns and are readable without colours."""

from collections.abc import Iterable, Mapping
from types import MappingProxyType
from typing import TYPE_CHECKING

from rich import box
from rich.table import Table
from rich.text import Text

from nodes.clients.descriptions import (
    connector_text,
    cost_so_far,
    idle_note,
    point_status,
    session_status,
    station_status,
    style_of,
)
from nodes.clients.output import Localizer, plain

if TYPE_CHECKING:
    from nodes.clients.objects import Card, KnownNode, Point, Reservation, Session, Station

_NAME_WIDTH = 24


def points_table(points: Iterable[Point], localizer: Localizer, now_ms: int) -> Table:
    """Return a table of points, two lines each; with distances, if the points were searched near a position."""
    shown = list(points)
    table = _table(localizer, "point", "status", "power", "kwh_price")
    column = table.columns[0]  # names are wrapped below the ids
    column.no_wrap = False
    column.width = max([_NAME_WIDTH, *(len(plain(point.id)) for point in shown)])
    for point in shown:
        distance = "" if point.distance_m is None else f" · {localizer.distance(point.distance_m)}"
        plug = localizer.connector(point.connector, point.connector_label)
        table.add_row(
            Text(f"{plain(point.id)}\n{plain(point.name)}{distance}"),
            point_status(point, localizer, now_ms),
            Text(f"{localizer.power(point.max_power_w)}\n{plug}"),
            _price(point, localizer),
        )
    return table


def reservations_table(
    reservations: Iterable[Reservation],
    localizer: Localizer,
    now_ms: int,
    time_zones: Mapping[str, str | None] = MappingProxyType({}),
) -> Table:
    """Return a table of reservations.

    ``time_zones`` has the points' zones by id, for showing local times that differ.
    """
    table = _table(localizer, "reservation", "window", "status", "kwh_price", "driver")
    for reservation in reservations:
        status = reservation.shown_status
        table.add_row(
            Text(plain(reservation.id)),
            Text(
                localizer.window(reservation.start_ms, reservation.end_ms, now_ms, time_zones.get(reservation.point_id))
            ),
            Text(localizer.reservation_status(status), style_of(status)),
            _price(reservation, localizer),
            Text(plain(reservation.driver_id)),
        )
    return table


def sessions_table(sessions: Iterable[Session], localizer: Localizer, now_ms: int) -> Table:
    """Return a table of charging sessions."""
    table = _table(localizer, "charge", "started", "status", "energy", "cost")
    notes = []
    for session in sessions:
        if note := idle_note(session, localizer, now_ms):
            notes.append(f"{plain(session.point_id)}: {note}")
        table.add_row(
            Text(plain(session.id)),
            Text(localizer.moment(session.started_ms, now_ms)),
            session_status(session, localizer),
            Text(localizer.energy(session.energy_wh)),
            Text(localizer.money(cost_so_far(session), session.currency)),
        )
    if notes:
        table.caption = Text("\n".join(notes), "yellow")
        table.caption_justify = "left"
    return table


def nodes_table(nodes: Iterable[KnownNode], localizer: Localizer, now_ms: int) -> Table:
    """Return a table of nodes."""
    table = _table(localizer, "node", "state", "owned", "lag", "since", "reason")
    for node in nodes:
        table.add_row(
            Text(plain(node.id)),
            Text(localizer.status(node.state), style_of(node.state)),
            Text(str(node.points)),
            Text(str(node.lag.events)),
            Text(localizer.moment(node.since_ms, now_ms) if node.since_ms else "–"),
            Text(localizer.reason(node)),
        )
    return table


def stations_table(stations: Iterable[Station], localizer: Localizer, now_ms: int) -> Table:
    """Return a table of charging stations, with a line for each connector."""
    table = _table(localizer, "station", "status", "connectors", "model")
    for station in stations:
        connectors = (connector_text(number, connector, localizer) for number, connector in station.connectors.items())
        status = station_status(station, localizer)
        if not station.connected and station.last_seen_ms is not None:
            status.append(f"\n{localizer('since')} {localizer.moment(station.last_seen_ms, now_ms)}")
        if station.warning is not None:
            status.append(f"\n{localizer('station_warning')}", "yellow")
        if station.unassigned:
            status.append(f"\n{localizer('unassigned_count', n=len(station.unassigned))}", "yellow")
        table.add_row(
            Text(plain(station.id)),
            status,
            Text("\n".join(connectors)),
            Text(plain(" ".join(filter(None, (station.vendor, station.model))) or "–")),
        )
    return table


def card_status(card: Card, localizer: Localizer) -> Text:
    """Return whether a card can charge, which also depends on its driver."""
    if card.status == "ACCEPTED" and card.driver_blocked:
        return Text(localizer("card_of_blocked"), "red")
    return Text(localizer.named("card", card.status), "green" if card.status == "ACCEPTED" else "red")


def cards_table(cards: Iterable[Card], localizer: Localizer, now_ms: int) -> Table:
    """Return a table of drivers' cards."""
    table = _table(localizer, "card", "driver", "status", "expires", "card_group", "card_at_once")
    for card in cards:
        table.add_row(
            Text(plain(card.id_tag)),
            Text(plain(card.driver_id)),
            card_status(card, localizer),
            Text("–" if card.expires_ms is None else localizer.moment(card.expires_ms, now_ms)),
            Text(plain(card.parent or "–")),
            Text(localizer("card_several") if card.concurrent else "1"),
        )
    return table


def _price(item: Point | Reservation, localizer: Localizer) -> Text:
    """Return a cell with the price per kWh and, on a second line, the name of the tariff, which may have further
    prices.
    """
    name = "" if item.tariff_id is None else "\n" + plain(item.tariff_id.partition(".")[2].rpartition(".")[0])
    return Text(localizer.money(item.price_per_kwh_minor, item.currency) + name)


def _table(localizer: Localizer, first: str, *others: str) -> Table:
    """Return an empty table. The first column holds ids, which users copy, and is therefore never truncated."""
    table = Table(box=box.SIMPLE_HEAD, pad_edge=False, padding=(0, 1), show_edge=False)
    table.add_column(localizer(first), no_wrap=True)
    for key in others:
        is_amount = key in ("power", "kwh_price", "energy", "cost", "owned", "lag")
        table.add_column(localizer(key), justify="right" if is_amount else "left", no_wrap=is_amount)
    return table
