"""The checks and the clean-up in Docker that precede a run on containers."""

import asyncio
from collections.abc import Coroutine
from pathlib import Path
from typing import TYPE_CHECKING, Any

from sim.cli.terminal import BadOption, warn

if TYPE_CHECKING:
    from sim.scenario.schema import Scenario
    from sim.worlds.containers.running_project import RunningProject


def prepare_docker(*, json: bool) -> None:
    """Check that Docker runs on this machine, and undo what killed runs have left. Raises ``BadOption``."""
    from sim.worlds.containers.docker import check_engine
    from sim.worlds.containers.ledger import undo_dead_runs

    _ask(check_engine())
    warn(_ask(undo_dead_runs()), json=json)


def running_project(file: Path, *, json: bool) -> RunningProject:
    """Return the project of ``--compose FILE``, after ``prepare_docker``. Raises ``BadOption``."""
    from sim.worlds.containers.running_project import RunningProject

    if file.exists():  # otherwise the missing file is the error to report
        prepare_docker(json=json)
    return _ask(RunningProject.started_from(file))


def check_docker_plays(scenario: Scenario, *, creates_containers: bool) -> None:
    """Raise ``BadOption`` if the engine lacks an ability that the scenario needs."""
    from sim.worlds.containers.docker import check_abilities

    pauses = any(fault.traits.signal == "pause" for fault in scenario.faults)
    limits_cpus = creates_containers and scenario.network.container_cpus is not None
    _ask(check_abilities(pauses=pauses, limits_cpus=limits_cpus))


def _ask[T](asking: Coroutine[Any, Any, T]) -> T:
    from sim.worlds.containers.docker import DockerError

    try:
        return asyncio.run(asking)
    except DockerError as error:
        raise BadOption(str(error)) from error
