"""``power.jsonl`` of a run: the true power flows in the simulated world, whatever a node believes. One JSON object a line.

Times are seconds since the scenario's start. Every line has ``type`` and ``site``, the site's name.

``site``     ``id``; ``node`` (null: several); ``definition``, the entry in the node's points file (null: no limit);
             ``points``, the highest power by point; ``loads``, by point the pairs of an index in ``limits_w`` and the watts
             there per watt; ``prices``, pairs of a time and the price per kWh from then on; ``demand_charge_per_kw``;
             ``ends_s``, when the files of ``prices``, ``load`` and ``solar`` end, if that may be within the run;
             ``curves``, pairs of a time and the watts of ``load`` and ``solar``; ``rated_w``, of the grid connection;
             ``connection``, pairs of a time and the grid's scheduled limit
``limit``    ``from_s``; ``limit_w``, the power left for the chargers; ``limits_w``, of every circuit and phase
``charge``   one visit: ``point`` (null: no charger was found); ``vehicle``; ``class``; ``arrival_s``;
             ``plugged_s`` (null: never); ``departure_s``, as planned; ``unplugged_s``, or the time of giving up; ``wanted_wh``;
             ``max_w``; ``phases`` (null: all of the charger); ``obeys``; ``segments``; ``loads`` (null: as for the
             point); ``battery``, the vehicle's, as in ``sim.city.battery`` (null: unknown); of a site's own vehicle
             also ``own``, with ``name``, ``capacity_wh`` and ``soc`` on arrival
``duty``     a duty for which an own vehicle lacked energy: ``vehicle``; ``at_s``, when the lack showed; ``missing_wh``
``problem``  ``at_s`` (null: unknown); ``text``, why a scheduler's result was not used

A segment is ``[from_s, until_s, first_w, last_w, energy_wh]``: the power is constant, or falls exponentially.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import orjson

from sim.errors import LaboratoryError
from sim.records.history import Json

Segment = tuple[float, float, float, float, float]


class PowerLog:
    """Writes the records of ``power.jsonl`` by passing each to ``write``. By default, records are dropped."""

    def __init__(self, write: Callable[[Json], object] = lambda _: None) -> None:
        self.write = write

    @classmethod
    @contextmanager
    def open(cls, path: Path) -> Iterator[PowerLog]:
        """Context manager with a log that writes to a new file."""
        with path.open("wb", buffering=1 << 16) as file:
            yield cls(lambda record: file.write(orjson.dumps(record, option=orjson.OPT_APPEND_NEWLINE)))

    def charge(
        self,
        site: str,
        point: str | None,
        vehicle: int | str,
        class_name: str,
        *,
        arrival_s: float,
        plugged_s: float | None,
        departure_s: float | None,
        unplugged_s: float,
        wanted_wh: float | None,
        max_w: float,
        segments: Sequence[Segment] = (),
        phases: int | None = None,
        obeys: bool = True,
        loads: Sequence[tuple[int, float]] | None = None,
        battery: Sequence[object] | None = None,
        own: Json | None = None,
    ) -> None:
        """Record a visit that has ended."""
        self.write(
            {
                "type": "charge",
                "site": site,
                "point": point,
                "vehicle": vehicle,
                "class": class_name,
                "arrival_s": arrival_s,
                "plugged_s": plugged_s,
                "departure_s": departure_s,
                "unplugged_s": unplugged_s,
                "wanted_wh": wanted_wh or 0,
                **({"is_wish_unknown": True} if wanted_wh is None else {}),
                "max_w": max_w,
                "phases": phases,
                "obeys": obeys,
                "segments": segments,
                "loads": loads,
                "battery": battery,
                **({} if own is None else {"own": own}),
            }
        )

    def missed_duty(self, site: str, vehicle: str, at_s: float, missing_wh: float) -> None:
        """Record that one of a site's own vehicles had too little energy for a duty."""
        self.write({"type": "duty", "site": site, "vehicle": vehicle, "at_s": at_s, "missing_wh": missing_wh})

    def problem(self, site: str, at_s: float | None, text: str) -> None:
        """Record why a scheduler's result was not used."""
        self.write({"type": "problem", "site": site, "at_s": at_s, "text": text})


def read_power_log(path: Path) -> list[Json]:
    """Return the records; none if the run has no such file. Raises ``LaboratoryError`` naming file and line.

    A truncated last line is skipped: its writer was killed.
    """
    try:
        *lines, _ = path.read_bytes().split(b"\n")
    except FileNotFoundError:
        return []
    except OSError as error:
        raise LaboratoryError(f"{path}: cannot be read: {error.strerror}") from error
    records = []
    for number, line in enumerate(lines, 1):
        try:
            record = orjson.loads(line)
        except orjson.JSONDecodeError as error:
            raise LaboratoryError(f"{path}:{number}: not valid JSON ({error})") from error
        if not isinstance(record, dict) or "type" not in record or "site" not in record:
            raise LaboratoryError(f"{path}:{number}: expected an object with type and site")
        records.append(record)
    return records


def by_site(records: Iterable[Json]) -> dict[str, list[Json]]:
    """Return the records of each site, by site name. A site's first record has the type ``site``."""
    sites: dict[str, list[Json]] = {}
    for record in records:
        sites.setdefault(record["site"], []).append(record)
    return sites
