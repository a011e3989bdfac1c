"""The closed model and drivers who only look, judged by the history alone. ``USER_SEEDS=N`` draws more loads."""

import os
from itertools import accumulate
from random import Random

import pytest

from sim.scenario.load import load_scenario
from sim.scenario.ramp import RampPoint, periods_at_level
from tests.sim.cli.commands import recarga
from tests.sim.report.load_tests import history, plain, play

LOOKER = {"name": "looker", "looks_only": True}
CANCELLER = {"name": "canceller", "walk_up_share": 0, "lead_s": 0.5, "cancel_share": 1, "think_s": 0.1}


def visits_of(folder):
    """Return the beginning and the end of each visit, in seconds."""
    lines = history(folder)
    start_ms = lines[0]["value"]["civil_start_ms"]
    fates = [line for line in lines if line["f"] == "fate"]
    assert len({line["vehicle"] for line in fates}) == len(fates)
    return [((line["value"]["decided_ms"] - start_ms) / 1000, (line["civil_ms"] - start_ms) / 1000) for line in fates]


def most_open(visits, from_s=0, until_s=1e9):
    changes = sorted(change for begin_s, end_s in visits for change in ((begin_s, 1), (end_s, -1)))
    counts = zip(changes, accumulate(step for _, step in changes), strict=True)
    return max((count for (at_s, _), count in counts if from_s <= at_s < until_s), default=0)


def check_littles_law(folder, users, pause_s, load_s):
    visits = visits_of(folder)
    assert most_open(visits) <= users
    assert max(begin_s for begin_s, _ in visits) < load_s
    cycle_s = sum(end_s - begin_s for begin_s, end_s in visits) / len(visits) + pause_s
    # Each user's first and last visit may be cut off by the load.
    assert len(visits) / load_s * cycle_s == pytest.approx(users, rel=0.05 + cycle_s / load_s)


@pytest.mark.parametrize("seed", range(int(os.environ.get("USER_SEEDS", "3"))))
def test_users_obey_littles_law(tmp_path, seed):
    rng = Random(seed)
    users = rng.randint(1, 5)
    pause_s = rng.choice([0, 0.3, 0.8])
    fleet = {
        "users": users,
        "pause_s": rng.choice([pause_s, {"uniform": [0.8 * pause_s, 1.2 * pause_s]}]),
        "classes": rng.choice([[LOOKER], [CANCELLER], [LOOKER, CANCELLER]]),
    }
    virtual = {"latency_ms": rng.uniform(60, 200)}
    text, report = play(tmp_path / "run", 12, seed=seed, fleet=fleet, virtual=virtual, slo=[])
    check_littles_law(tmp_path / "run", users, pause_s, 12)
    assert report["verdict"] == "PASS"
    assert (report["run"]["users"], report["run"]["vehicles"]) == (users, len(visits_of(tmp_path / "run")))
    pages = (plain((tmp_path / "run" / name).read_text()) for name in ("report.html", "summary.md"))
    assert all("Such users slow down with the server" in words for words in (text, *pages))


@pytest.mark.slow
def test_users_with_a_behaviour_are_shared_among_workers_on_real_nodes(tmp_path):
    (tmp_path / "glance.py").write_text("def glance(car):\n    yield car.search()\n    yield car.search()\n")
    fleet = {"users": 5, "pause_s": 0.2, "classes": [{"behaviour": "glance.py:glance"}]}
    calm = {"generator": {"late_ms_p99_max": 5_000}, "slo": ["peak_memory_mb > 20MB", "peak_cpu_share > 0"]}
    text, report = play(tmp_path / "run", 4, "--mode", "local", "--workers", "2", fleet=fleet, **calm)
    assert report["verdict"] == "PASS", text
    check_littles_law(tmp_path / "run", 5, 0.2, 4)
    assert {line["worker"] for line in history(tmp_path / "run") if line["f"] == "fate"} == {1, 2}
    assert " min left" not in text


def test_a_ramp_adds_and_removes_users(tmp_path):
    ramp = [{"at_s": at_s, "users": users} for at_s, users in ((0, 0), (4, 4), (6, 4), (6, 0), (8, 0), (8, 2))]
    fleet = {"ramp": ramp, "pause_s": 0, "classes": [LOOKER]}
    _, report = play(tmp_path / "run", 10, fleet=fleet, virtual={"latency_ms": 100}, slo=[])
    visits = visits_of(tmp_path / "run")
    users = [0, 1, 2, 3, 4, 4, 0, 0, 2, 2]
    assert [most_open(visits, at_s + 0.4, at_s + 0.99) for at_s in range(10)] == users
    assert report["active_drivers"]["users"] == users


