"""The simulators that are compared play the same demand."""

from dataclasses import replace
from pathlib import Path

import pytest

from bench.laboratory import compare_simulators
from bench.laboratory.compare_simulators import SIMULATORS, NotInstalled, environment
from bench.simulators.adapter import Task
from bench.simulators.car_park import VEHICLES, write_garage, write_sessions


@pytest.fixture(scope="module")
def tasks(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Task]:
    return write_sessions(tmp_path_factory.mktemp("demand") / "sessions.csv")


@pytest.mark.parametrize("demand", ["queue", "site", "recorded"])
@pytest.mark.long
@pytest.mark.nightly_except("site")
def test_recarga_and_ciw_agree(tasks: dict[str, Task], demand: str) -> None:
    """First come, first served, with given stays: there is only one right result."""
    pytest.importorskip("ciw", reason="ciw is not installed")
    from bench.simulators import play_ciw, play_recarga

    ours = play_recarga.play("model", tasks[demand])()
    theirs = play_ciw.play(tasks[demand])()
    assert ours["served"] == theirs["served"] == (len(tasks["site"].read()) if demand == "site" else VEHICLES)
    assert ours["waited_s"] == pytest.approx(theirs["waited_s"], abs=0.05), "the history has tenths of a second"
    assert ours["charging_share"] == pytest.approx(theirs["charging_share"], abs=1e-4)
    assert (theirs["waited_s"] > 600) == tasks[demand].queues


@pytest.mark.long
def test_the_garage_is_short_of_power(tmp_path: Path) -> None:
    """Or the schedulers would have nothing to decide. ACN-Sim delivers 5,863 kWh."""
    from bench.simulators import play_recarga

    task = write_garage(tmp_path / "garage.csv")["earliest_deadline, 15 min"]
    delivered_kwh = play_recarga.play("model", task)()["energy_kwh"]
    assert delivered_kwh == pytest.approx(5_863, rel=0.002)
    assert delivered_kwh < 0.99 * sum(session.energy_kwh for session in task.read())


@pytest.mark.slow
def test_steps_keep_the_total_stay(tasks: dict[str, Task]) -> None:
    """Rounding up would raise the load, and with it the queue."""
    task = tasks["queue"]
    stay_s = sum(session.departure_s - session.arrival_s for session in task.read())
    for step_min in (1, 5, 15):
        steps = sum(departure - arrival for arrival, departure, *_ in replace(task, step_min=step_min).read_steps())
        assert steps * step_min * 60 == pytest.approx(stay_s, rel=0.005)


def test_nothing_is_installed_unasked(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(compare_simulators, "ENVIRONMENTS", tmp_path / "simulators")
    with pytest.raises(NotInstalled, match="--install"):
        environment(SIMULATORS[0], install=False)
    assert not list(tmp_path.iterdir())
