"""``/v1/locations``: the routes with which an operator publishes points to outside parties."""

from collections.abc import Iterator
from itertools import islice
from typing import Annotated

import orjson
from fastapi import APIRouter, Path, Query
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse

from nodes.api.operations import OPERATORS, Operations
from nodes.api.parameters import AskedNode, IfVersion, invalid_body
from nodes.api.request_handler import RequestHandler, ok
from nodes.core.core import Core
from nodes.domain.json_object import Json
from nodes.domain.ocpi import VERSIONS, Evse
from nodes.features.billing.cdr_export import ocpi_id
from nodes.features.ocpi.messages import ID_PATTERN
from nodes.features.ocpi.publication import Publication, names_of
from nodes.features.ocpi.schemas import EVSES_MAX, EvseBody, LocationPage, OcpiLocationAnswer, OcpiLocationBody
from nodes.features.tariffs.routes.tariffs import at_owner
from nodes.responses.problem_types import PROBLEM_TYPES
from nodes.responses.problems import problem
from nodes.responses.response import Response
from nodes.responses.versions import check_version, version_of
from nodes.util.documents import Finding

_LocationPath = Annotated[str, Path(alias="id", pattern=ID_PATTERN, examples=["centro"])]
_PAGE_MAX = 100


def locations_router(handler: RequestHandler, publication: Publication) -> APIRouter:
    """Return the routes."""
    api = Operations("partners", "/v1/locations")
    node = handler.node

    @api.get(
        "", "listLocations", "List the locations that are published over OCPI", OPERATORS, LocationPage, cost="limit"
    )
    async def list_locations(
        http: HttpRequest,
        cursor: Annotated[int, Query(ge=0, le=10**9)] = 0,
        limit: Annotated[int, Query(ge=1, le=_PAGE_MAX)] = _PAGE_MAX,
        asked: AskedNode = None,
    ) -> HttpResponse:
        """Returns a page of the node's published locations, including locations whose EVSEs are all removed."""

        async def respond(_: str) -> Response:
            items = []
            for key in list(islice(publication.locations, cursor, cursor + limit)):
                items.append(orjson.Fragment(orjson.dumps(_shown(publication, key))))
                await node.clock.sleep_s(0)
            has_more = cursor + limit < len(publication.locations)
            return ok({"items": items, "next_cursor": str(cursor + limit) if has_more else None})

        return await at_owner(handler, http, f"{asked or node.id}.", respond)

    @api.get("/{id:path}", "getLocation", "Get a published location", OPERATORS, OcpiLocationAnswer, "unknown-location")
    async def get_location(http: HttpRequest, location_id: _LocationPath, asked: AskedNode = None) -> HttpResponse:
        """Returns a location's definition, and the form in which parties see the location.

        The id is not case-sensitive.
        """

        async def respond(_: str) -> Response:
            if location_id.upper() not in publication.locations:
                return problem(PROBLEM_TYPES["unknown-location"], f"{node.id} has no location {location_id}")
            return ok(_shown(publication, location_id.upper()))

        return await at_owner(handler, http, f"{asked or node.id}.", respond)

    @api.put("/{id:path}", "putLocation", "Publish points over OCPI", OPERATORS, OcpiLocationAnswer, "record-changed")
    async def put_location(
        http: HttpRequest,
        location_id: _LocationPath,
        body: OcpiLocationBody,
        asked: AskedNode = None,
        if_version: IfVersion = None,
    ) -> HttpResponse:
        """Creates or replaces a location.

        All parties see the location's points, and the drivers of accepted parties can charge there. A point can never
        move to another location.
        """

        async def respond(_: str) -> Response:
            key = location_id.upper()
            check_version(if_version, _shown(publication, key)["version"] if key in publication.locations else None)
            evses = [_evse(publication, given) for given in body.evses]
            members = _of_points(node, body) | body.model_dump(exclude_none=True, exclude={"evses"})
            findings = [
                *_evse_findings(node, publication, key, evses),
                *_location_findings(publication, key, members, evses),
            ]
            if findings:
                raise invalid_body(findings)
            publication.put(location_id, members, evses)
            return ok(_shown(publication, key))

        return await at_owner(handler, http, f"{asked or node.id}.", respond, body.model_dump())

    return api.router


def _shown(publication: Publication, key: str) -> Json:
    location = publication.locations[key]
    kept = (evse for evse in location.evses if not evse.is_removed)
    evses = [{"point_id": evse.point_id, "uid": evse.uid, **orjson.loads(evse.members)} for evse in kept]
    definition = orjson.loads(location.members) | {"evses": evses}
    published = publication.location_json(key, "", VERSIONS[0])
    return {"id": location.id, "definition": definition, "published": published, "version": version_of(definition)}


def _evse(publication: Publication, given: EvseBody) -> Evse:
    place = publication.places.get(given.point_id)
    uid = given.uid or (ocpi_id(given.point_id) if place is None else place[1].uid)
    members = given.model_dump_json(exclude_none=True, exclude={"point_id", "uid"})
    return Evse(point_id=given.point_id, uid=uid, members=members)


def _of_points(node: Core, body: OcpiLocationBody) -> Json:
    """Return a location's default coordinates and time zone, each from the first point that has a value."""
    members: Json = {}
    for point in filter(None, (node.actor.point(evse.point_id) for evse in body.evses)):
        place = point.spec.location
        if place.lat is not None:
            members.setdefault("coordinates", {"latitude": f"{place.lat:.6f}", "longitude": f"{place.lon:.6f}"})
        site = node.actor.site_of(point.id)
        if zone := point.spec.time_zone or (site and site.time_zone):
            members.setdefault("time_zone", zone)
    return members


def _evse_findings(node: Core, publication: Publication, key: str, evses: list[Evse]) -> Iterator[Finding]:
    point_ids = set()
    location = publication.locations.get(key)
    # The EVSEs of this location may pass their ``evse_id`` on to each other.
    released = {name for evse in (location.evses if location else ()) for name in names_of(evse)[1:]}
    holders: dict[str, str] = {}
    for number, evse in enumerate(evses):
        former_key, former = publication.places.get(evse.point_id, (key, evse))
        if node.actor.point(evse.point_id) is None:
            yield Finding(("evses", number, "point_id"), f"{node.id} has no point {evse.point_id}")
        elif evse.point_id in point_ids:
            yield Finding(("evses", number, "point_id"), f"{evse.point_id} is given twice")
        elif former_key != key:
            other = publication.locations[former_key].id
            yield Finding(("evses", number, "point_id"), f"{evse.point_id} is in {other}, and OCPI can't move an EVSE")
        elif former.uid != evse.uid:
            yield Finding(("evses", number, "uid"), f"parties know {evse.point_id} as {former.uid}, which must stay")
        point_ids.add(evse.point_id)
        for name in names_of(evse):
            former_holder = None if name in released else publication.holders.get(name)
            holder = holders.setdefault(name, former_holder or evse.point_id)
            if holder != evse.point_id:
                yield Finding(("evses", number), f"{holder} has the {name} already")


def _location_findings(publication: Publication, key: str, members: Json, evses: list[Evse]) -> Iterator[Finding]:
    former = publication.locations.get(key)
    count = len({evse.point_id for evse in (*evses, *(former.evses if former else ()))})
    if not 1 <= count <= EVSES_MAX:
        yield Finding(("evses",), f"expected 1 to {EVSES_MAX} points, removed ones included")
    for name in ("coordinates", "time_zone"):
        if name not in members:
            yield Finding((name,), "required, because none of the points says it")
