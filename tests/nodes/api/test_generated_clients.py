"""Real generators read a node's OpenAPI document. The quick tests keep what OpenAPI Generator demands for Java."""

import asyncio
import os
import shutil
import subprocess
from collections import Counter
from pathlib import Path

import orjson
import pytest

from tests.nodes.attacks.network import network

COMMITTED = Path(__file__).parents[3] / "docs" / "openapi.json"
DOCUMENT = orjson.loads(COMMITTED.read_bytes())
TYPESCRIPT_APP = """
import type { operations } from "./recarga";
type Responses = operations["reserve"]["responses"];
export const end = (reservation: Responses[201]["content"]["application/json"]): number => reservation.end_ms;
// @ts-expect-error
export type Untyped = Responses[200];
"""


def mappings(value):
    if isinstance(value, dict):
        yield value
        value = list(value.values())
    if isinstance(value, list):
        for part in value:
            yield from mappings(part)


def test_the_document_has_no_reserved_or_unknown_keyword():
    keys = {key for mapping in mappings(DOCUMENT) for key in mapping}
    assert not [key for key in keys if key.startswith(("x-oai-", "x-oas-")) or key in ("itemSchema", "ge", "le")]
    assert DOCUMENT["info"]["license"]["identifier"] == "MIT"


def test_an_integer_has_32_bits_only_if_its_bounds_fit():
    narrow = [part for part in mappings(DOCUMENT) if part.get("type") == "integer" and part.get("format") != "int64"]
    assert narrow
    assert all(-(2**31) <= part["minimum"] <= part["maximum"] < 2**31 for part in narrow)


def test_no_two_models_share_a_title():
    titles = Counter(schema.get("title", name) for name, schema in DOCUMENT["components"]["schemas"].items())
    assert [title for title, count in titles.items() if count > 1] == []


def test_all_json_has_a_type():
    contents = [part["application/json"] for part in mappings(DOCUMENT["paths"]) if "application/json" in part]
    assert all(content["schema"] for content in contents)


def test_the_lowest_status_describes_every_success_but_a_waiting_entry():
    """A Java client knows one model for each operation. The guide names the exception."""
    unreadable = set()
    for operation in (part for part in mappings(DOCUMENT["paths"]) if "responses" in part):
        successes = [response for status, response in sorted(operation["responses"].items()) if status < "300"]
        models = [{part["$ref"] for part in mappings(success) if "$ref" in part} for success in successes]
        unreadable |= {(operation["operationId"], model) for later in models[1:] for model in later - models[0]}
    assert unreadable == {("reserve", "#/components/schemas/EntryAnswer")}


def installed(program):
    """Return the real path of a program, or skip the test."""
    return Path(shutil.which(program) or pytest.skip(f"{program} is not on the PATH")).resolve()


async def run(folder, *command, **variables):
    environment = os.environ | {"no_proxy": "*"} | variables
    done = await asyncio.to_thread(subprocess.run, command, cwd=folder, env=environment, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.long
async def test_a_generated_python_client_reserves_and_charges(tmp_path):
    generator = installed("openapi-python-client")
    (tmp_path / "config.yaml").write_text("post_hooks: []  # they only format the code\nhttp_timeout: 120\n")
    async with network(tmp_path) as nodes:
        url = nodes.nodes["server1"].url
        options = ["--url", f"{url}/openapi.json", "--fail-on-warning", "--config", "config.yaml"]
        await run(tmp_path, generator, "generate", *options)
        tokens = [nodes.caller(role).headers["Authorization"].split()[1] for role in ("driver", "operator")]
        app = Path(__file__).with_name("generated") / "drive.py"
        await run(tmp_path, generator.with_name("python"), app, url, *tokens, PYTHONPATH="recarga-node-client")


@pytest.mark.long
async def test_generated_typescript_compiles(tmp_path):
    await run(tmp_path, installed("openapi-typescript"), COMMITTED, "-o", "recarga.ts")
    (tmp_path / "app.ts").write_text(TYPESCRIPT_APP)
    await run(tmp_path, installed("tsc"), "--strict", "--noEmit", "--lib", "es2022", "app.ts")
