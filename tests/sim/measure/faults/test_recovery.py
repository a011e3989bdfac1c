"""What the drivers' responses say about the recovery from a fault that ends at second 100."""

from random import Random

import pytest

from sim.measure.faults.effects import Faults
from sim.measure.faults.recovery import Symptoms

FRESH = {"status": 200, "value": {"count": 3, "stale": 0}}
STALE = {"status": 200, "value": {"count": 3, "stale": 1}}
PARTIAL = {"status": 200, "value": {"count": 3, "missing": 1}}
BOOKED = {"status": 201}
BUSY = {"status": 429}
FAILED = {"status": 503}
AT_111_S = {"time_ns": 111 * 10**9}


def take(symptoms, sent_s, response):
    """Add a response, which comes at once unless it has a time."""
    symptoms.take(sent_s, {"time_ns": sent_s * 1e9} | response, is_decided=response["status"] < 429)


@pytest.mark.parametrize(
    ("kind", "responses", "crash_s", "recovery_s"),
    [
        ("partition", {}, None, None),
        ("partition", {99: FAILED, 101: FRESH}, None, 1),
        ("partition", {101: FRESH, 120: STALE, 121: BOOKED, 122: FRESH}, None, 22),
        ("partition", {120: PARTIAL, 122: FRESH}, None, 22),
        ("partition", {105: STALE, 140: FRESH}, None, None),
        ("partition", {101: FRESH, 105: STALE}, None, None),
        ("partition", {101: FRESH, 110: BUSY, 170: FAILED}, None, 1),
        ("partition", {103: FAILED, 104: BOOKED}, None, 4),
        ("partition", {101: FRESH, 115: FAILED, 121: FRESH}, (110, 120), 1),
        ("partition", {101: FRESH, 115: FAILED, 121: FRESH}, (90, 120), None),
        ("partition", {101: FRESH}, (90, 120), 1),
        ("partition", {90: STALE, 101: FRESH | {"node": "other"}, 108: FRESH}, None, 8),
        ("partition", {90: STALE, 101: FRESH | {"node": "other"}, 117: FRESH}, None, None),
        ("partition", {101: FRESH, 108: FAILED | AT_111_S, 121: FRESH}, (110, 120), 1),
        ("partition", {101: FRESH, 108: STALE | AT_111_S, 121: FRESH}, (110, 120), 1),
        ("partition", {101: FRESH, 109.9: FAILED, 121: FRESH}, (110, 120), 1),
        ("partition", {108: STALE, 117: FRESH}, (110, 115), 10),
        ("crash", {103: FAILED, 108: FAILED | AT_111_S}, (110, 120), 3),
        ("crash", {}, None, 0),
        ("crash", {107: FAILED}, None, 7),
        ("crash", {107: FAILED}, (90, 120), 0),
    ],
)
def test_a_recovery_is_measured_or_has_no_value(kind, responses, crash_s, recovery_s):
    faults = Faults()
    for name, node, span_s in ((kind, "server1", (50, 100)), ("crash", "server2", crash_s)):
        for state, end in (("broken", 0), ("mending", 1), ("mended", 1)) if span_s else ():
            faults.add(name, node, span_s[end] * 10**9, 0, {"state": state})
    for sent_s, response in responses.items():
        take(faults.symptoms, sent_s, response)
    assert faults.longest_recovery_s() == recovery_s


def recovery_with_noise(rng, symptom, usual_share, lingering_share, lingers_s):
    """Return the recovery from a crash, at 20 requests a second of which a share has a symptom even without faults."""
    faults = Faults()
    for sent_s in (number / 20 for number in range(20 * 160)):
        for at_s, state in ((50, "broken"), (100, "mending"), (100, "mended")):
            if sent_s == at_s:
                faults.add("crash", "server1", at_s * 10**9, 0, {"state": state})
        share = lingering_share if 50 <= sent_s < 100 + lingers_s else usual_share
        response = symptom if rng.random() < share else FRESH
        take(faults.symptoms, sent_s, response)
    return faults.longest_recovery_s()


@pytest.mark.parametrize("symptom", [STALE, FAILED])
@pytest.mark.parametrize(("usual_share", "lingering_share"), [(0.01, 0.3), (0.25, 1)])
def test_a_recovery_ends_when_symptoms_are_as_frequent_as_without_faults(symptom, usual_share, lingering_share):
    rng = Random(1)
    for lingers_s in (0, 0, 0, 5, 30):
        found_s = recovery_with_noise(rng, symptom, usual_share, lingering_share, lingers_s)
        assert found_s == pytest.approx(lingers_s, abs=2)


def test_a_stray_stale_list_of_a_busy_network_prolongs_no_recovery():
    symptoms = Symptoms()
    symptoms.note_fault()
    for number in range(600):
        take(symptoms, 100 + number / 20, STALE if number in (0, 1, 2, 400) else FRESH)
    assert symptoms.last_s(100, 200) == 100.1
