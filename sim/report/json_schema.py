"""The JSON Schema of ``report.json``.

``python -m sim.report.json_schema`` prints the schema. ``docs/report.schema.json`` holds the output, which CI compares.
"""

import ast
import inspect
import json
import sys
from itertools import pairwise
from typing import Any

from pydantic.json_schema import GenerateJsonSchema, JsonSchemaValue
from pydantic_core.core_schema import DataclassSchema, ModelSchema

from sim.report.model import SCHEMA_VERSION, Report


class _Described(GenerateJsonSchema):
    """Schema generator that describes members by their docstrings.

    Pydantic's ``use_attribute_docstrings`` would parse the docstrings in every run.
    """

    def model_schema(self, schema: ModelSchema) -> JsonSchemaValue:
        return _with_docstrings(super().model_schema(schema), schema["cls"])

    def dataclass_schema(self, schema: DataclassSchema) -> JsonSchemaValue:
        return _with_docstrings(super().dataclass_schema(schema), schema["cls"])


def _with_docstrings(schema: JsonSchemaValue, record: type) -> JsonSchemaValue:
    [definition] = ast.parse(inspect.getsource(record)).body
    for statements in pairwise(ast.iter_child_nodes(definition)):
        match statements:
            case ast.AnnAssign(target=ast.Name(id=name)), ast.Expr(value=ast.Constant(value=str(text))):
                schema["properties"][name]["description"] = " ".join(text.split()).replace("None", "null")
    return schema


def report_json_schema() -> dict[str, Any]:
    """Return the JSON Schema of ``report.json`` as written."""
    schema = Report.model_json_schema(mode="serialization", schema_generator=_Described)
    schema["properties"]["schema_version"]["const"] = SCHEMA_VERSION
    return {"$schema": "https://json-schema.org/draft/2020-12/schema", "title": "Recarga load report", **schema}


if __name__ == "__main__":
    sys.stdout.write(json.dumps(report_json_schema(), indent=2, ensure_ascii=False) + "\n")
