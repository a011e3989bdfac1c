"""Every right server passes, whatever its shape, and every planted bug fails."""

import asyncio
import subprocess
from contextlib import nullcontext
from pathlib import Path

import pytest

from sim.errors import TargetError
from sim.scenario.schema import Scenario
from sim.studies.outside import trial
from sim.studies.outside.adapter import load_adapter
from sim.studies.outside.checks import Check
from sim.studies.outside.run import run_races
from tests.sim.studies.outside.halls import Halls, Shape
from tests.sim.studies.outside.servers import serving
from tests.support.pairs import all_pairs

pytestmark = pytest.mark.slow

BOOKS = ("places", "windows", "slots", "nights")
TRAITS = ((1, 3), (False, True), (None, "id"), (0, 12))
SHAPES = [Shape(*choice) for choice in all_pairs(BOOKS, *TRAITS)]
WINDOW_BUGS = ("begun", "midnight", "month-end", "days", "half-hour", "offset", "within", "around")
SEEDS = [1, *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(2, 6))]


def scenario_for(halls, seed=1, **settings):
    halls.shape.write_adapter()
    race = {"adapter": "halls.py", "points": 2, "crowd": 3, "sync_s": 0, "churn_s": 0} | settings
    return Scenario.model_validate({"name": "halls", "seed": seed, "time": {"duration_s": 40}, "race": race})


@pytest.fixture
def run(monkeypatch):
    """Have a function that plays a whole run, with a kill, against a server in this process."""

    async def play(halls, seed=1, **settings):
        monkeypatch.setattr(trial, "open_session", lambda: nullcontext(halls))
        monkeypatch.setattr(trial, "Process", lambda *_: halls)
        scenario = scenario_for(halls, seed, kills=1, servers=[{"url": halls.url, "start": "halls"}], **settings)
        return await run_races(scenario, [], "recarga run", Path("out"))

    return play


def with_verdict(report, verdict):
    return [check.promise for check in report.checks if check.verdict == verdict]


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("shape", SHAPES, ids=str)
async def test_a_right_server_passes(run, shape, seed):
    halls = Halls(shape)
    report = await run(halls, seed)
    assert report.verdict == "PASS", report.sentence
    assert {Check.CHECKED, Check.KEPT, Check.DURABLE} <= set(with_verdict(report, "PASS"))
    assert not [note for note in report.untested if note.startswith(("windows", "repeated"))]
    assert not report.warnings
    assert bool(halls.bookings) == (shape.cancels_by is None)


@pytest.mark.parametrize("books", BOOKS)
async def test_a_right_server_with_few_points_of_several_places_passes_the_churn(run, books):
    report = await run(Halls(Shape(books, places=2, fixed_points=2)), churn_s=0.5, crowd=8)
    assert report.verdict == "PASS", report.sentence


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize(
    ("shape", "untested"),
    [
        (Shape("no-offset"), "another UTC offset"),
        (Shape("false-offset"), "another UTC offset"),
        (Shape("whole-hours"), "cross midnight"),
        (Shape("slots", is_declared=False), "lists"),
        (Shape("nights", is_declared=False), "lists"),
        (Shape(cancels_by="driver"), "lists"),
        (Shape(cancels_by="point"), "repeated cancellations"),
        (Shape(cancels_by="point", fixed_points=1), "repeated cancellations"),
        (Shape("places", cancels_by="point"), "repeated cancellations"),
    ],
    ids=str,
)
async def test_an_adapter_that_sends_less_than_it_gets_causes_no_false_alarm(run, shape, untested, seed):
    report = await run(Halls(shape), seed)
    assert report.verdict == "PASS", report.sentence
    assert untested in " ".join(report.untested)
    assert (Check.REPEATED in with_verdict(report, "NO DATA")) == (untested == "repeated cancellations")


