"""A refund belongs to the driver who got it, whatever corrections follow."""

from collections import Counter
from random import Random

import pytest

from nodes.domain.billing.bill import BillCause, BillQuery, Corrections
from nodes.features.stations.ocpp.schemas import Version
from tests.nodes.features.billing.charges import bills, correct
from tests.nodes.features.history.erasures import a_minute_later, erase
from tests.nodes.features.stations.virtual_site import charging, play


class NaiveCharge:
    """One charge at a cent per Wh, with the refunds that each driver has got."""

    def __init__(self, payer, energy_wh, refunds):
        self.payer = payer
        self.energy_wh = energy_wh
        self.refunds = Counter(refunds)

    @property
    def state(self):
        return self.payer, self.energy_wh, max(0, self.energy_wh - self.refunds[self.payer])

    def after(self, driver_id=None, energy_wh=None, refund_minor=0, is_free=False, revokes_refunds=False):
        """Return the charge after a correction, or None if the correction is to be refused."""
        after = NaiveCharge(driver_id or self.payer, self.energy_wh, self.refunds)
        if revokes_refunds:
            after.refunds[after.payer] = 0
        if refund_minor > after.state[2]:
            return None
        after.energy_wh = self.energy_wh if energy_wh is None else energy_wh
        after.refunds[after.payer] += 10**9 if is_free else refund_minor
        return None if after.state == self.state else after


async def billed_charge(place):
    """Finish a charge of 5,000 Wh, and return its driver."""
    box, _ = await charging(place, Version.V1_6)
    await box.end(6_000)
    ((driver_id, total_minor),) = await bills(place, "driver_id", "incl_minor")
    assert total_minor == 5_000
    return driver_id


@pytest.mark.parametrize("seed", range(6))
def test_each_driver_owes_what_a_naive_model_says(tmp_path, seed):
    rng = Random(seed)

    async def story(place):
        first = await billed_charge(place)
        model = NaiveCharge(first, 5_000, {})
        number = 1
        for _ in range(40):
            choices = [
                {"driver_id": rng.choice((first, "bia", "caio"))},
                {"energy_wh": rng.choice((0, 1_000, 5_000, 8_000))},
                {"revokes_refunds": True},
                rng.choice(({"refund_minor": 700}, {"refund_minor": 1_600}, {"is_free": True})),
            ]
            changes = {name: value for part in rng.sample(choices, rng.randint(1, 2)) for name, value in part.items()}
            expected = model.after(**changes)
            response = await correct(place, number, **changes)
            assert (response.status == 201) == (expected is not None), (model.state, changes)
            if expected is not None:
                assert (await correct(place, number, **changes)).body == response.body
                model = expected
                number += 2
            owed = Counter()
            for driver_id, total_minor in await bills(place, "driver_id", "incl_minor"):
                owed[driver_id] += total_minor
            assert owed == Counter({model.payer: model.state[2]}), changes

    play(tmp_path, story)


def test_a_refund_that_an_earlier_version_has_passed_on_stays_until_it_is_revoked(tmp_path):
    async def story(place):
        await billed_charge(place)
        issuer = place.node.billing.issuer
        former, _ = await issuer.find(BillQuery(number=1))
        passed_on = Corrections(driver_id="bia", refund_minor=1_600)
        issuer.issue(await issuer.draft_again(former, passed_on), BillCause.CORRECTION, former, "support", "why")
        assert (await correct(place, 3, energy_wh=4_000)).json()["bill"]["incl_minor"] == 2_400
        bill = (await correct(place, 5, revokes_refunds=True)).json()["bill"]
        assert (bill["cause"], bill["driver_id"], bill["incl_minor"]) == ("correction", "bia", 4_000)

    play(tmp_path, story)


def test_an_erased_driver_keeps_a_refund_and_a_later_namesake_does_not_get_it(tmp_path):
    async def story(place):
        await billed_charge(place)
        await correct(place, 1, refund_minor=1_600)
        await erase(place)
        await a_minute_later(place)
        bill = (await correct(place, 3, energy_wh=4_000)).json()["bill"]
        assert bill["driver_id"].startswith("erased-") and bill["incl_minor"] == 2_400
        assert (await correct(place, 5, driver_id="ana")).json()["bill"]["incl_minor"] == 4_000

    play(tmp_path, story)
