"""Notes about revenue that is missing or in an assumed currency."""

from collections.abc import Iterator

from nodes.domain.tariff import NO_CURRENCY
from sim.report.model import Note
from sim.report.run_files import RunFiles
from sim.report.wording import count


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
    if has_prices and network.currency is None and "BRL" in currencies:
        yield Note(key="network.currency", text="Prices are in BRL, the default of network.currency.", is_warning=False)
