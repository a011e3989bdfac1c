"""No module imports a test module: what tests share is in modules without tests."""

import ast
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

TESTS = Path(__file__).parents[1]
CANDIDATE = re.compile(r"test_(?<!def test_)")
"""Only files with a match are parsed: parsing all would take seconds."""


def imports_of_test_modules(source: str) -> Iterator[int]:
    """Yield the numbers of the lines that import a test module, or something from one."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            names = [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            package = "tests" if node.level else node.module
            names = [f"{package}.{node.module}.{alias.name}" for alias in node.names]
        else:
            continue
        if any(name.startswith("tests.") and ".test_" in name for name in names):
            yield node.lineno


@pytest.mark.slow
def test_no_module_imports_a_test_module():
    found = []
    for path in sorted(TESTS.rglob("*.py")):
        source = path.read_text("utf-8")
        if CANDIDATE.search(source):
            found += [f"{path.relative_to(TESTS)}:{line}" for line in imports_of_test_modules(source)]
    assert not found, "move what these lines import to tests/support, or to a module beside the tests"


@pytest.mark.parametrize(
    ("source", "is_found"),
    [
        ("from tests.nodes.core.test_metrics import metrics", True),
        ("from tests.nodes import (\n    running,\n    test_metrics,\n)", True),
        ("import tests.nodes.core.test_metrics", True),
        ("from .test_metrics import metrics", True),
        ("def f():\n    from . import test_metrics", True),
        ("from aiohttp.test_utils import TestServer", False),
        ("from tests.support.metrics import metrics", False),
    ],
    ids=["name", "module", "absolute", "relative", "in_function", "library", "helper"],
)
def test_each_form_of_import_is_recognised(source, is_found):
    assert CANDIDATE.search(source) or not is_found
    assert any(imports_of_test_modules(source)) == is_found
