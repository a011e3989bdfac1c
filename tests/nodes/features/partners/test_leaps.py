"""A home whose clock has leapt accepts the bills of an owner whose clock is right."""

from nodes.domain.commands import PlugIn
from nodes.domain.partners.bills import LAPSE_MS, PartnerBill
from nodes.domain.partners.contract import Authorization
from nodes.domain.stations.station import Card
from nodes.domain.timekeeping import StartTime
from nodes.features.partners.messages import VouchCard
from nodes.util.trusted_clock import TrustedClock
from tests.nodes.features.partners.examples import BOOKED, HOUR_MS, NOW_MS, POINT, bill_of
from tests.nodes.features.partners.rig import ANAS, Rig
from tests.nodes.manual_clock import ManualClock


def home_after_leap(by_ms=2 * LAPSE_MS):
    machine = ManualClock(NOW_MS)
    machine.runs_in_process_time = True
    rig = Rig(TrustedClock(machine))
    rig.clock.resume(None)
    machine.civil_ms += by_ms
    assert rig.clock.now_ms() == NOW_MS + by_ms
    return rig


async def is_accepted(rig, bill):
    await rig.disk.flushed()
    await rig.take(bill)
    [copy] = await rig.stored(PartnerBill)
    return copy.dispute is None


async def test_a_charge_that_begins_during_the_leap_is_vouched_for():
    rig = home_after_leap()
    await rig.partners.authorizations.for_booking(ANAS, POINT, PlugIn("ana"), None)
    await rig.clock.machine.advance(3_600)
    assert await is_accepted(rig, bill_of(started_ms=NOW_MS, ended_ms=NOW_MS + HOUR_MS))


async def test_no_authorization_lapses_by_the_leap():
    rig = home_after_leap()
    rig.disk.register(BOOKED)
    assert await is_accepted(rig, bill_of())


async def test_a_cards_check_by_a_clock_that_was_set_back_covers_the_charge():
    rig = home_after_leap(-50 * 60_000)
    card = Card(id_tag="CARD", driver_id="ana", created_ms=0)
    await rig.partners.authorizations.for_card(ANAS, card, VouchCard(id_tag="CARD"), 0)
    [check] = await rig.stored(Authorization)
    assert check.covers(NOW_MS)


async def test_a_home_that_has_started_with_a_slow_clock_vouches_for_the_true_time():
    rig = home_after_leap(0)
    true_ms = NOW_MS + 14 * HOUR_MS
    rig.clock.resume(StartTime(last_ms=true_ms, gap_max_ms=24 * HOUR_MS))
    await rig.clock.machine.advance(10)
    authorization = await rig.partners.authorizations.for_booking(ANAS, POINT, PlugIn("ana"), None)
    assert authorization.covers(true_ms + 10_000)


async def test_a_charge_is_vouched_for_while_a_starting_home_holds_a_leap_silently():
    rig = home_after_leap(2 * HOUR_MS)
    rig.clock.believe("the node has stopped")
    rig.clock.resume(StartTime(last_ms=NOW_MS, gap_max_ms=24 * HOUR_MS))
    assert not rig.clock.is_in_doubt()
    await rig.partners.authorizations.for_booking(ANAS, POINT, PlugIn("ana"), None)
    rig.clock.machine.civil_ms = NOW_MS
    await rig.clock.machine.advance(3_600)
    assert await is_accepted(rig, bill_of(started_ms=NOW_MS, ended_ms=NOW_MS + HOUR_MS))
