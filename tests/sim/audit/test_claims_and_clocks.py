"""The audit takes a node's word about a time only if the stations or the recorded faults bear it out."""

from types import SimpleNamespace as Record

import pytest

from sim.audit.p9_claims import check_claims, check_unanswered_starts
from sim.audit.p14_partners import is_by_wrong_clock

HOUR = 3_600_000
EARLY = "it has arrived before its booking's start"


@pytest.mark.parametrize(
    ("dispute", "errors_ms", "ahead_ms", "is_excused"),
    [
        (None, {"owner": 2 * HOUR}, HOUR + 1, True),
        (None, {"owner": 2 * HOUR}, HOUR, False),
        (None, {"owner": 2 * HOUR}, 2 * HOUR + 1, False),
        (None, {"home": 2 * HOUR}, HOUR + 1, False),
        (EARLY, {"home": HOUR + 1}, 0, True),
        (EARLY, {"home": HOUR, "owner": 2 * HOUR}, 0, False),
        ("its periods are longer than its charge", {"home": 2 * HOUR}, 0, False),
    ],
)
def test_only_a_large_fault_of_the_right_clock_excuses_an_objection(dispute, errors_ms, ahead_ms, is_excused):
    metadata = Record(end_ns=0, civil_ms=lambda _: 0, clock_error_ms=lambda node: errors_ms.get(node, 0))
    copy = Record(is_refused=dispute is None, dispute=dispute, partner="owner", contract_id="C@home")
    assert is_by_wrong_clock(metadata, Record(started_ms=ahead_ms), copy) is is_excused


@pytest.mark.parametrize(
    ("claim", "age_ms", "had_fault", "checks"),
    [
        ("watched_ms", 310_000, False, []),
        ("watched_ms", 310_001, False, ["not-watched"]),
        ("watched_ms", 310_001, True, []),
        ("is_confirmed", 0, False, ["no-time-off"]),
        ("is_confirmed", 0, True, []),
    ],
)
def test_a_claim_needs_evidence(claim, age_ms, had_fault, checks):
    run = Record(
        metadata=Record(scale=1, is_undisturbed=lambda *_: not had_fault),
        has_other_clients=False,
        stations=Record(transactions=[Record(point="a.p", id="7", start_ms=HOUR, clock_skew_ms=HOUR)]),
        sessions={"s": Record(id="s", point_id="a.p", transaction_id="7")},
        events_of=lambda _: [Record(node="a", data={claim: 1})],
        clocks=Record(true_ms=lambda _: age_ms, written_ns=lambda _: 0),
    )
    found = []
    check_claims(run, Record(violated=lambda check, *_, **__: found.append(check)))
    assert found == checks


@pytest.mark.parametrize(("accepted_s", "checks"), [([100], []), ([98, 131], ["fee-undue"]), ([], ["fee-undue"])])
def test_a_no_show_fee_needs_a_start_that_the_station_has_accepted(accepted_s, checks):
    run = Record(
        metadata=Record(scale=1, is_undisturbed=lambda *_: True),
        raw_books={"a": Record(bills=[Record(session_id="s", incl_minor=500, periods='[{"state": "expired"}]')])},
        sessions={"s": Record(id="s", point_id="a.p", reason="station")},
        events_of=lambda _: [Record(node="a", epoch=1, at_s=at_s) for at_s in (100, 130)],
        clocks=Record(written_ns=lambda event: event.at_s * 1e9),
    )
    found = []
    check_unanswered_starts(run, {"a.p": accepted_s}, Record(violated=lambda check, *_, **__: found.append(check)))
    assert found == checks
