"""``python -m tests.checks.assignments``: list the lines that assign several values at once, as in ``a, b = x, y``.

ruff has no such rule. Unpacking one value is allowed, and so is a swap: a later value reads an earlier target.
"""

import ast
import sys
from collections.abc import Iterator
from pathlib import Path

_FOLDERS = ("bench", "docs", "examples", "nodes", "recarga", "sim", "tests")
_PLACES = (ast.Name, ast.Attribute, ast.Subscript)


def packed_lines(source: str) -> Iterator[int]:
    """Yield the numbers of the lines with an assignment that could be written as several."""
    for statement in ast.walk(ast.parse(source)):
        match statement:
            case ast.Assign(targets=[ast.Tuple(elts=targets)], value=ast.Tuple(elts=values)):
                is_unpacking = any(isinstance(part, ast.Starred) for part in targets + values)
                if not is_unpacking and not _is_swap(targets, values):
                    yield statement.lineno


def _is_swap(targets: list[ast.expr], values: list[ast.expr]) -> bool:
    changed: set[str] = set()
    for target, value in zip(targets, values, strict=False):
        read = {ast.unparse(part) for part in ast.walk(value) if isinstance(part, _PLACES)}
        if read & changed:
            return True
        changed |= _changed_by(target)
    return False


def _changed_by(target: ast.expr) -> set[str]:
    match target:
        case ast.Tuple(elts=parts) | ast.List(elts=parts):
            return set().union(*map(_changed_by, parts))
        case ast.Starred(value=place) | ast.Subscript(value=place):
            return {ast.unparse(place)}
    return {ast.unparse(target)}


def main() -> int:
    paths = sorted(path for folder in _FOLDERS for path in Path(folder).rglob("*.py"))
    places = [f"{path}:{line}" for path in paths for line in packed_lines(path.read_text(encoding="utf-8"))]
    for place in places:
        print(f"{place}: write one assignment per line")
    return 1 if places else 0


if __name__ == "__main__":
    sys.exit(main())
