"""Changes to FastAPI's OpenAPI document that generators of clients need."""

from math import inf
from typing import Any

from nodes.domain.json_object import Json

_INT32_MAX = 2**31 - 1


def fit_for_generators(document: Json) -> None:
    """Change a document in place."""
    _mark_long_integers(document)
    for methods in document["paths"].values():
        for operation in methods.values():
            _drop_null(operation.get("requestBody", {}))


def _mark_long_integers(part: Any) -> None:
    """Give the format ``int64`` to every integer of a document, unless the integer's bounds fit 32 bits.

    Generators of typed languages take 32 bits for an integer without a format.
    """
    if isinstance(part, dict):
        if part.get("type") == "integer":
            fits = part.get("minimum", -inf) >= -_INT32_MAX and part.get("maximum", inf) <= _INT32_MAX
            if not fits:
                part["format"] = "int64"
        _mark_long_integers(list(part.values()))
    elif isinstance(part, list):
        for item in part:
            _mark_long_integers(item)


def _drop_null(body: Json) -> None:
    """Describe an optional body by its model alone. With ``null`` as a choice, a Python client can't omit the body."""
    for content in body.get("content", {}).values():
        match content["schema"]:
            case {"anyOf": [model, {"type": "null"}]}:
                content["schema"] = model
