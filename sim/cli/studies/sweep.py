"""The command ``recarga sweep``. Heavy modules are imported only inside the command, so that ``--help`` is quick."""

import shlex
import sys
from pathlib import Path
from typing import Annotated, Literal

import typer

from nodes.util.durations import typed_seconds
from nodes.web.libraries import require_libraries
from sim.cli.terminal import BadOption, JsonOption, foreseen, warn_of_variables


def sweep(
    scenario: Annotated[
        Path, typer.Argument(help="A scenario file or name. The options override the scenario's section `sweep`.")
    ],
    change: Annotated[
        list[str] | None,
        typer.Option(
            "--set",
            metavar="PATH=VALUES",
            help="A scenario key and the values to try: a,b,c or from..to:step. If repeated, all combinations are run. "
            "A single value applies to all runs.",
        ),
    ] = None,
    replications: Annotated[
        int | None,
        typer.Option(
            min=1,
            max=10_000,
            help="Number of runs (replications) per setting. All settings get the same seeds. Default: 10.",
        ),
    ] = None,
    until_half_width: Annotated[
        float | None,
        typer.Option(
            min=0.0001,
            max=10,
            help="Add replications until the half-width of the confidence interval is at most this share of the "
            "figure's value.",
        ),
    ] = None,
    replications_max: Annotated[
        int | None,
        typer.Option(min=1, max=10_000, help="Maximum number of replications with --until-half-width. Default: 50."),
    ] = None,
    measure: Annotated[
        list[str] | None,
        typer.Option(help="Name of a reported figure that --until-half-width applies to; may be repeated."),
    ] = None,
    warm_up: Annotated[
        str | None,
        typer.Option(
            metavar="mser5|none|SECONDS",
            help="Warm-up period to discard from each run: in seconds, none, or detected by the MSER-5 rule. Default: "
            "mser5 for constant arrival rates without faults, else none.",
        ),
    ] = None,
    engine: Annotated[
        str,
        typer.Option(
            help="Where the runs are computed: local (this machine), or dask://host:port of a running Dask scheduler."
        ),
    ] = "local",
    workers: Annotated[
        int | None,
        typer.Option(
            min=1,
            max=1_024,
            help="Number of parallel processes with --engine local. Default: one per core; 1 with --mode local.",
        ),
    ] = None,
    keep_reports: Annotated[
        Literal["first", "all", "none"],
        typer.Option(
            help="Which replications of each setting keep their reports. Reports of failed runs are always kept, "
            "except with --mode model."
        ),
    ] = "first",
    out: Annotated[
        Path | None, typer.Option(help="Folder for the sweep's results. Default: runs/<name>-sweep-<hash>.")
    ] = None,
    json: JsonOption = False,
    mode: Annotated[
        Literal["virtual", "local", "model"],
        typer.Option(
            help="How the nodes run. virtual: the nodes' own code in virtual time; local: as processes on this "
            "machine, in real time; model: without nodes, many times faster."
        ),
    ] = "virtual",
) -> None:
    """Run a scenario with all combinations of settings and several seeds; report confidence intervals.

    The same command resumes an interrupted sweep. Exit code: 0 pass, 1 error (some replications could not be run), 2 bad
    scenario or option, 3 a run proves nothing, 99 a promise was broken or a limit failed.
    """
    from sim.cli.studies.sweep_call import Sweeping, cores, settings_of
    from sim.errors import BadSweep
    from sim.report.ci.ci_files import remove_earlier_results
    from sim.studies.experiments.measures import MEASURES

    with foreseen(json=json):
        remove_earlier_results(out)
        require_libraries()
        for name in measure or ():
            if name not in MEASURES:
                raise BadOption(f"--measure {name}: there is no such figure; there are {', '.join(MEASURES)}")
        if mode == "local":
            warn_of_variables(json=json)
        given: dict[str, object] = {
            "replications": replications,
            "until_half_width": until_half_width,
            "replications_max": replications_max,
            "measures": measure or None,
            "warm_up": None if warm_up is None else _warm_up(warm_up),
        }
        try:
            sweeping = Sweeping(
                scenario=scenario,
                changes=change or [],
                settings=settings_of(scenario, given),
                engine=engine,
                workers=workers or (1 if mode == "local" else cores()),
                keep_reports=keep_reports,
                has_nodes=mode != "model",
                is_local=mode == "local",
                out=out,
                command=shlex.join(["recarga", *sys.argv[1:]]),
                json=json,
            )
            code = sweeping.run()
        except BadSweep as error:
            raise BadOption(str(error)) from error
        raise typer.Exit(int(code))


def _warm_up(text: str) -> float | str:
    if text in ("mser5", "none"):
        return text
    seconds = typed_seconds(text)
    if seconds is None or not 0 <= seconds < float("inf"):
        raise BadOption(f"--warm-up {text}: expected mser5, none, seconds from 0, or a duration such as 10m")
    return seconds
