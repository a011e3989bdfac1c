"""How a session with a tariff, and one without, learn that their vehicle is idle."""

from dataclasses import replace

from nodes.domain.billing.running_cost import priced_session
from nodes.domain.billing.usage import full_since_ms
from nodes.domain.commands import Meter
from nodes.domain.session import ChargeState
from tests.nodes.domain.examples import at, new_point, plugged_in


def test_without_a_tariff_only_a_report_of_the_vehicles_state_concerns_the_bill():
    recorded = new_point()
    session = plugged_in(recorded, at(0))
    assert priced_session(recorded.point, Meter(session.id, 1_000)) is None
    assert priced_session(recorded.point, Meter(session.id, 1_000, state=ChargeState.IDLE)) is session


def test_under_a_tariff_a_vehicle_is_full_from_the_time_that_its_bill_counts_as_idle():
    session = replace(plugged_in(new_point(), at(0)), tariff_id="server1.street.1", idle_since_ms=at(30))
    assert full_since_ms(session) == at(30)
