"""The command ``recarga trace``."""

import gzip
import zlib
from contextlib import suppress
from math import inf
from pathlib import Path
from typing import Annotated, BinaryIO, cast

import typer

from nodes.util.command_line import seconds_parser
from sim.cli.terminal import BadOption, CommandError, JsonOption, foreseen, say, warn

_GZIP_BITS = 31  # zlib's code for gzip
_REQUESTS_MANY = 500_000
"""Number of requests from which a trace is too large for a browser: about 400 MB of JSON.

Perfetto needs several times a file's size, and gets a few GB from a browser.
"""


def trace(
    run_dir: Annotated[Path, typer.Argument(help="The folder of a run, as `recarga run` writes it.")],
    out: Annotated[
        Path | None,
        typer.Option(
            help="The trace file to write; compressed if the name ends with .gz. Default: trace.json in the run folder."
        ),
    ] = None,
    from_s: Annotated[
        float,
        typer.Option(
            metavar="SECONDS",
            parser=seconds_parser(),
            help="Start of the traced period, in seconds of the run. Requests sent earlier are left out.",
        ),
    ] = 0.0,
    to_s: Annotated[
        float | None,
        typer.Option(
            metavar="SECONDS",
            parser=seconds_parser(),
            help="End of the traced period, in seconds of the run. Requests sent later are left out.",
        ),
    ] = None,
    json: JsonOption = False,
) -> None:
    """Write the requests of a run as a trace that Perfetto opens."""
    from sim.runs.run_folder import RunFolder
    from sim.util.wording import count, size

    with foreseen(json=json):
        folder = RunFolder(run_dir)
        history = folder.history
        path = out or run_dir / "trace.json"
        until_s = inf if to_s is None else to_s
        if not 0 <= from_s <= until_s:
            raise BadOption("--from-s and --to-s: expected seconds since the run began, the first not above the second")
        if not history.is_file():
            raise CommandError(f"{run_dir}: not a run folder: it has no {history.name}")
        requests = _write(history, path, from_s, until_s)
        if folder.ocpp.exists():
            warn([f"the stations' OCPP calls are not in the trace, but in {folder.ocpp}"], json=json)
        if not requests:
            warn(["the trace has no requests: none was sent in that period"], json=json)
        elif requests > _REQUESTS_MANY:
            warn(
                ["a browser may not have the memory for this trace; select a period with --from-s and --to-s"],
                json=json,
            )
        if json:
            say(event="trace", path=str(path), requests=requests, bytes=path.stat().st_size)
        else:
            typer.echo(
                f"{path}: {count(requests, 'request')}, {size(path.stat().st_size)}. Open it at https://ui.perfetto.dev"
            )


def _write(history: Path, path: Path, from_s: float, to_s: float) -> int:
    """Write the trace file atomically, and return the number of requests. Only an existing trace is ever replaced."""
    from nodes.util.files import checked_output, replacing
    from sim.report.perfetto import write_trace

    opened = gzip.open if path.suffix == ".gz" else open
    if not path.parent.is_dir():
        raise CommandError(f"{path.parent}: there is no such folder")
    with replacing(checked_output(path, "a trace", _is_trace)) as written, opened(written, "wb") as file:
        return write_trace(history, cast("BinaryIO", file), from_s, to_s)


def _is_trace(start: bytes) -> bool:
    """Whether a file begins as our traces do, compressed or not."""
    from sim.report.perfetto import BEGINNING

    with suppress(zlib.error):
        start = zlib.decompressobj(_GZIP_BITS).decompress(start, len(BEGINNING))
    return start.startswith(BEGINNING)
