"""The report's tables as CSV files, and as Parquet if pyarrow is installed."""

import csv
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, fields, replace
from io import StringIO
from itertools import chain
from types import NoneType
from typing import Any, TextIO

from sim.measure.columns import BOOKINGS, Outcome, Tally
from sim.measure.drivers.vehicle_outcomes import VEHICLE_OUTCOMES, ClassOutcomes, Waiting
from sim.measure.faults.bystanders import Experience
from sim.measure.faults.effects import Moment, ViewsMeanwhile
from sim.measure.site_power.power import OptimalSchedule, SitePower
from sim.measure.stations import OcppAction, StationLoad
from sim.report.model import Report
from sim.report.tables.steps_table import steps_rows

Row = Mapping[str, Any]
_NO_TEXT = frozenset({int, float, NoneType})


def tables(report: Report) -> dict[str, bytes]:
    """Return every table that has rows, as CSV (RFC 4180, UTF-8, a header line), by name."""
    found: dict[str, Sequence[Row]] = {
        "promises": _promises(report),
        "limits": [asdict(limit) for limit in report.slo],
        "operations": _operations(report),
        "latency_ms": _latency(report),
        "ways_ms": _ways(report),
        "slowest": [asdict(slow) for slow in report.slowest],
        "timeline": _timeline(report),
        "steps": steps_rows(report),
        "mailboxes": [asdict(mailbox) for mailbox in report.actors.mailboxes] if report.actors else [],
        "points": [_flat(asdict(point)) for point in report.points],
        "nodes": [_flat(asdict(node)) for node in report.nodes],
        "queues": [asdict(queue) for queue in report.queues.nodes],
        "classes": [
            _flat(_with_all_outcomes(class_outcomes), drop=("attempts", "gave_up")) for class_outcomes in report.fates
        ],
        "sites": [_site(site) for site in report.power],
        "site_months": [row for site in report.power for row in _months(site)],
        "site_classes": [
            {"site": site.site, **asdict(vehicle_class)} for site in report.power for vehicle_class in site.classes
        ],
        "economics": [_flat(asdict(site_economics)) for site_economics in report.economics],
        "lines": [asdict(line) for line in report.lines],
        "hours": [asdict(hour) for hour in report.service_by_hour],
        "attempts": _attempts(report),
        "faults": [_flat(asdict(fault), drop=("companies",)) for fault in report.faults],
        "bystanders": [_flat(asdict(found)) for found in report.bystanders],
        "own_figures": [_flat(asdict(own), drop=("step_s", "curves")) for own in report.own_figures],
        "gauges": [asdict(gauge) for gauge in report.gauges],
        "resources": [asdict(used) for used in report.resources],
    }
    found |= {} if report.stations is None else _stations(report.stations)
    return {name: _csv(rows) for name, rows in found.items() if rows}


def as_parquet(content: bytes) -> bytes | None:
    """Return a CSV table as typed Parquet; None if the extra ``parquet`` is not installed.

    The content is copied into Arrow's own memory: Arrow's threads outlive the call, and releasing a Python object from
    these threads while the interpreter ends aborts the process (apache/arrow, issues 33975 and 34314).
    """
    try:
        from pyarrow import BufferOutputStream, BufferReader, csv, parquet
    except ImportError:
        return None
    own = BufferOutputStream()
    own.write(content)
    out = BufferOutputStream()
    parquet.write_table(csv.read_csv(BufferReader(own.getvalue())), out)
    written: bytes = out.getvalue().to_pybytes()
    return written


def _csv(rows: Sequence[Row]) -> bytes:
    names = dict.fromkeys(name for row in rows for name in row)
    text = StringIO()
    write_csv(text, names, (map(row.get, names) for row in rows))
    return text.getvalue().encode()


def write_csv(file: TextIO, header: Iterable[str], rows: Iterable[Iterable[Any]]) -> None:
    """Write a table (RFC 4180) in which no cell is a formula, not even in the header. None is an empty cell."""
    csv.writer(file).writerows(
        [cell if type(cell) in _NO_TEXT else no_formula(cell) for cell in row] for row in chain([header], rows)
    )


def no_formula(value: Any) -> Any:
    """Return text that spreadsheets don't interpret as a formula (OWASP, CSV injection)."""
    return f"'{value}" if isinstance(value, str) and value[:1] in {"=", "+", "-", "@", "\t", "\r"} else value


_OPTIONAL = {"waiting": Waiting, "mending": Moment, "mended": Moment, "views": ViewsMeanwhile, "before": Experience}
"""Types of the nested members that may be None. A table has these members' columns even then."""


