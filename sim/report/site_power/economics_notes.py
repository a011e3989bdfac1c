"""Notes on the assumptions behind a site's yearly figures: how the run is scaled, and the amounts missing from the
scenario.
"""

from collections.abc import Iterator

from sim.measure.billing import sales_of
from sim.measure.load_samples import arrivals_end_s
from sim.measure.site_power.year import WEEK_S, YEAR_DAYS, seasonal_inputs
from sim.report.model import Note
from sim.report.run_files import RunFiles
from sim.report.site_power.balance_notes import seasons_sentence, year_notes
from sim.report.wording import duration, listed
from sim.scenario.network import Network
from sim.scenario.site_power.economics import Economics
from sim.scenario.site_power.power import Power
from sim.scenario.site_power.sites import Site
from sim.util.wording import numeral, percent

_Text = tuple[str, str, bool]
"""A note's key within ``economics``, the text, and whether the note is a warning."""


def is_of_economics(note: Note) -> bool:
    """Whether a note is about economics."""
    return ".economics" in note.key


def economics_notes(files: RunFiles) -> Iterator[Note]:
    """Yield the notes about economics.

    The texts contain no figure that differs between the runs of a sweep, because a sweep shows each note once.
    """
    sites = [(at, site, site.economics) for at, site in enumerate(files.scenario.network.sites) if site.economics]
    if not sites or files.recording.begin.mode == "remote":
        return
    has_year = not any(year_notes(files))
    texts = [list(_of_site(files, site, economics, has_year=has_year)) for _, site, economics in sites]
    for (number, site, _), own in zip(sites, texts, strict=True):
        for key, text, is_warning in own:
            is_common = all((key, text, is_warning) in known for known in texts)
            if not is_common or own is texts[0]:
                where = "" if is_common else f"{site.name}: "
                yield Note(key=f"network.sites.{number}.economics.{key}", text=where + text, is_warning=is_warning)
    key = f"network.sites.{sites[0][0]}.economics"
    if _has_the_default_price(files.scenario.network):
        text = "The revenue rests on the default price of chargers. Give them a tariff, or price_per_kwh_minor."
        yield Note(key=f"{key}.price", text=text)
    if all(sale.net_minor == sale.gross_minor for sale in sales_of(files.databases)):
        text = "No tax was billed, so all that drivers paid counts as revenue. If the prices contain tax, give it in a tariff."
        yield Note.assumption(f"{key}.tax", text)
    text = "Every year is like this one: no growth, inflation or tax on profit."
    yield Note.assumption(key, text)


def _of_site(files: RunFiles, site: Site, economics: Economics, *, has_year: bool) -> Iterator[_Text]:
    power = site.power or Power()
    if has_year:
        yield from _scaling(files, site)
    yield from _of_energy(economics, power)
    installed_w = sum(kind.count * kind.max_power_w for kind in site.charger_kinds)
    if economics.investment.per_kw and 0 < installed_w < (power.limit_w or 0):
        text = "The investment pays for a larger connection than all chargers together can use. Lower power.limit_w."
        yield "investment.per_kw", text, False
    yield from _missing(economics, power)


def _has_the_default_price(network: Network) -> bool:
    """Whether a site with ``economics`` has chargers for which the scenario gives no price."""
    return any(
        "price_per_kwh_minor" not in kind.model_fields_set and network.tariff_at(path, kind) is None
        for path, kind in network.charger_kinds()
        if path[0] == "sites" and network.sites[int(path[1])].economics is not None
    )


def _scaling(files: RunFiles, site: Site) -> Iterator[_Text]:
    scenario = files.scenario
    until_s = arrivals_end_s(scenario, files.recording)
    start = scenario.time.start.astimezone(scenario.time.zone)
    run = f"The run, {duration(until_s)} from {start:%A %H:%M},"
    text = f"{run} stands for a year of {YEAR_DAYS} days: each hour for the same hour of the weekdays that are alike."
    is_short = until_s < WEEK_S
    advice = f" Other days may have other queues and peaks: set time.duration_s: {WEEK_S}."
    yield "year", text + advice * is_short, is_short
    if inputs := seasonal_inputs(scenario, site.power):
        yield "seasons", seasons_sentence(inputs, until_s), False
    text = "The chargers are empty at the start, and a charge counts whole, also beyond the end. Only a sweep's warm-up is left out."
    yield "warm_up", text, False


def _of_energy(economics: Economics, power: Power) -> Iterator[_Text]:
    if power.demand_charge_per_kw is not None:
        period = power.demand_charge_period or economics.demand_charge_period
        is_given = power.demand_charge_period or "demand_charge_period" in economics.model_fields_set
        text = (
            f"The demand charge is paid each {period}{'' if is_given else ' (the default of demand_charge_period)'}, on its "
            f"highest quarter of an hour. The peak of a shorter run stands for that, although a whole {period} likely has a higher one."
        )
        yield "demand_charge_period", text, False
    if economics.loss_share:
        text = f"{percent(economics.loss_share)} of the bought energy is lost. That raises its cost and the billed peak, up to the connection's limit; it slows no charge."
        yield "loss_share", text, False
    if economics.energy_price_per_kwh is not None and power.prices is not None:
        text = f"A kWh costs its price in power.prices plus {numeral(economics.energy_price_per_kwh)}."
        yield "energy_price_per_kwh", text, False
    if power.solar is not None or power.load is not None:
        text = "Energy and demand charge are what the chargers add to the building's bill. Solar power costs its feed-in price."
        yield "solar", text, False
    if economics.investment.per_kw is not None and not power.has_limit:
        yield (
            "investment.per_kw",
            "Without a limit of power, the connection is as large as all chargers together.",
            False,
        )


def _missing(economics: Economics, power: Power) -> Iterator[_Text]:
    if economics.energy_price_per_kwh is None and power.prices is None:
        text = "The margin is without the cost of energy. Set economics.energy_price_per_kwh or power.prices."
        yield "energy_price_per_kwh", text, True
    values = {
        **{f"investment.{key}": value for key, value in economics.investment},
        **{f"yearly_costs.{key}": value for key, value in economics.yearly_costs},
        "loss_share": economics.loss_share,
        "interest_rate": economics.interest_rate,
        "power.demand_charge_per_kw": power.demand_charge_per_kw,
    }
    if (battery := power.storage) is not None:
        values |= {"power.battery.price_per_kwh": battery.price_per_kwh, "power.battery.life_years": battery.life_years}
        if battery.price_per_kwh is None:
            yield "battery", "The battery counts as free. Set power.battery.price_per_kwh.", True
    if missing := listed(key for key, value in values.items() if value is None):
        yield "not_given", f"Not given, and so not counted: {missing}.", False
