"""The command ``recarga run``."""

import gc
import os
import shlex
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from enum import StrEnum
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from sim.cli.progress import ProgressDisplay
from sim.cli.terminal import (
    BadOption,
    CommandError,
    DetailsOption,
    ExitCode,
    JsonOption,
    console,
    foreseen,
    say,
    stopping_in_order,
    warn,
)
from sim.cli.workers import EngineOption, Spread, WorkersOption
from sim.errors import LaboratoryError
from sim.processes.dask import LOCAL
from sim.runs.event_loop import run_loop
from sim.worlds.process import BrokerKind

if TYPE_CHECKING:
    from sim.runs.run_folder import RunFolder
    from sim.scenario.load import LoadedScenario
    from sim.worlds.credentials import Credentials

CLUSTER = "recarga"
"""Default name of a cluster."""
_TCP = "tcp://"
_WEBSOCKETS = ("ws://", "wss://")


@dataclass(frozen=True, slots=True)
class RemoteOptions:
    """The options for runs against deployed nodes. ``words`` returns the options as command-line arguments."""

    targets: tuple[str, ...] = ()
    token_file: Path | None = None
    """File with an operator's token; None: ``RECARGA_TOKEN``, or no authentication."""
    auth_keys: Path | None = None
    """The nodes' key file, with which every driver gets a separate token."""
    cluster: str = CLUSTER
    stations: Path | None = None
    """File with the ids, passwords and cards known to another central system."""

    @property
    def is_central_system(self) -> bool:
        """Whether the target is an arbitrary OCPP central system rather than a node."""
        return any(url.startswith(_WEBSOCKETS) for url in self.targets)

    def words(self) -> Iterator[str]:
        """Yield the options as arguments, without defaults and secrets."""
        for url in self.targets:
            yield from ("--target", url)
        if self.token_file is not None:
            yield from ("--token-file", str(self.token_file))
        if self.auth_keys is not None:
            yield from ("--auth-keys", str(self.auth_keys))
        if self.cluster != CLUSTER:
            yield from ("--cluster", self.cluster)
        if self.stations is not None:
            yield from ("--stations", str(self.stations))

    def credentials(self) -> "Credentials":
        """Return the credentials for the nodes. Raises ``RemoteError`` or ``ConfigError`` for invalid files."""
        from sim.runs.remote_run import read_token
        from sim.worlds.credentials import Credentials, token_issuer

        mint = None if self.auth_keys is None else token_issuer(self.auth_keys, self.cluster)
        return Credentials(read_token(self.token_file, os.environ.get("RECARGA_TOKEN")), mint)


class Mode(StrEnum):
    """Where a scenario runs."""

    VIRTUAL = "virtual"
    LOCAL = "local"
    REMOTE = "remote"
    MODEL = "model"


_HOW_TO_BEGIN = """\
recarga run: expected a scenario. To begin:
  recarga init             write one of your own, with comments, to edit
  recarga run rush_hour    run one that comes with Recarga; 'recarga scenarios' lists them"""


class CodeFinding(CommandError):
    """An error in the nodes' code ended a virtual run."""


