"""The notes at the head of a report: which limits and defaults changed the run's answer, and the keys that change them."""

from sim.report.default_notes import default_notes
from sim.report.economics_notes import economics_notes
from sim.report.input_notes import input_notes
from sim.report.mode_notes import mode_notes
from sim.report.model import Note
from sim.report.power_notes import power_notes
from sim.report.price_notes import price_notes
from sim.report.run_files import RunFiles
from sim.report.stations import station_notes


def notes_of(files: RunFiles) -> list[Note]:
    """Return the notes about a run, warnings first."""
    mode = files.recording.begin.mode
    of_stations = () if files.ocpp is None or mode == "virtual" else station_notes(files.ocpp.load)
    if mode == "ocpp" or (files.ocpp is not None and not files.recording.begin.vehicles):
        return [*of_stations, *mode_notes(files)]
    return sorted(
        [
            *of_stations,
            *input_notes(files),
            *mode_notes(files),
            *default_notes(files),
            *power_notes(files),
            *price_notes(files),
            *economics_notes(files),
        ],
        key=lambda note: not note.is_warning,
    )
