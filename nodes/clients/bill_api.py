"""Typed client for bills and revenue figures, and the formatting of a bill as a receipt."""

from collections.abc import AsyncIterator, Awaitable, Callable
from urllib.parse import quote

import aiohttp
from pydantic import BaseModel

from nodes.clients.api import Network
from nodes.clients.errors import InvalidResponse, NotAllowed, NotFound, TemporaryFailure, Unreachable
from nodes.clients.http_client import Query, query_text
from nodes.clients.objects import ApiObject, Identified, Station
from nodes.clients.output import Localizer, plain
from nodes.clients.times import local_time
from nodes.domain.billing.bill import Bill as BillRecord
from nodes.domain.json_object import Json
from nodes.features.billing.schemas import BillAnswer, ComparisonAnswer
from nodes.responses.record_models import ClientModelOf, TypedAs

_SILENCE_S = 60.0
"""How long an export may pause."""
_WIDTH = 52

Review = Callable[[Json], Awaitable[None]] | None
"""A callback that gets the draft of a bill before the bill is issued, and may raise an error to prevent the issue."""


class _Line(BaseModel):
    kind: str
    quantity: str
    unit: str
    unit_price: str
    excl_minor: int
    incl_minor: int


class _Tax(BaseModel):
    name: str
    percent: str | None
    amount_minor: int


class _Place(BaseModel):
    name: str
    address: str | None
    station_id: str | None
    company: str | None = None


class Bill(
    Identified,
    ClientModelOf[
        BillAnswer,
        "number",
        "reservation_id",
        "site_id",
        "tariff_id",
        "price_per_kwh_minor",
        "periods",
        "corrections",
        "session_seq",
    ],
    TypedAs[BillRecord, None],
):
    """A bill or a credit. The amounts of a credit are negative."""

    lines: list[_Line]  # type: ignore[assignment] # the client's model
    taxes: list[_Tax]  # type: ignore[assignment] # the client's model
    place: _Place  # type: ignore[assignment] # the client's model


class Totals(BaseModel):
    """The sum of bills minus credits, in a single currency."""

    currency: str
    energy_wh: int
    excl_minor: int
    incl_minor: int


class BillPage(ApiObject):
    """A page of bills, with the totals of all pages."""

    items: list[Json]
    next_cursor: str | None
    totals: list[Totals] | None
    nodes: list[str]
    missing: list[Json]

    @property
    def bills(self) -> list[Bill]:
        """The bills on this page."""
        return [Bill.read(item) for item in self.items]


class Comparison(ApiObject, ClientModelOf[ComparisonAnswer, "period", "time_zone"]):
    """The revenue figures of a period and of the previous period."""


class Bills:
    """Client for requests about bills, which any node accepts."""

    def __init__(self, network: Network) -> None:
        self._network = network
        self._client = network.client

    async def page(self, query: Query) -> BillPage:
        """Return a page. ``query``: the parameters of ``GET /v1/bills``."""
        return await self._network.read(BillPage, "GET", "/v1/bills", query=query)

    async def get(self, bill_id: str) -> Bill:
        """Return a bill. Raises ``NotFound``."""
        return await self._network.get(Bill, f"/v1/bills/{quote(bill_id, safe='')}")

    async def of_session(self, session_id: str) -> Bill | None:
        """Return a session's present bill, or None if the session has no bill yet."""
        bills = (await self.page({"session_id": session_id, "current": True, "totals": False})).bills
        return bills[0] if bills else None

    async def verdict_of(self, bill: Bill) -> tuple[str | None, int | None]:
        """Return the verdict on the signed meter values of a bill, and the signed energy.

        Both are None without signed values.
        """
        if bill.session_id is None or bill.place.station_id is None:
            return None, None
        try:
            data = (await self._client.ask("GET", f"/v1/sessions/{quote(bill.session_id, safe='')}/signed-values")).data
        except NotFound:  # an operator has given the bill to another driver than the session's
            return None, None
        except NotAllowed, TemporaryFailure, Unreachable:
            if "via" not in bill.raw:  # a partner's bill is shown without what only that partner can tell
                raise
            return None, None
        return (data.get("verdict"), data.get("signed_wh")) if isinstance(data, dict) else (None, None)

    async def correct(self, bill_id: str, correction: Json, review: Review = None) -> list[Bill]:
        """Correct a bill, and return the credit and the new bill. Repeating the request has no second effect."""
        return await self._post(f"/v1/bills/{quote(bill_id, safe='')}/corrections", None, correction, review)

    async def assign(self, station: Station, number: int, assignment: Json, review: Review = None) -> list[Bill]:
        """Bill a station's unassigned report. Returns the credit, if any, and the bill."""
        path = f"/v1/stations/{quote(station.id, safe='')}/unassigned/{number}/assign"
        return await self._post(path, {"node": station.node}, assignment, review)

    async def export(self, query: Query, path: str = "/v1/bills") -> AsyncIterator[bytes]:
        """Yield the chunks of an export file. Raises ``Unreachable`` if the download breaks off."""
        await self._client.ask("GET", "/v1/nodes")  # moves on to a node that answers
        url = self._client.url
        accept = "text/csv" if query["format"] == "csv" else "application/json"
        async with await self._client.stream(url, path + query_text(query), {"Accept": accept}, _SILENCE_S) as got:
            try:
                async for chunk in got.content.iter_any():
                    yield chunk
            except (TimeoutError, aiohttp.ClientError) as error:
                raise Unreachable(f"{url}: the export broke off") from error

    async def _post(self, path: str, query: Query | None, body: Json, review: Review) -> list[Bill]:
        if review is not None:
            await review((await self._client.ask("POST", path, query=query, body=body | {"preview": True})).data)
        data = (await self._client.ask("POST", path, query=query, body=body)).data
        if not isinstance(data, dict) or "bill" not in data:
            raise InvalidResponse("expected a bill")
        return [Bill.read(data[name]) for name in ("credit", "bill") if data.get(name) is not None]


