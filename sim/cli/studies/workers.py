"""The options that spread the work of a command over processes and machines."""

from collections.abc import Iterator
from contextlib import AbstractContextManager
from dataclasses import dataclass
from typing import TYPE_CHECKING, Annotated

import typer

from sim.cli.terminal import BadOption
from sim.engine.processes.dask import LOCAL, WORKERS_MAX, engine_problem

if TYPE_CHECKING:
    from sim.runs.workers import Worker

WorkersOption = Annotated[
    int | None,
    typer.Option(
        "--workers",
        min=1,
        max=WORKERS_MAX,
        help="Local and remote runs: number of processes that simulate the vehicles. Default: 1; on a Dask "
        "cluster, one per Dask worker.",
    ),
]
EngineOption = Annotated[
    str,
    typer.Option(
        "--engine",
        metavar="local|dask://HOST:PORT",
        help="Where the worker processes run: on this machine (local), or on a Dask cluster.",
    ),
]


def check_engine(engine: str) -> None:
    """Raise ``BadOption`` unless ``--engine`` can be used."""
    if problem := engine_problem(engine):
        raise BadOption(problem)


@dataclass(frozen=True, slots=True)
class Spread:
    """The options ``--workers`` and ``--engine`` of a run, which spread the load over processes and machines."""

    count: int | None = None
    engine: str = LOCAL

    @classmethod
    def checked(cls, count: int | None, engine: str, *, is_live: bool) -> Spread:
        """Return the validated options. Raises ``BadOption``."""
        check_engine(engine)
        if not is_live and (count not in (None, 1) or engine != LOCAL):
            raise BadOption("--workers and --engine are for local and remote runs; one in virtual time has one process")
        return cls(count, engine)

    def words(self) -> Iterator[str]:
        """Yield the options as arguments, without defaults."""
        if self.count is not None:
            yield from ("--workers", str(self.count))
        if self.engine != LOCAL:
            yield from ("--engine", self.engine)

    def workers(self) -> AbstractContextManager[list[Worker] | None]:
        """Return a context manager that starts and ends the worker processes that the options ask for.

        The context manager yields None for a single local worker: the main process then plays the vehicles.
        """
        from sim.runs.workers import load_workers

        return load_workers(self.count, self.engine)
