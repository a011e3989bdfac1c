"""Plays the scenario of ``recarga run`` in the chosen mode, with progress in the terminal, until the end or Ctrl-C."""

import asyncio
import gc
import os
from collections.abc import Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from sim.cli.progress import ProgressDisplay
from sim.cli.run.options import Mode, RemoteOptions
from sim.cli.studies.workers import Spread
from sim.cli.terminal import CommandError, stopping_in_order, warn
from sim.runs.choice import play_to_end, run_in_mode
from sim.worlds.process import BrokerKind

if TYPE_CHECKING:
    from sim.report.audited import Audited
    from sim.runs.run_folder import RunFolder
    from sim.runs.spectator import Spectator
    from sim.scenario.load import LoadedScenario
    from sim.worlds.containers.running_project import RunningProject
    from sim.worlds.credentials import Credentials


class CodeFinding(CommandError):
    """An error in the nodes' code ended a virtual run."""


class Interrupted(CommandError):
    """Ctrl-C or SIGTERM ended a run whose folder holds the part that was played."""


def play_stations(
    loaded: LoadedScenario,
    changes: Sequence[str],
    remote: RemoteOptions,
    folder: RunFolder,
    command: str,
    *,
    json: bool,
) -> None:
    """Play a scenario's stations at another central system."""
    from sim.runs.ocpp_run import OcppRun

    password = os.environ.get("RECARGA_CHARGER_PASSWORD", "")
    with stopping_in_order(), ProgressDisplay(json=json, time_lapse=False) as display:
        try:
            run = OcppRun(
                loaded,
                folder,
                command,
                display.show,
                changes=changes,
                url=remote.targets[0],
                accounts_file=remote.stations,
                password=password,
            )
            warn(run.warnings, json=json)
            play_to_end(run)
        except KeyboardInterrupt:
            raise _interrupted(folder) from None
    gc.collect()  # stations refer to themselves: the report can use their memory


def play_remote(
    loaded: LoadedScenario,
    changes: Sequence[str],
    remote: RemoteOptions,
    folder: RunFolder,
    command: str,
    spread: Spread,
    *,
    json: bool,
    project: RunningProject | None,
    spectator: Spectator | None,
) -> None:
    """Play a scenario on nodes that already run: the targets, or those of a Compose project."""
    from sim.runs.remote_run import RemoteRun
    from sim.worlds.remote import RemoteError

    credentials = remote.credentials()
    with stopping_in_order(), ExitStack() as cleanup, ProgressDisplay(json=json, time_lapse=False) as display:
        try:
            if project is not None and remote.token_file is None and remote.auth_keys is None:
                credentials = _credentials_of(project, cleanup) or credentials
            with spread.workers() as workers:
                run = RemoteRun(
                    loaded,
                    folder,
                    command,
                    display.show,
                    changes=changes,
                    targets=remote.targets,
                    credentials=credentials,
                    warn=partial(warn, json=json),
                    workers=workers,
                    project=project,
                    spectator=spectator,
                    live_nodes=remote.live_nodes,
                )
                play_to_end(run)
        except RemoteError as error:
            from sim.cli.run.outside import are_seed_servers, use_seed_race

            if are_seed_servers(remote.targets):
                raise use_seed_race("run", remote.targets) from error
            raise
        except KeyboardInterrupt:
            raise _interrupted(folder) from None


def _credentials_of(project: RunningProject, cleanup: ExitStack) -> Credentials | None:
    """Return credentials that sign with a project's keys. A ledger has the keys' copy until ``cleanup`` is closed."""
    from sim.worlds.containers.ledger import Ledger

    ledger = asyncio.run(Ledger.new())
    cleanup.callback(lambda: asyncio.run(ledger.undo()))
    return asyncio.run(project.credentials(ledger.folder))


def _interrupted(folder: RunFolder) -> CommandError:
    """Return the error that ends an interrupted run."""
    if not folder.scenario.exists():
        return CommandError("interrupted")
    return Interrupted(f"interrupted; the incomplete run is in {folder.path}")


def play(
    loaded: LoadedScenario,
    folder: RunFolder,
    command: str,
    mode: Mode,
    broker: BrokerKind,
    spread: Spread,
    *,
    json: bool,
    planted: str | None,
    spectator: Spectator | None,
) -> None:
    """Play a scenario on a network of the run's own, or without nodes."""
    from sim.scenario.advice.modes import warnings_in_mode

    with stopping_in_order(), ProgressDisplay(json=json, time_lapse=not mode.is_live) as display:
        try:
            if mode.is_live:
                with spread.workers() as workers:
                    run = run_in_mode(
                        mode, loaded, folder, command, display.show, broker=broker, workers=workers, spectator=spectator
                    )
                    warn([*run.warnings, *warnings_in_mode(loaded.scenario, mode.value)], json=json)
                    play_to_end(run)
            else:
                _play_simulated(loaded, folder, command, mode, display, json=json, planted=planted)
        except KeyboardInterrupt:
            raise _interrupted(folder) from None


def play_with_control(
    loaded: LoadedScenario, path: Path, changes: Sequence[str], folder: RunFolder, command: str, *, json: bool
) -> Audited:
    """Play a virtual run and its control run, and audit the main run while the control run goes on.

    ``command`` repeats the main run alone.
    """
    from sim.cli.run.control import begin_control
    from sim.report.audited import audit_run

    with (
        stopping_in_order(),
        begin_control(path, changes, loaded.scenario.network.strategy, command) as control_run,
        ProgressDisplay(json=json, time_lapse=True) as display,
    ):
        try:
            _play_simulated(loaded, folder, f"{command} --control", Mode.VIRTUAL, display, json=json)
        except KeyboardInterrupt:
            raise _interrupted(folder) from None
        try:
            audited = audit_run(folder.path)
        except KeyboardInterrupt:
            raise CommandError(f"the audit was interrupted; to repeat it: recarga report {folder.path}") from None
        control_run.finish(folder, display.show)
    return audited


def _play_simulated(
    loaded: LoadedScenario,
    folder: RunFolder,
    command: str,
    mode: Mode,
    display: ProgressDisplay,
    *,
    json: bool,
    planted: str | None = None,
) -> None:
    from sim.engine.errors import Deadlock, Livelock, RealIOError, UnhandledError

    if planted is not None:
        from sim.studies.planted_bugs import find, plant

        plant(find(planted))
    try:
        run = run_in_mode(mode, loaded, folder, command, display.show, planted=planted)
        warn(run.warnings, json=json)
        gc.freeze()  # modules: collections during the run skip them, which spares 0.1 s
        play_to_end(run)
    except (UnhandledError, Deadlock, Livelock, RealIOError) as error:
        from sim.studies.explore.one_seed import write_mistake

        write_mistake(error, loaded.scenario.seed, folder)
        what = f"{type(error).__name__} {error}"
        about = f"this is an error in the nodes' code, not in the scenario; the incomplete run is in {folder.path}"
        raise CodeFinding(f"{what}\n{about}") from error
