"""Keeps the reports that fit no charge, for the operator. They are stored with the station, and not billed."""

import logging
from dataclasses import replace

from nodes.domain.session import Session
from nodes.domain.stations.meter import continues
from nodes.domain.stations.station import UnassignedCause, UnassignedReport, canonical_tag
from nodes.features.stations.connectors import Connectors
from nodes.features.stations.ocpp.messages import Phase, TransactionReport
from nodes.features.stations.registry import StationRegistry
from nodes.features.stations.transactions.pending import STANDBY_WH
from nodes.features.stations.warnings import StationWarnings

_ENTRIES_MAX = 200
"""Maximum number of entries per station. Beyond that, the entry with the least energy is only logged."""
_IDLE_WH = 100
"""Energy that a meter may count between two charges. Some meters include the station's own consumption."""
_WHY = {
    UnassignedCause.NO_CHARGE: "it fits no charge",
    UnassignedCause.AFTER_END: "the charge that it names was over",
    UnassignedCause.NO_POINT: "no charging point is known for it",
    UnassignedCause.NO_STOP: "its stop never came, and the next start shows that much more",
    UnassignedCause.NOT_ACCEPTED: "the station is not accepted",
}

_log = logging.getLogger(__name__)


class Unassigned:
    """The unassigned reports of one station. A connector's readings form one entry, until a stop or a bill follows."""

    def __init__(self, connectors: Connectors, registry: StationRegistry, warnings: StationWarnings) -> None:
        self._connectors = connectors
        self._registry = registry
        self._warnings = warnings
        self._drafts: dict[int | None, UnassignedReport] = {}
        """Draft reports whose register hasn't moved yet, by connector. Drafts aren't stored."""
        self._last_number = 0

    def keep(self, name: str, report: TransactionReport, cause: UnassignedCause, former: Session | None) -> None:
        """Keep a report. ``former``: the last session of its connector. Doesn't wait for the disk."""
        is_of_station = report.connector == 0  # the main meter, which counts all connectors
        if is_of_station or (not report.readings and report.phase is Phase.UPDATED and report.id_tag is None):
            return
        new = self._entry(name, report, cause, former)
        entries = self._connectors.record.unassigned
        if any(_repeats(new, entry) for entry in entries):
            return
        assigned = next((entry for entry in reversed(entries) if _repeats_part(entry, new, report, former)), None)
        if assigned is not None:
            if (assigned.first_wh or 0) <= (new.last_wh or 0) <= (assigned.last_wh or 0):
                return
            new = replace(new, first_ms=min(new.last_ms, assigned.last_ms), first_wh=assigned.last_wh)
        draft = self._drafts.pop(new.connector, None)
        earlier = [report for report in (*entries, draft) if report is not None and report.bill_id is None]
        before = next(
            (earlier_report for earlier_report in reversed(earlier) if _goes_on(earlier_report, new, report, former)),
            None,
        )
        entry = new if before is None else _joined(before, new)
        is_stored = before is not None and before is not draft
        if not is_stored and not _is_notable(entry, report):
            if len(self._drafts) < _ENTRIES_MAX:
                self._drafts[entry.connector] = entry
            return
        if is_stored:
            self._store([entry if report is before else report for report in entries])
        else:
            self._add(entry)
        if not is_stored or report.phase is Phase.ENDED:
            _log.error("station %s: %r", self._connectors.id, _described(entry))
        self._warnings.keep(_described(entry))

    def keep_lost_stop(self, former: Session, at_ms: int, start_wh: int) -> None:
        """Add an entry for the energy between a charge whose stop hasn't come and the connector's next start.

        The energy isn't billed, because a whole charge may have been lost in between. Doesn't wait for the disk.
        """
        connector = self._connectors.number_of(former.point_id)
        entries = self._connectors.record.unassigned
        kept_wh = (entry.last_wh or 0 for entry in entries if entry.connector == connector)
        first_wh = max([_billed_until_wh(former), *(register_wh for register_wh in kept_wh if register_wh <= start_wh)])
        if former.meter_start_wh is None or start_wh - first_wh <= _IDLE_WH:
            return
        entry = UnassignedReport(
            number=0,
            cause=UnassignedCause.NO_STOP,
            connector=connector,
            transaction_id=former.transaction_id,
            id_tag=former.id_tag,
            first_ms=former.metered_ms or former.started_ms,
            last_ms=at_ms,
            first_wh=first_wh,
            last_wh=start_wh,
        )
        self._add(entry)
        self._warnings.warn(_described(entry))

    def _add(self, entry: UnassignedReport) -> None:
        entries = self._connectors.record.unassigned
        number = max([self._last_number, *(report.number for report in entries)]) + 1
        self._store([*entries, replace(entry, number=number)])

    def forget_billed(self, session: Session) -> None:
        """Remove the entries that a session's bill now includes.

        The entries' readings had overtaken the session's reports.
        """
        station = self._connectors.record
        start_wh = session.meter_start_wh
        stop_wh = session.meter_stop_wh
        if not (station.unassigned or self._drafts) or start_wh is None or stop_wh is None:
            return
        connector = self._connectors.number_of(session.point_id)
        self._drafts.pop(connector, None)

        def is_its_lost_stop(entry: UnassignedReport) -> bool:
            is_named = entry.cause is UnassignedCause.NO_STOP and entry.transaction_id == session.transaction_id
            return is_named and start_wh <= (entry.first_wh or 0) < _billed_until_wh(session) + (not session.is_open)

        def is_billed(entry: UnassignedReport) -> bool:
            if entry.cause is UnassignedCause.NO_STOP:
                return is_its_lost_stop(entry) and (not session.is_open or entry.bill_id is not None)
            if entry.transaction_id == session.transaction_id and entry.cause is not UnassignedCause.AFTER_END:
                return entry.last_ms >= session.started_ms and start_wh <= (entry.last_wh or start_wh) <= stop_wh
            is_within = entry.last_wh is not None and start_wh + STANDBY_WH < entry.last_wh <= stop_wh + STANDBY_WH
            is_in_time = session.started_ms <= entry.last_ms and entry.stop_reason is None
            return entry.connector == connector and is_within and is_in_time

        left = [
            replace(unassigned_report, first_wh=_billed_until_wh(session))
            if is_its_lost_stop(unassigned_report)
            else unassigned_report  # a late sample
            for unassigned_report in station.unassigned
            if not is_billed(unassigned_report)
        ]
        if tuple(left) != station.unassigned:
            self._store(left)
            for bill_id in (
                unassigned_report.bill_id
                for unassigned_report in station.unassigned
                if unassigned_report.bill_id and unassigned_report not in left
            ):
                text = f"session {session.id} now includes energy that {bill_id} has billed; correct that bill"
                self._warnings.doubt(text, bill_id)

    def mark_assigned(self, entry: UnassignedReport, bill_id: str) -> None:
        """Note that a bill includes an entry's energy. Doesn't wait for the disk."""
        self._warnings.withdraw(_described(entry))
        self._store(
            [
                replace(unassigned_report, bill_id=bill_id) if unassigned_report == entry else unassigned_report
                for unassigned_report in self._connectors.record.unassigned
            ]
        )

    def dismiss(self, number: int) -> None:
        """Remove an entry that the operator has dealt with. Doesn't wait for the disk."""
        entries = self._connectors.record.unassigned
        for entry in entries:
            if entry.number == number and entry.bill_id is None:
                self._store([report for report in entries if report is not entry])
                _log.warning("station %s: dismissed: %r", self._connectors.id, _described(entry))

    def _entry(
        self, name: str, report: TransactionReport, cause: UnassignedCause, former: Session | None
    ) -> UnassignedReport:
        readings: list[tuple[int, int | None]] = [*sorted(report.readings)] or [(report.at_ms, None)]
        first_ms, first_wh = readings[0]
        last_ms, last_wh = readings[-1]
        if report.stop_wh is not None:
            last_ms = report.at_ms
            last_wh = report.stop_wh
        connector = report.connector
        if former is not None:
            connector = connector or self._connectors.number_of(former.point_id)
            is_near = first_wh is not None and continues(former, first_ms, first_wh, by_the_clock=not name)
            if is_near and report.phase is not Phase.STARTED:
                first_wh = former.meter_stop_wh
        return UnassignedReport(
            number=0,
            cause=cause,
            connector=connector,
            transaction_id=name[:64] or None,
            id_tag=canonical_tag(report.id_tag) if report.id_tag else None,
            first_ms=first_ms,
            last_ms=last_ms,
            first_wh=first_wh,
            last_wh=last_wh,
            stop_reason=report.reason,
        )

    def _store(self, entries: list[UnassignedReport]) -> None:
        if len(entries) > _ENTRIES_MAX:
            least = min(entries[:-1], key=lambda entry: (entry.bill_id is None, entry.energy_wh or 0))
            entries.remove(least)
            _log.error(
                "station %s has %d unassigned reports; no longer kept: %r", self._connectors.id, _ENTRIES_MAX, least
            )
        station = self._connectors.record
        numbers = {entry.number for entry in entries}
        for unassigned_report in station.unassigned:
            self._last_number = max(self._last_number, unassigned_report.number)
            if unassigned_report.number not in numbers:
                self._warnings.withdraw(_described(unassigned_report))
        self._registry.note(replace(station, unassigned=tuple(entries)))


