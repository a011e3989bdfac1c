"""The documents that ``/docs`` shows: the parts of the OpenAPI document for each audience, in version 3.0."""

import copy
import re
from typing import Any

import orjson
import pytest

from nodes.api.audiences import AUDIENCES, document_for
from nodes.api.openapi_30 import as_openapi_30
from tests.nodes.running import Client
from tests.support.manual import DOCUMENT


def operations_in(document: dict[str, Any]) -> dict[str, Any]:
    """Return the operations of a document by id, in the document's order."""
    return {
        operation["operationId"]: operation for methods in document["paths"].values() for operation in methods.values()
    }


def test_every_operation_is_in_a_document() -> None:
    parts = {audience: operations_in(document_for(audience, DOCUMENT)).keys() for audience in AUDIENCES}
    assert set().union(*parts.values()) == operations_in(DOCUMENT).keys()
    assert {"listarPontos", "criarPonto", "reservar", "signIn"} <= parts["drivers"]
    assert {"createPoint", "isAlive"} <= parts["operators"] - parts["drivers"]
    assert {"connectParty", "ping"} <= parts["partners"] - parts["drivers"] - parts["operators"]


def test_the_first_steps_come_first_in_the_order_of_use() -> None:
    document = document_for("drivers", DOCUMENT)
    first_tag = document["tags"][0]["name"]
    steps = [name for name, operation in operations_in(document).items() if operation["tags"] == [first_tag]]
    assert steps == ["listPoints", "reserve", "startReservation", "stop", "listCharges"]


def test_an_operation_keeps_its_own_problems_and_has_a_default_for_the_common_problems() -> None:
    responses = operations_in(document_for("operators", DOCUMENT))["relocateReservation"]["responses"]
    assert "window-taken" in responses["409"]["content"]["application/problem+json"]["examples"]
    assert {"200", "default"} <= responses.keys()
    assert not {"401", "500"} & responses.keys()


def test_the_drivers_page_keeps_what_is_required_and_leaves_out_what_programs_and_operators_need() -> None:
    complete = operations_in(DOCUMENT)
    shown = operations_in(document_for("drivers", DOCUMENT))
    names = {name: [parameter["name"] for parameter in operation["parameters"]] for name, operation in shown.items()}
    for name, kept in names.items():
        required = {parameter["name"] for parameter in complete[name].get("parameters", ()) if parameter["required"]}
        assert required <= set(kept)
    assert names["reserve"] == ["Idempotency-Key"]
    assert not {"party", "country", "id_tag"} & set(names["listBills"])
    assert "The window is taken" in shown["reserve"]["responses"]["409"]["description"]
    assert [status for status, response in shown["reserve"]["responses"].items() if "content" in response] == ["201"]


@pytest.mark.parametrize("audience", AUDIENCES)
def test_a_document_has_exactly_the_schemas_that_it_refers_to(audience: str) -> None:
    document = as_openapi_30(document_for(audience, DOCUMENT))
    referred_to = set(re.findall(r"#/components/schemas/([^\"]+)", orjson.dumps(document).decode()))
    assert referred_to == document["components"]["schemas"].keys()


def test_the_complete_document_stays_unchanged() -> None:
    document = copy.deepcopy(DOCUMENT)
    as_openapi_30(document_for("drivers", document))
    assert document == DOCUMENT


@pytest.mark.parametrize(
    ("schema", "expected"),
    [
        ({"anyOf": [{"const": "a"}, {"type": "null"}], "title": "A"}, {"enum": ["a"], "title": "A", "nullable": True}),
        ({"exclusiveMinimum": 0, "examples": [1, 2]}, {"minimum": 0, "exclusiveMinimum": True, "example": 1}),
        ({"$ref": "#/a", "title": "A"}, {"allOf": [{"$ref": "#/a"}], "title": "A"}),
        ({"properties": {"const": {"const": 1}}}, {"properties": {"const": {"enum": [1]}}}),
    ],
)
def test_a_schema_keeps_its_meaning_in_version_30(schema: dict[str, Any], expected: dict[str, Any]) -> None:
    converted = as_openapi_30({"paths": {}, "components": {"schemas": {"Thing": schema}}})
    assert converted["components"]["schemas"]["Thing"] == expected


@pytest.mark.slow
async def test_every_served_document_is_valid_for_its_version(client: Client) -> None:
    definitions = pytest.importorskip("schemathesis.specs.openapi.definitions")
    await client.create()
    complete = (await client.get("/openapi.json")).body
    assert complete["openapi"].startswith("3.1.")
    definitions.OPENAPI_31_VALIDATOR.validate(complete)
    assert not definitions.OPENAPI_30_VALIDATOR.is_valid(complete | {"openapi": "3.0.3"})
    for audience in AUDIENCES:
        part = (await client.get(f"/docs/{audience}.json")).body
        assert part["openapi"].startswith("3.0.")
        definitions.OPENAPI_30_VALIDATOR.validate(part)
    assert (await client.get("/docs/nobody.json")).status == 404
