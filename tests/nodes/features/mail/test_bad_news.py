"""Mail about bookings that are cancelled, moved, lost or blocked."""

import asyncio
from dataclasses import replace

import pytest

from nodes.domain.commands import (
    Cancel,
    ChangePoint,
    ClearFault,
    MoveReservation,
    ReportFault,
    Reserve,
    ReserveAny,
    ReserveNow,
    StartReservation,
    Stop,
)
from nodes.ports import ContentRefused, MailFailure
from nodes.requests.actions import LeaveLine, PlanTrip, ReserveWeekly, StopWish
from nodes.requests.request import Request
from tests.nodes.features.history.erasures import erase, progress
from tests.nodes.features.mail.mailing import HOUR_MS, give_address, play
from tests.nodes.features.site_power import garage as sites
from tests.nodes.features.site_power.garage import SITE, Garage
from tests.nodes.features.stations import virtual_site
from tests.nodes.features.stations.virtual_site import POINT, START_MS, VERSIONS, charging

pytestmark = pytest.mark.slow

FIRST = "server1.p1"
SECOND = "server1.p2"
DOWN = MailFailure("no usable connection")


def window(in_h=24):
    return {"start_ms": START_MS + in_h * HOUR_MS, "end_ms": START_MS + (in_h + 1) * HOUR_MS}


def in_garage(folder, story):
    """Run a test at a site of two points, where ana has an address."""

    async def with_site(garage):
        garage.define(name="Works", limit_w=100_000, time_zone="America/Recife")
        give_address(garage)
        await story(garage)

    sites.play(folder, with_site)


async def any_point(garage, in_h=24, **more):
    return await garage.ask(SITE, ReserveAny("ana", site_id=SITE, **window(in_h), **more))


async def restart(garage):
    await garage.node.stop()
    await garage.start()


async def ana_waits(garage):
    for point_id in garage.points:
        await garage.ask(point_id, Reserve(point_id, **window()))
    return await any_point(garage, wait=True)


@pytest.mark.parametrize("by_operator", [True, False])
@pytest.mark.parametrize("is_entry", [True, False])
def test_only_a_cancellation_by_an_operator_is_mailed(tmp_path, mailer, by_operator, is_entry):
    async def story(garage):
        if is_entry:
            entry = await ana_waits(garage)
            await garage.ask(entry["id"], LeaveLine(entry["id"], by_operator=by_operator))
        else:
            await garage.ask(FIRST, Cancel((await any_point(garage))["id"], by_operator=by_operator))
        await asyncio.sleep(10)
        await restart(garage)
        await asyncio.sleep(10)
        assert mailer.kinds == (["cancelled"] if by_operator else [])
        for letter in mailer.letters:
            assert "from Tue 2026-05-05 04:00 to Tue 2026-05-05 05:00" in letter.text
            assert "http://server1/ui/#/mine" in letter.text

    in_garage(tmp_path, story)


@pytest.mark.parametrize("is_entry", [True, False])
def test_a_cancellation_that_ends_a_move_is_mailed_as_a_move(tmp_path, mailer, is_entry):
    async def story(garage):
        if is_entry:
            entry = await ana_waits(garage)
            await garage.ask(entry["id"], LeaveLine(entry["id"], by_operator=True, is_moved=True))
        else:
            await garage.ask(FIRST, Cancel((await any_point(garage))["id"], by_operator=True, is_moved=True))
        await asyncio.sleep(10)
        (letter,) = mailer.letters
        assert letter.subject.startswith("The operator has moved your booking at ")
        assert "cancelled" not in letter.text

    in_garage(tmp_path, story)


def test_a_series_is_one_mail_and_counts_once_against_the_hourly_limit(tmp_path, mailer):
    async def story(garage):
        give_address(garage, language="pt")
        *series, single = [await any_point(garage, in_h=24 + 168 * week) for week in range(12)]
        for reservation in series:
            await garage.ask(FIRST, Cancel(reservation["id"], by_operator=True))
        await asyncio.sleep(10)
        (letter,) = mailer.letters
        assert letter.subject.endswith("ter. 05/05/2026 04:00 e mais 10")
        assert letter.text.count("Garage: de ter.") == 11
        await garage.ask(FIRST, Cancel(single["id"], by_operator=True))
        await asyncio.sleep(10)
        assert mailer.kinds == ["cancelled"] * 2

    in_garage(tmp_path, story)


@pytest.mark.parametrize("failure", [ReportFault("cable"), ChangePoint(retired=True)])
def test_moved_reservations_are_one_mail_and_none_says_lost(tmp_path, mailer, failure):
    async def story(garage):
        await any_point(garage)
        await any_point(garage, in_h=48)
        await garage.ask(FIRST, failure)
        await asyncio.sleep(10)
        await restart(garage)
        await asyncio.sleep(10)
        assert mailer.kinds == ["moved"]
        assert mailer.letters[0].text.count("is reserved for you") == 2

    in_garage(tmp_path, story)


