"""Users' schedulers: loading them, checking their results, and falling back."""

import asyncio
import re
import signal
import sys
import threading
from decimal import Decimal
from pathlib import Path

import pytest
from typer.testing import CliRunner

from nodes.runtime.cli import app
from nodes.sites.decision import Decider, decide
from nodes.sites.own_schedulers import SchedulerError, check_name, load_scheduler, load_schedulers
from nodes.sites.schedulers import SCHEDULERS, fair, first_come
from nodes.sites.situation import Car, Situation

CARS = [Car("a", 0, 1_400, 7_000, charged_wh=9_000), Car("b", 1, 1_400, 7_000, charged_wh=2_000)]
NOW = Situation(0, 60, CARS, [9_000.0])


def test_the_example_of_the_manual_runs(tmp_path):
    page = (Path(__file__).parents[3] / "docs/guides/choose_a_scheduler.md").read_text()
    [source] = re.findall(r"```python\n(.*?)```", page, re.DOTALL)
    (tmp_path / "mine.py").write_text(source)
    assert len(source.splitlines()) <= 10
    assert decide(load_scheduler("mine.py:emptiest_first", tmp_path), NOW) == ({"b": 7_000, "a": 2_000}, None)


@pytest.mark.parametrize(
    ("result", "problem"),
    [
        ({"a": float("nan")}, "gave a nan, which is not a number of watts"),
        ({"a": float("inf")}, "gave a inf, which is not a number of watts"),
        ({"a": "7000"}, "gave a '7000', which is not a number of watts"),
        ({"a": True}, "gave a True, which is not a number of watts"),
        ({"a": None}, "gave a None, which is not a number of watts"),
        ({"a": -5_000, "b": 7_000}, "gave a a negative power, -5,000 W"),
        ({"a": 7.0}, "gave a 7 W, which is neither 0 nor at least its minimum of 1,400 W"),
        ({"a": 7_001}, "gave a 7,001 W, more than its maximum of 7,000 W"),
        ({"a": 7_000, "b": 2_000.5}, "exceeded a limit of 9,000 W by 0.5 W"),
        ({"a": 7_000, "c": 0}, "named 'c', which is not the id of a car that is there"),
        (None, "returned NoneType, not a dictionary of watts by car id"),
        ([7_000, 2_000], "returned list, not a dictionary of watts by car id"),
    ],
)
def test_a_wrong_result_is_explained_and_replaced(result, problem):
    assert decide(lambda _: result, NOW) == (fair(NOW), f"The scheduler {problem}; fair is used instead.")


def test_rounding_errors_and_other_kinds_of_numbers_are_accepted():
    assert decide(lambda _: {"a": 7_000 + 1e-9, "b": -1e-12}, NOW) == ({"a": 7_000}, None)
    assert decide(lambda _: {"a": 7_000, "b": Decimal(2_000)}, NOW) == ({"a": 7_000, "b": 2_000}, None)


def test_a_scheduler_cannot_raise_the_limit_that_it_is_checked_against():
    def greedy(situation):
        situation.limits_w[0] = 1e6
        return first_come(situation)

    assert "exceeded a limit of 9,000 W" in decide(greedy, NOW).problem
    assert NOW.limits_w == [9_000]


@pytest.mark.parametrize(
    ("line", "error"), [("1 / 0", "ZeroDivisionError: division by zero"), ("exit(3)", "SystemExit: 3")]
)
def test_an_error_is_shown_with_its_line(tmp_path, line, error):
    (tmp_path / "mine.py").write_text(f"from sys import exit\ndef broken(situation):\n    {line}\n")
    problem = f"The scheduler raised {error} (mine.py, line 3); fair is used instead."
    assert decide(load_scheduler("mine.py:broken", tmp_path), NOW) == (fair(NOW), problem)


TOO_LONG = (fair(NOW), "The scheduler took more than 0.05 s; fair is used instead.")


