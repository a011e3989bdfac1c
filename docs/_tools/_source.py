"""The reference of the Python API, which is read from source files."""

import ast
import re
import textwrap
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path
from typing import NamedTuple

import recarga
from docs._tools._markdown import prose

_ROOT = Path(__file__).resolve().parents[2]
_FUNCTIONS = ("run", "sweep", "capacity", "compare", "open", "scenario", "scenarios")
"""The functions that come first, in the order in which a reader needs them."""
_ARGUMENT = re.compile(r"(?:^|(?<=[.)] ))(?=``\w+``(?:, ``\w+``)*: )")
"""Where a sentence begins to describe arguments, as in "``seed``: replaces the scenario's"."""


class _Value(NamedTuple):
    """An assignment with the docstring below it."""

    name: str
    meaning: str


def _values(body: list[ast.stmt]) -> Iterator[_Value]:
    for statement, following in pairwise([*body, ast.Pass()]):
        if isinstance(statement, ast.Assign | ast.AnnAssign):
            target = statement.targets[0] if isinstance(statement, ast.Assign) else statement.target
            text = following.value if isinstance(following, ast.Expr) else None
            meaning = str(text.value) if isinstance(text, ast.Constant) else ""
            yield _Value(ast.unparse(target), meaning)


def python_api() -> Iterator[str]:
    """Yield the paragraphs of the Python API's page."""
    definitions = {
        node.name: node
        for file in sorted(
            [*(_ROOT / "recarga").glob("_*.py"), _ROOT / "sim/fleet/car.py", _ROOT / "sim/own_code/attempt.py"]
        )
        for node in ast.parse(file.read_text("utf-8")).body
        if isinstance(node, ast.FunctionDef | ast.ClassDef)
    }
    yield "# Python API"
    yield "Everything that `import recarga` offers. [Use Python](../guides/use_python.md) shows how to begin."
    for name in dict.fromkeys([*_FUNCTIONS, *recarga.__all__]):
        node = definitions[name]
        if isinstance(node, ast.FunctionDef):
            yield f"## `recarga.{name}`"
            arguments = textwrap.fill(ast.unparse(node.args), 90, initial_indent="    ", subsequent_indent="    ")
            listed = f"\n{arguments}\n" if "\n" in arguments else arguments.strip()
            yield f"```python\nrecarga.{name}({listed}) -> {ast.unparse(node.returns or ast.Constant(None))}\n```"
            yield from _docstring(node)
        else:
            yield f"## Class `{name}`"
            yield from _docstring(node)
            yield from _members(node)


def _members(owner: ast.ClassDef) -> Iterator[str]:
    for method in (node for node in owner.body if isinstance(node, ast.FunctionDef)):
        if method.name == "__init__":
            for value in _values(method.body):
                name = value.name.removeprefix("self.")
                if name != value.name and not name.startswith("_"):
                    yield f"### `{owner.name}.{name}`"
                    yield prose(value.meaning)
        elif not method.name.startswith("_"):
            is_property = any("property" in ast.unparse(decorator) for decorator in method.decorator_list)
            arguments = [*method.args.args[1:], *method.args.kwonlyargs]
            call = "" if is_property else f"({', '.join(argument.arg for argument in arguments)})"
            yield f"### `{owner.name}.{method.name}{call}`"
            yield from _docstring(method)


def _docstring(node: ast.FunctionDef | ast.ClassDef) -> Iterator[str]:
    text, _, example = (ast.get_docstring(node) or "").partition("\n::\n")
    for paragraph in text.strip().split("\n\n"):
        before, *arguments = _ARGUMENT.split(" ".join(paragraph.split()))
        if before:
            yield prose(before)
        if arguments:
            yield "\n".join(f"- {prose(argument)}" for argument in arguments)
    if example:
        yield f"```python\n{textwrap.dedent(example).strip()}\n```"
