"""``recarga run`` and ``recarga capacity`` against servers that are no nodes."""

import re
import subprocess
from pathlib import Path

import pytest

from sim.studies.outside.checks import Check
from sim.worlds.process import free_port
from tests.sim.cli.commands import recarga
from tests.sim.studies.outside.races import QUICK, race, report, targets, with_verdict
from tests.sim.studies.outside.servers import Constant, RestServer, SeedServer, example, pair, serving

pytestmark = pytest.mark.slow


def write_adapter(*changes: tuple[str, str]) -> None:
    """Write the adapter of ``init``, with its trip."""
    assert recarga("init", "mine", "--from", "adapter").code == 0
    file = Path("mine_adapter.py")
    text = re.sub(r"(?m)^# (async|    )", r"\1", file.read_text().partition("# If the server can't create")[0])
    for old, new in changes:
        text = text.replace(old, new)
    file.write_text(text)


@pytest.mark.parametrize(
    "options",
    [
        {},
        {"delay_s": 0.1},
        {"reads_query": True, "wraps_list": True, "server_id": "server_2"},
        {"conflict": (400, {})},
        {"conflict": (200, {"erro": "x"})},
        {"conflict": (200, {"message": "Outro chegou antes"}), "grant": "Agora ocupado"},
    ],
)
def test_a_right_server_passes(options: dict) -> None:
    server = SeedServer(**options)
    said = race(server)
    assert said.code == 0, said
    assert report()["outcomes"] == {"accepted": 4, "refused": 28}
    assert ("another status than 409" in said.err) == ("conflict" in options)
    assert f"left on the servers: {len(server.free)} points" in said.out


@pytest.mark.parametrize(
    ("options", "check"),
    [
        ({"is_racy": True}, Check.ONE_WINNER),
        ({"is_racy": True, "conflict": (200, {"erro": "x"})}, Check.ONE_WINNER),
        ({"conflict": (500, "Internal Server Error")}, Check.NO_CRASH),
        ({"lists_all_free": True}, Check.LISTED),
        ({"refuses_after": 4}, Check.FAIR_REFUSAL),
    ],
)
def test_a_wrong_server_fails(options: dict, check: Check) -> None:
    assert race(SeedServer(**options)).code == 1
    assert with_verdict("FAIL") == [check]


@pytest.mark.parametrize("options", [{}, {"ids": ("server2", "server1")}, {"sync_s": None}])
def test_a_pair_that_asks_the_owner_passes(options: dict) -> None:
    assert race(*pair(**options)).code == 0
    assert not any("races through" in each for each in report()["untested"])
    assert len(report()["listed_within_s"]) == 2
    assert sum("the list of" in each for each in report()["untested"]) == (2 if "sync_s" in options else 0)


def test_a_pair_that_decides_by_late_copies_fails() -> None:
    assert race(*pair(forwards=False)).code == 1
    assert with_verdict("FAIL") == [Check.ONE_WINNER]


def test_a_list_that_never_follows_fails() -> None:
    assert race(*pair(syncs_reservations=False)).code == 1
    assert with_verdict("FAIL") == [Check.SYNCED]


def test_servers_that_know_nothing_of_each_other_pass_and_say_so() -> None:
    said = race(SeedServer(), SeedServer())
    assert said.code == 0
    assert said.out.count("not tested: races through http") == 2


def test_a_server_that_never_answers_a_booking_proves_nothing() -> None:
    said = race(SeedServer(hangs_after=0), more=("--set", "race.timeout_ms=700", "--json"))
    assert (said.code, said.events[-1]["verdict"]) == (3, "INVALID")


def test_a_rate_limit_that_sets_in_during_the_trial_proves_nothing() -> None:
    said = race(SeedServer(is_busy_after_grant=True))
    assert said.code == 3, said
    assert "the trial got no decision from POST" in " ".join(said.out.split())


@pytest.mark.parametrize("status", [429, 502, 503, 504])
def test_a_busy_answer_is_no_violation(status: int) -> None:
    assert race(SeedServer(conflict=(status, {}))).code == 3


@pytest.mark.parametrize(
    ("server", "words"),
    [
        (Constant(200, "<!doctype html><p>\x1b[2J"), "this is a web page"),
        (Constant(307, headers={"Location": "/login"}), "redirects are not followed"),
        (Constant(401), "wants a login"),
        (Constant(403), "wants a login"),
        (Constant(404), "recarga init --from adapter"),
        (Constant(200, '{"hello": 1}'), "expected a list of points"),
        (Constant(200, "x" * 17_000_000), "more than 16,000,000 bytes"),
    ],
)
def test_a_wrong_target_is_only_read(server: Constant, words: str) -> None:
    said = race(server)
    assert (said.code, set(server.seen) - {"GET /openapi.json", "GET /v1/load-tests"}) == (2, {"GET /"})
    assert words in said.err and "\x1b" not in said.err


def test_a_missing_target_is_an_error() -> None:
    said = recarga("run", "seed_race", "--target", f"http://127.0.0.1:{free_port()}")
    assert said.code == 2 and "is the server running" in said.err
    for command in ("run", "capacity"):
        said = recarga(command, "seed_race")
        assert said.code == 2 and "--target http://" in said.err