def _flat(row: Row, prefix: str = "", drop: Iterable[str] = ()) -> dict[str, Any]:
    """Return the row with nested members flattened: ``demand.refused``."""
    flat: dict[str, Any] = {}
    for name, value in row.items():
        if name in drop:
            continue
        if value is None and name in _OPTIONAL:
            flat |= {f"{prefix}{name}.{field.name}": None for field in fields(_OPTIONAL[name])}
        elif isinstance(value, Mapping):
            flat |= _flat(value, f"{prefix}{name}.")
        else:
            flat[f"{prefix}{name}"] = value
    return flat


def _with_all_outcomes(vehicles: ClassOutcomes) -> Row:
    """Return the row of a class with every outcome, so that the columns of all runs are the same."""
    return asdict(vehicles) | {"fates": dict.fromkeys(VEHICLE_OUTCOMES, 0) | vehicles.fates}


def _site(site: SitePower) -> Row:
    row = asdict(replace(site, profile=None, peak_day=None, balance=None, optimum=site.optimum or OptimalSchedule()))
    return _flat(row, drop=("classes", "profile", "peak_day", "balance", "first_missed_duty"))


def _months(site: SitePower) -> list[Row]:
    if (found := site.balance) is None:
        return []
    return [
        {
            "site": site.site,
            "month": month,
            "grid_peak_15min_w": peak_w,
            "building_peak_15min_w": found.building_bill.peaks_w[month],
        }
        for month, peak_w in found.bill.peaks_w.items()
    ]


def _stations(load: StationLoad) -> dict[str, Sequence[Row]]:
    def row(action: OcppAction) -> Row:
        return asdict(action) | {"reasons": "; ".join(f"{name}: {number}" for name, number in action.reasons.items())}

    series = asdict(load.timeline)
    bucket_s = series.pop("bucket_s")
    return {
        "ocpp_actions": [row(action) for action in load.actions],
        "ocpp_commands": [
            _flat(row(command), drop=("refused", "p50_ms", "p90_ms", "p99_ms", "max_ms")) for command in load.commands
        ],
        "ocpp_timeline": [
            {"from_s": round(at * bucket_s, 3), **dict(zip(series, values, strict=True))}
            for at, values in enumerate(zip(*series.values(), strict=True))
        ],
        "transactions": [asdict(transaction) for transaction in load.transactions],
    }


def _promises(report: Report) -> list[Row]:
    return [
        {
            "promise": name,
            "verdict": promise.shown_verdict,
            "checked": promise.checked,
            "violations": promise.violation_count,
        }
        for name, promise in report.promises.items()
    ]


def _operations(report: Report) -> list[Row]:
    rows: list[Row] = []
    for kind, counts in report.operations.items():
        rows.append({"kind": kind, "outcome": Outcome.ACCEPTED.word, "error": "", "count": counts.total.accepted})
        rows += [{"kind": kind, **asdict(reason)} for reason in counts.reasons]
    return rows


def _latency(report: Report) -> list[Row]:
    rows: list[Row] = []
    for kind, pairs in report.latency_ms.items():
        for outcome, pair in pairs.items():
            for start, latency in (("intended", pair.from_intended), ("sent", pair.from_sent)):
                figures = {name: value for name, value in asdict(latency).items() if name != "curve"}
                rows.append({"kind": kind, "outcome": outcome, "from": start, "count": pair.count, **figures})
    return rows


def _ways(report: Report) -> list[Row]:
    return [_flat(asdict(way)) for way in report.ways]


def _timeline(report: Report) -> list[Row]:
    series = report.timeline
    columns: dict[str, Sequence[float]] = {name: getattr(series, name) for name in Tally.__dataclass_fields__}
    columns |= {f"kind.{kind}": series.by_kind.get(kind, [0] * len(series.offered)) for kind in BOOKINGS}
    columns |= {"timed_out": series.timed_out, "retried": series.retried}
    columns |= {f"reason.{name}": counts for name, counts in series.by_reason.items()}
    waiting = [*report.queues.waiting, *report.queues.waiting_later]
    columns |= {"worst_view_ms": report.staleness.worst_ms, "waiting_in_mailboxes": waiting}
    return [
        {
            "from_s": round(at * series.bucket_s, 3),
            "civil_ms": series.civil_start_ms + at * series.civil_bucket_ms,
            **{name: values[at] if at < len(values) else None for name, values in columns.items()},
        }
        for at in range(len(series.offered))
    ]


def _attempts(report: Report) -> list[Row]:
    return [
        {
            "class": class_outcomes.name,
            "attempts": number,
            "vehicles": vehicles,
            "gave_up": class_outcomes.gave_up.get(number, 0),
        }
        for class_outcomes in report.fates
        for number, vehicles in class_outcomes.attempts.items()
    ]
