"""Routes that serve the web client's static files, with compression, cache headers and a Content Security Policy.

Every path but the page's own contains the site's version, so that browsers can cache the files forever. Scripts and
styles are joined, so a first visit takes few requests, each of which costs a round trip on a phone. All URLs are
relative, so that a proxy may serve the page below any path.
"""

import asyncio
import gzip
import hashlib
import html
import mimetypes
import re
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from urllib.parse import urlsplit

import orjson
from starlette.exceptions import HTTPException
from starlette.requests import Request
from starlette.responses import RedirectResponse, Response
from starlette.routing import Route

from nodes.errors import ConfigError
from nodes.responses.problem_types import PROBLEM_TYPES
from nodes.util.http_headers import accepts_gzip, is_unmodified
from nodes.util.redaction import redacted_url
from nodes.web.libraries import require_libraries
from nodes.web.modules import library_module, split_modules
from nodes.web.tiles import OPENSTREETMAP, Tiles

# routes

_IMMUTABLE = "public, max-age=31536000, immutable"
_REVALIDATE = "no-cache"
_HEADERS = {
    "Cross-Origin-Opener-Policy": "same-origin",
    "Permissions-Policy": "geolocation=(self), camera=(), microphone=()",
    "Referrer-Policy": "no-referrer",
    "X-Content-Type-Options": "nosniff",
}
_POLICY = (
    "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; object-src 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'"
)
"""The Content Security Policy: only this server's files and API, no inline scripts or styles, and no HTML made of
text (trusted types).
"""


def web_routes(prefix: str, broker: str | None = None, tiles: Tiles | None = OPENSTREETMAP) -> list[Route]:
    """Return the routes below ``prefix``: empty, or such as ``/ui``, which redirects to ``/ui/``.

    ``broker`` is the WebSocket URL of the MQTT broker to which pages subscribe. ``tiles`` is the server of the map's
    streets, or None. The policy allows both. The routes are plain Starlette routes, and so do not appear in the API's
    OpenAPI document.
    """
    policy = _POLICY if broker is None else f"{_POLICY}; connect-src 'self' {origin(broker)}"
    if tiles is not None:
        policy += f"; img-src 'self' {origin(tiles.url)}"
    api = "../" * prefix.count("/") or "./"
    endpoints = _Endpoints(broker, api, tiles, _HEADERS | {"Content-Security-Policy": policy})
    routes = [
        Route(f"{prefix}/", endpoints.page, name="web page"),
        Route(prefix + "/{version}/{path:path}", endpoints.file, name="web file"),
    ]
    if prefix:
        routes.append(Route(prefix, endpoints.redirect, name="web"))
    return routes


@dataclass(frozen=True, slots=True)
class _Endpoints:
    """Endpoints of the routes. ``api`` is the API's URL relative to the page; ``headers`` go with every response."""

    broker: str | None
    api: str
    tiles: Tiles | None
    headers: dict[str, str]

    async def redirect(self, request: Request) -> Response:
        """Redirect to the page by a relative URL, since a proxy may serve the page under another path."""
        return RedirectResponse(request.url.path.rpartition("/")[2] + "/", headers=self.headers)

    async def page(self, request: Request) -> Response:
        """Return the page. Browsers revalidate the page, and so see a new version at the next visit."""
        current = await asyncio.to_thread(site, self.broker, self.api, self.tiles)
        return self._respond(request, current.page, _REVALIDATE)

    async def file(self, request: Request) -> Response:
        """Return a file. A page left open during an upgrade asks for an old version and gets the present version."""
        current = await asyncio.to_thread(site, self.broker, self.api, self.tiles)
        asset = current.files.get(request.path_params["path"])
        if asset is None:
            raise HTTPException(404, "there is no such file")
        is_current = request.path_params["version"] == current.version
        return self._respond(request, asset, _IMMUTABLE if is_current else _REVALIDATE)

    def _respond(self, request: Request, asset: Asset, cache_control: str) -> Response:
        headers = self.headers | {"Cache-Control": cache_control, "ETag": asset.etag, "Vary": "Accept-Encoding"}
        if is_unmodified(asset.etag, request.headers.get("if-none-match", "")):
            return Response(status_code=304, headers=headers)
        body = asset.body
        if accepts_gzip(request.headers.get("accept-encoding", "")):
            body = asset.packed
            headers["Content-Encoding"] = "gzip"
        return Response(body, headers=headers, media_type=asset.media_type)


# the site

_FOLDER = Path(__file__).parent / "static"
_PAGE = "index.html"
_MEDIA_TYPES = {
    ".js": "text/javascript; charset=utf-8",
    ".css": "text/css; charset=utf-8",
    ".html": "text/html; charset=utf-8",
}


_CHARTS = "vendor/uplot.js"
_CHARTS_SCRIPT = "vendor/uplot/uPlot.iife.min.js"
"""uPlot's script as included in reports, served as a module because the policy lets no page add a script element."""

_JOINED_LIBRARIES = {"preact": "vendor/preact/preact.mjs", "preact/hooks": "vendor/preact/hooks.mjs"}
"""The files of the libraries that a first visit needs, by the names under which modules import them."""

_SCRIPT = "js/joined.js"
_STYLE = "joined.css"
"""Paths of the joined modules of a first visit, and of the style sheets joined in the page's order.

The single files are served, too.
"""

