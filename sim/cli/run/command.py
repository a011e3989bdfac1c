"""The command ``recarga run``."""

import shlex
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from nodes.web.libraries import require_libraries
from sim.cli.run.docker_setup import check_docker_plays, prepare_docker, running_project
from sim.cli.run.options import (
    CLUSTER,
    TCP,
    Mode,
    RemoteOptions,
    check_central_system,
    check_options_of_mode,
    check_planted,
    chosen_mode,
    rerun_command,
)
from sim.cli.run.playing import Interrupted, play, play_remote, play_stations, play_with_control
from sim.cli.run.watching import watching
from sim.cli.studies.workers import EngineOption, Spread, WorkersOption
from sim.cli.terminal import (
    BadOption,
    CommandError,
    DetailsOption,
    ExitCode,
    JsonOption,
    console,
    foreseen,
    say,
    warn,
    warn_of_variables,
)
from sim.engine.processes.dask import LOCAL
from sim.errors import LaboratoryError
from sim.worlds.process import BrokerKind

if TYPE_CHECKING:
    from sim.report.audited import Audited
    from sim.report.model import Report
    from sim.runs.run_folder import RunFolder
    from sim.scenario.load import LoadedScenario
    from sim.worlds.containers.running_project import RunningProject

_HOW_TO_BEGIN = """\
recarga run: expected a scenario. To begin:
  recarga init             write one of your own, with comments, to edit
  recarga run rush_hour    run one that comes with Recarga; 'recarga scenarios' lists them"""


_SCENARIO = "Change the scenario"
_WHERE = "Where the nodes run"
_VIRTUAL = "In virtual time"
_LOCAL = "With --mode local"
_REMOTE = "Against servers that already run"
_OUTPUT = "Results"


