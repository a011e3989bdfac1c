"""Notes on the limits and defaults that changed the run's answer, with the scenario keys to adjust.

Vehicles record the keys that limited their visits (``limited_by``). A rule that keeps drivers from charging as the
scenario describes gives a warning, unless the rule affects only a few drivers and the scenario sets the rule
explicitly. The drivers' default behaviour is reported as an assumption.
"""

from collections import Counter
from collections.abc import Iterator, Mapping
from itertools import product
from operator import attrgetter

from sim.measure.columns import Operations
from sim.report.model import Note
from sim.report.run_files import RunFiles
from sim.report.wording import count, duration, money, power, share
from sim.scenario.schema import Scenario, Time
from sim.scenario.tariffs.definitions import uses_done_charging
from sim.scenario.vehicle_class import VehicleClass
from sim.scenario.visits import TERMS_BY_ERROR, follows_the_clock
from sim.util.wording import numeral

_TERMS = {
    "max_window_s": "wanted to stay longer than the points' terms allow",
    "min_window_s": "wanted to stay shorter than the points' terms allow",
    "horizon_s": "wanted to reserve further ahead than the points' terms allow",
    "max_reservations": "wanted more reservations at one node than the points' terms allow",
    "max_reserved_s": "wanted more time at one node than the points' terms allow",
    "no_show_s": "came so late that the reservation had been released",
    "late_stop_s": "overstayed until the point ended the session",
}
"""Description of the effect on vehicles, for each reservation term that can limit a visit."""
_DEFAULTS = {
    "stay_s": "left before having the wanted energy, when the stay ended",
    "leaves_when_full": "unplugged with the wanted energy before the stay ended",
    "overstay_share": "stayed longer than planned",
    "patience_s": "gave up when patience ended",
    "attempts_max": "gave up after the last attempt",
    "queue_share": "came without a reservation and did not wait",
    "lateness_s": "came when the reserved window was over",
    "no_show_share": "reserved and did not come",
    "cancel_share": "reserved and cancelled",
    "battery.max_power_w": "took less power than the charger offers",
}
"""Description of the effect on vehicles, for each key of a vehicle class whose default can limit a visit."""
_OUTCOMES = {"no_show_share": "no_show", "cancel_share": "canceled"}
_INVALID = {*TERMS_BY_ERROR, "window-invalid", "window-in-past", "invalid-request"}
_FEW = 0.1
"""Share of the vehicles that a scenario's own ``drain_s`` or ``no_show_s`` may cut off without a warning."""
_PARKED_S = 8 * 3_600
"""Length of a stay above which the driver is probably at work, asleep or on a journey, and hardly comes back to
unplug.
"""


def default_notes(files: RunFiles) -> list[Note]:
    """Return the notes about the limits and defaults of a run."""
    vehicle_outcomes = files.recording.vehicle_outcomes
    scenario = files.scenario
    limited = dict(vehicle_outcomes.limited_by)
    with_behaviour = {kind.name for kind in scenario.fleet.classes if kind.behaviour}
    built_in = [outcomes for outcomes in vehicle_outcomes.by_class() if outcomes.name not in with_behaviour]
    for key, outcome in _OUTCOMES.items():
        limited[key] = Counter({outcomes.name: outcomes.fates.get(outcome, 0) for outcomes in built_in})
    totals = Counter({key: by_class.total() for key, by_class in limited.items()})
    if files.recording.end is None or files.recording.end.is_early:
        del totals["drain_s"]  # something else has closed the run, and the verdict says what
    few = _FEW * files.recording.begin.vehicles
    return [
        *_about_invalid_requests(scenario, files.recording.operations),
        *_about_terms(scenario, totals, few),
        *_about_limits(scenario, totals, few),
        *_about_classes(scenario, limited),
        *_about_own_fleets(scenario),
        *_about_batteries(scenario),
        *_about_chargers(scenario),
        *_about_start(scenario),
    ]


def _about_invalid_requests(scenario: Scenario, operations: Operations) -> Iterator[Note]:
    """Yield a warning if most of a behaviour's requests to reserve, or to move, would fail at a free point too."""
    errors = list(operations.errors)
    names = [kind.name for kind in scenario.fleet.classes if kind.behaviour]
    for name, function in product(names, ("reserve", "move")):
        rows = [
            row for row in operations.rows_of(function) if operations.vehicle_class[row] == operations.classes.get(name)
        ]
        invalid = Counter(error for row in rows if (error := errors[operations.error[row]]) in _INVALID)
        if 2 * invalid.total() > len(rows):
            text = (
                f"{invalid.total():,} of {count(len(rows), 'request')} of the class {name} to {function} would fail at a "
                f"free point too: {', '.join(invalid)}. Check the behaviour's in_s and for_s, and network.terms."
            )
            yield Note(key="fleet.classes[].behaviour", text=text, vehicles=0, is_warning=True)