def test_another_scenario_points_to_seed_race() -> None:
    with serving(SeedServer()) as urls:
        said = recarga("run", "short_visits", *targets(urls))
    assert said.code == 2 and f"recarga run seed_race --target {urls[0]}" in said.err


def test_a_servers_text_stays_text() -> None:
    race(SeedServer(is_racy=True, grant="<script>alert(1)</script>"))
    page = Path("out/report.html").read_text()
    assert "<script" not in page and "&lt;script" in page


@pytest.mark.parametrize("is_seed", [True, False])
def test_the_curl_lines_repeat_a_double_booking(*, is_seed: bool) -> None:
    write_adapter(('{"driver": driver}', '{"driver": driver, "note": "it\'s $(x)"}, headers={"X-Api-Key": "hush"}'))
    with serving(SeedServer(is_racy=True, reads_query=True) if is_seed else RestServer(is_racy=True)) as urls:
        recarga("run", "seed_race" if is_seed else "mine", *targets(urls), *QUICK, "--out", "out")
        script = "\n".join(report()["violations"][0]["curl"])
        done = subprocess.run(["sh", "-c", script], capture_output=True, text=True)
    assert "hush" not in script and not done.stderr
    statuses = sorted(re.findall(r" (\d{3})\n", done.stdout))
    assert statuses in ([["200", "200"], ["200", "409"]] if is_seed else [["201", "201"], ["201", "409"]])


def test_an_adapter_checks_trips_and_releases_its_reservations() -> None:
    write_adapter()
    server = RestServer()
    assert race(server, scenario="mine").code == 0
    assert with_verdict("NO DATA") == [Check.DURABLE, Check.WHOLE_AFTER_CRASH, Check.SYNCED]
    assert f"and {server.free.count(False)} known reservations" in report()["left_behind"], "those of trips"


@pytest.mark.parametrize(("option", "check"), [("leaks_trips", Check.WHOLE_TRIPS), ("ignores_cancel", Check.FREED)])
def test_an_adapter_finds_half_trips_and_lost_cancellations(option: str, check: Check) -> None:
    write_adapter()
    assert race(RestServer(**{option: True}), scenario="mine").code == 1
    assert with_verdict("FAIL") == [check]


@pytest.mark.parametrize(
    ("change", "words"),
    [
        (('["available"]', '["free"]'), r"mine_adapter.py:\d+: KeyError: 'free'"),
        (("async def taken", "def taken"), "mine_adapter.py.*line"),
        (("async def reserve", "async def book"), r"async def reserve\(http, point, driver\)"),
        (("cancel(http, point, reservation)", "cancel(http, reservation)"), r"cancel\(http, point, reservation\)"),
        (
            ('await http.get("/points")', 'await http.get("/points", auth=1)'),
            "auth.*\na request takes a path, and json=",
        ),
        (('await http.get("/points")', 'await http.mqtt.ask("a", "b", "c")'), "needs race.broker"),
        (('/reservations", json', '/book", json'), "404.*\nexpected the reservation of a free point"),
        (('http.get("/points")', 'http.get("points")'), "begins with /"),
        (('not point["available"]', 'point["available"]'), "point 0 as free in the list, which lists it as taken"),
    ],
)
def test_a_wrong_adapter_is_shown_before_any_load(change: tuple[str, str], words: str) -> None:
    write_adapter(change)
    server = RestServer()
    said = race(server, scenario="mine")
    assert said.code == 2 and re.search(words, said.err), said
    assert len(server.free) <= 1


def test_capacity_recognises_the_seed_api_and_checks_every_step() -> None:
    options = ("--step-s", "0.5", "--max-rate", "10", "--json")
    with serving(SeedServer(), SeedServer(is_racy=True, delay_s=0.01)) as (right, racy):
        passed, failed = (recarga("capacity", "--target", url, *options) for url in (right, racy))
    assert passed.events[-1]["steps"][0]["requests"].keys() == {"operate", "reserve"}
    assert {step["audit"] for step in passed.events[-1]["steps"]} == {"PASS"}
    assert failed.code == 1 and "Double booking" in failed.events[-1]["explanation"]


def test_capacity_names_a_limit_that_it_leaves_out() -> None:
    Path("mine.yaml").write_text("name: mine\nextends: seed_race\nslo: ['rate(goodput) > 1000']\n")
    with serving(SeedServer()) as (url,):
        said = recarga("capacity", "mine.yaml", "--target", url, "--step-s", "0.5", "--max-rate", "10")
    assert "left out: rate(goodput) > 1000" in " ".join(said.out.split())


@pytest.mark.long
@pytest.mark.parametrize(
    ("name", "workers", "code"),
    [("racy_server", 1, 1), ("locked_server", 1, 0), ("locked_server", 2, 1), ("mended_server", 2, 0)],
)
@pytest.mark.nightly_for("locked_server")
def test_the_examples_do_what_the_lesson_says(tmp_path: Path, name: str, workers: int, code: int) -> None:
    with example(name, tmp_path, workers) as urls:
        assert recarga("run", "seed_race", *targets(urls), "--set=race.budget_s=1").code == code


def test_the_trial_shows_a_cancel_with_a_wrong_path() -> None:
    write_adapter(("/reservations/{reservation}", "/reservation/{reservation}"))
    said = race(RestServer(), scenario="mine")
    assert said.code == 2 and "DELETE" in said.err and "expected the cancellation of a new reservation" in said.err