def test_without_threads_a_hanging_scheduler_is_ended_and_asked_again_only_later():
    calls = []

    def hangs(situation):
        calls.append(situation.now_s)
        threading.Event().wait()

    handler = signal.getsignal(signal.SIGALRM)
    has_timer = signal.getitimer(signal.ITIMER_REAL)[0] > 0
    decider = Decider(hangs, time_limit_s=0.05)
    for now_s in (0, 599, 600, 2_999):
        assert decider.decide_now(NOW._replace(now_s=now_s)) == TOO_LONG
    assert set(calls) <= {0, 600}
    assert (signal.getsignal(signal.SIGALRM), signal.getitimer(signal.ITIMER_REAL)[0] > 0) == (handler, has_timer)


async def test_in_a_node_a_blocked_scheduler_holds_up_nothing_and_gets_no_second_thread():
    release = threading.Event()
    threads = []

    def blocks(situation):
        threads.append(threading.current_thread())
        release.wait()
        return first_come(situation)

    decider = Decider(blocks, threads=True, time_limit_s=0.05)
    try:
        for now_s in (0, 10_000):
            assert await decider.decide(NOW._replace(now_s=now_s)) == TOO_LONG
        assert len(threads) <= 1
    finally:
        release.set()
    assert await Decider(blocks, threads=True, time_limit_s=60).decide(NOW) == (first_come(NOW), None)


async def test_in_a_node_an_endless_loop_is_ended():
    def loops(_):
        while True:
            pass

    decider = Decider(loops, threads=True, time_limit_s=0.05)
    assert await decider.decide(NOW) == TOO_LONG
    await asyncio.to_thread(decider._thread.join, 60)
    assert not decider._thread.is_alive()


def test_schedulers_load_by_name_and_from_modules():
    assert load_scheduler("fair") is fair
    assert load_schedulers({"mine": "nodes.sites.schedulers:first_come"}) == {**SCHEDULERS, "mine": first_come}


@pytest.mark.parametrize(
    ("text", "source", "message"),
    [
        ("least-laxity", "", "did you mean 'least_laxity'?"),
        ("mine.py", "", "expected a scheduler as file.py:function"),
        ("other.py:share", "", "other.py doesn't exist"),
        ("no_such_module:share", "", "No module named 'no_such_module'"),
        ("mine.py:shore", "def share(situation): ...", "has no function 'shore'; did you mean 'share'?"),
        ("mine.py:share", "def share(:", "SyntaxError: invalid syntax (mine.py, line 1)"),
        ("mine.py:share", "\nimport no_such_module", "(mine.py, line 2)"),
        ("mine.py:share", "def share(cars, limit): ...", "must be a plain function of one argument"),
        ("mine.py:share", "async def share(situation): ...", "must be a plain function of one argument"),
    ],
)
def test_a_scheduler_that_cannot_be_loaded_is_explained(tmp_path, text, source, message):
    (tmp_path / "mine.py").write_text(source)
    with pytest.raises(SchedulerError, match=re.escape(message)):
        load_scheduler(text, tmp_path)


def test_a_name_never_loads_code():
    check_name("mine", ["mine"])
    with pytest.raises(SchedulerError, match="recarga node --scheduler NAME="):
        check_name("nodes.sites.schedulers:fair")


def test_cheapest_without_its_solver_says_what_to_install(monkeypatch):
    monkeypatch.setitem(sys.modules, "highspy", None)
    with pytest.raises(SchedulerError, match=r"pip install .*highspy"):
        load_scheduler("cheapest")


@pytest.mark.parametrize(
    ("value", "message"),
    [("mine.py:share", "expected NAME=file.py:function"), ("fair=mine.py:share", "built-in"), ("a=no.py:f", "exist")],
)
def test_a_node_does_not_start_with_a_wrong_scheduler(tmp_path, monkeypatch, value, message):
    monkeypatch.setattr("nodes.runtime.commands.set_up_logging", lambda *_, **__: None)
    done = CliRunner().invoke(app, ["node", "--id", "a", "--port", "0", "--data", str(tmp_path), "--scheduler", value])
    assert done.exit_code == 2 and message in done.output
