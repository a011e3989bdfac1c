"""P9, continued: every bill is computed again, each charge has one in force, and none changes once it is issued.

- ``bill-differs``: net or gross differs by a cent, or point, driver, tariff or currency is wrong.
- ``bill-energy``: bills minus credits aren't the session's energy, after operators' corrections.
- ``periods-differ``, ``lines-differ``: a bill's periods cost something else, or its lines or taxes don't add up.
- ``bill-missing``, ``bill-twice``, ``bill-unexplained``: an ended session or a priced reservation hasn't exactly one
  bill in force, and none is pending; or something else has one. Remote runs don't require other clients' bills.
- ``bill-gap``: a node's numbers aren't 1, 2, 3, …
- ``credit-differs``: a credit doesn't mirror an earlier bill, or that bill's replacement doesn't follow it.
- ``fee-undue``: a driver pays as a no-show, although the point or its station was unusable after the reservation's start.
- ``idle-untrue``: a station's vehicle pays an idle fee for time in which it neither was full, nor stood
  plugged in after its driver's stop.
- ``time-untrue``: a bill counts more time than the vehicle was plugged in, whatever any clock said.
- ``date-untrue``: a bill ends after the true time of its charge's last event. A bill that an alert names as misdated is
  exempt from this check and the two before.

``bills.jsonl`` is needed to find a bill that isn't what a client was shown (``bill-changed``, ``bill-lost``), a
correction that is unasked, doubled or lost (``correction-differs``), and an acknowledged version of a tariff that is
missing or not used (``tariff-lost``, ``tariff-outdated``).
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator
from fractions import Fraction
from math import ceil, inf
from typing import NamedTuple

from sim.audit.billing.bill_rows import FILE, BillRow, DueRow, parsed, read_operator_log
from sim.audit.billing.calculator import Calculator, Slice, Usage, exact, rounded
from sim.audit.billing.p9_tariffs import check_tariffs
from sim.audit.billing.point_prices import new_starts
from sim.audit.billing.usage import Stage, stages_of
from sim.audit.p8_leaps import may_follow_gap
from sim.audit.point_model import PointState
from sim.audit.reading.audit_input import AuditInput
from sim.audit.reading.databases import Database
from sim.audit.reading.erasures import ERASED
from sim.audit.reading.rows import Event, ReservationRow, SessionRow
from sim.audit.reading.run_metadata import LEAP_MIN_S
from sim.audit.stations.p11_energy import sessions_by_transaction
from sim.audit.stations.records import Transaction
from sim.audit.verdicts import Findings
from sim.audit.violation_story import civil
from sim.records.history import Json

_FAILURES = ("PowerLoss", "Reboot", "HardReset", "SoftReset", "ImmediateReset", "GroundFault", "OvercurrentFault")
"""Stops after which a session without energy doesn't pay for its reservation."""
_JSON_COLUMNS = ("periods", "lines", "taxes", "corrections")
_SAME_IN_CREDIT = ("session_id", "reservation_id", "point_id", "driver_id", "tariff_id", "currency", "periods")
_NEGATED_IN_CREDIT = ("energy_wh", "excl_minor", "incl_minor")
_UNCORRECTED: Json = {"energy_wh": None, "assigned_wh": 0, "driver_id": None, "refund_minor": 0, "is_free": False}
_RECONNECT_MS = 900_000
"""Longest time that a node waits for stations after starting, before issuing the bills that are due."""
_OVERDUE_MS = 90_000
_DELAY_S = 5
"""Tolerance for times that a node takes from the arrival of reports.

Covers the difference between two reports' delays, and between the node's clock and the true time.
"""
_AT_ONCE_S = 60
"""How long a station may take to carry out a driver's stop."""

Problems = Iterator[tuple[str, str]]
"""Failed checks, as pairs of the check's name and a description."""


class _Due(NamedTuple):
    """The expected contents of a bill."""

    point_id: str
    driver_id: str
    tariff_id: str | None
    currency: str
    energy_wh: int
    excl_minor: int
    incl_minor: int