# Parts of the page on disk that are replaced
_SETTINGS = "<!-- settings -->"
"""Placeholder in the page for the URLs of the API, the broker and the tile server."""
_LINK = '="static/'
_STYLES = re.compile(r'(?:<link rel="stylesheet" href="static/[\w.]+">\n)+')
_ENTRY = "js/main.js"


@dataclass(frozen=True, slots=True)
class Asset:
    """A file, ready to be sent."""

    body: bytes
    packed: bytes
    """The body, compressed with gzip."""
    media_type: str
    etag: str
    """The ETag, which is weak because it stands for both the plain and the compressed body."""


@dataclass(frozen=True, slots=True)
class WebFiles:
    """All files of the web client. ``version`` is a hash of the contents."""

    version: str
    page: Asset
    files: dict[str, Asset]
    """The files by path, such as ``js/main.js``."""


@cache
def site(broker: str | None = None, api: str = "./", tiles: Tiles | None = OPENSTREETMAP) -> WebFiles:
    """Return the site. The first call reads and compresses over a hundred files, and so belongs in a thread.

    ``broker`` and ``tiles`` are as in ``web_routes``; ``api`` is the URL of the API relative to the page.
    """
    require_libraries()
    paths = sorted(path for path in _FOLDER.rglob("*") if path.is_file())
    bodies = {path.relative_to(_FOLDER).as_posix(): path.read_bytes() for path in paths}
    for language in ("en", "pt"):
        bodies |= _text_parts(language, bodies.pop(f"texts/{language}.json"))
    bodies[_CHARTS] = bodies.pop(_CHARTS_SCRIPT) + b"\nexport default uPlot;\n"
    page = bodies.pop(_PAGE).decode()
    scripts = {
        name.removeprefix("js/").removesuffix(".js"): body.decode()
        for name, body in bodies.items()
        if name.startswith("js/")
    }
    scripts |= {name: library_module(bodies.pop(path).decode()) for name, path in _JOINED_LIBRARIES.items()}
    for name, source in split_modules(scripts, Path(_ENTRY).stem, Path(_SCRIPT).stem).items():
        bodies[f"js/{name}.js"] = source.encode()
    bodies[_STYLE] = b"".join(bodies[name] for name in re.findall(r'"static/([\w.]+\.css)"', page))
    version = _fingerprint(*(part for name, body in bodies.items() for part in (name.encode(), body)))
    settings = {"recarga-api": api} | ({} if broker is None else {"recarga-broker": broker})
    if tiles is not None:
        settings |= {"recarga-tiles": tiles.url, "recarga-tiles-credit": tiles.credit}
    tags = "\n".join(f'<meta name="{name}" content="{html.escape(value)}">' for name, value in settings.items())
    page = _STYLES.sub(f'<link rel="stylesheet" href="static/{_STYLE}">\n', page).replace(_ENTRY, _SCRIPT)
    page = page.replace(_LINK, f'="{version}/').replace(_SETTINGS, tags)
    files = {name: _asset(name, body) for name, body in bodies.items()}
    return WebFiles(version, _asset(_PAGE, page.encode()), files)


def _text_parts(language: str, file: bytes) -> dict[str, bytes]:
    """Return the parts of a language's texts that browsers load, by path. The first also gets the problem types' texts."""
    parts = orjson.loads(file)
    problems = {f"problem.{kind.slug}": getattr(kind, language) for kind in PROBLEM_TYPES.values()}
    parts["first_visit"] = problems | parts["first_visit"]
    return {f"texts/{language}.{name}.json": orjson.dumps(parts[name]) for name in ("first_visit", "later")}


def _asset(name: str, body: bytes) -> Asset:
    media_type = _MEDIA_TYPES.get(Path(name).suffix) or mimetypes.guess_type(name)[0] or "application/octet-stream"
    return Asset(body, gzip.compress(body, mtime=0), media_type, f'W/"{_fingerprint(body)}"')


def _fingerprint(*parts: bytes) -> str:
    digest = hashlib.sha256()
    for part in parts:
        digest.update(len(part).to_bytes(8, "big") + part)
    return digest.hexdigest()[:16]


# the broker's URL (--web-broker)


def parse_web_broker(text: str) -> str:
    """Return the broker's URL for browsers, such as ``ws://localhost:9006``. Raises ``ConfigError``.

    The URL is part of the page, which everybody can read, so it must not hold credentials; the public topics need none.
    """
    if not _is_web_broker(text):
        raise ConfigError(
            f"--web-broker: expected ws[s]://host[:port][/path] without a user, got {redacted_url(text)[:100]!r}"
        )
    return text


def _is_web_broker(text: str) -> bool:
    try:
        parts = urlsplit(text)
        is_websocket = parts.scheme in ("ws", "wss") and bool(parts.hostname) and parts.port != 0
    except ValueError:
        return False
    could_escape = any(sign in text for sign in " ;,'\"<>")  # from the policy's header, or from the page's attribute
    return is_websocket and "@" not in text and not (parts.query or parts.fragment or could_escape)


def origin(url: str) -> str:
    """Return the origin of a URL, by which a Content Security Policy allows connections."""
    parts = urlsplit(url)
    return f"{parts.scheme}://{parts.netloc}"
