"""Opens and closes a node's alerts, and queues the webhook messages."""

import logging
from collections.abc import Awaitable, Callable, Iterable, Sequence
from dataclasses import replace
from functools import partial
from itertools import batched, count

from nodes.actors.node_actor import NodeActor
from nodes.domain.alerts import DOUBTS, Alert, AlertDetails, AlertKind, Condition
from nodes.domain.billing.bill import Bill, BillCause, BillKind
from nodes.domain.history.erasure import UNKNOWN_DRIVER
from nodes.domain.json_object import Json
from nodes.features.alerts import queries
from nodes.features.alerts.conditions import Conditions, Key, described
from nodes.features.alerts.webhooks import Webhooks
from nodes.features.stations.transactions.pending import STANDBY_WH
from nodes.ports import Receiver
from nodes.responses.record_json import record_json
from nodes.util.long_work import paced
from nodes.util.trusted_clock import TrustedClock

_log = logging.getLogger(__name__)

_NO_PAYER = "no driver pays"
UNMETERED = "no meter has reported"
_DOUBTS_OF_STATION_MAX = 20
_ALERTS_MAX = 2_000
"""Bound on all alerts. Beyond this bound or the bound per station, a station's further doubts share an alert."""
_NAMED_BILLS_MAX = 5
_FAULT_CHARS = 1_000
_ALERTS_AT_ONCE = 200
"""How many alerts are opened, closed or listed before other tasks get a turn."""


