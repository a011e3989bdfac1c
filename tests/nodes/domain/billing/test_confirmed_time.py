"""A confirmed outage is billed in silence only if the meter explains all of it."""

from dataclasses import replace

import pytest

from nodes.domain.billing.rules import doubtful_minutes, session_bill
from tests.nodes.domain.billing.charges import Charge
from tests.nodes.domain.examples import at


@pytest.mark.parametrize(("outage_wh", "minutes"), [(12_000, 0), (8_000, 120)])
def test_a_bill_is_named_if_only_a_slowing_car_explains_the_outage(outage_wh, minutes):
    charge = Charge({"energy": 0, "per_min": 0.1}).begin()
    charge.read((10, 1_000))
    charge.end(130, 1_000 + outage_wh)
    session = replace(charge.session, states=((at(10), "confirmed"), (at(130), "timed")))
    tariff = charge.tariff
    bill = session_bill(session, charge.at_point.point, None, tariff)
    assert (bill.incl_minor, doubtful_minutes(bill, session, tariff)) == (1_300, minutes)
