"""The build hook that downloads the browser's libraries (``hatch_build.py``)."""

import base64
import hashlib
import io
import json
import re
import shutil
import ssl
import subprocess
import sys
import tarfile
import zipfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

import hatch_build
from hatch_build import LIBRARIES, STAMP, VENDOR, locked_packages, provide_libraries, registry_request, send
from nodes.web import libraries
from sim.cli import app
from tests.support import refusing
from tests.support.cli_runner import CliRunner
from tests.support.npm_registry import Registry, npm_registry
from tests.support.own_authority import write_certificates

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


def test_a_passing_failure_is_repeated_twice(project, registry, monkeypatch) -> None:
    monkeypatch.setattr(hatch_build, "_PAUSES_S", (0, 0))
    registry.detours = [(503, "")] * 5
    assert "status 503" in failure_of(project)
    provide_libraries(project)
    assert (project / VENDOR / "mqtt" / STAMP).exists()


def test_credentials_follow_a_redirect_only_within_the_registry(registry, monkeypatch) -> None:
    with npm_registry() as storage:
        monkeypatch.setenv("NPM_CONFIG_REGISTRY", registry.url.replace("//", "//ana:secret@"))
        registry.detours = [(302, "/moved"), (302, f"{storage.url}/file")]
        storage.responses["/file"] = b"content"
        assert send(registry_request("package")) == b"content"
        monkeypatch.undo()
    assert (registry.paths, registry.last_authorization is None) == (["/package", "/moved"], False)
    assert storage.last_authorization is None


def test_an_authority_without_key_usage_is_trusted(tmp_path, monkeypatch) -> None:
    write_certificates(tmp_path)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "cert.pem", tmp_path / "key.pem")
    monkeypatch.setenv("PIP_CERT", str(tmp_path / "ca.pem"))
    with npm_registry(context) as registry:
        registry.responses["/package"] = b"content"
        assert send(registry_request("package")) == b"content"


def test_builds_at_the_same_time_all_succeed(project) -> None:
    for _ in range(5):
        shutil.rmtree(project / "nodes", ignore_errors=True)
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(provide_libraries, [project] * 4))
        assert libraries_among([str(path) for path in project.rglob("*") if path.is_file()]) == FILES


@pytest.mark.slow
def test_the_source_archive_has_all_of_a_clone_and_gives_the_same_wheel_without_a_registry(registry, tmp_path) -> None:
    def build(target: str, folder: Path, out: str) -> Path:
        command = [sys.executable, "-m", "hatchling", "build", "-t", target, "-d", tmp_path / out]
        subprocess.run(command, cwd=folder, check=True)
        [built] = (tmp_path / out).iterdir()
        return built

    def files_of(wheel: Path) -> list[str]:
        with zipfile.ZipFile(wheel) as archive:
            return sorted(archive.namelist())

    with tarfile.open(build("sdist", ROOT, "archive")) as archive:
        assert libraries_among(archive.getnames()) == FILES
        archive.extractall(tmp_path / "unpacked", filter="data")
    [unpacked] = (tmp_path / "unpacked").iterdir()
    tracked = subprocess.check_output(["git", "ls-files", "-z"], cwd=ROOT, text=True).split("\0")
    assert [path for path in tracked if not (unpacked / path).exists()] == []
    direct = files_of(build("wheel", ROOT, "direct"))
    assert files_of(build("wheel", unpacked, "indirect")) == direct
    assert libraries_among(direct) == FILES
    assert registry.paths == []


def test_the_hook_and_the_lock_have_exactly_the_dependencies_of_package_json() -> None:
    locked = locked_packages(ROOT)
    versions = {name: locked[f"node_modules/{name}"].version for name in LIBRARIES}
    assert versions == json.loads((ROOT / "package.json").read_text())["dependencies"]


@pytest.mark.parametrize(
    "command",
    ["node --id north", "web --node URL", "up", "run smoke", "sweep smoke", "capacity smoke", "explore smoke"],
)
def test_a_command_says_how_to_get_missing_libraries_before_it_begins(tmp_path, monkeypatch, command) -> None:
    monkeypatch.setattr(libraries, "_FOLDER", tmp_path)
    monkeypatch.chdir(tmp_path)
    result = CliRunner().invoke(app, command.replace("URL", refusing.URL).split(), env={"COLUMNS": "500"})
    assert result.exit_code != 0
    assert list(tmp_path.iterdir()) == []
    assert re.search(r"libraries are missing.*hatch_build\.py", result.output)
