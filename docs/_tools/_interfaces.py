"""Indexes of the HTTP API and the MQTT topics, from the committed OpenAPI and AsyncAPI documents."""

import json
from collections.abc import Iterator
from pathlib import Path

from docs._tools._markdown import prose, table

_DOCS = Path(__file__).resolve().parents[1]


def http_api() -> Iterator[str]:
    """Yield the paragraphs of the HTTP API's page."""
    yield "# HTTP API"
    yield (
        "Every operation, with the [roles](security.md#permissions) that may call it. Parameters, bodies and examples are in\n"
        "[openapi.json](../openapi.json), which every node shows at `/docs`. See also the\n"
        "[guide to the API](../guides/use_the_http_api.md) and the [errors](errors.md)."
    )
    tags: dict[str, list[tuple[str, ...]]] = {}
    for path, operations in json.loads((_DOCS / "openapi.json").read_bytes())["paths"].items():
        for method, operation in operations.items():
            roles = ", ".join(operation["x-roles"]) or "needs no token"
            row = f"`{method.upper()} {path}`", operation["summary"], roles
            tags.setdefault(operation.get("tags", ["other"])[0], []).append(row)
    for tag, rows in sorted(tags.items()):
        yield f"## {tag[0].upper()}{tag[1:]}"
        yield table(("operation", "purpose", "roles"), rows)


def mqtt_topics() -> Iterator[str]:
    """Yield the paragraphs of the page on MQTT topics."""
    document = json.loads((_DOCS / "asyncapi.json").read_bytes())
    yield "# MQTT topics"
    yield from map(prose, document["info"]["description"].strip().split("\n\n"))
    yield "[asyncapi.json](../asyncapi.json) has the schema and an example of each payload."
    for operation in document["operations"].values():
        if operation["action"] == "send":
            channel = document["channels"][operation["channel"]["$ref"].rpartition("/")[2]]
            mqtt = operation["bindings"]["mqtt"]
            yield f"## {channel['title']}"
            yield f"`{channel['address']}`, QoS {mqtt['qos']}, {'retained' if mqtt.get('retain') else 'not retained'}"
            yield prose(channel["description"])
