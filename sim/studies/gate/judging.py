"""Applies the two rules and the totals to one setting of a load test."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from math import sqrt
from typing import NamedTuple

from sim.measure.observations import Observations
from sim.studies.gate.findings import Finding, lasting_finding, short_finding
from sim.studies.gate.lasting_harm import LastingRule
from sim.studies.gate.short_harm import short_harm
from sim.studies.gate.sources import OF_GRANTS, STALENESS, UNSERVED, WAIT, Leeway, Pairs, Source, sources_of
from sim.studies.gate.totals import machine_slowdown, worse_totals
from sim.util.wording import count, listed, numeral, percent

VIRTUAL_LEEWAY = Leeway(tolerance=0.1)
REAL_LEEWAY = Leeway(tolerance=0.5, wait_margin_ms=2)
"""No swap of blocks shows that a machine had a slower minute, so real nodes get more leeway."""
FALSE_ALARM_SHARE = 0.005
"""The share of unchanged pairs in which the lasting rule may find a harm, over all slices and settings."""
REQUESTS_MIN = 30
"""With fewer requests on a side, a comparison that finds nothing proves nothing."""
_BUSIER_MIN = 1.25
"""The factor from which the load generator was clearly slower."""
_BUSIER_MAX = 4.0
"""The largest slowdown that is put down to the machine. A slow node can make the machine busy, too."""
_OTHER_LOADS = "No lasting or severe harm showed, but the loads differ, so rate, CPU and memory were not judged."


class Played(NamedTuple):
    """One side of a comparison."""

    runs: Sequence[Observations]
    """The replications, in the order of their seeds."""
    double_bookings: int
    load_s: float


@dataclass(frozen=True, slots=True)
class Judgement:
    """The gate's verdict on one setting."""

    harms: list[Finding] = field(default_factory=list)
    gains: list[Finding] = field(default_factory=list)
    """The harms of the reverse comparison; looked for only if there is no harm."""
    doubts: list[str] = field(default_factory=list)
    """Sentences that say why the outcome is unclear."""
    scope: str = ""
    """Sentences that say what was judged, and which slowdown would have shown; empty if anything was found."""
    has_too_few: bool = False


def judge(
    before: Played, after: Played, leeway: Leeway, *, settings: int, is_real: bool, has_same_load: bool
) -> Judgement:
    """Judge one of several ``settings``. Replications beyond the number that both sides have are left out."""
    pairs = [(sources_of(early), sources_of(late)) for early, late in zip(before.runs, after.runs, strict=False)]
    forward = _Direction(before, after, pairs, pairs, FALSE_ALARM_SHARE / settings, has_same_load)
    rule = forward.lasting_rule(leeway)
    harms = list(forward.findings(rule, leeway))
    busier = machine_slowdown(before.runs, after.runs) if is_real else 1.0
    if harms and busier >= _BUSIER_MIN and all(harm.name.startswith((WAIT.name, "cpu_", "decided_")) for harm in harms):
        wider = replace(leeway, tolerance=(1 + leeway.tolerance) * min(busier, _BUSIER_MAX) - 1)
        if not any(forward.findings(forward.lasting_rule(wider), wider)):
            cause = (
                f"the load generator was {numeral(busier, 2)} times as slow too, so a busier machine may be the cause"
            )
            return Judgement(doubts=[f"{harms[0].words}. But {cause}; repeat both runs on an idle machine."])
    if harms:
        return Judgement(harms)
    if min(sum(len(run.requests.at) for run in side.runs) for side in (before, after)) < REQUESTS_MIN:
        return Judgement(has_too_few=True)
    reverse = replace(forward, baseline=after, judged=before, pairs=[(late, early) for early, late in pairs])
    gains = list(reverse.findings(reverse.lasting_rule(leeway), leeway))
    doubts = [] if has_same_load else [_OTHER_LOADS]
    return Judgement(gains=gains, doubts=doubts, scope="" if gains or doubts else _scope(pairs, rule))


@dataclass(frozen=True, slots=True)
class _Direction:
    """The question whether ``judged`` is worse than ``baseline``."""

    baseline: Played
    judged: Played
    pairs: Pairs
    """The replications, with the baseline's first."""
    shown_pairs: Pairs
    """The replications before and after, also in the reverse direction."""
    false_alarm_share: float
    has_same_load: bool

    @property
    def _sources(self) -> list[Source]:
        is_inflated = self.baseline.double_bookings > self.judged.double_bookings
        return [source for source in self.pairs[0][0] if not (is_inflated and source in OF_GRANTS)]

    def lasting_rule(self, leeway: Leeway) -> LastingRule:
        return LastingRule(self.pairs, self._sources, leeway, self.false_alarm_share)

    def findings(self, rule: LastingRule, leeway: Leeway) -> Iterator[Finding]:
        """Yield at most one finding for each source, and for each total."""
        is_reverse = self.pairs is not self.shown_pairs
        for finding in (*self._double_bookings(), *self._totals(leeway)):
            yield finding.reversed() if is_reverse else finding
        for source in self._sources:
            hits = short_harm(self.pairs, source, leeway) if source.unit else []
            if scores := rule.harmed_slices(source):
                lasting = lasting_finding(self.shown_pairs, source, scores)
                lower, higher = sorted((lasting.before, lasting.after))
                if not hits or higher > (1 + leeway.tolerance) * lower:  # an unmoved median says less than the hits
                    yield lasting
                    continue
            if hits:
                yield short_finding(hits, source, self.judged.load_s, is_gain=is_reverse)

    def _totals(self, leeway: Leeway) -> Iterator[Finding]:
        if self.has_same_load:
            yield from worse_totals(self.baseline.runs, self.judged.runs, leeway.tolerance)

    def _double_bookings(self) -> Iterator[Finding]:
        early = self.baseline.double_bookings
        late = self.judged.double_bookings
        if late - early > 3 * sqrt(early + late):  # three standard deviations of two Poisson counts
            yield Finding.of_total("double_bookings", "number of double bookings", "", early, late)


def _scope(pairs: Pairs, rule: LastingRule) -> str:
    nouns = {WAIT: "request", UNSERVED: "visit", STALENESS: "lag"}
    numbers = {noun: sum(len(after[source].at) for _, after in pairs) for source, noun in nouns.items()}
    judged = listed(count(number, noun) for noun, number in numbers.items() if number)
    if (factor := rule.smallest_slowdown()) is None:
        return f"No harm was found in {judged}. So few requests can't show a lasting slowdown; play a longer load."
    return f"No harm was found in {judged}. A lasting slowdown of {percent(factor - 1)} would have shown."
