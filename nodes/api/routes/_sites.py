"""``/v1/sites``: points that share a grid connection, and what changes its limit."""

from collections.abc import Callable, Iterable
from dataclasses import replace
from typing import Annotated, Any

import orjson
from fastapi import APIRouter, Path, Response
from fastapi import Request as HttpRequest
from fastapi.exceptions import RequestValidationError

from nodes.api.documentation import problems, success
from nodes.api.request_handler import RequestHandler
from nodes.api.routes._at_node import AskedNode, run_at
from nodes.api.schemas._power import SitePowerAnswer
from nodes.api.schemas._sites import GridLimitBody, SiteAnswer, SiteBody, SiteList, SiteMeterAnswer, SiteMeterBody
from nodes.api.schemas.fields import Body, invalid
from nodes.documents import Finding
from nodes.documents.problems import suggestion
from nodes.domain.fields import members
from nodes.domain.ids import POINT_ID_PATTERN, SLUG_PATTERN, owner_of
from nodes.domain.site import GridLimit, MeterValue, Site
from nodes.node import Node
from nodes.power._definition import NEEDS_AMPERES, scheduler_findings, site_from
from nodes.responses.answer import Answer
from nodes.responses.problem_types import PROBLEM_TYPES
from nodes.responses.problems import NOT_FOUND, problem

_GRID_LIMITS_MAX = 200
"""Of one site, that aren't over: two days in quarters of an hour."""
_SURPLUS_FACTOR = 10
"""A connection may carry more than the limit that the site draws, but not that many times as much."""
_SitePath = Annotated[
    str,
    Path(
        alias="id",
        pattern=f"(?:{SLUG_PATTERN})|(?:{POINT_ID_PATTERN})",
        description="for a site of this node, the part after the dot; for a site of any node, the whole id",
        examples=["server1.depot"],
    ),
]
_LimitPath = Annotated[str, Path(pattern=r"^[A-Za-z0-9][A-Za-z0-9_.-]{0,63}$", examples=["evening-peak"])]


