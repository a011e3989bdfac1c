"""Typed client for the operations that need an operator's permissions: create and change points, and report faults."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from nodes.clients.api import new_key
from nodes.clients.http_client import HttpClient
from nodes.clients.objects import Point
from nodes.domain.json_object import Json


@dataclass(frozen=True, slots=True)
class NewPoint:
    """A point to be created. The part of ``id`` before the dot is the owning node: ``server2.centro-01``.

    Power is in W, the price per kWh in the currency's minor unit, the position in WGS 84 degrees, and terms in seconds.
    Omitted terms get the node's defaults.
    """

    id: str
    name: str
    max_power_w: int
    price_per_kwh_minor: int
    currency: str
    connector: str | None = None
    lat: float | None = None
    lon: float | None = None
    address: str | None = None
    terms: Mapping[str, int] = field(default_factory=dict)
    time_zone: str | None = None
    """IANA name of the point's time zone, such as America/Recife."""

    def body(self) -> Json:
        """Return the JSON object that the API expects."""
        return {
            "id": self.id,
            "name": self.name,
            "location": {"lat": self.lat, "lon": self.lon, "address": self.address},
            "max_power_w": self.max_power_w,
            "connector": self.connector,
            "price_per_kwh_minor": self.price_per_kwh_minor,
            "currency": self.currency,
            "terms": dict(self.terms),
            "time_zone": self.time_zone,
        }


@dataclass(frozen=True, slots=True)
class PointChange:
    """Changes of a point. Fields that are None, and omitted terms, stay unchanged."""

    name: str | None = None
    price_per_kwh_minor: int | None = None
    maintenance: bool | None = None
    terms: Mapping[str, int] = field(default_factory=dict)
    time_zone: str | None = None
    tariff: str | None = None
    """Name of the new tariff. An empty text selects the site's tariff, and ``none`` selects the point's own price."""
    location: Mapping[str, float | str | None] = field(default_factory=dict)
    """New values for ``lat``, ``lon`` or ``address``. None removes a value."""
    max_power_w: int | None = None
    connector: str | None = None
    currency: str | None = None
    retired: bool | None = None

    @property
    def is_empty(self) -> bool:
        """Whether there is nothing to change."""
        return self == PointChange()

    def body(self) -> Json:
        """Return the JSON object that the API expects."""
        return {
            "name": self.name,
            "price_per_kwh_minor": self.price_per_kwh_minor,
            "maintenance": self.maintenance,
            "terms": dict(self.terms) or None,
            "time_zone": self.time_zone,
            "tariff": self.tariff,
            "location": dict(self.location) or None,
            "max_power_w": self.max_power_w,
            "connector": self.connector,
            "currency": self.currency,
            "retired": self.retired,
        }


class Operator:
    """Client for operators' operations. Any node accepts a request, and forwards the request to the point's owner.

    All methods take an idempotency key, as in ``Network``, and raise ``NotAllowed`` for callers of other roles.
    """

    def __init__(self, client: HttpClient) -> None:
        self._client = client

    async def create_point(self, new: NewPoint, *, key: str | None = None) -> Point:
        """Create a point. Raises ``Refused`` if the id is in use, or ``InvalidRequest``."""
        return Point.read((await self._client.ask("POST", "/v1/points", body=new.body(), key=key or new_key())).data)

    async def change_point(
        self,
        point_id: str,
        change: PointChange,
        *,
        key: str | None = None,
        version: str | None = None,
        if_version: int | None = None,
    ) -> Point:
        """Change a point.

        If ``version`` is given (epoch and sequence number, such as ``2-17``), raises ``Refused`` if the point has
        changed since. ``if_version`` does the same for the point's ``settings_version``, which bookings don't change.
        """
        return await self._patch(point_id, change.body(), key, version, if_version)

    async def report_fault(
        self, point_id: str, fault: str, *, key: str | None = None, if_version: int | None = None
    ) -> Point:
        """Report a fault, or the end of a fault with an empty text.

        A faulty point takes no sessions, and a running session ends unbilled.
        """
        return await self._patch(point_id, {"fault": fault}, key, None, if_version)

    async def _patch(
        self, point_id: str, body: Json, key: str | None, version: str | None, if_version: int | None
    ) -> Point:
        path = f"/v1/points/{point_id}"
        query = {"if_version": if_version}
        reply = await self._client.ask("PATCH", path, query=query, body=body, key=key or new_key(), version=version)
        return Point.read(reply.data)
