"""Rules for bills: what is billed, and drafts of bills and credits (docs/guides/manage_bills.md)."""

from dataclasses import replace
from fractions import Fraction

from nodes.domain.amounts import cost_minor
from nodes.domain.billing.bill import Bill, BillCause, BillKind, BillPeriod, Corrections, Place
from nodes.domain.billing.usage import priced_without_energy, thinly_confirmed_ms, usage_for
from nodes.domain.point import Point
from nodes.domain.reservation import Reservation, ReservationStatus
from nodes.domain.session import OF_CLOCK, ChargeState, Session
from nodes.domain.stations.station import UnassignedReport
from nodes.domain.tariffs.pricing import (
    Line,
    Period,
    Priced,
    Tariff,
    money_text,
    price_usage,
    reservation_usage,
    simple_tariff,
    simple_usage,
)
from nodes.domain.tariffs.pricing.numbers import apportioned, rounded
from nodes.domain.tariffs.rules import Offer
from nodes.domain.timekeeping import LONGEST_TIME_OFF_MS

REFUND = "refund"
"""The kind of a refund's line."""
NONE = Corrections()


def is_closed(session: Session) -> bool:
    """Whether the meter has reported the end of a session that is over."""
    return session.has_closing_reading if session.station_id is None else not session.is_open


def cause_of_unused(reservation: Reservation) -> BillCause | None:
    """Return why a reservation that has ended without a session is priced; None: it is free."""
    if reservation.status is ReservationStatus.NO_SHOW:
        return BillCause.NO_SHOW
    is_by_driver = reservation.status is ReservationStatus.CANCELED and reservation.reason == "driver"
    return BillCause.CANCELLATION if is_by_driver and (reservation.released_ms or 0) > reservation.start_ms else None


