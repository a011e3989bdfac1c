"""JSON Schema of models, with the fields' docstrings as descriptions.

pydantic's own option ``use_attribute_docstrings`` reads the source whenever the models are imported, which would add
0.1 s to every command.
"""

import ast
import inspect
from functools import cache
from itertools import pairwise
from textwrap import dedent

from pydantic.json_schema import GenerateJsonSchema, JsonSchemaValue
from pydantic_core.core_schema import ModelSchema


class DescribedJsonSchema(GenerateJsonSchema):
    """A ``schema_generator`` for ``model_json_schema`` that describes fields by their docstrings.

    A field's explicit ``description`` takes precedence.
    """

    def model_schema(self, schema: ModelSchema) -> JsonSchemaValue:
        """Return a model's JSON schema, with the docstring of each field that has no description."""
        made = super().model_schema(schema)
        model = schema["cls"]
        for name, field in model.model_fields.items():
            described = made.get("properties", {}).get(field.alias if self.by_alias and field.alias else name)
            text = next((docs[name] for docs in map(attribute_docstrings, model.__mro__) if name in docs), None)
            if described is not None and text is not None:
                described.setdefault("description", text)
        return made


@cache  # finding a class in its source takes milliseconds, and each field looks at all bases
def attribute_docstrings(cls: type) -> dict[str, str]:
    """Return the strings below the attributes of a class. Python itself doesn't keep them."""
    cls = getattr(cls, "__pydantic_generic_metadata__", {}).get("origin") or cls
    try:
        source = inspect.getsource(cls)
    except OSError, TypeError:  # made by a function, or built in
        return {}
    (definition,) = ast.parse(dedent(source)).body
    assert isinstance(definition, ast.ClassDef)
    return {
        attribute.target.id: inspect.cleandoc(text.value.value)
        for attribute, text in pairwise(definition.body)
        if isinstance(attribute, ast.AnnAssign)
        and isinstance(attribute.target, ast.Name)
        and isinstance(text, ast.Expr)
        and isinstance(text.value, ast.Constant)
        and isinstance(text.value.value, str)
    }
