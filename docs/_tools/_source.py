"""The references that are read from source files: the Python API, and settings and limits."""

import ast
import re
import textwrap
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path
from typing import NamedTuple

import recarga
from docs._tools._markdown import prose, table

_ROOT = Path(__file__).resolve().parents[2]
_FUNCTIONS = ("run", "sweep", "capacity", "compare", "open", "scenario", "scenarios")
"""The functions that come first, in the order in which a reader needs them."""
_LIMIT = re.compile(r"^_?(?:[A-Z\d]+_)*(?:MAX|MIN|LIMIT|TIMEOUT)(?:_[A-Z\d]+)*\b", re.MULTILINE)
_ARGUMENT = re.compile(r"(?:^|(?<=[.)] ))(?=``\w+``(?:, ``\w+``)*: )")
"""Where a sentence begins to describe arguments, as in "``seed``: replaces the scenario's"."""


class _Value(NamedTuple):
    """An assignment with the docstring below it."""

    name: str
    value: str
    meaning: str
    line: int


def _values(body: list[ast.stmt]) -> Iterator[_Value]:
    for statement, following in pairwise([*body, ast.Pass()]):
        if isinstance(statement, ast.Assign | ast.AnnAssign):
            target = statement.targets[0] if isinstance(statement, ast.Assign) else statement.target
            text = following.value if isinstance(following, ast.Expr) else None
            meaning = str(text.value) if isinstance(text, ast.Constant) else ""
            value = ast.unparse(statement.value) if statement.value else ""
            yield _Value(ast.unparse(target), value, meaning, statement.lineno)


def python_api() -> Iterator[str]:
    """Yield the paragraphs of the Python API's page."""
    definitions = {
        node.name: node
        for file in sorted((_ROOT / "recarga").glob("_*.py"))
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
                if not name.startswith("_"):
                    yield f"### `{owner.name}.{name}`"
                    yield prose(value.meaning)
        elif not method.name.startswith("_"):
            is_property = any("property" in ast.unparse(decorator) for decorator in method.decorator_list)
            call = "" if is_property else f"({', '.join(argument.arg for argument in method.args.args[1:])})"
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


def settings() -> Iterator[str]:
    """Yield the paragraphs of the page on settings and limits."""
    yield "# Settings and limits"
    yield (
        "An operator sets a node up with the [options of `recarga node`](commands.md#recarga-node), which also change a few\n"
        "of the limits below. The others are fixed in the source. A name ends with its unit: `_s` is seconds, `_ms`\n"
        "milliseconds. [Security](security.md#limits) sums up the limits that HTTP clients meet."
    )
    source = (_ROOT / "nodes/config.py").read_text("utf-8")
    classes = {node.name: node for node in ast.parse(source).body if isinstance(node, ast.ClassDef)}
    yield "## Limits of a node"
    yield (
        "These are the fields of `Limits` in `nodes/config.py`. Beyond a limit, a node refuses requests with 429 or 503 and"
        " `Retry-After`, unless the row says otherwise."
    )
    # A comment in the class begins each subject.
    lines = source.splitlines()
    subjects: dict[str, list[_Value]] = {}
    for value in _values(classes["Limits"].body):
        comment = next(line for line in reversed(lines[: value.line]) if line.startswith("    # "))
        subjects.setdefault(re.split(r"[:(]", comment.removeprefix("    # "))[0].strip(), []).append(value)
    for subject, values in subjects.items():
        yield f"### {subject}"
        yield table(("name", "default", "meaning"), map(_cells, values))
    yield "## Limits in other files"
    yield "A limit that only one module needs is a constant of that module. These are the ones that have a description."
    packages: dict[str, list[tuple[str, ...]]] = {}
    for file in sorted([*(_ROOT / "nodes").rglob("*.py"), *(_ROOT / "sim").rglob("*.py")]):
        path = file.relative_to(_ROOT)
        package = "/".join(path.parent.parts[:2])
        for value in _limits(file) if "deprecated" not in path.parts else ():
            name, number, meaning = _cells(value)
            packages.setdefault(package, []).append((f"{name} in {path.relative_to(package)}", number, meaning))
    for package, rows in sorted(packages.items()):
        yield f"### `{package}`"
        yield table(("name", "value", "meaning"), rows)


def _limits(file: Path) -> list[_Value]:
    source = file.read_text("utf-8")
    if not _LIMIT.search(source):
        return []  # parsing every file would take seconds
    values = _values(ast.parse(source).body)
    return [value for value in values if _LIMIT.match(value.name) and value.meaning and value.value[:1].isdigit()]


def _cells(value: _Value) -> tuple[str, str, str]:
    number = f"{int(value.value):,}" if value.value.isdigit() else f"`{value.value}`"
    return f"`{value.name}`", number, value.meaning
