"""Sets what virtual time has predicted against what real nodes have measured, for the page, the terminal and CI."""

from sim.measure.run_metadata import VIRTUAL
from sim.report.text_table import Table
from sim.studies.experiments.changes import Change
from sim.studies.experiments.comparison import Comparison
from sim.studies.experiments.figures import format_value
from sim.studies.experiments.measures import ALL_P99, CPU_PER_REQUEST, OF_PREDICTION
from sim.util.wording import NOTHING, numeral, percent

_LATENCIES = ("reserve_p50_ms", ALL_P99)
_MISS_MAX = 0.25
"""Share by which a fitting CPU profile may miss the measured CPU time."""


def prediction_table(found: Comparison) -> Table:
    """Return the predicted and the measured figures of the nodes; no rows unless one side is virtual and the other real."""
    names = [*OF_PREDICTION, *(_LATENCIES if found.has_one_pace else ())] if _is_prediction(found) else []
    has_settings = len({change.cell for change in found.changes}) > 1
    rows = []
    for name in names:
        for change in found.changes:
            if change.measure.name != name:
                continue
            predicted, measured = _predicted_and_measured(found, change)
            rows.append(
                [
                    f"{change.cell}: {change.measure.title}" if has_settings else change.measure.title,
                    format_value(change.measure, predicted),
                    format_value(change.measure, measured),
                    numeral(predicted / measured, 2) if measured else NOTHING,
                ]
            )
    return Table("Predicted and measured", ["Figure", "Predicted", "Measured", "Predicted / measured"], rows)


def prediction_notes(found: Comparison) -> list[str]:
    """Return a sentence if the CPU profile doesn't fit, and for each kind of figure that ``prediction_table`` lacks."""
    if not _is_prediction(found):
        return []
    compared = {change.measure.name for change in found.changes}
    notes = []
    cpu_times_ms = (
        _predicted_and_measured(found, change) for change in found.changes if change.measure.name == CPU_PER_REQUEST
    )
    if any(abs(predicted - measured) > _MISS_MAX * measured for predicted, measured in cpu_times_ms):
        notes.append(
            f"The predicted CPU time is off by more than {percent(_MISS_MAX)}; recarga calibrate measures a machine."
        )
    if not compared.issuperset(OF_PREDICTION):
        notes.append(
            "CPU time and headroom are not compared, because a side has no load report with a figure of headroom."
        )
    if not found.has_one_pace:
        notes.append("Latency is not compared, because the real side ran at another pace; set time.scale to 1.")
    return notes


def _predicted_and_measured(found: Comparison, change: Change) -> tuple[float, float]:
    return (change.before, change.after) if found.modes[0] == VIRTUAL else (change.after, change.before)


def _is_prediction(found: Comparison) -> bool:
    return found.spans_worlds and VIRTUAL in found.modes
