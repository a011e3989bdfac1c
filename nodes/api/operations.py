"""Declares the API's operations: each with a route, a name, the allowed roles, and documentation.

::

    api = Operations("bills", "/v1")

    @api.get("/bills/{id}", "getBill", "Get a bill", DRIVERS, ReceiptAnswer, "unknown-bill")
    async def get_bill(http: HttpRequest, bill_id: BillPath) -> Response: ...

A driver's access is limited to the driver's own bookings and bills where these are read
(``nodes.api.middleware.caller``).
"""

from collections.abc import Callable
from functools import cache, cached_property, partial
from typing import Any

from fastapi import APIRouter
from fastapi.dependencies.utils import get_flat_params
from fastapi.params import Header, Path
from fastapi.routing import APIRoute
from starlette.routing import compile_path
from starlette.types import Receive, Scope, Send

from nodes.actors.admission import Source
from nodes.api.costs import Cost
from nodes.api.documentation import AGE_HEADER, IF_MATCH_HEADER, Responses, problems, success
from nodes.api.request_handler import respond
from nodes.api.server.route_table import RouteFacts
from nodes.requests.conditions import NEVER
from nodes.requests.principal import SIGNED_IN, Role
from nodes.responses.problems import PRECONDITION_INVALID, problem

Roles = frozenset[Role]

NODES = frozenset({Role.NODE})
OPERATORS = frozenset({Role.OPERATOR})
DRIVERS = OPERATORS | {Role.DRIVER}
"""Roles of operations that drivers use for themselves, and operators for any driver."""
AT_CHARGER = DRIVERS | {Role.CHARGER}
"""Roles involved in a charging session: drivers, operators and chargers."""
ANY_TOKEN = frozenset(SIGNED_IN)
EVERYBODY = ANY_TOKEN | {Role.GUEST}

_WITH_BODY = ("POST", "PUT", "PATCH")
_compile_path = cache(compile_path)
"""Cached path compiler: several methods share a path, and all nodes of a simulation share all paths."""


class CostlyRoute(APIRoute):
    """A route that is no ``Operation``, and whose responses are large."""

    cost: Cost = "many"


class Operation(APIRoute):
    """A route and the roles allowed to use the route. FastAPI analyses the endpoint on first use.

    Analysing all endpoints takes half a second, which would delay every start and takeover.
    """

    def __init__(
        self, method: str, path: str, endpoint: Callable[..., Any], roles: Roles, legacy_roles: Roles, **options: Any
    ) -> None:
        """Declare the route.

        ``legacy_roles`` are also allowed while the legacy API is open. ``options`` are passed to ``APIRoute``,
        except ``cost`` and ``facts``.
        """
        self.roles = roles
        self.cost: Cost | None = options.pop("cost", None)
        self.facts: RouteFacts = options.pop("facts", RouteFacts(options["operation_id"]))
        self.legacy_roles = legacy_roles
        self.methods = {method}
        self.path = path
        self.endpoint = endpoint
        self.operation_id = options["operation_id"]
        self.path_regex, self.path_format, self.param_convertors = _compile_path(path)
        self._options = options
        self._can_settle = AGE_HEADER in options["openapi_extra"].get("parameters", ())

    @cached_property
    def _analysed(self) -> APIRoute:
        return APIRoute(self.path, self.endpoint, methods=self.methods, **self._options)

    @cached_property
    def query_names(self) -> list[str]:
        """The names of the operation's query parameters."""
        fields = get_flat_params(self.dependant)  # the members of a query's model are plain fields, not ``Query``
        return [field.alias for field in fields if not isinstance(field.field_info, Path | Header)]

    def refuses_mark(self, scope: Scope) -> bool:
        """Whether a request is marked as given up, although this operation keeps no responses under keys."""
        return not self._can_settle and any(
            name == b"if-match" and NEVER.encode() in value for name, value in scope["headers"]
        )

    async def handle(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Serve a request. A request that is given up must not be executed."""
        if self.refuses_mark(scope):
            detail = "this operation has no idempotency keys, so the outcome of an earlier request can't be told"
            await respond(problem(PRECONDITION_INVALID, detail))(scope, receive, send)
        else:
            await super().handle(scope, receive, send)

    def analyse(self) -> None:
        """Analyse the endpoint and its query's model now, instead of at the first request."""
        get_flat_params(self.dependant)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._analysed, name)


class Operations:
    """Collects operations in ``router``.

    ``get``, ``post``, ``put``, ``patch`` and ``delete`` each declare an operation.
    """

    def __init__(self, tag: str, prefix: str = "", *, is_about_points: bool = False) -> None:
        self.router = APIRouter()
        self._tag = tag
        self._is_about_points = is_about_points
        self._prefix = prefix
        self.get = partial(self._declare, "GET")
        self.post = partial(self._declare, "POST")
        self.put = partial(self._declare, "PUT")
        self.patch = partial(self._declare, "PATCH")
        self.delete = partial(self._declare, "DELETE")

    def _declare[Endpoint: Callable[..., Any]](
        self,
        method: str,
        path: str,
        name: str,
        summary: str,
        roles: Roles,
        returns: Any,
        *slugs: str,
        docs: dict[str, Any] | None = None,
        is_forwarded: bool = True,
        has_problems: bool = True,
        legacy_roles: Roles = frozenset(),
        source: Source = Source.CLIENT,
        **options: Any,
    ) -> Callable[[Endpoint], Endpoint]:
        """Return the decorator that registers an endpoint as an operation.

        ``name`` is the ``operationId`` and the label in metrics. ``returns`` is the model of the response, or
        ``Responses``. ``slugs`` name the operation's problems, besides the problems common to all operations. ``docs``
        documents the headers, such as ``command_docs()``. A list declares its ``cost`` (``nodes.api.costs.Cost``).
        ``source`` chooses the lane in which a request waits under overload.
        """
        docs = docs or {}
        responses: Responses = returns if isinstance(returns, dict) else success(returns, point=False)
        # FastAPI documents this status in any case. With its default, an operation that creates has an untyped 200.
        options.setdefault("status_code", min(responses, default=None))
        if has_problems:
            is_command = IF_MATCH_HEADER in docs.get("parameters", ())
            of_body = ("body-too-large",) if method in _WITH_BODY else ()
            responses = responses | problems(*slugs, *of_body, command=is_command, forwarded=is_forwarded)
        is_open = Role.GUEST in roles
        access = {
            "security": [] if is_open else [{"bearer": []}, {"cookie": []}],
            "x-roles": [] if is_open else sorted(roles),
        }
        options |= {"operation_id": name, "summary": summary, "tags": [self._tag], "responses": responses}
        options["facts"] = RouteFacts(name, source, self._is_about_points)

        def add(endpoint: Endpoint) -> Endpoint:
            self.router.routes.append(
                Operation(
                    method, self._prefix + path, endpoint, roles, legacy_roles, openapi_extra=docs | access, **options
                )
            )
            return endpoint

        return add
