"""Keeps the ids apart that Recarga makes from a name, or from a point's number within its station."""

from collections import defaultdict
from itertools import count

from nodes.features.points_files.context import Notes
from nodes.features.points_files.draft import Draft

_STEM_CHARS = 56
"""Length of an id that leaves room for a number."""


def separate_ids(drafts: list[Draft], notes: Notes) -> None:
    """Give a free id to each point whose id another point has by accident. An id that the file repeats stays repeated."""
    with_ids = [draft for draft in drafts if isinstance(draft.fields.get("id"), str)]
    taken = {draft.fields["id"] for draft in with_ids}
    numbers: defaultdict[str, count[int]] = defaultdict(lambda: count(2))
    claims: defaultdict[str, dict[object, str]] = defaultdict(dict)
    """For each wanted id, the id that each claimant has got."""
    # The file's own ids go first. Where repeats are left out, nodes already know the first point by that id.
    for draft in sorted(with_ids, key=lambda draft: draft.id_made_from is not None and not draft.is_public):
        wanted = str(draft.fields["id"])
        if claims[wanted] and draft.id_made_from not in claims[wanted]:
            stem = wanted[:_STEM_CHARS].rstrip("-")
            free = next(slug for number in numbers[stem] if (slug := f"{stem}-{number}") not in taken)
            claims[wanted][draft.id_made_from] = free
            notes.add("points whose id is taken get a further number", free)
        draft.fields["id"] = claims[wanted].setdefault(draft.id_made_from, wanted)
