"""``/v1/groups``: a node's groups of drivers, which may have tariffs of their own."""

from collections.abc import Callable
from functools import partial
from typing import Annotated, Any

from fastapi import APIRouter, Path, Response
from fastapi import Request as HttpRequest

from nodes.api.documentation import problems, success
from nodes.api.request_handler import RequestHandler
from nodes.api.routes._at_node import AskedNode
from nodes.api.routes._tariffs import _NAME_HELP, _NAME_PATTERN, _at_owner, _ok, _operator
from nodes.api.schemas._tariffs import (
    GroupAnswer,
    GroupBody,
    GroupList,
)
from nodes.api.schemas.fields import DriverId, invalid
from nodes.documents.problems import suggestion
from nodes.domain.catalog import MAX_GROUP_DRIVERS, MAX_TARIFFS, GroupVersion
from nodes.node import Node
from nodes.points.context import named
from nodes.responses.answer import Answer
from nodes.responses.problem_types import PROBLEM_TYPES
from nodes.responses.problems import problem

_GroupPath = Annotated[str, Path(pattern=_NAME_PATTERN, description=_NAME_HELP, examples=["staff"])]
_DriverPath = Annotated[DriverId, Path(examples=["ana"])]


def groups_router(handler: RequestHandler) -> APIRouter:
    """Return the routes."""
    router = APIRouter(prefix="/v1/groups", tags=["tariffs"])
    node = handler.node
    catalog = node.tariffs.catalog
    of_group = success(GroupAnswer, point=False) | problems("unknown-group")

    @router.get(
        "",
        operation_id="listGroups",
        summary="List the groups of drivers of a node",
        responses=success(GroupList, point=False) | problems(),
    )
    async def list_groups(http: HttpRequest, asked: AskedNode = None) -> Response:
        """A tariff's `groups` give them tariffs of their own."""

        async def answer(_: str) -> Answer:
            return _ok({"items": [_group_json(group) for group in _present(node)]})

        return await _at_owner(handler, http, "listGroups", f"{asked or node.id}.", answer)

    @router.get("/{name}", operation_id="getGroup", summary="Get a group", responses=of_group)
    async def get_group(http: HttpRequest, name: _GroupPath) -> Response:
        """With its drivers."""
        return await _run(handler, http, "getGroup", name, lambda group: _ok(_group_json(group)))

    @router.put(
        "/{name}",
        operation_id="putGroup",
        summary="Create a group, or replace its drivers",
        responses=success(GroupAnswer, point=False) | problems("body-too-large"),
    )
    async def put_group(http: HttpRequest, name: _GroupPath, body: GroupBody) -> Response:
        """Reservations and sessions that exist keep their tariff."""

        async def answer(own: str) -> Answer:
            if catalog.group(own) is None and len(_present(node)) >= MAX_TARIFFS:
                raise invalid("path", "name", f"a node has at most {MAX_TARIFFS:,} groups; delete one first", own)
            return _ok(_group_json(node.tariffs.put_group(own, body.drivers, _operator(http))))

        return await _at_owner(handler, http, "putGroup", name, answer, body.model_dump())

    @router.delete(
        "/{name}",
        operation_id="deleteGroup",
        summary="Delete a group that no tariff names",
        responses=success(GroupAnswer, point=False) | problems("unknown-group", "group-in-use"),
    )
    async def delete_group(http: HttpRequest, name: _GroupPath) -> Response:
        """Returns it as it was. One of the points file returns at the next start."""

        def answer(group: GroupVersion) -> Answer:
            if uses := [each.name for each in catalog.all_current() if group.name in dict(each.groups)]:
                return problem(PROBLEM_TYPES["group-in-use"], f"{group.name} is in the groups of {named(uses)}")
            node.tariffs.put_group(group.name, None, _operator(http))
            return _ok(_group_json(group))

        return await _run(handler, http, "deleteGroup", name, answer)

    of_driver = "/{name}/drivers/{driver_id:path}"  # a driver's id may have slashes

    @router.put(of_driver, operation_id="addToGroup", summary="Add a driver to a group", responses=of_group)
    async def add_to_group(http: HttpRequest, name: _GroupPath, driver_id: _DriverPath) -> Response:
        """Returns the group."""
        return await _run(handler, http, "addToGroup", name, partial(_with_driver, node, http, driver_id))

    @router.delete(
        of_driver, operation_id="removeFromGroup", summary="Take a driver out of a group", responses=of_group
    )
    async def remove_from_group(http: HttpRequest, name: _GroupPath, driver_id: _DriverPath) -> Response:
        """Returns the group, also if the driver wasn't in it."""
        return await _run(handler, http, "removeFromGroup", name, partial(_with_driver, node, http, driver_id))

    return router


def _present(node: Node) -> list[GroupVersion]:
    return [group for _, group in sorted(node.tariffs.catalog.groups.items()) if group.drivers is not None]


async def _run(
    handler: RequestHandler, http: HttpRequest, operation: str, name: str, answer: Callable[[GroupVersion], Answer]
) -> Response:
    """Answer about a group that exists, at its node."""
    node = handler.node

    async def if_known(own: str) -> Answer:
        if (group := node.tariffs.catalog.group(own)) is not None:
            return answer(group)
        near = suggestion(own, [each.name for each in _present(node)])
        return problem(PROBLEM_TYPES["unknown-group"], f"{node.id} has no group {own}{near}")

    return await _at_owner(handler, http, operation, name, if_known, {} if http.method == "PUT" else None)


def _with_driver(node: Node, http: HttpRequest, driver_id: str, group: GroupVersion) -> Answer:
    drivers = set(group.drivers or ())
    drivers = drivers | {driver_id} if http.method == "PUT" else drivers - {driver_id}
    if len(drivers) > MAX_GROUP_DRIVERS:
        raise invalid("path", "driver_id", f"a group has at most {MAX_GROUP_DRIVERS:,} drivers", driver_id)
    return _ok(_group_json(node.tariffs.put_group(group.name, drivers, _operator(http))))


def _group_json(group: GroupVersion) -> dict[str, Any]:
    return {name: getattr(group, name) for name in GroupAnswer.model_fields}
