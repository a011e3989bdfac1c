"""Text and table rows about a site's balance at the meter, for the page and the terminal; and the audit of the
balance.
"""

from collections.abc import Iterator, Sequence
from dataclasses import asdict, replace

from sim.audit.site_power.balance import Terms, check_balance
from sim.measure.site_power.balance.battery import BatteryControl
from sim.measure.site_power.balance.figures import BatteryUse
from sim.measure.site_power.balance.meter import Bill
from sim.measure.site_power.power import SitePower
from sim.measure.site_power.site_log import SiteLog
from sim.measure.site_power.year import YEAR_S
from sim.records.history import Json
from sim.records.power_log import by_site
from sim.report.model import Report
from sim.report.site_power.economics import amount
from sim.report.wording import count, energy, listed, money, power, share, wait_words
from sim.scenario.schema import Scenario


def balance_problems(scenario: Scenario, records: Sequence[Json], sites: Sequence[SitePower]) -> list[str]:
    """Return the errors that the audit finds in the balances of sites with more than chargers behind the meter."""
    problems = []
    of_site = by_site(records)
    for site in sites:
        if not of_site[site.site][0].get("curves"):
            continue
        log = SiteLog(scenario, of_site[site.site][:1])
        terms = Terms(
            start=scenario.time.start.astimezone(scenario.time.zone),
            duration_s=scenario.time.duration_s,
            battery=None if log.power.storage is None else log.power.storage.model_dump(),
            surcharge_per_kwh=log.surcharge_per_kwh,
            feed_in_per_kwh=log.power.feed_in_per_kwh or 0.0,
            is_billed_monthly=log.demand_charge_period == "month",
        )
        found = check_balance(of_site[site.site], terms, asdict(replace(site, profile=None)))
        problems += [
            f"The balance of {site.site} doesn't add up: {text}. That is an error in Recarga." for text in found
        ]
    return problems


def is_shared(site: SitePower) -> bool:
    """Whether more than chargers are behind the site's meter."""
    return has_building(site) or (site.balance is not None and site.balance.battery is not None)


def has_building(site: SitePower) -> bool:
    """Whether the site would have a bill even without chargers: for a building, or from solar power."""
    return site.balance is not None and bool(site.balance.building_wh or site.balance.solar_wh)


def has_duties(report: Report) -> bool:
    """Whether the run is judged by duties, as every run with a timetable is."""
    return any(limit.limit.startswith("missed_duties") for limit in report.slo)


def failures(report: Report) -> Iterator[str]:
    """Yield sentences about missed duties and overloaded connections, which the report shows before all other
    figures.
    """
    for site in report.power:
        if (first := site.first_missed_duty) is not None:
            yield (
                f"{count(site.missed_duties or 0, 'duty', 'duties')} at {site.site} could not be driven, because vehicles had too "
                f"little energy. The first: {first.vehicle} lacked {energy(first.missing_wh)} on {report.run.clock(first.at_ms)}."
            )
        if site.overload_w and site.balance is not None and is_shared(site):
            yield (
                f"{site.site} overloaded its connection of {power(site.balance.connection_w)} by up to {power(site.overload_w)}. "
                f"The building alone takes up to {power(max(site.balance.building_bill.peaks_w.values()))} in a quarter of an hour."
            )


def sentences(site: SitePower) -> Iterator[str]:
    """Yield sentences on the drivers' delay caused by the limit, the saving from controlled charging, and caveats
    about the battery.
    """
    if site.delay_mean_s is not None and site.delay_mean_s >= 1:
        yield f"Sharing the power made a charge {wait_words(site.delay_mean_s)} longer on average, and {wait_words(site.delay_max_s)} at most."
    if (found := site.balance) is None:
        return
    if site.saving_per_year_minor is not None and found.uncontrolled_bill is not None:
        what = "Control and battery save" if found.battery else "Control saves"
        if site.saving_per_year_minor < 0:
            what = "Control and battery cost" if found.battery else "Control costs"
        yield (
            f"{what} {amount(abs(site.saving_per_year_minor), site.currency)} a year against uncontrolled charging of the same "
            f"energy, which would take up to {power(max(found.uncontrolled_bill.peaks_w.values()))} from the grid in a quarter of an hour."
        )
        if site.seasonal:
            yield f"That takes the run's {listed(site.seasonal)} for all seasons; --set time.duration_s={YEAR_S} simulates the year."
    if (use := found.battery) is None:
        return
    if use.control == BatteryControl.LIMIT:
        yield "The battery did only what the connection's limit needs, because using it further would have cost more."
    yield from _about_saving(use, found.bill, found.connection_w)
    if use.optimum_note:
        yield f"The battery's optimum was not computed: {use.optimum_note}."


