"""The translation of OCPP 2.0.1 and 2.1 messages that stations seldom send in this form."""

import pytest

from nodes.features.stations.ocpp.schemas import Version
from nodes.features.stations.ocpp.v201 import Dialect201


@pytest.mark.parametrize("name", ["BasicAuthPassword", "basicauthpassword"])
def test_a_new_password_is_recognised_in_any_letter_case(name):
    variable = {
        "component": {"name": "SecurityCtrlr"},
        "variable": {"name": name},
        "attributeValue": "another-password",
    }

    password = Dialect201(Version.V2_0_1).password_in("SetVariables", {"setVariableData": [variable]})

    assert password == "another-password"


def test_a_cars_schedule_may_have_periods_without_a_limit():
    periods = [{"startPeriod": 0}, {"startPeriod": 60, "setpoint": 11_000}, {"startPeriod": 120, "limit": 7_000}]
    payload = {"evseId": 1, "chargingSchedule": {"id": 1, "chargingRateUnit": "W", "chargingSchedulePeriod": periods}}

    needs = Dialect201(Version.V2_1).read("NotifyEVChargingSchedule", payload, 0)

    assert needs.planned_w == 11_000
