"""Only renewed charging renews the grace period, so a lost connection saves no more than the time offline."""

from random import Random

import pytest

from tests.nodes.domain.billing.charges import Charge, full_at_30
from tests.nodes.domain.examples import at

_DROP_MIN = 2 / 60
_TARIFF = {"energy": 0.5, "per_min": 0.3, "idle": {"after_min": 3, "per_min": 0.6}}
"""An idle second costs one cent."""


def cost_minor(phases, drops):
    """Return the cost of a charge with a reading each minute. ``phases`` has the vehicle's state in each minute."""
    charge = Charge(_TARIFF).begin()
    energy_wh = 0
    for minute, state in enumerate(phases):
        charge.say(state, minute)
        if minute in drops:
            charge.say("offline", minute + drops[minute])
            charge.say("online", minute + drops[minute] + _DROP_MIN)
        energy_wh += 200 if state == "charging" else 1
        charge.read((minute + 1, energy_wh))
    return charge.end(len(phases), energy_wh)


@pytest.mark.parametrize("seed", range(20))
def test_a_drop_of_two_seconds_saves_at_most_two_seconds(seed):
    rng = Random(seed)
    states = ["charging", *rng.choices(("charging", "idle", "idle", "paused"), k=5)]
    phases = [state for state in states for _ in range(rng.randint(1, 7))]
    drops = {minute: rng.uniform(0, 0.9) for minute in rng.sample(range(len(phases)), 4)}
    assert 0 <= cost_minor(phases, {}) - cost_minor(phases, drops) <= 2 * len(drops) + 1


@pytest.mark.parametrize(
    ("begin", "end", "taken_wh", "fee_from"),
    [
        ("offline", "online", 0, 44),
        ("paused", "idle", 0, 44),
        ("charging", "idle", 100, 44),
        ("charging", "idle", 101, 50),
    ],
)
def test_the_announced_fee_has_a_new_grace_period_only_after_charging(begin, end, taken_wh, fee_from):
    charge = full_at_30()
    charge.say(begin, 36)
    charge.read((40, 6_000 + taken_wh))
    charge.say(end, 40)
    assert charge.session.idle_fee_from_ms == at(fee_from)
