"""``/v1/sites``: the routes for sites (points that share a grid connection), grid limits and meter values."""

from collections.abc import Callable
from dataclasses import asdict, replace
from typing import Annotated, Any

from fastapi import APIRouter, Path
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse

from nodes.api.operations import OPERATORS, Operations
from nodes.api.parameters import AskedNode, IfVersion, invalid, invalid_body
from nodes.api.request_handler import RequestHandler, ok
from nodes.api.schemas.fields import Body
from nodes.core.core import Core
from nodes.domain.fields import members
from nodes.domain.ids import POINT_ID_PATTERN, SLUG_PATTERN, owner_of
from nodes.domain.sites.site import GridLimit, MeterValue, Site
from nodes.domain.tariffs.rules import gap_warnings
from nodes.features.site_power.definition import IGNORED, NEEDS_AMPERES, scheduler_findings, site_from
from nodes.features.site_power.registry import SiteRegistry
from nodes.features.site_power.schemas import (
    GridLimitBody,
    SiteAnswer,
    SiteBody,
    SiteCheckAnswer,
    SiteList,
    SiteMeterAnswer,
    SiteMeterBody,
    SitePowerAnswer,
)
from nodes.features.site_power.service import PowerControl
from nodes.responses.problem_types import PROBLEM_TYPES
from nodes.responses.problems import NOT_FOUND, problem
from nodes.responses.response import Response
from nodes.responses.versions import check_version, version_of
from nodes.util.documents.problems import suggestion
from nodes.util.long_work import in_thread

_GRID_LIMITS_MAX = 200
"""Maximum number of a site's grid limits that aren't over: two days in quarters of an hour."""
_SURPLUS_FACTOR = 10
"""Largest plausible surplus, as a multiple of the site's size.

A connection may carry more than the limit that the site draws, but not this many times as much.
"""
_SitePath = Annotated[
    str,
    Path(
        alias="id",
        pattern=f"(?:{SLUG_PATTERN})|(?:{POINT_ID_PATTERN})",
        description="the site's id, such as `server1.depot`. For a site of this node, the part after the dot is enough",
        examples=["server1.depot"],
    ),
]
_LimitPath = Annotated[str, Path(pattern=r"^[A-Za-z0-9][A-Za-z0-9_.-]{0,63}$", examples=["evening-peak"])]
_POINTS_AT_ONCE = 500
"""The definition of a site with more points than this is checked in a thread."""