def _about_terms(scenario: Scenario, totals: Counter[str], few: float) -> Iterator[Note]:
    network = scenario.network
    for name, what in _TERMS.items():
        if not totals[name]:
            continue
        key = f"network.terms.{name}"
        given_s = getattr(network.terms, name)
        limit = key if given_s is None else f"{key}, which is {duration(given_s) if name.endswith('_s') else given_s}"
        if network.points_files:
            limit = f"terms.{name} in the points file, or for generated points {limit}"
        elif given_s is None and name == "max_window_s":
            limit = f"{key}, which is at its maximum of 30 days"
        elif given_s is None and name != "horizon_s":
            limit = f"{key}, by default {duration(getattr(network.terms.terms(), name))}"
        is_intended = name == "no_show_s" and given_s is not None and totals[name] <= few
        is_warning = name != "late_stop_s" and not is_intended  # ending an overstay costs no driver a charge
        why = " That is a rule, not a lack of chargers:" if is_warning else " See"
        text = f"{count(totals[name], 'vehicle')} {what}.{why} {limit}."
        yield Note(key=key, text=text, vehicles=totals[name], is_warning=is_warning)


def _about_limits(scenario: Scenario, totals: Counter[str], few: float) -> Iterator[Note]:
    time = scenario.time
    is_given = "drain_s" in time.model_fields_set
    limits = {
        "drain_s": (
            "time.drain_s",
            "had to unplug or leave early, because the run ended "
            + (f"{duration(time.drain_s)} after time.duration_s. " if is_given else "first. ")
            + ("Raise time.drain_s, or remove it to run until all have left." if is_given else "Set time.drain_s."),
        ),
        "connectors": (
            "fleet.classes[].connectors",
            "found no charger that fits, free or not. Compare connectors in fleet.classes with those of the chargers.",
        ),
        "look_radius_m": (
            "fleet.look_radius_m",
            (
                f"saw no charger, free or not, within fleet.look_radius_m ({numeral(scenario.fleet.look_radius_m)} m). "
                "Raise it, or change network.area."
            ),
        ),
        "client": (
            "client",
            "gave up because their last request got no decision, not for lack of chargers. See faults, client.timeout_ms and client.retries_max.",
        ),
        "daily_wh": (
            "fleet.classes[].daily_wh",
            (
                "ended with an empty battery, which had too little energy for the day: what was missing on the road doesn't count as "
                "wanted. See the shortfall of the stay before, the duties or daily_wh, and battery.capacity_wh in fleet.classes."
            ),
        ),
        "battery.capacity_wh": (
            "fleet.classes[].battery.capacity_wh",
            (
                "had no room for wanted_wh, so only what fits counts as wanted. "
                "See battery.capacity_wh and battery.soc_at_arrival in fleet.classes."
            ),
        ),
    }
    is_asked_for = {"drain_s": is_given, "client": bool(scenario.faults)}
    for name, (key, what) in limits.items():
        if totals[name]:
            is_intended = is_asked_for.get(name, False) and totals[name] <= few
            text = f"{count(totals[name], 'trip' if name == 'daily_wh' else 'vehicle')} {what}"
            yield Note(key=key, text=text, vehicles=totals[name], is_warning=not is_intended)


def _about_classes(scenario: Scenario, limited: Mapping[str, Counter[str]]) -> Iterator[Note]:
    """Yield notes on the class defaults that limited visits.

    A key that a class sets explicitly is part of the question, and gets no note.
    """
    if (replay := scenario.fleet.replay) is not None and replay.site is not None:
        waits = "until shortly before they leave" if replay.patience_s is None else f"for {duration(replay.patience_s)}"
        text = (
            f"Replayed vehicles take any charger of {replay.site} with all its power, or wait for one {waits} "
            "(fleet.replay.patience_s). Waiting doesn't postpone their recorded departure."
        )
        yield Note.assumption("fleet.replay", text)
        return
    if scenario.fleet.replay is not None:
        rate = "1.25 times their mean power, 1 kW at least"
        rate = rate if scenario.network.power is None else "all the power that their charger and network.power allow"
        text = f"Replayed vehicles are taken to charge at {rate}, and then to stand idle."
        if scenario.network.power is None and uses_done_charging(scenario):
            text += " Those with a time of done charging charge evenly until then."
        yield Note.assumption("fleet.replay", text)
        return
    for name, what in _DEFAULTS.items():
        by_class = limited.get(name, Counter())
        kinds = [kind for kind in scenario.fleet.classes if by_class[kind.name] and not _sets(kind, name)]
        if name == "patience_s":  # a site's own vehicles wait as long as they stay
            kinds = [kind for kind in kinds if not any(site.owns(kind.name) for site in scenario.network.sites)]
        if vehicles := sum(by_class[kind.name] for kind in kinds):
            text = f"{count(vehicles, 'vehicle')} {what}: {name} in fleet.classes is {_default(name)} by default."
            are_parked = name == "leaves_when_full" and any(
                kind.stay_s.parameter_range()[1] > _PARKED_S for kind in kinds
            )
            advice = " If they stay parked, set it to false: they then need more chargers." if are_parked else ""
            yield Note(key=f"fleet.classes[].{name}", text=text + advice, vehicles=vehicles, is_warning=are_parked)


