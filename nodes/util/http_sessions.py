"""The HTTP sessions of all clients."""

from ssl import SSLContext
from typing import Any, override

import aiohttp

from nodes.util.tls import https_context


class Connector(aiohttp.TCPConnector):
    """A connector that verifies servers with ``https_context``.

    The option ``ssl`` would need the context in advance, also for a session that never uses TLS.
    """

    @override
    def _get_ssl_context(self, req: aiohttp.ClientRequest) -> SSLContext | None:
        return https_context() if req.is_ssl() else None


def direct_session(connector: aiohttp.TCPConnector | None = None, **options: Any) -> aiohttp.ClientSession:
    """Return a session that reaches servers directly, whatever ``HTTP_PROXY`` says, and keeps no cookies.

    ``options`` are those of ``aiohttp.ClientSession``.
    """
    return aiohttp.ClientSession(connector=connector or Connector(), cookie_jar=aiohttp.DummyCookieJar(), **options)
