"""``recarga client point``: commands that show, create and change a point. All but ``show`` need an operator's token."""

import re
from contextlib import suppress
from typing import TYPE_CHECKING, Annotated

import typer

from nodes.clients.commands.command import CommandContext, KeyOption
from nodes.clients.commands.network import check_point_id
from nodes.clients.descriptions import point_sheet
from nodes.clients.errors import BadInput, ClientError
from nodes.clients.input import parse_currency, parse_position, parse_power, parse_price
from nodes.clients.output import json_line, plain
from nodes.clients.times import parse_duration_s
from nodes.domain.ids import owner_of
from nodes.domain.point import TERMS_RANGES

if TYPE_CHECKING:
    from nodes.clients.objects import Point

_TERMS = {name.removesuffix("_s"): name for name in TERMS_RANGES}
"""The API's name of each term, by the name used in ``--term``."""
_VERSION = re.compile(r"\d{1,15}-\d{1,15}", re.ASCII)
_FAR_KM = 300
_ANYWHERE_M = 20_100_000

PointArgument = Annotated[str, typer.Argument(metavar="POINT", help="Id of a point, such as server1.centro-01.")]
TimeZoneOption = Annotated[
    str | None,
    typer.Option(metavar="ZONE", help="IANA time zone of the place, such as America/Recife."),
]
TermsOption = Annotated[
    list[str] | None,
    typer.Option(
        "--term",
        metavar="NAME=DURATION",
        help="One of the point's rules for reservations, such as no_show=10m or max_reservations=3; may be "
        f"repeated. Names: {', '.join(_TERMS)}.",
    ),
]


async def show(context: CommandContext, point: PointArgument) -> None:
    """Show everything about a point, read from the point's own node. --json includes the version (witness)."""
    found = await context.network.point(check_point_id(point), fresh=True)
    await context.learn_tariff(found)
    context.print_object(found, point_sheet(found, context.localizer, context.now_ms).plain)


async def create(
    context: CommandContext,
    point: Annotated[
        str,
        typer.Argument(metavar="POINT", help="Id of the new point, such as server1.centro-01: server1 will own it."),
    ],
    name: Annotated[str, typer.Option(help="Name that drivers see.")],
    kw: Annotated[str, typer.Option(metavar="KW", help="Maximum power.")],
    price: Annotated[str, typer.Option(metavar="AMOUNT", help="Price per kWh, such as 1.89.")],
    currency: Annotated[
        str | None, typer.Option(metavar="CODE", help="Currency (ISO 4217). Default: that of the node's other points.")
    ] = None,
    connector: Annotated[str | None, typer.Option(help="Connector type, such as IEC_62196_T2 or CHADEMO.")] = None,
    address: Annotated[str | None, typer.Option(help="Postal address.")] = None,
    at: Annotated[str | None, typer.Option(metavar="LAT,LON", help="Position in degrees.")] = None,
    terms: TermsOption = None,
    key: KeyOption = None,
    time_zone: TimeZoneOption = None,
) -> None:
    """Create a point on any node. If the id is in use, the exit code is 4."""
    from nodes.clients.operator_api import NewPoint, Operator

    lat, lon = (None, None) if at is None else parse_position(at)
    node_id = owner_of(check_point_id(point))
    code = await context.network.currency_at(node_id) if currency is None else parse_currency(currency)
    if code is None:
        raise BadInput("bad.no_currency", node=node_id)
    new = NewPoint(
        point,
        name,
        parse_power(kw),
        parse_price(price, code),
        code,
        connector,
        lat,
        lon,
        address,
        _parse_terms(terms),
        time_zone,
    )
    created = await Operator(context.network.client).create_point(new, key=key)
    context.print_object(created, f"{context.localizer('created', point=plain(created.name))}\n{plain(created.id)}")
    await _warn_if_far(context, created)


async def change(
    context: CommandContext,
    point: PointArgument,
    name: Annotated[str | None, typer.Option(help="Name that drivers see.")] = None,
    price: Annotated[
        str | None, typer.Option(metavar="AMOUNT", help="Price per kWh in the point's currency, such as 1.89.")
    ] = None,
    terms: TermsOption = None,
    if_version: Annotated[
        str | None,
        typer.Option(metavar="EPOCH-SEQ", help="Change the point only if this is still its version, such as 2-17."),
    ] = None,
    key: KeyOption = None,
    time_zone: TimeZoneOption = None,
    kw: Annotated[str | None, typer.Option(metavar="KW", help="Maximum power.")] = None,
    currency: Annotated[str | None, typer.Option(metavar="CODE", help="Currency; the price isn't converted.")] = None,
    connector: Annotated[str | None, typer.Option(help="Connector type, such as IEC_62196_T2 or CHADEMO.")] = None,
    address: Annotated[str | None, typer.Option(help="Postal address.")] = None,
    at: Annotated[str | None, typer.Option(metavar="LAT,LON", help="Position in degrees.")] = None,
) -> None:
    """Correct a point. Reservations and a running session keep their price, currency and power."""
    from nodes.clients.operator_api import Operator, PointChange

    check_point_id(point)
    new_terms = _parse_terms(terms)
    if not new_terms and all(
        option is None for option in (name, price, time_zone, kw, currency, connector, address, at)
    ):
        raise BadInput("bad.no_change")
    if if_version is not None and not _VERSION.fullmatch(if_version):
        raise BadInput("bad.version", typed=if_version[:40])
    location: dict[str, float | str | None] = {} if address is None else {"address": address or None}
    if at is not None:
        location["lat"], location["lon"] = parse_position(at)
    code = None if currency is None else parse_currency(currency)
    price_minor = None if price is None else parse_price(price, code or (await context.network.point(point)).currency)
    changes = PointChange(
        name,
        price_minor,
        terms=new_terms,
        time_zone=time_zone,
        location=location,
        max_power_w=None if kw is None else parse_power(kw),
        connector=connector,
        currency=code,
    )
    changed = await Operator(context.network.client).change_point(point, changes, key=key, version=if_version)
    _print_changed(context, changed)
    if at is not None:
        await _warn_if_far(context, changed)


