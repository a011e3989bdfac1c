"""``/v1/tariffs``: a node's named tariffs and their versions.

``/v1/company``: the company's name, address and tax number.
"""

import json
from collections import Counter
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import replace
from datetime import UTC, datetime
from functools import lru_cache, partial
from typing import Annotated, Any, Literal

import orjson
from fastapi import APIRouter, Path, Query
from fastapi import Request as HttpRequest
from fastapi import Response as HttpResponse

from nodes.api.middleware.caller import check_token_for, identity_of
from nodes.api.operations import ANY_TOKEN, OPERATORS, Operations
from nodes.api.parameters import AskedNode, IfVersion, invalid, invalid_body
from nodes.api.request_handler import RequestHandler, ok
from nodes.api.schemas.fields import TimeZone
from nodes.core.core import Core
from nodes.domain.ids import NODE_ID_PATTERN, SLUG_PATTERN
from nodes.domain.point_rules import currencies_of
from nodes.domain.tariffs.catalog import TariffVersion, name_in
from nodes.domain.tariffs.pricing import write_tariff
from nodes.domain.tariffs.pricing.tariff_output import NO_PARTY, party_members
from nodes.features.tariffs import queries
from nodes.features.tariffs.catalog import TariffCatalog
from nodes.features.tariffs.entries import TariffEntry, read_entry, untaxed_groups
from nodes.features.tariffs.routes.quotes import described, typical_charges
from nodes.features.tariffs.schemas import (
    CompanyAnswer,
    CompanyBody,
    PreviewAnswer,
    TariffAnswer,
    TariffBody,
    TariffList,
)
from nodes.requests.principal import Role
from nodes.responses.problem_types import PROBLEM_TYPES
from nodes.responses.problems import problem
from nodes.responses.response import Response
from nodes.responses.versions import check_version, version_of
from nodes.util.documents import Finding
from nodes.util.documents.problems import suggestion
from nodes.util.long_work import in_thread
from nodes.util.names import named

NAME_PATTERN = rf"^(?:{NODE_ID_PATTERN[1:-1]}\.)?{SLUG_PATTERN[1:-1]}$"
NAME_HELP = "the name, as NODE.NAME; for the node that receives the request, NAME is enough"
_TariffPath = Annotated[str, Path(pattern=NAME_PATTERN, description=NAME_HELP, examples=["standard"])]
_VersionPath = Annotated[
    str,
    Path(
        pattern=rf"{NAME_PATTERN}|^{NODE_ID_PATTERN[1:-1]}\.{SLUG_PATTERN[1:-1]}\.v[0-9]{{1,9}}$",
        description=f"{NAME_HELP}; or the id of a version, such as a `tariff_id`",
        examples=["standard"],
    ),
]
_Form = Annotated[Literal["2.3.0", "2.2.1"], Query(description="the version of OCPI in which `tariff` is written")]
_VERSION_MAX = 999_999_999


