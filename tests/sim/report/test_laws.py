"""Laws that the figures of every load report obey, on drawn scenarios. The history is recounted without the report's code."""

import csv
import json
from collections import Counter
from random import Random

import pytest

from tests.sim.cli.commands import recarga
from tests.sim.report.load_tests import history

SEEDS = [*range(5), *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(5, 55))]
OF_THE_WHOLE_RUN = ("run", "promises", "notes", "scenario", "gauges", "agreed", "diagrams", "drivers.whole_run")
"""Members that also cover the audit's own requests and waits, or repeat the scenario."""


def drawn(seed, **changes):
    luck = Random(seed)
    nodes = luck.randint(2, 4)
    duration_s = luck.randint(14, 24) * (1, 1, 1, 5, 20)[seed % 5]
    when = {"at_s": luck.randint(3, 6), "for_s": luck.randint(4, 7)}
    victim = f"server{luck.randint(1, nodes)}"
    faults = [
        {"kind": "crash", "node": victim},
        {"kind": "broker_crash"},
        {"kind": "pause", "node": victim},
        {"kind": "disk_slow", "node": victim, "factor": 50},
    ]
    visitor = {"name": "visitor", "lead_s": 0, "stay_s": 300, "walk_up_share": 0, "cancel_share": 1, "patience_s": 5}
    return {
        "name": "laws",
        "seed": seed,
        "time": {"duration_s": duration_s, "scale": 1, "drain_s": 600},
        "network": {"nodes": nodes, "points_per_node": 8},
        "fleet": {
            "rate_per_s": luck.choice([20, 60]) / duration_s,
            "look_radius_m": 20_000,
            "classes": [visitor | {"think_s": 0.2, "lateness_s": 0}],
            "crowds": [{"drivers": luck.randint(60, 150), "at_s": luck.uniform(0, 2)}],
        },
        "virtual": {"cores": luck.choice([0.05, 0.3])},
        "faults": [faults[seed % len(faults)] | when],
        "slo": [
            {"limit": limit, "strict": False} for limit in ("max(mailbox_length) < 1", "rate(mqtt_messages) < 1/s")
        ],
    } | changes


def play(folder, scenario, *options):
    folder.with_suffix(".yaml").write_text(json.dumps(scenario))
    said = recarga("run", folder.with_suffix(".yaml"), "--out", folder, *options)
    assert (folder / "report.json").exists(), said.err
    return json.loads((folder / "report.json").read_text())


def differences(one, other, path=""):
    if path.strip(".") in OF_THE_WHOLE_RUN:
        return
    if isinstance(one, dict) and isinstance(other, dict) and one.keys() == other.keys():
        for key in one:
            yield from differences(one[key], other[key], f"{path}.{key}")
    elif isinstance(one, list) and isinstance(other, list) and len(one) == len(other):
        for left, right in zip(one, other, strict=True):
            yield from differences(left, right, path)
    elif one != other:
        yield path


def requests_of(folder):
    """Return the ``invoke`` line of each of the load's requests, with its completion."""
    sent = {}
    requests = []
    for line in history(folder):
        if line["type"] == "invoke":
            sent[line["process"]] = line
        elif (invoke := sent.pop(line["process"], None)) and invoke.get("class") in ("visitor", "crowd"):
            requests.append((invoke, line))
    return requests


def under_way(requests, from_s, until_s):
    return [
        invoke for invoke, done in requests if invoke["time_ns"] <= until_s * 1e9 and done["time_ns"] >= from_s * 1e9
    ]


def known(values):
    return [value for value in values if value is not None]


def check_queues(folder, report, slack_s):
    requests = requests_of(folder)
    load_s = report["timeline"]["load_s"]
    waits = [(invoke["time_ns"] / 1e9, done["way_us"][0] / 1e6) for invoke, done in requests if invoke.get("point") and "way_us" in done]  # fmt: skip
    by_little = sum(max(0, min(wait_s, load_s - sent_s)) for sent_s, wait_s in waits) / load_s
    queues = report["queues"]
    assert sum(node["mean_waiting"] for node in queues["nodes"]) == pytest.approx(by_little, rel=0.01, abs=1e-4)
    bucket_s = report["timeline"]["bucket_s"]
    assert sum(queues["waiting"]) * bucket_s / load_s == pytest.approx(by_little, rel=0.01, abs=1e-3)
    assert len(queues["waiting"]) + len(queues["waiting_later"]) == len(report["timeline"]["offered"])
    for bucket, waiting in enumerate(queues["waiting"]):
        assert waiting <= len(under_way(requests, bucket * bucket_s, (bucket + 1) * bucket_s))

    record = json.loads((folder / "steps.json").read_text())
    step_s = record["step_s"]
    for step, marks in (*enumerate(record["lines"]), *enumerate(record["mailboxes"])):
        # A request whose driver has given up may still wait at a node that was frozen.
        asked = Counter(invoke.get("point") for invoke in under_way(requests, 0, (step + 1) * step_s + slack_s))
        now = Counter(invoke.get("point") for invoke in under_way(requests, step * step_s - slack_s, (step + 1) * step_s + slack_s))  # fmt: skip
        counts = asked if report["faults"] and report["faults"][0]["kind"] == "pause" else now
        assert {point: length for point, length in marks.items() if length > counts[point] + 1} == {}  # 1: a timer


