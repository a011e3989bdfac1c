"""The table of states in ``nodes.util.trusted_clock``, row by row."""

import pytest

from nodes.domain.fields import MS_MAX
from nodes.domain.timekeeping import StartTime
from nodes.util.trusted_clock import TrustedClock
from tests.nodes.features.timekeeping.machine import DAY_MS, HOUR_MS, MINUTE_MS
from tests.nodes.manual_clock import ManualClock


class Watch:
    """A trusted clock that has just started after a time off, and what the clock has told its observers since."""

    def __init__(self, off_ms=0, **options):
        self.machine = ManualClock()
        self.machine.runs_in_process_time = True
        self.clock = TrustedClock(self.machine, **options)
        self.clock.resume(StartTime(self.machine.now_ms() - off_ms, DAY_MS))
        self.leaps_ms = []
        self.steps_ms = []
        self.clock.on_changed.add(self.leaps_ms.append)
        self.clock.on_stepped.add(self.steps_ms.append)

    @property
    def state(self):
        has_machine_time = self.clock.now_ms() == self.machine.now_ms()
        holds = self.clock.unreliable.held_before_ms > 0
        doubts = self.clock.is_in_doubt()
        assert doubts == (self.clock.unreliable.until_ms == MS_MAX) == (self.clock.unreliable.doubt is not None)
        assert holds == (self.clock.unreliable.ahead_ms != 0)
        shown = {
            (True, False, False): "TRUSTED",
            (True, True, False): "HOLDING",
            (True, True, True): "AHEAD",
            (False, False, True): "BEHIND",
        }[has_machine_time, holds, doubts]
        assert self.clock.state.name == shown
        return shown

    def jump(self, by_ms):
        self.machine.civil_ms += by_ms
        return self.state

    async def run(self, for_ms):
        await self.machine.advance(for_ms / 1000)
        self.clock.believe_if_steady()
        return self.state


async def watch_in(state):
    """Return a clock that is in a state because of a leap of three hours, or that has been trusted for two days."""
    watch = Watch()
    if state != "HOLDING":
        await watch.run(2 * DAY_MS)
    hours = {"TRUSTED": 0, "HOLDING": 3, "AHEAD": 3, "BEHIND": -3}[state]
    assert watch.jump(hours * HOUR_MS) == state
    watch.leaps_ms.clear()
    return watch


@pytest.mark.parametrize(
    ("off_ms", "state"),
    [
        (5 * MINUTE_MS - 1, "TRUSTED"),
        (5 * MINUTE_MS, "HOLDING"),
        (DAY_MS, "HOLDING"),
        (DAY_MS + 1, "AHEAD"),
        (-DAY_MS, "TRUSTED"),
        (-DAY_MS - 1, "BEHIND"),
    ],
)
def test_the_time_off_decides_the_first_state_unless_the_start_is_trusted(off_ms, state):
    assert Watch(off_ms).state == state
    assert Watch(off_ms, trusts_start=True).state == "TRUSTED"


@pytest.mark.parametrize(
    ("minutes", "leap_ms", "state"), [(9, DAY_MS, "HOLDING"), (9, DAY_MS + 1, "AHEAD"), (10, 5 * MINUTE_MS, "AHEAD")]
)
async def test_a_leap_of_up_to_a_day_is_silent_soon_after_a_start(minutes, leap_ms, state):
    watch = Watch()
    await watch.run(minutes * MINUTE_MS)
    assert watch.jump(leap_ms) == state


@pytest.mark.parametrize(
    ("before", "jump_min", "after", "told_min"),
    [
        ("TRUSTED", 4, "TRUSTED", []),
        ("TRUSTED", 5, "AHEAD", [5]),
        ("TRUSTED", -60, "TRUSTED", []),
        ("TRUSTED", -61, "BEHIND", [0]),
        ("HOLDING", 60, "HOLDING", [60]),
        ("HOLDING", 1_441, "AHEAD", [1_441]),
        ("HOLDING", -60, "HOLDING", [-60]),
        ("HOLDING", -180, "TRUSTED", [-180]),
        ("HOLDING", -300, "BEHIND", [0]),
        ("AHEAD", 60, "AHEAD", [60]),
        ("AHEAD", -60, "HOLDING", [-60]),
        ("AHEAD", -178, "TRUSTED", [-178]),
        ("AHEAD", -300, "BEHIND", [-180]),
        ("BEHIND", 60, "BEHIND", []),
        ("BEHIND", 180, "TRUSTED", [0]),
        ("BEHIND", 180 + 1_440, "HOLDING", [1_440]),
        ("BEHIND", 180 + 1_441, "AHEAD", [1_441]),
    ],
)
async def test_a_jump_leads_to_the_next_state(before, jump_min, after, told_min):
    watch = await watch_in(before)
    assert watch.jump(jump_min * MINUTE_MS) == after
    assert [leap_ms / MINUTE_MS for leap_ms in watch.leaps_ms] == told_min


