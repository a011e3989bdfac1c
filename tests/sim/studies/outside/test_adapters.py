"""Existing points, places, windows, sign-in and brokers; probes, churn and trips; and the verdicts that must not be given."""

import asyncio
import json
import re
from pathlib import Path
from threading import Event, Thread
from unittest.mock import Mock

import aiomqtt
import pytest
from aiohttp import web

from nodes.util.tasks import end
from sim.studies.outside.checks import Check, is_decided
from sim.studies.outside.hiding import Secrets
from tests.nodes.brokers import new_broker
from tests.sim.cli.commands import Said, recarga
from tests.sim.studies.outside.bays import PARTS, Bays, write_scenario
from tests.sim.studies.outside.races import QUICK, race, report, targets, with_verdict
from tests.sim.studies.outside.servers import SeedServer, serving

pytestmark = pytest.mark.slow
THREE = {"north": 1, "east": 1, "west": 1}


def run(parts: str, *servers: Bays, more: str = "") -> Said:
    write_scenario(parts, more)
    return race(*servers, scenario="bays.yaml")


def companies(fault: str = "") -> list[Bays]:
    red, blue = (Bays({f"{name}{n}": 1 for n in range(3)}, fault=fault) for name in ("red", "blue"))
    red.peer = blue
    blue.peer = red
    return [red, blue]


@pytest.mark.parametrize(
    ("parts", "places"),
    [
        ("points reserve taken cancel", THREE),
        ("points reserve cancel", {"hall": 3}),
        ("points reserve taken", {"hall": 10}),
        ("points windows", {"room": 1}),
        ("points any taken cancel", THREE),
        ("create reserve taken cancel", {}),
    ],
)
@pytest.mark.parametrize(("fault", "failed"), [("", []), ("race", [Check.ONE_WINNER])])
@pytest.mark.nightly_but_one_in(2)
def test_each_kind_of_server_passes_unless_it_has_a_race(parts: str, places: dict, fault: str, failed: list) -> None:
    said = run(parts, Bays(dict(places), new_places=2, fault=fault))
    assert (said.code, with_verdict("FAIL")) == (len(failed), failed), said
    assert Check.ONE_WINNER in with_verdict("FAIL" if failed else "PASS")
    assert report()["races"]
    assert report()["overlapping"] <= report()["bookings"]


@pytest.mark.parametrize(
    ("parts", "fault", "words"),
    [
        ("points reserve cancel", "no-check", "a point that was already taken"),
        ("points reserve", "no-check", "a point that was already taken"),
        ("points windows", "only-equal-windows", r":00 beside a booking for .* 11:00 to 14:00"),
        ("points windows", "misses-windows-within", r"12:00 to 13:00 beside a booking for .* 11:00 to 14:00"),
    ],
)
def test_a_server_without_a_check_is_not_said_to_have_a_race(parts: str, fault: str, words: str) -> None:
    assert run(parts, Bays(dict(THREE), fault=fault)).code == 1
    assert with_verdict("FAIL") == [Check.CHECKED]
    assert re.search(words, report()["sentence"])


def test_a_crowd_that_is_refused_because_of_a_late_cancellation_is_no_violation(monkeypatch) -> None:
    """The host's speed decides how many crowds come before a cancellation's effect. None of those counts as a race."""
    judged = Mock(wraps=is_decided)
    monkeypatch.setattr("sim.studies.outside.reporting.report.is_decided", judged)
    write_scenario("points reserve cancel")
    with serving(Bays(dict(THREE), fault="cancels-late")) as urls:
        said = recarga(
            "run", "bays.yaml", *targets(urls), *QUICK, "--out=out", "--set=race.crowd=2", "--set=race.points=8"
        )
    assert with_verdict("FAIL") == [], said
    crowds = [call.args[0] for call in judged.call_args_list]
    won = sum(bool(crowd.winners) for crowd in crowds)
    expected = f"No violation in {won} race" if won else "no race was decided"
    assert crowds
    assert expected in report()["sentence"]


def test_places_that_were_taken_before_are_counted() -> None:
    server = Bays({"hall": 5}, fault="race", holders={"hall": {"ana": (), "bia": ()}})
    run("points reserve taken cancel", server, more="crowd: 2")
    assert "a point with 5 places (2 of them before the run)" in report()["sentence"]
    assert set(server.holders["hall"]) == {"ana", "bia"}, "the run has cancelled its own"


