"""P7: views that go back to an older version, or differ from their owner's state at the end."""

from pathlib import Path

import pytest

from sim.audit import Verdict
from tests.sim.audit.mutation import expect
from tests.sim.audit.run_folder import NODE, POINT, RunFolder
from tests.sim.audit.scripted_run import A, B, C, D, at, scripted_run


def with_old_views() -> RunFolder:
    """Return a run whose views may have any age, because a node stands still. ``test_view_age.py`` tests their age."""
    run = scripted_run().copy().run
    run.add_line("nemesis", "pause", node="server2", value={"state": "broken"})
    return run


def healed() -> RunFolder:
    run = with_old_views()
    run.add_line("run", "heal")
    return run


def final(run: RunFolder, point: str) -> list[int]:
    """Return a point's last version at its owner."""
    node = run.nodes[point.partition(".")[0]][NODE][0]
    return [node["epoch"], run.row(POINT, point)["seq"]]


def status_of(run: RunFolder, point: str) -> dict[str, object]:
    running = [row["id"] for row in run.rows("session") if row["point_id"] == point and row["status"] == "ACTIVE"]
    return {"status": "CHARGING", "session_id": running[0]} if running else {}


def all_last_views(run: RunFolder) -> None:
    for node, points in (("server1", (C, D)), ("server2", (A, B))):
        for point in points:
            run.add_view(node, point, final(run, point), last=True, **status_of(run, point))


def test_views_that_come_to_agree_pass(tmp_path: Path):
    """Every comparison is counted."""
    run = healed()
    run.add_view("server2", A, [1, 3])
    run.add_view("server2", A, [1, 3])
    run.add_view("server2", A, [1, 5])
    all_last_views(run)
    promise = run.audit_in(tmp_path).promises["P7"]
    assert promise.verdict == Verdict.PASS
    assert "the age of views was not checked" in promise.note


def test_reads_of_views_are_no_reads_of_points(tmp_path: Path):
    """Views may be old, so P5 ignores them."""
    run = healed()
    without = run.audit_in(tmp_path / "without").promises["P5"].checked
    run.add_view("server2", A, [1, 3])
    promise = run.audit_in(tmp_path / "with").promises["P5"]
    assert (promise.verdict, promise.checked) == (Verdict.PASS, without)


def test_a_view_that_goes_back(tmp_path: Path):
    """A later read returns an older version."""
    run = healed()
    run.add_view("server2", A, [1, 5])
    run.add_view("server2", A, [1, 4])
    story = expect(run, tmp_path, "P7", "view-went-back")
    assert sum("history" in line for line in story) == 4


def test_a_view_that_goes_back_much_later(tmp_path: Path):
    """Every view is compared with the highest version so far, not with the previous one."""
    run = healed()
    for seq in (3, 6, 6, 5):
        run.add_view("server2", A, [1, seq])
    expect(run, tmp_path, "P7", "view-went-back")


def test_concurrent_reads_of_a_view_have_no_order(tmp_path: Path):
    """Their responses may arrive in any order."""
    run = healed()
    run.add_view("server2", A, [1, 5])
    run.add_view("server2", A, [1, 4])
    first, first_told, second, second_told, end = run.lines[-5:]
    run.lines[-5:] = [first, second, first_told, second_told, end]
    assert run.audit_in(tmp_path).promises["P7"].verdict is Verdict.PASS


@pytest.mark.parametrize("line", ["crash", "gauges"])
def test_a_restarted_node_may_have_older_views(tmp_path: Path, line: str):
    """Views are kept in memory. A crash, or gauges reported at its end, mark the end of a process."""
    run = healed()
    run.add_view("server2", A, [1, 5])
    if line == "crash":
        run.add_line("nemesis", "crash", node="server2", value={"state": "broken"})
    else:
        run.add_line("run", "gauges", node="server2", value={"gauges": [{"name": "x", "value": 1, "bound": 2}]})
    run.add_view("server2", A, [1, 4])
    assert run.audit_in(tmp_path / "own").promises["P7"].verdict is Verdict.PASS
    run.lines[-4]["node"] = "server1"
    expect(run, tmp_path / "another", "P7", "view-went-back")


@pytest.mark.parametrize(
    "bent",
    [
        {"witness": [1, 5]},
        {"witness": [1, 99]},
        {"stale": True},
        {"status": "OUTOFORDER"},
        {"session_id": "server1.a.s9-9"},
    ],
)
def test_a_final_view_that_differs_from_the_owner(tmp_path: Path, bent: dict[str, object]):
    """Another version, the right one marked as stale, or another state with the right version."""
    run = healed()
    told: dict[str, object] = dict(bent)
    witness = told.pop("witness", final(run, A))
    assert isinstance(witness, list)
    run.add_view("server2", A, witness, last=True, **told)
    expect(run, tmp_path, "P7", "view-differs")


def test_a_point_that_is_missing_in_a_final_view(tmp_path: Path):
    """The node answers that the point is unknown."""
    run = healed()
    asked = {"what": "view", "last": True}
    run.add_operation("read", A, asked, "fail", asked_node="server2", error="unknown-point", status=404)
    expect(run, tmp_path, "P7", "view-differs")