def tariffs_router(handler: RequestHandler, tariffs: TariffCatalog) -> APIRouter:
    """Return the routes of ``/v1/tariffs``."""
    api = Operations("tariffs", "/v1/tariffs")
    node = handler.node
    limits = node.config.limits

    @api.get("", "listTariffs", "List the tariffs of a node", ANY_TOKEN, TariffList, cost="many")
    async def list_tariffs(http: HttpRequest, asked: AskedNode = None, form: _Form = "2.3.0") -> HttpResponse:
        """Returns the current version of each tariff that the caller may read.

        Operators get all tariffs. Other callers get the tariffs in force at a point, and drivers also get their groups'
        tariffs.
        """

        async def respond(_: str) -> Response:
            view = _View(node, http, form)
            return await view.list(version for version in node.actor.tariffs.all_current() if view.shows(version.name))

        return await at_owner(handler, http, f"{asked or node.id}.", respond, is_public=True)

    @api.post(
        "/preview",
        "previewTariff",
        "Check a tariff, and price three typical charges",
        OPERATORS,
        PreviewAnswer,
        "body-too-large",
        is_forwarded=False,
    )
    async def preview_tariff(
        http: HttpRequest, body: TariffBody, time_zone: Annotated[TimeZone, Query()] = "UTC"
    ) -> HttpResponse:
        """Validates a tariff and prices three charges, without saving anything.

        The charges are on the next working day in `time_zone`.
        """

        def respond() -> Response:
            check_token_for(http, node.id)
            now_ms = node.clock.now_ms()
            entry, warnings = _read("unsaved", body, None, now_ms)
            assert entry.tariff is not None
            more = {"tariff": write_tariff(entry.tariff), "warnings": warnings, "time_zone": time_zone}
            return ok(described(entry.tariff) | more | {"examples": typical_charges(entry.tariff, now_ms, time_zone)})

        return await handler.respond(lambda: in_thread(respond))

    @api.get("/{name}", "getTariff", "Get a tariff, or one of its versions", ANY_TOKEN, TariffAnswer, "unknown-tariff")
    async def get_tariff(http: HttpRequest, name: _VersionPath, form: _Form = "2.3.0") -> HttpResponse:
        """Returns the current version of a tariff, or the named version.

        `tariff` or `short_form` can be edited and sent back with `PUT`. A caller may read the same tariffs as in the
        list of tariffs.
        """
        return await at_owner(handler, http, name, partial(_get, node, http, form), is_public=True)

    @api.get(
        "/{name}/versions",
        "listVersions",
        "List the versions of a tariff",
        OPERATORS,
        TariffList,
        "unknown-tariff",
        cost="many",
    )
    async def list_versions(
        http: HttpRequest,
        name: _TariffPath,
        up_to: Annotated[
            int, Query(ge=1, le=_VERSION_MAX, description="number of the newest version to list")
        ] = _VERSION_MAX,
        limit: Annotated[int, Query(ge=1, le=limits.page_size_max)] = limits.page_size,
        form: _Form = "2.3.0",
    ) -> HttpResponse:
        """Returns the versions newest first, even if the tariff is deleted.

        A deletion has a version number, but isn't listed.
        """
        return await at_owner(handler, http, name, partial(_versions, node, http, form, up_to, limit))

    @api.put(
        "/{name}",
        "putTariff",
        "Create a tariff, or its next version",
        OPERATORS,
        TariffAnswer,
        "body-too-large",
        "record-changed",
    )
    async def put_tariff(
        http: HttpRequest, name: _TariffPath, body: TariffBody, if_version: IfVersion = None
    ) -> HttpResponse:
        """Saves a version, which applies at once to new reservations and sessions.

        An unchanged tariff creates no version. If `groups` or `currency` is omitted, the last version's value stays.
        Each entry of `errors` names a member that is wrong.
        """
        _check_forwardable(body)
        return await at_owner(handler, http, name, partial(_put, node, tariffs, http, body, if_version), body)

    @api.delete(
        "/{name}",
        "deleteTariff",
        "Delete a tariff that nothing uses",
        OPERATORS,
        TariffAnswer,
        "unknown-tariff",
        "tariff-in-use",
        "record-changed",
    )
    async def delete_tariff(http: HttpRequest, name: _TariffPath, if_version: IfVersion = None) -> HttpResponse:
        """Deletes the tariff, and returns the last version.

        The versions stay, for bookings and bills. A tariff defined in the points file is created again at the next
        start.
        """
        return await at_owner(handler, http, name, partial(_delete, node, tariffs, http, if_version))

    return api.router


async def _get(node: Core, http: HttpRequest, form: str, own: str) -> Response:
    tariff_name, _, number = own.partition(".v")
    view = _View(node, http, form)
    catalog = node.actor.tariffs
    if not view.shows(tariff_name):
        return view.unknown(own)
    version = catalog.versions.get(f"{node.id}.{own}") if number else catalog.current(own)
    if version is None and number:
        found = await node.store.read(queries.list_tariff_versions, tariff_name, int(number), 1)
        version = next((version for version in found if version.version == int(number)), None)
    return view.unknown(own) if version is None or version.definition is None else ok(await view.json(version))


async def _versions(node: Core, http: HttpRequest, form: str, up_to: int, limit: int, own: str) -> Response:
    view = _View(node, http, form)
    if not view.shows(own):
        return view.unknown(own)
    await node.actor.flushed()
    found = await node.store.read(queries.list_tariff_versions, own, up_to, limit)
    return await view.list(version for version in found if version.definition is not None)