def test_without_cancel_each_point_has_one_race_and_the_verdict_says_so() -> None:
    assert run("points reserve taken", Bays(dict(THREE))).code == 0
    assert "in 2 races" in report()["sentence"] and "only one race" in report()["sentence"]


def test_ids_that_two_servers_use_for_different_points_are_no_double_booking() -> None:
    assert run("points reserve taken cancel", Bays(dict(THREE)), Bays(dict(THREE))).code == 0
    assert sum("a point with the same id" in each for each in report()["untested"]) == 2


def test_two_servers_with_one_database_race_together() -> None:
    first = Bays(dict(THREE))
    assert run("points reserve taken cancel", first, Bays(first.places, holders=first.holders)).code == 0
    assert Check.SYNCED in with_verdict("PASS")


@pytest.mark.parametrize("fault", ["lists-only-free", "loses-responses"])
def test_an_oddity_is_no_violation(fault: str) -> None:
    said = run("create reserve taken", Bays(fault=fault))
    assert said.code == 0, said
    assert "checks of lists had no result" not in said.err


def test_a_server_that_hangs_when_a_cancellation_meets_a_reservation_fails() -> None:
    write_scenario("points reserve taken cancel", "timeout_ms: 1500")
    assert (
        race(Bays(dict(THREE), fault="two-lock-orders"), scenario="bays.yaml", more=("--set", "race.churn_s=5")).code
        == 1
    )
    assert with_verdict("FAIL") == [Check.NO_HANG]


def test_silence_towards_losers_is_no_hang() -> None:
    write_scenario("points reserve taken", "timeout_ms: 1000")
    race(Bays({"north": 1, "east": 1}, fault="ignores-losers"), scenario="bays.yaml")
    assert with_verdict("FAIL") == []


@pytest.mark.parametrize(("fault", "verdict"), [("", "PASS"), ("undoes-only-at-home", "FAIL")])
def test_trips_take_their_stops_from_two_servers(fault: str, verdict: str) -> None:
    run("points reserve taken cancel trip", *companies(fault))
    assert (report()["verdict"], Check.WHOLE_TRIPS in with_verdict(verdict)) == (verdict, True)
    assert not any("trips across" in each for each in report()["untested"])


def test_drivers_sign_in_once_by_a_form_and_no_file_has_their_secrets() -> None:
    server = Bays(dict(THREE), fault="race", needs_login=True)
    assert run("login points reserve taken cancel", server).code == 1
    assert len(server.logins) == len(set(server.logins)) >= 8
    assert not any("plum-lantern" in file.read_text() for file in Path("out").iterdir())
    history = [json.loads(line) for line in Path("out/history.jsonl").read_text().splitlines()]
    assert {line["function"] for line in history} == {"login", "points", "taken", "reserve", "cancel"}


def test_a_driver_whose_result_page_failed_signs_in_anew() -> None:
    server = Bays()
    run("create result-page login", server)
    sign_ins = [name[-1] for name in server.logins]
    assert sign_ins.count("D") > sign_ins.count("C") == 1


def test_bookings_that_a_sign_in_has_spread_are_no_race() -> None:
    write_scenario("create taken inner-login", "crowd: 2")
    said = race(Bays(fault="slow-login", needs_login=True), scenario="bays.yaml", more=("--set", "race.points=1"))
    assert said.code == 3 and "one after the other" in said.err
    assert Check.ONE_WINNER in with_verdict("NO DATA") and "move that into login" in report()["sentence"]
    assert "plum-lantern" not in Path("out/history.jsonl").read_text()


def test_a_secret_is_hidden_by_its_name_and_wherever_it_comes_again() -> None:
    secrets = Secrets()
    sent = secrets.hide('{"senha": "a\\"b cdef", "passenger": "Ana"}', is_response=False)
    assert sent == '{"senha": "***", "passenger": "Ana"}'
    assert secrets.hide_headers({"Authorization": "Bearer abcdefghijklmnop"}) == {"Authorization": "***"}
    assert secrets.hide("/a/abcdefghijklmnop?api_key=1&x=cdef", is_response=False) == "/a/***?api_key=***&x=cdef"
    assert secrets.hide('{"input": "cdef"}', is_response=True) == '{"input": "***"}'


