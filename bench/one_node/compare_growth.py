"""What ten times as much of something costs: time and memory, in one table."""

import json
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from itertools import chain
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

from bench.one_node import compare_size
from bench.result import Options, Result, Row

_VEHICLES = 1_000
_POINTS_PER_NODE = 10
_TRIP_POINTS_PER_NODE = 100
_SITE_CHARGERS = 40
_FILE_POINTS = 2_000
_DATABASE_POINTS = 1_000
_KEYS = 50_000
_WAITING = 2_000
_ROUNDS_MAX = 3
"""How often the small size is measured at most. The median counts."""
_FILES = {"native.json": "JSON", "native.yaml": "YAML", "geojson.json": "GeoJSON", "ocpi.json": "OCPI"}
_WORLDS = {"full": "run with nodes", "model": "run without nodes"}
_NOTES = (
    "work factor: how many times as many requests, lines, points or rows; 1 for a request for one page",
    "time / work: above 1, the time grows faster than the work. Small sizes spend more of it on what is done once",
)


@dataclass(frozen=True, slots=True)
class Cost:
    """What some work takes."""

    time_s: float
    memory_mb: float
    amount: float = 1


def run(options: Options) -> Result:
    """Measure each kind of work at two sizes, each time in a process of its own."""
    rounds = range(min(options.rounds, _ROUNDS_MAX))
    parts = {
        "runs": _runs(rounds),
        "site": chain(_site(rounds), _replications(rounds)),
        "trips": _trips(rounds),
        "waiting": _waiting(rounds),
        "files": _points_files(rounds),
        "node": _node(),
        "keys": _keys(rounds),
    }
    if unknown := [name for name in options.cases if name not in parts]:
        raise SystemExit(f"--cases: there is no {', '.join(unknown)}; there are {', '.join(parts)}")
    rows = []
    for row in chain.from_iterable(parts[name] for name in options.cases or parts):
        print(json.dumps(row), file=sys.stderr, flush=True)
        rows.append(row)
    return Result("Ten times as much", rows, notes=_NOTES)


def _runs(rounds: range) -> Iterator[Row]:
    """Runs with more vehicles, more points or both; audit and report of the first."""
    for world, name in _WORLDS.items():
        with _folders() as (small, large):
            once = [_work("play", small / str(turn), world, _VEHICLES, _POINTS_PER_NODE) for turn in rounds]
            for vehicles, points in ((10, 10), (10, 1), (1, 10)):
                what = " and ".join(each for each, times in (("vehicles", vehicles), ("points", points)) if times > 1)
                folder = large / f"{vehicles}-{points}"
                cost = _work("play", folder, world, _VEHICLES * vehicles, _POINTS_PER_NODE * points)
                yield _row(
                    f"{name}: {what}", f"{_VEHICLES:,} vehicles, {3 * _POINTS_PER_NODE} points", _middle(once), cost
                )
            if world == "full":
                for work, title in (("check", "audit: lines of history"), ("report", "report: lines of history")):
                    costs = [_work(work, small / str(turn)) for turn in rounds]
                    cost = _work(work, large / "10-10")
                    yield _row(title, f"{costs[0].amount:,.0f} lines of history", _middle(costs), cost)


def _site(rounds: range) -> Iterator[Row]:
    """One site without nodes: a longer queue, and more chargers with as many more vehicles."""
    for what, chargers, more in (("vehicles in its queue", 4, 4), ("vehicles and chargers", 40, 400)):
        with _folders() as (small, large):
            once = [_work("play_site", small / str(turn), _VEHICLES, chargers) for turn in rounds]
            cost = _work("play_site", large, 10 * _VEHICLES, more)
            yield _row(
                f"one site without nodes: {what}", f"{_VEHICLES:,} vehicles, {chargers} chargers", _middle(once), cost
            )


def _replications(rounds: range) -> Iterator[Row]:
    """A sweep's replication at one site, also with a connection that grows with the chargers."""
    for scheduler in ("", "fair", "least_laxity", "equal_share"):
        small, large = (
            _middle([_work("replicate_site", Path(), _SITE_CHARGERS * times, scheduler) for _ in rounds])
            for times in (1, 10)
        )
        what = f"sweep over a site, {scheduler or 'no limit'}: vehicles and chargers"
        yield _row(what, f"{small.amount:,.0f} vehicles, {_SITE_CHARGERS} chargers", small, large)


