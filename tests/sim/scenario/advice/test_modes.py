"""What each mode plays, refuses and ignores of a scenario."""

from pathlib import Path

import pytest

from nodes.util.documents import DocumentError
from sim.scenario.advice.modes import _PLAYED_IN, check_local, check_remote, ignored_keys
from sim.scenario.keys.listing import QUANTITY, SERIES, sections
from sim.scenario.load import load_scenario, scenario_from_data

SCENARIO = """\
name: mixed
time: {duration_s: 600}
network: {nodes: 2}
virtual: {shuffle: true}
faults:
  - {at_s: 10, kind: crash, node: server1}
  - {at_s: 20, kind: loss, share: 0.5}
random_faults:
  loss: {per_hour: 0}
  pause: {per_hour: 1}
"""


def test_virtual_faults_are_rejected_with_their_positions(tmp_path: Path) -> None:
    """Rates of 0 and the section ``virtual`` are allowed."""
    path = tmp_path / "mixed.yaml"
    path.write_text(SCENARIO)
    with pytest.raises(DocumentError) as caught:
        check_local(load_scenario(path))
    first, second = str(caught.value).splitlines()
    assert first.startswith(f"{path}:7:22: faults[1].kind: loss happens in virtual runs only")
    assert second.startswith(f"{path}:10:3: random_faults.pause: pause at random happens in virtual runs only")


def test_the_strategy_none_is_rejected(tmp_path: Path) -> None:
    """Real nodes don't have it."""
    path = tmp_path / "none.yaml"
    path.write_text("name: none\ntime: {duration_s: 600}\nnetwork: {nodes: 2, strategy: none}\n")
    with pytest.raises(DocumentError, match=r"none\.yaml:3:31: network\.strategy: none happens in virtual runs only"):
        check_local(load_scenario(path))


def test_more_charging_stations_than_a_node_takes_are_rejected(tmp_path: Path) -> None:
    path = tmp_path / "stations.yaml"
    path.write_text("name: ocpp\ntime: {duration_s: 600}\nnetwork: {nodes: 2, stations: {per_node: 5001}}\n")
    check_local(load_scenario(path, ["network.stations.per_node=5000"]))
    with pytest.raises(DocumentError, match=r"stations\.yaml:3:42: network\.stations\.per_node: expected at most 5000"):
        check_local(load_scenario(path))


def test_chargers_that_fail_are_rejected(tmp_path: Path) -> None:
    """Nobody takes them out of service in these runs."""
    path = tmp_path / "site.yaml"
    chargers = "{mtbf_h: 9, out_of_service: {Sa: 1}}"
    path.write_text(f"name: s\ntime: {{duration_s: 600}}\nnetwork: {{sites: [{{name: A, chargers: {chargers}}}]}}\n")
    with pytest.raises(DocumentError) as caught:
        check_local(load_scenario(path))
    assert [line.split(": ")[1] for line in str(caught.value).splitlines()] == [
        "network.sites[0].chargers.mtbf_h", "network.sites[0].chargers.out_of_service",
    ]  # fmt: skip


@pytest.mark.parametrize("kind", ["broker_pause", "partition, groups: [[server1], [server2]]"])
def test_faults_of_local_runs_are_accepted(tmp_path: Path, kind: str) -> None:
    path = tmp_path / "real.yaml"
    path.write_text(SCENARIO.replace("loss, share: 0.5", kind).split("random")[0])
    check_local(load_scenario(path))


def test_every_key_is_decided_for_every_mode() -> None:
    """A new key needs an entry in ``_PLAYED_IN``, unless it is within a part that the same modes play as a whole."""
    keys = {key.path for section in sections() for key in section.keys if not key.path.startswith((QUANTITY, SERIES))}

    def is_within(inner: str, outer: str) -> bool:
        return inner == outer or inner.startswith((f"{outer}.", f"{outer}[]."))

    assert {
        key for key in keys if not any(is_within(key, each) or is_within(each, key) for each in _PLAYED_IN)
    } == set()
    assert set(_PLAYED_IN) - keys == set()


EVERYTHING = {
    "name": "all",
    "time": {"start": "2026-06-01T08:00:00Z", "duration_s": 600, "scale": 1},
    "network": {"nodes": 2, "points_per_node": 3, "strategy": "row_lock", "terms": {"no_show_s": 60}},
    "virtual": {"fsync_ms": 9, "crowds_per_hour": 5, "nuisance_per_hour": 5, "shuffle": False},
    "client": {"connections_max": 2, "timeout_ms": 100},
    "generator": {"late_ms_p99_max": 9},
}


@pytest.mark.parametrize(
    ("mode", "ignored"),
    [
        ("virtual", "time.scale client.connections_max generator"),
        (
            "model",
            "time.scale network.strategy virtual.fsync_ms virtual.crowds_per_hour virtual.nuisance_per_hour client generator",
        ),
        ("local", "virtual.fsync_ms virtual.nuisance_per_hour"),
        (
            "remote",
            "time.start network.points_per_node network.terms network.strategy virtual.fsync_ms virtual.nuisance_per_hour",
        ),
    ],
)
def test_a_mode_names_the_keys_that_it_ignores(mode: str, ignored: str) -> None:
    """Not those that have their default."""
    assert ignored_keys(scenario_from_data(EVERYTHING, "test").scenario, mode) == ignored.split()


def test_a_remote_run_refuses_chargers_that_it_would_have_to_create(tmp_path: Path) -> None:
    path = tmp_path / "site.yaml"
    path.write_text("name: s\ntime: {duration_s: 600}\nnetwork: {sites: [{name: A, chargers: {count: 2}}]}\n")
    with pytest.raises(DocumentError, match=r"site\.yaml:3:19: network\.sites\[0\]: a remote run creates no chargers"):
        check_remote(load_scenario(path))
