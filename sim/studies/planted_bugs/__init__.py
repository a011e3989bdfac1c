"""Planted bugs: faults put into the nodes' code on purpose, to test that the exploration and the audit detect them.

``recarga explore SCENARIO --planted NAME`` runs with the named bug, ``--planted all`` with each bug in turn. A bug is a
function that is called in place of a function of ``nodes`` (see ``planting``).
"""

from sim.studies.planted_bugs import (
    billing,
    cells,
    cluster,
    durability,
    fairness,
    history,
    moves,
    ocpi,
    partners,
    points,
    privacy,
    settling,
    site_power,
    standby,
    stations,
    strategies,
    trips,
    waiting,
    wallboxes,
)
from sim.studies.planted_bugs.planting import SLO, Change, PlantedBug, PlantingError, UnknownBug, plant

CATALOGUE: tuple[PlantedBug, ...] = tuple(
    value
    for module in (
        points,
        durability,
        cluster,
        cells,
        trips,
        stations,
        privacy,
        site_power,
        wallboxes,
        billing,
        moves,
        settling,
        history,
        standby,
        partners,
        waiting,
        ocpi,
        fairness,
        strategies,
    )
    for value in vars(module).values()
    if isinstance(value, PlantedBug)
)
"""All planted bugs, by module and in order of definition."""


def find(name: str) -> PlantedBug:
    """Return the bug with the given name. Raises ``UnknownBug``, which lists the existing names."""
    for bug in CATALOGUE:
        if bug.name == name:
            return bug
    raise UnknownBug(f"there is no planted bug {name!r}; there are {', '.join(bug.name for bug in CATALOGUE)}")


__all__ = ["CATALOGUE", "SLO", "Change", "PlantedBug", "PlantingError", "UnknownBug", "find", "plant"]
