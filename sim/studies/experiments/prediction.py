"""Sets what virtual time has predicted against what real nodes have measured, for the page, the terminal and CI."""

from sim.measure.run_metadata import VIRTUAL
from sim.report.text_table import Table
from sim.studies.experiments.comparison import Comparison
from sim.studies.experiments.figures import format_value
from sim.studies.experiments.measures import ALL_P99, OF_PREDICTION
from sim.util.wording import NOTHING, numeral

_LATENCIES = ("reserve_p50_ms", ALL_P99)


def prediction_table(found: Comparison) -> Table:
    """Return the predicted and the measured figures of the nodes; no rows unless one side is virtual and the other real."""
    names = [*OF_PREDICTION, *(_LATENCIES if found.has_one_pace else ())] if _is_prediction(found) else []
    has_settings = len({change.cell for change in found.changes}) > 1
    rows = []
    for name in names:
        for change in found.changes:
            if change.measure.name != name:
                continue
            is_predicted_first = found.modes[0] == VIRTUAL
            predicted = change.before if is_predicted_first else change.after
            measured = change.after if is_predicted_first else change.before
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
    """Return a sentence for each kind of figure that ``prediction_table`` lacks."""
    if not _is_prediction(found):
        return []
    compared = {change.measure.name for change in found.changes}
    notes = []
    if not compared.issuperset(OF_PREDICTION):
        notes.append(
            "CPU time and headroom are not compared, because a side has no load report with a figure of headroom."
        )
    if not found.has_one_pace:
        notes.append("Latency is not compared, because the real side ran at another pace; set time.scale to 1.")
    return notes


def _is_prediction(found: Comparison) -> bool:
    return found.spans_worlds and VIRTUAL in found.modes
