"""The image of a scenario's containers: its tag, and its build from a checkout or from an installed package."""

import os
import re
import shutil
from collections.abc import Callable
from hashlib import sha256
from pathlib import Path
from tempfile import TemporaryDirectory

from nodes.util.version import VERSION
from sim.worlds.containers.docker import docker, follow

_PACKAGE = Path(__file__).parents[2]
_ROOT = _PACKAGE.parent
_STEP = re.compile(r"Step (\d+/\d+)|#\d+ \[([\w -]*\d+/\d+)\]")
"""The beginning of a step in the output of the classic builder, or of BuildKit."""


def checkout() -> Path | None:
    """Return the checkout from which this program runs; None for an installed package."""
    return _ROOT if (_ROOT / "docker" / "Dockerfile").is_file() else None


def shipped_docker_folder() -> Path:
    """Return the folder with the Dockerfile, ``services.yaml`` and Mosquitto's configuration."""
    return _PACKAGE / "shipped_docker" if checkout() is None else _ROOT / "docker"


def image_tag() -> str:
    """Return the tag of the image ``recarga`` for this program's nodes, unless ``RECARGA_TAG`` names another.

    The tag ends with a hash of the files that determine what a node's container does, so that an outdated image is
    never used. A change of a scenario or of the laboratory needs no build.
    """
    if chosen := os.environ.get("RECARGA_TAG"):
        return chosen
    docker_folder = shipped_docker_folder()
    project_folder = checkout() or docker_folder
    sources = (
        (_ROOT, "nodes/**/*"),
        (docker_folder, "Dockerfile"),
        (docker_folder, "*.lock"),
        (project_folder, "pyproject.toml"),
        (project_folder, "package-lock.json"),
    )
    digest = sha256()
    for folder, pattern in sources:
        for path in sorted(folder.glob(pattern)):
            if path.is_file() and "__pycache__" not in path.parts:
                digest.update(path.relative_to(folder).as_posix().encode())
                digest.update(path.read_bytes())
    return f"{VERSION}-{digest.hexdigest()[:12]}"


def build_context(folder: Path) -> Path:
    """Return the folder from which the image is built: the checkout, or else ``folder``.

    An installed package copies its files to ``folder``, in the layout of a checkout.
    """
    if (root := checkout()) is not None:
        return root
    unwanted = shutil.ignore_patterns("__pycache__", "shipped_*")
    for package in ("nodes", "sim", "recarga"):
        shutil.copytree(_ROOT / package, folder / package, ignore=unwanted)
    shutil.copytree(_PACKAGE / "shipped_scenarios", folder / "scenarios", ignore=unwanted)
    shutil.copytree(shipped_docker_folder(), folder / "docker")
    for name in ("pyproject.toml", "hatch_build.py", "package-lock.json", "README.md", "LICENSE"):
        (folder / "docker" / name).rename(folder / name)
    return folder


async def provide_image(tag: str, log: Path, on_phase: Callable[[str], None]) -> None:
    """Build the image if it is missing. Raises ``DockerError``."""
    if await docker("images", "--quiet", f"recarga:{tag}"):
        return

    def show_step(line: str) -> None:
        if step := _STEP.match(line):
            on_phase(f"building the image recarga:{tag}, step {step[1] or step[2]}")

    on_phase(f"building the image recarga:{tag}, which takes some minutes the first time")
    with TemporaryDirectory() as temporary:
        context = build_context(Path(temporary))
        command = ["docker", "build", "--file", str(context / "docker" / "Dockerfile"), "--tag", f"recarga:{tag}"]
        # A builder in a container keeps the image to itself without this option, which the legacy builder refuses.
        if "--load" in await docker("build", "--help"):
            command.append("--load")
        if base := os.environ.get("RECARGA_PYTHON_IMAGE"):
            command += ["--build-arg", f"BASE={base}"]
        await follow([*command, str(context)], log, show_step)