def sites_router(handler: RequestHandler, sites: SiteRegistry, power: PowerControl) -> APIRouter:
    """Return the routes for sites. A site's id names its node, to which other nodes forward requests."""
    api = Operations("sites", "/v1/sites")
    node = handler.node

    @api.get("", "listSites", "List the sites of a node", OPERATORS, SiteList, cost="many")
    async def list_sites(http: HttpRequest, asked: AskedNode = None) -> HttpResponse:
        """Returns all sites of the node, including the sites defined in the points file."""

        def respond() -> Response:
            return ok({"items": [_site_json(node, site) for site in sites.all()]})

        return await _durably(handler, sites, http, asked, respond)

    @api.get("/{id}", "getSite", "Get a site", OPERATORS, SiteAnswer, "unknown-site")
    async def get_site(http: HttpRequest, site_id: _SitePath) -> HttpResponse:
        """Returns a site's definition and grid limits. The response can be edited and sent back with `PUT`."""
        return await _run(handler, sites, http, site_id, lambda site: _site_response(node, site))

    @api.get(
        "/{id}/power",
        "getSitePower",
        "Get the present distribution of a site's power",
        OPERATORS,
        SitePowerAnswer,
        "unknown-site",
    )
    async def get_site_power(http: HttpRequest, site_id: _SitePath) -> HttpResponse:
        """Returns the site's present limits, and the power of each circuit and point.

        Counted power is the most that the points may be drawing. Measured power is calculated from the meter readings,
        and is a minute or two old.
        """
        return await _run(handler, sites, http, site_id, lambda site: ok(power.state(_limited(site).id)))

    _add_check(api, handler, sites, power)

    @api.put("/{id}", "putSite", "Create or replace a site", OPERATORS, SiteAnswer, "body-too-large", "record-changed")
    async def put_site(
        http: HttpRequest, site_id: _SitePath, body: SiteBody, if_version: IfVersion = None
    ) -> HttpResponse:
        """Replaces the site's whole definition. Grid limits stay.

        The points must exist, belong to the site's node, and be in no other site. Each entry of `errors` names a member
        that is wrong.
        """
        points = body.get("points")
        is_long = isinstance(points, list) and len(points) > _POINTS_AT_ONCE
        site = await in_thread(site_from, body, _whole_id(node, site_id), is_long=is_long)
        if isinstance(site, list):
            raise invalid_body(site)
        body = {name: value for name, value in body.items() if name not in IGNORED}  # unchecked, so not forwarded
        return await _durably(
            handler, sites, http, owner_of(site.id), lambda: _define(node, sites, site, if_version), body
        )

    @api.delete("/{id}", "deleteSite", "Delete a site", OPERATORS, SiteAnswer, "unknown-site", "record-changed")
    async def delete_site(http: HttpRequest, site_id: _SitePath, if_version: IfVersion = None) -> HttpResponse:
        """Deletes the site, and returns the last definition.

        The site's points are no longer limited. A site defined in the points file is created again at the next start.
        """

        def respond(site: Site) -> Response:
            check_version(if_version, _site_json(node, site)["version"])
            sites.define((), deleted=[site.id])
            return _site_response(node, site)

        return await _run(handler, sites, http, site_id, respond)

    @api.post("/{id}/meter", "pushSiteMeter", "Report the building's load", OPERATORS, SiteMeterAnswer, "unknown-site")
    async def push_site_meter(http: HttpRequest, site_id: _SitePath, body: SiteMeterBody) -> HttpResponse:
        """Reports the load of everything but the site's points. Only for a site with `meter`.

        For `max_age_s`, the points get the limit minus this load. After this time, and after a restart of the node, the
        points get the firm limit. A value older than the previous value is ignored.
        """
        return await _run(handler, sites, http, site_id, lambda site: _push(node, sites, site, body), body)

    @api.put(
        "/{id}/limits/{name}",
        "putGridLimit",
        "Set a grid limit",
        OPERATORS,
        SiteAnswer,
        "unknown-site",
        "record-changed",
    )
    async def put_grid_limit(
        http: HttpRequest, site_id: _SitePath, name: _LimitPath, body: GridLimitBody, if_version: IfVersion = None
    ) -> HttpResponse:
        """Lowers the limit of the grid connection for some time, and replaces a grid limit of the same name.

        Where several grid limits are in force, the lowest holds. Grid limits survive a restart.
        """
        return await _run(
            handler,
            sites,
            http,
            site_id,
            lambda site: _limit(node, sites, _limited(site), body.limit(name, node.clock.now_ms()), if_version),
            body,
        )

    @api.delete(
        "/{id}/limits/{name}",
        "deleteGridLimit",
        "Lift a grid limit",
        OPERATORS,
        SiteAnswer,
        "unknown-site",
        "not-found",
        "record-changed",
    )
    async def delete_grid_limit(
        http: HttpRequest, site_id: _SitePath, name: _LimitPath, if_version: IfVersion = None
    ) -> HttpResponse:
        """Deletes a grid limit before its end. A grid limit that is over needn't be deleted."""
        return await _run(handler, sites, http, site_id, lambda site: _lift(node, sites, site, name, if_version))

    return api.router


