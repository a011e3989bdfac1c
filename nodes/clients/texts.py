"""Texts of the command line and the terminal application: the part ``terminal`` of ``nodes/web/static/texts``.

``{name}`` is a placeholder. A text shared with the web client is a link, written as in Vue I18n: ``@:key`` is the web
client's text, and ``@.phrase:key`` is the same text without the first capital and the full stop.
"""

from pathlib import Path

import orjson

_FOLDER = Path(__file__).parents[1] / "web" / "static" / "texts"


def as_phrase(sentence: str) -> str:
    """Return a sentence or label in a form that fits into a line: without the first capital and the full stop."""
    return sentence[0].lower() + sentence[1:].removesuffix(".")


def _read(language: str) -> dict[str, str]:
    parts = orjson.loads((_FOLDER / f"{language}.json").read_bytes())
    of_web = parts["first_visit"] | parts["later"]
    texts: dict[str, str] = parts["terminal"]
    for key, text in texts.items():
        match text.split(":"):
            case "@", linked:
                texts[key] = of_web[linked]
            case "@.phrase", linked:
                texts[key] = as_phrase(of_web[linked])
    return texts


_PORTUGUESE = _read("pt")
TEXTS: dict[str, tuple[str, str]] = {key: (text, _PORTUGUESE[key]) for key, text in _read("en").items()}


def find_text(key: str) -> tuple[str, str] | None:
    """Return the English and the Portuguese text of a key, or None for an unknown key."""
    return TEXTS.get(key)