def sites_router(handler: RequestHandler) -> APIRouter:
    """Return the routes. A site's id names its node, to which other nodes forward."""
    router = APIRouter(prefix="/v1/sites", tags=["sites"])
    node = handler.node
    of_site = success(SiteAnswer, point=False) | problems("unknown-site")

    @router.get(
        "",
        operation_id="listSites",
        summary="List the sites of a node",
        responses=success(SiteList, point=False) | problems(),
    )
    async def list_sites(http: HttpRequest, asked: AskedNode = None) -> Response:
        """Those of its points file, too."""

        def answer() -> Answer:
            return Answer(200, orjson.dumps({"items": [_site_json(node, site) for site in node.sites.all()]}))

        return await _durably(handler, http, "listSites", asked, answer)

    @router.get("/{id}", operation_id="getSite", summary="Get a site", responses=of_site)
    async def get_site(http: HttpRequest, site_id: _SitePath) -> Response:
        """The response can be edited and sent back with `PUT`."""
        return await _run(handler, http, "getSite", site_id, lambda site: _site_answer(node, site))

    @router.get(
        "/{id}/power",
        operation_id="getSitePower",
        summary="Get how a site shares its power",
        responses=success(SitePowerAnswer, point=False) | problems("unknown-site"),
    )
    async def get_site_power(http: HttpRequest, site_id: _SitePath) -> Response:
        """Counted power is the most that the points may be drawing. Measured power follows from their energy registers, and
        is a minute or two old.
        """
        return await _run(
            handler, http, "getSitePower", site_id, lambda site: Answer(200, orjson.dumps(node.power.state(site.id)))
        )

    @router.put(
        "/{id}",
        operation_id="putSite",
        summary="Create or replace a site",
        responses=success(SiteAnswer, point=False) | problems("body-too-large"),
    )
    async def put_site(http: HttpRequest, site_id: _SitePath, body: SiteBody) -> Response:
        """Replaces the whole definition; grid limits stay. The points must exist, belong to the site's node, and be in no
        other site. Each entry of `errors` names a member that is wrong.
        """
        site = site_from(body, _whole_id(node, site_id))
        if isinstance(site, list):
            raise _invalid(site)
        body.pop("grid_limits", None)  # ignored and unchecked, so not forwarded
        return await _durably(handler, http, "putSite", owner_of(site.id), lambda: _define(node, site), body)

    @router.delete("/{id}", operation_id="deleteSite", summary="Delete a site", responses=of_site)
    async def delete_site(http: HttpRequest, site_id: _SitePath) -> Response:
        """Returns it as it was. Its points are no longer limited. A site of the points file returns at the next start."""

        def answer(site: Site) -> Answer:
            node.sites.define((), deleted=[site.id])
            return _site_answer(node, site)

        return await _run(handler, http, "deleteSite", site_id, answer)

    @router.post(
        "/{id}/meter",
        operation_id="pushSiteMeter",
        summary="Report the building's load",
        responses=success(SiteMeterAnswer, point=False) | problems("unknown-site"),
    )
    async def push_site_meter(http: HttpRequest, site_id: _SitePath, body: SiteMeterBody) -> Response:
        """For a site with `meter`. The points get what this leaves of the limit, for `max_age_s`; after that, and after a
        restart of the node, the firm limit. A value that is older than the last one is ignored.
        """
        return await _run(handler, http, "pushSiteMeter", site_id, lambda site: _push(node, site, body), body)

    @router.put("/{id}/limits/{name}", operation_id="putGridLimit", summary="Set a grid limit", responses=of_site)
    async def put_grid_limit(http: HttpRequest, site_id: _SitePath, name: _LimitPath, body: GridLimitBody) -> Response:
        """Lowers the limit of the grid connection for some time, and replaces a grid limit of the same name. Where several
        are in force, the lowest holds. Survives a restart.
        """
        return await _run(
            handler,
            http,
            "putGridLimit",
            site_id,
            lambda site: _limit(node, site, body.limit(name, node.clock.now_ms())),
            body,
        )

    @router.delete(
        "/{id}/limits/{name}",
        operation_id="deleteGridLimit",
        summary="Lift a grid limit",
        responses=success(SiteAnswer, point=False) | problems("unknown-site", "not-found"),
    )
    async def delete_grid_limit(http: HttpRequest, site_id: _SitePath, name: _LimitPath) -> Response:
        """One that is over needn't be deleted."""
        return await _run(handler, http, "deleteGridLimit", site_id, lambda site: _lift(node, site, name))

    return router


def _whole_id(node: Node, given: str) -> str:
    return given if "." in given else f"{node.id}.{given}"


async def _durably(
    handler: RequestHandler,
    http: HttpRequest,
    operation: str,
    asked: str | None,
    answer: Callable[[], Answer],
    body: dict[str, Any] | None = None,
) -> Response:
    """Answer at that node, when all that the answer says is on disk."""

    async def flushed() -> Answer:
        with handler.node.actor.count_request():
            done = answer()
            await handler.node.tariffs.settled()
        return done

    return await run_at(handler, http, operation, asked, flushed, body)


async def _run(
    handler: RequestHandler,
    http: HttpRequest,
    operation: str,
    given_id: str,
    answer: Callable[[Site], Answer],
    body: Body | None = None,
) -> Response:
    """Answer about a site that exists, at its node."""
    node = handler.node
    site_id = _whole_id(node, given_id)

    def if_known() -> Answer:
        site = node.sites.get(site_id)
        return _unknown(node, site_id) if site is None else answer(site)

    data = None if body is None else body.model_dump(mode="json")
    return await _durably(handler, http, operation, owner_of(site_id), if_known, data)


