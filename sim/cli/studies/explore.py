"""The command ``recarga explore``. Heavy modules are imported only inside the command, so that ``--help`` is quick."""

import secrets
import shlex
import shutil
from pathlib import Path
from typing import Annotated

import typer

from nodes.util.command_line import seconds_parser
from nodes.web.libraries import require_libraries
from sim.cli.studies.workers import EngineOption, check_engine
from sim.cli.terminal import BadOption, CommandError, JsonOption, console, foreseen, say, stopping_in_order
from sim.engine.processes.dask import LOCAL
from sim.engine.processes.python import usable_cores

_ALL = "all"
_NEW_SEEDS = range(10**9, 10**12)
"""Range for the first of new random seeds: above the seeds that people type, and exact in every reader of JSON."""


def explore(
    scenario: Annotated[
        Path, typer.Argument(help="A scenario file, or the name of one that comes with Recarga.")
    ] = Path("exploration"),
    seeds: Annotated[
        str | None,
        typer.Option(
            metavar="A..B",
            help="Range of random seeds, both ends included, or one seed. Default: 1..100; with --planted all, the "
            "number of seeds within which each bug must be found.",
        ),
    ] = None,
    workers: Annotated[
        int | None,
        typer.Option(
            min=1,
            max=1_024,
            help="Number of parallel processes. Default: one per core; on a Dask cluster, one per thread.",
        ),
    ] = None,
    keep_going: Annotated[bool, typer.Option("--keep-going", help="Continue after a seed that fails.")] = False,
    planted: Annotated[
        str | None,
        typer.Option(
            metavar="all|NAME",
            help="Name of a known bug to plant in the nodes' code, to test that the audit finds it; all: search for "
            "each bug in turn.",
        ),
    ] = None,
    through_api_share: Annotated[
        float | None,
        typer.Option(
            min=0, max=1, help="Share of seeds whose requests go through the nodes' HTTP API instead of direct calls."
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
        Path | None,
        typer.Option(help="Folder in which the run of a failing seed is saved. Default: runs/<name>-seed<seed>-<utc>."),
    ] = None,
    shrink: Annotated[
        bool,
        typer.Option(
            "--shrink/--no-shrink", help="Reduce a failing seed's scenario to a smaller scenario with the same failure."
        ),
    ] = True,
    shrink_s: Annotated[
        float, typer.Option(metavar="SECONDS", parser=seconds_parser(1), help="Time limit for shrinking, in seconds.")
    ] = 300,
    twice: Annotated[
        bool,
        typer.Option(
            "--twice",
            help="Check determinism: run every seed twice, with different hash seeds of Python, and compare the runs.",
        ),
    ] = False,
    python: Annotated[
        str | None, typer.Option(metavar="PATH", help="With --twice: the Python interpreter for the second run.")
    ] = None,
    json: JsonOption = False,
    engine: EngineOption = LOCAL,
    new_seeds: Annotated[
        int | None,
        typer.Option(
            metavar="COUNT",
            min=1,
            max=1_000_000,
            help="Number of seeds to run, from a range that is chosen at random and printed.",
        ),
    ] = None,
) -> None:
    """Run a scenario in virtual time with many seeds, each with random faults and settings, and audit every run.

    The lowest seed that breaks a promise is saved as a run folder, shrunk, and described as a timeline. Exit code: 0 no
    violation (--planted all: every bug found; --twice: no difference), 1 error, 2 bad scenario or option, 99 otherwise.
    """
    from sim.cli.studies.explore_call import Exploring
    from sim.engine.processes.cluster_pool import cluster_pools
    from sim.engine.processes.pool import LocalPool

    with foreseen(json=json):
        require_libraries()
        if python is not None and not twice:
            raise BadOption("--python requires --twice")
        if python is not None and shutil.which(python) is None:
            raise BadOption(f"--python {python}: there is no such program")
        if twice and planted == _ALL:
            raise BadOption("--twice and --planted all cannot be combined")
        if python is not None and engine != LOCAL:
            raise BadOption("--python names a program on this machine, and cannot be combined with --engine")
        if seeds is not None and new_seeds is not None:
            raise BadOption("--seeds and --new-seeds cannot be combined")
        check_engine(engine)
        _check(seeds, planted)
        if new_seeds is not None:
            seeds = _draw_seeds(new_seeds, json=json)
        try:
            with stopping_in_order(), cluster_pools(engine) as cluster:
                new_pool, slots = cluster or (LocalPool, usable_cores())
                exploring = Exploring(
                    scenario=scenario,
                    changes=change or [],
                    workers=workers or usable_cores(),
                    through_api_share=through_api_share,
                    planted=None if planted == _ALL else planted,
                    out=out,
                    again=_again(scenario, change or [], planted, through_api_share),
                    json=json,
                    new_pool=new_pool,
                    slots=workers or slots,
                )
                if planted == _ALL:
                    code = exploring.planted_bugs(seeds)
                elif twice:
                    code = exploring.twice(seeds or "1..100", python)
                else:
                    limit_s = shrink_s if shrink else None
                    code = exploring.seeds(seeds or "1..100", keep_going=keep_going, shrink_s=limit_s)
        except KeyboardInterrupt:
            raise CommandError("interrupted") from None
        if new_seeds is not None and not json:
            console().print(f"run these seeds again: {exploring.again} --seeds {seeds}{' --twice' if twice else ''}")
        raise typer.Exit(int(code))


def _draw_seeds(count: int, *, json: bool) -> str:
    """Return a random range in the form of ``--seeds``.

    The range is printed at once, so that a killed run can be repeated.
    """
    first = secrets.choice(_NEW_SEEDS)
    seeds = f"{first}..{first + count - 1}"
    if json:
        say(event="new_seeds", seeds=seeds)
    else:
        console().print(f"new seeds: --seeds {seeds}")
    return seeds


def _check(seeds: str | None, planted: str | None) -> None:
    """Raise ``BadOption`` for an invalid range of seeds, or an unknown planted bug."""
    from sim.errors import BadSeeds
    from sim.studies.explore.task import parse_seeds
    from sim.studies.planted_bugs import UnknownBug, find

    try:
        if seeds is not None:
            parse_seeds(seeds)
        if planted not in (None, _ALL) and find(planted).needs_load:
            raise BadOption(
                f"--planted {planted}: only a scenario's heavy load shows this bug; use recarga run --planted"
            )
    except BadSeeds as error:
        raise BadOption(str(error)) from error
    except UnknownBug as error:
        raise BadOption(f"--planted {planted}: {error}; or all") from error


def _again(scenario: Path, changes: list[str], planted: str | None, through_api_share: float | None) -> str:
    """Return the command line without ``--seeds``."""
    words = ["recarga", "explore", str(scenario)]
    for change in changes:
        words += ["--set", change]
    if planted is not None:
        words += ["--planted", planted]
    if through_api_share is not None:
        words += ["--through-api-share", str(through_api_share)]
    return shlex.join(words)
