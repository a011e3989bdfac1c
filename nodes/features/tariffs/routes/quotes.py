"""Cost estimates: a driver's quote at a point, and typical charges under a tariff."""

from collections.abc import Callable
from datetime import datetime, time, timedelta
from functools import partial
from typing import Annotated, Any
from zoneinfo import ZoneInfo

from fastapi import APIRouter, Query
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse

from nodes.api.middleware.caller import caller_of, driver_of, identity_of
from nodes.api.middleware.fair_share import flow_of
from nodes.api.operations import ANY_TOKEN, Operations
from nodes.api.parameters import PointPath, invalid
from nodes.api.request_handler import RequestHandler, ok
from nodes.api.schemas.fields import DriverId, Moment
from nodes.domain.fields import ENERGY_WH_MAX
from nodes.domain.ids import owner_of
from nodes.domain.refusals import UnknownPoint
from nodes.domain.tariffs.pricing import (
    Tariff,
    price_usage,
    priced_json,
    simple_tariff,
    simple_usage,
    summary,
    summary_line,
)
from nodes.domain.tariffs.rules import Offer, offer
from nodes.errors import Forbidden
from nodes.features.tariffs.schemas import QuoteAnswer
from nodes.requests.principal import Role
from nodes.responses.problems import refusal_answer
from nodes.responses.response import Response
from nodes.util.fair_queue import CHEAP_MS
from nodes.util.long_work import Calculations

_STAY_MAX_S = 30 * 86_400
"""Maximum duration of a quoted stay: the longest window that a point's terms can allow."""
_START_WITHIN_MS = 400 * 86_400_000
"""How far from now a quoted charge may start. This is more than the longest booking horizon."""
_PRICE_MS = 0.08
"""Estimated cost of a tariff element for each day of a stay: up to four periods, which take 20 us each."""
_ON_LOOP_MS_MAX = 25.0
"""Highest estimated cost of a quote that is calculated without a thread."""
_SHORT_MS_MAX = 200.0
"""Highest estimated cost of a short quote, which doesn't wait for the calculations of long quotes."""
_TYPICAL_WH = 40_000
"""Default energy of a quote: about a charge from 10 to 80 % of a car's battery."""
_TYPICAL = (("fast", 12, 30, 5, 40_000), ("evening", 19, 120, 30, 20_000), ("overnight", 22, 240, 300, 40_000))
"""The typical charges: name, hour of the start, minutes of charging, idle minutes, and energy in Wh."""


