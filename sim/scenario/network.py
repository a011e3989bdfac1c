"""The section ``network`` of a scenario: the nodes and their charging points."""

import re
from collections import Counter
from collections.abc import Iterator
from math import fsum
from typing import Annotated, Any

from pydantic import AfterValidator, BeforeValidator, Field, model_validator

from nodes.domain.amounts import CURRENCY_PATTERN
from nodes.domain.fields import Member
from nodes.domain.point import Terms
from nodes.responses.record_models import ModelOf
from nodes.util.documents.problems import found
from sim.scenario.ocpi import Party
from sim.scenario.own_code import is_own_code
from sim.scenario.partners import Company, check_companies, with_nodes_dealt_out
from sim.scenario.quantities import NOT_NODES, NodeId, ScenarioModel
from sim.scenario.site_power.power import NetworkPower, Power
from sim.scenario.site_power.sites import NO_TARIFF, ChargerKind, Site, SiteChargers, TariffRef, area_around
from sim.scenario.stations.section import Stations

_STRATEGIES = ("mailbox", "row_lock", "optimistic", "none")


def _as_strategy(text: str) -> str:
    """Return the name of a built-in strategy, or the address of a user's strategy."""
    if text not in _STRATEGIES and not is_own_code(text):
        raise ValueError(
            f"expected {', '.join(_STRATEGIES)}, or a strategy of yours as file.py:function, found {found(text)}"
        )
    return text


def _as_code(value: object) -> object:
    """Return a currency's code in capitals."""
    if isinstance(value, str) and not re.fullmatch(CURRENCY_PATTERN, value.upper()):
        raise ValueError(f"expected the three letters of ISO 4217, such as EUR, USD or BRL, found {found(value)}")
    return value.upper() if isinstance(value, str) else value


class PointKind(ChargerKind):
    """A type of charging point."""

    share: Annotated[float, Field(gt=0, allow_inf_nan=False)] = 1
    """Weight of this type among the generated points."""


def _terms_field(member: Member) -> tuple[Any, Any]:
    """Return type and default of a field of ``TermsModel``: optional, as the node has defaults."""
    return member.type | None, None


class TermsModel(ModelOf[ScenarioModel, Terms, _terms_field]):
    """Reservation terms of all generated points, in seconds.

    Default: the node's terms, with ``min_window_s``, ``max_window_s`` and ``horizon_s`` widened to admit the drivers'
    requests.
    """

    @model_validator(mode="after")
    def _are_terms(self) -> TermsModel:
        self.terms()
        return self

    def terms(self) -> Terms:
        """Return the terms. Raises ``ValueError`` naming the field that is out of range."""
        return Terms(**self.model_dump(exclude_none=True))


class Area(ScenarioModel):
    """Area of points and vehicles: a disc on the map.

    Default if ``sites`` have coordinates: a disc around the sites.
    """

    lat: Annotated[float, Field(ge=-85, le=85)] = -8.063
    """Latitude of the centre, in degrees."""
    lon: Annotated[float, Field(ge=-180, le=180)] = -34.871
    """Longitude of the centre, in degrees."""
    radius_m: Annotated[float, Field(gt=0, le=200_000)] = 5_000
    """Radius in metres. Points and vehicles are spread over the whole area."""


POINTS_MAX = 20_000
"""Maximum number of points per node."""