def _billed_until_wh(session: Session) -> int:
    """Return the register up to which a session is billed. Its start or its samples may count from 0."""
    return max(session.meter_stop_wh or 0, (session.meter_start_wh or 0) + session.energy_wh)


def _repeats(new: UnassignedReport, entry: UnassignedReport) -> bool:
    is_same = (entry.transaction_id, entry.last_wh) == (new.transaction_id, new.last_wh)
    return is_same and entry.stop_reason is not None and new.connector in (None, entry.connector)


def _goes_on(entry: UnassignedReport, new: UnassignedReport, report: TransactionReport, former: Session | None) -> bool:
    """Whether a report continues an entry."""
    is_over = entry.stop_reason is not None or entry.cause is UnassignedCause.NO_STOP
    if is_over or (former is not None and former.started_ms > entry.last_ms):
        return False
    if new.connector is None or entry.connector is None or report.phase is Phase.STARTED:
        return new.transaction_id is not None and new.transaction_id == entry.transaction_id
    return new.connector == entry.connector


def _repeats_part(
    entry: UnassignedReport, new: UnassignedReport, report: TransactionReport, former: Session | None
) -> bool:
    """Whether a report repeats or continues an entry that an operator has already assigned to a bill."""
    if entry.bill_id is None or entry.last_wh is None or new.last_wh is None:
        return False
    has_same_start = bool(entry.first_wh) and new.first_wh == entry.first_wh
    return _goes_on(replace(entry, stop_reason=None) if has_same_start else entry, new, report, former)


