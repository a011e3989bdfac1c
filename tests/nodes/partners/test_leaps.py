"""A home whose clock has leapt ahead accepts the bills of an owner whose clock is right."""

from nodes.domain.commands import PlugIn
from nodes.domain.partners.bills import LAPSE_MS, PartnerBill
from nodes.util.trusted_clock import TrustedClock
from tests.nodes.manual_clock import ManualClock
from tests.nodes.partners.examples import BOOKED, HOUR_MS, NOW_MS, POINT, bill_of
from tests.nodes.partners.rig import ANAS, Rig


def home_after_leap():
    machine = ManualClock(NOW_MS)
    machine.runs_in_process_time = True
    rig = Rig(TrustedClock(machine))
    rig.clock.resume(None)
    machine.civil_ms += 2 * LAPSE_MS
    assert rig.clock.is_in_doubt()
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