def _add_check(api: Operations, handler: RequestHandler, sites: SiteRegistry, power: PowerControl) -> None:

    def findings(site: Site) -> Response:
        return ok(power.findings(_limited(site).id))

    @api.get(
        "/{id}/check",
        "getSiteCheck",
        "Get the findings on how a site's stations follow power limits",
        OPERATORS,
        SiteCheckAnswer,
        "unknown-site",
    )
    async def get_site_check(http: HttpRequest, site_id: _SitePath) -> HttpResponse:
        """Returns the findings on how each station accepts, reports and obeys limits.

        The node gathers the findings in checks and in normal operation, and keeps the findings over restarts.
        """
        return await _run(handler, sites, http, site_id, findings)

    @api.post(
        "/{id}/check",
        "checkSite",
        "Check how a site's stations follow power limits",
        OPERATORS,
        SiteCheckAnswer,
        "unknown-site",
    )
    async def check_site(http: HttpRequest, site_id: _SitePath) -> HttpResponse:
        """Starts a check of how the site's stations obey limits.

        The check sets each station's limits again, asks for readings, and cuts the car to the minimum until the meter
        shows the cut. No limit is raised. Repeat `GET` while `is_running` is true, which lasts 10 seconds to 4 minutes.
        """

        def begin(site: Site) -> Response:
            power.controllers[_limited(site).id].check()
            return findings(site)

        return await _run(handler, sites, http, site_id, begin, Body())


def _limited(site: Site) -> Site:
    """Return the site if its power is controlled, and raise a validation error otherwise."""
    if not site.has_limit:
        raise invalid("path", "id", f"{site.id} has no limit, so its power isn't controlled; give it one", site.id)
    return site


def _whole_id(node: Core, given: str) -> str:
    return given if "." in given else f"{node.id}.{given}"


async def _durably(
    handler: RequestHandler,
    sites: SiteRegistry,
    http: HttpRequest,
    asked: str | None,
    respond: Callable[[], Response],
    body: dict[str, Any] | None = None,
) -> HttpResponse:
    """Respond at the node ``asked``, once everything that the response says is on disk."""

    async def flushed() -> Response:
        with handler.node.actor.count_request():
            done = respond()
            await sites.settled()
        return done

    return await handler.respond_at(http, asked, flushed, body)


async def _run(
    handler: RequestHandler,
    sites: SiteRegistry,
    http: HttpRequest,
    given_id: str,
    respond: Callable[[Site], Response],
    body: Body | None = None,
) -> HttpResponse:
    """Respond to a request about a site at the site's node, or with ``unknown-site`` if the site doesn't exist."""
    node = handler.node
    site_id = _whole_id(node, given_id)

    def if_known() -> Response:
        site = sites.get(site_id)
        return _unknown(sites, site_id) if site is None else respond(site)

    data = None if body is None else body.model_dump(mode="json")
    return await _durably(handler, sites, http, owner_of(site_id), if_known, data)


def _define(node: Core, sites: SiteRegistry, site: Site, seen_version: int | None) -> Response:
    known = sites.get(site.id)
    check_version(seen_version, None if known is None else _site_json(node, known)["version"])
    if findings := [*scheduler_findings(site, node.config.schedulers), *sites.conflicts(site)]:
        raise invalid_body(findings)
    sites.define([site])
    points = filter(None, (node.actor.point(member.point_id) for member in site.points))
    most_w = max((point.spec.max_power_w for point in points if point.spec.tariff is None), default=1)
    warnings = gap_warnings(node.actor.tariffs, site.tariff, most_w, node.clock.now_ms())
    if known is not None and known.has_limit and not site.has_limit:
        warnings.append("the site has no limit any more: its points take all that they can, and grid limits are lifted")
    shown = _site_json(node, sites.limits(site.id).site)
    return ok(shown | {"warnings": warnings} if warnings else shown)


