"""The notes at the head of a report: the limits and defaults that changed the run's answer, with the keys to adjust."""

from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from nodes.domain.amounts import NO_CURRENCY
from nodes.util.documents.problems import dotted
from sim.records.history import Json
from sim.report.challenges import RACE_NEEDS
from sim.report.control.comparison import Control
from sim.report.crowds import load_notes
from sim.report.model import Note
from sim.report.notes.default_notes import default_notes
from sim.report.notes.mode_notes import mode_notes
from sim.report.run_files import RunFiles
from sim.report.site_power.balance_notes import balance_notes, replay_notes, timetable_notes, year_notes
from sim.report.site_power.economics_notes import economics_notes
from sim.report.stations import shared_id_notes, station_notes
from sim.report.wording import count, duration, listed
from sim.scenario.advice.deviations import deviations
from sim.scenario.advice.plausibility import probable_mistakes, unit_doubts
from sim.scenario.report_kind import report_kind
from sim.scenario.schema import Scenario
from sim.scenario.site_power.power import Power
from sim.scenario.tariffs.definitions import has_tariffs
from sim.util.wording import numeral, percent

_IGNORE_DEPARTURES = ("first_come", "equal_share")
_IN_ORDER = ("first_come", "earliest_deadline", "least_laxity")
"""Schedulers that serve vehicles in order, offering the first vehicles the chargers' full power."""


def notes_of(files: RunFiles) -> list[Note]:
    """Return the notes about a run, warnings first."""
    mode = files.recording.begin.mode
    of_stations = [] if files.ocpp is None or mode == "virtual" else list(station_notes(files.ocpp.load))
    if files.ocpp is not None and mode == "ocpp":  # each of Recarga's nodes counts its own ids
        of_stations += shared_id_notes(files.ocpp.load)
    if mode == "ocpp" or (files.ocpp is not None and not files.recording.begin.vehicles):
        return [*of_stations, *mode_notes(files), *load_notes(files)]
    notes = [*of_stations, *input_notes(files), *mode_notes(files), *load_notes(files)]
    if files.scenario.has_vehicles:
        notes += [*default_notes(files), *power_notes(files), *price_notes(files), *economics_notes(files)]
    return sorted(notes, key=lambda note: not note.is_warning)


def control_notes(control: Control | None, scenario: Scenario) -> Iterator[Note]:
    """Yield a warning if the control run has found nothing."""
    if control is not None and not control.double_bookings:
        text = "The control run has no double booking, so this run doesn't show that concurrency control works."
        advice = f"A race needs {RACE_NEEDS}." if scenario.fleet.crowds else "Add races with fleet.crowds."
        yield Note(key="fleet.crowds", text=f"{text} {advice}")


def input_notes(files: RunFiles) -> Iterator[Note]:
    """Return the warnings about the run's inputs, merged into a single note per key, because sweeps and comparisons
    tell notes apart by key.
    """
    by_key: dict[str, list[str]] = {}
    for key, text in (*_about_settings(files), *_about_files_and_demand(files)):
        by_key.setdefault(key, []).append(f"{text}.")
    return (Note(key=key, text=" ".join(texts)) for key, texts in by_key.items())


def _about_settings(files: RunFiles) -> Iterator[tuple[str, str]]:
    mode = files.recording.begin.mode
    doubts = unit_doubts(files.scenario) if report_kind(files.scenario, mode) == "site" else ()  # load tests are short
    for path, message in (*doubts, *probable_mistakes(files.scenario), *deviations(files.scenario, mode)):
        if path[0] != "time":  # the report shows the length of the run, and counts the vehicles that it cut
            yield dotted(path), f"{dotted(path)}: {message}"


def _about_files_and_demand(files: RunFiles) -> Iterator[tuple[str, str]]:
    """Yield key and text of the warnings found at the start of the run.

    Files are named without the folder, as reports are passed on.
    """
    replay = files.scenario.fleet.replay
    keys = dict.fromkeys(map(str, files.scenario.network.points_files.values()), "network.points_files")
    if replay is not None:
        keys[str(replay.path)] = "fleet.replay.path"
    for _, power in files.scenario.network.power_sections():
        keys |= {path: f"power.{key}" for key, path in power.files()}
    keys |= {site.duties: "own_vehicles.duties" for site in files.scenario.network.sites if site.duties}
    for warning in files.recording.begin.warnings:
        path = next((path for path in keys if warning.startswith(f"{path}: ")), None)
        yield ("network", warning) if path is None else (keys[path], Path(path).name + warning.removeprefix(path))


def price_notes(files: RunFiles) -> Iterator[Note]:
    """Yield notes about prices: points without a price, a missing currency, accepted prices and idle fees."""
    network = files.scenario.network
    currencies = [point.currency for database in files.databases for point in database.points]
    if without := currencies.count(NO_CURRENCY):
        where = "in the points file" if network.points_files else "in network.kinds, and network.currency"
        text = (
            f"No revenue is reported for {count(without, 'charger')} without a price. Set price_per_kwh_minor {where}."
        )
        yield Note.assumption("price_per_kwh_minor", text)
    has_prices = any("price_per_kwh_minor" in kind.model_fields_set for _, kind in network.charger_kinds())
    if (has_prices or has_tariffs(files.scenario)) and network.currency is None and "BRL" in currencies:
        yield Note.assumption("network.currency", "Prices are in BRL, the default of network.currency.")
    if files.scenario.fleet.replay is None:
        yield from _of_prices(files)
        yield from _of_idle_fees(files)


