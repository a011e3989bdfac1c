"""Mails while the node's clock is wrong, and after the clock's return."""

import asyncio

import pytest

from nodes.domain.commands import Reserve
from tests.nodes.features.mail.mailing import HOUR_MS, give_address, play
from tests.nodes.features.stations.virtual_site import START_MS


@pytest.mark.parametrize("leap_min", [30, 108, 540, 500_000, -500_000])
@pytest.mark.slow
def test_a_wrong_leap_sends_no_mail_and_the_reminder_comes_at_its_true_time(tmp_path, mailer, leap_min):
    async def story(place):
        give_address(place)
        await place.ask(Reserve("ana", START_MS + 2 * HOUR_MS, START_MS + 3 * HOUR_MS))
        await asyncio.sleep(20 * 60)
        place.clock.jump(leap_min * 60_000)
        await asyncio.sleep(20 * 60)
        place.clock.jump(-leap_min * 60_000)
        await asyncio.sleep(87 * 60)
        assert mailer.kinds == []
        await asyncio.sleep(60)
        assert mailer.kinds == ["no-show"]

    play(tmp_path, story)


def test_the_reminder_comes_after_a_time_off(tmp_path, mailer):
    async def story(place):
        give_address(place)
        await place.ask(Reserve("ana", START_MS + HOUR_MS, START_MS + 2 * HOUR_MS))
        await place.node.stop()
        place.clock.jump(HOUR_MS)
        await place.start()
        await asyncio.sleep(11 * 60)
        assert mailer.kinds == ["no-show"]

    play(tmp_path, story)
