"""Settings that other parts of a scenario override."""

from pathlib import Path

import pytest

from sim.report.run_files import read_run_files
from sim.runs.model_run import ModelRun
from sim.runs.run_folder import RunFolder
from sim.scenario.advice.overridden import overriding
from sim.scenario.load import load_scenario
from sim.studies.experiments.measuring import measure, records_of
from tests.sim.scenario.scenario_files import write

HEAD = "name: x\ntime: {start: 2026-03-02T08:00:00+00:00, duration_s: 14400}\n"
SESSIONS = """\
station,arrival,departure,energy_kwh
A,2026-03-02T09:00:00+00:00,2026-03-02T10:00:00+00:00,8
B,2026-03-02T09:30:00+00:00,2026-03-02T11:00:00+00:00,9
"""
REPLAY = HEAD + "network: {nodes: 1, kinds: [{}]}\nfleet: {replay: {path: sessions.csv}, classes: [{}]}\n"
SITE = HEAD + "network: {kinds: [{}], sites: [{name: A, chargers: 2, vehicles_per_h: 5}]}\nfleet: {classes: [{}]}\n"
TWO_CLASSES = SITE.replace("classes: [{}]", "classes: [{name: a}, {name: b}]").replace("5}", "5, classes: [a]}")
RATE = HEAD + "fleet: {rate_per_h: 10}\n"


def _file(folder: Path, text: str) -> Path:
    write(folder, SESSIONS, "sessions.csv")
    return write(folder, text)


@pytest.mark.parametrize(
    ("text", "change"),
    [
        (REPLAY, "network.points_per_node=1"),
        (REPLAY, "network.sites=[{name: Z, chargers: 3}]"),
        (REPLAY, "network.area.radius_m=100000"),
        (REPLAY, "network.kinds.0.connector=CCS2"),
        (REPLAY, "fleet.vehicles=7"),
        (REPLAY, "fleet.rate_per_h=7"),
        (REPLAY, "fleet.classes.0.no_show_share=1"),
        (REPLAY, "fleet.look_radius_m=1"),
        (REPLAY, "fleet.popularity_zipf_s=5"),
        (SITE, "network.points_per_node=50"),
        (SITE, "network.kinds.0.max_power_w=3000"),
        (SITE, "network.area.radius_m=100"),
        (SITE, "fleet.arrivals={'08:00-09:00': 1}"),
        (SITE, "fleet.look_radius_m=1"),
        (SITE, "fleet.candidates=1"),
        (SITE, "fleet.classes.0.no_show_share=1"),
        (SITE, "fleet.classes.0.cancel_share=1"),
        (SITE, "fleet.classes.0.elsewhere_share=1"),
        (TWO_CLASSES, "fleet.classes.1.stay_s=400"),
        (RATE, "fleet.vehicles=7"),
    ],
    ids=lambda value: value if "=" in value else "",
)
def test_vehicles_fare_the_same_under_an_overridden_setting(tmp_path: Path, text: str, change: str) -> None:
    """The rules are compared with what runs do."""
    path = _file(tmp_path, text)
    figures = []
    for changes in ([], [change]):
        loaded = load_scenario(path, changes)
        folder = RunFolder(tmp_path / f"run{len(changes)}")
        assert overriding(loaded.scenario, change.partition("=")[0], has_nodes=False) is not None
        ModelRun(loaded, folder, "test", lambda _: None).play()
        found = measure(records_of(read_run_files(folder.path))).figures
        figures.append(
            [found[name] for name in ("offered_per_h", "served_share", "waiting_mean_s", "energy_kwh_per_h")]
        )
    assert figures[0] == pytest.approx(figures[1])


@pytest.mark.parametrize(
    ("text", "changes", "path"),
    [
        (REPLAY, [], "network.kinds.0.max_power_w"),
        (REPLAY, [], "fleet.replay.reserve_ahead_s"),
        (REPLAY, ["virtual.crowds_per_hour=5"], "fleet.popularity_zipf_s"),
        (SITE, [], "network.sites.0.chargers"),
        (SITE, [], "fleet.vehicles"),
        (SITE, [], "fleet.classes.0.patience_s"),
        (SITE, ["network.stations.per_node=1"], "network.kinds"),
        (SITE, ["fleet.classes.0.walk_up_share=0.5"], "fleet.classes.0.no_show_share"),
        (SITE, ["network.points_per_node=4", "fleet.vehicles=10"], "network.points_per_node"),
        (SITE, ["network.points_per_node=4", "fleet.classes.0.elsewhere_share=1"], "network.points_per_node"),
        (RATE, [], "network.points_per_node"),
    ],
    ids=lambda value: "" if "\n" in value else None,
)
def test_settings_that_may_have_an_effect_are_not_overridden(
    tmp_path: Path, text: str, changes: list[str], path: str
) -> None:
    assert overriding(load_scenario(_file(tmp_path, text), changes).scenario, path, has_nodes=True) is None


@pytest.mark.parametrize(
    ("change", "words"),
    [
        ("network.sites=[{name: Z, chargers: 3}]", "the chargers of sites stay unused"),
        ("network.points_per_node=4", "one point per recorded station"),
    ],
)
def test_chargers_beside_a_replay_get_a_warning(tmp_path: Path, change: str, words: str) -> None:
    path = _file(tmp_path, REPLAY)
    (about_classes,) = load_scenario(path).warnings()
    assert "fleet.classes: has no effect" in about_classes
    (warning,) = set(load_scenario(path, [change]).warnings()) - {about_classes}
    assert words in warning