class AlertMonitor:
    """Keeps the alerts in line with the present problems: at intervals once started, and whenever alerts are read.

    Only a live process starts the monitor, so a node in virtual time has no timer for alerts. An alert and the alert's
    messages are written in the same transaction, so a restart neither loses nor repeats messages.
    """

    def __init__(self, node_actor: NodeActor, conditions: Conditions, clock: TrustedClock) -> None:
        self.webhooks = Webhooks(node_actor, clock)
        self.space = conditions.space
        self._node_id = node_actor.config.node_id
        self._limits = node_actor.config.limits
        self._journal = node_actor.journal
        self.conditions = conditions
        self._clock = clock
        self._alerts: dict[Key, Alert] = {
            (alert.kind, alert.subject): alert for alert in node_actor.recovered(queries.load).alerts
        }
        self._numbers = count(1)
        self._quiet_until_s = clock.monotonic_s()
        self._supervisor = node_actor.supervisor.child()
        self._is_stopped = False
        conditions.issuer.on_issued.add(self._on_bill)
        conditions.issuer.on_skipped.add(self._on_skipped)

    def start(self, receivers: Sequence[Receiver] = (), measure: Callable[[], Awaitable[None]] | None = None) -> None:
        """Begin to check and to send. ``measure`` updates ``space``."""
        if not self._is_stopped:
            self.webhooks.start(receivers)
            self._supervisor.restarting("alerts", partial(self._watch, measure))

    def stop(self) -> None:
        """Stop changing alerts and sending webhooks."""
        self._is_stopped = True
        self.webhooks.stop()
        self._supervisor.halt()

    def open_alerts(self) -> list[Alert]:
        """Return the open alerts as of the last check."""
        return [alert for alert in self._alerts.values() if alert.closed_ms is None]

    def _on_bill(self, bill: Bill) -> None:
        """Open alerts about a gap in a new bill's tariff or a missing payer, and close alerts resolved by a correction.

        Nothing else records these problems, so the alerts are written at once.
        """
        if (found := self.conditions.of_bill(bill)) is not None:
            self._open(*found)
        if _has_no_payer(bill):
            fault = (
                f"{_NO_PAYER} for the {bill.energy_wh} Wh of session {bill.session_id}: its card was unknown or refused"
            )
            details = AlertDetails(station_id=bill.place.station_id, fault=fault)
            self.add_doubt(AlertKind.DOUBTFUL_BILL, bill.session_id or bill.id, details)
        if bill.cause in (BillCause.REFUND, BillCause.CORRECTION, BillCause.LATE_REPORT):
            for alert in self._doubts():
                if alert.subject in (bill.session_id, bill.replaces) and _deals_with(bill, alert):
                    self._save(replace(alert, closed_ms=bill.issued_ms))

    def _on_skipped(self, bill: Bill, minutes: int) -> None:
        fault = (
            f"the bill of session {bill.session_id} depends on {minutes} min that the meter doesn't prove, "
            "during an outage or a step of the clock"
        )
        _log.warning("%s", fault)
        details = AlertDetails(station_id=bill.place.station_id, point_name=bill.place.name, fault=fault)
        self.add_doubt(AlertKind.DOUBTFUL_BILL, bill.session_id or bill.id, details)

    def name_misdated(self, bill_ids: Sequence[str]) -> None:
        """Open an alert about bills that a wrong clock has dated, if there are any."""
        if not bill_ids or self._is_stopped:
            return
        named = ", ".join(bill_ids[:_NAMED_BILLS_MAX])
        fault = f"the bill {named}" if len(bill_ids) == 1 else f"{len(bill_ids)} bills, beginning with {named}"
        details = AlertDetails(fault=fault, bill_id=bill_ids[0])
        self._open(AlertKind.BILLS_MISDATED, bill_ids[0], self._clock.now_ms(), details)

    def add_doubt(self, kind: AlertKind, subject: str, details: AlertDetails) -> None:
        """Open an alert of a kind in ``DOUBTS``. If the subject has such an alert, the new reason is appended."""
        station_id = details.station_id
        reason = details.fault
        assert reason is not None
        if self._is_stopped:
            return
        if (kind, subject) not in self._alerts and not self._has_room(station_id):
            subject = station_id or self._node_id
            reason = "further bills are doubtful. The node's log names them"
        known = self._alerts.get((kind, subject))
        if known is None or known.closed_ms is not None:
            self._open(kind, subject, self._clock.now_ms(), replace(details, fault=reason))
            return
        reasons = known.details.fault or ""
        if reason not in reasons and len(reasons) < _FAULT_CHARS:
            self._save(replace(known, details=replace(details, fault=f"{reasons}; {reason}")))

    def _has_room(self, station_id: str | None) -> bool:
        if len(self._alerts) >= _ALERTS_MAX:
            return False
        return sum(alert.details.station_id == station_id for alert in self._doubts()) < _DOUBTS_OF_STATION_MAX

    def _doubts(self) -> list[Alert]:
        return [alert for alert in self.open_alerts() if alert.kind in DOUBTS]

    def dismiss(self, alert_id: str) -> None:
        """Close an open alert of a kind in ``DOUBTS``. Alerts of other kinds close only when the problem is over."""
        for alert in self._doubts():
            if alert.id == alert_id:
                self._save(replace(alert, closed_ms=self._clock.now_ms()))

    def rewrite_faults(self, change: Callable[[str], str]) -> None:
        """Apply ``change`` to the descriptions of faults in the alerts and in the waiting messages."""
        for alert in list(self._alerts.values()):
            if alert.details.fault is not None:  # also if it stays: the stored one may be older
                self._save(replace(alert, details=replace(alert.details, fault=change(alert.details.fault))))
        self.webhooks.rewrite_faults(change)

    async def read(self) -> list[Json]:
        """Check now, and return the open alerts once durable, unless the database is locked. Raises ``StoreError``."""
        await self._check()
        items = [self._json(alert) async for alert in paced(self.open_alerts(), _ALERTS_AT_ONCE)]
        await self._journal.flushed_or_locked()
        return items

    async def _watch(self, measure: Callable[[], Awaitable[None]] | None) -> None:
        while True:
            if measure is not None:
                await self._supervisor.once("disk_space", measure)  # a failure must not keep alerts from being sent
            await self._check()
            await self._announce()
            await self._clock.sleep_s(self._limits.alert_check_s)

    async def _check(self) -> None:
        """Update the alerts. If that fails, the alerts about failing tasks still open, including one about this check."""
        try:
            await self._open_and_close()
        except Exception as error:  # noqa: BLE001 - the known alerts must stay readable
            self._supervisor.report("alerts", error)
            if not self._is_stopped:
                for condition in self.conditions.of_tasks(self._clock.now_ms()):
                    self._open(*condition)

    async def _open_and_close(self) -> None:
        """Open and close alerts, in steps. A suspect is examined again in the step that opens its alerts."""
        suspects = await self.conditions.suspects(self._alerts, self._clock.now_ms())
        gone = dict(self._alerts)

        def keep_open(conditions: Iterable[Condition]) -> None:
            if self._is_stopped:
                return
            for kind, subject, since_ms, details in conditions:
                gone.pop((kind, subject), None)
                self._open(kind, subject, since_ms, details)

        async for suspect in paced(suspects, _ALERTS_AT_ONCE):
            keep_open(self.conditions.of_suspect(suspect, self._alerts, self._clock.now_ms()))
        keep_open(self.conditions.of_node(self._alerts, self._clock.now_ms()))
        async for key, alert in paced(gone.items(), _ALERTS_AT_ONCE):
            is_unchanged = self._alerts.get(key) is alert
            if is_unchanged and alert.closed_ms is None and not self._is_stopped:
                self._save(replace(alert, closed_ms=self._clock.now_ms()))

    def _open(self, kind: AlertKind, subject: str, since_ms: int, details: AlertDetails) -> None:
        alert = self._alerts.get((kind, subject))
        if alert is None:
            alert_id = (
                f"{self._node_id}.a{self._clock.now_ms()}-{next(self._numbers)}"  # new also after a restored backup
            )
            self._save(Alert(id=alert_id, kind=kind, subject=subject, since_ms=since_ms, details=details))
        elif alert.closed_ms is not None:
            self._save(replace(alert, details=details, closed_ms=None))
        elif alert.details != details:  # not worth a write: the next process reads them anew
            self._alerts[kind, subject] = replace(alert, details=details)

    async def _announce(self) -> None:
        """Queue messages about new alerts, and about alerts that have stayed closed.

        A pause follows, so that several changes share a message.
        """
        if self._clock.monotonic_s() < self._quiet_until_s:
            return
        due = [key for key, alert in self._alerts.items() if self._is_new(alert) or self._is_over(alert)]
        async for keys in paced(batched(due, self._limits.webhook_alerts_max), at_once=1):
            self._queue_messages([self._alerts[key] for key in keys])
        if due:
            self._quiet_until_s = self._clock.monotonic_s() + self._limits.alert_pause_s

    def _is_new(self, alert: Alert) -> bool:
        """Whether a receiver has not been told of the alert."""
        return not self.webhooks.receivers.keys() <= set(alert.told)

    def _is_over(self, alert: Alert) -> bool:
        """Whether the alert has stayed closed for a whole pause."""
        pause_ms = self._limits.alert_pause_s * 1000
        return alert.closed_ms is not None and abs(self._clock.now_ms() - alert.closed_ms) >= pause_ms

    def _queue_messages(self, alerts: Sequence[Alert]) -> None:
        """Queue the messages about some alerts, and store in the same transaction that the alerts are announced."""
        receivers = self.webhooks.receivers
        new = list(filter(self._is_new, alerts))
        over = list(filter(self._is_over, alerts))
        for key in receivers:
            self.webhooks.queue(key, "alert.opened", [self._json(alert) for alert in new if key not in alert.told])
            self.webhooks.queue(key, "alert.closed", [self._json(alert) for alert in over])
        for alert in new:
            self._save(replace(alert, told=tuple(receivers)))
        for alert in over:
            del self._alerts[alert.kind, alert.subject]
            self._journal.register(replace(alert, is_deleted=True))

    def _save(self, alert: Alert) -> None:
        self._alerts[alert.kind, alert.subject] = alert
        self._journal.register(alert)

    def _json(self, alert: Alert) -> Json:
        return {
            "id": alert.id,
            "node": self._node_id,
            "kind": alert.kind,
            "subject": alert.subject,
            "since_ms": alert.since_ms,
            "closed_ms": alert.closed_ms,
            "details": record_json(alert.details),
            "text": described(alert),
        }


def _has_no_payer(bill: Bill) -> bool:
    """Whether a station's charge is billed to a card without a driver. An operator's own decision doesn't count."""
    is_of_card = bill.place.station_id is not None and bill.driver_id == f"{UNKNOWN_DRIVER}{bill.id_tag}"
    is_by_node = bill.cause in (BillCause.SESSION, BillCause.WAIT, BillCause.LATE_REPORT)
    return is_of_card and is_by_node and bill.kind is BillKind.BILL and bill.energy_wh > STANDBY_WH


def _deals_with(bill: Bill, alert: Alert) -> bool:
    """Whether a bill that replaces another resolves the doubt in an alert.

    A refund resolves any doubt. A correction resolves a doubt about the payer by naming a driver, and any other doubt
    by stating the energy. A late report resolves only the lack of any reading.
    """
    if bill.cause is BillCause.LATE_REPORT:
        return (alert.details.fault or "").startswith(UNMETERED)
    if bill.cause is BillCause.REFUND or bill.corrections is None:
        return bill.cause is BillCause.REFUND
    is_about_payer = (alert.details.fault or "").startswith(_NO_PAYER)
    return (bill.corrections.driver_id if is_about_payer else bill.corrections.energy_wh) is not None