def _define(node: Node, site: Site) -> Answer:
    if findings := [*scheduler_findings(site, node.config.schedulers), *node.sites.conflicts(site)]:
        raise _invalid(findings)
    node.sites.define([site])
    return _site_answer(node, node.sites.limits(site.id).site)


def _push(node: Node, site: Site, body: SiteMeterBody) -> Answer:
    if site.meter is None:
        raise invalid("path", "id", f"{site.id} has no meter; add one with its firm limit to the site", site.id)
    now_ms = node.clock.now_ms()
    value = body.value(site.voltage_v, now_ms)
    _check_surplus(node, site, value)
    value = node.sites.push(site.id, value, now_ms)
    limit_w = int(node.sites.limits(site.id).at(now_ms / 1000, value)[0])
    return Answer(200, orjson.dumps({"limit_w": limit_w, "stale_ms": value.at_ms + site.meter.max_age_s * 1000}))


def _check_surplus(node: Node, site: Site, value: MeterValue) -> None:
    """Refuse a surplus in the wrong unit, which would give every point its maximum."""
    points = filter(None, (node.actor.point(each.point_id) for each in site.points))
    size_w = max(node.sites.limits(site.id).rows[0].rated_w, sum(point.spec.max_power_w for point in points))
    surplus_w = -min(value.power_w, 3 * site.voltage_v * min(value.currents_a or (0,)))
    if surplus_w > _SURPLUS_FACTOR * size_w:
        message = f"a surplus of {surplus_w / 1000:,.0f} kW is far more than this site can carry; check the unit"
        raise invalid("body", "power_w" if value.currents_a is None else "currents_a", message, -surplus_w)


def _limit(node: Node, site: Site, limit: GridLimit) -> Answer:
    if limit.end_ms <= max(limit.start_ms, node.clock.now_ms()):
        raise invalid("body", "end", "expected a time after the start, and in the future", limit.end_ms)
    if limit.limit_a is not None and site.limit_a is None:
        raise invalid("body", "limit_a", NEEDS_AMPERES, limit.limit_a)
    others = [each for each in _not_over(node, site) if each.name != limit.name]
    if len(others) >= _GRID_LIMITS_MAX:
        raise invalid("path", "name", f"a site has at most {_GRID_LIMITS_MAX} grid limits; lift one first", limit.name)
    return _with_limits(node, site, [*others, limit])


def _lift(node: Node, site: Site, name: str) -> Answer:
    names = [each.name for each in site.grid_limits]
    if name not in names:
        return problem(NOT_FOUND, f"{site.id} has no grid limit {name}{suggestion(name, names)}")
    return _with_limits(node, site, [each for each in _not_over(node, site) if each.name != name])


def _with_limits(node: Node, site: Site, limits: list[GridLimit]) -> Answer:
    changed = replace(site, grid_limits=tuple(sorted(limits, key=lambda limit: (limit.start_ms, limit.name))))
    node.sites.change(changed)
    return _site_answer(node, changed)


def _not_over(node: Node, site: Site) -> list[GridLimit]:
    now_ms = node.clock.now_ms()
    return [limit for limit in site.grid_limits if limit.end_ms > now_ms]


def _site_json(node: Node, site: Site) -> dict[str, Any]:
    public = {member.name: getattr(site, member.name) for member in members(Site) if member.layout.is_public}
    return public | {"grid_limits": _not_over(node, site)}


def _site_answer(node: Node, site: Site) -> Answer:
    return Answer(200, orjson.dumps(_site_json(node, site)))


def _unknown(node: Node, site_id: str) -> Answer:
    advice = suggestion(site_id, (site.id for site in node.sites.all())) or "; name another node's as NODE.SITE"
    return problem(PROBLEM_TYPES["unknown-site"], f"there is no site {site_id}{advice}")


def _invalid(findings: Iterable[Finding]) -> RequestValidationError:
    return RequestValidationError(
        [{"type": "value_error", "loc": ("body", *each.path), "msg": each.message} for each in findings]
    )
