"""Typed client for tariffs, groups of drivers and quotes."""

from collections.abc import Iterable, Sequence
from contextlib import suppress
from urllib.parse import quote

from nodes.clients.api import ListResult, Network, look_up
from nodes.clients.errors import ClientError
from nodes.clients.objects import ApiObject, Identified, Json, Point, Reservation, Session


class _Described(ApiObject):
    """What every response about a tariff has."""

    summary: Json
    line: str = ""

    def model_post_init(self, _context: object, /) -> None:
        """An older node has no ``lines`` in the summary, and its English line stands in."""
        self.summary.setdefault("line", self.line)


class Tariff(Identified, _Described):
    """A version of a tariff. The members from ``groups`` on are for operators."""

    name: str
    version: int
    created_ms: int
    tariff: Json
    groups: dict[str, str] = {}
    created_by: str | None = None
    points: int | None = None
    warnings: list[str] = []


class Group(Identified):
    """A version of a group of drivers."""

    name: str
    drivers: list[str]
    points: list[str] = []
    """The points that only its drivers, and those of other groups that list them, may use."""


class Quote(_Described):
    """A driver's tariff at a point, and the cost of a charge."""

    currency: str
    charge_s: int
    energy_wh: int
    cost_minor: int
    staying_cost_minor: int


class Tariffs:
    """Requests about tariffs and groups, at any node. Their names begin with their node's: ``server1.standard``."""

    def __init__(self, network: Network) -> None:
        self._network = network

    async def all(self) -> ListResult:
        """Return the tariffs of all nodes, as far as the caller may read them."""
        return await self._network.list_everywhere(Tariff, "/v1/tariffs", lambda tariff: tariff.id)

    async def get(self, name: str, form: str | None = None) -> Tariff:
        """Return a tariff by its name or by the id of a version. Raises ``NotFound``."""
        return await self._network.get(Tariff, _path("tariffs", name), form=form)

    async def versions(self, name: str) -> Sequence[Tariff]:
        """Return a tariff's last versions, newest first."""
        return await self._network.items(Tariff, _path("tariffs", name, "versions"))

    async def put(self, name: str, definition: Json) -> Tariff:
        """Create a tariff or its next version. Raises ``InvalidRequest``, whose ``body["errors"]`` names what is wrong."""
        return await self._network.read(Tariff, "PUT", _path("tariffs", name), definition)

    async def delete(self, name: str) -> Tariff:
        """Delete a tariff, and return it as it was. Raises ``Refused`` while it is in use."""
        return await self._network.read(Tariff, "DELETE", _path("tariffs", name))

    async def quote(self, point_id: str, **query: str | int | None) -> Quote:
        """Return what a charge at a point would cost."""
        return await self._network.get(Quote, _path("points", point_id, "quote"), **query)

    async def groups(self) -> ListResult:
        """Return the groups of all nodes."""
        return await self._network.list_everywhere(Group, "/v1/groups", lambda group: group.id)

    async def group(
        self, method: str, name: str, *more: str, body: Json | None = None, if_version: int | None = None
    ) -> Group:
        """Send a request about a group, and return the group. ``if_version``: only if it still has that version."""
        return await self._network.read(Group, method, _path("groups", name, *more), body, {"if_version": if_version})


async def learn_tariffs(
    network: Network, known: dict[str, Json], items: Iterable[Point | Reservation | Session]
) -> bool:
    """Add the summaries of the items' tariffs to ``known``, as far as they can be read. Returns whether any was added.

    A version never changes, so each is read once. One that the caller may not read is entered as empty.
    """
    missing = sorted({item.tariff_id for item in items if item.tariff_id is not None} - known.keys())
    with suppress(ClientError):  # the price per kWh is shown instead
        found = await look_up(Tariffs(network).get, missing)
        known |= {tariff_id: {} for tariff_id in missing if not found.errors}
        known |= {item.id: item.summary for item in found.items}
        return bool(found.items)
    return False


def _path(*parts: str) -> str:
    return "/v1/" + "/".join(quote(part, safe="") for part in parts)