def _of_prices(files: RunFiles) -> Iterator[Note]:
    scenario = files.scenario
    key = "fleet.classes[].accepted_price_per_kwh"
    limits = [
        f"{_span(vehicle_class.accepted_price_per_kwh.parameter_range(), numeral)} ({vehicle_class.name})"
        for vehicle_class in scenario.fleet.classes
        if vehicle_class.accepted_price_per_kwh is not None
    ]
    if limits:
        vehicles = files.recording.vehicle_outcomes.limited_by["accepted_price_per_kwh"].total()
        text = (
            f"{count(vehicles, 'vehicle')} stayed away for the price. That rests on the assumption that drivers accept "
            f"{listed(limits)} per kWh, fees and taxes included: accepted_price_per_kwh in fleet.classes."
        )
        yield Note.assumption(key, text, vehicles)
    elif has_tariffs(scenario):
        text = (
            "Drivers accept any price, so a higher one always earns more. Set accepted_price_per_kwh in fleet.classes."
        )
        yield Note.assumption(key, text)


def _of_idle_fees(files: RunFiles) -> Iterator[Note]:
    scenario = files.scenario
    key = "fleet.classes[].avoids_idle_fee_share"
    outcomes = files.recording.vehicle_outcomes
    shares = [
        f"{percent(vehicle_class.avoids_idle_fee_share)} ({vehicle_class.name}) unplug "
        + _span(vehicle_class.idle_fee_delay_s.parameter_range(), lambda delay_s: numeral(delay_s / 60, 1))
        for vehicle_class in scenario.fleet.classes
        if vehicle_class.avoids_idle_fee_share
    ]
    if vehicles := outcomes.limited_by["avoids_idle_fee_share"].total():
        text = (
            f"{count(vehicles, 'vehicle')} left sooner because of an idle fee. That rests on the assumption that "
            f"{listed(shares)} minutes after it begins: avoids_idle_fee_share and idle_fee_delay_s in fleet.classes."
        )
        yield Note.assumption(key, text, vehicles)
    elif not shares and any("idle" in sale.kinds for database in files.databases for sale in database.bills):
        text = "Nobody leaves sooner because of an idle fee. Set avoids_idle_fee_share in fleet.classes."
        yield Note.assumption(key, text)


def _span(ends: tuple[float, float], words: Callable[[float], str]) -> str:
    return " to ".join(dict.fromkeys(map(words, ends)))


def power_notes(files: RunFiles) -> Iterator[Note]:
    """Yield the notes about the power of sites."""
    yield from timetable_notes(files)
    yield from year_notes(files)
    yield from replay_notes(files)
    sections = [power for _, power in files.scenario.network.power_sections()]
    if not sections:
        return
    yield from _about_problems(files.power)
    yield from _about_ends(files.power)
    limited = [power for power in sections if power.has_limit]
    if vehicles := sum(files.recording.vehicle_outcomes.limited_by.get("power", {}).values()):
        text = f"{count(vehicles, 'vehicle')} left without the wanted energy, and would have got more without the limit of power."
        yield Note.assumption("power.limit_w", text, vehicles)
        yield from _about_readings(files, limited)
    yield from _about_departures(limited)
    yield from _about_defaults(limited)
    yield from balance_notes(files, limited)
    curves = [Path(path).name for power in limited for key, path in power.files() if key in ("load", "solar")]
    if curves and files.recording.begin.has_nodes:
        text = (
            f"Nodes know {listed(dict.fromkeys(curves))} as one week in quarters of an hour, with the highest load and the "
            "least solar power of the run. --mode model follows the files exactly."
        )
        yield Note.assumption("power.load", text)


def _about_readings(files: RunFiles, limited: Sequence[Power]) -> Iterator[Note]:
    """Yield a note on why nodes deliver less energy than the model.

    The note is a warning where the revenue depends on the difference.
    """
    if names := listed(dict.fromkeys(power.scheduler for power in limited if power.scheduler in _IN_ORDER)):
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
    ends_s = {
        record["site"]: record["ends_s"] for record in records if record["type"] == "site" and record.get("ends_s")
    }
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
        yield Note.assumption("power.knows_departures", text)


def _about_defaults(limited: Sequence[Power]) -> Iterator[Note]:
    if any("scheduler" not in power.model_fields_set for power in limited):
        yield Note.assumption("power.scheduler", "Power is shared by fair, the default of power.scheduler.")
    if power := next((power for power in limited if power.min_power_w is None), None):
        text = (
            f"A vehicle gets at least 6 A or nothing, the default of power.min_power_w: {6 * power.voltage_v:,} W on one "
            f"phase, {18 * power.voltage_v:,} W on three."
        )
        yield Note.assumption("power.min_power_w", text)
    if any(power.counts_amperes and power.phases is None for power in limited):
        text = (
            "Chargers and vehicles of up to 7,400 W load one phase and others three, the defaults of power.phases and "
            "battery.phases in fleet.classes."
        )
        yield Note.assumption("power.phases", text)
