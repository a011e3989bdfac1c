"""``/v1/groups``: a node's groups of drivers, which may have special tariffs."""

from collections.abc import Callable
from functools import partial
from typing import Annotated, Any

from fastapi import APIRouter, Path
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse

from nodes.api.operations import OPERATORS, Operations
from nodes.api.parameters import AskedNode, IfVersion, invalid
from nodes.api.request_handler import RequestHandler, ok
from nodes.api.schemas.fields import DriverId
from nodes.core.core import Core
from nodes.domain.tariffs.catalog import GROUP_DRIVERS_MAX, TARIFFS_MAX, GroupVersion
from nodes.features.tariffs.catalog import TariffCatalog
from nodes.features.tariffs.routes.tariffs import NAME_HELP, NAME_PATTERN, at_owner, operator
from nodes.features.tariffs.schemas import (
    GroupAnswer,
    GroupBody,
    GroupList,
)
from nodes.responses.problem_types import PROBLEM_TYPES
from nodes.responses.problems import problem
from nodes.responses.response import Response
from nodes.responses.versions import check_version
from nodes.util.documents.problems import suggestion
from nodes.util.names import named

_GroupPath = Annotated[str, Path(pattern=NAME_PATTERN, description=NAME_HELP, examples=["staff"])]
_DriverPath = Annotated[DriverId, Path(examples=["ana"])]


def groups_router(handler: RequestHandler, tariffs: TariffCatalog) -> APIRouter:
    """Return the routes of ``/v1/groups``."""
    api = Operations("tariffs", "/v1/groups")
    node = handler.node
    catalog = node.actor.tariffs

    @api.get("", "listGroups", "List the groups of drivers of a node", OPERATORS, GroupList, cost="many")
    async def list_groups(http: HttpRequest, asked: AskedNode = None) -> HttpResponse:
        """Returns all groups of the node. A tariff's `groups` member gives groups special tariffs."""

        async def respond(_: str) -> Response:
            return ok({"items": [_group_json(group) for group in _present(node)]})

        return await at_owner(handler, http, f"{asked or node.id}.", respond)

    @api.get("/{name}", "getGroup", "Get a group", OPERATORS, GroupAnswer, "unknown-group")
    async def get_group(http: HttpRequest, name: _GroupPath) -> HttpResponse:
        """Returns the group with its drivers and points."""
        return await _run(handler, http, name, lambda group: ok(_group_json(group)))

    @api.put(
        "/{name}",
        "putGroup",
        "Create a group, or replace its drivers and points",
        OPERATORS,
        GroupAnswer,
        "body-too-large",
        "record-changed",
    )
    async def put_group(
        http: HttpRequest, name: _GroupPath, body: GroupBody, if_version: IfVersion = None
    ) -> HttpResponse:
        """Saves the group. Existing reservations and sessions stay, and keep their tariff."""

        async def respond(own: str) -> Response:
            known = catalog.group(own)
            check_version(if_version, None if known is None else known.version)
            if known is None and len(_present(node)) >= TARIFFS_MAX:
                raise invalid("path", "name", f"a node has at most {TARIFFS_MAX:,} groups; delete one first", own)
            points = None if body.points is None else [_own_point(node, given) for given in body.points]
            return ok(_group_json(tariffs.put_group(own, body.drivers, operator(http), points=points)))

        return await at_owner(handler, http, name, respond, body.model_dump(exclude_none=True))

    @api.delete(
        "/{name}",
        "deleteGroup",
        "Delete a group that has no points, and that no tariff names",
        OPERATORS,
        GroupAnswer,
        "unknown-group",
        "group-in-use",
        "record-changed",
    )
    async def delete_group(http: HttpRequest, name: _GroupPath, if_version: IfVersion = None) -> HttpResponse:
        """Deletes the group, and returns the last version.

        A group defined in the points file is created again at the next start.
        """

        def respond(group: GroupVersion) -> Response:
            if uses := [version.name for version in catalog.all_current() if group.name in dict(version.groups)]:
                return problem(PROBLEM_TYPES["group-in-use"], f"{group.name} is in the groups of {named(uses)}")
            if group.points:
                return problem(PROBLEM_TYPES["group-in-use"], f"{group.name} has the points {named(group.points)}")
            tariffs.put_group(group.name, None, operator(http))
            return ok(_group_json(group))

        return await _run(handler, http, name, respond, if_version)

    of_driver = "/{name}/drivers/{driver_id:path}"  # a driver's id may have slashes

    @api.put(
        of_driver, "addToGroup", "Add a driver to a group", OPERATORS, GroupAnswer, "unknown-group", "record-changed"
    )
    async def add_to_group(
        http: HttpRequest, name: _GroupPath, driver_id: _DriverPath, if_version: IfVersion = None
    ) -> HttpResponse:
        """Adds the driver, and returns the group."""
        return await _run(handler, http, name, partial(_with_driver, tariffs, http, driver_id), if_version)

    @api.delete(
        of_driver,
        "removeFromGroup",
        "Take a driver out of a group",
        OPERATORS,
        GroupAnswer,
        "unknown-group",
        "record-changed",
    )
    async def remove_from_group(
        http: HttpRequest, name: _GroupPath, driver_id: _DriverPath, if_version: IfVersion = None
    ) -> HttpResponse:
        """Removes the driver, and returns the group. Succeeds even if the driver wasn't in the group."""
        return await _run(handler, http, name, partial(_with_driver, tariffs, http, driver_id), if_version)

    return api.router


def _present(node: Core) -> list[GroupVersion]:
    return [group for _, group in sorted(node.actor.tariffs.groups.items()) if group.drivers is not None]


def _own_point(node: Core, given: str) -> str:
    """Return the whole id of a point of this node. Raises a validation error if the node has no such point."""
    point_id = given if "." in given else f"{node.id}.{given}"
    if node.actor.point(point_id) is None:
        near = suggestion(point_id, node.actor.actors)
        raise invalid("body", "points", f"{node.id} has no point {point_id}{near}", given)
    return point_id


async def _run(
    handler: RequestHandler,
    http: HttpRequest,
    name: str,
    respond: Callable[[GroupVersion], Response],
    seen_version: int | None = None,
) -> HttpResponse:
    """Respond to a request about a group at the group's node, or with ``unknown-group`` if the group doesn't exist."""
    node = handler.node

    async def if_known(own: str) -> Response:
        if (group := node.actor.tariffs.group(own)) is not None:
            check_version(seen_version, group.version)
            return respond(group)
        near = suggestion(own, [group.name for group in _present(node)])
        return problem(PROBLEM_TYPES["unknown-group"], f"{node.id} has no group {own}{near}")

    return await at_owner(handler, http, name, if_known, {} if http.method == "PUT" else None)


def _with_driver(tariffs: TariffCatalog, http: HttpRequest, driver_id: str, group: GroupVersion) -> Response:
    drivers = set(group.drivers or ())
    drivers = drivers | {driver_id} if http.method == "PUT" else drivers - {driver_id}
    if len(drivers) > GROUP_DRIVERS_MAX:
        raise invalid("path", "driver_id", f"a group has at most {GROUP_DRIVERS_MAX:,} drivers", driver_id)
    return ok(_group_json(tariffs.put_group(group.name, drivers, operator(http))))


def _group_json(group: GroupVersion) -> dict[str, Any]:
    return {name: getattr(group, name) for name in GroupAnswer.model_fields}
