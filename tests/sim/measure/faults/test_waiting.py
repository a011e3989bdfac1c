"""How long a takeover kept drivers waiting."""

from pathlib import Path

from sim.fleet.client.request_client import SingleUseIdentities
from sim.measure.faults.takeover_waits import Waiting
from sim.measure.propagation.lags import Propagation
from sim.measure.recording import read_recording
from tests.sim.measure.made_run import MadeRun


def _waiting(run: MadeRun, tmp_path: Path) -> list[Waiting | None]:
    recording = read_recording(run.write(tmp_path / "run") / "history.jsonl")
    return [fault.waiting for fault in recording.faults.with_requests(recording.operations, Propagation())]


def test_a_driver_waits_from_the_first_attempt_to_the_decision(tmp_path: Path) -> None:
    """Also if the last attempt comes after the fault. Another driver's shows when the node served again."""
    run = MadeRun()
    run.fault("takeover", "server1", 10.0, 12.0, 13.0, after="kill")
    run.request(9.0, 0.5)
    run.request(9.5, 1.0, kind="info", error="disconnected", key="a")
    run.request(10.75, 0.25, kind="fail", error="standby", status=503, key="a")
    run.request(11.0, 0.5)
    run.request(14.0, 0.5, key="a")
    assert _waiting(run, tmp_path) == [Waiting(requests=2, failed=1, undecided=0, longest_s=5.0, served_after_s=1.5)]


def test_a_process_that_still_answers_after_the_signal_is_not_the_successor(tmp_path: Path) -> None:
    run = MadeRun()
    run.fault("takeover", "server1", 10.0, 12.0, 13.0, after="stop")
    run.request(10.0, 0.125)
    run.request(10.25, 0.25, kind="fail", error="draining", status=503)
    run.request(10.5, 0.25)
    run.request(12.5, 9.0, kind="info", error="timeout")  # after the takeover
    assert _waiting(run, tmp_path) == [Waiting(requests=3, failed=1, undecided=1, longest_s=0.25, served_after_s=0.75)]


def test_only_requests_count_that_needed_the_node(tmp_path: Path) -> None:
    """All of them are sent to server1."""
    run = MadeRun()
    run.fault("takeover", "server2", 10.0, 12.0, 13.0, after="kill")
    run.request(10.5, 2.0, kind="info", error="timeout")
    run.request(11.0, 0.5, point="server2.p1")
    assert _waiting(run, tmp_path) == [Waiting(requests=1, failed=0, undecided=0, longest_s=0.5, served_after_s=None)]


def test_the_repetition_after_the_run_is_no_retry_of_the_driver(tmp_path: Path) -> None:
    run = MadeRun()
    run.fault("takeover", "server1", 10.0, 12.0, 13.0, after="kill")
    run.request(10.5, 2.0, kind="info", error="timeout", key="a")
    run.request(14.0, 0.5)
    run.request(50.0, 0.5, key="a", process=SingleUseIdentities("aftermath").new().process)
    assert _waiting(run, tmp_path) == [Waiting(requests=1, failed=1, undecided=1, longest_s=2.0, served_after_s=4.5)]


def test_the_wait_for_a_pending_trip_ends_when_its_driver_reads_the_decision(tmp_path: Path) -> None:
    """It was sent to server1, and has a stop at server2. Reads of server1's view don't show that server2 is back."""
    run = MadeRun()
    run.fault("takeover", "server2", 10.0, 20.0, 21.0, after="freeze")
    pending = {"id": "server1.trip.t1-1", "status": "PENDING"}
    run.trip(11.0, ["server1.p1"], ["server2.p1"], took_s=3.0, kind="info", status=202, told=pending)
    run.request(15.0, 0.5, f="read", point=None, asked="trip", told=pending)
    run.request(22.0, 0.5, f="read", point="server2.p1", asked="view")
    run.request(23.0, 0.5, f="read", point=None, asked="trip", told=pending | {"status": "CONFIRMED"})
    run.request(25.0, 0.5, point="server2.p1")
    assert _waiting(run, tmp_path) == [Waiting(requests=1, failed=1, undecided=0, longest_s=12.5, served_after_s=15.5)]


def test_a_failover_lasts_until_the_slowest_node_serves(tmp_path: Path) -> None:
    run = MadeRun()
    run.fault("failover", None, 10.0, 12.0, 20.0)
    for point, again_s in (("server1.p1", 14.0), ("server2.p1", 18.0)):
        run.request(11.0, 0.5, kind="info", error="no-problem", point=point, key=point)
        run.request(again_s, 0.5, point=point, key=point)
    assert _waiting(run, tmp_path) == [Waiting(requests=2, failed=2, undecided=0, longest_s=7.5, served_after_s=8.5)]


def test_without_requests_nothing_is_claimed_and_other_faults_have_no_figure(tmp_path: Path) -> None:
    run = MadeRun()
    run.fault("takeover", "server1", 10.0, 12.0, 13.0, after="freeze")
    run.fault("crash", "server1", 20.0, 22.0, 23.0)
    assert _waiting(run, tmp_path) == [Waiting(0, 0, 0, None, None), None]
