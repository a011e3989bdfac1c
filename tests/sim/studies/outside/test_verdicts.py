"""A run passes only if each phase that it was asked for has decided something, and a failure says what to mend."""

import json
from pathlib import Path

import pytest

from sim.studies.outside.checks import Check
from sim.studies.outside.reporting.advice import ADVICE
from tests.sim.studies.outside.bays import Bays, write_scenario
from tests.sim.studies.outside.races import race, report, with_verdict

pytestmark = pytest.mark.slow
TOWNS = ("Rio", "Lima", "Quito", "La Paz")
LEGS = [f"{start}-{end}" for end in TOWNS for start in TOWNS if start != end]
NUMBERS = [str(number) for number in range(12)]


def run(parts, server, *changes, more=""):
    write_scenario(parts, more)
    return race(server, scenario="bays.yaml", more=tuple(f"--set={change}" for change in changes))


def bays(names=NUMBERS, places=1, **options):
    return Bays(dict.fromkeys(names, places), **options)


def legs_join(first, second):
    return first.split("-")[1] == second.split("-")[0]


def numbers_join(first, second):
    return int(second) == (int(first) + 7) % 12


@pytest.mark.parametrize(
    ("parts", "options"),
    [
        ("points reserve taken trip", {}),
        ("points reserve trip", {"places": 2}),
        ("points reserve cancel trip", {}),
        ("create reserve trip", {}),
        ("points windows window-trip", {"names": ["north", "east"]}),
        ("points windows cancel window-trip", {}),
        ("points reserve taken trip", {"names": LEGS, "joins": legs_join}),
        ("points reserve taken cancel trip", {"joins": numbers_join}),
        ("points reserve taken trip is-route", {"joins": numbers_join}),
        ("points reserve taken cancel trip", {"refusal": 300}),
        ("points reserve taken cancel trip refusals", {"refusal": 503}),
    ],
)
@pytest.mark.parametrize(("fault", "verdict"), [("", "PASS"), ("keeps-stops", "FAIL")])
@pytest.mark.nightly_but_one_in(3)
def test_trips_are_tested_on_each_kind_of_server(parts, options, fault, verdict):
    points = 4 if "cancel" in parts or "create" in parts or fault else 200
    said = run(parts, bays(fault=fault, **options), f"race.points={points}", "race.crowd=2", "race.sync_s=0.2")
    assert report()["verdict"] == verdict, said
    assert with_verdict("FAIL") == ([Check.WHOLE_TRIPS] if fault else [])
    assert Check.WHOLE_TRIPS in with_verdict(verdict)


@pytest.mark.parametrize("parts", ["trip", "cancel"])
def test_places_that_others_hold_cause_neither_a_pass_nor_a_false_alarm(parts):
    server = bays(places=2, holders={name: {"ana": ()} for name in NUMBERS})
    said = run(f"points reserve {parts}", server)
    assert (said.code, with_verdict("FAIL")) == (3, []), said
    assert "write taken(http)" in report()["sentence"]


@pytest.mark.parametrize(("fault", "code"), [("", 0), ("keeps-stops", 3)])
def test_a_trip_whose_first_stop_was_full_before_the_run_proves_nothing(fault, code):
    names = [str(number) for number in range(30)]
    server = bays(names, fault=fault, holders={name: {"ana": ()} for name in names[::3]})
    said = run("points reserve trip any-route", server, "race.sync_s=0")
    assert said.code == code, said


@pytest.mark.parametrize(
    ("parts", "options", "more", "advice"),
    [
        ("points reserve taken cancel trip", {"joins": lambda *_: False}, "", "write is_route(first, second)"),
        ("points reserve taken trip", {"names": ["north", "east", "west"]}, "", "more free points"),
        ("points reserve taken cancel", {"refusal": 503}, "", "REFUSALS = [503]"),
        ("points reserve taken", {}, "kills: 3", "Add race.servers"),
    ],
)
def test_a_run_that_has_not_decided_what_was_asked_says_what_would_help(parts, options, more, advice):
    said = run(parts, bays(**options), more=more)
    assert (said.code, report()["verdict"]) == (3, "INVALID"), said
    assert advice in report()["sentence"]


@pytest.mark.parametrize("fault", ["tidies-up-before-responding", "tidies-up-after-responding"])
def test_a_second_release_is_caught(fault):
    said = run("create reserve cancel", Bays(fault=fault), "race.churn_s=6")
    assert with_verdict("FAIL") == [Check.RELEASED_ONCE], said
    assert ADVICE[Check.RELEASED_ONCE].remedy in " ".join(said.out.split())
    assert [step["is_violation"] for step in report()["violations"][0]["diagram"]["steps"]][-2:] == [False, True]


def test_every_violation_has_advice():
    assert ADVICE.keys() == set(Check)


@pytest.mark.parametrize(
    ("places", "shown", "note"), [(6, 7, None), (10, 8, "Not shown: 3 further requests, with 3 grants")]
)
def test_a_diagram_accounts_for_every_grant(places, shown, note):
    run("create reserve", Bays(new_places=places, fault="race"))
    steps = [step["text"] for step in report()["violations"][0]["diagram"]["steps"]]
    assert sum("gets 201" in step for step in steps) == shown
    assert [step for step in steps if step.startswith("Not shown")] == ([note] if note else [])


def test_a_double_booking_of_windows_shows_them():
    run("points windows", bays(fault="race"))
    first, second = report()["violations"][0]["diagram"]["windows"]
    assert first["start"] < second["end"] and second["start"] < first["end"]
    assert "unique" not in report()["violations"][0]["remedy"]
    assert 'class="overlap"' in Path("out/report.html").read_text()


def test_a_server_that_fails_after_storing_a_booking_is_named_instead_of_the_adapter():
    said = run("points reserve taken", bays(fault="fails-after-storing"))
    assert said.code == 2
    assert "has stored this reservation" in said.err and "bays.py" not in said.err


def test_each_driver_has_a_number_of_their_own():
    write_scenario("points taken")
    reserve = """
async def reserve(http, point, driver):
    return (await http.put(f"/bays/{point}/{driver.number}")).ok
"""
    Path("bays.py").write_text(Path("bays.py").read_text() + reserve)
    assert race(bays(), scenario="bays.yaml").code == 0
    lines = [json.loads(line) for line in Path("out/history.jsonl").read_text().splitlines()]
    numbers = {line["driver"]: int(line["url"].rpartition("/")[2]) for line in lines if line["function"] == "reserve"}
    assert len(set(numbers.values())) == len(numbers) > 8
    assert max(numbers.values()) < 2**31
