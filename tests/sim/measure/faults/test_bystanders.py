"""Who is a bystander, how bystanders are compared and limited, and which requests count as never decided."""

from pathlib import Path
from typing import Any

import pytest

from sim.measure.columns import Tally
from sim.measure.faults.effects import Fault, Moment
from sim.report.build import build_report
from sim.report.model import Report
from sim.scenario.limits.parser import Limit
from tests.sim.measure.made_run import MadeRun
from tests.sim.report.sample_runs import KEPT

NODES = ("server1", "server2", "server3")
TIMEOUT: dict[str, Any] = {"kind": "info", "error": "timeout"}


def report_of(run: MadeRun, folder: Path) -> Report:
    return build_report(run.write(folder / "run"), KEPT)


def crashed(**more: Any) -> MadeRun:
    """Return a run in which server2 is down from 10 s to 20 s."""
    run = MadeRun(scale=1, **more)
    run.fault("crash", "server2", 10, 19, 20)
    return run


def add(run: MadeRun, number: int, from_s: float, took_s: float, **more: Any) -> None:
    for index in range(number):
        run.request(from_s + index / 100, took_s, **more)


def fault_of(kind: str, node: str | None, parameters: dict[str, Any], **more: Any) -> Fault:
    return Fault(kind, node, 1, Moment(0, 0), None, None, Tally(), parameters=parameters, **more)


@pytest.mark.parametrize(
    ("kind", "node", "parameters", "broken"),
    [
        ("crash", "server2", {}, ["server2"]),
        ("failover", None, {}, list(NODES)),
        ("broker_crash", None, {}, []),
        ("loss", None, {"share": 0.5}, []),
        ("delay", None, {"hosts": ["server3", "broker"]}, ["server3"]),
        ("one_way", None, {"from": ["server1"], "to": ["server2"]}, ["server1", "server2"]),
        ("partition", None, {"groups": [["server1"], ["server2"]]}, ["server2"]),
        ("partition", None, {"groups": [["server1"], ["server2", "vehicles"]]}, ["server1", "server3"]),
    ],
)
def test_which_nodes_a_fault_breaks(kind: str, node: str | None, parameters: dict[str, Any], broken: list[str]) -> None:
    assert list(filter(fault_of(kind, node, parameters).breaks, NODES)) == broken


def test_a_node_is_named_with_its_company() -> None:
    companies = {"server1": "Aurora"}
    assert fault_of("crash", "server1", {}, companies=companies).words == "crash of server1 (Aurora)"
    lossy = fault_of("loss", None, {"hosts": ["server1", "broker"]}, companies=companies)
    assert lossy.words == "lost messages of server1 (Aurora), broker"


def test_another_mix_of_kinds_is_no_harm(tmp_path: Path) -> None:
    run = crashed()
    add(run, 300, 1, 0.001, f="read")
    add(run, 40, 1, 0.02)
    add(run, 5, 11, 0.001, f="read")
    add(run, 60, 11, 0.02)
    add(run, 60, 11, 3, f="stop")
    (found,) = report_of(run, tmp_path).bystanders
    assert found.before is not None
    assert (found.before.requests, found.during.requests, found.percentile) == (340, 65, 95)
    assert found.before.p50_ms == found.during.p50_ms == found.during.tail_ms == pytest.approx(20)


@pytest.mark.parametrize(
    ("before", "during", "words"),
    [
        (100, 19, "19 bystanders: too few for a figure"),
        (19, 100, "100 bystanders: errors 0 %, p50 30.0 ms, p99 30.0 ms; too few requests before to compare"),
        (
            20,
            100,
            "20 requests before → 100 bystanders: errors 0 % → 0 %, p50 10.0 ms → 30.0 ms, p95 10.0 ms → 30.0 ms",
        ),
    ],
)
def test_the_numbers_of_requests_decide_the_figures(before: int, during: int, words: str, tmp_path: Path) -> None:
    run = crashed()
    add(run, before, 1, 0.01)
    add(run, during, 11, 0.03)
    assert report_of(run, tmp_path).bystanders[0].words == words


def test_too_few_decided_requests_give_errors_but_no_latency(tmp_path: Path) -> None:
    run = crashed()
    add(run, 100, 1, 0.01)
    add(run, 10, 11, 0.03)
    add(run, 30, 12, 1, **TIMEOUT)
    (found,) = report_of(run, tmp_path).bystanders
    assert found.words == "100 requests before → 40 bystanders: errors 0 % → 75.0 %"


