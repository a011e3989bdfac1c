"""The notebook in ``docs``, run by a real kernel."""

import os
from pathlib import Path
from typing import Any

import nbformat
import pytest
from nbclient import NotebookClient

pytestmark = pytest.mark.long

NOTEBOOK = Path(__file__).parents[2] / "docs" / "supermarket.ipynb"


@pytest.fixture(scope="module")
def played(tmp_path_factory: pytest.TempPathFactory) -> Any:
    """The notebook with its outputs. The last cell of the copy prints what the text claims."""
    notebook = nbformat.read(NOTEBOOK, as_version=4)
    notebook.cells.append(nbformat.v4.new_code_cell("print(*figures['served_share'])"))
    folder = tmp_path_factory.mktemp("notebook")
    environment = os.environ | {"IPYTHONDIR": str(folder), "MPLCONFIGDIR": str(folder), "TMPDIR": str(folder)}
    client = NotebookClient(notebook, timeout=120, resources={"metadata": {"path": str(folder)}})
    client.execute(env=environment)
    return notebook


def test_it_is_saved_without_outputs_that_go_stale() -> None:
    cells = nbformat.read(NOTEBOOK, as_version=4).cells
    assert [cell for cell in cells if cell.get("outputs") or cell.get("execution_count")] == []


def test_it_shows_tables_and_charts_and_nothing_on_stderr(played: Any) -> None:
    outputs = [output for cell in played.cells for output in cell.get("outputs", [])]
    kinds = [kind for output in outputs for kind in output.get("data", {})]
    assert kinds.count("image/png") == 2
    assert kinds.count("text/html") == 2
    assert [output.text for output in outputs if output.get("name") == "stderr"] == []


def test_its_text_says_what_the_figures_show(played: Any) -> None:
    four, _, eight = map(float, played.cells[-1].outputs[0].text.split())
    assert four == pytest.approx(2 / 3, abs=0.08)
    assert eight > 0.9
