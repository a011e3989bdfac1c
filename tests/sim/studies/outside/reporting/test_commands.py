"""The shell lines that repeat a violation."""

from sim.studies.outside.checks import Check, Violation
from sim.studies.outside.http import OWN_PROTOCOL
from sim.studies.outside.record import Kind, Point
from sim.studies.outside.reporting.commands import curl_lines
from tests.sim.studies.outside.records import OWNER, booking, call, race


def test_an_id_that_the_adapter_made_without_a_request_is_not_replaced_by_a_name():
    creation = call("create", 200, result=7001)
    creation.last.method = OWN_PROTOCOL
    desk = Point("recarga-1", OWNER, 7001, creation)
    grants = [booking(200, desk), booking(200, desk)]
    for grant in grants:
        grant.last.path = "/book?desk=7001"
    first, *others = curl_lines(Violation(Check.ONE_WINNER, "", race(Kind.CROWD, *grants), grants), 1)
    assert first.startswith("POINT1=7001 ")
    assert "".join(others).count('desk=\'"$POINT1"') == 2