def check_totals_and_maxima(folder, report):
    nodes = report["usage"]["nodes"].values()
    gossip = report["gossip"]
    for side in ("published", "received"):
        assert sum(known(gossip[side])) == pytest.approx(sum(sum(known(node[side])) for node in nodes), abs=0.1)
    mean_per_s = (sum(known(gossip["published"])) + sum(known(gossip["received"]))) / len(known(gossip["published"]))
    longest, rate = (limit["figure"] for limit in report["slo"][:2])
    assert gossip["mean_per_s"] == rate == pytest.approx(mean_per_s)

    busiest = report["actors"]["mailboxes"][0]
    assert busiest["greatest_length"] == max(max(known(node["mailbox_max"])) for node in nodes)
    assert busiest["longest_line"] == max(max(known(node["line_max"])) for node in nodes)
    assert longest == max(known(node["deepest"] for node in report["queues"]["nodes"]))
    assert longest == max(busiest["longest_line"], busiest["greatest_length"])

    steps = {
        report["usage"]["step_s"],
        gossip["step_s"],
        report["actors"]["step_s"],
        report["active_drivers"]["step_s"],
    }
    assert steps == {report["throughput"]["bucket_s"]}
    with (folder / "tables" / "steps.csv").open() as file:
        rows = list(csv.DictReader(file))
    assert max(int(row["sent_peak_per_s"]) for row in rows) == report["throughput"]["sent"]["peak"]["count"]
    assert [float(row["received"]) for row in rows if row["received"]] == known(gossip["received"])
    assert sum(report["timeline"]["offered"]) == report["requests"]["by_kind"]["reserve"]["outcomes"]["offered"]


def check_the_dead(report):
    (fault,) = report["faults"]
    step_s = report["usage"]["step_s"]
    during = slice(int((fault["broken"]["at_s"] + 0.5) // step_s) + 1, int(fault["mending"]["at_s"] // step_s))
    assert report["gossip"]["received"][during]
    if fault["kind"] == "broker_crash":
        assert not any(report["gossip"]["received"][during])
    if fault["kind"] == "crash":
        dead = report["usage"]["nodes"][fault["node"]]
        assert not any(dead["cpu_share"][during] + dead["received"][during] + dead["mailbox_max"][during])
        suspicions = report["actors"]["suspicions"]
        of_the_dead = [suspicion for suspicion in suspicions if suspicion["node"] == fault["node"]]
        assert all(fault["node"] not in suspicion["observers"] for suspicion in of_the_dead)
        assert any(
            fault["broken"]["at_s"] - 1 <= suspicion["from_s"] < fault["mended"]["at_s"] for suspicion in of_the_dead
        )


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
def test_the_figures_of_a_virtual_run_obey_the_laws(tmp_path, seed):
    scenario = drawn(seed)
    report = play(tmp_path / "run", scenario)
    check_queues(tmp_path / "run", report, slack_s=0)
    check_totals_and_maxima(tmp_path / "run", report)
    check_the_dead(report)
    cpu_s = {used["name"]: used["cpu_s"] for used in report["resources"]}
    for node_id, node in report["usage"]["nodes"].items():
        assert sum(node["cpu_share"]) * report["usage"]["step_s"] == pytest.approx(cpu_s[node_id], abs=0.001)

    renamed = json.loads(json.dumps(scenario | {"name": "other"}).replace("visitor", "guest"))
    other = play(tmp_path / "other", renamed, "--set", "time.drain_s=3h", "--set", "virtual.settle_s=10m")
    assert set(differences(report, json.loads(json.dumps(other).replace("guest", "visitor")))) == set()


@pytest.mark.system
@pytest.mark.parametrize(("seed", "scale"), [(0, 1), pytest.param(1, 2, marks=pytest.mark.nightly)])
def test_the_figures_of_real_nodes_obey_the_laws(tmp_path, seed, scale):
    scenario = drawn(seed, virtual={}, generator={"late_ms_p99_max": 5_000})
    scenario["network"]["nodes"] = 2
    scenario["time"] = {"duration_s": 10 * scale, "scale": scale, "drain_s": 10}
    fault = {"kind": "broker_crash"} if seed else {"kind": "crash", "node": "server2"}
    scenario["faults"] = [fault | {"at_s": 4 * scale, "for_s": 4 * scale}]
    scenario["fleet"]["crowds"] = [{"drivers": 100, "at_s": scale, "point": "server1.p1"}]
    report = play(tmp_path / "run", scenario, "--mode", "local")
    check_queues(tmp_path / "run", report, slack_s=10)
    check_totals_and_maxima(tmp_path / "run", report)
    check_the_dead(report)
