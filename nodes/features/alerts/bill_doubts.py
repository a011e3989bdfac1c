"""Opens the alert ``doubtful_bill`` for a bill that rests on something that the node hasn't seen."""

import logging
from functools import partial

from nodes.core.core import Core
from nodes.domain.alerts import AlertDetails, AlertKind
from nodes.domain.billing.bill import Bill
from nodes.domain.billing.step_doubts import doubts_of
from nodes.domain.billing.time_doubt import TimeDoubt, could_differ
from nodes.domain.billing.usage import billed_parking_ms
from nodes.domain.clock_steps import steps_between
from nodes.domain.session import Session
from nodes.domain.tariffs.pricing import Tariff
from nodes.features.alerts.monitor import UNMETERED, AlertMonitor
from nodes.features.billing.issuer import BillIssuer
from nodes.features.stations.registry import StationRegistry
from nodes.features.stations.warnings import MISDATED, STEPPED

_PARKING_MS_MAX = 12 * 3_600_000
"""A longer idle time after a stop is as likely to come from a station that is stuck in ``Finishing`` as from a car."""

_log = logging.getLogger(__name__)


class BillDoubts:
    """Checks each session as its bill is drafted: its times, its meter, and its idle fee after the stop."""

    def __init__(self, core: Core, monitor: AlertMonitor, registry: StationRegistry, issuer: BillIssuer) -> None:
        self._actors = core.actor.actors
        self._steps = core.clock.steps.latest
        self._parking_ms_max = min(_PARKING_MS_MAX, core.config.limits.bill_wait_s * 1000)
        self._supervisor = core.supervisor.child()
        self._monitor = monitor
        self._registry = registry
        self._issuer = issuer
        issuer.on_drafted.add(self._check_time)
        issuer.on_drafted.add(self._check_steps)
        issuer.on_issued.add(self._check_reserved_time)
        issuer.on_drafted.add(self._check_meter)
        issuer.on_drafted.add(self._check_parking)
        registry.on_late_time_doubt.add(self._check_again)

    def halt(self) -> None:
        """Stop checking bills that were issued before a doubt arose."""
        self._supervisor.halt()

    def _check_again(self, session_id: str) -> None:
        self._supervisor.restarting("bill_doubts", partial(self._issuer.review, session_id))

    def _check_time(self, session: Session, tariff: Tariff | None) -> None:
        """Name a bill whose amount depends on a doubt about the station's clock. A steady lag also survives a restart."""
        doubts = (self._registry.time_doubts.pop(session.id, TimeDoubt(0)), TimeDoubt(session.clock_error_ms))
        if (
            tariff
            and session.energy_wh
            and any(could_differ(session, tariff, doubt) for doubt in doubts if doubt.by_ms)
        ):
            self._doubt(session, MISDATED.format(session.id))

    def _check_steps(self, session: Session, tariff: Tariff | None) -> None:
        """Name a bill whose amount depends on a step of the node's clock during the charge."""
        doubts = list(doubts_of(self._steps, session))
        # An app's energy is limited by the time that the node has seen pass.
        lacks_energy = session.implausible_wh is not None and any(doubt.is_of_duration for doubt in doubts)
        may_differ = tariff and session.energy_wh and any(could_differ(session, tariff, doubt) for doubt in doubts)
        if lacks_energy or may_differ:
            self._doubt(session, STEPPED.format(f"session {session.id}"))

    def _check_reserved_time(self, bill: Bill) -> None:
        """Name a new bill that has a price for reserved minutes, if the node's clock has stepped in those minutes."""
        lines = (line for line in bill.lines if line.kind == "reservation" and line.unit and line.incl_minor)
        is_touched = any(steps_between(self._steps, 1000 * line.from_s, 1000 * line.until_s + 999) for line in lines)
        if is_touched and bill.replaces is None:
            fault = STEPPED.format(f"bill {bill.id}")
            details = AlertDetails(station_id=bill.place.station_id, point_name=bill.place.name, fault=fault)
            self._monitor.add_doubt(AlertKind.DOUBTFUL_BILL, bill.session_id or bill.id, details)

    def _check_meter(self, session: Session, tariff: Tariff | None) -> None:
        """Name a bill without any reading, unless energy is free, and a bill without a stop whose samples are implausible.

        At a station, no transaction means that no car came.
        """
        if session.station_id is not None and session.stop_reason in (None, "Other") and session.implausible_wh:
            text = f"session {session.id} is billed {session.energy_wh} Wh, but its last reading is implausible"
            self._doubt(session, text)
        has_station = session.station_id is not None or session.point_id in self._registry.connectors
        has_price = tariff is not None or session.price_per_kwh_minor > 0
        if session.metered_ms is None and has_price and not has_station:
            self._doubt(session, f"{UNMETERED} on session {session.id}, which is billed 0 Wh. Correct its energy")

    def _check_parking(self, session: Session, tariff: Tariff | None) -> None:
        """Name a bill with an idle fee after the stop, if the station may have missed the unplugging."""
        is_departure_unseen = session.id in self._registry.unseen_departures
        self._registry.unseen_departures.discard(session.id)
        parked_ms = 0 if tariff is None else billed_parking_ms(session, tariff)
        if parked_ms and (is_departure_unseen or parked_ms >= self._parking_ms_max):
            self._doubt(
                session,
                f"session {session.id} pays for {parked_ms // 60_000} min after its stop, but the station may have been "
                "stuck while the car had left. If so, refund the idle fee",
            )

    def _doubt(self, session: Session, fault: str) -> None:
        _log.warning("%s", fault)
        point_name = self._actors[session.point_id].point.spec.name
        details = AlertDetails(station_id=session.station_id, point_name=point_name, fault=fault)
        self._monitor.add_doubt(AlertKind.DOUBTFUL_BILL, session.id, details)