def _joined(entry: UnassignedReport, new: UnassignedReport) -> UnassignedReport:
    is_newer = new.last_wh not in (None, entry.last_wh) and new.last_ms >= entry.last_ms
    return replace(
        entry,
        connector=entry.connector or new.connector,
        transaction_id=entry.transaction_id or new.transaction_id,
        id_tag=entry.id_tag or new.id_tag,
        first_wh=new.first_wh if entry.first_wh is None else entry.first_wh,
        last_ms=new.last_ms if is_newer or new.stop_reason else entry.last_ms,
        last_wh=new.last_wh if is_newer else entry.last_wh,
        stop_reason=new.stop_reason,
    )


def _is_notable(entry: UnassignedReport, report: TransactionReport) -> bool:
    """Whether an entry is worth storing: it has energy, or it is a start or stop whose energy is unknown."""
    if report.phase is Phase.UPDATED:
        return (entry.energy_wh or 0) > (STANDBY_WH if entry.transaction_id else _IDLE_WH)
    is_second_stop = entry.cause is UnassignedCause.AFTER_END
    return not is_second_stop or entry.energy_wh is None or entry.energy_wh > STANDBY_WH


def _described(entry: UnassignedReport) -> str:
    what = "a reading" if entry.transaction_id is None else f"transaction {entry.transaction_id}"
    where = "" if entry.connector is None else f" at connector {entry.connector}"
    energy = "" if entry.energy_wh is None else f" ({entry.energy_wh:,} Wh)"
    return f"{what}{where}{energy} is not billed: {_WHY[entry.cause]}"
