"""The chart of a comparison of two load tests: the observations that the verdict names, over time."""

from collections import defaultdict
from statistics import fmean

from sim.measure.latency import ALL
from sim.measure.observations import Label
from sim.measure.timeline import LatencyColumn, LatencyOverTime
from sim.report.figures.canvas import NARROW, WIDE, joined
from sim.report.figures.chart import Chart
from sim.report.figures.node_strips import strip
from sim.report.figures.percentiles import percentiles_figure
from sim.studies.experiments.comparison_sides import Side
from sim.studies.gate.findings import Finding, subject_words, values_of
from sim.studies.gate.sources import BLOCKS, WAIT, Source, block_of, sources_of
from sim.util.statistics.samples import percentile

_LEGEND = [("fill-p50", "p50"), ("fill-p99", "p99"), ("", "solid: after; dashed: before")]


def slice_chart(before: Side, after: Side, finding: Finding | None) -> Chart | None:
    """Return the chart of a finding's slice in two single runs; without a finding, of the waits of all requests."""
    assert after.report is not None
    assert after.load_s is not None
    source, label = (finding.source, finding.label) if finding and finding.source else (WAIT, ())
    early, late = (_by_block(side, source, label) for side in (before, after))
    span_s = after.load_s / after.scale
    subject = subject_words(label)
    if not source.unit:
        series = {
            name: [100 * fmean(blocks[block]) if block in blocks else None for block in range(BLOCKS)]
            for name, blocks in (("before", early), ("after", late))
        }
        return strip(after.report, f"Share of the {subject} that {source.words}", "%", series, span_s / BLOCKS, span_s)
    if not early or not late:
        return None
    title = f"The {source.words} of {subject}"
    earlier, later = (_percentiles(blocks, span_s / BLOCKS) for blocks in (early, late))
    description = f"{title} over time, before and after."
    drawings = (
        percentiles_figure(after.report, later, size, description, span_s, earlier, axis=(source.words, source.unit))
        for size in (WIDE, NARROW)
    )
    return Chart(title, _LEGEND, joined(drawings))


def _by_block(side: Side, source: Source, label: Label) -> dict[int, list[float]]:
    """Return the sorted values of each block. The last block also has what came after the load."""
    assert side.observed is not None
    blocks = defaultdict(list)
    for at, value in values_of(sources_of(side.observed), source, label):
        blocks[block_of(at)].append(value)
    return {block: sorted(blocks[block]) for block in sorted(blocks)}


def _percentiles(blocks: dict[int, list[float]], block_s: float) -> LatencyOverTime:
    columns = [
        LatencyColumn(block * block_s, len(values), *(percentile(values, share) for share in (0.5, 0.95, 0.99)))
        for block, values in blocks.items()
    ]
    return LatencyOverTime(ALL, block_s, columns)
