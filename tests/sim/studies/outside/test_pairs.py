"""Races of two steps, the time budget, and what a pass rules out."""

import asyncio
import socket

import pytest

from sim.scenario.race import RaceSettings
from sim.studies.outside import reuse
from sim.studies.outside.checks import Check, violations_of
from sim.studies.outside.corking import CORK, Cork, new_socket
from sim.studies.outside.record import Kind
from sim.studies.outside.reporting.confidence import ruled_out
from tests.sim.studies.outside.halls import Halls, Shape, pause
from tests.sim.studies.outside.records import booking, cancel, point, race

pytestmark = pytest.mark.slow


class RacyHalls(Halls):
    """A server that is right for one request at a time, and pauses between a read and a write in one route."""

    def __init__(self, shape, fault=""):
        super().__init__(shape)
        self.fault = fault
        self.crowds = 0

    async def respond(self, route, fields):
        faulty = getattr(self, f"{route}_{self.fault}", None)
        if faulty is None:
            return await super().respond(route, fields)
        result = await faulty(fields)
        return 409 if result is False else 200, {"id": result}

    async def _book_unless(self, fields, is_guarded):
        new = fields | {"id": next(self._numbers)}
        if not self._fits(new):
            return False
        seen = set(self.bookings)
        await pause()
        rivals = [old for number, old in self.bookings.items() if number not in seen]
        if any(map(is_guarded, rivals)) and not self._fits(new):
            return False
        self.bookings[new["id"]] = new
        return new["id"]

    async def book_unique_start(self, fields):
        return await self._book_unless(fields, lambda old: old["start"] == fields["start"])

    async def book_lock_per_day(self, fields):
        return await self._book_unless(fields, lambda old: old["start"][:10] == fields["start"][:10])

    async def move_lets_go(self, fields):
        if (old := self.bookings.pop(fields["id"], None)) is None:
            return False
        await pause()
        fits = self._fits(old | fields)
        self.bookings[fields["id"]] = old | fields if fits else old
        return fits

    async def move_revives(self, fields):
        await asyncio.sleep(0)  # as in the other routes, so that the order of sending decides
        if (old := self.bookings.get(fields["id"])) is None:
            return False
        await pause()
        fits = self._fits(old | fields)
        if fits:
            self.bookings[fields["id"]] = old | fields
        return fits

    async def move_unchecked_at_night(self, fields):
        if fields["id"] in self.bookings and fields["start"][11:13] == "00":
            await pause()
            self.bookings[fields["id"]] |= fields
            return True
        return self.move(fields)

    async def book_rare(self, fields):
        held = [old for old in self.bookings.values() if old["hall"] == fields["hall"]]
        number = self.book(fields)
        if number is False and held[0].get("is_new"):
            held[0]["is_new"] = False
            self.crowds += 1
            return self.crowds == 40 and next(self._numbers)
        if number is not False:
            stored = self.bookings[number]
            stored["is_new"] = True
            await pause()
            stored["is_new"] = False
        return number


def failed(report):
    return [check.promise for check in report.checks if check.verdict == "FAIL"]


@pytest.mark.parametrize(("places", "fixed_points"), [(1, 0), (3, 0), (1, 12)])
@pytest.mark.parametrize(
    ("books", "fault", "words", "check"),
    [
        ("nights", "unique_start", "Race of two bookings", Check.ONE_WINNER),
        ("windows", "lock_per_day", "Race of", Check.ONE_WINNER),
        ("slots", "lets_go", "Race of a booking and a move", Check.ONE_WINNER),
        ("windows", "revives", "Race of a cancellation and a move: a place stayed taken", Check.FREED),
    ],
)
async def test_a_race_of_two_steps_fails(run, places, fixed_points, books, fault, words, check):
    report = await run(RacyHalls(Shape(books, places, fixed_points=fixed_points), fault))
    assert failed(report) == [check], report.sentence
    assert report.sentence.startswith(words)


async def test_a_failure_that_needs_no_race_is_not_called_a_race(run):
    report = await run(RacyHalls(Shape(), "unchecked_at_night"))
    assert failed(report) == [Check.CHECKED]
    assert "this is no race" in report.sentence


async def test_a_server_with_fewer_places_than_its_adapter_says_has_lost_no_place(run):
    halls = Halls(Shape("places", places=2))
    halls.create = lambda fields: halls.places.setdefault(fields["hall"], 2) + 1
    report = await run(halls)
    assert not report.sentence.startswith("Race of")
    assert any("without any race" in warning for warning in report.warnings)


async def test_a_pass_names_the_kinds_of_race_and_its_bound(run):
    report = await run(Halls(Shape(places=2)), points=80)
    kinds = {races.kind: races for races in report.races}
    assert report.verdict == "PASS"
    assert "rules out a fault that strikes once in 27 races of a crowd" in report.sentence
    assert kinds["a crowd for one point"].played == 80
    assert {"two moves", "two cancellations", "one cancellation sent twice", "a booking and a move"} <= set(kinds)
    assert all(kind in report.sentence for kind in kinds)


@pytest.mark.parametrize("races", [1, 80, 3_590])
def test_the_bound_is_the_rarest_fault_that_escapes_in_at_most_one_run_of_twenty(races):
    once_in = ruled_out(races)
    assert (1 - 1 / once_in) ** races <= 0.05 < (1 - 1 / (once_in + 1)) ** races


