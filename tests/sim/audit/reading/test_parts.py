"""A long run is audited in parts, unless something ties its points together."""

import errno
import json
import os
import shutil
import tracemalloc
from pathlib import Path

import pytest

from sim.audit import audit
from sim.audit.reading import parts, shelves
from sim.audit.verdicts import VIOLATIONS_KEPT
from sim.errors import AuditError
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario
from sim.scenario.ties import ties_of
from tests.sim.audit.changed_runs import execute
from tests.sim.audit.in_parts import audited_both_ways

pytestmark = pytest.mark.slow

LOAD_TESTS = ("ramp", "spike", "steps", "soak", "users", "browsing", "short_visits")
_SHORT = ("time={duration_s: 6, drain_s: 3}", "slo=[]")
_CRASH = "faults=[{kind: crash, node: server1, at_s: 2, for_s: 1}]"
_OVERLOAD = (
    "virtual.limits={mailbox_capacity: 2}",
    "faults=[{kind: disk_slow, node: server1, at_s: 1, factor: 500, for_s: 3}]",
)


def play(folder, name, *changes):
    VirtualRun(load_scenario(Path(name), changes), RunFolder(folder), "test", lambda _: None).play()
    return folder


def number_of_parts(folder, asked):
    return sum(1 for _ in parts.read_parts(folder, lambda _: None, asked))


@pytest.fixture(scope="module")
def soak(tmp_path_factory):
    return play(tmp_path_factory.mktemp("soak"), "soak", *_SHORT)


@pytest.mark.parametrize("name", LOAD_TESTS)
def test_nothing_ties_the_points_of_a_shipped_load_test(name):
    assert ties_of(load_scenario(Path(name)).scenario) == []


@pytest.mark.parametrize("name", ["trips", "waiting_list", "stations", "companies", "core_exploration"])
def test_a_scenario_with_relations_between_points_is_tied(name):
    assert ties_of(load_scenario(Path(name)).scenario)


@pytest.mark.parametrize(
    ("name", "changes"), [("soak", [_CRASH]), ("soak", _OVERLOAD), ("users", []), ("browsing", [_CRASH])]
)
def test_a_load_test_is_split_and_gives_the_same_findings(tmp_path, name, changes):
    play(tmp_path, name, *_SHORT, *changes)
    assert number_of_parts(tmp_path, 3) == 3
    assert audited_both_ways(tmp_path).verdict.value == "PASS"


def test_the_size_of_the_history_decides_on_the_number_of_parts_unless_the_run_is_tied(soak, tmp_path, monkeypatch):
    tied = play(tmp_path, "soak", *_SHORT, "network.terms.max_reservations=3")
    assert (parts.count_parts(soak), parts.count_parts(tied)) == (1, 1)
    monkeypatch.setattr(parts, "_PART_BYTES", (soak / "history.jsonl").stat().st_size // 4)
    assert (parts.count_parts(soak), parts.count_parts(tied)) == (4, 1)
    assert number_of_parts(tied, 3) == 1


@pytest.mark.parametrize("tie", ["key", "site", "move"])
def test_a_tie_that_only_the_history_shows_makes_one_part(soak, tmp_path, tie):
    folder = shutil.copytree(soak, tmp_path / "run")
    lines = [json.loads(line) for line in (folder / "history.jsonl").read_text().splitlines()]
    asked = [line for line in lines if (line["type"], line["f"]) == ("invoke", "reserve")]
    keys = {line["key"] for line in asked[:20]}
    for line in (line for line in lines if line.get("key") in keys):
        if tie == "key":
            line["key"] = "shared"
        elif tie == "move":
            line["f"] = "move"
            line["value"] = {"id": "server1.p001.r1-2"} | line.get("value", {})
        elif line["type"] == "invoke":
            line["value"]["site_id"] = "server1.yard"
    (folder / "history.jsonl").write_text("".join(json.dumps(line) + "\n" for line in lines))
    assert number_of_parts(folder, 3) == 1


def test_a_run_that_fails_at_every_point_counts_all_violations_in_little_memory(tmp_path):
    play(tmp_path, "soak", "time={duration_s: 20, drain_s: 3}", "slo=[]")
    execute(tmp_path, "server1", "update reservation set driver_id = 'nobody'")
    peaks = {}
    found = {}
    for number in (1, 10):
        tracemalloc.start()
        found[number] = audit(tmp_path, only="P2", parts=number).promises["P2"]
        peaks[number] = tracemalloc.get_traced_memory()[1]
        tracemalloc.stop()
    assert found[10].violation_count == found[1].violation_count > VIOLATIONS_KEPT == len(found[10].violations)
    assert peaks[10] < peaks[1] * 0.6


def test_an_interrupted_audit_leaves_no_file(soak):
    def interrupt(line):
        if line["index"] == 500:
            raise KeyboardInterrupt

    before = sorted(soak.rglob("*"))
    with pytest.raises(KeyboardInterrupt):
        audit(soak, interrupt, parts=3)
    assert sorted(soak.rglob("*")) == before


def test_a_read_only_folder_is_audited_all_the_same(soak, monkeypatch):
    create = shelves.TemporaryFile

    def refuse_the_folder(**place):  # root may write everywhere
        if place:
            raise OSError(errno.EROFS, os.strerror(errno.EROFS))
        return create()

    monkeypatch.setattr(shelves, "TemporaryFile", refuse_the_folder)
    assert audited_both_ways(soak).verdict.value == "PASS"


@pytest.mark.skipif(not Path("/dev/full").exists(), reason="this system has no /dev/full")
def test_a_full_disk_is_named(soak, monkeypatch):
    monkeypatch.setattr(shelves, "TemporaryFile", lambda **_: Path("/dev/full").open("r+b"))  # noqa: SIM115 - the audit closes it
    with pytest.raises(AuditError, match="can't write its temporary file: No space left"):
        audit(soak, parts=3)
