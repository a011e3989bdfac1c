"""Mails that must not be sent, must be sent only once, or must wait for the disk."""

import asyncio

import pytest

from nodes.domain.commands import ReserveAny
from nodes.domain.mail import MailKind, mails_of, news_of
from nodes.domain.reservation import ReservationStatus
from nodes.domain.waiting.entry import EntryStatus, WaitingEntry
from nodes.ports import MailFailure
from tests.nodes.domain.examples import at
from tests.nodes.domain.waiting.two_bays import held, two_bays
from tests.nodes.features.alerts.alerting import alerts
from tests.nodes.features.mail.mailing import booked_from_line, give_address, play
from tests.nodes.features.ocpi.quay import at_quay
from tests.nodes.features.stations.virtual_site import POINT


@pytest.mark.parametrize(
    ("fields", "topic"),
    [({}, None), ({"replaces": "relocated"}, "first-in-line"), ({"status": EntryStatus.EXPIRED}, "expired")],
)
def test_a_waiting_entry_is_news_if_it_replaces_a_reservation_or_has_expired(fields, topic):
    times = {"end_ms": at(60), "wait_until_ms": at(0), "created_ms": at(0)}
    mail = news_of(WaitingEntry(id="entry", driver_id="ana", epoch=1, number=1, first_ver=1, **times, **fields), at(0))
    assert (mail and mail.topic) == topic


def test_a_reservation_causes_no_mail_once_it_has_begun_or_lapsed():
    point, _ = two_bays()
    reservation = held(point, 60, 120, entry_id="entry")
    assert [mail.kind for mail in mails_of(point, at(74))] == [MailKind.BOOKED, MailKind.NO_SHOW]
    assert MailKind.NO_SHOW not in [mail.kind for mail in mails_of(point, at(75))]
    reservation.status = ReservationStatus.ACTIVE
    assert list(mails_of(point, at(74))) == []


@at_quay
async def test_the_list_of_contacts_shows_a_change_only_when_it_is_on_disk(quay):
    with quay.stalled_disk():
        give_address(quay)
        listing = asyncio.create_task(quay.do("GET", "/v1/contacts"))
        await asyncio.sleep(1)
        assert not listing.done()
    assert [contact["driver_id"] for contact in (await listing)["items"]] == ["ana"]


def test_an_accepted_mail_is_not_repeated_for_an_address_that_changed_meanwhile(tmp_path, mailer):
    async def story(place):
        first_address = give_address(place)
        mailer.takes_s = 10
        await booked_from_line(place)
        place.node.mail.change_contact("ana", email="ana@home.example")
        await asyncio.sleep(60)
        assert [letter.to for letter in mailer.letters] == [first_address]

    play(tmp_path, story)


def test_the_fifth_final_refusal_in_a_row_opens_the_alert(tmp_path, mailer):
    async def story(place):
        mailer.failures[""] = MailFailure("550 spam", is_of_server=False, is_final=True)
        give_address(place)
        open_alerts = []
        for hour in range(24, 29):
            await booked_from_line(place, in_h=hour)
            await asyncio.sleep(60)
            open_alerts.append(len(await alerts(place, "mail_failing")))
        assert open_alerts == [0, 0, 0, 0, 1]

    play(tmp_path, story)


def test_a_mail_about_a_wait_for_the_next_free_time_names_the_point(tmp_path, mailer):
    async def story(place):
        give_address(place)
        await place.ask(ReserveAny("holder", point_id=POINT, duration_s=3_600))
        until_ms = place.clock.now_ms() + 60_000
        await place.ask(
            ReserveAny("ana", point_id=POINT, duration_s=600, wait=True, wait_until_ms=until_ms), status=202
        )
        await asyncio.sleep(120)
        (letter,) = mailer.letters
        assert letter.kind == "expired"
        assert place.node.actor.point(POINT).spec.name in letter.subject
        assert "the next free point, asked for on" in letter.text

    play(tmp_path, story)