async def test_windows_outside_the_opening_hours_are_listed_as_not_tested(run):
    report = await run(Halls(Shape(), is_open=lambda start, end: start.date() == end.date()))
    (note,) = (note for note in report.untested if note.startswith("windows"))
    assert report.verdict == "PASS"
    assert note.startswith("windows that cross midnight, or last several days, or cross a month's end")
    assert "the server answered 409" in note


def planted_bugs():
    for shape in (Shape(), Shape(places=3, fixed_points=2), Shape(cancels_by=None, fixed_points=12)):
        yield from ((shape, bug, Check.CHECKED) for bug in (*WINDOW_BUGS, "move", "refused-move"))
    yield Shape("places"), "same-id", Check.KEPT
    yield Shape("slots"), "move", Check.CHECKED
    yield Shape("nights"), "month-end", Check.CHECKED
    yield Shape("nights"), "begun", Check.CHECKED
    for books, places, points in all_pairs(BOOKS, (1, 3), (0, 12)):
        shape = Shape(books, places, fixed_points=points)
        yield from ((shape, bug, Check.REPEATED) for bug in ("repeat", "cancel-again"))
    of_places = [Shape(*choice) for choice in all_pairs(["places"], *TRAITS)]
    for shape in (*of_places, *(Shape(books) for books in BOOKS if books != "places")):
        yield shape, "shared-file", Check.KEPT
        yield shape, "no-disk", Check.DURABLE


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize(("shape", "bug", "check"), list(planted_bugs()), ids=str)
@pytest.mark.nightly_but_one_in(4)
async def test_a_planted_bug_fails(run, shape, bug, check, seed):
    report = await run(Halls(shape, bug), seed)
    assert with_verdict(report, "FAIL") == [check], report.sentence


@pytest.mark.parametrize("has_lists", [False, True])
@pytest.mark.parametrize(("bug", "verdict"), [("", "PASS"), ("no-disk", "FAIL")])
async def test_a_kill_checks_earlier_bookings_when_no_point_is_free(run, has_lists, bug, verdict):
    report = await run(Halls(Shape("places", 4, has_lists, cancels_by=None, fixed_points=1), bug))
    assert report.verdict == verdict, report.sentence
    assert Check.DURABLE in with_verdict(report, verdict)


@pytest.mark.parametrize(
    ("shape", "bug", "commands", "holders"),
    [
        (Shape(), "midnight", 2, 2),
        (Shape(), "move", 3, 2),
        (Shape("places"), "cancel-again", 5, 2),
        (Shape(places=20), "half-hour", 2, 21),
        pytest.param(Shape(), "begun", 2, 2, marks=pytest.mark.long),
        pytest.param(Shape(), "beginning", 2, 2, marks=pytest.mark.long),
    ],
    ids=str,
)
def test_the_shortest_sequence_overbooks_a_fresh_point_from_a_shell(shape, bug, commands, holders):
    halls = Halls(shape, bug)
    with serving(halls) as urls:
        report = asyncio.run(run_races(scenario_for(halls), urls, "recarga run", Path("out")))
        script = "\n".join(report.violations[0].curl)
        halls.bookings.clear()
        done = subprocess.run(["sh", "-c", script], capture_output=True, text=True)
    assert script.count("curl ") == 1 + commands, script
    assert (len(halls.bookings), done.stderr) == (holders, ""), script
    assert done.stdout.endswith(" 200\n")
    assert "python" not in script.partition("NOW=")[2], "an interpreter's start may take until the window has begun"


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("BOOKS = 'slots'", "expected BOOKS"),
        ("import datetime; BOOKS = datetime.timedelta(0)", "expected BOOKS"),
        ("async def move(http, point, reservation, start, end): ...", "reserve needs the parameters"),
    ],
)
def test_a_wrong_declaration_is_refused(line, words):
    Shape("places").write_adapter()
    Path("halls.py").write_text(f"{Path('halls.py').read_text()}\n{line}")
    with pytest.raises(TargetError, match=words):
        load_adapter("halls.py")