@pytest.mark.parametrize("seed", range(20))
def test_a_user_is_active_exactly_while_the_ramp_is_high_enough(seed):
    rng = Random(seed)
    points = [RampPoint(at_s=at_s, users=rng.randint(0, 4)) for at_s in sorted(rng.choices(range(10), k=5))]
    for at_s in (rng.uniform(0, 12) for _ in range(20)):
        before = next((point for point in reversed(points) if point.at_s <= at_s), points[0])
        after = next((point for point in points if point.at_s > at_s), before)
        part = (at_s - before.at_s) / (after.at_s - before.at_s) if after.at_s > before.at_s else 0
        active = [any(low <= at_s < high for low, high in periods_at_level(points, level)) for level in range(1, 6)]
        assert sum(active) == int(before.users + part * (after.users - before.users))


def test_drivers_who_only_look_send_one_search_and_count_in_no_share(tmp_path):
    charger = {"name": "charger", "walk_up_share": 1, "battery": {"capacity_wh": 1000, "soc_at_arrival": 0.999}}
    fleet = {"rate_per_s": 10, "look_radius_m": 50_000, "classes": [LOOKER | {"share": 4}, charger]}
    _, report = play(tmp_path / "run", 4, fleet=fleet, slo=["served_share == 100 %"])
    sent = [line for line in history(tmp_path / "run") if line["type"] == "invoke" and line["class"] == "looker"]
    assert {line["f"] for line in sent} == {"read"}
    assert len({line["vehicle"] for line in sent}) == len(sent) > 20
    assert report["verdict"] == "PASS"
    assert report["drivers"]["outcomes"] == {"served": report["run"]["vehicles"] - len(sent)}


@pytest.mark.parametrize(
    ("lines", "message"),
    [
        ("fleet: {users: 5, only: [1]}", "only: not possible with users"),
        ("fleet: {users: 5, classes: [{group: staff}]}", "group: not possible with users"),
        (
            "fleet: {users: 5}\nnetwork: {sites: [{name: Mall, chargers: {count: 2}, vehicles_per_h: 9}]}",
            "come to Mall",
        ),
        ("fleet: {ramp: [{at_s: 0, users: 1}, {at_s: 9, rate_per_s: 1}]}", "or users in all points"),
        ("fleet: {ramp: [{at_s: 0, users: 1, rate_per_s: 1}]}", "either rate_per_s or users"),
        ("fleet: {ramp: [{at_s: 0, users: 0}]}", "expected users above 0"),
        ("fleet: {classes: [{looks_only: true, behaviour: 'a.py:b'}]}", "not possible with a behaviour"),
        ("fleet: {users: 5}", "longer than the load, and its user begins no other"),
        ("fleet: {pause_s: 5}", "only users pause between visits"),
        ("fleet: {ramp: [{duration: 40s, target: 50}]}", "[{at_s: 0s, rate_per_s: 0}, {at_s: 40s, rate_per_s: 50}]"),
        ("fleet: {spawn_rate: 5}", "{at_s: 10s, users: 50}"),
        ("fleet: {rps: 5}", "rates count vehicles"),
        ("vus: 5", "did you mean fleet.users?"),
    ],
)
def test_a_load_that_would_not_be_played_as_written_is_named(tmp_path, lines, message):
    (tmp_path / "load.yaml").write_text(f"name: load\ntime: {{duration_s: 60s}}\n{lines}\n")
    assert message in " ".join(recarga("validate", tmp_path / "load.yaml").err.split())


@pytest.mark.parametrize(
    ("base", "fleet", "key"),
    [
        ("ramp", "users: 5", "users"),
        ("ramp", "rate_per_s: 5", "rate_per_s"),
        ("users", "rate_per_s: 5", "rate_per_s"),
        ("users", "rate_per_h: 500", "rate_per_h"),
        ("soak", "users: 5", "users"),
        ("soak", "vehicles: 5, rate_per_s: null", "vehicles"),
    ],
)
def test_a_load_replaces_the_inherited_one(tmp_path, base, fleet, key):
    (tmp_path / "load.yaml").write_text(f"name: load\nextends: {base}\nfleet: {{{fleet}}}\n")
    loaded = load_scenario(tmp_path / "load.yaml")
    assert loaded.scenario.fleet.load_key == key
    assert "has no effect" not in str(loaded.warnings())


def test_the_warning_about_overridden_vehicles_says_how_to_remove_the_rate():
    words = ("validate", "soak", "--set", "fleet.vehicles=7")
    assert "--set fleet.rate_per_s=null" in recarga(*words).err
    said = recarga(*words, "--set", "fleet.rate_per_s=null")
    assert (said.err, "(7 vehicles" in said.out) == ("", True)
