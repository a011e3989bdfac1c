"""Drops the inherited keys of ``fleet`` that a later file or an override has replaced by another key."""

from nodes.util.documents import Document
from sim.scenario.fleet import LOAD_KEYS

_REPLACED_BY = {
    "rate_per_h": ("vehicles", "rate_per_s", "users", "pause_s"),
    "rate_per_s": (*LOAD_KEYS, "pause_s"),
    "users": (*LOAD_KEYS, "arrivals"),
    "ramp": (*LOAD_KEYS, "arrivals"),
    "replay": (*LOAD_KEYS, "arrivals", "classes"),
}
"""The inherited keys that each key replaces."""


def drop_replaced_keys(document: Document) -> None:
    """Remove the replaced keys from the document. Two such keys in one file both stay, and get a warning."""
    if not isinstance(document.data, dict) or not isinstance(fleet := document.data.get("fleet"), dict):
        return
    replaced = {
        other
        for key, others in _REPLACED_BY.items()
        for other in others
        if fleet.get(key) and fleet.get(other) and _depth(document, other) > _depth(document, key)
    }
    document.data = document.data | {"fleet": {key: value for key, value in fleet.items() if key not in replaced}}


def _depth(document: Document, key: str) -> int:
    """Return through how many ``extends`` a key is inherited, or -1 if an override has set the key."""
    place, _ = document.locate(("fleet", key))
    files = [document]
    while files[-1].base is not None:
        files.append(files[-1].base)
    return next((depth for depth, file in enumerate(files) if file.path == place), -1)
