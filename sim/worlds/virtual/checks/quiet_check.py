"""Checks a node from inside when the faults are over, as FoundationDB checks consistency at the end of a test.

The node must count no unfinished work, have no background task that stayed dead after a failure, and know its peers'
true addresses. A restart on a copy of its database must recover the same points, drivers' holdings, waiting line,
tariffs and idempotency keys (``restart_check``).
"""

import asyncio
from collections.abc import Iterator, Mapping

from nodes.node import Node
from sim.errors import LaboratoryError
from sim.worlds.virtual.checks.restart_check import changes_by_restart
from sim.worlds.virtual.host import Host

_QUIET_WITHIN_S = 120


class InconsistentNode(LaboratoryError):
    """A quiet node's memory is wrong, although its responses may not have shown that yet."""


async def check_quiet_nodes(hosts: Mapping[str, Host]) -> None:
    """Raise ``InconsistentNode`` for the first finding at a serving node."""
    for host in hosts.values():
        node = host.node
        if node is None or not host.is_listening or node.forked or node.fencing.refusal:
            continue  # the audit judges whether the node may be down
        for _ in range(_QUIET_WITHIN_S):
            if not any(_work_in_progress(node).values()):
                break
            await asyncio.sleep(1)
        for finding in _findings(host, node, hosts):
            raise InconsistentNode(f"{node.id} has had no fault and no request for a while, but {finding}")


def _work_in_progress(node: Node) -> dict[str, int]:
    others = {"waiting requests": node.admission.waiting, "trips in flight": len(node.trips.coordinator)}
    return node.actor.work_in_progress() | others


def _findings(host: Host, node: Node, hosts: Mapping[str, Host]) -> Iterator[str]:
    yield from (f"it still counts {count} {what}" for what, count in _work_in_progress(node).items() if count)
    yield from (f"its task {name} has failed, and was not restarted" for name in host.tasks.dead())
    for peer_id, peer in hosts.items():
        if (known := node.view.nodes.get(peer_id)) is not None and known.url != peer.url:
            yield f"it looks for {peer_id} at {known.url}, and that node is at {peer.url}"
    yield from changes_by_restart(node, host.disk)
