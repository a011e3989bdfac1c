"""Comparing names as people do."""

import unicodedata

_STROKED = str.maketrans({"ø": "o", "ł": "l", "đ": "d", "ħ": "h", "\N{LATIN SMALL LETTER DOTLESS I}": "i"})
"""Letters whose mark Unicode doesn't separate."""
_ACCENTS = dict.fromkeys(range(0x300, 0x370))
"""Not the marks of Indic scripts or kana, which make other syllables."""


def folded(name: str) -> str:
    """Return a name without case, accents and repeated spaces: ``marcia`` for ``Márcia``.

    Databases store the result (``bill.folded_driver``), so a change needs a migration.
    """
    if not name.isascii():
        bare = unicodedata.normalize("NFKD", name).casefold().translate(_ACCENTS).translate(_STROKED)
        name = unicodedata.normalize("NFC", bare)
    return " ".join(name.lower().split())