def run(
    scenario: Annotated[
        Path | None, typer.Argument(help="A scenario file, or the name of one that `recarga scenarios` lists.")
    ] = None,
    mode: Annotated[
        Mode,
        typer.Option(
            rich_help_panel=_WHERE,
            help="How the nodes run. virtual: simulated in virtual time, in this process; local: as processes on this "
            "machine; compose: as containers of the shipped image, with Docker Compose; remote: nodes that already run "
            "(--target, --compose); model: without nodes, many times faster, for planning.",
        ),
    ] = Mode.VIRTUAL,
    target: Annotated[
        list[str] | None,
        typer.Option(
            metavar="URL",
            rich_help_panel=_REMOTE,
            help="URL of a running node; repeat for each node of the scenario. Implies --mode remote. With ws://… or "
            "wss://…: URL of any OCPP central system, to which the scenario's stations connect.",
        ),
    ] = None,
    token_file: Annotated[
        Path | None,
        typer.Option(
            rich_help_panel=_REMOTE,
            help="Remote runs: file with an operator's token. Default: the environment variable RECARGA_TOKEN.",
        ),
    ] = None,
    seed: Annotated[
        int | None,
        typer.Option(
            min=0, max=2**63 - 1, rich_help_panel=_SCENARIO, help="Random seed to use instead of the scenario's seed."
        ),
    ] = None,
    change: Annotated[
        list[str] | None,
        typer.Option(
            "--set",
            metavar="PATH=VALUE",
            rich_help_panel=_SCENARIO,
            help="Override a key of the scenario, such as time.duration_s=600; may be repeated.",
        ),
    ] = None,
    through_api: Annotated[
        bool,
        typer.Option(
            "--through-api",
            rich_help_panel=_VIRTUAL,
            help="Virtual runs: send requests through the nodes' HTTP API (slower).",
        ),
    ] = False,
    out: Annotated[
        Path | None,
        typer.Option(
            rich_help_panel=_OUTPUT,
            help="Folder for the run's history and report, new or empty. Default: runs/<name>-<utc>.",
        ),
    ] = None,
    auth_keys: Annotated[
        Path | None,
        typer.Option(
            rich_help_panel=_REMOTE, help="Remote runs: the nodes' key file, to create a token for each driver."
        ),
    ] = None,
    cluster: Annotated[
        str,
        typer.Option(
            rich_help_panel=_REMOTE,
            help="Remote runs: name of the nodes' network, for the tokens created with --auth-keys.",
        ),
    ] = CLUSTER,
    broker: Annotated[
        BrokerKind,
        typer.Option(
            rich_help_panel=_LOCAL,
            help="Local runs: the MQTT broker to start. embedded, mosquitto, or rabbitmq (a cluster of three). "
            "Mosquitto and RabbitMQ must be installed.",
        ),
    ] = BrokerKind.EMBEDDED,
    json: JsonOption = False,
    workers: WorkersOption = None,
    engine: EngineOption = LOCAL,
    stations: Annotated[
        Path | None,
        typer.Option(
            rich_help_panel=_REMOTE,
            help="With --target ws://…: a CSV file of stations, with the columns id, password and cards. The "
            "environment variable RECARGA_CHARGER_PASSWORD gives one password for all stations.",
        ),
    ] = None,
    control: Annotated[
        bool,
        typer.Option(
            "--control",
            rich_help_panel=_VIRTUAL,
            help="Virtual runs: add a control experiment, which runs the same drivers without concurrency control and "
            "counts the double bookings.",
        ),
    ] = False,
    details: DetailsOption = False,
    planted: Annotated[
        str | None,
        typer.Option(
            metavar="NAME",
            rich_help_panel=_VIRTUAL,
            help="Virtual runs: name of a known bug to plant in the nodes' code, to test that the scenario fails.",
        ),
    ] = None,
    compose: Annotated[
        Path | None,
        typer.Option(
            metavar="FILE",
            rich_help_panel=_REMOTE,
            help="The file of a Compose project that already runs. The run finds the project's nodes and keys, and "
            "plays the faults on its containers. With a `race`, it kills the services that publish the targets' ports.",
        ),
    ] = None,
    live_nodes: Annotated[
        bool,
        typer.Option(
            "--live-nodes",
            rich_help_panel=_REMOTE,
            help="Also test nodes that are in real use. The test takes their points, starts their stations, and issues bills that stay.",
        ),
    ] = False,
    watch: Annotated[
        bool,
        typer.Option(
            "--watch",
            rich_help_panel=_OUTPUT,
            help="Show the run in a browser: live on real nodes, with buttons that kill or pause them, or as a replay "
            "after a virtual run.",
        ),
    ] = False,
    duration: Annotated[
        str | None,
        typer.Option(
            metavar="TIME",
            rich_help_panel=_SCENARIO,
            help="How long drivers keep arriving, by the scenario's clock: 90s, 10m or 2h. Sets time.duration_s.",
        ),
    ] = None,
    vehicles: Annotated[
        str | None,  # the scenario checks the number as it was written
        typer.Option(
            metavar="NUMBER", rich_help_panel=_SCENARIO, help="Number of vehicles in all. Sets fleet.vehicles."
        ),
    ] = None,
) -> None:
    """Run a scenario, audit every response, and write a report.

    \b
    recarga run contention                                 # races and a crash
    recarga run rush.yaml --duration 10m --vehicles 200    # your own, changed
    recarga run contention --mode local --watch            # on real processes
    recarga run rush.yaml --target http://localhost:9001   # on a running node

    \b
    Exit code: 0 pass, 1 error or interrupted, 2 bad scenario or option,
    3 the run proves nothing (for example, the load generator was late),
    99 a promise was broken or a limit failed. In scenarios with `race`,
    a broken promise gives 1, a wrong target or adapter 2, and an
    interruption 3.
    """  # noqa: D301 - the backspace keeps typer from joining the examples' lines
    from sim.report.ci.ci_files import remove_earlier_results
    from sim.runs.run_folder import RunFolder
    from sim.scenario.load import load_scenario

    with foreseen(json=json):
        remove_earlier_results(out)
        require_libraries()
        if scenario is None:
            raise BadOption(_HOW_TO_BEGIN)
        remote = RemoteOptions(tuple(target or ()), token_file, auth_keys, cluster, stations, compose, live_nodes)
        mode = chosen_mode(mode, remote)
        check_central_system(remote)
        check_options_of_mode(mode, broker, through_api=through_api)
        check_planted(planted, mode, control=control)
        spread = Spread.checked(workers, engine, is_live=mode.is_live)
        project = None if compose is None else running_project(compose, json=json)
        change = [*(change or ()), *_size_changes(duration, vehicles)]
        changes = [*_nodes_of(project), *change, *([] if seed is None else [f"seed={seed}"])]
        changes += ["virtual.through_api=true"] if through_api else []
        loaded = load_scenario(scenario, changes)
        _check_scenario(loaded, mode, remote, spread, control=control, watch=watch)
        if mode is Mode.COMPOSE:
            prepare_docker(json=json)
        if mode is Mode.COMPOSE or project is not None:
            check_docker_plays(loaded.scenario, creates_containers=project is None)
        try:
            folder = RunFolder.unused(out, loaded.scenario.name)
        except FileExistsError as error:
            # With races, the exit code 1 means a violation.
            raise (CommandError if loaded.scenario.race is None else BadOption)(str(error)) from error
        _warn_before_run(loaded, mode, remote, json=json)
        command = rerun_command(
            scenario,
            change,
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
            from sim.cli.run.outside import race

            raise typer.Exit(
                int(
                    race(
                        loaded.scenario,
                        remote.targets,
                        folder,
                        command,
                        json=json,
                        project=project,
                        live_nodes=live_nodes,
                    )
                )
            )
        with (
            watching(folder, mode, json=json) if watch else nullcontext() as spectator,
            _reporting_if_interrupted(folder, json=json, details=details),  # before the live page closes
        ):
            audited = None
            if remote.is_central_system:
                play_stations(loaded, changes, remote, folder, command, json=json)
            elif mode is Mode.REMOTE:
                play_remote(
                    loaded, changes, remote, folder, command, spread, json=json, project=project, spectator=spectator
                )
            elif control:
                audited = play_with_control(loaded, scenario, changes, folder, alone, json=json)
            else:
                play(loaded, folder, command, mode, broker, spread, json=json, planted=planted, spectator=spectator)
            exit_code = report_on(folder, json=json, details=details, runs_checks=True, audited=audited)
        raise typer.Exit(int(exit_code))


def _warn_before_run(loaded: LoadedScenario, mode: Mode, remote: RemoteOptions, *, json: bool) -> None:
    warn(loaded.warnings(mode.value), json=json)
    starts_servers = loaded.scenario.race is not None and loaded.scenario.race.servers
    if mode in (Mode.LOCAL, Mode.COMPOSE) or starts_servers:
        warn_of_variables(json=json)
    if mode is not Mode.REMOTE and remote != RemoteOptions():
        warn(["--token-file, --auth-keys and --cluster have no effect without --target"], json=json)


def _size_changes(duration: str | None, vehicles: str | None) -> list[str]:
    """Return ``--duration`` and ``--vehicles`` as overrides of the scenario's keys."""
    given = {"time.duration_s": duration, "fleet.vehicles": vehicles}
    return [f"{key}={value}" for key, value in given.items() if value is not None]


def _nodes_of(project: RunningProject | None) -> list[str]:
    """Return the override that gives a scenario the nodes of a running project."""
    node_ids = [] if project is None else [f'"{node_id}"' for node_id in project.nodes()]
    return [f"network.nodes=[{', '.join(node_ids)}]"] if node_ids else []


def _check_scenario(
    loaded: LoadedScenario, mode: Mode, remote: RemoteOptions, spread: Spread, *, control: bool, watch: bool
) -> None:
    """Raise ``BadOption`` or ``DocumentError`` if a scenario doesn't suit the options, before anything starts."""
    from sim.scenario.advice.modes import check_compose, check_local

    if watch and (mode is Mode.MODEL or remote.is_central_system or loaded.scenario.race is not None):
        raise BadOption("--watch shows Recarga's nodes, and this run has none")
    if remote.is_central_system and list(spread.words()):
        raise BadOption("--workers and --engine play vehicles; --target ws://… gets only stations, from one process")
    if loaded.scenario.race is not None and loaded.scenario.checks:
        raise BadOption("checks judge runs of vehicles, and a scenario with race has none; remove one of these keys")
    if loaded.scenario.race is not None:
        from sim.cli.run.outside import check_race_options

        check_race_options(loaded.scenario, remote.targets, [*remote.words(), *spread.words()])
    elif any(url.startswith(TCP) for url in remote.targets):
        raise BadOption(f"--target {TCP}… needs an adapter: recarga init my_server --from adapter")
    elif remote.compose is not None and remote.targets:
        raise BadOption("--compose finds the nodes' addresses by itself; leave out --target")
    if mode is Mode.LOCAL:
        check_local(loaded)
    elif mode is Mode.COMPOSE:
        check_compose(loaded)
    if control:
        from sim.cli.run.control import check_control

        check_control(loaded.scenario, is_virtual=mode is Mode.VIRTUAL)


@contextmanager
def _reporting_if_interrupted(folder: RunFolder, *, json: bool, details: bool) -> Iterator[None]:
    """Context manager that reports on the played part of an interrupted run, which still ends as an error."""
    try:
        yield
    except Interrupted:
        with suppress(LaboratoryError, KeyboardInterrupt):  # nothing was played; or the user doesn't want to wait
            report_on(folder, json=json, details=details)
        raise


def report_on(
    folder: RunFolder,
    *,
    json: bool,
    details: bool = False,
    runs_checks: bool = False,
    audited: Audited | None = None,
    charts: bool = False,
) -> ExitCode:
    """Audit a run, write the report, print the summary, and return the exit code. See ``audit_and_report``."""
    from sim.report.audited import audit_and_report
    from sim.report.ci.ci_files import remove_earlier_results
    from sim.report.terminal.summary import print_report

    remove_earlier_results(folder.path)
    report = audit_and_report(folder.path, runs_checks=runs_checks, audited=audited)
    if charts:
        _write_charts(report, folder, json=json)
    if json:
        paths = {"folder": str(folder.path), "report": str(folder.report_html)}
        contention = {
            "races": None if report.races is None else report.races.count,
            "control_double_bookings": None if report.control is None else report.control.double_bookings,
        }
        ending = {"interrupted": True} if report.generator.is_interrupted else {}
        say(event="result", verdict=report.verdict, **paths, warnings=report.warnings, **contention, **ending)
    else:
        print_report(report, folder.path, console(), details=details)
    return _EXIT_CODES[report.verdict]


def _write_charts(report: Report, folder: RunFolder, *, json: bool) -> None:
    from sim.report.chart_files import write_charts
    from sim.report.html import charts_of

    files = write_charts(charts_of(report), folder.charts)
    if json:
        say(event="charts", files=list(map(str, files)))
    else:
        console().print(f"Charts: {len(files)} in {folder.charts}", markup=False, soft_wrap=True)


_EXIT_CODES = {"PASS": ExitCode.PASS, "INVALID": ExitCode.INVALID, "FAIL": ExitCode.VIOLATION}
