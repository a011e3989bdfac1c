"""Every part of a node is given its supervisor."""

import ast
from collections.abc import Iterator
from pathlib import Path

import nodes


def parameters_with_defaults(signature: ast.arguments) -> Iterator[ast.arg]:
    positional = signature.posonlyargs + signature.args
    yield from positional[len(positional) - len(signature.defaults) :]
    for parameter, default in zip(signature.kwonlyargs, signature.kw_defaults, strict=True):
        if default is not None:
            yield parameter


def test_no_supervisor_parameter_has_a_default() -> None:
    """A default would have no parent, so a forgotten argument would hide a task's failure from the node."""
    optional = [
        f"{path}:{parameter.lineno}"
        for path in Path(nodes.__file__).parent.rglob("*.py")
        for signature in ast.walk(ast.parse(path.read_bytes()))
        if isinstance(signature, ast.arguments)
        for parameter in parameters_with_defaults(signature)
        if parameter.arg.endswith("supervisor")
    ]
    assert optional == []
