"""A node with keys, at which stations need credentials."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

from nodes.domain.alerts import AlertKind
from tests.nodes.auth.ring import Ring
from tests.nodes.features.stations.stations import Site
from tests.nodes.running import running_node

CP1 = "/v1/stations/CP1"


@asynccontextmanager
async def site_with_keys(folder: Path) -> AsyncIterator[Site]:
    ring = Ring(folder / "keys.json")
    async with running_node(folder, auth_keys=ring.path) as client:
        client.session.headers.update(ring.bearer("operator", "olga"))
        yield Site(client)


def unprotected(place: Site) -> list[str]:
    """Return the stations for which the node finds the problem of missing credentials."""
    present = place.node.alerts.conditions.present({}, place.node.clock.now_ms())
    return [condition.subject for condition in present if condition.kind is AlertKind.STATION_UNPROTECTED]
