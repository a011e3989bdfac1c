"""The problem types of the API (RFC 9457), as defined in ``problem_types.json``.

Answers, both clients and the documentation derive from this file. ``title`` is the API's own, ``en`` and ``pt`` are the
texts for drivers and operators; without ``en`` the title is used. The clients fill in these values:

==============  ================================================================
``{when}``      the moment that the refusal names
``{span}``      the shortest or longest time for which the point can be reserved
``{taken}``     the window that is taken
``{most}``      how many reservations a driver may hold
``{nodes}``     the nodes that the caller's token is for
``{detail}``    which fields are wrong, after a colon; nothing when not known
==============  ================================================================
"""

import json
from dataclasses import dataclass
from pathlib import Path

TYPE_PREFIX = "urn:recarga:problem:"


@dataclass(frozen=True, slots=True)
class ProblemType:
    """A problem type.

    ``outcome`` is ``none`` (nothing was or will be done) or ``unknown`` (retry with the same key).
    """

    slug: str
    status: int
    title: str
    outcome: str = "none"
    en: str = ""
    pt: str = ""

    @property
    def uri(self) -> str:
        """The problem's ``type``."""
        return TYPE_PREFIX + self.slug


def _read() -> dict[str, ProblemType]:
    data = json.loads(Path(__file__).with_suffix(".json").read_text(encoding="utf-8"))
    return {slug: ProblemType(slug, **{"en": f"{entry['title']}."} | entry) for slug, entry in data.items()}


PROBLEM_TYPES = _read()
"""All problem types by slug, the last part of the type's URI, in the order of the documentation."""