def run(
    scenario: Annotated[
        Path | None, typer.Argument(help="A scenario file, or the name of one that `recarga scenarios` lists.")
    ] = None,
    mode: Annotated[
        Mode,
        typer.Option(
            help="How the nodes run. virtual: simulated in virtual time, in this process; local: as processes on this "
            "machine; remote: nodes that already run (--target); model: without nodes, many times faster, for "
            "planning."
        ),
    ] = Mode.VIRTUAL,
    target: Annotated[
        list[str] | None,
        typer.Option(
            metavar="URL",
            help="URL of a running node; repeat for each node of the scenario. Implies --mode remote. With ws://… or "
            "wss://…: URL of any OCPP central system, to which the scenario's stations connect.",
        ),
    ] = None,
    token_file: Annotated[
        Path | None,
        typer.Option(
            help="Remote runs: file with an operator's token. Default: the environment variable RECARGA_TOKEN."
        ),
    ] = None,
    seed: Annotated[
        int | None, typer.Option(min=0, max=2**63 - 1, help="Random seed to use instead of the scenario's seed.")
    ] = None,
    change: Annotated[
        list[str] | None,
        typer.Option(
            "--set",
            metavar="PATH=VALUE",
            help="Override a key of the scenario, such as time.duration_s=600; may be repeated.",
        ),
    ] = None,
    through_api: Annotated[
        bool, typer.Option("--through-api", help="Virtual runs: send requests through the nodes' HTTP API (slower).")
    ] = False,
    out: Annotated[
        Path | None,
        typer.Option(help="Folder for the run's history and report, new or empty. Default: runs/<name>-<utc>."),
    ] = None,
    auth_keys: Annotated[
        Path | None, typer.Option(help="Remote runs: the nodes' key file, to create a token for each driver.")
    ] = None,
    cluster: Annotated[
        str, typer.Option(help="Remote runs: name of the nodes' network, for the tokens created with --auth-keys.")
    ] = CLUSTER,
    broker: Annotated[
        BrokerKind,
        typer.Option(
            help="Local runs: the MQTT broker to start. embedded, mosquitto, or rabbitmq (a cluster of three). "
            "Mosquitto and RabbitMQ must be installed."
        ),
    ] = BrokerKind.EMBEDDED,
    json: JsonOption = False,
    workers: WorkersOption = None,
    engine: EngineOption = LOCAL,
    stations: Annotated[
        Path | None,
        typer.Option(
            help="With --target ws://…: a CSV file of stations, with the columns id, password and cards. The "
            "environment variable RECARGA_CHARGER_PASSWORD gives one password for all stations."
        ),
    ] = None,
    control: Annotated[
        bool,
        typer.Option(
            "--control",
            help="Virtual runs: add a control experiment, which runs the same drivers without concurrency control and "
            "counts the double bookings.",
        ),
    ] = False,
    details: DetailsOption = False,
    planted: Annotated[
        str | None,
        typer.Option(
            metavar="NAME",
            help="Virtual runs: name of a known bug to plant in the nodes' code, to test that the scenario fails.",
        ),
    ] = None,
) -> None:
    """Run a scenario, audit every response, and write a report.

    Exit code: 0 pass, 1 error, 2 bad scenario or option, 3 the run proves nothing (for example because the load
    generator was late), 99 a promise was broken or a limit failed. With `seed_race` and other scenarios that have
    `race`, a broken promise gives exit code 1, and a wrong target or adapter gives 2.
    """
    from sim.runs.run_folder import RunFolder
    from sim.scenario.load import load_scenario
    from sim.scenario.modes import check_local

    with foreseen(json=json):
        if scenario is None:
            raise BadOption(_HOW_TO_BEGIN)
        remote = RemoteOptions(tuple(target or ()), token_file, auth_keys, cluster, stations)
        mode = _mode(mode, remote.targets)
        _check_central_system(remote)
        _check_options_of_mode(mode, broker, through_api=through_api)
        _check_planted(planted, mode, control=control)
        spread = Spread.checked(workers, engine, is_live=mode in (Mode.LOCAL, Mode.REMOTE))
        changes = [*(change or ()), *([] if seed is None else [f"seed={seed}"])]
        changes += ["virtual.through_api=true"] if through_api else []
        loaded = load_scenario(scenario, changes)
        if loaded.scenario.race is not None:
            from sim.cli.outside import check_race_options

            check_race_options(loaded.scenario, remote.targets, [*remote.words(), *spread.words()])
        elif any(url.startswith(_TCP) for url in remote.targets):
            raise BadOption(f"--target {_TCP}… needs an adapter: recarga init my_server --from adapter")
        if mode is Mode.LOCAL:
            check_local(loaded)
        if control:
            from sim.cli.control import check_control

            check_control(loaded.scenario, is_virtual=mode is Mode.VIRTUAL)
        try:
            folder = RunFolder.unused(out, loaded.scenario.name)
        except FileExistsError as error:
            # With races, the exit code 1 means a violation.
            raise (CommandError if loaded.scenario.race is None else BadOption)(str(error)) from error
        warn(loaded.warnings(), json=json)
        if mode is not Mode.REMOTE and remote != RemoteOptions():
            warn(["--token-file, --auth-keys and --cluster have no effect without --target"], json=json)
        command = rerun_command(
            scenario,
            change or (),
            seed,
            mode=mode,
            through_api=through_api,
            broker=broker,
            remote=remote,
            planted=planted,
        )
        alone = " ".join([command, *map(shlex.quote, spread.words())])
        command = f"{alone} --control" if control else alone
        if loaded.scenario.race is not None:
            from sim.cli.outside import race

            raise typer.Exit(int(race(loaded.scenario, remote.targets, folder, command, json=json)))
        if remote.is_central_system:
            if list(spread.words()):
                raise BadOption(
                    "--workers and --engine play vehicles; --target ws://… gets only stations, from one process"
                )
            _play_stations(scenario, changes, remote, folder, command, json=json)
        elif mode is Mode.REMOTE:
            _play_remote(scenario, changes, remote, folder, command, spread, json=json)
        elif control:
            _play_with_control(loaded, scenario, changes, folder, alone, json=json)
        else:
            _play(loaded, folder, command, mode, broker, spread, json=json, planted=planted)
        raise typer.Exit(int(report_on(folder, json=json, details=details)))


