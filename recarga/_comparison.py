"""Comparisons of two runs or two sweeps."""

import os
from functools import cached_property
from pathlib import Path
from typing import Any

from recarga._errors import readable_errors
from recarga._finished_run import Run, TemporaryFolder
from recarga._frames import frame_of_rows
from recarga._page import Page, page_at
from recarga._sweeps import Sweep
from sim.studies.experiments import comparison
from sim.studies.experiments.comparison_page import write_comparison

Side = Run | Sweep | str | os.PathLike[str]
"""One side of a comparison: a result of this package, or a folder."""


class Comparison:
    """The differences between two runs or two sweeps, as returned by ``compare``."""

    def __init__(self, before: Side, after: Side, tolerance: float | None) -> None:
        self._sides = before, after
        self._folders = _folder(before), _folder(after)
        self._found = comparison.compare(*self._folders, tolerance)

    @property
    def has_regressed(self) -> bool:
        """Whether a run fails that didn't fail before, or something became worse by more than the tolerance.

        ::

            assert not recarga.compare("runs/before", "runs/after").has_regressed
        """
        return self._found.has_regressed

    @property
    def warnings(self) -> list[str]:
        """Warnings about limits of the scenario that changed the figures of a side.

        ::

            assert not compared.warnings
        """
        return list(self._found.warnings)

    @cached_property
    def figures(self) -> Any:
        """A data frame with a row per figure, and per setting of a sweep.

        ``verdict`` is ``better``, ``same``, ``worse`` or ``unclear``.
        ``difference`` ± ``half_width`` holds the confidence interval; single runs have none. Load tests also
        have a row for each harm or gain, and only these rows are ``worse`` or ``better``.
        Revenue is in the minor unit of
        ``currency``, and has no row if the currencies differ.

        ::

            compared.figures.query("verdict == 'worse'")
        """
        return frame_of_rows(
            {
                "setting": change.cell,
                "figure": change.measure.name,
                "unit": change.measure.unit,
                "before": change.before,
                "after": change.after,
                "difference": change.difference.value,
                "half_width": change.difference.half_width,
                "verdict": change.verdict,
                "currency": change.measure.currency,
            }
            for change in self._found.changes
        )

    def report(self) -> Page:
        """Return the path of a page with the comparison. As the last line of a notebook's cell, the call shows the page.

        ::

            recarga.compare(before, after).report()
        """
        temporary = TemporaryFolder()
        path = temporary.path / "comparison.html"
        with readable_errors():
            write_comparison(self._found, *self._folders, path)
        return page_at(path, temporary)


def compare(before: Side, after: Side, *, tolerance: float | None = None) -> Comparison:
    """Compare two runs, or two sweeps setting by setting. Both sides are results of this package, or folders.

    ``tolerance``: how much worse a figure may become, as a share of the value before. The default is 0.05, and wider
    for the latencies and the rate of load tests on real nodes. Raises ``Error``.

    ::

        four = recarga.run("supermarket", mode="model")
        six = recarga.run("supermarket", mode="model", set={"network.sites.0.chargers.count": 6})
        recarga.compare(four, six).figures
    """
    with readable_errors():
        return Comparison(before, after, tolerance)


def _folder(side: Side) -> Path:
    return side.folder if isinstance(side, Run | Sweep) else Path(side)
