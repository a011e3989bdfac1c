"""Typed client for operators' requests about sites: points that share a grid connection."""

from collections.abc import Sequence
from urllib.parse import quote

from nodes.clients.api import ListResult, Network
from nodes.clients.objects import ApiObject, Identified
from nodes.domain.json_object import Json


class GridLimit(ApiObject):
    """A lower limit of a site's grid connection for some time."""

    name: str
    start_ms: int
    end_ms: int
    limit_w: int | None = None
    limit_a: float | None = None


class SiteRecord(Identified):
    """A site. ``raw`` is its whole definition, which ``Sites.put`` takes."""

    name: str
    limit_w: int | None = None
    limit_a: float | None = None
    scheduler: str
    points: list[Json]
    grid_limits: list[GridLimit]


class MeterEffect(ApiObject):
    """The total power left for a site's points after a meter value, and the time at which the value becomes stale."""

    limit_w: int
    stale_ms: int


class PointPower(ApiObject):
    """A point's share of the site's power. ``reason`` says why the share is less than the point's maximum."""

    point_id: str
    state: str
    granted_w: int
    counted_w: int
    measured_w: int | None = None
    reason: str | None = None


class SitePower(ApiObject):
    """The distribution of a site's power. ``counted_w`` is the most that the site's points may be drawing."""

    limit_w: int
    counted_w: int
    points: list[PointPower]
    problems: list[Json]


class SiteCheck(ApiObject):
    """The results of checking a site's stations, and whether a check is under way."""

    is_running: bool
    points: list[Json]


class Sites:
    """Client for operators' requests about sites, which any node accepts.

    A site's id names the node: ``server1.depot``.
    """

    def __init__(self, network: Network) -> None:
        self._network = network

    async def list(self) -> ListResult:
        """Return the sites of all nodes, sorted by id."""
        return await self._network.list_everywhere(SiteRecord, "/v1/sites", lambda site: site.id)

    async def get(self, site_id: str) -> SiteRecord:
        """Return a site. Raises ``NotFound``."""
        return await self._network.get(SiteRecord, _path(site_id))

    async def put(self, site_id: str, definition: Json, if_version: int | None = None) -> SiteRecord:
        """Create or replace a site. Raises ``InvalidRequest``, whose ``body["errors"]`` lists the problems.

        With ``if_version``, the site must still have this version; 0: the site must be new.
        """
        return await self._network.read(SiteRecord, "PUT", _path(site_id), definition, {"if_version": if_version})

    async def delete(self, site_id: str) -> SiteRecord:
        """Delete a site, and return the deleted site. The site's points are no longer limited."""
        return await self._network.read(SiteRecord, "DELETE", _path(site_id))

    async def limit(
        self,
        site_id: str,
        name: str,
        *,
        end_ms: int,
        start_ms: int | None = None,
        limit_w: int | None = None,
        limit_a: float | None = None,
    ) -> SiteRecord:
        """Set the grid limit called ``name``, beginning at ``start_ms`` or now."""
        body = {"start_ms": start_ms, "end_ms": end_ms, "limit_w": limit_w, "limit_a": limit_a}
        return await self._network.read(SiteRecord, "PUT", _path(site_id, "limits", name), body)

    async def lift(self, site_id: str, name: str) -> SiteRecord:
        """Delete the grid limit called ``name``."""
        return await self._network.read(SiteRecord, "DELETE", _path(site_id, "limits", name))

    async def meter(
        self, site_id: str, *, power_w: float | None = None, currents_a: Sequence[float] | None = None
    ) -> MeterEffect:
        """Report the present load of everything but the site's points, as total power or as currents on L1, L2 and
        L3.
        """
        body = {"power_w": power_w, "currents_a": currents_a}
        return await self._network.read(MeterEffect, "POST", _path(site_id, "meter"), body)

    async def power(self, site_id: str) -> SitePower:
        """Return how a site's power is shared now."""
        return await self._network.get(SitePower, _path(site_id, "power"))

    async def check(self, site_id: str, *, begins: bool = True) -> SiteCheck:
        """Return the results of checking a site's stations. With ``begins``, a check is started first."""
        return await self._network.read(SiteCheck, "POST" if begins else "GET", _path(site_id, "check"))


def _path(*parts: str) -> str:
    return "/v1/sites/" + "/".join(quote(part, safe="") for part in parts)
