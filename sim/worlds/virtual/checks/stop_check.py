"""Checks that a node that stops gracefully answers the requests that it has accepted.

A node is exempt if its store has failed, or its time for stopping has run out.
"""

import asyncio

from nodes.node import Node
from sim.errors import LaboratoryError
from sim.util.wording import numeral
from sim.worlds.virtual.connections import Connections

_SENDING_S = 0.001
"""Time in which responses that are ready leave the process. A real node's HTTP server also stops after the node."""


class DroppedRequests(LaboratoryError):
    """A node has stopped without answering requests that had arrived before the stop, although it had time left."""


async def stop_and_check(node: Node, machine: str, connections: Connections) -> None:
    """Stop a node gracefully, and raise ``DroppedRequests`` if a caller from before the stop still waits.

    A node may give up its requests if its store has failed, or after ``drain_s``. With a standby, ``handover_s`` is a limit too.
    """
    limits = node.config.limits
    allowed_s = limits.drain_s if node.lease is None else min(limits.drain_s, limits.handover_s)
    accepted = connections.unanswered_at(machine)
    began_s = node.clock.monotonic_s()
    await node.stop()
    taken_s = node.clock.monotonic_s() - began_s
    if node.failed.done() or taken_s >= allowed_s:
        return
    await asyncio.sleep(_SENDING_S)
    if dropped := accepted & connections.unanswered_at(machine):
        labels = ", ".join(sorted(call.label for call in dropped))
        raise DroppedRequests(
            f"{node.id} stopped after {taken_s:.3f} s of {numeral(allowed_s)} s without answering {labels}"
        )
