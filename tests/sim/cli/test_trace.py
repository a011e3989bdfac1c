"""``recarga trace``, against the rules of the Trace Event Format."""

import gzip
import os
from pathlib import Path

import orjson
import pytest
from typer.testing import Result

from sim.cli import app
from tests.sim.cli.traces import slices_of
from tests.sim.measure.made_run import MadeRun
from tests.support.cli_runner import CliRunner


def _trace(*arguments: object) -> Result:
    return CliRunner().invoke(app, ["trace", *map(str, arguments)])


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    run = MadeRun()
    run.request(1, 0.012, point="server2.p1", way_us=(1000, 0, 3000, 4000))
    run.refused(2, 0.010, way_us=(0, 0, 1000, 0))
    run.refused(2.001, 0.010, way_us=(0, 0, 4000, 0))
    run.request(3, None)
    run.fault("crash", "server1", 4, 5, 6)
    return run.write(tmp_path / "run")


def test_a_forwarded_request_has_its_parts_at_the_owner(folder: Path) -> None:
    assert _trace(folder, "--from-s", 1, "--to-s", 1.5).exit_code == 0
    assert [(each["name"], each["ts"], each["dur"]) for each in slices_of((folder / "trace.json").read_bytes())] == [
        ("reserve", 1_000_000, 12_000),
        ("forward reserve", 1_002_000, 8_000),
        ("reserve", 1_004_000, 4_000),
        ("queue", 1_004_000, 1_000),
        ("write", 1_005_000, 3_000),
    ]


def test_a_compressed_trace_has_faults_and_requests_without_a_response(folder: Path) -> None:
    for _ in range(2):  # a trace is replaced
        result = _trace(folder, "--out", folder / "t.json.gz", "--json")
        assert orjson.loads(result.stdout)["requests"] == 4
    names = {each["name"] for each in slices_of(gzip.decompress((folder / "t.json.gz").read_bytes()))}
    assert names >= {"crash of server1: broken", "reserve: no-completion", "reserve: window-taken"}


def test_other_files_are_not_overwritten(folder: Path) -> None:
    before = (folder / "history.jsonl").read_bytes()
    result = _trace(folder, "--out", folder / "history.jsonl")
    assert (result.exit_code, (folder / "history.jsonl").read_bytes()) == (1, before)
    assert "is not a trace" in result.stderr


def test_a_pipe_and_a_damaged_archive_are_refused(folder: Path) -> None:
    os.mkfifo(folder / "pipe")
    (folder / "t.gz").write_bytes(gzip.compress(b"")[:10] + b"\xff" * 20)
    for name in ("pipe", "t.gz"):
        assert "is not a trace" in _trace(folder, "--out", folder / name).stderr


def test_the_forwarding_never_outlasts_its_request(tmp_path: Path) -> None:
    """The node's clock is fast. Perfetto would read the longer slice first, and drop the flow."""
    run = MadeRun()
    run.request(1, 0.008, point="server2.p1", way_us=(1000, 0, 3000, 4010))
    folder = run.write(tmp_path / "run")
    assert _trace(folder).exit_code == 0
    _begin, request, forwarding, *_ = slices_of((folder / "trace.json").read_bytes())
    assert (request["name"], forwarding["dur"]) == ("reserve", 8_000)


def test_a_run_with_stations_is_told_where_their_calls_are(folder: Path) -> None:
    (folder / "ocpp.jsonl").touch()
    assert "OCPP calls are not in the trace" in _trace(folder).stderr


def test_a_damaged_history_is_named_and_leaves_no_file(folder: Path) -> None:
    history = folder / "history.jsonl"
    history.write_bytes(history.read_bytes().replace(b'{"index":3,', b"{", 1))
    result = _trace(folder)
    assert result.exit_code == 1
    assert "history.jsonl:4" in result.stderr
    assert not list(folder.glob("trace*"))


def test_bad_arguments_are_explained(folder: Path) -> None:
    assert "not a run folder" in _trace(folder / "nodes").stderr
    assert _trace(folder, "--from-s", 5, "--to-s", 1).exit_code == 2
    assert "no requests" in _trace(folder, "--from-s", 1000).stderr
