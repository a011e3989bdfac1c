"""Notes about the power of sites: schedulers that failed, files that ended, and the defaults that the answer rests on."""

from collections.abc import Iterator, Sequence
from pathlib import Path

from sim.power_log import Json
from sim.report.model import Note
from sim.report.run_files import RunFiles
from sim.report.wording import count, duration, listed
from sim.scenario.power import Power

_IGNORE_DEPARTURES = ("first_come", "equal_share")
_IN_ORDER = ("first_come", "earliest_deadline", "least_laxity")
"""They offer the first vehicles all that their chargers can give."""


def power_notes(files: RunFiles) -> Iterator[Note]:
    """Yield the notes."""
    sections = [power for _, power in files.scenario.network.power_sections()]
    if not sections:
        return
    yield from _about_problems(files.power)
    yield from _about_ends(files.power)
    limited = [power for power in sections if power.has_limit]
    if vehicles := sum(files.recording.vehicle_outcomes.limited_by.get("power", {}).values()):
        text = f"{count(vehicles, 'vehicle')} left without the wanted energy, and would have got more without the limit of power."
        yield Note(key="power.limit_w", text=text, vehicles=vehicles, is_warning=False)
        yield from _about_readings(files, limited)
    yield from _about_departures(limited)
    yield from _about_defaults(limited)
    curves = [Path(path).name for power in limited for path in (power.load, power.solar) if path is not None]
    if curves and files.recording.begin.has_nodes:
        text = (
            f"Nodes know {listed(dict.fromkeys(curves))} as one week in quarters of an hour, with the highest load and the "
            "least solar power of the run. --mode model follows the files exactly."
        )
        yield Note(key="power.load", text=text, is_warning=False)


def _about_readings(files: RunFiles, limited: Sequence[Power]) -> Iterator[Note]:
    """Yield why nodes deliver less than the model. It is a warning where the revenue depends on it."""
    if names := listed(dict.fromkeys(each.scheduler for each in limited if each.scheduler in _IN_ORDER)):
        scenario = files.scenario
        text = (
            f"Under {names}, nodes keep a charger's whole power for a vehicle that takes less, until two or three readings "
            f"have shown it; one comes every {duration(scenario.fleet.meter_every_s)} (fleet.meter_every_s). --mode model "
            "knows it at once, and can deliver much more energy. The scheduler fair, or more frequent readings, narrow the gap."
        )
        is_warning = any(site.economics and site.power in limited for site in scenario.network.sites)
        yield Note(key="fleet.meter_every_s", text=text, is_warning=is_warning)


def _about_problems(records: Sequence[Json]) -> Iterator[Note]:
    problems = [record for record in records if record["type"] == "problem"]
    if problems:
        first = problems[0]
        when = "" if first["at_s"] is None else f", first after {duration(first['at_s'])}"
        others = f" power.jsonl has {count(len(problems) - 1, 'other such message')}." if problems[1:] else ""
        text = f"At {first['site']}{when}: {first['text']} The figures are not those of your scheduler alone.{others}"
        yield Note(key="power.scheduler", text=text)


def _about_ends(records: Sequence[Json]) -> Iterator[Note]:
    """Yield a warning for each kind of file that ended while vehicles still charged."""
    ends_s = {each["site"]: each["ends_s"] for each in records if each["type"] == "site" and each.get("ends_s")}
    late: dict[str, int] = {}
    for record in records if ends_s else ():
        if record["type"] == "charge" and record["segments"]:
            for key, end_s in ends_s.get(record["site"], {}).items():
                if record["segments"][-1][1] > end_s:
                    late[key] = late.get(key, 0) + 1
    for key, vehicles in late.items():
        text = (
            f"{count(vehicles, 'vehicle')} still charged when the file of power.{key} ended, so its last value was used. "
            "Extend the file beyond time.duration_s, until the last vehicle has left."
        )
        yield Note(key=f"power.{key}", text=text, vehicles=vehicles)


def _about_departures(limited: Sequence[Power]) -> Iterator[Note]:
    by_default = (power for power in limited if "knows_departures" not in power.model_fields_set)
    if any(power.scheduler not in _IGNORE_DEPARTURES for power in by_default):
        text = (
            "The scheduler doesn't know when vehicles leave or what they need: power.knows_departures is false by default. "
            "Where that is known, a smaller connection may do."
        )
        yield Note(key="power.knows_departures", text=text, is_warning=False)


def _about_defaults(limited: Sequence[Power]) -> Iterator[Note]:
    if any("scheduler" not in power.model_fields_set for power in limited):
        yield Note(
            key="power.scheduler", text="Power is shared by fair, the default of power.scheduler.", is_warning=False
        )
    if power := next((each for each in limited if each.min_power_w is None), None):
        text = (
            f"A vehicle gets at least 6 A or nothing, the default of power.min_power_w: {6 * power.voltage_v:,} W on one "
            f"phase, {18 * power.voltage_v:,} W on three."
        )
        yield Note(key="power.min_power_w", text=text, is_warning=False)
    in_amperes = (each for each in limited if any(part.limit_a for part in (each, *each.circuits)))
    if any(power.phases is None for power in in_amperes):
        text = (
            "Chargers of up to 7,400 W load one phase and others three, the default of power.phases. "
            "Vehicles use all phases of their charger."
        )
        yield Note(key="power.phases", text=text, is_warning=False)
