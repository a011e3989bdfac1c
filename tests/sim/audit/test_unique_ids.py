"""A node without peers serves on an old copy of its database, or on none. Bookings are lost, but no id is given twice."""

import os
from itertools import count
from random import Random

import pytest

import recarga
from sim.audit.p4_idempotency import check_unique_ids
from sim.audit.reading.audit_input import read_audit_input
from sim.audit.verdicts import Findings
from sim.report.files import read_report

pytestmark = [pytest.mark.slow, pytest.mark.filterwarnings("ignore::UserWarning")]
SEEDS = range(int(os.environ.get("ROLLBACK_SEEDS", "1")))
LOSSES = ["changes", "database", "folder"]


def ids_given_twice(folder, seed, loses):
    """Play a restart after the backup, so that the lost history has the epoch which the copy will get."""
    rng = Random(seed)
    backup_s = rng.uniform(10, 100)
    faults = [
        {
            "kind": "restore",
            "node": "server1",
            "at_s": backup_s,
            "for_s": rng.uniform(60, 150),
            "old_s": 100,
            "loses": loses,
        },
        {"kind": "crash", "node": "server1", "at_s": backup_s + rng.uniform(0.1, 2), "for_s": rng.uniform(0.1, 5)},
    ]
    scenario = {
        "name": "rollbacks",
        "time": {"duration_s": 400, "drain_s": 1},
        "network": {"nodes": 1, "points_per_node": rng.randint(2, 5)},
        "fleet": {"vehicles": 60, "classes": [{"lead_s": {"uniform": [600, 360_000]}, "walk_up_share": 0}]},
        "faults": faults,
    }
    recarga.run(scenario, seed=seed, out=folder, progress=False)
    assert read_report(folder).promises["P2"].violation_count, "nothing was lost"
    findings = Findings("P4")
    check_unique_ids(read_audit_input(folder), findings)
    return findings.violations


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("loses", LOSSES)
def test_no_id_is_given_twice_whether_or_not_a_start_notices_the_loss(tmp_path, seed, loses):
    assert ids_given_twice(tmp_path / "run", seed, loses) == []
    logs = "".join(path.read_text() for path in (tmp_path / "run" / "nodes").glob("*.log"))
    assert logs.count("acknowledged changes may be lost") == (loses != "folder")


@pytest.mark.parametrize("loses", ["changes", "folder"])
def test_ids_that_count_starts_are_found_twice(tmp_path, monkeypatch, loses):
    def counting(_rng):
        yield from (1, 2, 2 if loses == "changes" else 1)
        yield from count(3)

    monkeypatch.setattr("sim.worlds.virtual.machines.id_epochs", counting)
    assert {violation.check for violation in ids_given_twice(tmp_path / "run", 0, loses)} == {"id-twice"}