@pytest.mark.parametrize(
    ("state", "leap_ms", "lasts_ms"),
    [
        ("HOLDING", 0, 5 * MINUTE_MS),
        ("HOLDING", HOUR_MS, 10 * MINUTE_MS),
        ("AHEAD", 0, DAY_MS - 5 * MINUTE_MS),
        ("AHEAD", HOUR_MS, 23 * HOUR_MS - 5 * MINUTE_MS),
        ("AHEAD", 28 * DAY_MS, 10 * MINUTE_MS),
        ("AHEAD", 28 * DAY_MS + 1, DAY_MS),
    ],
)
async def test_a_hold_ends_by_time_which_a_further_leap_may_renew(state, leap_ms, lasts_ms):
    watch = await watch_in(state)
    await watch.run(5 * MINUTE_MS)
    watch.jump(leap_ms)
    assert await watch.run(lasts_ms - 1_000) == state
    assert await watch.run(1_000) == "TRUSTED"


async def test_a_clock_that_returns_to_over_a_day_ahead_is_doubted_for_another_day():
    watch = await watch_in("TRUSTED")
    watch.jump(30 * DAY_MS)
    assert watch.jump(-28 * DAY_MS) == "AHEAD"
    assert await watch.run(DAY_MS) == "TRUSTED"


async def test_a_clock_that_stays_behind_is_never_believed_and_the_count_goes_on():
    watch = Watch(-365 * DAY_MS)
    counted_ms = watch.clock.now_ms()
    assert await watch.run(30 * DAY_MS) == "BEHIND"
    assert watch.clock.now_ms() == counted_ms + 30 * DAY_MS


@pytest.mark.parametrize(("hours", "state"), [(23, "TRUSTED"), (25, "BEHIND")])
async def test_a_believed_leap_may_return_for_a_day(hours, state):
    watch = await watch_in("HOLDING")
    assert await watch.run(hours * HOUR_MS) == "TRUSTED"
    assert watch.jump(-3 * HOUR_MS) == state


@pytest.mark.parametrize(
    ("state", "told_ms"), [("TRUSTED", []), ("HOLDING", [0]), ("AHEAD", [0]), ("BEHIND", [-3 * HOUR_MS])]
)
async def test_a_witness_makes_any_clock_trusted(state, told_ms):
    watch = await watch_in(state)
    watch.clock.believe("an operator has confirmed it")
    assert await watch.run(MINUTE_MS) == "TRUSTED"
    assert watch.leaps_ms == told_ms


@pytest.mark.parametrize(("step_ms", "is_told"), [(1_999, False), (2_000, True), (299_999, True), (-60_000, False)])
async def test_a_small_step_forward_is_told_once(step_ms, is_told):
    watch = await watch_in("TRUSTED")
    watch.jump(step_ms)
    assert await watch.run(MINUTE_MS) == "TRUSTED"
    assert watch.steps_ms == [step_ms] * is_told


@pytest.mark.parametrize(("frozen_s", "paused_s", "is_gap"), [(30, 0, False), (31, 0, True), (1, 31, True)])
async def test_over_thirty_seconds_without_a_reading_are_a_gap(frozen_s, paused_s, is_gap):
    watch = Watch()
    await watch.run(1000 * frozen_s)
    watch.jump(1000 * paused_s)
    assert (watch.clock.unreliable.until_ms == watch.machine.now_ms()) == is_gap
    assert watch.clock.has_just_woken() == is_gap
    await watch.run(3_000)
    assert (watch.clock.has_just_woken(), watch.clock.has_just_woken(waited_s=3)) == (False, is_gap)


async def test_times_may_be_wrong_from_the_first_leap_on():
    watch = await watch_in("HOLDING")
    first_ms = watch.clock.now_ms()
    watch.jump(HOUR_MS)
    assert await watch.run(10 * HOUR_MS) == "TRUSTED"
    watch.jump(-4 * HOUR_MS)
    assert watch.clock.misdated_from_ms == first_ms


async def test_a_leap_within_a_transaction_is_noticed_after_the_transaction():
    watch = await watch_in("TRUSTED")
    before_ms = watch.clock.now_ms()
    watch.leaps_ms.clear()
    watch.clock.is_in_transaction = True
    watch.machine.civil_ms += HOUR_MS
    assert (watch.clock.now_ms(), watch.leaps_ms) == (before_ms, [])
    watch.clock.is_in_transaction = False
    assert (watch.state, watch.leaps_ms) == ("AHEAD", [HOUR_MS])