def _push(node: Core, sites: SiteRegistry, site: Site, body: SiteMeterBody) -> Response:
    if site.meter is None:
        raise invalid("path", "id", f"{site.id} has no meter; add one with its firm limit to the site", site.id)
    now_ms = node.clock.now_ms()
    value = body.value(site.voltage_v, now_ms)
    _check_surplus(node, sites, site, value)
    value = sites.push(site.id, value, now_ms)
    limit_w = int(sites.limits(site.id).at(now_ms / 1000, value)[0])
    return ok({"limit_w": limit_w, "stale_ms": value.at_ms + site.meter.max_age_s * 1000})


def _check_surplus(node: Core, sites: SiteRegistry, site: Site, value: MeterValue) -> None:
    """Refuse a surplus in the wrong unit, which would give every point its maximum."""
    points = filter(None, (node.actor.point(member.point_id) for member in site.points))
    size_w = max(sites.limits(site.id).rows[0].rated_w, sum(point.spec.max_power_w for point in points))
    surplus_w = -min(value.power_w, 3 * site.voltage_v * min(value.currents_a or (0,)))
    if surplus_w > _SURPLUS_FACTOR * size_w:
        message = f"a surplus of {surplus_w / 1000:,.0f} kW is far more than this site can carry; check the unit"
        raise invalid("body", "power_w" if value.currents_a is None else "currents_a", message, -surplus_w)


def _limit(node: Core, sites: SiteRegistry, site: Site, limit: GridLimit, seen_version: int | None) -> Response:
    check_version(seen_version, _limit_version(node, site, limit.name))
    if limit.end_ms <= max(limit.start_ms, node.clock.now_ms()):
        raise invalid("body", "end", "expected a time after the start, and in the future", limit.end_ms)
    if limit.limit_a is not None and site.limit_a is None:
        raise invalid("body", "limit_a", NEEDS_AMPERES, limit.limit_a)
    others = [grid_limit for grid_limit in _not_over(node, site) if grid_limit.name != limit.name]
    if len(others) >= _GRID_LIMITS_MAX:
        raise invalid("path", "name", f"a site has at most {_GRID_LIMITS_MAX} grid limits; lift one first", limit.name)
    return _with_limits(node, sites, site, [*others, limit])


def _lift(node: Core, sites: SiteRegistry, site: Site, name: str, seen_version: int | None) -> Response:
    names = [grid_limit.name for grid_limit in site.grid_limits]
    if name not in names:
        return problem(NOT_FOUND, f"{site.id} has no grid limit {name}{suggestion(name, names)}")
    check_version(seen_version, _limit_version(node, site, name))
    return _with_limits(
        node, sites, site, [grid_limit for grid_limit in _not_over(node, site) if grid_limit.name != name]
    )


def _with_limits(node: Core, sites: SiteRegistry, site: Site, limits: list[GridLimit]) -> Response:
    changed = replace(site, grid_limits=tuple(sorted(limits, key=lambda limit: (limit.start_ms, limit.name))))
    sites.change(changed)
    return _site_response(node, changed)


def _not_over(node: Core, site: Site) -> list[GridLimit]:
    now_ms = node.clock.now_ms()
    return [limit for limit in site.grid_limits if limit.end_ms > now_ms]


def _limit_version(node: Core, site: Site, name: str) -> int | None:
    return next((version_of(limit) for limit in _not_over(node, site) if limit.name == name), None)


def _site_json(node: Core, site: Site) -> dict[str, Any]:
    public = {member.name: getattr(site, member.name) for member in members(Site) if member.layout.is_public}
    grid_limits = [asdict(limit) | {"version": version_of(limit)} for limit in _not_over(node, site)]
    return public | {"grid_limits": grid_limits, "version": version_of(public | {"grid_limits": ()})}


def _site_response(node: Core, site: Site) -> Response:
    return ok(_site_json(node, site))


def _unknown(sites: SiteRegistry, site_id: str) -> Response:
    advice = suggestion(site_id, (site.id for site in sites.all())) or "; name another node's as NODE.SITE"
    return problem(PROBLEM_TYPES["unknown-site"], f"there is no site {site_id}{advice}")
