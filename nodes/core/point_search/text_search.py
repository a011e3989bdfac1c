"""Search by text: a point matches if each word occurs in the name, address, id, company or connector.

Case and accents don't count. A number counts only in the name, the address, and the id without its node, because many
points share the other parts. The web client has the same rule in ``matches`` (``js/core/point_text.js``).
"""

import re

from nodes.domain.point import Connector, PointSpec
from nodes.util.names import folded

TEXT_CHARS_MAX = 100
"""Maximum length of a search text."""
_CONNECTOR_NAMES: dict[str | None, str] = {
    Connector.IEC_62196_T2: "Type 2 Tipo 2",
    Connector.IEC_62196_T2_COMBO: "CCS 2",
    Connector.IEC_62196_T1: "Type 1 Tipo 1",
    Connector.IEC_62196_T1_COMBO: "CCS 1",
    Connector.CHADEMO: "CHAdeMO",
    Connector.GBT_AC: "GB/T AC",
    Connector.GBT_DC: "GB/T DC",
    Connector.SAE_J3400: "NACS",
    Connector.MCS: "MCS",
}
"""The names of connectors as shown by the web client, in both languages."""
_CONNECTOR_WITH_NUMBER = re.compile(r"\b(type|tipo|ccs)\s+(?=[0-9])")
_NUMBER = re.compile("[0-9]+")


class PointTexts:
    """The searchable texts of points, with case and accents removed beforehand.

    This folding takes a hundred times as long as a comparison.
    """

    def __init__(self) -> None:
        self._texts: dict[str, str] = {}
        """Two lines for each point: the point's own parts, and the parts that the point may share with others."""
        self._hashes: dict[str, int] = {}
        """Hashes of the texts before folding. Most changes of a point leave the text unchanged."""

    def put(self, point_id: str, spec: PointSpec) -> None:
        """Add or update a point."""
        connector = _CONNECTOR_NAMES.get(spec.connector, spec.connector_label)
        own = (spec.name, spec.location.address, point_id.partition(".")[2])
        shared = (point_id, spec.company, connector)
        parts = (own, shared)
        if self._hashes.get(point_id) != hash(parts):
            self._hashes[point_id] = hash(parts)
            self._texts[point_id] = f"{_text_of(own)}\n{_text_of(shared)}"

    def discard(self, point_id: str) -> None:
        """Remove a point, if present."""
        self._texts.pop(point_id, None)
        self._hashes.pop(point_id, None)

    def matching(self, text: str) -> set[str]:
        """Return the ids of the points matching the text."""
        found = self._texts
        for word in sorted(set(_text_of((text,)).split()), key=len, reverse=True):  # long words leave the fewest
            found = {point_id: known for point_id, known in found.items() if word in known}
            if _NUMBER.fullmatch(word):
                found = {point_id: known for point_id, known in found.items() if known.index(word) < known.rindex("\n")}
        return set(found)


def _text_of(parts: tuple[str | None, ...]) -> str:
    """Join texts in one line, without case and accents, and with a connector's name such as "Type 2" as one word."""
    words = folded(" ".join(filter(None, parts))).split()
    return _CONNECTOR_WITH_NUMBER.sub(r"\1", " ".join(words))
