"""Build hook that downloads the browser's libraries from the npm registry, in the versions of ``package-lock.json``.

Hatchling runs the hook for wheels, source archives and editable installations. ``python hatch_build.py`` does the same
without building, and needs only the standard library.
"""

import base64
import hashlib
import io
import json
import os
import shutil
import ssl
import sys
import tarfile
from http.client import HTTPException
from pathlib import Path
from typing import Any, NamedTuple
from urllib.error import HTTPError
from urllib.parse import unquote, urlsplit
from urllib.request import Request, urlopen

LIBRARIES = {
    "mqtt": ("dist/mqtt.esm.js", "LICENSE.md"),
    "preact": ("dist/preact.mjs", "hooks/dist/hooks.mjs", "LICENSE"),
    "uplot": ("dist/uPlot.iife.min.js", "dist/uPlot.min.css", "LICENSE"),
}
"""The needed files of each npm package. They are written to the library's folder without their own folders."""

VENDOR = "nodes/web/static/vendor"
STAMP = "locked.txt"
"""File in a library's folder with the version and the hash of the package that the other files came from."""

_DEFAULT_REGISTRY = "https://registry.npmjs.org"
_TIMEOUT_S = 60
_ADVICE = (
    "Set NPM_CONFIG_REGISTRY to the URL of another npm registry, "
    "or install Recarga from a wheel or a source archive, which contain the libraries."
)


class RegistryError(Exception):
    """The npm registry can't be reached, or its response can't be used. The message has no credentials."""


class Package(NamedTuple):
    """An npm package, as the lock describes it."""

    name: str
    version: str
    integrity: str
    """The hash of the package's archive, such as ``sha512-`` and the digest in Base64."""
    licence: str | None


def get_build_hook() -> type:
    """Return the hook's class to Hatchling, which is imported here because the rest of this file runs without it."""
    from hatchling.builders.hooks.plugin.interface import BuildHookInterface

    class LibrariesHook(BuildHookInterface[Any]):
        def initialize(self, _version: str, build_data: dict[str, Any]) -> None:
            provide_libraries(Path(self.root))
            build_data["artifacts"].append(f"/{VENDOR}")  # otherwise Hatchling leaves out what Git ignores

    return LibrariesHook


def provide_libraries(root: Path) -> None:
    """Download the libraries that are missing or outdated in a source tree. Exits with a message if that fails."""
    packages = locked_packages(root)
    for name in LIBRARIES:
        package = packages[f"node_modules/{name}"]
        try:
            _provide(package, root / VENDOR / name)
        except RegistryError as error:
            sys.exit(f"Recarga's pages need the npm package {name} {package.version}, but {error}.\n{_ADVICE}")


def locked_packages(root: Path) -> dict[str, Package]:
    """Return the libraries and their dependencies, without development tools, by their paths in ``node_modules``."""
    lock = json.loads((root / "package-lock.json").read_bytes())
    return {
        path: Package(path.rpartition("node_modules/")[2], entry["version"], entry["integrity"], entry.get("license"))
        for path, entry in lock["packages"].items()
        if path and not entry.get("dev")
    }


def _provide(package: Package, folder: Path) -> None:
    stamp = f"{package.version} {package.integrity}\n".encode()
    targets = {source: folder / Path(source).name for source in LIBRARIES[package.name]}
    is_complete = all(file.is_file() for file in (*targets.values(), folder / STAMP))
    if is_complete and (folder / STAMP).read_bytes() == stamp:
        return

    contents = _download(package)
    if folder.exists():
        shutil.rmtree(folder)
    folder.mkdir(parents=True)
    for source, target in targets.items():
        target.write_bytes(contents[source])
    (folder / STAMP).write_bytes(stamp)  # last, so that an interruption leaves a folder that counts as outdated


def _download(package: Package) -> dict[str, bytes]:
    """Return the needed files of a package by their paths in the package, after checking the archive's hash."""
    request = registry_request(f"{package.name}/-/{package.name}-{package.version}.tgz")
    body = send(request)
    integrity = "sha512-" + base64.b64encode(hashlib.sha512(body).digest()).decode()
    if integrity not in package.integrity.split():
        raise RegistryError(f"{request.full_url} doesn't have the hash that package-lock.json names")

    contents = {}
    with tarfile.open(fileobj=io.BytesIO(body)) as archive:
        for source in LIBRARIES[package.name]:
            member = f"package/{source}"
            file = archive.extractfile(member) if member in archive.getnames() else None
            if file is None:
                sys.exit(f"{package.name} {package.version} has no file {source}. Correct LIBRARIES in hatch_build.py.")
            contents[source] = file.read()
    return contents


def registry_request(path: str) -> Request:
    """Return a request to the npm registry. Credentials in the registry's URL move to a header."""
    registry = os.environ.get("npm_config_registry") or os.environ.get("NPM_CONFIG_REGISTRY") or _DEFAULT_REGISTRY  # noqa: SIM112 - npm reads both
    if not _is_http_url(registry):
        raise RegistryError("NPM_CONFIG_REGISTRY is not a URL like https://host[:port][/path]")

    url = urlsplit(registry)
    credentials, _, host = url.netloc.rpartition("@")
    request = Request(f"{url.scheme}://{host}{url.path.rstrip('/')}/{path}")  # noqa: S310 - the scheme is checked
    if credentials:
        encoded = base64.b64encode(unquote(credentials).encode()).decode()
        request.add_unredirected_header("Authorization", f"Basic {encoded}")
    return request


def _is_http_url(text: str) -> bool:
    try:
        url = urlsplit(text)
        return url.scheme in ("http", "https") and bool(url.hostname) and url.port != 0
    except ValueError:
        return False


def send(request: Request) -> bytes:
    """Return the body of the registry's response. Raises ``RegistryError``."""
    try:
        context = ssl.create_default_context()
        if certificates := os.environ.get("PIP_CERT"):  # a proxy that inspects pip's TLS also inspects this request
            context.load_verify_locations(certificates)
        with urlopen(request, timeout=_TIMEOUT_S, context=context) as response:  # noqa: S310 - registry_request checks the scheme
            return bytes(response.read())
    except HTTPError as error:
        error.close()
        raise RegistryError(f"{request.full_url} responded with status {error.code}") from error
    except (OSError, HTTPException) as error:
        reason = getattr(error, "reason", error)
        raise RegistryError(f"{request.full_url} can't be reached: {reason}") from error


if __name__ == "__main__":
    provide_libraries(Path(__file__).parent)