@pytest.mark.parametrize("outcome", ["moved", "expired", "lost"])
def test_a_driver_without_another_point_is_first_in_line_and_hears_how_that_ends(tmp_path, mailer, outcome):
    async def story(garage):
        await any_point(garage)
        other = await garage.ask(SECOND, Reserve("rui", **window()))
        await garage.ask(FIRST, ReportFault("cable"))
        await restart(garage)
        await asyncio.sleep(10)
        assert "first in line" in mailer.letters[0].text
        if outcome == "moved":
            await garage.ask(SECOND, Cancel(other["id"]))
        elif outcome == "lost":
            garage.node.sites.define([], [SITE])
        else:
            await garage.ask(SECOND, ReportFault("cable"))
            await asyncio.sleep(25 * 3_600)
        await asyncio.sleep(10)
        assert mailer.kinds == ["lost", outcome]

    in_garage(tmp_path, story)


def test_first_in_line_is_not_mailed_once_the_driver_has_a_point(tmp_path, mailer):
    async def story(garage):
        mailer.failures[""] = DOWN
        await any_point(garage)
        other = await garage.ask(SECOND, Reserve("rui", **window()))
        await garage.ask(FIRST, ReportFault("cable"))
        await asyncio.sleep(10)
        await garage.ask(SECOND, Cancel(other["id"]))
        mailer.failures.clear()
        await asyncio.sleep(120)
        assert mailer.kinds == ["moved"]

    in_garage(tmp_path, story)


def test_all_named_reservations_of_a_retired_point_are_mailed_as_lost(tmp_path, mailer):
    async def story(garage):
        other = give_address(garage, "rui")
        await garage.ask(FIRST, Reserve("ana", **window()))
        await garage.ask(FIRST, Reserve("rui", **window(48)))
        await garage.ask(FIRST, ChangePoint(retired=True))
        await asyncio.sleep(10)
        assert mailer.kinds == ["lost", "lost"]
        assert mailer.letters[1].to == other

    in_garage(tmp_path, story)


@pytest.mark.parametrize("is_repaired", [False, True])
def test_a_broken_named_point_is_announced_three_days_ahead_unless_it_is_repaired(tmp_path, mailer, is_repaired):
    async def story(garage):
        await garage.ask(FIRST, Reserve("ana", **window(73)))
        await garage.ask(FIRST, ReportFault("cable"))
        await asyncio.sleep(3_500)
        assert mailer.kinds == []
        if is_repaired:
            await garage.ask(FIRST, ClearFault())
        await asyncio.sleep(200)
        assert mailer.kinds == ([] if is_repaired else ["point-down"])

    in_garage(tmp_path, story)


@pytest.mark.parametrize(("in_h", "down_h", "kinds"), [(24, 0, ["cancelled"]), (24, 26, []), (200, 80, [])])
def test_a_cancellation_is_mailed_after_a_restart_while_it_is_of_interest(tmp_path, mailer, in_h, down_h, kinds):
    async def story(garage):
        await garage.ask(FIRST, Cancel((await any_point(garage, in_h))["id"], by_operator=True))
        await garage.node.stop()
        assert mailer.attempts == []
        await asyncio.sleep(down_h * 3_600)
        await garage.start()
        await asyncio.sleep(10)
        assert mailer.kinds == kinds

    in_garage(tmp_path, story)


def test_the_first_start_with_mail_sends_no_old_news(tmp_path, mailer, monkeypatch):
    async def story(garage):
        await garage.ask(FIRST, Reserve("ana", **window()))
        await garage.ask(FIRST, ChangePoint(retired=True))
        await asyncio.sleep(10)
        garage.mailer = mailer
        for _ in range(2):
            await restart(garage)
            await asyncio.sleep(10)
        assert mailer.attempts == []

    monkeypatch.setattr(Garage, "mailer", None)
    in_garage(tmp_path, story)


def test_a_driver_who_waits_for_over_a_week_is_told_once(tmp_path, mailer):
    async def story(garage):
        await any_point(garage, in_h=500)
        await garage.ask(SECOND, Reserve("rui", **window(500)))
        await garage.ask(FIRST, ChangePoint(retired=True))
        await asyncio.sleep(8 * 86_400)
        await garage.ask(SECOND, Cancel((await any_point(garage, in_h=300))["id"], by_operator=True))
        await asyncio.sleep(10)
        await restart(garage)
        await asyncio.sleep(10)
        assert mailer.kinds == ["lost", "cancelled"]

    in_garage(tmp_path, story)


