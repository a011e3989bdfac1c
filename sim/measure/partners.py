"""Charges and debts between the companies of a run, taken from the bills of the points' owners."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

from sim.records.databases import open_read_only
from sim.scenario.partners import Company

_BILLS = "SELECT driver_id, session_id IS NOT NULL, kind, energy_wh, currency, incl_minor FROM bill"


@dataclass(slots=True)
class CompanyCharges:
    """Totals that a company has billed for the drivers of a company, after credits."""

    home: str
    """The drivers' company."""
    owner: str
    """The company that owns the points, which may be the same as ``home``."""
    charges: int = 0
    """Number of billed sessions."""
    energy_wh: int = 0
    owed_minor: dict[str, int] = field(default_factory=dict)
    """Amounts that ``home`` owes ``owner`` by currency, with taxes and reservation fees.

    Empty if both are the same company.
    """


def company_charges(companies: Sequence[Company], folder: Path) -> list[CompanyCharges]:
    """Return the pairs of companies that have bills, in the scenario's order. ``folder`` has the nodes' databases."""
    names = {node_id: company.name for company in companies for node_id in company.nodes}
    pairs = {
        (home.name, owner.name): CompanyCharges(home.name, owner.name) for home in companies for owner in companies
    }
    for node_id, owner in names.items():
        with open_read_only(folder / f"{node_id}.db") as connection:
            for driver_id, has_session, kind, energy_wh, currency, minor in connection.execute(_BILLS):
                # A contract id ends with its home node. All other drivers are the owner's.
                pair = pairs[names.get(driver_id.partition("@")[2], owner), owner]
                pair.charges += has_session if kind == "bill" else -has_session
                pair.energy_wh += energy_wh
                if pair.home != owner:
                    pair.owed_minor[currency] = pair.owed_minor.get(currency, 0) + minor
    return [pair for pair in pairs.values() if pair.charges or pair.owed_minor]
