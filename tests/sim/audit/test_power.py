"""P13: what the meters counted, against the site's definition."""

from datetime import UTC, datetime

import orjson
import pytest

from sim.audit.site_power.p13_power import check_site
from sim.audit.site_power.sites import read_sites
from sim.audit.verdicts import Findings, Verdict
from sim.audit.violation_story import violation_story
from sim.errors import AuditError

MONDAY_MS = int(datetime(2026, 3, 23, 7, tzinfo=UTC).timestamp() * 1000)
ALWAYS = {"type": "reachable", "from_s": 0, "until_s": 100_000}
SCHEDULE = {"time_zone": "Europe/Berlin", "schedule": [{"start": "08:10", "end": "08:20", "limit_w": 5_000}]}
METER = {"meter": {"max_age_s": 600, "firm_limit_w": 5_000}}


def charge(point, from_s, until_s, power_w, conduct="obeys", last_w=None, **more):
    segments = [[from_s, until_s, power_w, last_w or power_w, 0]]
    return {"type": "charge", "point": f"n.{point}", "segments": segments, "conduct": [conduct], **more}


@pytest.fixture
def judge(tmp_path):
    """Audit lines at a site with the points a, b and c, and 11 kW unless the definition says otherwise."""

    def judged(*lines, **definition):
        first = {"type": "site", "node": "n", "definition": {"limit_w": 11_000, "points": list("abc")} | definition}
        text = b"".join(orjson.dumps(line | {"site": "Depot"}) + b"\n" for line in (first, *lines))
        (tmp_path / "power.jsonl").write_bytes(text)
        findings = Findings("P13")
        check_site(*read_sites(tmp_path, MONDAY_MS), findings)
        return findings.result()

    return judged


def broken(result):
    return [violation.check for violation in result.violations]


def test_power_that_is_handed_on_in_time_passes(judge):
    result = judge(charge("a", 0, 100, 11_000), charge("a", 100, 200, 5_500), charge("b", 100, 200, 5_500))
    assert (result.verdict, result.checked, result.note) == (Verdict.PASS, 2, None)


def test_a_site_at_which_nothing_flows_proves_nothing(judge):
    assert judge().verdict is Verdict.NO_DATA


def test_one_second_too_early_is_a_violation_with_its_meters(judge):
    (violation,) = judge(charge("a", 0, 100, 11_000), charge("b", 99, 200, 5_500)).violations
    assert violation_story(violation) == [
        (
            "P13 overload: the grid connection of Depot carried 16,500 W at 99.000 s (2026-03-23 07:01:39 UTC), above its "
            "limit of 11,000 W, for 1.0 s"
        ),
        "  meter of n.b: 5,500 W since 99.000 s; it obeys",
        "  meter of n.a: 11,000 W since 0.000 s; it obeys",
    ]


@pytest.mark.parametrize(("from_s", "expected"), [(40, ["overload"]), (50, [])])
def test_a_tapering_battery_counts_with_its_power_of_the_moment(judge, from_s, expected):
    assert broken(judge(charge("a", 0, 100, 8_000, last_w=2_000), charge("b", from_s, 100, 7_000))) == expected


@pytest.mark.parametrize(
    ("phases_of_b", "expected"), [(["L2", "L3", "L1"], []), (["L1", "L3", "L2"], ["L1 of circuit hall"])]
)
def test_cars_with_one_phase_load_the_first_pin_in_every_circuit_above(judge, phases_of_b, expected):
    result = judge(
        *(charge(point, 0, 60, 3_680, phases=1) for point in "abc"),
        limit_w=12_000,
        circuits=[{"name": "hall", "limit_a": 16}, {"name": "row", "parent": "hall", "limit_a": 32}],
        points=[{"point_id": "a", "circuit": "row"}, {"point_id": "b", "circuit": "hall", "phases": phases_of_b}, "c"],
    )
    assert [each.message.partition(" of Depot carried 32.0 A")[0] for each in result.violations] == expected


@pytest.mark.parametrize(("reserved_w", "expected"), [(4_140, []), (0, ["overload"])])
def test_beside_a_station_without_profile_the_others_get_only_their_reserved_share(judge, reserved_w, expected):
    lines = charge("a", 0, 60, 22_000, "unmanaged"), charge("b", 0, 60, 4_140)
    result = judge(*lines, points=["a", {"point_id": "b", "reserved_w": reserved_w}])
    assert broken(result) == expected
    assert expected or "overloaded Depot, for at most 60 s" in result.note


@pytest.mark.parametrize(
    ("cut_s", "reachable", "expected"),
    [(300, ALWAYS, []), (301, ALWAYS, ["overload-lasts"]), (1_000, ALWAYS | {"from_s": 700}, [])],
)
def test_room_is_made_for_a_station_that_disobeys_within_five_minutes_of_contact(judge, cut_s, reachable, expected):
    assert broken(judge(charge("a", 0, 2_000, 22_000, "disobeys"), charge("b", 0, cut_s, 4_140), reachable)) == expected


@pytest.mark.parametrize(("power_w", "expected"), [(8_200, []), (8_300, ["overload-lasts"])])
def test_an_excess_of_a_tenth_and_an_ampere_need_not_be_noticed_but_is_named(judge, power_w, expected):
    result = judge(charge("a", 0, 900, power_w, "disobeys"), charge("b", 0, 900, 4_140), ALWAYS)
    assert broken(result) == expected
    assert expected or "for at most 900 s" in result.note


