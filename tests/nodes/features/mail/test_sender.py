"""Retries, limits, the alert, and when a node must not send."""

import asyncio
from itertools import pairwise

import pytest

from nodes.domain.commands import Cancel, ChangePoint, Meter, PlugIn, Reserve, ReserveAny, ReserveNow
from nodes.errors import DriverBlocked
from nodes.features.history.personal_data import export_driver
from nodes.features.mail import sender
from nodes.ports import MailFailure
from tests.nodes.features.alerts.alerting import alerts
from tests.nodes.features.history.erasures import columns_with, erase, progress
from tests.nodes.features.mail.mailing import HOUR_MS, booked_from_line, give_address, play
from tests.nodes.features.site_power import garage as sites
from tests.nodes.features.stations import virtual_site
from tests.nodes.features.stations.virtual_site import POINT, START_MS
from tests.support.task_failures import tolerate

pytestmark = pytest.mark.slow

DOWN = MailFailure("no usable connection")
LATER = MailFailure("451 ana@works.example is busy", is_of_server=False)
GONE = MailFailure("550 no such user", is_of_server=False, is_final=True)


def last_error(place):
    return place.node.mail.contacts.get("ana").last_error


async def exported(place, table):
    await place.node.actor.flushed()
    rows, _ = await place.node.store.read(export_driver, "ana", table, None, 100)
    return rows


@pytest.mark.parametrize("failure", [DOWN, LATER])
def test_pauses_double_up_to_a_minute_and_the_alert_lasts_until_a_mail_is_accepted(tmp_path, mailer, failure):
    async def story(place):
        mailer.failures[give_address(place)] = failure
        await booked_from_line(place)
        await asyncio.sleep(880)
        pauses_s = [round(after[1] - before[1]) for before, after in pairwise(mailer.attempts)]
        assert pauses_s[:6] == [5, 10, 20, 40, 60, 60]
        assert (last_error(place), await alerts(place, "mail_failing")) == (failure.text, [])
        await asyncio.sleep(80)
        (alert,) = await alerts(place, "mail_failing")
        assert "cannot send mail" in alert["text"] and "ana" not in alert["text"]
        mailer.failures.clear()
        await asyncio.sleep(60)
        assert (mailer.kinds, last_error(place), await alerts(place, "mail_failing")) == (["booked"], None, [])

    play(tmp_path, story)


@pytest.mark.parametrize("failure", [GONE, LATER])
def test_a_refused_recipient_delays_nobody_else(tmp_path, mailer, failure):
    async def story(place):
        mailer.failures[give_address(place)] = failure
        other = give_address(place, "rui")
        await booked_from_line(place)
        await booked_from_line(place, "rui", 30)
        assert [letter.to for letter in mailer.letters] == [other]

    play(tmp_path, story)


def test_a_final_refusal_is_not_repeated_and_is_shown_until_the_address_changes(tmp_path, mailer):
    async def story(place):
        mailer.failures[give_address(place)] = GONE
        await booked_from_line(place)
        await place.restart()
        await asyncio.sleep(2_000)
        assert (len(mailer.attempts), last_error(place), await alerts(place, "mail_failing")) == (1, GONE.text, [])
        place.node.mail.change_contact("ana", email="ana@home.example")
        assert last_error(place) is None

    play(tmp_path, story)


@pytest.mark.parametrize("is_cancelled", [False, True])
def test_a_mail_outlasts_a_restart_unless_it_is_no_longer_true(tmp_path, mailer, is_cancelled):
    async def story(place):
        give_address(place)
        mailer.failures[""] = DOWN
        reservation_id = await booked_from_line(place)
        if is_cancelled:
            await place.ask(Cancel(reservation_id))
        await place.node.stop()
        mailer.failures.clear()
        await place.start()
        await asyncio.sleep(120)
        assert mailer.kinds == ([] if is_cancelled else ["booked"])

    play(tmp_path, story)