def date_text(ms: int, localizer: Localizer) -> str:
    """Format a date and time, such as 2026-11-02 09:00 in English or 02/11/2026 09:00 in Portuguese."""
    day = local_time(ms, localizer.zone).strftime("%Y-%m-%d" if localizer.language == "en" else "%d/%m/%Y")
    return f"{day} {localizer.clock(ms)}"


def receipt(bill: Bill, localizer: Localizer) -> str:
    """Format a bill as a receipt, with times in the time zone of the bill's place."""
    local = localizer.at(bill.time_zone)
    zone = local_time(bill.ended_ms, local.zone).tzname()
    card = "" if bill.id_tag is None else f", {local('card')} {plain(bill.id_tag)}"
    place = bill.place
    seller = place.company, bill.company_address, bill.tax_number and f"{local('tax_number')} {bill.tax_number}"
    # A name without details shares the point's line.
    places = [seller, (place.name, place.address)] if any(seller[1:]) else [(place.company, place.name, place.address)]
    text = [
        f"{local.named('bill_kind', bill.kind)} {plain(bill.id)}, {date_text(bill.issued_ms, local)}",
        *(" · ".join(plain(part) for part in line if part) for line in places),
        f"{date_text(bill.started_ms, local)} – {date_text(bill.ended_ms, local)} ({zone})",
        f"{local('driver')} {plain(bill.driver_id)}{card}",
        "",
    ]
    taxes = [(_tax_text(tax, local), tax.amount_minor) for tax in bill.taxes]
    total = local("bill_total"), bill.incl_minor
    if bill.taxes and bill.has_net_prices:
        rows = [(_line_text(line, local), line.excl_minor) for line in bill.lines]
        if bill.lines and bill.lines[-1].kind == "refund":  # it was granted with taxes
            gross = local.money(abs(bill.lines[-1].incl_minor), bill.currency)
            rows[-1] = local("bill_refund_net", gross=gross), rows[-1][1]
        rows += [(local("bill_net"), bill.excl_minor), *taxes, total]
    else:
        rows = [(_line_text(line, local), line.incl_minor) for line in bill.lines]
        rows += [total, *((f"  {local('bill_of_which')} {name}", minor) for name, minor in taxes)]
    for label, minor in rows:
        amount = local.money(minor, bill.currency)
        text.append(f"{label} ".ljust(_WIDTH - len(amount)) + amount)
    links = {"bill_credits": bill.credits, "bill_replaces": bill.replaces, "bill_replaced": bill.replaced_by}
    text += (local(key, bill=plain(other)) for key, other in links.items() if other is not None)
    if bill.cause != "session":
        details = (local.named("bill_cause", bill.cause), bill.issued_by, bill.reason if bill.issued_by else None)
        text.append(": ".join(plain(detail) for detail in details if detail))
    return "\n".join(text)


def _line_text(line: _Line, localizer: Localizer) -> str:
    name = localizer.named("bill_line", line.kind)
    how = f" {line.quantity} {line.unit} × {line.unit_price}/{line.unit}" if line.unit else ""
    return name + plain(how).replace(".", localizer.separator)


def _tax_text(tax: _Tax, localizer: Localizer) -> str:
    return plain(tax.name) + (
        "" if tax.percent is None else f" {plain(tax.percent)} %".replace(".", localizer.separator)
    )
