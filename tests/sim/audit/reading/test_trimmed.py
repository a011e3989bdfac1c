"""The audit of a run whose nodes have archived their history."""

import gzip
import io
import shutil
from pathlib import Path

import orjson
import pytest
from rich.console import Console

from sim.audit import Verdict, audit
from sim.measure.databases import read_databases
from sim.report.terminal.summary import print_promises
from sim.report.verdict import promises_from
from sim.runs.run_folder import RunFolder
from sim.runs.virtual_run import VirtualRun
from sim.scenario.load import load_scenario
from tests.sim.studies.explore.scenarios import TINY


@pytest.fixture(scope="module")
def played(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("trimmed")
    network = TINY["network"] | {"keep_history_s": 100}
    virtual = TINY["virtual"] | {"archive_fault_share": 0.1}
    fleet = {"vehicles": 20, "meter_every_s": 20, "classes": [{"lead_s": 10, "lateness_s": 0, "stay_s": 60}]}
    scenario = TINY | {"network": network, "virtual": virtual, "fleet": fleet}
    (folder / "scenario.yaml").write_bytes(orjson.dumps(scenario))
    loaded = load_scenario(folder / "scenario.yaml")
    assert VirtualRun(loaded, RunFolder(folder / "run"), "test", lambda _: None).play().figures["crash_at_archive"]
    return folder / "run"


@pytest.fixture
def run(played: Path, tmp_path: Path) -> Path:
    return shutil.copytree(played, tmp_path / "run")


def _files(run: Path) -> list[Path]:
    return sorted((run / "nodes/archive/server1").rglob("*.gz"))


def _broken(run: Path) -> set[str]:
    return {each.check for result in audit(run).promises.values() for each in result.violations}


@pytest.mark.slow
def test_with_the_archive_audit_and_report_see_every_event(played: Path) -> None:
    found = audit(played)
    assert (found.verdict, found.promises["P5"].verdict) == (Verdict.PASS, Verdict.PASS)
    assert "archive" not in orjson.dumps(found.to_json()).decode()
    (database,) = read_databases(played / "nodes", ["server1"])
    assert sum(len(log.seqs) for log in database.logs.values()) == database.events


def test_without_it_the_audit_says_what_it_could_not_check(run: Path) -> None:
    shutil.rmtree(run / "nodes/archive")
    found = audit(run)
    assert (found.verdict, found.promises["P5"].verdict) == (Verdict.PASS, Verdict.NO_DATA)
    assert "not checked against the journal of server1, server2" in found.promises["P2"].note
    console = Console(file=io.StringIO(), width=400)
    print_promises(promises_from(found.to_json()), console)
    assert "P9 and P15 were not checked against the journal" in console.file.getvalue()


def test_a_torn_file_is_found(run: Path) -> None:
    path = _files(run)[0]
    path.write_bytes(path.read_bytes()[:-20])
    assert _broken(run) == {"archive-incomplete"}


def test_lost_readings_are_found(run: Path) -> None:
    for path in _files(run):
        path.write_bytes(gzip.compress(gzip.decompress(path.read_bytes()).replace(b'"reading"', b'"other"')))
    assert _broken(run) == {"archive-incomplete"}


def test_rows_in_two_files_are_found(run: Path) -> None:
    path = _files(run)[0]
    shutil.copy(path, path.with_name(f"again-{path.name}"))
    assert _broken(run) == {"archived-twice"}
