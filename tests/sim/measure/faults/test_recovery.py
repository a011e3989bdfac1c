"""What the drivers' responses and the record of versions say about the recovery from a fault that ends at second 100."""

from math import inf
from random import Random

import pytest

from sim.measure.faults.effects import Faults
from sim.measure.propagation.lags import Lag, Propagation, StaleMark

BOOKED = {"status": 201}
BUSY = {"status": 429}
FAILED = {"status": 503}
AT_111_S = {"time_ns": 111 * 10**9}


def take(symptoms, sent_s, response):
    """Add a response, which comes at once unless it has a time."""
    symptoms.take(sent_s, {"time_ns": sent_s * 1e9} | response, is_decided=response["status"] < 429)


@pytest.mark.parametrize(
    ("kind", "responses", "lags_s", "marks_s", "crash_s", "recovery_s"),
    [
        ("partition", {}, [], [], None, 0),
        ("partition", {99: FAILED, 101: BOOKED}, [], [], None, 0),
        ("partition", {110: BUSY, 170: FAILED}, [], [], None, 0),
        ("partition", {103: FAILED, 104: BOOKED}, [(60, 102)], [], None, 3),
        ("partition", {103: FAILED}, [(60, 104), (101, 130)], [], None, 4),
        ("partition", {}, [(60, 104)], [(55, 108)], None, 8),
        ("partition", {}, [(60, 104)], [(103.9, 104.5)], None, 4.5),
        ("partition", {}, [], [(55, inf)], None, None),
        ("pause", {}, [], [(100.5, 105), (105.5, 107)], None, 7),
        ("pause", {}, [], [(100.5, 100.6), (102, 107)], None, 0),
        ("partition", {115: FAILED}, [], [(55, 101), (110, 125)], (110, 120), 1),
        ("partition", {115: FAILED}, [], [], (90, 120), None),
        ("partition", {}, [], [(55, 101)], (90, 120), 1),
        ("partition", {}, [], [(55, 101), (91, 121)], (90, 120), None),
        ("partition", {108: FAILED | AT_111_S}, [], [], (110, 120), 0),
        ("partition", {109.9: FAILED}, [], [], (110, 120), 0),
        ("partition", {}, [], [(55, 117)], (110, 115), 10),
        ("crash", {103: FAILED, 108: FAILED | AT_111_S}, [], [], (110, 120), 3),
        ("crash", {107: FAILED}, [], [], None, 7),
        ("crash", {107: FAILED}, [], [], (90, 120), 0),
    ],
)
def test_a_recovery_ends_with_the_last_error_change_or_stale_mark(
    kind, responses, lags_s, marks_s, crash_s, recovery_s
):
    faults = Faults()
    for name, node, span_s in ((kind, "server1", (50, 100)), ("crash", "server2", crash_s)):
        for state, end in (("broken", 0), ("mending", 1), ("mended", 1)) if span_s else ():
            faults.add(name, node, span_s[end] * 10**9, 0, {"state": state})
    for sent_s, response in responses.items():
        take(faults.symptoms, sent_s, response)
    lags = [Lag(from_s, "server1.p1", (1, 2), "server2", until_s, "repair") for from_s, until_s in lags_s]
    marks = [StaleMark(*period_s, "server2", "server1") for period_s in marks_s]
    assert faults.with_recoveries(Propagation(lags=lags, marks=marks))[0].recovery_s == recovery_s


def recovery_with_noise(rng, usual_share, lingering_share, lingers_s):
    """Return the recovery from a crash, at 20 requests a second of which a share has a symptom even without faults."""
    faults = Faults()
    for sent_s in (number / 20 for number in range(20 * 160)):
        for at_s, state in ((50, "broken"), (100, "mending"), (100, "mended")):
            if sent_s == at_s:
                faults.add("crash", "server1", at_s * 10**9, 0, {"state": state})
        share = lingering_share if 50 <= sent_s < 100 + lingers_s else usual_share
        response = FAILED if rng.random() < share else BOOKED
        take(faults.symptoms, sent_s, response)
    return faults.longest_recovery_s(Propagation())


@pytest.mark.parametrize(("usual_share", "lingering_share"), [(0.01, 0.3), (0.25, 1)])
def test_a_recovery_ends_when_symptoms_are_as_frequent_as_without_faults(usual_share, lingering_share):
    rng = Random(1)
    for lingers_s in (0, 0, 0, 5, 30):
        found_s = recovery_with_noise(rng, usual_share, lingering_share, lingers_s)
        assert found_s == pytest.approx(lingers_s, abs=2)
