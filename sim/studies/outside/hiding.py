"""Keeps passwords and tokens out of recorded requests, because reports get passed around."""

import re

HIDDEN = "***"
SECRET_HEADER = re.compile("auth|api|token|cookie|secret|session|password", re.IGNORECASE)
_IN_NAME = "passw|pwd|senha|secret|segredo|token|jwt|credential|api[_-]?key|session"
_WHOLE_NAME = "pass|pw|pin|key"
_NAME = rf"(?:[\w-]{{0,30}}(?:{_IN_NAME})[\w-]{{0,30}}|{_WHOLE_NAME})"
_HINT = re.compile(f"{_IN_NAME}|{_WHOLE_NAME}")
"""A quick search in lower case, which spares most texts the two slow searches below."""
_IN_JSON = re.compile(rf'("{_NAME}"\s*:\s*)("(?:[^"\\]|\\.)*"?|\d+)', re.IGNORECASE)
_IN_FORM = re.compile(rf"(?<![\w-])({_NAME}=)([^&\s\"]*)", re.IGNORECASE)
_WORD = re.compile(r"[\w.~+-]{4,}")
_TOKEN_CHARS = 12
"""Length from which a secret is hidden anywhere in a request. A shorter secret may also be the name of a route."""


class Secrets:
    """Recognises secrets by the names of fields and headers, and remembers the values to hide later occurrences."""

    def __init__(self) -> None:
        self._words: set[str] = set()

    def hide(self, text: str, *, is_response: bool) -> str:
        """Return a path or a body without secrets. Responses may quote the request."""
        if _HINT.search(text.lower()):
            text = _IN_JSON.sub(lambda found: f'{found[1]}"{self._remember(found[2])}"', text)
            text = _IN_FORM.sub(lambda found: found[1] + self._remember(found[2]), text)
        if not self._words:
            return text
        shortest = 0 if is_response else _TOKEN_CHARS
        return _WORD.sub(lambda word: HIDDEN if word[0] in self._words and len(word[0]) >= shortest else word[0], text)

    def hide_headers(self, headers: dict[str, str]) -> dict[str, str]:
        """Return headers with the values of secret headers hidden."""
        return {name: self._remember(value) if SECRET_HEADER.search(name) else value for name, value in headers.items()}

    def _remember(self, secret: str) -> str:
        self._words.update(_WORD.findall(secret.removeprefix("Bearer ")))
        return HIDDEN