def _about_saving(use: BatteryUse, bill: Bill, connection_w: int | None) -> Iterator[str]:
    """Yield a sentence if the battery raises the bill, or saves only against more power than the connection gives."""
    without = use.bill_without or bill
    saving_minor = use.saving_per_year_minor
    if saving_minor is None:  # the run stands for no year
        saving_minor = round(without.total_minor - bill.total_minor)
    if saving_minor < 0:
        yield "The battery raises the bill, because the building or the drivers need more than the connection gives."
    peak_w = max(without.peaks_w.values())
    if saving_minor > 0 and connection_w is not None and peak_w > connection_w:
        yield (
            f"The battery's saving is measured against the same charging, which would take {power(peak_w)} from a "
            f"connection of {power(connection_w)}. Run the scenario without the battery to see the bill and the "
            "charging that this connection allows."
        )


def figure_rows(site: SitePower) -> list[list[str]]:
    """Return a title and a value for each figure of the site's solar power and battery."""
    if (found := site.balance) is None:
        return []
    rows = []
    if found.solar_wh:
        used = share(site.solar_used_wh or 0, found.solar_wh)
        rows.append(["Solar energy", energy(found.solar_wh)])
        rows.append(["Solar energy used on site", f"{energy(site.solar_used_wh)} ({used})"])
    if site.curtailed_wh:
        rows.append([f"Solar energy curtailed above {power(found.connection_w)}", energy(site.curtailed_wh)])
    if found.battery is not None:
        rows += _battery_rows(site, found.battery, found.bill)
    return rows


def _battery_rows(site: SitePower, use: BatteryUse, bill: Bill) -> Iterator[list[str]]:
    if use.saving_per_year_minor is not None:
        yield ["Battery's saving per year", amount(use.saving_per_year_minor, site.currency)]
    if use.payback_years is not None:
        yield ["Battery's payback, without interest", f"{use.payback_years:,.1f} years"]
    yield ["Energy that the battery gave", energy(use.given_wh)]
    yield ["Energy that the battery lost", energy(site.battery_losses_wh)]
    if use.optimum_minor is not None:
        missed_minor = max(0.0, bill.total_minor - use.optimum_minor)
        yield ["Further saving in this run, if the battery knew the future", _cost(site, missed_minor)]


def _cost(site: SitePower, minor: float) -> str:
    return money({site.currency: round(minor)})


def table(site: SitePower) -> tuple[list[str], list[list[str]]] | None:
    """Return titles and rows of the run's bills side by side; None if there is only a single bill."""
    if (found := site.balance) is None:
        return None
    named = {
        "Building alone": found.building_bill if has_building(site) else None,
        "As simulated": found.bill,
        "Uncontrolled": found.uncontrolled_bill,
        "Without battery": None if found.battery is None else found.battery.bill_without,
    }
    columns: dict[str, Bill] = {title: bill for title, bill in named.items() if bill is not None}
    bills = columns.values()

    # A row in which all bills have 0 is left out.
    rows = []
    for title, energies_wh in (
        ("Bought", [bill.bought_wh for bill in bills]),
        ("Fed in", [bill.fed_in_wh for bill in bills]),
        ("Of that, above the connection", [bill.curtailed_wh for bill in bills]),
    ):
        if any(energies_wh):
            rows.append([title, *(energy(wh) for wh in energies_wh)])
    rows.append(["Peak of 15 minutes", *(power(max(bill.peaks_w.values())) for bill in bills)])
    months = len(found.bill.peaks_w)
    demand_title = f"Demand charge, {months} months" if months > 1 else "Demand charge"
    for title, amounts in (
        ("Cost of energy", [bill.energy_cost_minor + bill.surcharge_minor for bill in bills]),
        ("Paid for feed-in", [-bill.feed_in_minor for bill in bills]),
        (demand_title, [bill.demand_charge_minor for bill in bills]),
        ("Bill", [bill.total_minor for bill in bills]),
        ("Of that, the building after the run's end", [found.building_overrun_minor for _ in bills]),
    ):
        if any(amounts):
            rows.append([title, *(_cost(site, minor) for minor in amounts)])
    return (["At the meter", *columns], rows) if len(columns) > 1 else None
