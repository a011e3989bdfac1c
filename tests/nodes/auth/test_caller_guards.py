"""Who cancels a reservation in the operator's name."""

import pytest
from fastapi import Request

from nodes.api.middleware.caller import SCOPE_KEY, CallerIdentity, is_by_operator
from nodes.errors import Forbidden
from nodes.requests.principal import Principal, Role


def request_of(role):
    return Request({"type": "http", SCOPE_KEY: CallerIdentity(Principal(role, "ana"))})


@pytest.mark.parametrize(
    ("role", "driver_id", "by", "expected"),
    [
        (Role.OPERATOR, None, None, True),
        (Role.OPERATOR, "bia", None, False),
        (Role.OPERATOR, "bia", "operator", True),
        (Role.DRIVER, None, None, False),
    ],
)
def test_an_operator_cancels_as_the_operator_unless_acting_for_a_driver(role, driver_id, by, expected):
    assert is_by_operator(request_of(role), driver_id, by) is expected


def test_a_driver_cannot_cancel_as_the_operator():
    with pytest.raises(Forbidden, match="only an operator"):
        is_by_operator(request_of(Role.DRIVER), None, "operator")