def _mode(mode: Mode, targets: Sequence[str]) -> Mode:
    """Return the mode from the options."""
    if mode is Mode.REMOTE and not targets:
        raise BadOption("--mode remote: expected a --target URL for each node")
    if targets and mode in (Mode.LOCAL, Mode.MODEL):
        raise BadOption(f"--target is for remote runs, not for --mode {mode.value}")
    for url in targets:
        if not url.startswith(_WEBSOCKETS) and (not url.startswith(("http://", "https://", _TCP)) or "@" in url):
            raise BadOption("--target: expected http://host:port or https://host:port, or ws://… of a central system")
    return Mode.REMOTE if targets else mode


def _check_options_of_mode(mode: Mode, broker: BrokerKind, *, through_api: bool) -> None:
    if mode is Mode.MODEL and (through_api or broker is not BrokerKind.EMBEDDED):
        raise BadOption(f"{'--through-api' if through_api else '--broker'} needs nodes; --mode model has none")
    if through_api and mode is not Mode.VIRTUAL:
        raise BadOption("--through-api is for virtual runs; local runs always go through the API")
    if broker is not BrokerKind.EMBEDDED and mode is not Mode.LOCAL:
        raise BadOption("--broker is for local runs; virtual ones simulate it")


def _check_planted(name: str | None, mode: Mode, *, control: bool) -> None:
    if name is None:
        return
    from sim.planted_bugs import UnknownBug, find

    if mode is not Mode.VIRTUAL or control:
        raise BadOption("--planted is for virtual runs without --control")
    try:
        find(name)
    except UnknownBug as error:
        raise BadOption(f"--planted {name}: {error}") from error


def _check_central_system(remote: RemoteOptions) -> None:
    from nodes.redaction import is_http_url

    if not remote.is_central_system:
        if remote.stations is not None:
            raise BadOption("--stations is for --target ws://…; at nodes a run registers its own stations")
    elif len(remote.targets) > 1:
        raise BadOption("--target: expected only one with ws:// or wss://")
    elif "@" in remote.targets[0] or not is_http_url(remote.targets[0].replace("ws", "http", 1)):
        expected = "ws://host:port/path or wss://host:port/path, to which stations append their id"
        raise BadOption(f"--target: expected {expected}; passwords go into --stations or RECARGA_CHARGER_PASSWORD")
    elif remote != RemoteOptions(remote.targets, stations=remote.stations):
        raise BadOption("--token-file, --auth-keys and --cluster are for nodes, not for --target ws://…")


def _play_stations(
    path: Path, changes: Sequence[str], remote: RemoteOptions, folder: "RunFolder", command: str, *, json: bool
) -> None:
    from sim.runs.ocpp_run import OcppRun

    password = os.environ.get("RECARGA_CHARGER_PASSWORD", "")
    with stopping_in_order(), ProgressDisplay(json=json, time_lapse=False) as display:
        try:
            ocpp_run = OcppRun(
                path, changes, remote.targets[0], folder, command, display.show, remote.stations, password
            )
            warn(ocpp_run.warnings, json=json)
            run_loop(ocpp_run.play())
        except KeyboardInterrupt:
            raise _interrupted(folder) from None
    gc.collect()  # stations refer to themselves: the report can use their memory


def _play_remote(
    path: Path,
    changes: Sequence[str],
    remote: RemoteOptions,
    folder: "RunFolder",
    command: str,
    spread: Spread,
    *,
    json: bool,
) -> None:
    from sim.runs.remote_run import RemoteRun
    from sim.worlds.remote import RemoteError

    credentials = remote.credentials()
    with stopping_in_order(), ProgressDisplay(json=json, time_lapse=False) as display:
        try:
            on_warnings = partial(warn, json=json)
            with spread.workers() as workers:
                remote_run = RemoteRun(
                    path,
                    changes,
                    remote.targets,
                    folder,
                    command,
                    display.show,
                    credentials,
                    on_warnings,
                    workers=workers,
                )
                run_loop(remote_run.play())
        except RemoteError as error:
            from sim.cli.outside import are_seed_servers, use_seed_race

            if are_seed_servers(remote.targets):
                raise use_seed_race("run", remote.targets) from error
            raise
        except KeyboardInterrupt:
            raise _interrupted(folder) from None


def _interrupted(folder: "RunFolder") -> CommandError:
    """Write the report of the interrupted run, with the verdict ``INVALID``, and return the error to raise."""
    if not folder.scenario.exists():
        return CommandError("interrupted")
    with suppress(LaboratoryError, KeyboardInterrupt):  # nothing was played; or the user doesn't want to wait for it
        from sim.report.audited import audit_and_report

        audit_and_report(folder.path)
    return CommandError(f"interrupted; the incomplete run is in {folder.path}")