async def retire(
    context: CommandContext,
    point: PointArgument,
    is_back: Annotated[bool, typer.Option("--undo", help="Bring a retired point back into service.")] = False,
    key: KeyOption = None,
) -> None:
    """Retire a point: hide it from drivers, cancel reservations free of charge, and stop the session. Bills stay."""
    from nodes.clients.operator_api import Operator, PointChange

    operator = Operator(context.network.client)
    changes = PointChange(retired=not is_back)
    _print_changed(context, await operator.change_point(check_point_id(point), changes, key=key))


async def _company(
    context: CommandContext,
    server: Annotated[str, typer.Argument(metavar="NODE", help="The company's node, such as server1.")],
    name: Annotated[str | None, typer.Argument(metavar="NAME", help="The new name; '' for none.")] = None,
    party: Annotated[
        str | None,
        typer.Option(
            metavar="NL-REC",
            help="The company's OCPI party id. It can't be changed once an outside party is connected.",
        ),
    ] = None,
) -> None:
    """Show or change the name under which drivers see a node's company, and the company's id in OCPI."""
    changes = {member: text for member, text in (("name", name), ("party", party)) if text is not None}
    method, body = ("PUT", changes) if changes else ("GET", None)
    company = (await context.network.client.ask(method, "/v1/company", query={"node": server}, body=body)).data
    text = company["name"] or company["node"]
    if company.get("party"):
        text += f" ({company['party']})"
    context.print_line(json_line(company) if context.json else plain(text))


async def maintenance(
    context: CommandContext,
    point: PointArgument,
    is_over: Annotated[bool, typer.Option("--end", help="Put the point back into service.")] = False,
    key: KeyOption = None,
) -> None:
    """Take a point out of service, or put it back with --end. A running session continues; no new session starts."""
    from nodes.clients.operator_api import Operator, PointChange

    changes = PointChange(maintenance=not is_over)
    operator = Operator(context.network.client)
    _print_changed(context, await operator.change_point(check_point_id(point), changes, key=key))


async def fault(
    context: CommandContext,
    point: PointArgument,
    what: Annotated[str | None, typer.Argument(metavar="WHAT", help="Description of the fault.")] = None,
    is_mended: Annotated[bool, typer.Option("--mended", help="The fault is fixed.")] = False,
    key: KeyOption = None,
) -> None:
    """Report a fault, as a charger does: a running session ends unbilled. With --mended, report the repair."""
    from nodes.clients.operator_api import Operator

    if is_mended == bool(what):
        raise BadInput("bad.fault")
    operator = Operator(context.network.client)
    _print_changed(context, await operator.report_fault(check_point_id(point), what or "", key=key))


async def _warn_if_far(context: CommandContext, point: Point) -> None:
    """Warn if a point is far from all other points, since the position may be wrong.

    The point stays saved in any case.
    """

    async def has_other(lat: float, lon: float, radius_m: float) -> bool:
        query: dict[str, str | float] = {"near": f"{lat:.6f},{lon:.6f}", "radius_m": radius_m, "limit": 2}
        found = (await context.network.client.ask("GET", "/v1/points", query=query)).data["items"]
        return any(other["id"] != point.id for other in found)

    lat = point.location.lat
    lon = point.location.lon
    if lat is None or lon is None:
        return
    with suppress(ClientError):
        if await has_other(lat, lon, _FAR_KM * 1000) or not await has_other(lat, lon, _ANYWHERE_M):
            return
        is_swapped = abs(lon) <= 90 and await has_other(lon, lat, _FAR_KM * 1000)
        context.warn(context.localizer("far_swapped" if is_swapped else "far", km=_FAR_KM, at=f"{lon},{lat}"))


def _print_changed(context: CommandContext, point: Point) -> None:
    from nodes.clients.objects import affected_reservations

    text = point_sheet(point, context.localizer, context.now_ms).plain
    changed = f"{context.localizer('changed', point=plain(point.name))}\n\n{text}"
    affected = affected_reservations(point)
    if affected:
        lines = (
            f"{context.localizer.span(reservation.start_ms, reservation.end_ms, context.now_ms)}  {plain(reservation.driver_id)}  {reservation.id}"
            for reservation in affected
        )
        changed = "\n".join((changed, "", context.localizer("affected", n=len(affected)), *lines))
    context.print_object(point, changed)


def _parse_terms(terms: list[str] | None) -> dict[str, int]:
    """Return the values of ``--term`` in seconds, by the API's names. Raises ``BadInput``."""
    parsed = {}
    for term in terms or []:
        name, _, text = term.partition("=")
        if name.strip() not in _TERMS:
            raise BadInput("bad.term", typed=term[:60], known=", ".join(_TERMS))
        api_name = _TERMS[name.strip()]
        if not api_name.endswith("_s") and not re.fullmatch(r"[0-9]{1,9}", text.strip()):
            raise BadInput("bad.term_count", typed=term[:60])
        parsed[api_name] = parse_duration_s(text) if api_name.endswith("_s") else int(text)
    return parsed