def session_bill(
    session: Session, point: Point, site_id: str | None, tariff: Tariff | None, corrections: Corrections = NONE
) -> Bill:
    """Return the draft of a session's bill. A session without energy costs at most its reservation's price."""
    assert session.ended_ms is not None
    energy_wh = corrections.billed_wh(session.energy_wh)
    if tariff is None:
        end_ms = session.ended_ms if session.station_id is None else max(session.ended_ms, session.metered_ms or 0)
        end_ms = max(session.started_ms, end_ms)
        priced = _by_kwh(session.started_ms, end_ms, energy_wh, session.price_per_kwh_minor, session.currency)
    else:
        usage = usage_for(tariff, session, None)
        end_ms = usage.end_ms
        if not session.energy_wh:
            usage = usage._replace(curve=((end_ms, energy_wh),))
        elif energy_wh != session.energy_wh:
            usage = usage._replace(curve=[(at_ms, wh * energy_wh // session.energy_wh) for at_ms, wh in usage.curve])
        priced = price_usage(tariff if energy_wh else simple_tariff(0, session.currency), usage, _zone(session))
        if not energy_wh:
            priced = priced_without_energy(session, tariff) or replace(priced, lines=())
    draft = _draft(session, point, site_id, session.started_ms, end_ms, session.station_id)
    draft.session_id = session.id
    draft.reservation_id = session.reservation_id
    draft.id_tag = session.id_tag
    draft.session_seq = session.seq
    return _completed(draft, tariff, priced, energy_wh, corrections)


def doubtful_minutes(bill: Bill, session: Session, tariff: Tariff) -> int:
    """Return the skipped or thinly confirmed minutes of a session's bill, or 0 if the amount doesn't depend on them."""
    if minutes := sum(period.duration_s for period in bill.periods if period.is_skipped) // 60:
        if minutes * 60_000 > LONGEST_TIME_OFF_MS:  # pricing years would block the node
            return minutes
        states = tuple(entry for entry in session.states if entry[1] not in OF_CLOCK)
    elif minutes := thinly_confirmed_ms(session) // 60_000:
        states = tuple(
            (at_ms, ChargeState.SKIPPED if state == ChargeState.CONFIRMED else state) for at_ms, state in session.states
        )
    else:
        return 0
    otherwise = price_usage(tariff, usage_for(tariff, replace(session, states=states), None), _zone(session))
    return 0 if otherwise.incl_minor == bill.incl_minor else minutes


def reservation_bill(
    reservation: Reservation,
    point: Point,
    site_id: str | None,
    tariff: Tariff,
    corrections: Corrections = NONE,
    *,
    could_be_used: bool = False,
) -> Bill:
    """Return the draft of an unused reservation's bill. With ``could_be_used``, cancelling costs at least a no-show."""
    until_ms = max(reservation.start_ms, reservation.released_ms or 0)
    cancelled, expired = (
        price_usage(tariff, reservation_usage(reservation.start_ms, until_ms, is_expired), _zone(reservation))
        for is_expired in (False, True)
    )
    is_dearer = could_be_used and expired.incl_minor > cancelled.incl_minor
    priced = expired if is_dearer or reservation.status is ReservationStatus.NO_SHOW else cancelled
    draft = _draft(reservation, point, site_id, reservation.start_ms, until_ms, None)
    draft.reservation_id = reservation.id
    return _completed(draft, tariff, priced, 0, corrections)


def assigned_bill(
    report: UnassignedReport, station_id: str, driver_id: str, point: Point, site_id: str | None, offer: Offer
) -> Bill:
    """Return a draft for a report that fitted no charge, which ``energy_bill`` completes."""
    return Bill(
        point_id=point.id,
        site_id=site_id,
        driver_id=driver_id,
        id_tag=report.id_tag,
        tariff_id=offer.tariff_id,
        price_per_kwh_minor=offer.price_per_kwh_minor,
        time_zone=offer.time_zone or point.spec.time_zone,
        currency=offer.currency,
        started_ms=report.first_ms,
        ended_ms=max(report.first_ms, report.last_ms),
        place=_place(point, station_id),
        company_address=point.context.tariffs.company_address,
        tax_number=point.context.tariffs.tax_number,
    )


def energy_bill(bill: Bill, tariff: Tariff | None, corrections: Corrections) -> Bill:
    """Return the draft of a bill for assigned energy alone, priced as a charge at constant power."""
    energy_wh = corrections.billed_wh(0)
    duration_ms = bill.ended_ms - bill.started_ms
    if tariff is None or not energy_wh:
        priced = _by_kwh(bill.started_ms, bill.ended_ms, energy_wh, bill.price_per_kwh_minor, bill.currency)
    else:
        priced = price_usage(tariff, simple_usage(bill.started_ms, duration_ms, 0, energy_wh), _zone(bill))
    return _completed(replace(bill), tariff, priced, energy_wh, corrections)


def credit_of(bill: Bill) -> Bill:
    """Return the draft of the credit that cancels a bill."""
    negated = Priced(bill.currency, bill.excl_minor, bill.incl_minor, bill.lines, bill.taxes, ()).negated()
    return replace(
        bill,
        kind=BillKind.CREDIT,
        credits=bill.id,
        replaces=None,
        energy_wh=-bill.energy_wh,
        excl_minor=negated.excl_minor,
        incl_minor=negated.incl_minor,
        lines=negated.lines,
        taxes=negated.taxes,
    )


def differs(draft: Bill, bill: Bill) -> bool:
    """Whether a draft differs from a bill in driver, card, energy or amounts."""
    names = ("driver_id", "id_tag", "energy_wh", "excl_minor", "incl_minor")
    return any(getattr(draft, name) != getattr(bill, name) for name in names)


def unpriced_wh(bill: Bill, tariff: Tariff) -> int:
    """Return the energy of a bill that no element has priced, if its tariff has prices for energy at all."""
    priced_wh = sum(line.volume - Fraction(line.step_surplus) * 1000 for line in bill.lines if line.kind == "energy")
    return (
        int(bill.energy_wh - priced_wh)
        if any(component.dimension == "ENERGY" for component in tariff.components)
        else 0
    )


def _zone(priced: Session | Reservation | Bill) -> str:
    return priced.time_zone or "UTC"


def _place(point: Point, station_id: str | None) -> Place:
    spec = point.spec
    at = point.spec.location
    return Place(spec.name, at.address, at.lat, at.lon, spec.connector, spec.max_power_w, station_id, spec.company)


def _draft(
    booking: Session | Reservation, point: Point, site_id: str | None, from_ms: int, to_ms: int, station_id: str | None
) -> Bill:
    return Bill(
        point_id=point.id,
        site_id=site_id,
        driver_id=booking.driver_id,
        tariff_id=booking.tariff_id,
        price_per_kwh_minor=booking.price_per_kwh_minor,
        time_zone=booking.time_zone or point.spec.time_zone,
        currency=booking.currency,
        started_ms=from_ms,
        ended_ms=to_ms,
        place=_place(point, station_id),
        company_address=point.context.tariffs.company_address,
        tax_number=point.context.tariffs.tax_number,
    )


def _by_kwh(start_ms: int, end_ms: int, energy_wh: int, price_minor: int, currency: str) -> Priced:
    """Price energy per kWh. Gives the calculator's result for ``simple_tariff``, in a fraction of the time."""
    start_s = start_ms // 1000
    end_s = end_ms // 1000
    cost = cost_minor(energy_wh, price_minor)
    kwh = f"{energy_wh // 1000}.{energy_wh % 1000:03}".rstrip("0").rstrip(".")
    line = Line("energy", energy_wh, kwh, "kWh", money_text(price_minor, currency), None, cost, cost, start_s, end_s)
    period = Period(start_s, end_s - start_s, "charging", energy_wh)
    return Priced(currency, cost, cost, (line,) if energy_wh else (), (), (period,))


def _completed(draft: Bill, tariff: Tariff | None, priced: Priced, energy_wh: int, corrections: Corrections) -> Bill:
    """Give a draft its amounts, after the operators' corrections."""
    if corrections != NONE:
        draft.corrections = corrections
        priced = _refunded(priced, priced.incl_minor if corrections.is_free else corrections.refund_minor)
        if corrections.driver_id not in (None, draft.driver_id):
            # The card is another driver's.
            draft.driver_id = corrections.driver_id or ""
            draft.id_tag = None
    draft.energy_wh = energy_wh
    draft.excl_minor = priced.excl_minor
    draft.incl_minor = priced.incl_minor
    draft.lines = priced.lines
    draft.taxes = priced.taxes
    draft.has_net_prices = tariff is not None and tariff.tax_included == "NO"
    draft.periods = tuple(
        BillPeriod(
            period.start_s,
            period.duration_s,
            "paused" if period.state == "skipped" else period.state,
            int(period.energy_wh),
            period.power_w and tuple(map(str, period.power_w)),
            period.current_a and tuple(map(str, period.current_a)),
            is_skipped=period.state == "skipped" or None,
        )
        for period in priced.periods
    )
    return draft


def _refunded(priced: Priced, wanted_minor: int) -> Priced:
    """Add the line of a refund, which is at most the total. The net amount and each tax fall in proportion."""
    refund_minor = min(wanted_minor, priced.incl_minor)
    if refund_minor <= 0:
        return priced
    incl_minor = priced.incl_minor - refund_minor
    left = Fraction(incl_minor, priced.incl_minor)
    excl_minor = rounded(priced.excl_minor * left)
    amounts = apportioned(incl_minor - excl_minor, [tax.amount_minor * left for tax in priced.taxes])
    taxes = tuple(
        replace(tax, base_minor=rounded(tax.base_minor * left), amount_minor=amount_minor)
        for tax, amount_minor in zip(priced.taxes, amounts, strict=True)
    )
    from_s = priced.periods[0].start_s
    stated = money_text(-refund_minor, priced.currency)
    line = Line(REFUND, 1, "1", "", stated, None, excl_minor - priced.excl_minor, -refund_minor, from_s, from_s)
    return Priced(priced.currency, excl_minor, incl_minor, (*priced.lines, line), taxes, priced.periods)
