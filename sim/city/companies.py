"""The companies of a run: each driver's home, and the points that its drivers may use."""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from nodes.domain.frozen import replaced
from nodes.domain.ids import owner_of
from nodes.requests.principal import Caller, Principal, Role
from sim.engine.randomness import Randomness
from sim.scenario.partners import Company

if TYPE_CHECKING:  # checking a scenario needs no requests
    from nodes.requests.request import Request


class Companies:
    """Assigns each driver a home company on first appearance, drawn from a random stream for that driver alone."""

    def __init__(self, companies: Sequence[Company], randomness: Randomness) -> None:
        self.of_node = {node_id: company for company in companies for node_id in company.nodes}
        self.homes: dict[str, Company] = {}
        """The home company of each driver, by driver id."""
        self.keys: dict[str, str] = {}
        """The driver of each idempotency key."""
        self._companies = companies
        self._randomness = randomness

    def may_use(self, home: Company, point_id: str) -> bool:
        """Whether the drivers of a company may use a point, or the points of a node."""
        owner = self.of_node[owner_of(point_id)]
        return owner is home or (home.offers_to(owner) and owner.offers_to(home))

    def home_of(self, driver_id: str, point_id: str | None) -> Company:
        """Return a driver's company. A driver who has come for a certain point or node gets a company with access
        there.
        """
        if driver_id not in self.homes:
            fitting = [company for company in self._companies if point_id is None or self.may_use(company, point_id)]
            rng = self._randomness.stream("home", driver_id)
            self.homes[driver_id] = rng.choices(fitting, [company.share for company in fitting])[0]
        return self.homes[driver_id]

    def through_home(self, node_id: str, request: Request) -> tuple[str, Request]:
        """Route a request through the driver's company: return a company node, and the request with the driver's token.

        Readers go on using any node. Operators ask the node that owns the point, because responses to operators name
        drivers.
        """
        if not (driver_id := getattr(request.action, "driver_id", None)):
            return node_id if request.key is None else owner_of(request.point_id), request
        nodes = self.home_of(driver_id, request.point_id).nodes
        if request.key is not None:
            self.keys[request.key] = driver_id
        if node_id not in nodes:
            node_id = nodes[list(self.of_node).index(node_id) % len(nodes)]
        caller = Caller(Principal(Role.DRIVER, driver_id, nodes=frozenset(nodes)), f"token-for-{nodes[0]}")
        return node_id, replaced(request, caller=caller)
