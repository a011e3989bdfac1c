"""The tables about companies, for the page and the terminal."""

from sim.report.model import Report
from sim.report.wording import energy, money, whole

Table = tuple[str, list[str], list[list[str]]]
"""A table as title, column names and rows. The first two columns are companies."""


def tables(report: Report) -> list[Table]:
    """Return the tables of charges and of debts between companies. A table without rows is left out."""
    charged = [
        [company.home, company.owner, whole(company.charges), energy(company.energy_wh)] for company in report.companies
    ]
    owed = [
        [company.home, company.owner, money(company.owed_minor)] for company in report.companies if company.owed_minor
    ]
    found = [
        ("Who charged where", ["Drivers of", "At", "Charges", "Energy"], charged),
        ("Who owes whom", ["Debtor", "Creditor", "Amount"], owed),
    ]
    return [table for table in found if table[2]]


def key_figure(report: Report) -> str:
    """Return how many charges were at partners."""
    at_partners = sum(company.charges for company in report.companies if company.home != company.owner)
    return f"{at_partners:,} of {sum(company.charges for company in report.companies):,} charges at partners"


def lies(report: Report) -> str | None:
    """Return sentences on the lies that companies told, or None if no company lied."""
    untrue_bills = report.run.figures.get("untrue_bill", 0)
    false_replies = report.run.figures.get("false_reply", 0)
    if not (untrue_bills or false_replies):
        return None
    return (
        f"Lies that partners were told: untrue bills {untrue_bills:,}, false replies {false_replies:,}. The tables show the true "
        "bills. P14 checks that each untrue one is refused or disputed, unless the partner's own records allow it."
    )
