"""Words a harm in the figures that users know: medians, counts and times, and not the rules' thresholds."""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from sim.measure.observations import Label
from sim.studies.gate.lasting_harm import Slice
from sim.studies.gate.short_harm import Hit
from sim.studies.gate.sources import BLOCKS, ERRORS, Pairs, Run, Source
from sim.util.statistics.samples import percentile
from sim.util.wording import count, duration, figure, percent

_TAG_WORDS = {"class": "of the class", "node": "sent to", "owner": "for the points of", "point": "at"}
_TAG_SCORE_SHARE = 0.8
"""A tag is named if it has nearly the score of its whole kind."""


@dataclass(frozen=True, slots=True)
class Finding:
    """One harm, or one gain."""

    name: str
    """A name for programs, such as ``wait_ms:accepted reserve:node.server2``."""
    title: str
    unit: str
    before: float
    after: float
    words: str
    """A sentence, without its full stop."""
    source: Source | None = None
    """None for a figure of the whole run."""
    label: Label = ()
    """The kind and the tags that all observations of the finding share."""

    @classmethod
    def of_total(cls, name: str, title: str, unit: str, before: float, after: float) -> Finding:
        """Return the finding about a figure of the whole run."""
        was, now = (
            percent(value) if unit == "share" else f"{figure(value)} {unit}".strip() for value in (before, after)
        )
        return cls(name, title, unit, before, after, f"The {title} went from {was} to {now}")

    def reversed(self) -> Finding:
        """Return a finding of ``of_total`` with the two sides exchanged."""
        return self.of_total(self.name, self.title, self.unit, self.after, self.before)


def values_of(run: Run, source: Source, label: Label) -> Iterator[tuple[float, float]]:
    """Yield the time and the value of each observation that has all parts of a label."""
    series = run[source]
    wanted = {index for index, own in enumerate(series.labels) if set(label).issubset(own)}
    return ((series.at[row], series.value[row]) for row, index in enumerate(series.label) if index in wanted)


def lasting_finding(pairs: Pairs, source: Source, scores: Mapping[Slice, float]) -> Finding:
    """Describe the clearest of a source's slices that differ. ``pairs`` are in the order in which they are shown."""
    label = _clearest(scores)
    early, late = (
        sorted(value for run in side for _, value in values_of(run, source, label)) for side in zip(*pairs, strict=True)
    )
    subject = subject_words(label)
    if source.unit:
        before = percentile(early, 0.5)
        after = percentile(late, 0.5)
        title = f"median {source.words} of {subject}"
        medians = f"{figure(before)} to {figure(after)} {source.unit}"
        tails = f"{figure(percentile(early, 0.99))} to {figure(percentile(late, 0.99))} {source.unit}"
        words = f"The {title} went from {medians}, and the p99 from {tails}"
    else:
        before = sum(early) / len(early)
        after = sum(late) / len(late)
        title = f"{subject} that {source.words}"
        words = (
            f"{sum(late):,.0f} of {len(late):,} {subject} {source.words}; before, {sum(early):,.0f} of {len(early):,}"
        )
    if others := len({kind for kind, _ in scores}) - 1:
        words += f". The same holds for {count(others, 'other kind')} of request"
    return Finding(":".join((source.name, *label)), title, source.unit or "share", before, after, words, source, label)


def _clearest(scores: Mapping[Slice, float]) -> Label:
    """Return the kind with the highest score, and the tag that sets the harm apart, if there is one."""
    kind, strongest = max(scores, key=scores.__getitem__)
    tags = {tag: score for (own_kind, tag), score in scores.items() if own_kind == kind}
    if (of_kind := tags.pop("", None)) is None:
        return kind, strongest
    values = Counter(map(_tag_name, tags))
    apart = [tag for tag, score in tags.items() if values[_tag_name(tag)] == 1 and score >= _TAG_SCORE_SHARE * of_kind]
    return (kind, max(apart, key=tags.__getitem__)) if apart else (kind,)


def _tag_name(tag: str) -> str:
    return tag.partition(".")[0] if "." in tag else "route"


def short_finding(hits: Sequence[Hit], source: Source, load_s: float, *, is_gain: bool) -> Finding:
    """Describe a short harm by its drivers, its time, and the tags that its observations share."""
    label = [part for part in hits[0].label if all(part in hit.label for hit in hits)]
    subject = subject_words(_narrowest(label))
    lowest = min(hits).value
    highest = max(hits).value
    worst_before = max(hit.worst_before for hit in hits)
    when = _period_words(min(hit.at for hit in hits), max(hit.at for hit in hits), load_s)
    failures = sum(hit.label[0].startswith(ERRORS) for hit in hits)
    if failures == len(hits) and lowest == highest:  # the timeout only stands for the failures
        met = f"drivers' {subject} failed"
        calm = "none failed around that time"
    else:
        values = " to ".join(dict.fromkeys(map(figure, (lowest, highest))))
        met = source.met.format(values=f"{values} {source.unit}", subject=subject)
        calm = f"at most {figure(worst_before)} {source.unit} around that time"
        if failures:
            met = f"drivers' {subject} failed, or took up to {figure(highest)} {source.unit},"
            calm += ". A failure counts as the whole timeout"
    victims = f"{len(hits):,} {met} {when}"
    words = f"Before, {victims}; now, {calm}" if is_gain else f"{victims}; before, {calm}"
    title = f"worst {source.words} of {subject} {when}"
    before, after = (highest, worst_before) if is_gain else (worst_before, highest)
    return Finding(f"worst_{source.name}", title, source.unit, before, after, words, source, label)


def _period_words(first: float, last: float, load_s: float) -> str:
    """Return a period, given in shares of the load's duration."""
    if last - first <= 2 / BLOCKS:
        return f"at about {duration(first * load_s)}"
    return f"from {duration(first * load_s)} to {duration(last * load_s)}"


def _narrowest(label: Label) -> Label:
    """Return a label without the tags that a shared point makes needless."""
    has_point = any(part.startswith("point.") for part in label)
    return [part for part in label if not (has_point and part.startswith(("node.", "owner.", "local", "forwarded")))]


def subject_words(label: Iterable[str]) -> str:
    """Return the observations with a label in words: ``accepted reserve requests sent to server2``."""
    before = []
    after = []
    for part in label:
        tag, _, value = part.partition(".")
        if value:
            after.append(f"{_TAG_WORDS[tag]} {value}")
        else:
            before.append(part.replace("_", " "))
    noun = next((f"{kind}s" for kind in ("visit", "view") if kind in before), None)
    return " ".join([noun, *after] if noun else [*reversed(before), "requests", *after])