def test_create_that_repeats_an_id_is_a_wrong_adapter() -> None:
    write_scenario("reserve taken cancel")
    create = "async def create(http, name):\n    await http.get('/bays')\n    return 'north'\n"
    Path("bays.py").write_text(Path("bays.py").read_text() + create)
    said = race(Bays(dict(THREE)), scenario="bays.yaml")
    assert said.code == 2 and "write points(http)" in said.err


def test_create_may_return_a_name_without_a_request() -> None:
    write_scenario("reserve")
    create = "NAMES = iter(range(99))\nasync def create(http, name):\n    return next(NAMES)\n"
    Path("bays.py").write_text(PARTS["reserve"] + create)
    said = race(Bays({str(number): 1 for number in range(99)}), scenario="bays.yaml")
    assert said.code == 0, said


def test_a_failed_sign_in_also_shows_the_refusal_before_it() -> None:
    write_scenario("points reserve")
    login = "async def login(http, driver):\n    await http.post('/sign-up')\n    await http.post('/sign-in')\n"
    Path("bays.py").write_text(Path("bays.py").read_text() + login)
    said = race(Bays(dict(THREE)), scenario="bays.yaml")
    assert said.code == 2 and "/sign-up: 404" in said.err and "/sign-in: 404" in said.err


def test_a_used_folder_is_a_wrong_option() -> None:
    assert [race(SeedServer()).code for _ in range(2)] == [0, 2]


class _BelowAPath(SeedServer):
    def routes(self):
        async def describe(_):
            paths = {"/pontos/": {"get": {}, "post": {}}, "/pontos/reservar": {"post": {}}, "/a\nb": {"get": {}}}
            return web.json_response({"paths": paths})

        own = [web.route(route.method, f"/pontos{route.path}", route.handler) for route in super().routes()]
        return [*own, web.get("/openapi.json", describe)]


def test_a_servers_own_description_tells_its_routes() -> None:
    with serving(_BelowAPath(is_racy=True)) as urls:
        said = recarga("run", "seed_race", *targets(urls), *QUICK, "--out", "out")
        assert said.code == 1 and f"sends POST {urls[0]}/pontos/reservar" in said.out
        assert recarga("init", "mine", "--from", "adapter", "--target", urls[0]).code == 0
    assert Path("mine_adapter.py").read_text().endswith("POST   /pontos/\n#   POST   /pontos/reservar\n")


def test_requests_go_over_a_broker(tmp_path: Path) -> None:
    broker = new_broker("embedded", tmp_path)
    server = Bays(dict(THREE))
    is_ready = Event()
    is_over = Event()

    async def respond() -> None:
        async with aiomqtt.Client("127.0.0.1", broker.port) as client:
            await client.subscribe("ask")
            is_ready.set()
            async for message in client.messages:
                bay, driver = json.loads(message.payload)
                if is_free := server.is_free(bay):
                    server.hold(bay, driver)
                await client.publish("replies", json.dumps([driver, is_free]))

    async def serve() -> None:
        await broker.start()
        task = asyncio.create_task(respond())
        await asyncio.to_thread(is_over.wait)
        await end(task)
        await broker.stop()

    asking = """
async def reserve(http, point, driver):
    reply = await http.mqtt.ask("ask", [point, driver], "replies", lambda reply: reply.json()[0] == driver)
    return driver if reply.json()[1] else None
"""
    write_scenario("", f"broker: 'mqtt://127.0.0.1:{broker.port}'")
    Path("bays.py").write_text(PARTS["points"] + PARTS["taken"] + PARTS["cancel"] + asking)
    thread = Thread(target=asyncio.run, args=[serve()])
    thread.start()
    try:
        assert is_ready.wait(90)
        assert race(server, scenario="bays.yaml").code == 0
        assert report()["outcomes"] == {"accepted": 4, "refused": 28}
        Path("bays.py").write_text(Path("bays.py").read_text().replace(", lambda reply: reply.json()[0] == driver", ""))
        with serving(Bays(server.places, holders=server.holders)) as urls:
            assert "tell their replies apart" in recarga("run", "bays.yaml", *targets(urls), *QUICK).err
    finally:
        is_over.set()
        thread.join()
