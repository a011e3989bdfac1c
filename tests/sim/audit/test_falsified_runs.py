"""The audit fails a passing run of real node code in which one drawn fact is falsified, also next to a fault.

``RECARGA_FALSIFICATIONS=1000`` draws more falsifications.
"""

import os
import shutil
from collections import defaultdict
from math import inf
from pathlib import Path
from random import Random
from typing import NamedTuple

import pytest

from sim.audit import AuditError, audit
from sim.audit.reading.audit_input import read_audit_input
from sim.audit.reading.history import Operation
from sim.audit.verdicts import Verdict
from sim.records.history import FUNCTIONS, read_history
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario
from tests.sim.audit.falsifiers import FALSIFIERS, Falsification

pytestmark = pytest.mark.slow

_COUNT = int(os.environ.get("RECARGA_FALSIFICATIONS", "60"))
_SETTINGS = (
    "faults=[]",
    "faults=[{kind: crash, node: server1, at_s: 60, for_s: 20}]",
    "faults=[{kind: partition, groups: [[server1], [server2]], at_s: 50, for_s: 20}]",
    "faults=[{kind: clock_jump, node: server1, by_s: 600, at_s: 60, for_s: 20}]",
    "virtual.limits.small_network_nodes=1",  # only a large network's searches are recorded with their points
)


class Target(NamedTuple):
    """A request, and the ways in which one falsifier can change it."""

    folder: Path
    operation: Operation
    ways: list[Falsification]
    from_fault_ns: float


def _kind(operation: Operation) -> str:
    if "circle" in operation.asked:
        return "search"
    if operation.f == "read":
        return f"read {operation.asked['what']}"
    if operation.f == "start" and operation.subject is None:
        return "plug-in"
    return "join" if operation.error == "in-line" else operation.f


@pytest.fixture(scope="module")
def targets(tmp_path_factory):
    """The targets in all runs, by kind of request and by falsifier."""
    found = defaultdict(lambda: defaultdict(list))
    for seed, setting in enumerate(_SETTINGS, 1):
        folder = tmp_path_factory.mktemp("honest") / "run"
        scenario = load_scenario(Path(__file__).with_name("small_run.yaml"), [f"seed={seed}", setting])
        VirtualRun(scenario, RunFolder(folder), "test", lambda _: None).play()
        assert audit(folder).verdict is Verdict.PASS
        run = read_audit_input(folder)
        faults_ns = [line["time_ns"] for line in read_history(run.history.path) if line["process"] == "nemesis"]
        for operation in (*run.history.operations, *run.history.views):
            from_fault_ns = min((abs(operation.time_ns - at_ns) for at_ns in faults_ns), default=inf)
            for falsifier in FALSIFIERS:
                if operation.outcome != "info" and (ways := list(falsifier(run, operation))):
                    found[_kind(operation)][falsifier.__name__].append(Target(folder, operation, ways, from_fault_ns))
    return found


def _falsified(target: Target, way: Falsification, folder: Path) -> Path:
    shutil.copytree(target.folder, folder, dirs_exist_ok=True)
    way.apply(folder, target.operation)
    return folder


def test_every_kind_of_request_and_of_fact_can_be_drawn(targets):
    reads = {
        f"read {what}"
        for what in ("reservation", "reservations", "sessions", "trip", "entry", "view", "point", "calendar")
    }
    assert targets.keys() >= {*FUNCTIONS, "plug-in", "join", "search", *reads} - {"read"}
    assert len({name for by_falsifier in targets.values() for name in by_falsifier}) == len(FALSIFIERS)


def test_drawn_falsifications_fail_the_audit(targets, tmp_path):
    missed = []
    for seed in range(_COUNT):
        rng = Random(seed)
        kind = rng.choice(sorted(targets))
        falsifier = rng.choice(sorted(targets[kind]))
        candidates = targets[kind][falsifier]
        target = rng.choice(candidates)
        if seed % 2:
            folder = rng.choice([other.folder for other in candidates if other.from_fault_ns < inf] or [target.folder])
            of_run = (other for other in candidates if other.folder == folder)
            target = min(of_run, key=lambda other: other.from_fault_ns)
        way = rng.choice(target.ways)
        if audit(_falsified(target, way, tmp_path)).verdict is not Verdict.FAIL:
            missed.append(f"{kind}, {falsifier}, {target.folder}/history.jsonl:{target.operation.index + 1}: {way}")
    assert not missed, "\n".join(missed)


@pytest.mark.parametrize(
    ("kind", "member"), [("read sessions", "ids"), ("trip", "stops"), ("join", "entry"), ("read reservation", "end_ms")]
)
def test_a_missing_member_is_an_error_that_names_the_line(targets, tmp_path, kind, member):
    target = targets[kind]["repeat_an_effect"][0]
    value = {name: told for name, told in target.operation.response.items() if name != member}
    with pytest.raises(AuditError, match=rf"history.jsonl:{target.operation.end_index + 1}: .*'{member}'"):
        audit(_falsified(target, Falsification({"value": value}), tmp_path))