def _waiting(rounds: range) -> Iterator[Row]:
    """Vehicles that all wait at the same time: in a user's behaviour, or for the start of their bookings."""
    for kind in ("behaviour", "booking"):
        with _folders() as (small, large):
            once = [_work("play_waiting", small / str(turn), _WAITING, kind) for turn in rounds]
            cost = _work("play_waiting", large, 10 * _WAITING, kind)
        yield _row(f"waiting together, {kind}: vehicles", f"{_WAITING:,} vehicles", _middle(once), cost)


def _trips(rounds: range) -> Iterator[Row]:
    """Trips without nodes, whose stops are drawn from all points."""
    with _folders() as (small, large):
        once = [_work("play_trips", small / str(turn), _VEHICLES, _TRIP_POINTS_PER_NODE) for turn in rounds]
        cost = _work("play_trips", large, 10 * _VEHICLES, 10 * _TRIP_POINTS_PER_NODE)
        size = f"{_VEHICLES:,} vehicles, {3 * _TRIP_POINTS_PER_NODE} points"
        yield _row("trips without nodes: vehicles and points", size, _middle(once), cost)


def _points_files(rounds: range) -> Iterator[Row]:
    with _folders() as (small, large):
        for folder, times in ((small, 1), (large, 10)):
            _work("prepare_points", folder, _FILE_POINTS * times)
        for file, kind in _FILES.items():
            costs = [_work("read", small, file) for _ in rounds]
            yield _row(
                f"points file in {kind}: points", f"{_FILE_POINTS:,} points", _middle(costs), _work("read", large, file)
            )


def _node() -> Iterator[Row]:
    """A node's start and requests, backup and export, by the size of its database."""
    with _folders() as (small, large):
        measured = []
        for folder, times in ((small, 1), (large, 10)):
            _work("prepare_database", folder, _DATABASE_POINTS * times)
            measured.append(compare_size.measure(folder, _DATABASE_POINTS * times))
        size = f"{_DATABASE_POINTS:,} points, {measured[0]['reservations']:,} reservations"
        for name, unit_s, title in (
            ("CPU s", 1.0, "start of a node"),
            ("page ms", 1e-3, "a page of points"),
            ("nearest ms", 1e-3, "the nearest points"),
            ("driver's list ms", 1e-3, "a driver's reservations"),
        ):
            amounts = (1, 10) if name == "CPU s" else (1, 1)
            costs = [
                Cost(float(each[name]) * unit_s, float(each["memory MB"]), amount)
                for each, amount in zip(measured, amounts, strict=True)
            ]
            yield _row(f"{title}: points and reservations", size, *costs)
        for work in ("backup", "export"):
            yield _row(
                f"{work}: size of the database",
                f"{measured[0]['database MB']} MB",
                _work(work, small),
                _work(work, large),
            )


def _keys(rounds: range) -> Iterator[Row]:
    costs = [_work("cache", Path(), _KEYS) for _ in rounds]
    yield _row("idempotency cache: keys", f"{_KEYS:,} keys", _middle(costs), _work("cache", Path(), _KEYS * 10))


def _row(what: str, size: str, small: Cost, large: Cost) -> Row:
    work = large.amount / small.amount
    time = large.time_s / small.time_s
    return {
        "task: what grows tenfold": what,
        "small size": size,
        "time, small": _seconds(small.time_s),
        "time, large": _seconds(large.time_s),
        "time factor": round(time, 1),
        "work factor": round(work, 1),
        "time / work": round(time / work, 2),
        "MB, small": round(small.memory_mb),
        "MB, large": round(large.memory_mb),
        "memory factor": round(large.memory_mb / max(1.0, small.memory_mb), 1),
    }


def _seconds(time_s: float) -> str:
    return f"{time_s:.2f} s" if time_s >= 0.1 else f"{time_s * 1e3:.1f} ms"


def _middle(costs: list[Cost]) -> Cost:
    return Cost(median(each.time_s for each in costs), median(each.memory_mb for each in costs), costs[0].amount)


@contextmanager
def _folders() -> Iterator[tuple[Path, Path]]:
    with TemporaryDirectory(prefix="recarga-growth-") as path:
        small = Path(path, "1")
        large = Path(path, "10")
        small.mkdir()
        large.mkdir()
        yield small, large


def _work(name: str, folder: Path, *arguments: object) -> Cost:
    """Run ``bench.one_node.growth_process`` with these arguments."""
    folder.mkdir(exist_ok=True)
    argv = [sys.executable, "-m", "bench.one_node.growth_process", name, str(folder), *map(str, arguments)]
    figures = json.loads(subprocess.run(argv, check=True, stdout=subprocess.PIPE).stdout)
    return Cost(figures["cpu_s"], figures["memory_mb"], figures["amount"])
