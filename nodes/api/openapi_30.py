"""Conversion of the node's OpenAPI 3.1 documents to 3.0, for ``/docs`` only.

Swagger UI needs more than twice the time for 3.1: https://github.com/swagger-api/swagger-ui/issues/10748
"""

from typing import Any

from nodes.domain.json_object import Json

_NULL = {"type": "null"}
_LEFT_OUT = ("propertyNames", "patternProperties")
"""Constraints that 3.0 doesn't know. Without them, a schema accepts more values than the node does."""


def as_openapi_30(document: Json) -> Json:
    """Return a copy of a document in version 3.0."""
    schemas = {name: _schema(schema) for name, schema in document["components"]["schemas"].items()}
    converted = document | {
        "openapi": "3.0.3",
        "paths": _with_converted_schemas(document["paths"]),
        "components": document["components"] | {"schemas": schemas},
    }
    if licence := document.get("info", {}).get("license"):  # 3.0 doesn't know a licence's ``identifier``
        converted["info"] = document["info"] | {"license": {"name": licence["name"]}}
    return converted


def _with_converted_schemas(value: Any) -> Any:
    if isinstance(value, list):
        return [_with_converted_schemas(item) for item in value]
    if isinstance(value, dict):
        return {key: _schema(item) if key == "schema" else _with_converted_schemas(item) for key, item in value.items()}
    return value


def _schema(schema: Json) -> Json:
    if _NULL in schema.get("anyOf", ()):
        return _schema(_without_null(schema)) | {"nullable": True}
    converted: Json = {}
    for keyword, value in schema.items():
        match keyword:
            case "properties":
                converted[keyword] = {name: _schema(field) for name, field in value.items()}
            case "items" | "additionalProperties" if isinstance(value, dict):
                converted[keyword] = _schema(value)
            case "anyOf" | "oneOf" | "allOf":
                converted[keyword] = [_schema(option) for option in value]
            case "prefixItems":
                converted["items"] = {"anyOf": [_schema(item) for item in value]}
            case "$ref" if len(schema) > 1:  # 3.0 ignores the siblings of a reference
                converted["allOf"] = [{keyword: value}]
            case "const":
                converted["enum"] = [value]
            case "examples":
                converted["example"] = value[0]
            case "exclusiveMinimum" | "exclusiveMaximum":
                converted[keyword.removeprefix("exclusive").lower()] = value
                converted[keyword] = True
            case _ if keyword not in _LEFT_OUT:
                converted[keyword] = value
    return converted


def _without_null(schema: Json) -> Json:
    options = [option for option in schema["anyOf"] if option != _NULL]
    rest = {keyword: value for keyword, value in schema.items() if keyword != "anyOf"}
    is_single_type = len(options) == 1 and "$ref" not in options[0]
    return (options[0] if is_single_type else {"anyOf": options}) | rest
