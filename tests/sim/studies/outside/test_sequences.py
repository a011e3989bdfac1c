"""The pure parts of sequences: the model, the windows that count as evidence, drawing and shrinking."""

from datetime import datetime, timezone
from random import Random

import pytest

from sim.studies.outside.model import Model
from sim.studies.outside.sequences.drawing import Action, Drawer, WindowKind
from sim.studies.outside.sequences.shrinking import shrink
from sim.studies.outside.windows import FREE_WINDOWS, HOUR, NIGHTS, Window

MIDNIGHT = datetime(2031, 6, 4).astimezone()


def hours(start, end):
    return Window(MIDNIGHT + start * HOUR, MIDNIGHT + end * HOUR)


@pytest.mark.parametrize(
    ("places", "windows", "excess"),
    [
        (1, [None, None], "AB"),
        (1, [hours(1, 3), hours(2, 4)], "AB"),
        (1, [hours(1, 3), hours(3, 4)], ""),
        (2, [hours(1, 2), hours(3, 4), hours(1, 4)], ""),
        (1, [hours(-2, 1), hours(-1, 1)], "AB"),
        (1, [hours(-2, -1), hours(-2, 1)], ""),
    ],
)
def test_only_certain_holders_of_one_coming_moment_exceed_the_places(places, windows, excess):
    model = Model(places, MIDNIGHT)
    for driver, window in zip("ABC", windows, strict=False):
        model.grant(driver, window)
    assert model.excess() == list(excess)
    model.doubt("A")
    assert model.excess() == []


@pytest.mark.parametrize(
    ("calendar", "window", "form", "is_carried"),
    [
        (FREE_WINDOWS, hours(10, 12), "%H", True),
        (FREE_WINDOWS, hours(10.5, 12), "%H", False),
        (FREE_WINDOWS, hours(10.5, 12), "%H:%M", True),
        (FREE_WINDOWS, hours(23, 25), "%H:%M", False),
        (FREE_WINDOWS, hours(23, 25), "%F %T", True),
        (FREE_WINDOWS, hours(23, 25), "%s000", True),
        (FREE_WINDOWS, hours(23, 25), "minutes=120", True),
        (FREE_WINDOWS, hours(23, 25), '"durationSeconds": 7200.0,', True),
        (FREE_WINDOWS, hours(23, 24.5), "hours=1.5", True),
        (FREE_WINDOWS, hours(23, 24.5), "hours=1", False),
        (FREE_WINDOWS, hours(23.5, 25.5), "hours=2", False),
        (FREE_WINDOWS, hours(10, 82), "minutes=0", False),
        (FREE_WINDOWS, hours(23, 25), "room=120", False),
        (NIGHTS, hours(12, 36), "%F", True),
        (NIGHTS, hours(12, 36), "day", True),
        (NIGHTS, hours(12, 84), f"day={MIDNIGHT:%F}&guests=3", False),
        (NIGHTS, hours(12, 84), "nights=3", True),
        (NIGHTS, hours(12, 84), "%d.%m.%Y", True),
        (NIGHTS, hours(12, 84), "%B %d, %Y", True),
        (NIGHTS, hours(12, 84), "%s", True),
    ],
)
def test_an_unusual_window_counts_only_if_the_request_shows_it(calendar, window, form, is_carried):
    assert calendar.is_carried(window, f"{window.start:{form}}&{window.end:{form}}") is is_carried


@pytest.mark.parametrize(("form", "is_carried"), [("%FT%T%z", True), ("%FT%T", False), ("%FT%TZ", False)])
def test_another_offset_counts_only_if_the_request_has_that_offset(form, is_carried):
    start = MIDNIGHT.replace(tzinfo=timezone(1.25 * HOUR))
    window = Window(start, start + HOUR)
    assert FREE_WINDOWS.is_carried(window, f"{window.start:{form}}&{window.end:{form}}") is is_carried


def test_the_seed_decides_a_sequence():
    drawers = [Drawer(Random(seed), WindowKind.USUAL, 2, {Action.BOOK, Action.MOVE}) for seed in (1, 1, 2)]
    first, same, other = (drawer.draw(is_reversed=False) for drawer in drawers)
    assert first == same != other


async def test_shrinking_keeps_only_the_steps_that_a_failure_needs():
    async def still_fails(steps):
        return {0, 7, 8} <= set(steps)

    assert await shrink(list(range(20)), still_fails) == [0, 7, 8, 19]
