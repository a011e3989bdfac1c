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
    """The numbers that haven't been tried as a suffix, by the id's stem."""
    claims: defaultdict[str, dict[object, str]] = defaultdict(dict)
    """The granted ids, by wanted id and claimant. A claimant is what an id was made from, or None for the file's own id."""

    def next_free_id(wanted: str) -> str:
        stem = wanted[:_STEM_CHARS].rstrip("-")
        numbered_ids = (f"{stem}-{number}" for number in numbers[stem])
        return next(numbered for numbered in numbered_ids if numbered not in taken)

    for draft in sorted(with_ids, key=_may_give_way):
        wanted = str(draft.fields["id"])
        claimant = draft.id_made_from
        granted = claims[wanted]
        if not granted:
            granted[claimant] = wanted
        elif claimant not in granted:
            granted[claimant] = next_free_id(wanted)
            notes.add("points whose id is taken get a further number", granted[claimant])
        draft.fields["id"] = granted[claimant]


def _may_give_way(draft: Draft) -> bool:
    """Whether a point claims its id after the others, because the id is made up.

    A public register's points keep their order, because nodes already know the first point by that id.
    """
    return draft.id_made_from is not None and not draft.is_public
