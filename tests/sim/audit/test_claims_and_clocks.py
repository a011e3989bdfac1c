"""The audit takes a node's word about a time only if the stations or the recorded faults bear it out."""

import gzip
from pathlib import Path
from types import SimpleNamespace as Record

import pytest

from sim.audit.billing.p9_claims import check_claims, check_unanswered_starts
from sim.audit.leaps import Clocks
from sim.audit.partners.p14_partners import is_by_wrong_clock
from sim.audit.reading.received import FILE
from sim.audit.reading.run_metadata import RunMetadata

HOUR = 3_600_000
END_MS = 2_000_000
EARLY = "it has arrived before its booking's start"


def recorded(kind, node, at_s, for_s, **size):
    """Return the history's three lines of a fault."""
    return [
        {
            "index": 0,
            "time_ns": round(time_s * 1e9),
            "process": "nemesis",
            "f": kind,
            "node": node,
            "value": {"state": state, "at_s": at_s, "for_s": for_s, **size},
        }
        for state, time_s in (("broken", at_s), ("mending", at_s + for_s), ("mended", at_s + for_s))
    ]


def jump(node, by_s, at_s=900, for_s=200, **more):
    return recorded("clock_jump", node, at_s, for_s, by_s=by_s, **more)


def metadata_with(lines):
    metadata = RunMetadata(civil_start_ms=0, end_ns=END_MS * 10**6)
    for line in sorted(lines, key=lambda line: line["time_ns"]):
        metadata.take(Path("history.jsonl"), line)
    return metadata


def is_excused(folder, faults, dispute, ahead_ms=0):
    """Judge an objection to a bill whose charge began at second 500, and which reached its home at second 1,000."""
    replies = [(100, "home", "owner.b10"), (200, "other", "owner.b1"), (1_000, "home", "owner.b1")]
    lines = [f'{at_s}\treply\t{node}\t\t{{"bill":{{"id":"{bill_id}"}}}}\n' for at_s, node, bill_id in replies]
    (folder / FILE).write_bytes(gzip.compress("".join(lines).encode()))
    run = Record(
        metadata=metadata_with(faults),
        history=Record(path=folder / "history.jsonl"),
        events_about=lambda *_: [500],
        clocks=Record(written_ns=lambda at_s: at_s * 1e9),
    )
    bill = Record(started_ms=END_MS + ahead_ms, point_id="owner.p", session_id="s")
    copy = Record(id="owner.b1 7", is_refused=dispute is None, dispute=dispute, partner="owner", contract_id="C@home")
    return is_by_wrong_clock(run, bill, copy)


EARLY_BILLS = {
    "just above the tolerance": (jump("home", -3_600.001), True),
    "at the tolerance": (jump("home", -3_600), False),
    "wrong direction": (jump("home", 7_200), False),
    "issuer behind": (jump("owner", -7_200), False),
    "issuer ahead": (jump("owner", 7_200), False),
    "begun while the home judges": (jump("home", -7_200, at_s=1_030), True),
    "begun later": (jump("home", -7_200, at_s=1_031), False),
    "mended at the arrival": (jump("home", -7_200, for_s=100), True),
    "mended just before": (jump("home", -7_200, for_s=99), False),
    "mended long before, in force at other replies": (jump("home", -7_200, at_s=50), False),
    "wrong since the boot": (jump("home", -7_200, at_s=1_500, from_boot=True), True),
    "two faults at once": (jump("home", -2_000) + jump("home", -2_000, at_s=950), True),
    "two faults in turn": (jump("home", -2_000) + jump("home", -2_000, at_s=300), False),
    "a short fault within a long one": (jump("home", -7_200) + jump("home", 1, at_s=910, for_s=5), True),
    "slow drift": (recorded("clock_drift", "home", 0, 40_000, ppm=-100_000), True),
    "fast drift": (recorded("clock_drift", "home", 0, 40_000, ppm=100_000), False),
}


@pytest.mark.parametrize(("faults", "expected"), EARLY_BILLS.values(), ids=EARLY_BILLS)
def test_only_a_homes_clock_that_is_behind_at_the_arrival_excuses_an_early_bill(tmp_path, faults, expected):
    assert is_excused(tmp_path, faults, EARLY) is expected


def test_a_wrong_clock_excuses_no_other_dispute(tmp_path):
    assert not is_excused(tmp_path, jump("home", -7_200), "its periods are longer than its charge")


REFUSED_BILLS = {
    "just above the tolerance": (jump("owner", 7_200, at_s=400), HOUR + 1, True),
    "at the tolerance": (jump("owner", 7_200, at_s=400), HOUR, False),
    "as far ahead as the clock": (jump("owner", 7_200, at_s=400), 2 * HOUR, True),
    "further ahead than the clock": (jump("owner", 7_200, at_s=400), 2 * HOUR + 1, False),
    "wrong direction": (jump("owner", -7_200, at_s=400), HOUR + 1, False),
    "other node": (jump("home", 7_200, at_s=400), HOUR + 1, False),
    "begun just in time": (jump("owner", 7_200, at_s=530), HOUR + 1, True),
    "begun later": (jump("owner", 7_200, at_s=531), HOUR + 1, False),
    "mended just in time": (jump("owner", 7_200, at_s=270), HOUR + 1, True),
    "mended before": (jump("owner", 7_200, at_s=269), HOUR + 1, False),
}


@pytest.mark.parametrize(("faults", "ahead_ms", "expected"), REFUSED_BILLS.values(), ids=REFUSED_BILLS)
def test_only_an_issuers_clock_that_is_ahead_at_the_booking_excuses_a_refusal(tmp_path, faults, ahead_ms, expected):
    assert is_excused(tmp_path, faults, None, ahead_ms) is expected


@pytest.mark.parametrize(("by_s", "at_s", "expected"), [(600, 100, True), (-600, 501, True), (600, 502, False)])
def test_a_later_fault_of_the_clock_explains_no_event(by_s, at_s, expected):
    clocks = Clocks(metadata_with(jump("owner", by_s, at_s)), {})
    assert clocks.had_fault(Record(node="owner", epoch=1, ver=1, at_ms=500_000)) is expected


@pytest.mark.parametrize(("by_s", "at_s", "ahead_ms"), [(600, 400, 600_000), (-600, 400, 0), (600, 502, 0)])
def test_only_a_clock_that_has_been_ahead_makes_held_bookings_overdue_early(by_s, at_s, ahead_ms):
    clocks = Clocks(metadata_with(jump("owner", by_s, at_s)), {})
    clocks.holds["owner"] = [(0, END_MS)]
    read = Record(point="owner.p", time_ns=500e9, end_ns=500e9)
    assert clocks.held_at_ms(read) == 501_000 + ahead_ms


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