def test_an_erased_driver_gets_no_news(tmp_path, mailer):
    async def story(place):
        give_address(place)
        mailer.failures[""] = DOWN
        await place.ask(Cancel((await place.ask(Reserve("ana", **window())))["id"], by_operator=True))
        await erase(place)
        assert await progress(place) == "done"
        mailer.failures.clear()
        await asyncio.sleep(120)
        assert mailer.letters == []

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize(
    ("next_driver", "is_unplugged", "mails"),
    [
        ("rui", False, [("ana", "overstay"), ("rui", "blocked"), ("rui", "lost")]),
        ("rui", True, [("rui", "no-show")]),
        (None, False, []),
    ],
)
def test_a_car_that_overstays_causes_mail_to_both_drivers(tmp_path, mailer, version, next_driver, is_unplugged, mails):
    async def story(place):
        give_address(place)
        give_address(place, "rui")
        box, _ = await charging(place, version)
        await box.end(5_000)
        await box.shows("Available" if is_unplugged else "Finishing")
        if next_driver is not None:
            await place.ask(Reserve(next_driver, **window(2)), POINT)
        await asyncio.sleep(3_600)
        assert mailer.kinds == []
        for _ in range(60):
            await asyncio.sleep(60)
            await box.call("Heartbeat")
        assert [(letter.to.partition("@")[0], letter.kind) for letter in mailer.letters] == mails

    virtual_site.play(tmp_path, story)


def test_each_new_time_from_an_operator_is_mailed_and_the_drivers_own_is_not(tmp_path, mailer):
    async def story(garage):
        held = await any_point(garage)
        for in_h, by_operator in ((25, True), (26, None), (25, True)):
            await garage.ask(FIRST, MoveReservation(held["id"], **window(in_h), by_operator=by_operator))
            await asyncio.sleep(5)
        await restart(garage)
        await asyncio.sleep(5)
        assert mailer.kinds == ["changed", "changed"]

    in_garage(tmp_path, story)


@pytest.mark.parametrize(
    ("end", "kinds"),
    [
        (Stop, []),
        (lambda session_id: Stop(session_id, by_operator=True), ["interrupted"]),
        (lambda _: ReportFault("burnt"), ["interrupted"]),
        (lambda _: ChangePoint(retired=True), ["interrupted"]),
    ],
)
def test_the_end_of_a_charge_is_mailed_unless_the_driver_has_stopped(tmp_path, mailer, end, kinds):
    async def story(garage):
        held = await garage.ask(FIRST, Reserve("ana", **window(0)))
        session = await garage.ask(FIRST, StartReservation(held["id"]))
        await garage.ask(FIRST, end(session["id"]))
        await asyncio.sleep(5)
        await restart(garage)
        await asyncio.sleep(5)
        assert mailer.kinds == kinds

    in_garage(tmp_path, story)


@pytest.mark.parametrize("is_of_all_mails", [True, False])
def test_a_refused_content_is_given_up_only_if_other_mails_get_through(tmp_path, mailer, is_of_all_mails):
    async def story(garage):
        refused = "" if is_of_all_mails else give_address(garage)
        mailer.failures[refused] = ContentRefused("554 not verified", is_of_server=False, is_final=True)
        give_address(garage, "bia")
        for driver_id in ("ana", "bia"):
            held = await garage.ask(FIRST, Reserve(driver_id, **window()))
            await garage.ask(FIRST, Cancel(held["id"], by_operator=True))
        await asyncio.sleep(300)
        kinds = [alert["kind"] for alert in await garage.node.alerts.read()]
        assert ("mail_failing" in kinds) == is_of_all_mails
        mailer.failures.clear()
        await asyncio.sleep(120)
        assert len(mailer.letters) == (2 if is_of_all_mails else 1)

    in_garage(tmp_path, story)


def test_a_driver_is_told_why_a_repair_has_cancelled_a_reservation(tmp_path, mailer):
    async def story(garage):
        garage.define(name="Works", limit_w=100_000, max_parallel_reservations=1)
        await garage.ask(FIRST, Reserve("ana", **window()))
        await garage.ask(FIRST, ReportFault("burnt"))
        await any_point(garage)
        await garage.ask(FIRST, ClearFault())
        await asyncio.sleep(5)
        assert "reached the site's limit" in mailer.letters[-1].text

    in_garage(tmp_path, story)


@pytest.mark.parametrize("by_operator", [True, False])
@pytest.mark.parametrize(("language", "subject"), [("en", "The operator has reserved"), ("pt", "O operador reservou")])
@pytest.mark.parametrize(
    ("place", "wish"),
    [
        (FIRST, Reserve("ana", **window())),
        (FIRST, ReserveNow("ana", 3_600)),
        (SITE, ReserveAny("ana", site_id=SITE, **window())),
        (SITE, ReserveWeekly("ana", SITE, None, ("tue", "wed"), "08:00", "09:00", "2026-05-05", "2026-05-13")),
        ("server1", PlanTrip("ana", (StopWish(**window(), points=(FIRST,)), StopWish(**window(30), points=(SECOND,))))),
    ],
)
def test_only_a_booking_by_an_operator_is_mailed_and_only_once(
    tmp_path, mailer, place, wish, language, subject, by_operator
):
    async def story(garage):
        give_address(garage, language=language)
        await garage.node.handle(Request(place, replace(wish, by_operator=by_operator), "key"))
        await asyncio.sleep(10)
        await restart(garage)
        await asyncio.sleep(10)
        assert mailer.kinds == (["booked"] if by_operator else [])
        assert all(letter.subject.startswith(subject) for letter in mailer.letters)

    in_garage(tmp_path, story)
