"""Users, tests and the image install the same versions; the image checks each file by its hash."""

import os
import re
import tomllib
from importlib.metadata import distributions
from itertools import chain

import pytest
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name
from packaging.version import Version

from tests.deploy.engine import ROOT
from tests.deploy.lock_file import LOCK, PIN, PINS

PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
EXTRAS = re.search(r"^IMAGE_EXTRAS := (.*)$", (ROOT / "make/contributors.mk").read_text(), re.MULTILINE)


def wanted() -> list[str]:
    assert EXTRAS is not None
    extras = [line for name in EXTRAS[1].split() for line in PROJECT["optional-dependencies"][name]]
    return [*PROJECT["dependencies"], *extras]


@pytest.mark.parametrize("line", wanted())
def test_every_dependency_is_pinned_within_its_range(line: str) -> None:
    """Else the image is not what the tests ran with: run `make lock`."""
    requirement = Requirement(line)
    assert requirement.specifier.contains(PINS[canonicalize_name(requirement.name)])


def test_the_lock_has_one_version_of_everything_that_the_project_asks_for() -> None:
    """Run `make lock` after a change of the dependencies."""
    pins = PIN.findall((ROOT / "requirements.lock").read_text())
    versions = dict(pins)
    assert len(versions) == len(pins)
    asked = map(Requirement, chain(PROJECT["dependencies"], *PROJECT["optional-dependencies"].values()))
    assert [str(each) for each in asked if versions[canonicalize_name(each.name)] not in each.specifier] == []


@pytest.mark.parametrize("name", ["requirements", "requirements-build", "requirements-pip"])
def test_the_image_has_the_versions_of_the_lock(name: str) -> None:
    of_image = PIN.findall((ROOT / "docker" / f"{name}.lock").read_text())
    assert set(of_image) - set(PIN.findall((ROOT / "requirements.lock").read_text())) == set()


def test_no_lock_names_a_package_index() -> None:
    for lock in (ROOT / "requirements.lock", *ROOT.glob("docker/*.lock")):
        assert not re.search(r"://|index|find-links", lock.read_text()), lock


@pytest.mark.skipif(not os.environ.get("RECARGA_ALL_INSTALLED"), reason="only CI must have the locked versions")
def test_the_tests_run_with_the_locked_versions() -> None:
    locked = dict(PIN.findall((ROOT / "requirements.lock").read_text()))
    installed = {canonicalize_name(package.name): package.version for package in distributions()}
    assert {name: version for name, version in installed.items() if locked.get(name, version) != version} == {}


def test_every_pin_has_hashes() -> None:
    """No list with some that have none would be taken by pip."""
    entries = re.split(r"^(?=[a-zA-Z0-9])", LOCK, flags=re.MULTILINE)
    assert all("--hash=sha256:" in entry for entry in entries if PIN.match(entry))
    assert len(PINS) > 40


def test_a_pip_that_can_install_the_lists_is_installed_first() -> None:
    """Older base images have one that takes no list with extras; since 23.3 it does."""
    installed = re.findall(r"-r (\S+)\.lock", (ROOT / "docker" / "Dockerfile").read_text())
    assert installed == ["requirements-pip", "requirements-build", "requirements"]
    pins = dict(PIN.findall((ROOT / "docker" / "requirements-pip.lock").read_text()))
    assert Version(pins["pip"]) >= Version("23.3")