async def _put(
    node: Core, tariffs: TariffCatalog, http: HttpRequest, body: dict[str, Any], seen_version: int | None, own: str
) -> Response:
    known = node.actor.tariffs.current(own)
    now_ms = node.clock.now_ms()
    entry, warnings = await in_thread(_read, own, body, None if known is None else known.tariff.currency, now_ms)
    present = node.actor.tariffs.current(own)
    check_version(seen_version, None if present is None else present.version)
    assert entry.tariff is not None
    if not entry.tariff.is_valid_at(now_ms):
        is_early = (entry.tariff.valid_from_s or 0) * 1000 > now_ms
        message = "a version is in force from the moment it is saved; save it when it is valid, or without this"
        raise invalid_body([Finding(("start_date_time" if is_early else "end_date_time",), message)])
    groups = entry.groups if "groups" in body else tariffs.groups_of(own)
    if findings := [*entry.new_slips(present), *tariffs.conflicts(own, entry.tariff, groups)]:
        raise invalid_body(findings)
    others = {version.name: version.tariff for version in node.actor.tariffs.all_current()}
    warnings += untaxed_groups(entry.tariff, groups, others)
    currencies = currencies_of(node.actor.points())
    if currencies and entry.tariff.currency not in currencies:
        warnings.append(f"currency: no point of {node.id} is in {entry.tariff.currency}, so none can have this tariff")
    tariffs.put([replace(entry, groups=groups)], operator(http))
    version = node.actor.tariffs.last[own]
    await tariffs.settled()
    return ok(await _View(node, http).json(version) | {"warnings": warnings})


async def _delete(
    node: Core, tariffs: TariffCatalog, http: HttpRequest, seen_version: int | None, own: str
) -> Response:
    version = node.actor.tariffs.current(own)
    view = _View(node, http)
    if version is None:
        return view.unknown(own)
    check_version(seen_version, version.version)
    if uses := tariffs.uses(own):
        return problem(PROBLEM_TYPES["tariff-in-use"], f"{own} is used by {named(uses)}")
    tariffs.put([TariffEntry(own, None)], operator(http))
    return ok(await view.json(version))


class _View:
    """One caller's view of a node's tariffs. A tariff that the caller may not read is reported as unknown."""

    def __init__(self, node: Core, http: HttpRequest, form: str = "2.3.0") -> None:
        identity = identity_of(http)
        catalog = node.actor.tariffs
        self._node = node
        self._form = form
        role = Role.OPERATOR if identity is None else identity.principal.role
        if identity is not None and not identity.principal.is_for(node.id):
            role = Role.READER
        self._is_operator = role is Role.OPERATOR
        self._points = Counter(point.spec.tariff_id for point in node.actor.points())
        in_force = [catalog.versions[point] for point in self._points if point is not None]
        self._names = set(catalog.last) if self._is_operator else {version.name for version in in_force}
        if identity is not None and role is Role.DRIVER:
            of_groups = (group for version in in_force for group in version.groups)
            driver_id = identity.principal.sub
            self._names.update(name_in(id_) for group, id_ in of_groups if driver_id in catalog.groups.get(group, ()))

    def shows(self, name: str) -> bool:
        return name in self._names

    async def json(self, version: TariffVersion) -> dict[str, Any]:
        public = await in_thread(_public, version, self._form)
        if not self._is_operator:
            return public
        return public | {
            "groups": {group: name_in(tariff_id) for group, tariff_id in version.groups},
            "short_form": None if version.short_form is None else json.loads(version.short_form),
            "created_by": version.created_by,
            "points": self._points[version.id],
        }

    async def list(self, versions: Iterable[TariffVersion]) -> Response:
        items = [orjson.Fragment(orjson.dumps(await self.json(version))) for version in versions]
        return ok({"items": items})

    def unknown(self, name: str) -> Response:
        near = "" if "." in name else suggestion(name, sorted(self._names - {name}))
        return problem(PROBLEM_TYPES["unknown-tariff"], f"{self._node.id} has no tariff {name}{near}")


