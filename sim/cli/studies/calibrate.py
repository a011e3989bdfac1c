"""The command ``recarga calibrate``."""

from io import StringIO
from pathlib import Path
from typing import Annotated

import typer

from nodes.util.command_line import seconds_parser
from nodes.util.files import checked_output
from sim.cli.terminal import (
    BadOption,
    CommandError,
    JsonOption,
    console,
    foreseen,
    say,
    stopping_in_order,
    warn,
    warn_of_variables,
)

_MISFIT_MAX = 0.15
_HEADING = "# A CPU profile for virtual.cpu, by recarga calibrate."


def calibrate(
    out: Annotated[
        Path, typer.Option(help="File to write the CPU profile to. Disk speed is measured in this file's folder.")
    ] = Path("machine.yaml"),
    seconds: Annotated[
        int,
        typer.Option(
            metavar="SECONDS",
            parser=seconds_parser(1, 3_600, is_whole=True),
            help="Duration of the measured load, in seconds. A shorter load gives a less exact profile.",
        ),
    ] = 50,
    json: JsonOption = False,
) -> None:
    """Measure what a node's work costs on this machine, and write a CPU profile for virtual runs. Takes a minute."""
    from rich.progress import Progress

    from sim.records.files import replace_file
    from sim.runs.run_folder import write_yaml
    from sim.studies.calibration.calibration import calibrate as measure

    with foreseen(json=json), stopping_in_order():
        target = _checked_out(out)
        warn_of_variables(json=json)
        terminal = console()
        try:
            with Progress(console=terminal, transient=True, disable=json or not terminal.is_terminal) as progress:
                task = progress.add_task("measuring three nodes", total=1)
                found = measure(out.parent, seconds, lambda share: progress.update(task, completed=share))
        except KeyboardInterrupt:
            raise CommandError(f"interrupted; {out} was not written") from None
        data = found.profile.model_dump(mode="json", exclude_none=True)
        text = StringIO()
        text.write(f"{_HEADING} recarga show --keys virtual.cpu explains it.\n")
        write_yaml(data, text)
        replace_file(target, text.getvalue().encode(), CommandError)
    if found.misfit > _MISFIT_MAX:
        advice = "the machine's speed has varied; calibrate again when it is idle, or with more --seconds"
        warn([f"the profile misses the measured CPU time by {100 * found.misfit:.0f} %: {advice}"], json=json)
    if json:
        say(event="calibrated", out=out, misfit=round(found.misfit, 3), profile=data)
    else:
        terminal.print(f"{out}: {found.profile.name}; within {100 * found.misfit:.0f} % of the measured CPU time")
        terminal.print(f"use it: recarga run SCENARIO --set virtual.cpu={out}")


def _checked_out(out: Path) -> Path:
    """Return the file to write for ``--out``. Unusable paths are refused before a minute is spent."""
    if not out.parent.is_dir():
        raise BadOption(f"--out {out}: there is no folder {out.parent}")
    if out.is_dir():
        raise BadOption(f"--out {out}: is a folder; expected a file, such as {out / 'machine.yaml'}")
    try:
        return checked_output(out, "a CPU profile", lambda start: start.startswith(_HEADING.encode()))
    except FileExistsError as error:
        raise BadOption(f"--out {out}: {error.strerror}") from None
