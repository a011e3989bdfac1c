"""The command ``recarga explain``."""

from pathlib import Path
from typing import Annotated

import typer

from sim.cli.terminal import CommandError, foreseen

_UNTOLD_SHOWN = 5


def explain(
    run_dir: Annotated[Path, typer.Argument(help="The folder of a run, as `recarga run` writes it.")],
    wanted_id: Annotated[
        str, typer.Argument(metavar="ID", help="The id of a reservation, a driver or a point, or the key of a request.")
    ],
) -> None:
    """Follow a request from the driver to the other nodes' views, and draw its way in explain.html."""
    from sim.errors import ReportError
    from sim.records.files import replace_file
    from sim.report.figures.sequence import step_time
    from sim.report.html import render_stories
    from sim.report.run_files import read_run_files
    from sim.report.stories import stories_of
    from sim.report.wording import duration, visible
    from sim.runs.run_folder import RunFolder

    with foreseen(json=False):
        folder = RunFolder(run_dir)
        if not folder.history.is_file():
            raise CommandError(f"{run_dir}: not a run folder: it has no {folder.history.name}")
        files = read_run_files(run_dir)
        stories = stories_of(files, wanted_id)
        lines = []
        for diagram in stories.diagrams:
            lines += [f"{diagram.title}, at {duration(diagram.at_s)}", diagram.summary, ""]
            lines += [*(f"{step_time(step):>10}  {step.text}" for step in diagram.steps), ""]
        if untold := stories.untold_ids:
            lines.append(f"Not shown: {len(untold):,} more. The next requests are {', '.join(untold[:_UNTOLD_SHOWN])}.")
        typer.echo(visible("\n".join(lines)))
        page = render_stories(wanted_id, stories.diagrams, files.recording.begin.mode)
        replace_file(folder.explanation, page.encode(), ReportError)
        typer.echo(f"Diagram: {folder.explanation}")
