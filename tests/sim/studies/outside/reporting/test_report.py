"""What a report says beside its verdict."""

from datetime import datetime

from sim.studies.outside.record import Kind
from sim.studies.outside.reporting.report import build_report
from sim.studies.outside.windows import DAY, Window
from tests.sim.studies.outside.records import OTHER, bench_of, bench_with, booking, point, race, reading, returning


def crowd():
    bay = point()
    return race(Kind.CROWD, booking(200, bay), booking(409, bay))


def report_of(bench, *races):
    return build_report("shop", "recarga run", bench, races)


async def test_a_pass_says_how_to_get_more_races():
    ample = bench_of(create=returning())
    scarce, _ = await bench_with(["p1"])
    planned = [crowd() for _ in range(ample.servers.settings.points)]
    assert "A rarer fault needs more races" in report_of(ample, *planned).sentence
    assert "the others were undecided" in report_of(ample, crowd()).sentence
    assert "each free point has only one race" in report_of(scarce, crowd()).sentence


def test_the_verdict_counts_what_it_leaves_out():
    bench = bench_of(create=returning())
    start = datetime(2030, 3, 4, 10).astimezone()
    for status in (200, 200, 409):
        unshown = booking(status, point())
        unshown.window = Window(start, start + DAY)
        bench.servers.history.append(unshown)
    report = report_of(bench, crowd(), race(Kind.CROWD, booking(503, point())))
    assert report.verdict == "PASS"
    for words in ("1 undecided race", "2 granted bookings", f"{len(report.untested)} cases"):
        assert words in report.sentence


def test_only_a_list_that_shows_a_grant_gives_a_time_of_listing():
    def listed_within_s(bay, is_taken):
        read = reading(bay, is_taken)
        read.call.target = OTHER
        return report_of(bench_of(create=returning()), race(Kind.CROWD, in_the_end=[read])).listed_within_s

    (won,) = crowd().points
    assert listed_within_s(won, True) == {OTHER: 100}
    assert listed_within_s(won, None) == {}
    assert listed_within_s(point(), False) == {}
