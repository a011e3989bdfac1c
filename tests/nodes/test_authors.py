"""The author of every command that makes or changes a booking, from the caller to the driver's mail."""

from dataclasses import MISSING, fields
from typing import get_args

import pytest

from nodes.domain import commands
from nodes.domain.frozen import replaced
from nodes.domain.reservation import MADE_BY_OPERATOR
from nodes.requests import actions
from nodes.requests.actions import Action, Query, TripQuery
from nodes.requests.author import Authored, NewBooking, with_author
from nodes.requests.principal import Caller, Principal, Role
from nodes.requests.request import Request
from tests.nodes.features.drivers.companies import companies

WITHOUT_AUTHOR = {
    # They concern a point, and a booking that they end has a reason of its own.
    *(commands.CreatePoint, commands.ChangePoint, commands.ReportFault, commands.ClearFault, commands.Tick),
    # Only a station sends them.
    *(commands.BeginTransaction, commands.ReportTransaction, commands.ReportChargeState, commands.NoteClock),
    *(commands.DropSession, commands.ReportStationState),
    # They need the driver's car at the point, and take nothing from the driver.
    *(commands.StartReservation, commands.PlugIn, commands.StateNeeds, commands.Meter),
    # They complete a ``PrepareStop``, which has the author.
    *(commands.CommitStop, commands.AbortStop),
    # Only an operator may send it, and it is always mailed.
    commands.Relocate,
}
CHANGES = [kind for kind in get_args(Action) if kind not in (*get_args(Query | TripQuery), *WITHOUT_AUTHOR)]
HOUR_MS = 3_600_000


def example(kind, **more):
    return kind(**{field.name: "x" for field in fields(kind) if field.default is MISSING} | more)


def author(action, role=None, *, is_from_foreign_node=False):
    caller = None if role is None else Caller(Principal(role, "x"), "token")
    return bool(
        with_author(
            Request("a", action, caller=caller), action, is_from_foreign_node=is_from_foreign_node
        ).action.by_operator
    )


@pytest.mark.parametrize("kind", CHANGES)
def test_every_command_that_changes_a_booking_gets_its_author_from_the_caller(kind):
    assert kind in get_args(Authored), "add the command to Authored, or with a reason to WITHOUT_AUTHOR"
    plain = example(kind)
    claimed = replaced(plain, by_operator=True)
    assert author(plain, Role.OPERATOR)
    assert author(example(kind, driver_id="ana"), Role.OPERATOR) == isinstance(plain, NewBooking)
    assert author(replaced(claimed, driver_id="ana"), Role.OPERATOR)
    assert not any(author(claimed, role) for role in Role if role is not Role.OPERATOR)
    assert (author(plain), author(claimed), author(claimed, is_from_foreign_node=True)) == (False, True, False)
    assert Request("a", claimed).fingerprint == Request("a", plain).fingerprint
    assert "by_operator" not in Request("a", claimed).fingerprint


def test_a_charger_that_reports_with_an_operators_token_is_no_operator():
    assert not author(commands.Stop("s", 5), Role.OPERATOR)


def test_a_trip_has_the_fingerprint_that_older_versions_have_stored():
    plan = actions.PlanTrip("ana", (actions.StopWish(1, 2, ("a.b",)),), by_operator=True)
    assert (
        Request("a", plan).fingerprint == "PlanTrip a 6220210839a40a442cef99b00ae27c6bc8e53f05d0c7a3d7e79fe7d9c094cfa4"
    )


@pytest.mark.slow
@pytest.mark.parametrize("by_operator", [True, False])
async def test_the_author_reaches_the_stops_of_a_trip_at_other_nodes(tmp_path, by_operator):
    async with companies(tmp_path, ["server1", "server2"]) as net:
        token = net.token(Role.OPERATOR, "root") if by_operator else net.token(Role.DRIVER, "ana")
        caller = net.caller(token, "server2")
        start_ms = net.nodes["server1"].clock.now_ms() + 24 * HOUR_MS
        stops = [
            {"point_id": f"server{n}.a", "start_ms": start_ms + n * HOUR_MS, "end_ms": start_ms + (n + 1) * HOUR_MS}
            for n in (1, 2)
        ]
        claim = {"Recarga_Author": "operator"}  # counts only from a node
        trip = await caller.send(
            "POST", "/v1/trips", {"driver_id": "ana", "stops": stops}, Idempotency_Key="k", **claim
        )
        assert trip.status == 201, trip.body
        for node, stop in zip(net.nodes.values(), trip.body["stops"], strict=True):
            held = node.actor.point(stop["point_id"]).reservations[stop["id"]]
            assert held.operator_seq == (MADE_BY_OPERATOR if by_operator else None)
        if not by_operator:
            assert (await caller.send("DELETE", f"/v1/trips/{trip.body['id']}?by=operator")).status == 403
        assert (await caller.send("DELETE", f"/v1/trips/{trip.body['id']}", **claim)).status == 200
        ended = (await caller.get("/v1/reservations?driver_id=ana")).body["items"]
        assert [stop["reason"] for stop in ended] == ["operator" if by_operator else "driver"] * 2