def test_mails_about_later_days_leave_half_of_the_hourly_limit_to_urgent_ones(tmp_path, mailer):
    async def story(place):
        give_address(place)
        for number in range(6):
            await booked_from_line(place, in_h=24 + number)
        await asyncio.sleep(10)
        assert len(mailer.letters) == 5
        for _ in range(6):
            await place.ask(Cancel(await booked_from_line(place, in_h=1)))
        assert len(mailer.letters) == 10
        await asyncio.sleep(3_620)
        assert len(mailer.letters) == 10  # the sixth day was listed in an urgent mail
        assert sum("Tue 2026-05-05 12:00 to" in letter.text for letter in mailer.letters) == 1

    play(tmp_path, story)


@pytest.mark.parametrize(("failure", "receivers"), [(GONE, ["ana@home.example"]), (None, ["ana@works.example"])])
def test_an_address_that_changes_during_a_mail_gets_it_only_if_the_old_one_fails(tmp_path, mailer, failure, receivers):
    async def story(place):
        mailer.failures[give_address(place)] = failure
        mailer.takes_s = 10
        await booked_from_line(place)
        place.node.mail.change_contact("ana", email="ana@home.example")
        await asyncio.sleep(60)
        assert ([letter.to for letter in mailer.letters], last_error(place)) == (receivers, None)

    play(tmp_path, story)


def test_final_refusals_open_no_alert(tmp_path, mailer):
    async def story(place):
        mailer.failures[give_address(place)] = GONE
        for in_h in (24, 30):
            await booked_from_line(place, in_h=in_h)
            await asyncio.sleep(1_000)
        assert (len(mailer.attempts), await alerts(place, "mail_failing")) == (2, [])

    play(tmp_path, story)


def test_a_mail_that_is_cancelled_during_the_wait_for_the_disk_does_not_leave_in_place_of_the_next(tmp_path, mailer):
    async def story(place):
        first, second = [await booked_from_line(place, in_h=in_h) for in_h in (24, 30)]
        with place.stalled_disk():
            give_address(place)
            await asyncio.sleep(1)
            cancelling = asyncio.create_task(place.ask(Cancel(first)))
            await asyncio.sleep(1)
        await asyncio.gather(cancelling, asyncio.sleep(1))
        assert [letter.key for letter in mailer.letters] == [f"{second}/booked"]

    play(tmp_path, story)


def test_a_process_whose_lease_is_valid_sends(tmp_path, mailer, lease):
    async def story(place):
        await booked_from_line(place)
        assert place.node.lease is lease
        give_address(place)
        await asyncio.sleep(1)
        assert mailer.kinds == ["booked"]

    play(tmp_path, story)


def test_a_hanging_server_delays_no_booking(tmp_path, mailer):
    async def story(place):
        give_address(place)
        mailer.takes_s = 30
        await booked_from_line(place)
        await booked_from_line(place, in_h=30)
        assert (len(mailer.attempts), mailer.letters) == (1, [])

    play(tmp_path, story)


@pytest.mark.parametrize("is_cancelled", [False, True])
def test_a_mail_waits_for_the_disk_and_is_checked_again(tmp_path, mailer, is_cancelled):
    async def story(garage):
        reservation = await garage.ask(POINT, ReserveNow("ana", 3_600))
        await asyncio.sleep(500)
        with garage.stalled_disk():
            give_address(garage)
            await asyncio.sleep(1)
            cancelling = [asyncio.create_task(garage.ask(POINT, Cancel(reservation["id"])))] if is_cancelled else []
            await asyncio.sleep(1)
            assert mailer.attempts == []
        await asyncio.gather(*cancelling, asyncio.sleep(1))
        assert mailer.kinds == ([] if is_cancelled else ["no-show"])

    sites.play(tmp_path, story)


@pytest.mark.parametrize("reason", ["no lease", "fenced", "forked"])
def test_a_node_that_may_not_act_sends_nothing(tmp_path, mailer, lease, reason):
    async def story(place):
        give_address(place)
        await place.ask(ReserveNow("ana", 3_600))
        if reason == "no lease":
            lease.is_valid = False
        elif reason == "fenced":
            place.node.events.fenced()
        else:
            place.node.events.forked("a restored backup")
        await asyncio.sleep(600)
        assert mailer.attempts == []

    play(tmp_path, story)


