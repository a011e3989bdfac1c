"""The versions in ``pyproject.toml``, of Recarga and of Python, are also those that the other files name."""

import re
import tomllib
from pathlib import Path

from packaging.version import Version

from nodes.store.schema_version import SCHEMA_VERSION

ROOT = Path(__file__).parents[2]
VERSION = Version(tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["version"])


def test_the_version_is_that_of_a_release():
    assert str(VERSION) == VERSION.base_version


def test_the_image_is_labelled_with_the_version():
    assert f"\nARG VERSION={VERSION}\n" in (ROOT / "docker/Dockerfile").read_text()


def test_the_chart_has_the_version():
    assert f"\nversion: {VERSION}\n" in (ROOT / "docker/chart/Chart.yaml").read_text()


def test_the_manual_names_the_version():
    assert f"This is `{VERSION}`." in (ROOT / "docs/reference/compatibility.md").read_text()


def test_the_manual_names_the_schema_of_the_database():
    page = (ROOT / "docs/reference/compatibility.md").read_text()
    [row] = re.findall(r"^\| node database .*", page, re.MULTILINE)
    assert re.findall(r"\d+", row)[-1] == str(SCHEMA_VERSION)


def test_the_changelog_begins_with_the_version():
    heading = re.findall(r"^## (.*)$", (ROOT / "CHANGELOG.md").read_text(), re.MULTILINE)[0]
    assert heading == str(VERSION)


def test_the_package_the_image_and_the_manual_name_the_same_python():
    python = (ROOT / ".python-version").read_text().strip()
    project = (ROOT / "pyproject.toml").read_text()
    assert re.findall(r"Python :: (3\.\d+)", project) == [python]
    assert f'requires-python = ">={python}"' in project
    for name in ("docker/Dockerfile", "docker/services.yaml"):
        assert f"python:{python}-slim" in (ROOT / name).read_text(), name
    for name in ("README.md", "CONTRIBUTING.md", "Makefile", "docs/guides/install.md"):
        assert f"Python {python}" in (ROOT / name).read_text(), name