@pytest.mark.parametrize(
    "shape", [Shape("places"), Shape("places", cancels_by=None), Shape("places", fixed_points=2)], ids=str
)
async def test_only_further_races_find_a_rare_fault(run, shape):
    assert (await run(RacyHalls(shape, "rare"))).verdict == "PASS"
    assert failed(await run(RacyHalls(shape, "rare"), budget_s=100)) == [Check.ONE_WINNER]


@pytest.mark.parametrize(("books", "least_races"), [("places", 10), ("slots", 50)])
async def test_further_races_use_later_days_and_end_at_a_number_of_points(run, monkeypatch, books, least_races):
    monkeypatch.setattr(reuse, "CREATED_MAX", 40)
    halls = Halls(Shape(books, cancels_by=None))
    halls.is_open = lambda start, _end: start.year == 1970 or (start - start.now(start.tzinfo)).days < 14
    report = await run(halls, budget_s=100)
    assert report.verdict == "PASS", report.sentence
    assert len(halls.places) == 40
    assert report.races[0].played >= least_races


@pytest.mark.parametrize("shape", [Shape(), Shape("places", 3, has_lists=True)], ids=str)
async def test_further_races_use_cancelled_points_again(run, shape):
    short = Halls(shape)
    long = Halls(shape)
    planned = await run(short)
    report = await run(long, budget_s=1)
    assert report.verdict == "PASS", report.sentence
    assert report.races[0].played > planned.races[0].played
    assert len(long.places) <= len(short.places) + 30
    assert not long.bookings


@pytest.mark.parametrize(
    ("keys", "left_s", "budget_s"),
    [({}, 30, 10), ({}, 4, 4), ({"points": 80}, 30, 0), ({"points": 80, "budget_s": 60}, 30, 60)],
)
def test_an_explicit_number_of_points_has_no_budget_unless_that_is_set_too(keys, left_s, budget_s):
    assert RaceSettings(**keys).budget_within(left_s) == budget_s


@pytest.mark.parametrize(("status", "summaries"), [(200, 0), (500, 0), (409, 1)])
def test_a_driver_whose_cancellation_is_refused_still_holds_the_place(status, summaries):
    bay = point()
    first = booking(200, bay)
    cancel(first, 2, status)
    violations = violations_of([race(Kind.CHURN, first, booking(200, bay, sent_s=4))])
    assert ["cancellation in between was refused" in found.summary for found in violations] == [True] * summaries


async def test_a_refused_cancellation_proves_nothing_if_another_day_was_cancelled_by_the_points_name(run):
    report = await run(Halls(Shape(cancels_by="point", fixed_points=1)), crowd=8)
    assert report.verdict == "PASS", report.sentence
    assert "0 known reservations" not in report.left_behind


@pytest.mark.parametrize(("sent_s", "check"), [(0, Check.ONE_WINNER), (2, Check.CHECKED)])
def test_a_probe_of_a_point_that_was_raced_for_shows_no_missing_check(sent_s, check):
    bay = point()
    booking(200, bay)
    booking(409, bay, sent_s=sent_s)
    (violation,) = violations_of([race(Kind.PROBE, booking(200, bay, sent_s=5))])
    assert violation.check is check


@pytest.mark.skipif(not hasattr(socket, "TCP_CORK"), reason="only Linux can cork a socket")
@pytest.mark.parametrize("is_racing", [False, True])
@pytest.mark.parametrize(("method", "data"), [("send", b"request"), ("sendmsg", [b"head", b"ers"])])
async def test_only_the_request_of_a_race_is_held_back_for_a_moment(is_racing, method, data):
    with (
        socket.create_server(("127.0.0.1", 0)) as server,
        new_socket((socket.AF_INET, socket.SOCK_STREAM, 0)) as sender,
    ):
        sender.connect(server.getsockname())
        if is_racing:
            CORK.set(Cork({}, 0))
        assert getattr(sender, method)(data) == 7
        assert sender.getsockopt(socket.IPPROTO_TCP, socket.TCP_CORK) == is_racing
        await pause()
        assert not sender.getsockopt(socket.IPPROTO_TCP, socket.TCP_CORK)


class AnyName(dict):
    def __missing__(self, _):
        return 1


@pytest.mark.parametrize(("has_one_book", "warnings"), [(False, 1), (True, 0)])
async def test_servers_that_take_any_name_share_a_point_only_if_they_know_its_grants(run, has_one_book, warnings):
    one = Halls(Shape("places"))
    other = one if has_one_book else Halls(Shape("places"))
    one.places = AnyName()
    other.places = AnyName()
    report = await run(one, other)
    assert (report.verdict, len(report.warnings)) == ("PASS", warnings), report.sentence


async def test_servers_that_share_their_points_but_not_their_bookings_fail(run):
    one = Halls(Shape("places"))
    other = Halls(Shape("places"))
    other.places = one.places
    for halls in (one, other):
        halls.book = lambda fields, book=halls.book: fields["hall"] in one.places and book(fields)
    assert failed(await run(one, other)) == [Check.ONE_WINNER]
