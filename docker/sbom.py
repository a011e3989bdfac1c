"""``python -m docker.sbom FILE``: add the browser's libraries and their dependencies to the image's CycloneDX SBOM."""

import json
import sys
from pathlib import Path
from urllib.parse import quote

from hatch_build import locked_packages


def add_npm_packages(file: Path) -> None:
    """Add a component for each version of an npm package in the lock."""
    components = {}
    for package in locked_packages(Path()).values():
        purl = f"pkg:npm/{quote(package.name)}@{package.version}"
        components[purl] = {
            "type": "library",
            "bom-ref": purl,
            "purl": purl,
            "name": package.name,
            "version": package.version,
            "licenses": [{"expression": package.licence}] if package.licence else [],
        }
    sbom = json.loads(file.read_bytes())
    sbom["components"] += components.values()
    file.write_text(json.dumps(sbom, indent=2) + "\n", encoding="utf-8")


if __name__ == "__main__":
    add_npm_packages(Path(sys.argv[1]))
