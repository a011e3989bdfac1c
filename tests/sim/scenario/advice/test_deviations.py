"""Warnings about settings that a run plays differently from the file."""

from pathlib import Path

import pytest

from nodes.util.documents import DocumentError
from sim.scenario.load import load_scenario

CRASH = "{kind: crash, node: server1, at_s: %d, for_s: %d}"
PARTITION = "faults: [{kind: partition, at_s: 0, groups: %s}]"


def _warnings(folder: Path, text: str, mode: str = "virtual", *changes: str) -> list[str]:
    path = folder / "s.yaml"
    path.write_text(f"name: x\ntime: {{duration_s: 1200}}\n{text}\n")
    return list(load_scenario(path, changes).warnings(mode))


@pytest.mark.parametrize(
    ("text", "mode", "expected"),
    [
        (f"faults: [{CRASH % (600, 3600)}]", "virtual", ":3:57: faults[0].for_s: lasts 10 min instead of 1 h"),
        (f"faults: [{CRASH % (600, 3600)}]", "local", None),
        (f"faults: [{CRASH % (600, 600)}]", "virtual", None),
        (f"faults: [{CRASH % (1200, 1)}, {CRASH % (1300, 1)}]", "virtual", "(likewise 1 other fault)"),
        ("faults: [{kind: crash, node: server1, at_s: 1, during_commit: true}]", "local", "has no effect on real nodes"),
        ("faults: [{kind: crash, node: server1, at_s: 1, during_commit: true}]", "virtual", None),
        ("faults: [{kind: crash, node: server1, at_s: 1, graceful: true}]", "local", "where the node is killed"),
        (PARTITION % "[[server1], [server2]]", "local", "cuts server2 off from the broker and the vehicles"),
        (PARTITION % "[[server1], [server2]]", "local", "Gossip then still passes through the broker"),
        (PARTITION % "[[server1, broker], [server2]]", "local", "broker], to: [server2], and a second"),
        (PARTITION % "[[server1], [server2]]", "model", None),
        (PARTITION % "[[vehicles, broker], [server2]]", "virtual", None),
        (PARTITION % "[[server1], [broker]]", "virtual", None),
        ("fleet: {vehicles: 5, ramp: [{at_s: 0, rate_per_s: 1}]}", "model", "fleet.vehicles: has no effect, because fleet.ramp"),
        ("fleet: {vehicles: 5, rate_per_h: 9}", "virtual", "because fleet.rate_per_h"),
        ("fleet: {ramp: [{at_s: 0, rate_per_s: 1}, {at_s: 1200, rate_per_s: 2}]}", "virtual", None),
        ("fleet: {ramp: [{at_s: 0, rate_per_s: 1}, {at_s: 1201, rate_per_s: 2}]}", "virtual", "fleet.ramp: is cut after 20 min"),
        ("fleet: {vehicles: 2.000}", "virtual", "so write vehicles: 2000"),
        ("fleet: {vehicles: 2.0}", "virtual", None),
        ("fleet: {popularity_zipf_s: 1.000}", "virtual", None),
    ],
)  # fmt: skip
def test_a_deviation_gets_one_warning(tmp_path: Path, text: str, mode: str, expected: str | None) -> None:
    found = _warnings(tmp_path, text, mode)
    assert len(found) == (expected is not None), found
    assert all(str(expected) in warning for warning in found), found


def test_thousands_in_an_option_are_noticed(tmp_path: Path) -> None:
    (warning,) = _warnings(tmp_path, "", "virtual", "fleet.vehicles=2.000")
    assert warning.endswith("vehicles: 2000")


def test_thousands_that_make_a_fraction_are_refused_with_the_line_that_was_meant(tmp_path: Path) -> None:
    with pytest.raises(DocumentError, match="so write vehicles: 1200"):
        _warnings(tmp_path, "fleet: {vehicles: 1.200}")
