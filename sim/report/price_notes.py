"""Notes about revenue that is missing or in an assumed currency, and about how drivers react to prices."""

from collections.abc import Callable, Iterator

from nodes.domain.amounts import NO_CURRENCY
from sim.report.model import Note
from sim.report.run_files import RunFiles
from sim.report.wording import count, listed
from sim.scenario.tariffs import has_tariffs
from sim.wording import numeral, percent


def price_notes(files: RunFiles) -> Iterator[Note]:
    """Yield a note if points have no price, and one if the scenario's prices have no currency."""
    network = files.scenario.network
    currencies = [point.currency for database in files.databases for point in database.points]
    if without := currencies.count(NO_CURRENCY):
        where = "in the points file" if network.points_files else "in network.kinds, and network.currency"
        text = (
            f"No revenue is reported for {count(without, 'charger')} without a price. Set price_per_kwh_minor {where}."
        )
        yield Note(key="price_per_kwh_minor", text=text, is_warning=False)
    has_prices = any("price_per_kwh_minor" in kind.model_fields_set for _, kind in network.charger_kinds())
    if (has_prices or has_tariffs(files.scenario)) and network.currency is None and "BRL" in currencies:
        yield Note(key="network.currency", text="Prices are in BRL, the default of network.currency.", is_warning=False)
    if files.scenario.fleet.replay is None:
        yield from _of_prices(files)
        yield from _of_idle_fees(files)


def _of_prices(files: RunFiles) -> Iterator[Note]:
    scenario, key = files.scenario, "fleet.classes[].accepted_price_per_kwh"
    limits = [
        f"{_span(each.accepted_price_per_kwh.parameter_range(), numeral)} ({each.name})"
        for each in scenario.fleet.classes
        if each.accepted_price_per_kwh is not None
    ]
    if limits:
        vehicles = files.recording.vehicle_outcomes.limited_by["accepted_price_per_kwh"].total()
        text = (
            f"{count(vehicles, 'vehicle')} stayed away for the price. That rests on the assumption that drivers accept "
            f"{listed(limits)} per kWh, fees and taxes included: accepted_price_per_kwh in fleet.classes."
        )
        yield Note(key=key, text=text, vehicles=vehicles, is_warning=False)
    elif has_tariffs(scenario):
        text = (
            "Drivers accept any price, so a higher one always earns more. Set accepted_price_per_kwh in fleet.classes."
        )
        yield Note(key=key, text=text, is_warning=False)


def _of_idle_fees(files: RunFiles) -> Iterator[Note]:
    scenario, key = files.scenario, "fleet.classes[].avoids_idle_fee_share"
    outcomes = files.recording.vehicle_outcomes
    shares = [
        f"{percent(each.avoids_idle_fee_share)} ({each.name}) unplug "
        + _span(each.idle_fee_delay_s.parameter_range(), lambda delay_s: numeral(delay_s / 60, 1))
        for each in scenario.fleet.classes
        if each.avoids_idle_fee_share
    ]
    if vehicles := outcomes.limited_by["avoids_idle_fee_share"].total():
        text = (
            f"{count(vehicles, 'vehicle')} left sooner because of an idle fee. That rests on the assumption that "
            f"{listed(shares)} minutes after it begins: avoids_idle_fee_share and idle_fee_delay_s in fleet.classes."
        )
        yield Note(key=key, text=text, vehicles=vehicles, is_warning=False)
    elif not shares and any("idle" in sale.kinds for database in files.databases for sale in database.bills):
        text = "Nobody leaves sooner because of an idle fee. Set avoids_idle_fee_share in fleet.classes."
        yield Note(key=key, text=text, is_warning=False)


def _span(ends: tuple[float, float], words: Callable[[float], str]) -> str:
    return " to ".join(dict.fromkeys(map(words, ends)))
