"""The last requests of a run on real nodes, whose responses the audit compares with the history and the databases."""

import asyncio
from collections.abc import Mapping, Sequence
from itertools import batched

from nodes.config import Limits
from nodes.domain.ids import owner_of
from nodes.requests.actions import ReadPoint
from nodes.requests.request import Request
from sim.city.city import CityPoint
from sim.fleet.client.request_client import NO_VEHICLE, Identity, RequestClient
from sim.runs.run_folder import RunRecord
from sim.worlds.local_convergence import compare_views, polling_session, wait_for_convergence

_CONCURRENT_READS = 50
_VIEWS_MAX = 1_000
_CONVERGENCE_S = 90.0
"""Wall-clock seconds that views and trips have to converge after all faults have ended and all vehicles have left: a
minute to reconnect, and two rounds of anti-entropy."""
_PING_S = 12.5
"""Longest interval between two pings. In a large network, only a ping may show that a feed's last message was lost."""


async def read_final_views(
    client: RequestClient, record: RunRecord, urls: Mapping[str, str], headers: Mapping[str, str], *, are_own: bool
) -> None:
    """Wait until views and trips have converged, and read the nodes' views of the run's points, for P7.

    ``are_own`` says that the run has started the nodes, so that they must know each other. Of many views, the
    outdated ones are read first.
    """
    is_small = len(urls) <= Limits().small_network_nodes
    within_s = _CONVERGENCE_S if is_small else _CONVERGENCE_S + _PING_S * len(urls)
    hold_all = are_own and is_small
    record.local_convergence(await wait_for_convergence(urls, within_s, headers, hold_all=hold_all))
    async with polling_session(headers) as session:
        is_current, _ = await compare_views(session, urls, hold_all=hold_all)
    of_run = [view for view in is_current if view[1] in client.city.by_id]
    outdated = [view for view in of_run if not is_current[view]]
    sample = of_run[:: len(of_run) // _VIEWS_MAX + 1]
    views = list(dict.fromkeys([*outdated, *sample]))[:_VIEWS_MAX]
    for batch in batched(enumerate(views), _CONCURRENT_READS):
        await asyncio.gather(
            *(
                client.read_view(Identity(NO_VEHICLE, "reader", -1 - number), node_id, point_id, last=True)
                for number, (node_id, point_id) in batch
            )
        )


async def read_final_points(client: RequestClient, points: Sequence[CityPoint]) -> None:
    """Read every point from its owner."""
    for batch in batched(enumerate(points), _CONCURRENT_READS):
        reads = []
        for number, point in batch:
            reader = Identity(NO_VEHICLE, "reader", -1 - _VIEWS_MAX - number)
            read = Request(point.id, ReadPoint())
            reads.append(client.send(reader, "read", owner_of(point.id), read, {"what": "point"}, is_scheduled=False))
        await asyncio.gather(*reads)