def quotes_router(handler: RequestHandler) -> APIRouter:
    """Return the route of quotes."""
    api = Operations("tariffs")
    node = handler.node
    short_calculations = Calculations()
    long_calculations = Calculations()

    async def calculate(http: HttpRequest, cost_ms: float, work: Callable[[], Response]) -> Response:
        """Return a quote, in the caller's turn if the quote is expensive."""
        if cost_ms < CHEAP_MS:
            return work()
        async with node.fair_queue.turn(flow_of(http.scope, node), cost_ms):
            if cost_ms <= _ON_LOOP_MS_MAX:
                return work()
            return await (short_calculations if cost_ms <= _SHORT_MS_MAX else long_calculations).run(work)

    @api.get(
        "/v1/points/{id}/quote",
        "getQuote",
        "Get a driver's tariff at a point, and the probable cost of a charge",
        ANY_TOKEN,
        QuoteAnswer,
        "unknown-point",
    )
    async def get_quote(
        http: HttpRequest,
        identifier: PointPath,
        start_ms: Annotated[Moment | None, Query(description="start of the charge; default: now")] = None,
        duration_s: Annotated[
            int | None,
            Query(
                ge=1,
                le=_STAY_MAX_S,
                description="length of the reserved window, in seconds; default: as long as the charge takes",
            ),
        ] = None,
        energy_wh: Annotated[
            int, Query(ge=0, le=ENERGY_WH_MAX, description="the most energy that the car takes, in Wh")
        ] = _TYPICAL_WH,
        idle_s: Annotated[
            int, Query(ge=0, le=_STAY_MAX_S, description="seconds for which the car stays plugged in after the charge")
        ] = 0,
        reserved: Annotated[
            bool, Query(description="whether the charge has a reservation; false: no reservation fee is included")
        ] = True,
        driver_id: Annotated[
            DriverId | None,
            Query(description="the driver whose tariff to use, for operators; drivers get their own tariff"),
        ] = None,
    ) -> HttpResponse:
        """Returns the tariff that a reservation made now would get, and the estimated cost of a charge.

        The estimate assumes that the car charges at the point's full power until `energy_wh` is reached or the window
        ends.
        """
        identity = identity_of(http)
        now_ms = node.clock.now_ms()
        if driver_id and identity is not None and identity.principal.role not in (Role.DRIVER, Role.OPERATOR):
            raise Forbidden("driver_id: only an operator, or that driver, may ask for a driver's price")
        driver = driver_of(http, driver_id)
        at_ms = now_ms if start_ms is None else start_ms
        owner = owner_of(identifier)
        usable = node.roaming.current.usable_nodes(caller_of(http))
        if driver_id is None and usable is not None and owner not in usable:
            driver = None  # a stranger there, who gets the public price
        if abs(at_ms - now_ms) > _START_WITHIN_MS:
            raise invalid("query", "start_ms", "expected a time within 400 days of now", start_ms)

        def quote(offered: Offer, tariff: Tariff, power_w: int, has_station: bool | None = None) -> Response:
            charge_s = min(-(-energy_wh * 3600 // power_w), duration_s or _STAY_MAX_S)
            taken_wh = min(energy_wh, power_w * charge_s // 3600)
            window_s = duration_s or charge_s
            stay, whole = (
                _charge(tariff, offered.time_zone, at_ms, charge_s, idle_time_s, taken_wh, is_reserved=reserved)
                for idle_time_s in (idle_s, window_s - charge_s)
            )
            more = {"point_id": identifier, "duration_s": window_s, "staying_cost_minor": whole["cost_minor"]}
            return ok(offered._asdict() | described(tariff) | stay | more | {"has_station": has_station})

        async def of_own() -> Response:
            point = node.actor.point(identifier)
            if point is None:
                return refusal_answer(UnknownPoint(identifier), None)
            offered = offer(point.context.tariffs, point.spec, driver, at_ms)
            tariff = (
                simple_tariff(*offered[:2])
                if offered.tariff_id is None
                else point.context.tariffs.tariff(offered.tariff_id)
            )
            asked = offered, tariff, point.spec.max_power_w
            stay_s = (duration_s or min(_STAY_MAX_S, energy_wh * 3600 // asked[2])) + idle_s
            cost_ms = _PRICE_MS * len(tariff.elements) * (1 + stay_s // 86_400)
            response = await calculate(http, cost_ms, partial(quote, *asked, point.has_station))
            await node.actor.flushed()
            return response

        # The owner first: this node may not have heard of a new tariff yet.
        of_owner = await handler.respond_at(
            http, owner, of_own, is_public=driver is None, is_personal=False, timeout_ms=None
        )
        known = None if owner == node.id else node.point_index.foreign(identifier)
        if of_owner.status_code == 200 or known is None or known.get("tariff_id") is not None:
            return of_owner

        async def of_simple_price() -> Response:  # needs no owner, which may be of a version without quotes
            offered = Offer(known["price_per_kwh_minor"], known["currency"])
            return quote(offered, simple_tariff(*offered[:2]), max(1, known["max_power_w"]))

        return await handler.respond(of_simple_price)

    return api.router


def described(tariff: Tariff) -> dict[str, Any]:
    """Return the members that every response about a tariff has."""
    return {"currency": tariff.currency, "line": summary_line(tariff), "summary": summary(tariff)}


def typical_charges(tariff: Tariff, now_ms: int, zone: str) -> list[dict[str, Any]]:
    """Return three charges on the next working day, with their costs."""
    day = datetime.fromtimestamp(now_ms // 1000, ZoneInfo(zone)).date()
    day += timedelta(days=1 if day.weekday() < 4 else 7 - day.weekday())
    charges = []
    for name, hour, charge_min, idle_min, energy_wh in _TYPICAL:
        start_ms = 1000 * int(datetime.combine(day, time(hour), ZoneInfo(zone)).timestamp())
        charges.append({"name": name} | _charge(tariff, zone, start_ms, 60 * charge_min, 60 * idle_min, energy_wh))
    return charges


def _charge(
    tariff: Tariff,
    zone: str | None,
    start_ms: int,
    charge_s: int,
    idle_s: int,
    energy_wh: int,
    *,
    is_reserved: bool = False,
) -> dict[str, Any]:
    usage = simple_usage(start_ms, 1000 * charge_s, 1000 * idle_s, energy_wh)
    priced = price_usage(tariff, usage._replace(reserved=(start_ms, start_ms, False)) if is_reserved else usage, zone)
    use = {"start_ms": start_ms, "charge_s": charge_s, "idle_s": idle_s, "energy_wh": energy_wh}
    return use | {"cost_minor": priced.incl_minor, "cost": priced_json(priced)}
