"""The image of a scenario's containers: its tag, and its build from a checkout."""

import os
import re
from collections.abc import Callable
from hashlib import sha256
from pathlib import Path

from nodes.version import VERSION
from sim.worlds.containers.docker import DockerError, docker, follow

_PACKAGE = Path(__file__).parents[2]
_ROOT = _PACKAGE.parent
_INGREDIENTS = ("nodes/**/*", "docker/Dockerfile", "docker/*.lock", "pyproject.toml")
"""The files that determine what a node's container does. A change of a scenario or of the laboratory needs no build."""
_STEP = re.compile(r"Step (\d+/\d+)|#\d+ \[([\w -]*\d+/\d+)\]")
"""The beginning of a step in the output of the classic builder, or of BuildKit."""


def checkout() -> Path | None:
    """Return the checkout from which this program runs; None for an installed package, which can't build the image."""
    return _ROOT if (_ROOT / "docker" / "Dockerfile").is_file() else None


def shipped_docker_folder() -> Path:
    """Return the folder with ``services.yaml`` and Mosquitto's configuration."""
    return _PACKAGE / "shipped_docker" if checkout() is None else _ROOT / "docker"


def image_tag() -> str:
    """Return the tag of the image ``recarga`` for this program's nodes, unless ``RECARGA_TAG`` names another.

    In a checkout, the tag ends with a hash of the nodes' files, so that an outdated image is never used.
    """
    if chosen := os.environ.get("RECARGA_TAG"):
        return chosen
    if checkout() is None:
        return VERSION
    digest = sha256()
    for path in sorted(path for pattern in _INGREDIENTS for path in _ROOT.glob(pattern)):
        if path.is_file() and "__pycache__" not in path.parts:
            digest.update(path.relative_to(_ROOT).as_posix().encode())
            digest.update(path.read_bytes())
    return f"{VERSION}-{digest.hexdigest()[:12]}"


def build_advice(tag: str) -> str:
    """Return the advice for building the image by hand."""
    return f"in a checkout of Recarga {VERSION}, run: docker build -f docker/Dockerfile -t recarga:{tag} ."


async def provide_image(tag: str, log: Path, on_phase: Callable[[str], None]) -> None:
    """Build the image if it is missing. Raises ``DockerError``."""
    if await docker("images", "--quiet", f"recarga:{tag}"):
        return
    if checkout() is None:
        raise DockerError(f"the image recarga:{tag} is missing; {build_advice(tag)}")

    def show_step(line: str) -> None:
        if step := _STEP.match(line):
            on_phase(f"building the image recarga:{tag}, step {step[1] or step[2]}")

    on_phase(f"building the image recarga:{tag}, which takes some minutes the first time")
    command = ["docker", "build", "--file", str(_ROOT / "docker" / "Dockerfile"), "--tag", f"recarga:{tag}"]
    if base := os.environ.get("RECARGA_PYTHON_IMAGE"):
        command += ["--build-arg", f"BASE={base}"]
    await follow([*command, str(_ROOT)], log, show_step)
