"""Compares the audit of a run in one part with its audit in three parts."""

from collections import Counter

from sim.audit import audit
from sim.audit.verdicts import VIOLATIONS_KEPT


def findings_of(result):
    """Return what an audit has found, regardless of the order. Beyond the listed violations, only their number counts."""
    found = {}
    for name, promise in result.to_json().items():
        is_listed = promise["violation_count"] <= VIOLATIONS_KEPT
        stories = Counter("\n".join(violation["story"]) for violation in promise["violations"]) if is_listed else None
        found[name] = promise | {"violations": stories, "note": sorted((promise["note"] or "").split("; "))}
    return found


def audited_both_ways(folder):
    """Return the result of an audit in one part, after checking that three parts give the same findings."""
    whole = audit(folder, parts=1)
    assert findings_of(audit(folder, parts=3)) == findings_of(whole)
    return whole
