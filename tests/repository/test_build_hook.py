"""The build hook that downloads the browser's libraries (``hatch_build.py``)."""

import base64
import hashlib
import io
import json
import shutil
import subprocess
import sys
import tarfile
import zipfile
from pathlib import Path

import pytest

from hatch_build import LIBRARIES, STAMP, VENDOR, locked_packages, provide_libraries
from nodes.errors import ConfigError
from nodes.web import libraries
from tests.support import refusing
from tests.support.npm_registry import Registry, npm_registry

ROOT = Path(__file__).parents[2]
FILES = {
    *("mqtt/mqtt.esm.js", "mqtt/LICENSE.md"),
    *("preact/preact.mjs", "preact/hooks.mjs", "preact/LICENSE"),
    *("uplot/uPlot.iife.min.js", "uplot/uPlot.min.css", "uplot/LICENSE"),
    *(f"{name}/{STAMP}" for name in LIBRARIES),
}


@pytest.fixture
def registry():
    with npm_registry() as registry:
        yield registry


@pytest.fixture
def project(tmp_path: Path, registry: Registry) -> Path:
    """A folder whose lock names version 1.0.0 of each library, which the registry has."""
    folder = tmp_path / "project"
    folder.mkdir()
    (folder / "package-lock.json").write_text('{"packages": {"": {}}}')
    for name in LIBRARIES:
        publish_and_lock(registry, folder, name, "1.0.0")
    return folder


def publish_and_lock(registry: Registry, project: Path, name: str, version: str) -> None:
    """Publish a package in which each file holds its own path and the version, and enter the package in the lock."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz") as archive:
        for path in (*LIBRARIES[name], "README.md"):
            content = f"{path} {version}".encode()
            member = tarfile.TarInfo(f"package/{path}")
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    registry.responses[f"/{name}/-/{name}-{version}.tgz"] = packed.getvalue()
    integrity = "sha512-" + base64.b64encode(hashlib.sha512(packed.getvalue()).digest()).decode()
    lock = json.loads((project / "package-lock.json").read_text())
    lock["packages"][f"node_modules/{name}"] = {"version": version, "integrity": integrity}
    (project / "package-lock.json").write_text(json.dumps(lock))


def failure_of(project: Path) -> str:
    with pytest.raises(SystemExit) as failure:
        provide_libraries(project)
    return str(failure.value)


def libraries_among(paths: list[str]) -> set[str]:
    return {path.partition(f"{VENDOR}/")[2] for path in paths if VENDOR in path}


def test_only_the_needed_files_are_written_unchanged(project) -> None:
    provide_libraries(project)
    assert libraries_among([str(path) for path in project.rglob("*") if path.is_file()]) == FILES
    assert (project / VENDOR / "preact/hooks.mjs").read_text() == "hooks/dist/hooks.mjs 1.0.0"


def test_an_archive_with_another_hash_is_refused(project, registry) -> None:
    registry.responses["/mqtt/-/mqtt-1.0.0.tgz"] += b"\0"
    assert "doesn't have the hash" in failure_of(project)
    assert not (project / VENDOR).exists()


def test_current_files_are_kept_and_a_changed_lock_replaces_one_library(project, registry) -> None:
    provide_libraries(project)
    registry.paths.clear()
    provide_libraries(project)
    assert registry.paths == []

    (project / VENDOR / "uplot/old.js").touch()
    publish_and_lock(registry, project, "uplot", "2.0.0")
    provide_libraries(project)
    assert registry.paths == ["/uplot/-/uplot-2.0.0.tgz"]
    assert (project / VENDOR / "uplot/LICENSE").read_text() == "LICENSE 2.0.0"
    assert not (project / VENDOR / "uplot/old.js").exists()


@pytest.mark.parametrize("missing", [STAMP, "hooks.mjs"])
def test_an_incomplete_folder_is_downloaded_again(project, registry, missing) -> None:
    provide_libraries(project)
    registry.paths.clear()
    (project / VENDOR / "preact" / missing).unlink()
    provide_libraries(project)
    assert registry.paths == ["/preact/-/preact-1.0.0.tgz"]


@pytest.mark.parametrize("variable", ["npm_config_registry", "NPM_CONFIG_REGISTRY"])
def test_an_unreachable_registry_is_named_without_credentials_and_with_advice(project, monkeypatch, variable) -> None:
    monkeypatch.setenv(variable, f"http://ana:secret@{refusing.ADDRESS}/npm/")
    message = failure_of(project)
    assert f"mqtt 1.0.0, but {refusing.URL}/npm/mqtt/-/mqtt-1.0.0.tgz can't be reached" in message
    assert "NPM_CONFIG_REGISTRY" in message and "wheel" in message
    assert "secret" not in message


@pytest.mark.parametrize("url", ["ana:secret@localhost", "http://ana:secret/@localhost", "file:///secret"])
def test_an_invalid_registry_is_refused_and_not_repeated(project, monkeypatch, url) -> None:
    monkeypatch.setenv("NPM_CONFIG_REGISTRY", url)
    message = failure_of(project)
    assert "is not a URL" in message
    assert "secret" not in message


def test_a_version_that_the_registry_lacks_is_reported(project, registry) -> None:
    registry.responses.clear()
    assert "status 404" in failure_of(project)


def test_credentials_in_the_registrys_url_are_sent(project, registry, monkeypatch) -> None:
    monkeypatch.setenv("NPM_CONFIG_REGISTRY", registry.url.replace("//", "//ana:a%2Fb@"))
    provide_libraries(project)
    assert registry.last_authorization == f"Basic {base64.b64encode(b'ana:a/b').decode()}"


@pytest.mark.slow
def test_a_source_archive_has_the_libraries_and_gives_a_wheel_without_a_registry(project, registry, tmp_path) -> None:
    def build(target: str, folder: Path) -> Path:
        subprocess.run([sys.executable, "-m", "hatchling", "build", "-t", target], cwd=folder, check=True)
        [built] = (folder / "dist").iterdir()
        return built

    for name in ("pyproject.toml", "hatch_build.py", ".gitignore", "README.md", "LICENSE"):
        shutil.copy(ROOT / name, project)
    shutil.copytree(ROOT / "docker", project / "docker")
    with tarfile.open(build("sdist", project)) as archive:
        assert libraries_among(archive.getnames()) == FILES
        archive.extractall(tmp_path / "unpacked", filter="data")
    registry.paths.clear()
    [unpacked] = (tmp_path / "unpacked").iterdir()
    with zipfile.ZipFile(build("wheel", unpacked)) as wheel:
        assert libraries_among(wheel.namelist()) == FILES
    assert registry.paths == []


def test_the_hook_and_the_lock_have_exactly_the_dependencies_of_package_json() -> None:
    locked = locked_packages(ROOT)
    versions = {name: locked[f"node_modules/{name}"].version for name in LIBRARIES}
    assert versions == json.loads((ROOT / "package.json").read_text())["dependencies"]


def test_a_checkout_without_the_libraries_says_how_to_get_them(tmp_path, monkeypatch) -> None:
    monkeypatch.setattr(libraries, "_FOLDER", tmp_path)
    with pytest.raises(ConfigError, match=r"libraries are missing.*hatch_build\.py"):
        libraries.require_libraries()
