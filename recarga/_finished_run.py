"""A finished run as an object, for programs and for a user's own checks."""

import os
import weakref
from functools import cached_property
from pathlib import Path
from shutil import copytree, rmtree
from tempfile import mkdtemp
from typing import Any

from recarga._errors import Error, readable_errors
from recarga._frames import Library, read_frame
from recarga._page import Page, page_at
from sim.measure.drivers.vehicle_outcomes import Service
from sim.report.model import Note, Report
from sim.report.tables.row_tables import ROW_TABLES, write_requests, write_reservations, write_row_tables
from sim.report.verdict import energy_words, served_words
from sim.runs.run_folder import RunFolder


class TemporaryFolder:
    """A folder that is removed when nothing refers to this object any more, at the latest when the program ends."""

    def __init__(self) -> None:
        self.path = Path(mkdtemp(prefix="recarga-"))
        weakref.finalize(self, rmtree, self.path, ignore_errors=True)


class Run:
    """A finished run, as returned by ``run`` and ``open``: verdict, figures, tables and report.

    Energy is in watt-hours, amounts of money are in the currency's minor unit (cents), and times are those of the
    scenario's clock. ``docs/reference/tables.md`` describes the columns.
    """

    def __init__(self, folder: Path, report: Report, temporary: TemporaryFolder | None = None) -> None:
        self.folder = folder
        """The run folder, with all files of the run. Without ``out=`` the folder disappears with this object."""
        self._report = report
        self._temporary = temporary

    @property
    def verdict(self) -> str:
        """The run's verdict: ``PASS``, ``FAIL`` or ``INVALID``.

        ``FAIL`` means a broken promise or a failed strict limit. An ``INVALID`` run proves nothing.

        ::

            assert recarga.run("smoke").verdict == "PASS"
        """
        return self._report.verdict

    @property
    def explanation(self) -> str:
        """The verdict's reasons, in a sentence or two.

        ::

            print(run.explanation)
        """
        return self._report.explanation

    @property
    def notes(self) -> list[Note]:
        """Notes on limits and defaults that changed the figures, each with ``key``, ``text``, ``vehicles`` and ``is_warning``.

        ::

            assert not [note.text for note in run.notes if note.is_warning]
        """
        return list(self._report.notes)

    @property
    def summary(self) -> dict[str, Any]:
        """The main figures, with units in their names; ``…_share`` is from 0 to 1. A missing value is None.

        ::

            >>> run.summary["served_share"]
            0.93
        """
        report = self._report
        service = self._service
        points = [point for point in report.points if point.max_power_w is not None]
        revenue_minor: dict[str, int] = {}
        for point in points:
            for currency, amount in point.revenue_minor.items():
                revenue_minor[currency] = revenue_minor.get(currency, 0) + amount
        return {
            "vehicles": service.vehicles,
            "served": service.served,
            "served_share": service.served / service.vehicles if service.vehicles else None,
            "satisfied": service.satisfied,
            "satisfied_share": service.satisfied_share,
            "energy_share": service.energy_share,
            "waiting_mean_s": service.waiting_mean_s,
            "waiting_p50_s": service.waiting_p50_s,
            "waiting_p90_s": service.waiting_p90_s,
            "waiting_p95_s": service.waiting_p95_s,
            "points": len(points),
            "busy_share": sum(point.busy_share for point in points) / len(points) if points else None,
            "charging_share": sum(point.charging_share for point in points) / len(points) if points else None,
            "idle_share": sum(point.idle_share for point in points) / len(points) if points else None,
            "sessions": sum(point.sessions for point in points),
            "energy_wh": sum(point.energy_wh for point in points),
            "revenue_minor": revenue_minor,
        }

    @cached_property
    def promises(self) -> Any:
        """A data frame with a row per audited promise, P1 to P16: the verdict and the number of violations.

        The verdict is ``not tested`` if nothing in the run could break the promise.

        ::

            run.promises.query("verdict == 'FAIL'")
        """
        return self.table("promises")

    @cached_property
    def vehicles(self) -> Any:
        """A data frame with a row per vehicle: wanted energy, arrival, waiting time (seconds), point and outcome.

        ::

            run.vehicles.groupby("class")["waited_s"].describe()
        """
        return self.table("vehicles")

    @cached_property
    def sessions(self) -> Any:
        """A data frame with a row per charging session: point, start, end, energy (watt-hours) and cost (minor unit).

        ::

            run.sessions.groupby("point")["energy_wh"].sum() / 1000    # kWh per point
        """
        return self.table("sessions")

    @cached_property
    def requests(self) -> Any:
        """A data frame with a row per attempt of a request: times, driver, key, outcome and latency (milliseconds).

        The table is as long as the run's history, and is built at the first access.

        ::

            run.requests.query("kind == 'reserve'")["latency_ms"].quantile(0.99)
        """
        return self.table("requests")

    @cached_property
    def points(self) -> Any:
        """A data frame with a row per point: demand, sessions, energy (watt-hours), revenue (minor unit), share of time in use.

        ::

            run.points.sort_values("busy_share").tail(5)
        """
        return self.table("points")

    @cached_property
    def load_profile(self) -> Any:
        """A data frame with a row per site and quarter of an hour: mean and peak power, the limit (watts), and the price.

        Only runs with sites have this table; ``table("sites")`` has the sites' figures.

        ::

            run.load_profile.plot(x="from", y=["mean_w", "limit_w"])
        """
        return self.table("load_profile")

    @cached_property
    def economics(self) -> Any:
        """A data frame with a row per site that has the key ``economics``: revenue, costs and margin of a year (minor
        unit), and the years to pay back. ``notes`` has the assumptions.

        ::

            run.economics[["margin_per_year_minor", "payback_years"]]
        """
        return self.table("economics")

    @property
    def tables(self) -> list[str]:
        """The names of the tables that ``table`` can return. Tables without rows are left out.

        ::

            >>> recarga.run("smoke").tables
            ['classes', 'hours', 'latency_ms', …]
        """
        return sorted({*ROW_TABLES, *(path.stem for path in RunFolder(self.folder).tables.glob("*.csv"))})

    def table(self, name: str, library: Library | None = None) -> Any:
        """Return any table of the run, such as ``hours`` or ``timeline``, as a data frame.

        ``library`` is ``pandas``, ``polars`` or ``plain``; the default is the first installed library.

        ::

            run.table("hours", "polars")
        """
        path = RunFolder(self.folder).tables / f"{name}.csv"
        with readable_errors():
            if not path.exists() and name in ROW_TABLES:
                write = {"requests": write_requests, "reservations": write_reservations}.get(name, write_row_tables)
                write(self.folder)
        if name not in self.tables:
            raise Error(f"{self.folder} has no table {name!r}; there are {', '.join(self.tables)}")
        return read_frame(path, library)

    def report(self) -> Page:
        """Return the path of the HTML report. As the last line of a notebook's cell, the call shows the report.

        ::

            webbrowser.open(run.report().as_uri())
        """
        return page_at(RunFolder(self.folder).report_html, self._temporary)

    def save(self, folder: str | os.PathLike[str]) -> Run:
        """Copy the run to a new folder, and return the run there.

        ::

            recarga.run("smoke").save("runs/first")
        """
        copytree(self.folder, folder)
        return Run(Path(folder), self._report)

    def __repr__(self) -> str:
        return f"<Run {self.headline}>"

    @property
    def headline(self) -> str:
        """A one-line summary: name, verdict, number of vehicles that charged, waiting time and delivered energy.

        ::

            >>> run.headline
            'smoke: PASS, 26 of 60 vehicles charged (43.3 %); half of them waited at most 3 min 58 s, …'
        """
        keys = ", ".join(dict.fromkeys(note.key for note in self.notes if note.is_warning))
        warned = f"; see notes for warnings about {keys}" if keys else ""
        words = "; ".join(filter(None, (served_words(self._service), energy_words(self._service))))
        return f"{self._report.run.name}: {self.verdict}, {words}{warned}"

    @property
    def _service(self) -> Service:
        return self._report.service or Service(0, 0, None, None)
