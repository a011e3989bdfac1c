"""Answers which setting of a site's power gives the lowest bill."""

import re
from collections.abc import Sequence

from sim.report.site_power.economics import amount
from sim.report.wording import share
from sim.studies.experiments.answers.limits import hold_all, titled
from sim.studies.experiments.measures import MARGIN
from sim.studies.experiments.model import AxisRow, CellRow

_BILL = "bill_per_year_minor"
"""The measure by which bills are compared.

A run's own bill would weigh a whole month's demand charge against the energy of fewer days.
"""
_SAVING = "saving_per_year_minor"
_DELIVERED = "energy_share"
_OWNERS_CHOICE = re.compile(r"\.power\.(limit_[wa]|scheduler|knows_departures|battery|solar|schedule|min_power_w)\b")
"""Pattern of the settings that change neither demand nor prices, so that bills can be compared."""
_SAME_ENERGY_SHARE = 0.005


def saving_answer(axes: Sequence[AxisRow], cells: Sequence[CellRow]) -> str:
    """Return sentences on the cheapest setting that keeps the limits.

    The result is empty if bills can't be compared, or if the sweep compares margins instead.
    """
    allowed = [cell for cell in cells if hold_all(cell, list(cell.margins))]
    is_comparable = all(_BILL in cell.estimates and MARGIN not in cell.estimates for cell in allowed)
    if not axes or not is_comparable or not all(_OWNERS_CHOICE.search(axis.path) for axis in axes):
        return ""
    allowed.sort(key=_bill_minor)
    if len(allowed) < 2 or _bill_minor(allowed[0]) == _bill_minor(allowed[-1]):
        return ""
    best = allowed[0]
    dearest = allowed[-1]
    currency = allowed[0].currency or ""
    among = "Of the settings that keep the limits, the site" if len(allowed) < len(cells) else "The site"
    difference = amount(_bill_minor(dearest) - _bill_minor(best), currency)
    lead = f"{among} saves most with"
    if len(best.runs) == 1:
        lead = f"One replication can't rule out chance. {lead}"
    elif not allowed[1].exceeds(best, _BILL):
        lead = f"The bill with {titled(axes, allowed[1].settings)} can't be told apart from the bill with"
    found = [
        f"{lead} {titled(axes, best.settings)}:",
        f"the bill of a year is {amount(_bill_minor(best), currency)}, {difference} less than with {titled(axes, dearest.settings)}.",
        "No investment is counted.",
    ]
    if _delivered(best) < _delivered(dearest) - _SAME_ENERGY_SHARE:
        shares = f"{share(_delivered(best), 1)} of the wanted energy, against {share(_delivered(dearest), 1)}"
        found.append(f"But it delivers only {shares}.")
    elif _SAVING in best.estimates and (saving_minor := best.estimates[_SAVING].value) > 0:
        found.append(f"Against uncontrolled charging, that is {amount(saving_minor, currency)} in a year like the run.")
    return " ".join(found)


def _bill_minor(cell: CellRow) -> int:
    return round(cell.estimates[_BILL].value)


def _delivered(cell: CellRow) -> float:
    return cell.estimates[_DELIVERED].value if _DELIVERED in cell.estimates else 1.0
