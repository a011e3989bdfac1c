"""What `make help` shows is what can be had. (No engine is needed here.)"""

import os
import re
import shutil
import socket
import subprocess
import sys

import pytest
import yaml

from tests.deploy.engine import ROOT, run
from tests.support import refusing

SEED = [
    "build-client",
    "build-server",
    "build",
    "run-client",
    "run-server1",
    "run-server2",
    "run-server3",
    "run-servers",
    "up",
    "up-build",
    "down",
]
"""The targets that users of the seed system know."""


def test_every_target_that_users_know_is_shown_with_what_it_does() -> None:
    """A target that nobody can find is as good as none."""
    lines = run("make", "--silent", "help").splitlines()
    shown = dict(line.split(maxsplit=1) for line in lines if line.startswith(" "))
    assert set(SEED) <= shown.keys()
    makefiles = "".join(file.read_text() for file in (ROOT / "Makefile", *ROOT.glob("make/*.mk")))
    phony = re.findall(r"^\.PHONY: (.*)$", makefiles.replace("\\\n", " "), re.MULTILINE)
    assert shown.keys() == set(" ".join(phony).split())
    assert list(shown)[:4] == ["run", "network", "test", "check"]
    assert [line for line in lines if len(line) > 100] == []


@pytest.mark.parametrize("hidden", ["o=", "go="], ids=["umask 027", "umask 077"])
def test_the_mounted_files_become_readable_and_a_database_beside_them_does_not(tmp_path, hidden) -> None:
    shutil.copy(ROOT / "Makefile", tmp_path)
    shutil.copytree(ROOT / "make", tmp_path / "make")
    shutil.copytree(ROOT / "docker", tmp_path / "docker")
    (tmp_path / "data").mkdir()
    for name in ("server1.yaml", "server2.yaml", "server3.yaml", "server1.db"):
        (tmp_path / "data" / name).touch()
    subprocess.run(["chmod", "-R", hidden, "data", "docker"], cwd=tmp_path, check=True)
    subprocess.run(["make", "build", "BUILD_IMAGE=true"], cwd=tmp_path, capture_output=True, check=True)
    expected = {"data": 5, "data/server3.yaml": 4, "data/server1.db": 0, "docker/mosquitto": 5}
    assert {name: (tmp_path / name).stat().st_mode & 0o007 for name in expected} == expected
    assert all(path.stat().st_mode & 0o004 for path in tmp_path.glob("docker/mosquitto/*"))


def copy_installation_files(folder):
    for name in ("Makefile", "pyproject.toml", "requirements.lock", "package-lock.json", "hatch_build.py"):
        shutil.copy(ROOT / name, folder)
    shutil.copytree(ROOT / "make", folder / "make")


@pytest.mark.parametrize("is_lock_installable", [True, False])
def test_an_installation_falls_back_to_the_ranges_and_says_so(tmp_path, is_lock_installable) -> None:
    """Scripts stand in for uv and pip, because the real programs would need a package index."""
    copy_installation_files(tmp_path)
    installer = f"""#!/bin/sh
    case "$*" in *config*|*hatch_build*|*version_info*) exit 0;; *--constraint*) {"true" if is_lock_installable else "exit 1"};; esac
    echo "$*" >>installed
    """
    (tmp_path / ".venv/bin").mkdir(parents=True)
    for program in (tmp_path / ".venv/bin/python", tmp_path / ".venv/bin/uv"):
        program.write_text(installer)
        program.chmod(0o755)
    made = subprocess.run(["make", ".venv/.run"], cwd=tmp_path, capture_output=True, text=True, check=True)
    [installed] = (tmp_path / "installed").read_text().splitlines()
    assert ("--constraint requirements.lock" in installed) == is_lock_installable
    assert ("can't be installed here" in made.stderr) != is_lock_installable
    assert (tmp_path / ".venv/.unlocked").exists() != is_lock_installable