def test_a_mail_that_cannot_be_made_stops_no_other(tmp_path, mailer, monkeypatch, caplog):
    async def story(place):
        give_address(place)
        with monkeypatch.context() as patch:
            tolerate(ZeroDivisionError)
            patch.setattr(sender, "compose", lambda *_: 1 / 0)
            await booked_from_line(place)
        await booked_from_line(place, in_h=30)
        assert "could not be made" in caplog.text and mailer.kinds == ["booked"] * 2
        caplog.clear()

    play(tmp_path, story)


def test_a_node_without_a_mailer_keeps_contacts_and_observes_nothing(tmp_path):
    async def story(place):
        address = give_address(place)
        await place.restart()
        assert (place.node.mail.contacts.get("ana").email, place.node.mail.sender) == (address, None)

    play(tmp_path, story)


def test_old_rows_are_deleted_unless_their_booking_lasts(tmp_path, mailer):
    async def story(place):
        give_address(place)
        lasting = await booked_from_line(place, in_h=30 * 24)
        await place.ask(Cancel(await booked_from_line(place)))
        await asyncio.sleep(8 * 86_400)
        recent = await booked_from_line(place)
        await place.ask(Cancel(recent))
        last = await booked_from_line(place)
        assert {row["booking_id"] for row in await exported(place, "sent_mail")} == {lasting, recent, last}
        assert mailer.kinds == ["booked"] * 4

    play(tmp_path, story)


def test_a_car_that_stays_for_over_a_week_is_told_once(tmp_path, mailer):
    async def story(place):
        give_address(place)
        await place.ask(ChangePoint(terms=(("max_window_s", 30 * 86_400),)))
        await place.ask(Cancel(await booked_from_line(place)))
        session = await place.ask(PlugIn("ana", duration_s=10 * 86_400))
        await asyncio.sleep(600)
        await place.ask(Meter(session["id"], 1_000, state="idle"))
        await asyncio.sleep(8 * 86_400)
        await booked_from_line(place, in_h=5 * 24)
        await asyncio.sleep(1)
        assert mailer.kinds == ["booked", "full", "booked"]
        assert len(await exported(place, "sent_mail")) == 2

    play(tmp_path, story)


def test_a_no_show_is_not_announced_while_the_station_is_offline(tmp_path, mailer):
    async def story(place):
        give_address(place)
        box = await place.box()
        await place.ask(ReserveNow("ana", 3_600))
        box.disconnect()
        await asyncio.sleep(100)
        assert mailer.attempts == []
        await asyncio.sleep(900)
        assert mailer.kinds == ["point-down", "lost"]

    virtual_site.play(tmp_path, story)


@pytest.mark.parametrize("table", ["contact", "waiting_entry", "sent_mail"])
@pytest.mark.usefixtures("mailer")
def test_a_driver_who_is_only_in_one_table_is_exported_and_erased(tmp_path, table):
    async def story(place):
        other = give_address(place, "rui")
        if table == "waiting_entry":
            window = {"start_ms": START_MS + HOUR_MS, "end_ms": START_MS + 2 * HOUR_MS}
            await place.ask(Reserve("rui", **window))
            await place.ask(ReserveAny("ana", point_id=POINT, wait=True, **window), status=202)
        else:
            give_address(place)
        if table == "sent_mail":
            await booked_from_line(place)
        assert len(await exported(place, table)) == 1
        await erase(place)
        with pytest.raises(DriverBlocked):
            give_address(place)
        assert await progress(place) == "done"
        assert await exported(place, table) == []
        assert not {column for column in columns_with(tmp_path, "ana") if column.startswith(table)}
        assert place.node.mail.contacts.get("rui").email == other

    play(tmp_path, story)


def test_a_driver_who_is_erased_during_a_mail_leaves_no_row(tmp_path, mailer):
    async def story(place):
        give_address(place)
        mailer.takes_s = 25
        await booked_from_line(place)
        await erase(place)
        assert await progress(place) == "done"
        assert await exported(place, "sent_mail") == await exported(place, "contact") == []

    play(tmp_path, story)


def test_a_late_erasure_keeps_the_contact_of_a_new_driver_with_that_name(tmp_path):
    async def story(place):
        await asyncio.sleep(600)
        address = give_address(place)
        await erase(place, ago_ms=300_000)
        assert await progress(place) == "done"
        assert place.node.mail.contacts.get("ana").email == address

    play(tmp_path, story)
