"""The Python examples of the guides run as they are written."""

import re
from pathlib import Path

import pytest

import recarga

GUIDES = Path(__file__).parents[2] / "docs/guides"

pytestmark = pytest.mark.long


def examples_of(guide):
    return re.findall(r"^```python\n(.*?)^```", (GUIDES / f"{guide}.md").read_text(), re.MULTILINE | re.DOTALL)


def test_every_guide_with_python_is_known_here():
    with_python = {guide.stem for guide in GUIDES.glob("*.md") if examples_of(guide.stem)}
    assert with_python == {"use_python", "bring_your_own_code", "choose_a_scheduler", "write_an_adapter"}


@pytest.mark.filterwarnings("ignore::UserWarning")
def test_the_examples_of_the_python_api(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    names = {}
    exec("\n".join(examples_of("use_python")), names)
    assert names["run"].verdict == "PASS"
    assert len(names["sweep"].figures) == 3


@pytest.mark.filterwarnings("ignore::UserWarning")
def test_the_examples_of_own_code(tmp_path):
    file = tmp_path / "mine.py"
    file.write_text("\n\n".join([*examples_of("bring_your_own_code"), *examples_of("choose_a_scheduler")]))
    scheduler = re.search(r"def (\w+)", examples_of("choose_a_scheduler")[0])[1]
    changes = {
        "network.strategy": f"{file}:versioned",
        "network.nodes": 1,
        "network.power": {"limit_w": 30_000, "scheduler": f"{file}:{scheduler}"},
        "fleet.classes.0.behaviour": f"{file}:hedger",
        "checks": [f"{file}:nobody_waits_long"],
    }
    run = recarga.run("smoke", set=changes, progress=False)
    assert run.verdict == "PASS", run.explanation
    assert "The check" not in run.explanation


def test_the_examples_of_adapters_are_python():
    """They are parts of an adapter for a server that doesn't exist. ``tests/sim/studies/outside`` runs whole adapters."""
    for example in examples_of("write_an_adapter"):
        assert compile(example, "write_an_adapter.md", "exec")