@pytest.mark.parametrize("kind", ["gossip_loss", "gossip_forge"])
def test_lost_or_forged_gossip_does_not_excuse_a_final_view(tmp_path: Path, kind: str):
    """Anti-entropy must have corrected it."""
    run = healed()
    run.add_line("nemesis", kind, value={"state": "broken"})
    run.add_view("server2", A, [1, 5], last=True)
    expect(run, tmp_path, "P7", "view-differs")


@pytest.mark.parametrize(("told", "passes"), [([1, 99], True), ([7, 5], True), ([1, 5], False)])
def test_after_forged_gossip_only_real_versions_must_not_go_back(tmp_path: Path, told: list[int], passes: bool):
    """Only versions that the owner certainly had at the time of the read count."""
    run = healed()
    run.lines[0]["value"] = {"civil_start_ms": at(600)}
    run.add_line("nemesis", "gossip_forge", value={"state": "broken"})
    run.add_view("server2", A, told)
    run.add_view("server2", A, [1, 4])
    if passes:
        promise = run.audit_in(tmp_path).promises["P7"]
        assert (promise.verdict, promise.violation_count) == (Verdict.PASS, 0)
        assert "may show forged gossip" in (promise.note or "")
    else:
        expect(run, tmp_path, "P7", "view-went-back")


@pytest.mark.parametrize("after_ms", [None, 30_000])
def test_a_view_that_converges_too_late(tmp_path: Path, after_ms: int | None):
    """The run measures how long each view takes and records the late ones."""
    run = healed()
    late = {"within_ms": 22_500, "after_ms": [0], "late": [{"node": "server2", "point": A, "after_ms": after_ms}]}
    run.add_view("server2", A, final(run, A), last=True)
    in_time = run.copy()
    in_time.add_line("run", "agreement", value=late | {"late": []})
    assert in_time.audit_in(tmp_path / "in time").promises["P7"].verdict is Verdict.PASS
    run.add_line("run", "agreement", value=late)
    expect(run, tmp_path / "late", "P7", "view-late")


def test_without_an_end_of_all_faults_final_views_are_not_compared(tmp_path: Path):
    """Views can't agree during a partition."""
    run = with_old_views()
    run.add_view("server2", A, [1, 5], last=True)
    promise = run.audit_in(tmp_path).promises["P7"]
    assert promise.verdict is Verdict.PASS
    assert "no record 'heal', the end of all faults: final views were not compared" in str(promise.note)


@pytest.mark.parametrize("is_other_point", [False, True])
@pytest.mark.parametrize("later_s", [0, 20])
@pytest.mark.parametrize(
    ("limits", "seconds", "passes"),
    [
        ({}, 4, True),
        ({}, 6, False),
        ({"point_gossip_ms": 5_000}, 8, True),
        ({"point_gossip_ms": 5_000}, 10, False),
        ({"digest_ms": 5_000}, 8, True),
    ],
)
def test_a_final_view_may_lack_a_change_of_the_last_seconds(tmp_path, limits, seconds, passes, later_s, is_other_point):
    """Gossip about a no-show takes a moment, in which the owner's other points are stale. The owner may show its clock
    only ``later_s`` after the view.
    """
    run = healed()
    run.lines[0]["value"] = {**run.lines[0].get("value", {}), "limits": limits}
    script = scripted_run()
    row = run.row("reservation", script.ids["elsewhere"])
    last = final(run, C)
    released = {"status": "NO_SHOW", "released_ms": at(120), "reason": "no-show"}
    epoch, seq = run.add_event(C, "reservation.released", at(120), reservation_id=row["id"], **released)
    row |= released | {"epoch": epoch, "seq": seq}
    read = {"status": "AVAILABLE", "session_id": None, "as_of_ms": at(120) + (seconds + later_s) * 1000}
    point = D if is_other_point else C
    if is_other_point:
        run.add_view("server1", D, final(run, D), last=True, stale=True, **status_of(run, D))
    else:
        run.add_view("server1", C, last, last=True)
    run.lines[-1]["time_ns"] += later_s * 10**9
    read |= status_of(run, point)
    run.add_operation("read", point, {"what": "point"}, "ok", status=200, witness=final(run, point), value=read)
    if passes:
        assert run.audit_in(tmp_path).promises["P7"].verdict is Verdict.PASS
    else:
        expect(run, tmp_path, "P7", "view-differs")


@pytest.mark.parametrize(
    ("status", "begun_s", "passes"),
    [("AVAILABLE", 4, True), ("AVAILABLE", 6, False), ("RESERVED", -4, True), ("RESERVED", -6, False)],
)
def test_a_final_view_has_the_status_of_its_time(tmp_path, status, begun_s, passes):
    run = healed()
    start_ms = run.row("reservation", scripted_run().ids["elsewhere"])["start_ms"]
    run.add_view("server1", C, final(run, C), last=True, status=status)
    read = {"status": status, "session_id": None, "as_of_ms": start_ms + begun_s * 1000}
    run.add_operation("read", C, {"what": "point"}, "ok", status=200, witness=final(run, C), value=read)
    assert (run.audit_in(tmp_path).promises["P7"].verdict is Verdict.PASS) == passes
