"""No module imports itself through others, not even for types or inside a function."""

from graphlib import CycleError, TopologicalSorter
from pathlib import Path

import grimp
import pytest


def circle_in(*packages: str) -> list[str]:
    """Return the modules of one import circle; none if there is no circle."""
    graph = grimp.build_graph(*packages, cache_dir=None)
    imports = {module: graph.find_modules_directly_imported_by(module) for module in graph.modules}
    try:
        TopologicalSorter(imports).prepare()
    except CycleError as error:
        return list(error.args[1])
    return []


@pytest.mark.slow
def test_there_is_no_import_circle():
    assert circle_in("nodes", "sim", "recarga", "bench") == []


@pytest.mark.parametrize(("package", "block"), [("for_types", "if TYPE_CHECKING:"), ("in_function", "def f():")])
def test_a_circle_that_python_allows_is_found(
    package: str, block: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    (tmp_path / package).mkdir()
    for name, text in {"__init__": "", "a": "from . import b", "b": f"{block}\n    from . import a"}.items():
        (tmp_path / package / f"{name}.py").write_text(f"{text}\n")
    monkeypatch.syspath_prepend(tmp_path)
    assert set(circle_in(package)) == {f"{package}.a", f"{package}.b"}