def check_bills(audit_input: AuditInput, findings: Findings) -> None:
    """Check tariffs and bills."""
    log = read_operator_log(audit_input.history.path.with_name(FILE))
    if audit_input.companies is not None:
        log = audit_input.companies.revealed(log)
    check_tariffs(audit_input, log or {}, findings)
    truths = {row.id: transaction for transaction, rows in sessions_by_transaction(audit_input).items() for row in rows}
    for database in audit_input.databases.values():
        _Node(audit_input, database, truths, findings).check(log)
    if audit_input.metadata.mode == "remote":
        findings.notes.append("not checked: whether bills have changed, and whether other clients' sessions have one")


class _Node:
    """Checks the bills of one node."""

    def __init__(
        self, audit_input: AuditInput, database: Database, truths: dict[str, Transaction], findings: Findings
    ) -> None:
        self._audit_input = audit_input
        self._database = database
        self._books = database.books
        self._truths = truths
        self._findings = findings
        self._bills = {bill.id: bill for bill in database.books.bills or ()}
        self._credited = {bill.credits for bill in self._bills.values()}
        self._calculators: dict[tuple[str, str | None], Calculator] = {}

    def check(self, log: dict[str, list[Json]] | None) -> None:
        """Run all checks. ``log``: the operator's, if there was one."""
        by_booking: dict[str | None, list[BillRow]] = defaultdict(list)
        for bill in self._bills.values():
            self._report(bill, self._wrong_in_sequence(bill))
            if bill.kind == "bill":
                self._report(bill, self._wrong_in_itself(bill))
                by_booking[bill.session_id or bill.reservation_id].append(bill)
        for bill in by_booking.pop(None, ()):  # of energy that was assigned to a driver
            usage = Usage(bill.started_ms, bill.ended_ms, [(bill.ended_ms, _billed_wh(0, _corrections(bill)))])
            due = self._due(bill, usage, _corrections(bill), is_free=not usage.curve[-1][1])
            self._report(bill, _differences(bill, due))
        for session in self._database.sessions.values():
            self._check_session(session, by_booking.pop(session.id, []))
        for held in self._database.reservations.values():
            if held.tariff_id is not None and not self._audit_input.sessions_of.get(held.id):
                self._check_unused(held, by_booking.pop(held.id, []))
        self._check_moves()
        for name, bills in by_booking.items():
            self._report(bills[0], iter([("bill-unexplained", f"is for {name}, which costs nothing or doesn't exist")]))
        if log is not None:
            self._check_shown([line["bill"] for line in log["bill"] if self._database.owns(line["bill"]["id"])])
            self._check_corrections({line["reason"]: line["asked"] for line in log["correction"]})

    def _report(self, bill: BillRow, problems: Problems) -> None:
        self._findings.checked += 1
        for check, text in problems:
            name = bill.session_id or bill.reservation_id or ""
            self._findings.violated(
                check,
                bill.point_id,
                f"{bill.kind} {bill.id} {text}",
                operations=self._audit_input.askers(name),
                events=self._audit_input.events_about(bill.point_id, name)[-3:],
                facts=[f"table bill, {bill.id}: {column} {getattr(bill, column)}" for column in _JSON_COLUMNS],
            )

    def _wrong_in_sequence(self, bill: BillRow) -> Problems:
        """Check the numbering of bills and their credits.

        Numbers have no gap, a credit mirrors a bill, and the bill with the next number replaces the credited bill.
        """
        outline = self._database.outline
        place = bisect_left(outline.bill_numbers, bill.number)
        before = outline.bill_numbers[place - 1] if place else 0
        number = before + 1
        if (bill.number, bill.id) != (number, f"{self._database.node.id}.b{number}"):
            yield "bill-gap", f"has the number {bill.number} instead of {number}"
        if bill.replaces != outline.credited.get(before):
            yield "credit-differs", f"replaces {bill.replaces}, but doesn't follow the credit of that bill"
        if bill.kind == "bill":
            return
        former = self._bills.get(bill.credits or "")
        if former is None or former.kind != "bill" or former.number > bill.number:
            yield "credit-differs", f"cancels {bill.credits}, which is no earlier bill"
            return
        different = [name for name in _SAME_IN_CREDIT if getattr(bill, name) != getattr(former, name)]
        different += [name for name in _NEGATED_IN_CREDIT if getattr(bill, name) != -getattr(former, name)]
        if different:
            yield "credit-differs", f"doesn't mirror {former.id} in {', '.join(different)}"
        yield from _wrong_sums(bill)

    def _wrong_in_itself(self, bill: BillRow) -> Problems:
        """Check that lines and taxes add up, that the periods give the same totals, and that only a full vehicle pays
        for idling.
        """
        yield from _wrong_sums(bill)
        periods = [_slice(period) for period in parsed(bill.id, bill.periods)]
        if (energy_wh := sum(period.energy_wh for period in periods)) != bill.energy_wh:
            yield "periods-differ", f"has {bill.energy_wh} Wh, but its periods have {energy_wh} Wh"
        if (
            bill.tariff_id in self._books.tariffs
            and periods
            and (bill.energy_wh or periods[-1].state in ("reserved", "expired"))
        ):
            totals = _refunded(*self._calculator(bill).totals_minor(periods), _corrections(bill))
            if totals != (bill.excl_minor, bill.incl_minor):
                found = f"{bill.excl_minor} net and {bill.incl_minor} gross"
                yield "periods-differ", f"has {found}, but its periods cost {totals[0]} and {totals[1]}"
        if events := self._audit_input.events_about(bill.point_id, bill.session_id):
            yield from self._untrue_times(bill, periods, events)

    def _untrue_times(self, bill: BillRow, periods: list[Slice], events: list[Event]) -> Problems:
        """Compare a bill's times with the true charge's. With true times, the recomputed price is the true price."""
        metadata = self._audit_input.metadata
        clocks = self._audit_input.clocks
        node_id = self._database.node.id
        truth = self._truths.get(bill.session_id or "")
        has_fee = any(line["kind"] == "idle" and line["incl_minor"] for line in parsed(bill.id, bill.lines))
        last_ms = clocks.true_ms(events[-1])
        period_ns = clocks.written_ns(events[0]), clocks.written_ns(events[-1])
        has_right_clock = not metadata.had_wrong_clock(node_id, *period_ns)
        tolerance_s = _AT_ONCE_S + metadata.believed_error_s(node_id, *period_ns)
        if metadata.has_true_times and bill.ended_ms > last_ms + 1000 * (LEAP_MIN_S + tolerance_s):
            # An alert names the first of the bills that were issued by a wrong clock.
            earlier = (
                f"{node_id}.b{number}" for number in self._database.outline.bill_numbers if number <= bill.number
            )
            if self._database.alerted.isdisjoint(earlier):
                yield (
                    "date-untrue",
                    f"ends at {civil(bill.ended_ms)}, but truly by {civil(last_ms)}, and no alert says so",
                )
            return
        lasted_s = self._lasted_s(events[0]) if has_right_clock or bill.tariff_id else None
        skipped_s = sum(period.duration_s for period in periods if period.state == "skipped")
        counted_s = (bill.ended_ms - bill.started_ms) // 1000 - skipped_s
        if lasted_s is not None and counted_s > lasted_s + tolerance_s:
            yield "time-untrue", f"counts {counted_s} s, but its charge lasted {lasted_s} s at most"
        if truth is not None and truth.end_ms is not None and bill.tariff_id is not None:
            billed_s = sum(period.duration_s for period in periods if period.state in ("charging", "grace", "idle"))
            # The time of a clock that is ahead is replaced by the report's arrival, unless it has passed by then.
            # Rounded up, because a bill's periods begin and end at whole seconds.
            true_s = ceil(((truth.left_ms or truth.end_ms) - truth.start_ms + max(0, truth.clock_skew_ms)) / 1000)
            if billed_s > true_s + tolerance_s:
                yield "time-untrue", f"counts {billed_s} s, but the vehicle was plugged in for {true_s} s"
        if truth is not None and has_fee:
            idle = [period for period in periods if period.state in ("grace", "idle")]
            yield from _wrong_idle(bill, idle, truth, has_right_clock=has_right_clock)

    def _lasted_s(self, start: Event) -> int | None:
        """Return how long a virtual run's charge without a station has lasted at most, by the history's clock."""
        audit_input = self._audit_input
        metadata = audit_input.metadata
        session = audit_input.sessions.get(start.data["session_id"])
        if session is None or session.station_id is not None or metadata.mode != "virtual":
            return None
        start_ns = min((request.attempts[0].time_ns for request in audit_input.callers_of(start)), default=0)
        stops = (
            decision for request in audit_input.callers.about("stop", session.id) for decision in request.decisions
        )
        end_ns = min(
            (decision.end_ns for decision in stops if decision.is_ok and decision.end_ns), default=metadata.end_ns
        )
        return ceil((end_ns - start_ns) / 1e9)

    def _check_session(self, session: SessionRow, bills: list[BillRow]) -> None:
        log = self._audit_input.logs.get(session.point_id)
        is_plain = session.tariff_id is None and log is not None and session.id not in log.settled
        stages = [] if log is None or is_plain else list(stages_of(log, session.id))
        self._check_costs(stages)
        if self._books.bills is None:
            return
        is_waiting = session.id in self._books.due
        is_ours = not self._audit_input.has_other_clients or bool(self._audit_input.askers(session.id))
        is_billable = session.status not in ("ACTIVE", "INVALID")
        self._check_count(session, bills, int(is_billable), is_optional=is_waiting or not is_ours)
        self._check_wait(session)
        over = [stage.until_last_reading() for stage in stages if stage.row.status != "ACTIVE"]
        for bill in bills if is_billable else ():
            # One that was replaced, or is about to be, was right before a later report.
            is_final = bill.id not in self._credited and not is_waiting
            known = over[-1:] if is_final else over[::-1]
            dues = [self._session_due(stage.row, stage, _corrections(bill)) for stage in known]
            dues = dues or [self._session_due(session, None, _corrections(bill))]
            if all(any(_differences(bill, due)) for due in dues):
                self._report(bill, _differences(bill, dues[0]))

    def _check_costs(self, stages: list[Stage]) -> None:
        """Check a session's own cost under a tariff: the last while it ran, and the last of all."""
        priced = [stage for stage in stages if stage.row.tariff_id and "cost_minor" in stage.event.data]
        running = [stage for stage in priced if stage.row.status == "ACTIVE"]
        for stage in (*running[-1:], *priced[len(running) :][-1:]):
            self._findings.checked += 1
            row = stage.row
            if row.cost_minor != (due := self._session_due(row, stage, _UNCORRECTED).incl_minor):
                message = f"session {row.id} ({row.status}, {row.energy_wh} Wh) costs {row.cost_minor} instead of {due}"
                asked = self._audit_input.askers(row.id)
                facts = [f"by {row.tariff_id}, for {stage.usage()}"]
                self._findings.violated(
                    "cost", row.point_id, message, operations=asked, events=[stage.event], facts=facts
                )

    def _check_unused(self, held: ReservationRow, bills: list[BillRow]) -> None:
        """Check the bill of an unused reservation.

        A no-show pays as expired. A cancellation after the start pays for the time until then, or as expired if the
        amount is higher.
        """
        is_expired = held.reason == "no-show"
        from_ms = held.start_ms
        until_ms = max(held.start_ms, held.used_until_ms)
        usage = Usage(from_ms, until_ms, reserved=(from_ms, until_ms, is_expired), has_session=False)
        is_priced = is_expired or (held.reason == "driver" and until_ms > held.start_ms)
        expired = usage._replace(reserved=(from_ms, until_ms, True))
        is_billed_so = any(parsed(bill.id, bill.periods)[0]["state"] == "expired" for bill in bills)
        is_excused = is_priced and self._is_excused(held)
        if is_excused and is_billed_so and held.point_id in self._audit_input.logs:
            message = f"{held.id} is billed as a no-show, although its point or station was unusable after its start"
            asked = self._audit_input.askers(held.id)
            self._findings.violated("fee-undue", held.point_id, message, operations=asked, rows=[held])
            return
        if is_priced and not is_excused and (is_billed_so or not may_follow_gap(self._audit_input, held)):
            usage = max(usage, expired, key=lambda candidate: self._due(held, candidate, _UNCORRECTED).incl_minor)
        if self._books.bills is not None:
            self._check_count(held, bills, int(is_priced and self._due(held, usage, _UNCORRECTED).incl_minor > 0))
        for bill in bills:
            self._report(bill, _differences(bill, self._due(held, usage, _corrections(bill))))

    def _is_excused(self, held: ReservationRow) -> bool:
        """Whether a point or its station may have kept a driver from using a reservation until it ended."""
        if held.point_id not in self._audit_input.logs:  # its journal is lost, which P2 reports
            return True
        state = PointState(held.point_id)
        events = self._audit_input.logs[held.point_id].events
        for event in events[: held.seq]:
            state.apply(event)
        return state.was_unusable_since(held.start_ms)

    def _check_moves(self) -> None:
        """Check that a start in the past was moved only if a cancellation at the time of the move would have
        been free.
        """
        for log in self._audit_input.logs_of(self._database) if self._books.tariffs else ():
            for event, before in new_starts(log.events):
                held = self._database.reservations.get(event.data["reservation_id"])
                from_ms = before.data["start_ms"]
                if held is None or event.at_ms <= from_ms or before.data.get("tariff_id") is None:
                    continue
                self._findings.checked += 1
                held = held._replace(tariff_id=before.data["tariff_id"], time_zone=before.data.get("time_zone"))
                usage = Usage(from_ms, event.at_ms, reserved=(from_ms, event.at_ms, False), has_session=False)
                if owed := self._due(held, usage, _UNCORRECTED).incl_minor:
                    message = f"{held.id} was moved after its start, when it had cost {owed} minor units already"
                    self._findings.violated("fee-dodged", log.point_id, message, events=[before, event])

    def _check_count(
        self, row: SessionRow | ReservationRow, bills: list[BillRow], due: int, *, is_optional: bool = False
    ) -> None:
        self._findings.checked += 1
        in_force = [bill.id for bill in bills if bill.id not in self._credited]
        replaced = [bill.replaces for bill in bills] == [None, *(bill.id for bill in bills)][: len(bills)]
        if len(in_force) > due or not replaced:
            check = "bill-twice" if due else "bill-unexplained"
            text = f"the bills {', '.join(b.id for b in bills)}"
        elif len(in_force) < due and (bills or not is_optional):
            check = "bill-missing"
            text = "no bill in force"
        else:
            return
        message = f"{row.id} is {row.status}, and has {text}"
        self._findings.violated(check, row.point_id, message, operations=self._audit_input.askers(row.id), rows=[row])

    def _check_wait(self, session: SessionRow) -> None:
        metadata = self._audit_input.metadata
        due = self._books.due.get(session.id)
        now_ms = metadata.clocks_ms.get(self._database.node.id)
        if due is None or now_ms is None or metadata.heal_ns is None:
            return
        healed_ms = (metadata.end_ns - metadata.heal_ns) // 1_000_000 - _RECONNECT_MS * due.awaits_station
        may_be_held = metadata.leaps(self._database.node.id, metadata.heal_ns) and not self._was_missed(session, due)
        if min(now_ms - due.due_ms, healed_ms) > _OVERDUE_MS and not may_be_held:
            message = f"the bill of session {session.id} was due at {civil(due.due_ms)}, and has not been issued"
            self._findings.violated("bill-missing", session.point_id, message, rows=[session])

    def _was_missed(self, session: SessionRow, due: DueRow) -> bool:
        """Whether a session's bill was overdue already before the run's first fault."""
        clocks = self._audit_input.clocks
        written_ns = map(clocks.written_ns, self._audit_input.events_of(session))
        due_ns = max([clocks.time_ns(self._database.node.id, due.due_ms), *written_ns])
        wait_ms = _OVERDUE_MS + _RECONNECT_MS * due.awaits_station
        return not self._audit_input.metadata.faults_during(-inf, due_ns + wait_ms * 1e6)

    def _session_due(self, row: SessionRow, stage: Stage | None, corrections: Json) -> _Due:
        energy_wh = _billed_wh(row.energy_wh, corrections)
        usage = Usage(0, 0) if stage is None or row.tariff_id is None else stage.usage()
        curve = [(at_ms, wh * energy_wh // row.energy_wh) for at_ms, wh in usage.curve if row.energy_wh]
        usage = usage._replace(curve=[*curve, (usage.end_ms, energy_wh)])
        is_unused = row.status != "ACTIVE" and not energy_wh
        has_failed = row.reason in ("fault", "point-retired") or row.stop_reason in _FAILURES
        pays_reservation = usage.reserved is not None and not has_failed
        if is_unused and pays_reservation:
            if stage is not None and usage.reserved and row.station_id is None and stage.bay[1] == "awaited":
                usage = usage._replace(reserved=(usage.reserved[0], row.ended_ms or 0, True))  # no car has come
            usage = Usage(usage.start_ms, usage.start_ms, reserved=usage.reserved, has_session=False)
        due = self._due(row, usage, corrections, is_free=is_unused and not pays_reservation)
        return due._replace(excl_minor=0, incl_minor=0) if row.status == "INVALID" else due

    def _due(
        self, row: SessionRow | ReservationRow | BillRow, usage: Usage, corrections: Json, *, is_free: bool = False
    ) -> _Due:
        energy_wh = usage.curve[-1][1] if usage.curve else 0
        totals = ((energy_wh * row.price_per_kwh_minor + 500) // 1000,) * 2
        if row.tariff_id in self._books.tariffs and not is_free:
            calculator = self._calculator(row)
            totals = calculator.totals_minor(calculator.slices(usage))
        driver_id = corrections["driver_id"] or row.driver_id
        amounts_minor = _refunded(totals[0], totals[1], corrections)
        return _Due(row.point_id, driver_id, row.tariff_id, row.currency, energy_wh, *amounts_minor)

    def _calculator(self, row: SessionRow | ReservationRow | BillRow) -> Calculator:
        name = row.tariff_id or ""
        zone = row.time_zone
        if (name, zone) not in self._calculators:
            self._calculators[name, zone] = Calculator(parsed(name, self._books.tariffs[name].definition), zone)
        return self._calculators[name, zone]

    def _check_shown(self, shown: list[Json]) -> None:
        for response in shown:
            if (bill := self._bills.get(response["id"])) is None:
                message = f"{response['kind']} {response['id']} was shown, but is not in the database"
                self._findings.violated("bill-lost", response["point_id"], message)
                continue
            kept = bill._asdict() | {name: parsed(bill.id, getattr(bill, name)) for name in _JSON_COLUMNS}
            if ERASED in (bill.reason or ""):
                del kept["reason"]
            if response.get("via"):  # a home's copy doesn't name the partner's operator
                del kept["issued_by"]
            changes = [
                f"{name} {response.get(name)} to {now}" for name, now in kept.items() if response.get(name) != now
            ]
            problems = [("bill-changed", f"has changed since it was shown: {', '.join(changes)}")] if changes else []
            self._report(bill, iter(problems))

    def _check_corrections(self, asked: dict[str, Json]) -> None:
        """Check that each bill has the corrections of the replaced bill, plus the corrections of at most one request.

        No two bills may use the same request. A request with ``has_own_refunds`` replaces the earlier refunds by those
        of the new driver, and a request with ``revokes_refunds`` removes them.
        """
        for bill in (bill for bill in self._bills.values() if bill.kind == "bill"):
            former = self._bills.get(bill.replaces or "")
            if ERASED in (bill.reason or ""):  # the reason is what tells its request
                continue
            due = dict(_UNCORRECTED if former is None else _corrections(former))
            request = {} if bill.issued_by is None else asked.pop(bill.reason or "", None)
            if request is None:
                self._report(
                    bill, iter([("correction-differs", f"has a reason that no request is left for: {bill.reason}")])
                )
                continue
            for name, value in request.items():
                if name == "has_own_refunds":
                    due |= self._own_refunds(bill)
                elif name == "revokes_refunds":
                    due |= _refunds(_UNCORRECTED)
                else:
                    due[name] = due[name] + value if name in ("refund_minor", "assigned_wh") else value
            if former is not None and "assigned_wh" in request and due["energy_wh"] is not None:
                due["energy_wh"] += request["assigned_wh"]
            found = _corrections(bill)
            if former is None and request:  # a bill for assigned energy alone
                found["driver_id"] = bill.driver_id
            problems = [("correction-differs", f"has the corrections {found} instead of {due}")] if found != due else []
            self._report(bill, iter(problems))

    def _own_refunds(self, bill: BillRow) -> Json:
        """Return the refunds on the last earlier bill that the same driver got for the same charge."""
        pseudonym_of = self._database.pseudonyms.get  # tells an erased driver from a later namesake
        earlier = bill
        while (former := self._bills.get(earlier.replaces or "")) and former.number < earlier.number:
            earlier = former
            if (earlier.driver_id, pseudonym_of(earlier.id)) == (bill.driver_id, pseudonym_of(bill.id)):
                return _refunds(_corrections(earlier))
        return _refunds(_UNCORRECTED)


def _refunds(corrections: Json) -> Json:
    return {name: corrections[name] for name in ("refund_minor", "is_free")}


def _corrections(bill: BillRow) -> Json:
    return _UNCORRECTED | (parsed(bill.id, bill.corrections) or {})


def _billed_wh(metered_wh: int, corrections: Json) -> int:
    corrected_wh: int | None = corrections["energy_wh"]
    return metered_wh + int(corrections["assigned_wh"]) if corrected_wh is None else corrected_wh


def _slice(period: Json) -> Slice:
    least = (exact(span[0]) if (span := period.get(name)) else None for name in ("power_w", "current_a"))
    state = "skipped" if period.get("is_skipped") else period["state"]
    return Slice(period["start_s"], period["duration_s"], state, period["energy_wh"], *least)


def _refunded(excl_minor: int, incl_minor: int, corrections: Json) -> tuple[int, int]:
    """Return both totals after a refund, which lowers them in proportion."""
    refund_minor = incl_minor if corrections["is_free"] else min(corrections["refund_minor"], incl_minor)
    if refund_minor <= 0:
        return excl_minor, incl_minor
    return rounded(excl_minor * (1 - Fraction(refund_minor, incl_minor))), incl_minor - refund_minor


def _differences(bill: BillRow, due: _Due) -> Problems:
    found = {name: f"{name} {getattr(bill, name)} instead of {value}" for name, value in due._asdict().items()}
    if different := [name for name, value in due._asdict().items() if getattr(bill, name) != value]:
        check = "bill-energy" if "energy_wh" in different else "bill-differs"
        yield check, f"has {', '.join(found[name] for name in different)}"


def _wrong_sums(bill: BillRow) -> Problems:
    lines = parsed(bill.id, bill.lines)
    taxes = parsed(bill.id, bill.taxes)
    sums = [sum(line[name] for line in lines) for name in ("excl_minor", "incl_minor")]
    sums.append(sum(tax["amount_minor"] for tax in taxes))
    if sums != (totals := [bill.excl_minor, bill.incl_minor, bill.incl_minor - bill.excl_minor]):
        yield "lines-differ", f"has {totals} as net, gross and taxes, but its lines and taxes add up to {sums}"


def _wrong_idle(bill: BillRow, idle: list[Slice], truth: Transaction, *, has_right_clock: bool) -> Problems:
    """Compare idle time with the time in which the simulated battery was full.

    A node takes its own time in place of a station's that is ahead, so the earlier of both counts.
    """
    idle_s = sum(period.duration_s for period in idle)
    end_ms = truth.end_ms or bill.ended_ms
    since_ms = truth.full_ms or end_ms
    if truth.reason in ("Local", "Remote"):
        since_ms = min(since_ms, end_ms - _AT_ONCE_S * 1000)
        end_ms = truth.left_ms or bill.ended_ms
    full_s = (end_ms - since_ms) // 1000
    full_ms = since_ms - max(0, truth.clock_skew_ms) - truth.behind_ms
    if idle_s > full_s + _DELAY_S:
        yield "idle-untrue", f"counts {idle_s} s as idle, but the vehicle was full for {full_s} s"
    elif has_right_clock and idle and idle[0].start_s + _DELAY_S < full_ms // 1000:
        times = f"{civil(idle[0].start_s * 1000)}, but the vehicle wanted power until {civil(full_ms)}"
        yield "idle-untrue", f"counts as idle from {times}"
