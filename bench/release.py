"""The source of a released version, to measure it beside today's."""

import shutil
import subprocess
from pathlib import Path

from hatch_build import VENDOR

ROOT = Path(__file__).parent.parent


def unpack(commit: str, folder: Path) -> bool:
    """Write the files of a commit into a folder. Returns whether the clone has that commit."""
    try:
        archive = subprocess.run(["git", "archive", commit], cwd=ROOT, check=True, capture_output=True).stdout
        subprocess.run(["tar", "-xf", "-"], cwd=folder, input=archive, check=True)
    except OSError, subprocess.CalledProcessError:
        return False
    if not (folder / VENDOR).exists():  # Git doesn't hold the browser's libraries, and a report needs them
        shutil.copytree(ROOT / VENDOR, folder / VENDOR)
    return True
