"""P9: wrong costs, impossible energy, and readings that fall."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from sim.audit import Verdict
from sim.audit.billing.p9_billing import cost_minor
from tests.sim.audit.mutation import expect
from tests.sim.audit.run_folder import POINT
from tests.sim.audit.scripted_run import Script, scripted_run

Mutation = Callable[[Script], None]


def stop_with(script: Script, name: str, **members: Any) -> None:
    """Change how a session ended in the journal, the table and the response."""
    (event,) = script.run.events("session.stopped", session_id=script.ids[name])
    event["data"] |= members
    script.session(name).update(members)
    for told in script.run.completions("stop", id=script.ids[name]):
        told["value"] |= members


def cost_off_by_one(script: Script) -> None:
    stop_with(script, "charge", cost_minor=script.session("charge")["cost_minor"] + 1)


def invalid_session_billed(script: Script) -> None:
    stop_with(script, "walk-up", cost_minor=1)


def active_session_billed(script: Script) -> None:
    script.session("running")["cost_minor"] = 1


def wrong_cost_so_far(script: Script) -> None:
    (event,) = script.run.events("session.metered", energy_wh=3_000)
    event["data"]["cost_minor"] += 1


def energy_beyond_the_room(script: Script) -> None:
    """A watt-hour more than the battery's 9 kWh and the losses."""
    stop_with(script, "charge", energy_wh=10_801, cost_minor=cost_minor(10_801, 189))


def energy_beyond_power(script: Script) -> None:
    """One watt-hour more than 22 kW and the tolerance deliver in the session's time."""
    session = script.session("overrun-charge")
    most_wh = 22_000 * (session["ended_ms"] - session["started_ms"]) * 6 // 5 // 3_600_000
    stop_with(script, "overrun-charge", energy_wh=most_wh + 1, cost_minor=cost_minor(most_wh + 1, 189))


def energy_within_the_tolerance_invented(script: Script) -> None:
    """Power and time allow it, but the meter said less."""
    energy_wh = script.session("charge")["energy_wh"] + 100
    stop_with(script, "charge", energy_wh=energy_wh, cost_minor=cost_minor(energy_wh, 189))


def plausible_energy_not_billed(script: Script) -> None:
    session = script.session("charge")
    rest = {"energy_wh": session["energy_wh"] - 100, "implausible_wh": 100}
    stop_with(script, "charge", **rest, cost_minor=cost_minor(rest["energy_wh"], 189))


def active_energy_beyond_power(script: Script) -> None:
    script.session("running")["energy_wh"] = 100_000


def negative_energy(script: Script) -> None:
    stop_with(script, "overrun-charge", energy_wh=-1, cost_minor=cost_minor(-1, 189))


def meter_back(script: Script) -> None:
    (event,) = script.run.events("session.metered", energy_wh=3_000)
    event["data"]["energy_wh"] = 1_499


def reading_beyond_power(script: Script) -> None:
    (event,) = script.run.events("session.metered", energy_wh=3_000)
    event["data"]["energy_wh"] = 8_999


def another_price_in_the_session(script: Script) -> None:
    script.session("walk-up")["price_per_kwh_minor"] += 1


def another_price_than_announced(script: Script) -> None:
    (event,) = script.run.events("reservation.reserved", reservation_id=script.ids["elsewhere"])
    event["data"]["price_per_kwh_minor"] += 1


def more_power_than_the_point_has(script: Script) -> None:
    (event,) = script.run.events("session.started", session_id=script.ids["running"])
    event["data"]["max_power_w"] += 1


def told_another_sum(script: Script) -> None:
    (told,) = script.run.completions("stop", id=script.ids["charge"])
    told["value"]["cost_minor"] += 1


@pytest.mark.parametrize(
    ("mutation", "check"),
    [
        (cost_off_by_one, "cost"),
        (invalid_session_billed, "cost"),
        (active_session_billed, "cost"),
        (wrong_cost_so_far, "cost"),
        (energy_beyond_the_room, "room"),
        (energy_beyond_power, "energy"),
        (active_energy_beyond_power, "energy"),
        (energy_within_the_tolerance_invented, "not-reported"),
        (plausible_energy_not_billed, "energy-lost"),
        (negative_energy, "energy"),
        (meter_back, "meter-back"),
        (reading_beyond_power, "energy"),
        (another_price_in_the_session, "price-differs"),
        (another_price_than_announced, "price-differs"),
        (more_power_than_the_point_has, "power-differs"),
        (told_another_sum, "sum"),
    ],
)
def test_a_wrong_cost_or_energy_is_found(tmp_path: Path, mutation: Mutation, check: str):
    """Each way to get money or energy wrong."""
    script = scripted_run().copy()
    mutation(script)
    expect(script.run, tmp_path, "P9", check)


def test_a_stop_may_be_acknowledged_with_a_cost_that_a_later_state_changes(tmp_path: Path):
    """A no-show fee is waived if the station turns out to have been offline."""
    script = scripted_run().copy()
    told_another_sum(script)
    expect(script.run.copy(), tmp_path / "unexplained", "P2", "stop-differs")
    session = script.session("charge")
    at_ms = script.run.row(POINT, session["point_id"])["updated_ms"]
    state = {"session_id": session["id"], "state": "cleared", "cost_minor": session["cost_minor"]}
    session["epoch"], session["seq"] = script.run.add_event(session["point_id"], "session.state", at_ms, **state)
    script.run.events("session.state", session_id=session["id"])[-1]["data"]["at_ms"] = at_ms
    promises = script.run.audit_in(tmp_path / "explained").promises
    assert (promises["P2"].verdict, promises["P9"].verdict) == (Verdict.PASS, Verdict.PASS)


@given(energy_wh=st.integers(0, 10**7), price=st.integers(0, 10**8))
def test_cost_is_the_exact_price_rounded_half_up(energy_wh: int, price: int):
    """Tests the audit's own formula: within half a unit of the exact product."""
    off = 1000 * cost_minor(energy_wh, price) - energy_wh * price
    assert -500 < off <= 500
