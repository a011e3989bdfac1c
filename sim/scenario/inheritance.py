"""Drops the inherited keys that a later file or an override has replaced by another key of the same section."""

from nodes.util.documents import Document
from sim.scenario.fleet import LOAD_KEYS

_REPLACED_BY: dict[str, dict[str, tuple[str, ...]]] = {
    "fleet": {
        "rate_per_h": ("vehicles", "rate_per_s", "users", "pause_s"),
        "rate_per_s": (*LOAD_KEYS, "pause_s"),
        "users": (*LOAD_KEYS, "arrivals"),
        "ramp": (*LOAD_KEYS, "arrivals"),
        "replay": (*LOAD_KEYS, "arrivals", "classes"),
    },
    "network": {"points": ("points_per_node",), "points_per_node": ("points",)},
}
"""The inherited keys that each key replaces, by section."""


def drop_replaced_keys(document: Document) -> None:
    """Remove the replaced keys from the document. Two such keys in one file both stay, and get a warning or an error."""
    for name, replaced_by in _REPLACED_BY.items():
        if not isinstance(document.data, dict) or not isinstance(section := document.data.get(name), dict):
            continue
        replaced = {
            other
            for key, others in replaced_by.items()
            for other in others
            if section.get(key) and section.get(other) and _depth(document, name, other) > _depth(document, name, key)
        }
        document.data = document.data | {name: {key: value for key, value in section.items() if key not in replaced}}


def _depth(document: Document, section: str, key: str) -> int:
    """Return through how many ``extends`` a key is inherited, or -1 if an override has set the key."""
    place, _ = document.locate((section, key))
    files = [document]
    while files[-1].base is not None:
        files.append(files[-1].base)
    return next((depth for depth, file in enumerate(files) if file.path == place), -1)
