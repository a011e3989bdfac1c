"""The actor and the view of a node whose points and peers are played by the test."""

from types import SimpleNamespace

from nodes.cluster.gossip.view import NodeView, View
from nodes.config import Limits
from nodes.domain.cells import Sample, cell_at
from nodes.domain.cluster import NodeState
from nodes.errors import PeerUnreachable
from nodes.responses.problems import error_response
from nodes.util.supervisor import Supervisor

ME = "me"
LIMITS = Limits(small_network_nodes=3)
SAMPLE = Sample(1, (cell_at(10, 10),))
DOWN = error_response(PeerUnreachable("a", "down"))


class Actor:
    """A node with one point in the east, whose last change is not on disk yet."""

    def __init__(self):
        self.config = SimpleNamespace(node_id=ME, limits=LIMITS)
        self.journal = SimpleNamespace(pending_events=list, flushed=self.flushed)
        self.supervisor = Supervisor()
        location = SimpleNamespace(lat=10, lon=10)
        self.actors = {"me.p": SimpleNamespace(id="me.p", epoch=1, seq=1, spec=SimpleNamespace(location=location))}
        self.point = self.actors.get
        self.points = self.actors.values
        self.is_durable = False

    async def flushed(self):
        self.is_durable = True


def alive(node_id, **changes):
    return NodeView(node_id, **{"state": NodeState.ALIVE, "sample": SAMPLE} | changes)


def view_of(*nodes):
    view = View(ME, "cluster", LIMITS)
    view.nodes |= {node.node_id: node for node in nodes}
    return view


def found_point(point_id, lat=10, **changes):
    """Return a point as a search lists it."""
    members = {
        "id": point_id,
        "name": "Quay",
        "location": {"lat": lat, "lon": 10, "address": None},
        "max_power_w": 22_000,
        "connector": "IEC_62196_T2",
        "price_per_kwh_minor": 40,
        "currency": "EUR",
        "terms": {},
        "status": "AVAILABLE",
        "maintenance": False,
        "fault": None,
        "next_free": {"start_ms": 0, "end_ms": None},
        "session_id": None,
        "updated_ms": 0,
        "witness": [1, 1],
        "as_of_ms": 0,
        "stale": False,
    }
    return members | changes
