"""The advice to install an extra."""

import importlib.metadata
import re
import shlex
import sys
import tomllib
from pathlib import Path

import pytest
from packaging.requirements import Requirement

from nodes.util import extras

ROOT = Path(__file__).parents[3]
EXTRAS = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["optional-dependencies"]


def command(extra: str) -> list[str]:
    return shlex.split(extras.install_command.__wrapped__(extra))


@pytest.mark.parametrize("extra", ["client", "otel", "postgres"])
def test_the_command_names_the_running_python_and_the_extras_own_packages(extra: str) -> None:
    words = command(extra)
    packages = [word for word in words[words.index("install") + 1 :] if word not in ("--python", sys.executable)]
    assert sys.executable in words
    assert set(map(Requirement, packages)) == set(map(Requirement, EXTRAS[extra]))


@pytest.mark.parametrize(
    ("pip", "program"),
    [("found", [sys.executable, "-m", "pip", "install"]), (None, ["uv", "pip", "install", "--python", sys.executable])],
)
def test_a_source_tree_that_is_not_installed_is_named_by_its_path(monkeypatch, pip, program) -> None:
    def requires(name: str) -> None:
        raise importlib.metadata.PackageNotFoundError(name)

    monkeypatch.setattr(importlib.metadata, "requires", requires)
    monkeypatch.setattr(extras, "find_spec", lambda _: pip)
    assert command("excel") == [*program, f"{ROOT}[excel]"]


def test_nothing_advises_to_ask_an_index_for_recarga() -> None:
    folders = ("nodes", "sim", "recarga", "docs", "bench", "scenarios", "examples")
    files = [ROOT / "README.md", *(file for folder in folders for file in (ROOT / folder).rglob("*"))]
    texts = (file for file in files if file.suffix in (".py", ".md", ".yaml", ".ipynb"))
    assert [file for file in texts if re.search(r"pip install ['\"]?recarga\b", file.read_text())] == []
