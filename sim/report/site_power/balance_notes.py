"""The report's notes on a site's balance: defaults that apply, the length of the run, and settings that nodes
ignore.
"""

from collections.abc import Iterator, Sequence

from sim.measure.load_samples import arrivals_end_s
from sim.measure.site_power.power import site_logs
from sim.measure.site_power.site_log import SiteLog
from sim.measure.site_power.year import WEEK_S, YEAR_S, seasonal_inputs, year_of
from sim.records.history import Json
from sim.report.model import Note
from sim.report.run_files import RunFiles
from sim.report.wording import duration, listed
from sim.scenario.site_power.power import Power
from sim.scenario.vehicle_class import is_satisfied
from sim.util.wording import percent
from sim.util.wording import power as power_words

_SETTLED_S = 4 * WEEK_S
"""Run length after which a fleet that gets a few percent too little energy has used up its initial charge."""


def seasons_sentence(inputs: Sequence[str], duration_s: float) -> str:
    """Return a note's text on the inputs that yearly figures extrapolate from a shorter run, and how to simulate
    the year.
    """
    return (
        f"Figures per year take the {listed(inputs)} of these {duration(duration_s)} for all seasons, and may be far off. "
        f"Simulate the year with --set time.duration_s={YEAR_S}."
    )


def year_notes(files: RunFiles) -> Iterator[Note]:
    """Yield a warning for each site with costs whose run gives no figures per year."""
    until_s = arrivals_end_s(files.scenario, files.recording)
    for log in site_logs(files.scenario, files.power):
        has_costs = log.prices or log.economics or log.demand_charge_per_kw is not None
        if has_costs and (gap := year_of(log, until_s=until_s if log.economics else None).gap):
            yield Note(key="time.duration_s.year", text=gap)


def replay_notes(files: RunFiles) -> Iterator[Note]:
    """Yield a warning if yearly costs rest on recorded sessions of less than a week."""
    scenario = files.scenario
    has_prices = any(power.prices is not None for _, power in scenario.network.power_sections())
    is_short_replay = scenario.fleet.replay is not None and scenario.time.duration_s < WEEK_S
    if has_prices and is_short_replay and not any(year_notes(files)):
        text = (
            "Figures per year assume that the recorded sessions come on all seven weekdays. If they don't, replay a whole "
            f"week, with time.duration_s: {WEEK_S}."
        )
        yield Note(key="fleet.replay.year", text=text)


def timetable_notes(files: RunFiles) -> Iterator[Note]:
    """Yield a warning if vehicles with a timetable may get through the run only by starting full."""
    sites = {site.name for site in files.scenario.network.sites if site.duties}
    stays = (record for record in files.power if record["type"] == "charge" and record["site"] in sites)
    if files.scenario.time.duration_s < _SETTLED_S and not all(map(_leaves_full, stays)):
        text = (
            "The vehicles start full, and don't always leave full. If they run down from day to day, only a longer run "
            f"misses duties: set time.duration_s to {_SETTLED_S} (four weeks)."
        )
        yield Note(key="own_vehicles.duties", text=text)


def _leaves_full(stay: Json) -> bool:
    charged_wh = sum(segment[4] for segment in stay["segments"])
    return is_satisfied(charged_wh, stay["wanted_wh"])


def _about_feed_in(files: RunFiles) -> Iterator[Note]:
    """Yield a warning for each site whose spare solar power is more than its connection carries."""
    for record in files.power:
        if record["type"] != "site" or "solar" not in record.get("curves", ()):
            continue
        log = SiteLog(files.scenario, [record])
        spare_w = -log.others_range_w()[0]
        if spare_w > log.rated_w:
            text = (
                f"{log.name} has up to {power_words(spare_w)} of solar power to feed in, but its connection carries "
                f"{power_words(log.rated_w)}. What chargers and battery don't take of the rest would be curtailed, and earns nothing."
            )
            yield Note(key="power.solar.curtailed", text=text)


def _about_control(files: RunFiles) -> Note:
    """Return the note on how the batteries were controlled, and how much the controller knew in advance."""
    batteries = [record["battery"] for record in files.power if record["type"] == "site" and "battery" in record]
    reasons = [battery["why_no_plan"] for battery in batteries if battery["why_no_plan"]]
    if reasons:
        text = (
            "The battery follows a simple rule that ignores prices: it stores solar power, and with a demand charge it holds the "
            f"lowest peak that the whole run allows. A plan for each day can save more, but {reasons[0]}."
        )
        return Note(key="power.battery.rule", text=text)
    text = (
        "The battery plans each day with the exact load, sun and prices of that day and the next. It also knows the first week of "
        "each billing period, and what the connection's limit will need. With real forecasts it saves less. It starts with the "
        "energy that its first days need, and ends no emptier."
    )
    return Note.assumption("power.battery.rule", text)


def balance_notes(files: RunFiles, limited: Sequence[Power]) -> Iterator[Note]:
    """Yield the notes about the sites with a limit."""
    scenario = files.scenario
    has_nodes = files.recording.begin.has_nodes
    sunny = [power for power in limited if power.solar is not None]
    batteries = [power.storage for power in limited if power.storage is not None]
    yield from _about_feed_in(files)
    if any(power.feed_in_per_kwh is None and power.prices is not None for power in sunny):
        yield Note.assumption(
            "power.feed_in_per_kwh", "Solar power that is fed in earns nothing, the default of power.feed_in_per_kwh."
        )
    inputs = list(dict.fromkeys(name for power in limited for name in seasonal_inputs(scenario, power)))
    if inputs and not any(year_notes(files)):
        key = "power.solar" if sunny else "power.seasons"
        yield Note.assumption(key, seasons_sentence(inputs, scenario.time.duration_s))
    if has_nodes and any(power.scheduler == "cheapest" for power in sunny):
        yield Note(
            key="power.scheduler.solar",
            text="In nodes, cheapest doesn't wait for solar power. With --mode model it does.",
        )
    if has_nodes and any(power.scheduler == "cheapest" and power.demand_charge_per_kw for power in limited):
        text = "In nodes, cheapest ignores the demand charge, and may use the whole limit in a cheap hour. With --mode model it doesn't."
        yield Note.assumption("power.scheduler.demand_charge", text)
    if has_nodes and batteries:
        yield Note(
            key="power.battery",
            text="Nodes don't know of the battery, so it adds nothing to what the chargers may take. With --mode model it does.",
        )
    if batteries:
        yield _about_control(files)
    default = next((battery for battery in batteries if "efficiency" not in battery.model_fields_set), None)
    if default is not None:
        text = f"The battery gives back {percent(default.efficiency)} of what it takes, the default of power.battery.efficiency."
        yield Note.assumption("power.battery.efficiency", text)
    without_economics = [
        scenario.network.power,
        *(site.power for site in scenario.network.sites if site.economics is None),
    ]
    if any(power and power.demand_charge_per_kw and power.demand_charge_period is None for power in without_economics):
        text = "The demand charge is paid for each calendar month that the run touches, the default of power.demand_charge_period."
        yield Note.assumption("power.demand_charge_period", text)