def _play(
    loaded: "LoadedScenario",
    folder: "RunFolder",
    command: str,
    mode: Mode,
    broker: BrokerKind,
    spread: Spread,
    *,
    json: bool,
    planted: str | None,
) -> None:
    with stopping_in_order(), ProgressDisplay(json=json, time_lapse=mode is not Mode.LOCAL) as display:
        try:
            if mode is Mode.LOCAL:
                from sim.runs.local_run import LocalRun
                from sim.scenario.modes import warnings_in_mode

                with spread.workers() as workers:
                    local_run = LocalRun(loaded, folder, command, display.show, broker, workers=workers)
                    warn([*local_run.warnings, *warnings_in_mode(loaded.scenario, "local")], json=json)
                    run_loop(local_run.play())
            elif mode is Mode.MODEL:
                from sim.runs.model_run import ModelRun
                from sim.scenario.modes import warnings_without_nodes

                model_run = ModelRun(loaded, folder, command, display.show)
                warn([*model_run.warnings, *warnings_without_nodes(loaded.scenario)], json=json)
                model_run.play()
            else:
                _play_virtual(loaded, folder, command, display, json=json, planted=planted)
        except KeyboardInterrupt:
            raise _interrupted(folder) from None


def _play_with_control(
    loaded: "LoadedScenario", path: Path, changes: Sequence[str], folder: "RunFolder", command: str, *, json: bool
) -> None:
    """Play a virtual run and its control run. ``command`` repeats the main run alone."""
    from sim.cli.control import begin_control

    with (
        stopping_in_order(),
        begin_control(path, changes, loaded.scenario.network.strategy, command) as control_run,
        ProgressDisplay(json=json, time_lapse=True) as display,
    ):
        try:
            _play_virtual(loaded, folder, f"{command} --control", display, json=json)
        except KeyboardInterrupt:
            raise _interrupted(folder) from None
        control_run.finish(folder, display.show)


def _play_virtual(
    loaded: "LoadedScenario",
    folder: "RunFolder",
    command: str,
    display: ProgressDisplay,
    *,
    json: bool,
    planted: str | None = None,
) -> None:
    from sim.engine.errors import Deadlock, Livelock, RealIOError, UnhandledError
    from sim.runs.virtual_run import VirtualRun

    if planted is not None:
        from sim.planted_bugs import find, plant

        plant(find(planted))
    try:
        virtual_run = VirtualRun(loaded, folder, command, display.show)
        warn(virtual_run.warnings, json=json)
        gc.freeze()  # modules: collections during the run skip them, which spares 0.1 s
        virtual_run.play(planted)
    except (UnhandledError, Deadlock, Livelock, RealIOError) as error:
        from sim.explore.one_seed import write_mistake

        write_mistake(error, loaded.scenario.seed, folder)
        what = f"{type(error).__name__} {error}"
        about = f"this is an error in the nodes' code, not in the scenario; the incomplete run is in {folder.path}"
        raise CodeFinding(f"{what}\n{about}") from error


def report_on(folder: "RunFolder", *, json: bool, details: bool = False) -> ExitCode:
    """Audit a run, write the report, print the summary, and return the exit code."""
    from sim.report.audited import audit_and_report
    from sim.report.terminal import print_report

    report = audit_and_report(folder.path)
    if json:
        paths = {"folder": str(folder.path), "report": str(folder.report_html)}
        contention = {
            "races": None if report.races is None else report.races.count,
            "control_double_bookings": None if report.control is None else report.control.double_bookings,
        }
        say(event="result", verdict=report.verdict, **paths, warnings=report.warnings, **contention)
    else:
        print_report(report, folder.path, console(), details=details)
    return _EXIT_CODES[report.verdict]


_EXIT_CODES = {"PASS": ExitCode.PASS, "INVALID": ExitCode.INVALID, "FAIL": ExitCode.VIOLATION}


def rerun_command(
    scenario: Path,
    changes: Sequence[str],
    seed: int | None,
    *,
    mode: Mode = Mode.VIRTUAL,
    through_api: bool = False,
    broker: BrokerKind = BrokerKind.EMBEDDED,
    remote: RemoteOptions | None = None,
    planted: str | None = None,
) -> str:
    """Return the command that repeats the run. ``--out`` is left out, because a folder with a run is rejected."""
    words = ["recarga", "run", str(scenario)]
    for change in changes:
        words += ["--set", change]
    if seed is not None:
        words += ["--seed", str(seed)]
    if remote is not None and mode is Mode.REMOTE:
        words += remote.words()
    if mode in (Mode.LOCAL, Mode.MODEL):
        words += ["--mode", mode.value]
    if through_api:
        words.append("--through-api")
    if broker is not BrokerKind.EMBEDDED:
        words += ["--broker", broker.value]
    if planted is not None:
        words += ["--planted", planted]
    return shlex.join(words)
