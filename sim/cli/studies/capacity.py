"""The command ``recarga capacity``."""

from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Literal

import typer

from nodes.util.command_line import seconds_parser
from nodes.web.libraries import require_libraries
from sim.cli.run.options import CLUSTER, Mode, RemoteOptions, chosen_mode
from sim.cli.studies.workers import EngineOption, Spread, WorkersOption
from sim.cli.terminal import (
    BadOption,
    CommandError,
    ExitCode,
    JsonOption,
    foreseen,
    stopping_in_order,
    warn,
    warn_of_variables,
)
from sim.engine.processes.dask import LOCAL

if TYPE_CHECKING:
    from sim.studies.capacity import CapacityPlan, CapacityReport, Listener

_DEFAULT = Path("short_visits")


def capacity(
    scenario: Annotated[
        Path,
        typer.Argument(
            help="A scenario file or name. The scenario gives the vehicles' behaviour and the limits to meet (`slo`)."
        ),
    ] = _DEFAULT,
    mode: Annotated[
        Literal["virtual", "local", "remote"],
        typer.Option(
            help="Where the nodes run. virtual: simulated in virtual time, to predict the capacity; local: as "
            "processes on this machine; remote: nodes that already run (--target)."
        ),
    ] = "virtual",
    target: Annotated[
        list[str] | None,
        typer.Option(
            metavar="URL",
            help="URL of a running node, or of a server with the API of the scenario seed_race; may be repeated. "
            "Implies --mode remote.",
        ),
    ] = None,
    change: Annotated[
        list[str] | None,
        typer.Option(
            "--set",
            metavar="PATH=VALUE",
            help="Override a key of the scenario, such as time.duration_s=600; may be repeated.",
        ),
    ] = None,
    out: Annotated[
        Path | None, typer.Option(help="Folder for the results, new or empty. Default: runs/<name>-capacity-<utc>.")
    ] = None,
    step_s: Annotated[
        float,
        typer.Option(
            metavar="SECONDS", parser=seconds_parser(), help="Seconds for which each arrival rate is measured."
        ),
    ] = 5.0,
    start_rate: Annotated[
        float | None, typer.Option(help="Arrival rate of the first step, in vehicles a second. Default: 25 per node.")
    ] = None,
    max_rate: Annotated[
        float | None, typer.Option(help="Highest arrival rate to try, in vehicles a second. Default: 10,000 per node.")
    ] = None,
    precision: Annotated[
        float | None,
        typer.Option(
            help="Stop when the rate that failed is at most this share above the rate that passed. Default: 0.1, with "
            "a time limit of 3 minutes on real nodes."
        ),
    ] = None,
    token_file: Annotated[
        Path | None,
        typer.Option(
            help="With --target: file with an operator's token. Default: the environment variable RECARGA_TOKEN."
        ),
    ] = None,
    auth_keys: Annotated[
        Path | None, typer.Option(help="With --target: the nodes' key file, to create a token for each driver.")
    ] = None,
    cluster: Annotated[
        str, typer.Option(help="With --target: name of the nodes' network, for the tokens created with --auth-keys.")
    ] = CLUSTER,
    live_nodes: Annotated[
        bool,
        typer.Option(
            "--live-nodes",
            help="Also test nodes that are in real use. The test takes their points, starts their stations, and issues bills that stay.",
        ),
    ] = False,
    workers: WorkersOption = None,
    engine: EngineOption = LOCAL,
    json: JsonOption = False,
) -> None:
    """Raise the arrival rate until a limit fails, audit every step, and report the capacity and the bottleneck.

    Exit code: 0 a capacity was found, 1 error, 2 bad scenario or option, 3 the load generator failed at the lowest
    rate, 99 a promise was broken, or the limits hold at no rate. For servers tested from outside (`seed_race`), a
    broken promise gives exit code 1, and a wrong target or adapter gives 2.
    """
    from sim.cli.studies.capacity_display import CapacityDisplay, print_result
    from sim.errors import BadSweep
    from sim.studies.capacity import CapacityPlan
    from sim.worlds.credentials import Credentials

    with foreseen(json=json):
        require_libraries()
        remote = RemoteOptions(tuple(target or ()), token_file, auth_keys, cluster, live_nodes=live_nodes)
        where = chosen_mode(Mode(mode), remote)
        if remote.is_central_system:
            raise BadOption("--target: capacity needs nodes, at http://…; to load a central system, use recarga run")
        spread = Spread.checked(workers, engine, is_live=where is not Mode.VIRTUAL)
        if where is not Mode.REMOTE and remote != RemoteOptions():
            warn(["--token-file, --auth-keys and --cluster have no effect without --target"], json=json)
        if where is Mode.LOCAL:
            warn_of_variables(json=json)
        try:
            plan = CapacityPlan(
                scenario=scenario,
                changes=change or (),
                mode=where.value,
                targets=remote.targets,
                credentials=remote.credentials() if remote.targets else Credentials(),
                live_nodes=live_nodes,
                where_words=[*remote.words(), *spread.words()],
                out=out,
                step_s=step_s,
                start_rate=start_rate,
                max_rate=max_rate,
                precision=precision,
            )
            with stopping_in_order(), CapacityDisplay(json=json) as display, spread.workers() as started:
                report, is_outside = _find(replace(plan, workers=started), display)
        except BadSweep as error:
            raise BadOption(str(error)) from error
        except KeyboardInterrupt:
            raise CommandError("interrupted before the capacity was found") from None
        code = print_result(report, json=json)
        raise typer.Exit(int(ExitCode.ERROR if is_outside and report.limited_by is None else code))


def _find(plan: CapacityPlan, listener: Listener) -> tuple[CapacityReport, bool]:
    """Search for the capacity. Also returns whether the servers were tested from outside."""
    from sim.cli.run.outside import are_seed_servers, check_race_options, use_seed_race
    from sim.scenario.load import load_scenario
    from sim.studies.capacity import find_capacity
    from sim.studies.outside.capacity import find_outside_capacity

    scenario = load_scenario(plan.scenario, plan.changes).scenario
    if scenario.race is None:
        if not are_seed_servers(plan.targets):
            return find_capacity(plan, listener), False
        if plan.scenario != _DEFAULT:
            raise use_seed_race("capacity", plan.targets)
        plan = replace(plan, scenario=Path("seed_race"))
        scenario = load_scenario(plan.scenario, plan.changes).scenario
    check_race_options(scenario, plan.targets, plan.where_words)
    try:
        return find_outside_capacity(plan, scenario, listener), True
    except FileExistsError as error:  # the exit code 1 means a violation here
        raise BadOption(str(error)) from error