@pytest.mark.parametrize(("reads", "reservations"), [(100, 2), (0, 0)])
def test_earlier_requests_that_are_few_of_the_right_kind_are_not_compared(
    reads: int, reservations: int, tmp_path: Path
) -> None:
    run = crashed()
    add(run, reads, 1, 0.001, f="read")
    add(run, reservations, 1, 0.01)
    add(run, 1, 11, 0.001, f="read")
    add(run, 50, 11, 0.03, **({} if reads else TIMEOUT))
    (found,) = report_of(run, tmp_path).bystanders
    assert (found.before, found.during.requests) == (None, 51)


def test_a_load_of_crowds_alone_has_no_bystanders(tmp_path: Path) -> None:
    run = crashed()
    add(run, 30, 11, 0.01, class_name="crowd", vehicle=-1)
    assert report_of(run, tmp_path).bystanders == []


def test_limits_on_bystanders_leave_out_crowds_and_all_that_concerns_the_broken_node(tmp_path: Path) -> None:
    run = crashed(slo=["max(bystanders) < 20ms", "bystanders.offered == 1", "p99(bystanders.cancel) < 1s"])
    run.request(11, 0.03)
    run.request(5, 1)
    run.request(21, 1)
    run.request(12, 1, class_name="crowd", vehicle=-1)
    run.request(12, 1, point="server2.p1", **TIMEOUT)
    run.request(12, 1, point=None, value={"site_id": "server2.market"})
    run.trip(12, ["server1.p1"], ["server2.p1"], got=["server1.p1", "server2.p1"], took_s=1)
    assert [(limit.limit, limit.result, limit.figure) for limit in report_of(run, tmp_path).slo] == [
        ("max(bystanders) < 20ms", "FAIL", 30),
        ("bystanders.offered == 1", "PASS", 1),
        ("p99(bystanders.cancel) < 1s", "not tested", None),
        ("bystanders.error_rate < 1 %", "PASS", 0),
    ]


def test_without_an_event_a_limit_on_bystanders_is_not_tested(tmp_path: Path) -> None:
    run = MadeRun(slo=["p99(bystanders) < 1s", "bystanders.errors == 0"])
    run.request(1)
    assert {limit.result for limit in report_of(run, tmp_path).slo} == {"not tested"}


@pytest.mark.parametrize("limit", ["p99(bystanders) < 5 %", "p95(own.wait_s) < 5 %"])
def test_a_limit_that_compares_unlike_things_fails_even_without_figures(limit: str, tmp_path: Path) -> None:
    run = MadeRun(slo=[limit])
    run.request(1)
    verdict = report_of(run, tmp_path).slo[0]
    assert (verdict.result, verdict.lacks_own_figure) == ("FAIL", False)


def test_without_nodes_a_limit_on_bystanders_has_no_data(tmp_path: Path) -> None:
    verdict = report_of(MadeRun(mode="model", slo=["p99(bystanders) < 1s"]), tmp_path).slo[0]
    assert (verdict.result, verdict.lacks_own_figure) == ("NO DATA", False)


def test_a_limit_on_bystanders_cannot_end_a_run() -> None:
    with pytest.raises(ValueError, match="of bystanders is known only when the run is over"):
        Limit(limit="p99(bystanders) < 1s", abort_after_s=1)


@pytest.mark.parametrize(
    ("last", "lost"),
    [
        ({}, 0),
        ({"kind": "fail", "error": "window-taken", "status": 409}, 0),
        ({"kind": "fail", "error": "request-abandoned", "status": 409}, 1),
        ({"kind": "info", "error": "outcome-lost", "status": 409}, 1),
        ({"process": -3_000_001, "class_name": "aftermath", "vehicle": -1}, 1),
    ],
)
def test_the_drivers_last_attempt_says_whether_a_request_was_decided(
    last: dict[str, Any], lost: int, tmp_path: Path
) -> None:
    run = crashed()
    run.request(11, 1, key="same", **TIMEOUT)
    run.request(13, 1, key="same", **TIMEOUT)
    run.request(25, key="same", **last)
    report = report_of(run, tmp_path)
    assert report.never_decided is not None
    assert ("never decided" in report.never_decided.words) == bool(lost)
    (fault,) = report.faults
    assert fault.never_decided is not None
    assert (fault.meanwhile.errors, fault.never_decided.count, fault.never_decided.of) == (2, lost, 1)
