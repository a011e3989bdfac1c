"""Planted bugs in the cells of a large network."""

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from sim.studies.planted_bugs.planting import planted_bug

if TYPE_CHECKING:
    from nodes.domain.cells import Area
    from nodes.features.cells.placement import Placement
    from nodes.features.cells.results import Results
    from nodes.features.cells.search import NetworkSearch

_LARGE: dict[str, Any] = {"limits": {"small_network_nodes": 2}}


@planted_bug("nodes.features.cells.placement:Placement.area_of", "P7", budget_seeds=10, settings={"virtual": _LARGE})
def cell_without_holder(_original: Callable[..., Area], placement: Placement, node_id: str) -> Area:
    """No node loads the smallest cell of the placement. Reported as ``area-missing``."""
    from nodes.domain.cells import Area

    smallest = max(placement.holders)
    return Area.of(cell for cell, holders in placement.holders.items() if node_id in holders and cell != smallest)


@planted_bug(
    "nodes.features.cells.results:Results._key_of",
    "P7",
    budget_seeds=100,
    scenario=("gossip_loss",),
    settings={"virtual": _LARGE | {"relocations_per_hour": 120, "view_reads_per_hour": 1_200}},
)
def moved_point_twice(_original: Callable[..., object], _results: Results, item: dict[str, Any]) -> object:
    """A search identifies points by id and place.

    A point that has moved to another cell therefore shows at both places until the former holder learns of the move.
    Reported as ``point-twice``.
    """
    return item["id"], item["location"]["lat"]


@planted_bug(
    "nodes.features.cells.search:NetworkSearch._is_foreign",
    "P7",
    budget_seeds=10,
    needs_companies=True,
    lies=("searches",),
)
def rival_holder_trusted(_original: Callable[..., bool], _search: NetworkSearch, node_id: str) -> bool:
    """A search relies on a competitor that holds a cell, and doesn't ask the own company's nodes.

    Reported as ``point-omitted``.
    """
    del node_id
    return False