@pytest.mark.parametrize(("until_s", "expected"), [(600, []), (601, ["overload"])])
def test_a_scheduled_limit_holds_from_its_first_second_in_local_time(judge, until_s, expected):
    assert broken(judge(charge("a", 0, until_s, 11_000), charge("a", 1_200, 2_000, 11_000), **SCHEDULE)) == expected


def test_a_schedule_follows_the_change_of_the_clocks(judge):
    week_s = 7 * 86_400
    assert broken(judge(charge("a", week_s + 600, week_s + 700, 11_000), **SCHEDULE)) == []
    assert broken(judge(charge("a", week_s - 3_000, week_s - 2_900, 11_000), **SCHEDULE)) == ["overload"]


@pytest.mark.parametrize(("power_w", "expected"), [(9_000, []), (9_100, ["overload"])])
def test_the_building_takes_from_the_connection_and_the_sun_adds(judge, power_w, expected):
    load = [{"start": "06:00", "power_w": 3_000}, {"start": "06:30", "days": ["tue"], "power_w": 0}]
    assert (
        broken(judge(charge("a", 0, 60, power_w), load=load, solar=[{"start": "09:00", "power_w": 1_000}])) == expected
    )


def test_a_wrong_clock_excuses_only_where_the_limit_changes(judge):
    lines = charge("a", 0, 60, 11_000, has_wrong_clock=True), charge("b", 0, 60, 4_140)
    assert [broken(judge(*lines)), broken(judge(*lines, **SCHEDULE))] == [["overload"], []]
    lines = charge("a", 0, 700, 12_000), {"type": "wrong_clock", "from_s": 0}
    assert [broken(judge(*lines)), broken(judge(*lines, **SCHEDULE))] == [["overload"], []]


@pytest.mark.parametrize(("until_s", "expected"), [(600, []), (601, ["overload"])])
def test_without_a_fresh_meter_value_the_firm_limit_holds_whatever_is_cut_off(judge, until_s, expected):
    assert (
        broken(judge({"type": "meter", "at_s": 0, "power_w": 1_000}, charge("a", 0, until_s, 10_000), **METER))
        == expected
    )


@pytest.mark.parametrize(("until_s", "expected"), [(400, []), (401, ["overload"])])
@pytest.mark.parametrize("kind", ["meter", "grid_limit"])
def test_a_limit_that_the_node_is_told_holds_after_five_minutes_of_contact(judge, kind, until_s, expected):
    told = {"type": kind, "at_s": 100, "power_w": 4_000, "taken_s": 100, "from_s": 0, "until_s": 900, "limit_w": 7_000}
    lines = {"type": "meter", "at_s": 0, "power_w": 0}, told, charge("a", 0, until_s, 11_000)
    assert broken(judge(*lines, ALWAYS, **METER)) == expected
    assert broken(judge(*lines, **METER)) == []


@pytest.mark.parametrize(
    ("until_s", "definition", "expected"),
    [(901, {}, ["power-withheld"]), (900, {}, []), (901, {"limit_w": 4_000}, []), (901, {"scheduler": "cheapest"}, [])],
)
def test_giving_nobody_power_is_no_way_to_keep_the_promise(judge, until_s, definition, expected):
    assert (
        broken(judge({"type": "withheld", "point": "n.a", "from_s": 0, "until_s": until_s}, **definition)) == expected
    )


def test_a_run_without_the_file_has_no_sites_and_a_damaged_line_is_named(tmp_path):
    assert read_sites(tmp_path, MONDAY_MS) == []
    (tmp_path / "power.jsonl").write_text('{"type": "site", "site": "a", "definition": null}\nnonsense\n')
    with pytest.raises(AuditError, match=r"power\.jsonl:2: "):
        read_sites(tmp_path, MONDAY_MS)


@pytest.mark.parametrize(("since_s", "expected"), [(600, ["handed-on"]), (800, [])])
def test_no_car_is_raised_beside_an_excess_that_a_meter_has_shown_for_long(judge, since_s, expected):
    lines = ALWAYS, charge("a", since_s, 1_100, 11_000, "disobeys"), charge("b", 1_000, 1_100, 5_500)
    assert broken(judge(*lines)) == expected


@pytest.mark.parametrize(
    ("from_s", "power_w", "station", "expected"),
    [
        (0, 5_520, {"own_limit_a": 8}, []),
        (0, 11_000, {"own_limit_a": 8}, ["limit-removed"]),
        (200, 11_000, {"takes_profiles": True}, []),
        (400, 11_000, {"takes_profiles": True}, ["not-limited"]),
        (400, 11_000, {"takes_profiles": False}, []),
    ],
)
def test_a_station_keeps_its_own_limit_until_it_gets_the_sites(judge, from_s, power_w, station, expected):
    assert broken(judge(ALWAYS, charge("a", from_s, 500, power_w, "unmanaged", **station))) == expected


@pytest.mark.parametrize(
    ("until_s", "limit_w", "expected"), [(901, 11_000, ["standstill"]), (899, 11_000, []), (901, 7_000, [])]
)
def test_a_site_with_room_does_not_stand_still_without_an_alert(judge, until_s, limit_w, expected):
    line = {"type": "standstill", "point": "n.a", "from_s": 0, "until_s": until_s}
    assert broken(judge(line, limit_w=limit_w)) == expected