def _about_own_fleets(scenario: Scenario) -> Iterator[Note]:
    if vehicles := sum(
        site.own_vehicles.count or 0 for site in scenario.network.sites if site.own_vehicles is not None
    ):
        text = (
            f"Each return of the {count(vehicles, 'own vehicle')} counts as one vehicle. "
            "What one didn't get, it wants again at its next return, beside that day's energy."
        )
        yield Note.assumption("network.sites[].own_vehicles", text)
    if any(site.duties for site in scenario.network.sites):
        text = (
            "Each return from a duty counts as one vehicle, which wants to be full by its next duty. All begin their first "
            "duty full, and a break of less than 10 minutes is not used for charging."
        )
        yield Note.assumption("network.sites[].own_vehicles.duties", text)


def _sets(kind: VehicleClass, name: str) -> bool:
    section, _, key = name.rpartition(".")
    return key in (kind.battery if section else kind).model_fields_set


def _default(name: str) -> str:
    """Return the default of a class's key in words: ``15 min to 1 h``."""
    value = attrgetter(name)(VehicleClass())
    if name == "leaves_when_full":
        return "true"
    if name.endswith("_share"):
        return share(value, 1)
    if isinstance(value, int):
        return str(value)
    return " to ".join(map(power if name.endswith("_w") else duration, value.parameter_range()))


def _about_batteries(scenario: Scenario) -> Iterator[Note]:
    """Yield notes on the default battery, where the default decides a class's wanted energy, and on the default
    charging curves.
    """
    if scenario.fleet.replay is not None:
        return
    usual = VehicleClass().battery
    classes = [kind for kind in scenario.fleet.classes if kind.may_charge and kind.behaviour is None]
    defaults = {}
    on_duty = {kind.name for kind in classes for site in scenario.network.sites if site.duties and site.owns(kind.name)}
    for name, words in (
        ("capacity_wh", lambda wh: f"{numeral(wh / 1000)} kWh"),
        ("soc_at_arrival", lambda soc: f"{numeral(100 * soc)} %"),
    ):
        undecided = (
            kind
            for kind in classes
            if kind.wanted_wh is kind.daily_wh is None and (name == "capacity_wh" or kind.name not in on_duty)
        )
        if any(not _sets(kind, f"battery.{name}") for kind in undecided):
            defaults[f"battery.{name}"] = " to ".join(map(words, getattr(usual, name).parameter_range()))
    if defaults:
        named = " and ".join(f"{key} ({default})" for key, default in defaults.items())
        text = f"The wanted energy follows from the default of {named} in fleet.classes."
        yield Note.assumption(f"fleet.classes[].{next(iter(defaults))}", text)
    if any(kind.may_charge and kind.battery.taper_from is None for kind in scenario.fleet.classes):
        text = (
            "Without battery.taper_from in fleet.classes, charging slows down as in typical cars: "
            "from 38 % with DC, from 95 % with AC."
        )
        yield Note.assumption("fleet.classes[].battery.taper_from", text)


def _about_start(scenario: Scenario) -> Iterator[Note]:
    start = scenario.time.start
    usual = Time(duration_s=1).start
    if start.replace(tzinfo=None) == usual.replace(tzinfo=None) and follows_the_clock(scenario):
        text = f"The run begins on a {start:%A} at {start:%H:%M}, the default of time.start."
        yield Note.assumption("time.start", text)


def _about_chargers(scenario: Scenario) -> Iterator[Note]:
    """Yield notes on the defaults of the scenario's chargers.

    A replay at the recorded stations gets no note, because the file supplies the chargers.
    """
    network = scenario.network
    if scenario.fleet.replay is not None and scenario.fleet.replay.site is None:
        return
    if scenario.fleet.replay is None and not any(kind.may_charge for kind in scenario.fleet.classes):
        return
    has_scattered = network.scattered_count and network.nodes_without_file
    kinds = {path: kind for path, kind in network.charger_kinds() if has_scattered or path[0] != "kinds"}
    if (
        kind := next((kind for kind in kinds.values() if "max_power_w" not in kind.model_fields_set), None)
    ) is not None:
        text = f"Chargers without max_power_w have the default of {power(kind.max_power_w)}."
        yield Note.assumption("max_power_w", text)
    simple = (kind for path, kind in kinds.items() if network.tariff_at(path, kind) is None)
    if (
        kind := next((chargers for chargers in simple if "price_per_kwh_minor" not in chargers.model_fields_set), None)
    ) is not None:
        price = money({network.currency or "BRL": kind.price_per_kwh_minor})
        text = f"Chargers without price_per_kwh_minor have the default of {price} per kWh."
        yield Note.assumption("price_per_kwh_minor", text)
