"""Two points of one site, for tests of the pure rules. Times are minutes after the tests' noon."""

from dataclasses import replace

from nodes.domain.apply import apply
from nodes.domain.commands import Reserve
from nodes.domain.point import NodeContext, Point
from nodes.domain.reservation_rules import reserve
from nodes.domain.sites.site import Site
from tests.nodes.domain.examples import at, spec


def two_bays(**limits):
    """Return two points that share their node's state, at a site with the limits."""
    site = Site(id="server1.yard", name="Yard", **limits)
    context = NodeContext(site_of=dict.fromkeys(("server1.p1", "server1.p2"), site).get)
    first = Point("server1.p1", replace(spec(), site_id=site.id), epoch=1, seq=1, context=context)
    second = Point("server1.p2", first.spec, epoch=1, seq=1, context=context)
    context.points.update({first.id: first, second.id: second})
    return first, second


def wanted(point, start, end, driver_id="ana"):
    """Return the event of a reservation that is made at noon, without applying the event."""
    return reserve(point, Reserve(driver_id, at(start), at(end)), at(0))


def held(point, start=60, end=120, driver_id="ana", **fields):
    """Return a reservation that was made at noon, and then given the fields."""
    reservation = apply(point, wanted(point, start, end, driver_id), at(0))
    for name, value in fields.items():
        setattr(reservation, name, value)
    return reservation
