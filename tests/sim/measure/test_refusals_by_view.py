"""Whether stale views are why drivers were refused."""

from pathlib import Path

from sim.measure.databases import NodeDatabase, read_databases
from sim.measure.recording import Recording, read_recording
from sim.measure.refusals_by_view import refused_by_view
from tests.sim.measure.made_run import MadeRun


def _read(run: MadeRun, tmp_path: Path) -> tuple[Recording, list[NodeDatabase]]:
    path = run.write(tmp_path / "run")
    return read_recording(path / "history.jsonl"), read_databases(path / "nodes", run.nodes)


def test_a_refusal_is_sorted_by_what_its_driver_had_seen(tmp_path: Path) -> None:
    """Stale gossip is the network's fault, being overtaken is not, and asking in spite of it is the driver's."""
    run = MadeRun()
    for seq, civil_s in ((1, 100), (2, 200), (3, 300)):
        run.happened("server2.p1", civil_s, seq)
    run.refused(10, point="server2.p1", witness=(1, 3), seen=(3, 400))
    run.refused(11, point="server2.p1", witness=(1, 3), seen=(2, 290))
    run.refused(12, point="server2.p1", witness=(1, 3), seen=(2, 310))
    run.refused(13, point="server2.p1", witness=(1, 3), seen=(1, 310))
    run.refused(14, point="server2.p1", witness=(1, 3))
    run.request(15, point="server2.p1", witness=(1, 3), seen=(1, 310))
    run.request(16, point="server2.p1", kind="fail", error="point-busy", status=429, seen=(1, 310))
    recording, databases = _read(run, tmp_path)
    found = refused_by_view(recording.views, databases)
    assert (found.refused, found.fresh, found.overtaken, found.stale, found.unseen) == (5, 1, 1, 2, 1)
