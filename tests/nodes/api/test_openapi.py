"""The OpenAPI document, and the node compared with it: schemathesis sends valid and invalid requests."""

import asyncio
import sys
import threading
from importlib.util import find_spec
from pathlib import Path

import orjson
import pytest
from fastapi.routing import APIRoute

from nodes.runtime.api_documents.openapi import openapi_document
from tests.nodes.running import Client

COMMITTED = Path(__file__).parents[3] / "docs" / "openapi.json"
DOCUMENT = orjson.loads(COMMITTED.read_bytes())
OPERATIONS = [
    pytest.param(operation, id=f"{method} {path}")
    for path, methods in DOCUMENT["paths"].items()
    for method, operation in methods.items()
]
CHECKS = (
    "not_a_server_error",
    "status_code_conformance",
    "content_type_conformance",
    "response_headers_conformance",
    "response_schema_conformance",
    "unsupported_method",
)
SETTINGS = """
# With other methods than POST, this path means the reservation with the id "weekly". That id is invalid: 422, not 405.
[[operations]]
include-path = "/v1/reservations/weekly"
phases.coverage.enabled = false
"""


@pytest.mark.slow
def test_the_committed_document_is_up_to_date() -> None:
    """``make schemas`` writes it."""
    assert openapi_document() == COMMITTED.read_bytes()


@pytest.mark.parametrize("operation", OPERATIONS)
def test_every_operation_is_described(operation: dict[str, object]) -> None:
    """With a readable id, a summary, a description, and its problems."""
    assert str(operation["operationId"]).isidentifier()
    assert operation["summary"]
    assert operation["description"]
    assert operation["responses"]


def test_every_schema_has_a_plain_name() -> None:
    """If two models share a name, pydantic prefixes both with their modules, and generated clients inherit those names."""
    assert [name for name in DOCUMENT["components"]["schemas"] if "__" in name] == []


def test_every_required_field_of_a_request_has_an_example() -> None:
    """At /docs, people can send the examples."""
    schemas = DOCUMENT["components"]["schemas"]
    for name in ("PointBody", "ReservationBody", "PlugInBody", "MeterBody", "ReservaBody", "PontoBody"):
        for field in schemas[name].get("required", ()):
            described = schemas[name]["properties"][field]
            known = described.get("examples") or described.get("$ref") or described.get("enum")
            assert known, f"{name}.{field}"


@pytest.mark.long
@pytest.mark.skipif(find_spec("schemathesis") is None, reason="schemathesis is not installed")
@pytest.mark.nightly_except("short")
@pytest.mark.parametrize(
    ("phases", "examples"), [("examples,fuzzing", 2), ("examples,coverage,fuzzing,stateful", 8)], ids=["short", "full"]
)
async def test_the_node_conforms_to_its_document(client: Client, tmp_path: Path, phases: str, examples: int) -> None:
    """No 5xx, and no response, header or content type that is not documented."""
    await client.create()
    made = await client.reserve(60)
    assert made.status == 201
    document = await client.get("/openapi.json")  # the first request builds it, and Schemathesis waits only 10 s
    assert document.status == 200
    (tmp_path / "schemathesis.toml").write_text(SETTINGS)
    process = await asyncio.create_subprocess_exec(
        sys.executable,
        "-c",
        "from schemathesis.cli import schemathesis; schemathesis()",
        "run",
        f"{client.url}/openapi.json",
        "--checks",
        ",".join(CHECKS),
        "--exclude-path",
        "/v1/events",  # a stream that does not end
        "--phases",
        phases,
        "--max-examples",
        str(examples),
        "--seed",
        "1",
        "--warnings",
        "off",
        "--generation-database",
        "none",
        cwd=tmp_path,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.STDOUT,
    )
    output, _ = await process.communicate()
    assert process.returncode == 0, output.decode()[-8_000:]
    assert client.node.actor.journal.failure is None


async def test_no_operation_is_analysed_in_the_thread_that_builds_the_document(client: Client, monkeypatch) -> None:
    """A first request on the loop would analyse the operation a second time, and the document would fail with 500."""
    threads = set()

    def analysed(*arguments, **options):
        threads.add(threading.current_thread())
        return APIRoute(*arguments, **options)

    monkeypatch.setattr("nodes.api.operations.APIRoute", analysed)
    assert (await client.get("/docs/operators.json")).status == 200
    assert threads == {threading.current_thread()}
