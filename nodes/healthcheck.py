"""Health check for containers, which have no curl.

``python -m nodes.healthcheck [URL]`` exits with code 0 if an HTTP server answers with 200. The module imports only the
standard library, because the check runs every few seconds beside the node.
"""

import os
import sys
from functools import partial
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from urllib.parse import urlsplit

from nodes.util.redaction import redacted_url
from nodes.util.tls import https_context

_TIMEOUT_S = 8
"""Timeout of the request. Shorter than the container engine's own timeout, so that this program's message is shown."""


def healthcheck(url: str) -> str | None:
    """Request a URL, and return a description of the failure, or None if the status is 200."""
    shown = redacted_url(url)
    try:
        parts = urlsplit(url)
        kind = partial(HTTPSConnection, context=https_context()) if parts.scheme == "https" else HTTPConnection
        connection = kind(parts.hostname or "", parts.port, timeout=_TIMEOUT_S)
    except ValueError:
        return f"{shown}: expected http://host:port/path"
    try:
        connection.request("GET", parts.path or "/", headers={"Connection": "close"})
        response = connection.getresponse()
        body = response.read(500).decode(errors="replace")
    except (OSError, HTTPException) as error:
        return f"{shown}: {error!r}"
    finally:
        connection.close()
    return None if response.status == 200 else f"{shown}: {response.status} {body}"


def own_url() -> str:
    """Return the URL of this container's readiness check."""
    scheme = "https" if os.environ.get("RECARGA_TLS_CERT") else "http"
    return f"{scheme}://localhost:{os.environ.get('RECARGA_PORT', '9000')}/readyz"


if __name__ == "__main__":
    wrong = healthcheck(sys.argv[1] if len(sys.argv) > 1 else own_url())
    if wrong is not None:
        sys.exit(wrong)
