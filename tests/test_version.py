"""The version in ``pyproject.toml`` is also that of the image and of the changelog's first section."""

import re
import tomllib
from pathlib import Path

from packaging.version import Version

ROOT = Path(__file__).parents[1]
VERSION = Version(tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["version"])


def test_the_image_is_labelled_with_the_version():
    assert f"\nARG VERSION={VERSION}\n" in (ROOT / "docker/Dockerfile").read_text()


def test_the_changelog_begins_with_the_version():
    heading = re.findall(r"^## (.*)$", (ROOT / "CHANGELOG.md").read_text(), re.MULTILINE)[0]
    assert heading == VERSION.base_version + (" (unreleased)" if VERSION.is_devrelease else "")
