"""The change of one figure between the two sides of a comparison, and its verdict."""

from dataclasses import dataclass

from sim.measure.conclusion import Conclusion
from sim.studies.experiments.measures import Measure
from sim.studies.gate.findings import Finding
from sim.util.statistics.estimate import Estimate

BETTER = "better"
SAME = "same"
WORSE = "worse"
UNCLEAR = "unclear"


@dataclass(frozen=True, slots=True)
class Change(Conclusion):
    """One figure of one setting, before and after."""

    cell: str
    measure: Measure
    before: float
    after: float
    difference: Estimate
    """After minus before, with a confidence interval if there are replications."""
    paired: bool
    """Whether replications with the same seeds were compared in pairs."""
    verdict: str
    """``better``, ``same``, ``worse``, or ``unclear``: the difference may be chance, or is within the tolerance."""
    agreement: str | None = None
    """``agrees``, ``differs``, ``zero`` or ``depends`` (on the machine), if one side is simulated and the other side is real."""
    finding: Finding | None = None
    """The finding of the gate for load tests that this change stands for, if any."""

    @classmethod
    def of_finding(cls, cell: str, finding: Finding, verdict: str) -> Change:
        """Return a harm or a gain as a change."""
        measure = Measure(finding.name, finding.title, finding.unit, 0, finding.words)
        difference = Estimate(finding.after - finding.before, None, 1)
        return cls(cell, measure, finding.before, finding.after, difference, False, verdict, finding=finding)

    @property
    def has_moved(self) -> bool:
        """Whether a figure without a better and a worse direction differs by more than chance."""
        is_clear = self.difference.half_width is None or not self.difference.holds(0)
        return self.measure.better == 0 and self.verdict == UNCLEAR and is_clear


def verdict_of(found: Estimate, better: int, allowed: float, negligible: float) -> str:
    """Judge a difference. ``better`` is the good direction. Without an interval only the ``allowed`` size counts."""
    low, high = (found.value, found.value) if found.half_width is None else (found.low, found.high)
    if better and low * better > allowed and high * better > allowed:
        return BETTER
    if better and low * better < -allowed and high * better < -allowed:
        return WORSE
    return SAME if found.value == 0 or (-negligible <= low and high <= negligible) else UNCLEAR
