"""Measures how long the nodes' views take to agree with the owners, once there are no faults and no requests.

Reads the nodes' memory, because requests would disturb the measurement. A view agrees as soon as the view has the
owner's version and is not marked as stale. The audit later compares the contents of the views.
"""

import asyncio
from collections.abc import Mapping
from itertools import islice
from typing import Any

from nodes.config import Limits
from nodes.domain.ids import owner_of
from nodes.domain.point import Point
from sim.errors import LaboratoryError
from sim.worlds.virtual.host import Host


class NotReadyError(LaboratoryError):
    """The nodes did not learn each other's points in time, or did not restart."""


_POLL_S = 0.1
_VIEWS_MAX = 2_000
"""Networks with more views are not measured: comparing them would take too long."""
_JITTER_MAX = 1.25
"""Largest jitter factor on ``anti_entropy_ms``."""


def two_rounds_ms(limits: Limits) -> int:
    """Return the maximum duration of two rounds of anti-entropy: two intervals, and the timeout of both requests."""
    return int(2 * (limits.anti_entropy_ms * _JITTER_MAX + limits.pull_timeout_ms))


async def measure_convergence(hosts: Mapping[str, Host], within_s: float) -> dict[str, Any]:
    """Measure for ``within_s``. Returns ``within_ms``, the bound; ``after_ms``, the time that each view took,
    ascending; and ``late``, the views beyond the bound.

    ``after_ms`` of a late view is None if it never agreed. Returns an empty dict for networks with too many views.
    """
    loop = asyncio.get_running_loop()
    begun_s = loop.time()
    views = (
        (host, point.id)
        for owner in hosts.values()
        if owner.node is not None
        for point in owner.node.actor.points()
        for host in hosts.values()
        if host is not owner and holds(host, point)
    )
    waiting = list(islice(views, _VIEWS_MAX + 1))
    if not waiting or len(waiting) > _VIEWS_MAX:
        await asyncio.sleep(within_s)
        return {}
    limits = next(host for host, _ in waiting).limits
    within_ms = two_rounds_ms(limits)
    if len(hosts) > limits.small_network_nodes:  # only a ping may show that the last message of a feed was lost
        within_ms += int((len(hosts) - 1) * limits.probe_interval_ms * _JITTER_MAX)
        within_s = max(within_s, within_ms / 1000)
    agreed_ms: list[int] = []
    late: list[dict[str, Any]] = []
    while waiting and loop.time() < begun_s + within_s:
        now_ms = round((loop.time() - begun_s) * 1000)
        outdated = []
        for host, point_id in waiting:
            if not _is_current(hosts, host, point_id):
                outdated.append((host, point_id))
                continue
            agreed_ms.append(now_ms)
            if now_ms > within_ms:
                late.append({"node": host.id, "point": point_id, "after_ms": now_ms})
        waiting = outdated
        await asyncio.sleep(_POLL_S if waiting else max(0.0, begun_s + within_s - loop.time()))
    late += [{"node": host.id, "point": point_id, "after_ms": None} for host, point_id in waiting]
    return {"within_ms": within_ms, "after_ms": agreed_ms, "late": late}


def holds(host: Host, point: Point) -> bool:
    """Whether a point is in the area that a node holds."""
    return host.node is None or host.node.view.area.has(point.spec.location.lat, point.spec.location.lon)


def _is_current(hosts: Mapping[str, Host], host: Host, point_id: str) -> bool:
    owner = hosts[owner_of(point_id)].node
    point = None if owner is None else owner.actor.point(point_id)
    known = None if host.node is None else host.node.point_index.foreign(point_id)
    if point is None or known is None:
        return point is not None and not holds(host, point)
    return known["witness"] == (point.epoch, point.seq) and not known["stale"]