def test_an_unreachable_npm_registry_ends_the_installation_with_its_own_error(tmp_path) -> None:
    copy_installation_files(tmp_path)
    write_script(tmp_path / ".venv/bin/python", f'case "$*" in *hatch_build*) exec {sys.executable} "$@";; esac')
    environment = {"PATH": os.environ["PATH"], "NPM_CONFIG_REGISTRY": refusing.URL}
    made = subprocess.run(["make", ".venv/.run"], cwd=tmp_path, env=environment, capture_output=True, text=True)
    assert made.returncode == 2
    assert refusing.URL in made.stderr
    assert "can't be installed here" not in made.stderr


def test_missing_libraries_are_fetched_although_the_environment_is_up_to_date(tmp_path) -> None:
    copy_installation_files(tmp_path)
    write_script(tmp_path / ".venv/bin/python", 'case "$*" in *version_info*) ;; *) echo "$*" >>called;; esac')
    (tmp_path / ".venv/.run").touch()
    subprocess.run(["make", ".venv/.run"], cwd=tmp_path, capture_output=True, check=True)
    assert set((tmp_path / "called").read_text().splitlines()) == {"-P hatch_build.py"}


@pytest.fixture
def checkout(tmp_path):
    """A checkout whose .venv has another Python. Its folder ``programs`` comes first on the path of ``make_python``."""
    for name in ("Makefile", ".python-version"):
        shutil.copy(ROOT / name, tmp_path)
    shutil.copytree(ROOT / "make", tmp_path / "make")
    write_script(tmp_path / ".venv/bin/python", "exit 1")
    (tmp_path / ".venv/.run").touch()
    return tmp_path


def write_script(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


def make_python(checkout, *arguments):
    environment = {"PATH": f"{checkout}/programs:{os.environ['PATH']}"}
    command = ["make", ".venv/bin/python", *arguments]
    return subprocess.run(command, cwd=checkout, env=environment, capture_output=True, text=True)


def test_a_newer_python_than_the_projects_is_refused_at_once(checkout) -> None:
    (checkout / ".python-version").write_text("3.9\n")
    made = make_python(checkout, f"PYTHON={sys.executable}")
    assert (made.returncode, made.stdout) == (2, "")
    assert "Recarga needs Python" in made.stderr


def test_uv_provides_a_missing_python_and_the_environment_of_another_is_made_anew(checkout) -> None:
    """A script stands in for uv, which would fetch a Python."""
    version = (ROOT / ".python-version").read_text().strip()
    write_script(checkout / f"programs/python{version}", "exit 127")
    uv = f"""case "$*" in
    --version) ;;
    "run --no-project --python {version} python "*venv*) shift 5; exec {sys.executable} "$@" --without-pip;;
    *) shift 5; exec {sys.executable} "$@";;
    esac"""
    write_script(checkout / "programs/uv", uv)
    assert make_python(checkout).returncode == 0
    assert not (checkout / ".venv/.run").exists()
    assert "is up to date" in make_python(checkout).stdout


def test_up_names_a_port_that_is_in_use_before_it_builds_anything() -> None:
    """``true`` stands in for Compose, and so says that no server of the project is running."""
    with socket.create_server(("127.0.0.1", 0)) as other:
        port = other.getsockname()[1]
        command = ["make", "--no-print-directory", "up", "COMPOSE=true", f"TRIO_PORTS=server2:{port}", "DOCKER_HOST="]
        made = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    assert (made.returncode, made.stdout) == (2, "")
    assert f"Port {port} is in use, and server2 needs it. If 'recarga up' is running" in made.stderr


def test_the_ports_that_up_tries_are_the_servers_ports() -> None:
    services = yaml.safe_load((ROOT / "docker/compose.trio.yaml").read_text())["services"]
    ports = [f"{name}:{services[name]['ports'][0].split(':')[1]}" for name in ("server1", "server2", "server3")]
    assert f"TRIO_PORTS := {' '.join(ports)}\n" in (ROOT / "make/containers.mk").read_text()


def test_the_demos_keeper_does_what_the_trios_does_and_adds_a_token() -> None:
    trio, demo = (
        yaml.safe_load((ROOT / f"docker/compose.{name}.yaml").read_text())["services"]["keeper"]["command"]
        for name in ("trio", "demo")
    )
    assert demo == [*trio, "--token=stations=operator"]
