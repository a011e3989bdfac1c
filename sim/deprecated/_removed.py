"""Released names that no longer work. Nothing may be added."""

REMOVED = {
    "sim.audit.planted_bugs.bug:PlantedBug.edits": (
        "the bugs of the catalogue replace functions, so they have no edits of source lines; a program's own bugs have them"
    ),
}
"""The reason, by released name."""
