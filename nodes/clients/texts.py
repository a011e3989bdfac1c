"""Texts of the command line and the terminal application: the part ``terminal`` of ``nodes/web/static/texts``.

``{name}`` is a placeholder. A text that the web client has too is a link, written as in Vue I18n: ``@:key`` is the web
client's text, and ``@.phrase:key`` is that text without its first capital and its full stop.
"""

from pathlib import Path

import orjson

_FOLDER = Path(__file__).parents[1] / "web" / "static" / "texts"


def as_phrase(sentence: str) -> str:
    """Return a sentence or label as a part of a line: "It has stopped." -> "it has stopped"."""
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
    """Return the English and the Portuguese text of a key, or None for an unknown one."""
    return TEXTS.get(key)