class Network(ScenarioModel):
    """The nodes and their charging points: at sites, scattered over an area, or from points files."""

    nodes: Annotated[int, Field(ge=1, le=500)] | Annotated[list[NodeId], Field(min_length=1, max_length=500)] = 3
    """Number of nodes (``server1``, ``server2``, …), or a list of node ids.

    Default with ``sites``: the nodes that the sites name; with ``power``: 1.
    """
    companies: Annotated[list[Company], Field(max_length=50)] = []
    """Companies that compete and are partners, in virtual runs (docs/guides/simulate_companies.md). Default: all nodes serve
    all drivers."""
    parties: Annotated[list[Party], Field(max_length=20)] = []
    """Outside companies whose drivers charge at ``stations`` over OCPI, in virtual runs (docs/guides/simulate_companies.md)."""
    sites: Annotated[list[Site], Field(max_length=10_000)] = []
    """Sites: places with their own chargers and their own demand."""
    points_per_node: Annotated[int, Field(ge=1, le=POINTS_MAX)] | None = 20
    """Points generated for each node, scattered over ``area``. Ignored if points come from files or from replayed
    sessions. Default with ``sites`` or ``points``: none."""
    points: Annotated[int, Field(ge=1, le=500 * POINTS_MAX)] | None = None
    """Points generated for the whole network, instead of ``points_per_node``. Their places don't depend on the number of
    nodes."""
    kinds: Annotated[list[PointKind], Field(min_length=1)] = [PointKind()]
    """Types of charging point, assigned by share."""
    terms: TermsModel = TermsModel()
    currency: Annotated[str, Field(pattern="^[A-Za-z]{3}$"), BeforeValidator(_as_code)] | None = None
    """Currency of the prices of all generated points, ISO 4217, such as ``EUR``. Default: ``BRL``."""
    tariff: TariffRef | None = None
    """Default tariff for all points without a tariff, including points of points files and stations.

    The value is a name from ``tariffs``, a file, or an inline tariff. With ``none`` the points keep their
    ``price_per_kwh_minor``.
    """
    area: Area = Area()
    strategy: Annotated[str, Field(max_length=4_096, examples=list(_STRATEGIES)), AfterValidator(_as_strategy)] = (
        "mailbox"
    )
    """How nodes serialize concurrent requests for the same point (docs/explanation/concurrency.md).

    One of ``mailbox``, ``row_lock``, ``optimistic`` and ``none``, or a coroutine of your own, as ``file.py:function`` or
    ``module:function``. All strategies but ``mailbox`` exist for comparison. ``none`` has no concurrency control.
    ``none`` and your own strategies work in virtual runs only.
    """
    keep_history_s: Annotated[int, Field(ge=1, le=10**9)] | None = None
    """Age at which nodes move their history to an archive in the run's folder (docs/guides/archive_history.md). Default: never."""
    container_cpus: Annotated[float, Field(ge=0.05, le=1_000)] | None = None
    """Number of cores that each node's container and the broker's may use with ``--mode compose``, such as 0.5.

    Default: no limit.
    """
    points_files: dict[NodeId, str] = {}
    """Points files by node, instead of generated points. Paths are relative to the scenario file."""
    stations: Stations = Stations()
    power: NetworkPower | None = None
    """The grid connection shared by all points outside sites, and its energy prices
    (docs/guides/size_a_grid_connection.md).

    Default: no limit.
    """

    @property
    def node_ids(self) -> list[str]:
        """Ids of all nodes, in order."""
        if isinstance(self.nodes, int):
            return [f"server{number}" for number in range(1, self.nodes + 1)]
        return list(self.nodes)

    @property
    def nodes_without_file(self) -> list[str]:
        """Ids of the nodes whose points are generated."""
        return [node_id for node_id in self.node_ids if node_id not in self.points_files]

    @property
    def scattered_count(self) -> int:
        """Number of the points that ``points`` or ``points_per_node`` asks for."""
        return self.points or len(self.node_ids) * (self.points_per_node or 0)

    def charger_kinds(self) -> Iterator[tuple[tuple[str | int, ...], ChargerKind]]:
        """Yield every kind of charger that the scenario describes, with its path in this section."""
        for number, kind in enumerate(self.kinds):
            yield ("kinds", number), kind
        for number, site in enumerate(self.sites):
            for place, chargers in enumerate(site.charger_kinds):
                listed = (place,) if isinstance(site.chargers, list) else ()
                yield ("sites", number, "chargers", *listed), chargers

    def tariff_at(self, path: tuple[str | int, ...], kind: ChargerKind) -> TariffRef | None:
        """Return the tariff that applies to an entry of ``charger_kinds``, or None if no tariff applies."""
        of_site = self.sites[int(path[1])].tariff if path[0] == "sites" else None
        tariff = next((tariff for tariff in (kind.tariff, of_site, self.tariff) if tariff is not None), None)
        return None if tariff == NO_TARIFF else tariff

    def power_sections(self) -> Iterator[tuple[tuple[str | int, ...], Power]]:
        """Yield every section ``power``, with its path in this section."""
        for number, site in enumerate(self.sites):
            if site.power is not None:
                yield ("sites", number, "power"), site.power
        if self.power is not None:
            yield ("power",), self.power

    @property
    def has_sites(self) -> bool:
        """Whether runs have figures of power: with ``sites``, or with ``power`` for all points."""
        return bool(self.sites) or self.power is not None

    @property
    def has_outages(self) -> bool:
        """Whether chargers fail, or are out of service by plan."""
        return any(
            kind.mtbf_h is not None or (isinstance(kind, SiteChargers) and kind.out_of_service is not None)
            for _, kind in self.charger_kinds()
        )

    @model_validator(mode="before")
    @classmethod
    def _only_sites_by_default(cls, data: object) -> object:
        """Fill in the defaults of a network with sites or a shared grid connection.

        Unless the scenario says otherwise, a network with sites has no other points and no nodes without points, and
        its area surrounds the sites. Points that share a grid connection default to a single node.
        """
        if not isinstance(data, dict):
            return data
        sites = sites if isinstance(sites := data.get("sites"), list) else []
        if not sites and data.get("power") is None:
            return data
        named = [site.get("node") if isinstance(site, dict) else getattr(site, "node", None) for site in sites]
        files = data.get("points_files")
        ids = [*named, *(files if isinstance(files, dict) else ())]
        nodes = list(dict.fromkeys(identifier for identifier in ids if isinstance(identifier, str))) or ["server1"]
        return {"nodes": nodes} | ({"points_per_node": None} if sites else {}) | area_around(sites) | data

    @model_validator(mode="before")
    @classmethod
    def _no_points_per_node_beside_points(cls, data: object) -> object:
        if isinstance(data, dict) and data.get("points") is not None:
            return {"points_per_node": None} | data
        return data

    @model_validator(mode="after")
    def _can_deal_out_points(self) -> Network:
        if self.points is None:
            return self
        if self.points_per_node is not None:
            raise ValueError("points: can't be combined with points_per_node; remove one of the two keys")
        nodes = len(self.nodes_without_file)
        if nodes and not nodes <= self.points <= nodes * POINTS_MAX:
            raise ValueError(
                f"points: expected {nodes} to {nodes * POINTS_MAX}, because a node has 1 to {POINTS_MAX} points; "
                f"found {self.points}"
            )
        return self

    @model_validator(mode="after")
    def _has_valid_sites(self) -> Network:
        if not self.sites and not self.scattered_count:
            raise ValueError("points_per_node: expected a whole number, found nothing (null)")
        names: set[str] = set()
        counts: Counter[str] = Counter()
        for number, site in enumerate(self.sites):
            node = site.node or self.node_ids[0]
            if node not in self.node_ids:
                raise ValueError(f"sites[{number}].node: there is no node {node}; there are {', '.join(self.node_ids)}")
            if site.name in names:
                raise ValueError(f"sites[{number}].name: there is another site {site.name!r}")
            if site.points is not None and node not in self.points_files:
                raise ValueError(f"sites[{number}].points: expected network.points_files.{node}, which has the points")
            if site.economics is not None and self.currency is None:
                raise ValueError(f"sites[{number}].economics: expected network.currency too, that of its amounts")
            names.add(site.name)
            counts[node] += sum(kind.count for kind in site.charger_kinds)
            if counts[node] > POINTS_MAX:
                raise ValueError(
                    f"sites[{number}].chargers: {node} would have {counts[node]}; expected at most {POINTS_MAX}"
                )
        return self

    @model_validator(mode="after")
    def _points_have_one_connection(self) -> Network:
        first: dict[tuple[str, str], Site] = {}
        for number, site in enumerate(self.sites):
            for place, point in enumerate(site.points or ()):
                other = first.setdefault((site.node or self.node_ids[0], point), site)
                if other is not site and (site.power or other.power):
                    raise ValueError(
                        f"sites[{number}].points[{place}]: {point} is in the site {other.name!r} already; a point has one "
                        "grid connection, so use power.circuits for a part of a site"
                    )
        return self

    @model_validator(mode="after")
    def _is_consistent(self) -> Network:
        ids = self.node_ids
        if len(set(ids)) != len(ids):
            raise ValueError("nodes: expected different ids")
        for reserved in NOT_NODES:
            if reserved in ids:
                raise ValueError(f"nodes: {reserved} cannot be a node's id: it names another host in faults")
        for node in self.points_files:
            if node not in ids:
                raise ValueError(f"points_files.{node}: there is no such node; there are {', '.join(ids)}")
        # The model is frozen, and the key must not count as given.
        object.__setattr__(self, "companies", with_nodes_dealt_out(self.companies, ids))
        check_companies(self.companies, ids)
        return self

    @model_validator(mode="after")
    def _has_valid_parties(self) -> Network:
        names = self.node_ids
        for number, party in enumerate(self.parties):
            if party.name in names:
                raise ValueError(f"parties[{number}].name: a node or another party is called {party.name}")
            names.append(party.name)
        if fsum(party.share for party in self.parties) > 1:
            raise ValueError("parties: expected shares that add up to at most 1")
        if self.parties and self.companies:
            raise ValueError("parties: can't be simulated together with companies; remove one of the two keys")
        return self
