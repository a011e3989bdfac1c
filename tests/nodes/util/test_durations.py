"""One grammar reads the durations of all options, forms, scenarios and limits."""

from datetime import timedelta
from random import Random

import pytest
import typer

from nodes.auth.commands import _seconds
from nodes.clients.times import parse_duration_s
from nodes.features.history.archiver import parse_keep_history
from nodes.util.command_line import seconds_parser
from nodes.util.durations import seconds_of
from sim.scenario.durations import with_plain_durations
from sim.scenario.limits.parser import parse_limit

_ARGUMENTS = {"w": "weeks", "d": "days", "h": "hours", "m": "minutes", "min": "minutes", "s": "seconds"}
_READERS = (
    parse_duration_s,
    _seconds,
    seconds_parser(is_whole=True),
    lambda text: parse_keep_history(text, may_be_short=True),
    lambda text: with_plain_durations({"for_s": text})["for_s"],
    lambda text: parse_limit(f"p99 < {text.lower()}").right.value / 1000,
    lambda text: parse_limit(f"errors < 1 from {text.lower()} until 9y").figures[0].window_s[0],
)


def test_every_reader_agrees_with_timedelta_on_drawn_durations():
    draw = Random(1)
    for _ in range(200):
        parts = [(draw.randint(1, 60), unit) for unit in draw.sample(sorted(_ARGUMENTS), draw.randint(1, 4))]
        text = draw.choice(("", " ")).join(f"{number}{draw.choice(('', ' '))}{unit}" for number, unit in parts)
        text = draw.choice((text, text.upper()))
        expected = sum(timedelta(**{_ARGUMENTS[unit]: number}).total_seconds() for number, unit in parts)
        assert [read(text) for read in _READERS] == [expected] * len(_READERS), text


@pytest.mark.parametrize("text", ["1h30m", "1h30", "1 h 30", "1,5h", "1.5 h", "90min", "5400000ms"])
def test_every_reader_takes_every_spelling(text):
    assert [read(text) for read in _READERS] == [5_400] * len(_READERS)


@pytest.mark.parametrize("text", ["", "5", "1h5", "1,500s", "1 30m", "-5m", "5 mo", "1e3s", "٥m", "1s" * 5])  # noqa: RUF001
def test_an_unclear_text_is_no_duration(text):
    assert seconds_of(text) is None


def test_an_option_in_seconds_takes_bare_numbers_within_its_bounds():
    parse = seconds_parser(1, 60, is_whole=True)
    assert [parse(text) for text in ("1", "60", "1m", 30)] == [1, 60, 60, 30]
    for text, message in {"0": "at least 1 s", "61s": "at most 60 s", "1.5": "whole", "nan": "1h30m"}.items():
        with pytest.raises(typer.BadParameter, match=message):
            parse(text)
