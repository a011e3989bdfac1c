"""Released names that no longer work. Nothing may be added."""

REMOVED = {
    "sim.audit.planted_bugs.bug:PlantedBug.edits": (
        "the bugs of the catalogue replace functions, so they have no edits of source lines; a program's own bugs have them"
    ),
    "sim.engine.pacing:Pacer.lateness_ns": (
        "the array grew with every event of a run; FleetClient.lateness has the distribution of the requests' lateness"
    ),
}
"""The reason, by released name."""
