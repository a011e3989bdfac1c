"""Build hook that downloads the browser's libraries from the npm registry, in the versions of ``package-lock.json``.

Hatchling runs the hook for wheels, source archives and editable installations. ``python hatch_build.py`` does the same
without building, and needs only the standard library, also of an older Python.
"""

from __future__ import annotations

import base64
import hashlib
import io
import json
import os
import ssl
import sys
import tarfile
import time
from http.client import HTTPException
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple
from urllib.error import HTTPError
from urllib.parse import unquote, urlsplit
from urllib.request import HTTPRedirectHandler, HTTPSHandler, Request, build_opener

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
_PAUSES_S = (1, 4)
"""The pauses before the repetitions of a request that has failed for a passing reason."""
_ADVICE = (
    "Set NPM_CONFIG_REGISTRY to the URL of another npm registry. Or run `python3 hatch_build.py` on a machine that "
    f"reaches a registry, and bring the folder {VENDOR} from there, or a wheel that was built there."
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
            _provide(package, root)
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


def _provide(package: Package, root: Path) -> None:
    folder = root / VENDOR / package.name
    stamp = f"{package.version} {package.integrity}\n".encode()
    targets = {source: folder / Path(source).name for source in LIBRARIES[package.name]}
    is_complete = all(file.is_file() for file in (*targets.values(), folder / STAMP))
    if is_complete and (folder / STAMP).read_bytes() == stamp:
        return

    contents = _download(package)
    files = {target.name: contents[source] for source, target in targets.items()}
    files[STAMP] = stamp  # last, so that an interruption leaves a folder that counts as outdated
    folder.mkdir(parents=True, exist_ok=True)
    for file in folder.iterdir():
        if file.name not in files:
            file.unlink(missing_ok=True)
    # Each file appears at once, because another build may be reading or writing the folder.
    with TemporaryDirectory(prefix=".download-", dir=root) as temporary:
        for name, content in files.items():
            Path(temporary, name).write_bytes(content)
            Path(temporary, name).replace(folder / name)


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


class _RedirectsWithLogin(HTTPRedirectHandler):
    """Follows redirects, and repeats the credentials only to the same scheme, host and port."""

    def redirect_request(self, request: Request, *response: Any) -> Request | None:
        redirected = super().redirect_request(request, *response)
        login = request.get_header("Authorization")
        if redirected and login and urlsplit(redirected.full_url)[:2] == urlsplit(request.full_url)[:2]:
            redirected.add_unredirected_header("Authorization", login)
        return redirected


def send(request: Request) -> bytes:
    """Return the body of the registry's response. Repeats the request after a passing failure. Raises ``RegistryError``."""
    for pause_s in _PAUSES_S:
        try:
            return _send_once(request)
        except RegistryError as error:
            if not _is_passing(error.__cause__):
                raise
        time.sleep(pause_s)
    return _send_once(request)


def _is_passing(error: BaseException | None) -> bool:
    if isinstance(error, HTTPError):
        return error.code == 429 or error.code >= 500
    return isinstance(getattr(error, "reason", error), (ConnectionResetError, HTTPException))


def _send_once(request: Request) -> bytes:
    try:
        context = ssl.create_default_context()
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT  # which refuses an authority of plain `openssl req -x509`
        if certificates := os.environ.get("PIP_CERT"):  # a proxy that inspects pip's TLS also inspects this request
            context.load_verify_locations(certificates)
        opener = build_opener(HTTPSHandler(context=context), _RedirectsWithLogin)
        with opener.open(request, timeout=_TIMEOUT_S) as response:
            return bytes(response.read())
    except HTTPError as error:
        error.close()
        raise RegistryError(f"{request.full_url} responded with status {error.code}") from error
    except (OSError, HTTPException) as error:
        reason = getattr(error, "reason", error)
        raise RegistryError(f"{request.full_url} can't be reached: {reason}") from error


if __name__ == "__main__":
    provide_libraries(Path(__file__).parent)
