"""The notes at the head of a report: which limits and defaults changed the run's answer, and the keys that change them."""

from collections.abc import Iterator

from sim.report.mode_notes import mode_notes
from sim.report.model import Note
from sim.report.run_files import RunFiles
from sim.report.wording import money, power


def notes_of(files: RunFiles) -> list[Note]:
    """Return the notes about a run, warnings first."""
    return sorted([*mode_notes(files), *_about_chargers(files)], key=lambda note: not note.is_warning)


def _about_chargers(files: RunFiles) -> Iterator[Note]:
    """Yield the defaults of chargers that the scenario describes. A replay takes what it needs from its file."""
    network = files.scenario.network
    if files.scenario.fleet.replay is not None:
        return
    has_scattered = network.points_per_node is not None and len(network.points_files) < len(network.node_ids)
    kinds = [kind for path, kind in network.charger_kinds() if has_scattered or path[0] != "kinds"]
    if (kind := next((each for each in kinds if "max_power_w" not in each.model_fields_set), None)) is not None:
        text = f"Chargers without max_power_w have the default of {power(kind.max_power_w)}."
        yield Note(key="max_power_w", text=text, is_warning=False)
    if (kind := next((each for each in kinds if "price_per_kwh_minor" not in each.model_fields_set), None)) is not None:
        price = money({network.currency or "BRL": kind.price_per_kwh_minor})
        text = f"Chargers without price_per_kwh_minor have the default of {price} per kWh."
        yield Note(key="price_per_kwh_minor", text=text, is_warning=False)