@lru_cache(maxsize=256)
def _public(version: TariffVersion, form: str) -> dict[str, Any]:
    """Return the public members of a tariff version.

    The result is cached, because it takes 50 ms for 500 elements, and any driver may ask.
    """
    updated = f"{datetime.fromtimestamp(version.created_ms // 1000, UTC):%Y-%m-%dT%H:%M:%SZ}"
    written = write_tariff(version.tariff, form, **party_members(NO_PARTY), id=version.id, last_updated=updated)
    public = {"id": version.id, "name": version.name, "version": version.version, "created_ms": version.created_ms}
    return public | described(version.tariff) | {"tariff": written}


async def at_owner(
    handler: RequestHandler,
    http: HttpRequest,
    name: str,
    respond: Callable[[str], Awaitable[Response]],
    body: dict[str, Any] | None = None,
    *,
    is_public: bool = False,
) -> HttpResponse:
    """Respond at the node that ``name`` begins with, once everything that the response says is on disk.

    ``respond`` gets the name without the node's id.
    """
    node = handler.node
    owner, own = name.split(".", 1) if "." in name else (node.id, name)

    async def flushed() -> Response:
        with node.actor.count_request():
            done = await respond(own)
            await node.actor.flushed()
        return done

    return await handler.respond_at(http, owner, flushed, body, is_public=is_public)


def _read(name: str, body: dict[str, Any], currency: str | None, now_ms: int) -> tuple[TariffEntry, list[str]]:
    entry, findings = read_entry(name, body, currency, now_ms)
    if entry is None:
        raise invalid_body(findings)
    return entry, [f"{'.'.join(map(str, finding.path)) or 'tariff'}: {finding.message}" for finding in findings]


def _check_forwardable(body: dict[str, Any]) -> None:
    """Refuse a body that JSON between nodes can't carry: huge numbers, halves of surrogate pairs, deep nesting."""
    try:
        orjson.dumps(body)
    except TypeError as error:
        raise invalid_body([Finding((), f"expected a tariff; {error}")]) from None


def operator(http: HttpRequest) -> str | None:
    """Return the caller's name."""
    identity = identity_of(http)
    return None if identity is None else identity.principal.sub


def company_router(handler: RequestHandler, tariffs: TariffCatalog) -> APIRouter:
    """Return the routes of ``/v1/company``."""
    api = Operations("points", "/v1/company")
    node = handler.node

    def present() -> dict[str, str | None]:
        catalog = node.actor.tariffs
        details = {"address": catalog.company_address, "tax_number": catalog.tax_number, "party": tariffs.party}
        return {"node": node.id, "name": catalog.company} | details

    async def show(_: str) -> Response:
        return ok(present() | {"version": version_of(present())})

    @api.get("", "getCompany", "Get a node's company", OPERATORS, CompanyAnswer)
    async def get_company(http: HttpRequest, asked: AskedNode = None) -> HttpResponse:
        """Returns the company's details.

        Drivers see the name as `company` in points. Bills also show the address and tax number.
        """
        return await at_owner(handler, http, f"{asked or node.id}.", show)

    @api.put("", "putCompany", "Change a node's company", OPERATORS, CompanyAnswer, "record-changed")
    async def put_company(
        http: HttpRequest, body: CompanyBody, asked: AskedNode = None, if_version: IfVersion = None
    ) -> HttpResponse:
        """Changes the company's details. Issued bills keep the old details.

        The new name holds until `company` in the points file changes.
        """
        given = body.model_dump(exclude_none=True)

        async def respond(own: str) -> Response:
            check_version(if_version, version_of(present()))
            changes = {member: text.strip() or None for member, text in given.items()}
            if changes.get("party", tariffs.party) != tariffs.party and node.outside_parties.current.has_parties():
                raise invalid("body", "party", f"outside parties know this node as {tariffs.party}", body.party)
            if "name" in changes:
                tariffs.name_company(changes.pop("name"))
            tariffs.describe_company(**changes)
            await tariffs.settled()
            return await show(own)

        return await at_owner(handler, http, f"{asked or node.id}.", respond, given)

    return api.router
