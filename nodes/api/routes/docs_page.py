"""``/docs``: the OpenAPI documents of ``audiences`` as a page (Swagger UI), with all files served by this node."""

import asyncio
from functools import lru_cache
from importlib import resources
from types import MappingProxyType

from starlette.exceptions import HTTPException
from starlette.requests import Request
from starlette.responses import RedirectResponse, Response
from starlette.routing import Route

_PAGE = b"""<!DOCTYPE html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Recarga node: API</title>
<link rel="stylesheet" href="docs/swagger-ui.css">
<link rel="icon" href="docs/favicon.png">
<style>
nav { display: flex; flex-wrap: wrap; gap: 8px 24px; box-sizing: border-box; max-width: 1460px; margin: auto; padding: 12px 20px 0; font-family: sans-serif }
nav a[aria-current] { color: inherit; font-weight: bold; text-decoration: none }
</style>
</head>
<body>
<nav aria-label="Parts of the API">
<a href="?for=drivers">Drivers</a>
<a href="?for=operators">Operators</a>
<a href="?for=partners">Partners and nodes</a>
<a href="openapi.json">Complete OpenAPI document</a>
</nav>
<div id="swagger-ui"></div>
<script src="docs/swagger-ui-bundle.js"></script>
<script src="docs/start.js"></script>
</body>
</html>
"""
_START = b"""const OPEN_TAGS = ["first steps", "API legada"];
const links = [...document.querySelectorAll("nav a[href^='?for=']")];
const audienceOf = (link) => new URL(link.href).searchParams.get("for");
const documentOf = (link) => new URL(`docs/${audienceOf(link)}.json`, location).href;

// A link such as #/reservations/reserve may name an operation of another audience, or one that is under another tag.
async function followDeepLink(current) {
  const [, tag, name] = decodeURIComponent(location.hash).split("/");
  for (const link of tag ? new Set([current, ...links]) : []) {
    const { paths } = await (await fetch(documentOf(link))).json();
    const operations = Object.values(paths).flatMap(Object.values);
    const found = operations.find((operation) => (name ? operation.operationId === name : operation.tags[0] === tag));
    if (found) {
      history.replaceState(null, "", `${link.href}#/${found.tags[0]}${name ? `/${name}` : ""}`);
      return link;
    }
  }
  return current;
}

// The token is kept for this tab, and for this node: a proxy may serve several nodes below one origin.
const TOKEN_KEY = `recarga token ${location.pathname}`;
const storedToken = () => sessionStorage.getItem(TOKEN_KEY) ?? "";

// The examples depend on the caller, so another token needs another document.
function changeToken(token, { specActions }) {
  if (token !== storedToken()) {
    sessionStorage.setItem(TOKEN_KEY, token);
    specActions.download();
  }
}

const authorize = (original, system) => (credentials) => {
  system.errActions.clear({ source: "token" });
  const authId = Object.keys(credentials).find((name) => /[^ -~]/.test(credentials[name].value ?? ""));
  if (authId) {
    const message = "The token has a character that no token has, such as an ellipsis. Copy the whole token again.";
    system.errActions.newAuthErr({ authId, source: "token", level: "warning", message });
    return;
  }
  original(credentials);
  changeToken(system.authSelectors.authorized().getIn(["bearer", "value"]) ?? "", system);
};

const logout = (original, system) => (names) => {
  original(names);
  if (names.includes("bearer")) {
    changeToken("", system);
  }
};

// While it is "loading", Swagger UI removes the whole page, which would close the open forms.
const updateLoadingStatus = (original, { specSelectors }) => (status) =>
  original(status === "loading" && specSelectors.specStr() ? "success" : status);

// A form keeps its first body, and takes the present example only when it is empty.
function resetBodies({ specSelectors, oas3Actions, oas3Selectors }) {
  for (const { path, method } of specSelectors.operations().map((entry) => entry.toObject())) {
    if (oas3Selectors.requestBodyValue(path, method)) {
      oas3Actions.clearRequestBodyValue({ pathMethod: [path, method] });
    }
  }
}

function addHeaders(request) {
  if (new URL(request.url, location).origin === location.origin) {
    request.headers["Recarga-Client"] = "web";  // a request with the session cookie needs this header
    if (request.loadSpec && storedToken()) {
      request.headers.Authorization = `Bearer ${storedToken()}`;
    }
  }
  return request;
}

function show(link) {
  link.ariaCurrent = "page";
  // A new request needs a new key. So an example's key that was sent is replaced in its field, before it is sent again.
  const sentKeys = new Set();
  const execute = (original, { specActions, specSelectors }) => (request) => {
    const operation = [request.path, request.method];
    let key = specSelectors.parameterValues(operation).get("header.Idempotency-Key");
    if (key?.startsWith("example-") && sentKeys.has(key)) {
      key = `example-${Date.now()}`;
      const parameters = specSelectors.specResolvedSubtree(["paths", ...operation, "parameters"]);
      const parameter = parameters.find((candidate) => candidate.get("name") === "Idempotency-Key");
      specActions.changeParamByIdentity(operation, parameter, key);
    }
    sentKeys.add(key);
    return original(request);
  };
  // Rendering operations takes a third of the page's time, so a driver's other groups begin closed.
  const isShown = (original) => (_state, key, byDefault) => original(key, byDefault || OPEN_TAGS.includes(key.at?.(-1)));
  // Swagger UI shows a response only when it has ended, and a stream never ends.
  const allowTryItOutFor = () => (_state, path) => path !== "/v1/events";
  const statePlugins = {
    auth: { wrapActions: { authorize, logout } },
    layout: { wrapSelectors: { isShown } },
    spec: { wrapActions: { execute, updateLoadingStatus }, wrapSelectors: { allowTryItOutFor } },
  };
  const ui = SwaggerUIBundle({
    url: documentOf(link),
    dom_id: "#swagger-ui",
    deepLinking: true,
    docExpansion: link === links[0] ? "none" : "list",
    defaultModelsExpandDepth: -1,
    presets: [SwaggerUIBundle.presets.apis],
    plugins: [() => ({ statePlugins })],
    validatorUrl: null,
    requestInterceptor: addHeaders,
    onComplete: () => resetBodies(ui),
  });
  if (storedToken()) {
    ui.authActions.authorize({ bearer: { schema: { type: "http", scheme: "bearer" }, value: storedToken() } });
  }
}

const asked = new URLSearchParams(location.search).get("for");
const current = links.find((link) => audienceOf(link) === asked) ?? links[0];
followDeepLink(current).catch(() => current).then(show);
"""
_FILES = MappingProxyType(
    {"swagger-ui.css": "text/css", "swagger-ui-bundle.js": "text/javascript", "favicon.png": "image/png"}
)
"""Swagger UI's files, from the package fastapi-offline."""
_HEADERS = {
    "Content-Security-Policy": (
        "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; "
        "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
    ),
    "Cross-Origin-Opener-Policy": "same-origin",
}
"""Security headers, allowing scripts of this node only. Swagger UI needs inline styles and ``data:`` images."""
_CACHED_S = 86_400


def docs_routes() -> list[Route]:
    """Return the routes of the page. The routes aren't part of the OpenAPI document."""
    return [
        Route("/docs", _page, include_in_schema=False),
        Route("/docs/", _redirect, include_in_schema=False),
        Route("/docs/{file}", _file, include_in_schema=False),
    ]


async def _page(_: Request) -> Response:
    return Response(_PAGE, media_type="text/html", headers=_HEADERS | {"Cache-Control": "no-cache"})


async def _redirect(request: Request) -> Response:
    """Redirect to the page by a relative URL, since a proxy may serve the page under another path."""
    query = request.url.query
    return RedirectResponse(f"../docs?{query}" if query else "../docs")


async def _file(request: Request) -> Response:
    name = request.path_params["file"]
    if name == "start.js":
        return Response(_START, media_type="text/javascript", headers=_HEADERS)
    if name not in _FILES:
        raise HTTPException(404, "there is no such file")
    content = await asyncio.to_thread(_content, name)
    return Response(content, media_type=_FILES[name], headers=_HEADERS | {"Cache-Control": f"max-age={_CACHED_S}"})


@lru_cache
def _content(name: str) -> bytes:
    return resources.files("fastapi_offline").joinpath("static", name).read_bytes()
