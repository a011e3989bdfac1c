"""Requests to other companies' servers, by aiohttp, which is imported at the first request."""

from collections.abc import Mapping
from contextlib import suppress
from typing import TYPE_CHECKING
from urllib import request

from yarl import URL

from nodes.errors import ConfigError
from nodes.ports import WebRequest, WebResponse
from nodes.util.http_headers import retry_after_s
from nodes.util.process import is_this_machine
from nodes.util.tls import handshake_failure
from nodes.util.version import VERSION

if TYPE_CHECKING:
    import aiohttp

_KEEP_ALIVE_S = 2
"""Lifetime of an idle connection: shorter than at common servers, so that no request meets a closing connection."""
_HEADERS: Mapping[str, str] = {"User-Agent": f"recarga/{VERSION}", "Accept-Encoding": "identity"}


class HttpWeb:
    """The ``Web`` port on aiohttp: sends HTTP requests to other companies' servers."""

    def __init__(self, *, is_local_only: bool = False) -> None:
        """``is_local_only`` is for a node without keys, such as a backup that is being tried: it calls no other machine."""
        self._is_local_only = is_local_only
        self._session: aiohttp.ClientSession | None = None

    async def request(self, asked: WebRequest) -> WebResponse:
        """Send a request, and return the response or the reason why there is none. No redirect is followed."""
        import aiohttp

        try:
            return await self._send(asked)
        except TimeoutError:
            return WebResponse(error=f"no response within {asked.timeout_s:g} s")
        except aiohttp.ClientSSLError as error:
            return WebResponse(error=handshake_failure(error))
        except aiohttp.ClientHttpProxyError as error:
            return WebResponse(error=f"the proxy refuses the connection: HTTP {error.status}")
        except aiohttp.ClientProxyConnectionError as error:
            return WebResponse(error=f"no connection to the proxy: {error.strerror}")
        except aiohttp.ClientConnectorError as error:
            return WebResponse(error=f"no connection: {error.strerror}")
        except ConfigError as error:
            return WebResponse(error=str(error))
        except (aiohttp.ClientError, OSError, ValueError) as error:
            return WebResponse(error=f"no valid response ({type(error).__name__})")  # its text may quote the address

    async def close(self) -> None:
        """Close the HTTP session and its connections."""
        if self._session is not None:
            await self._session.close()

    async def _send(self, asked: WebRequest) -> WebResponse:
        import aiohttp

        from nodes.util.http_sessions import Connector, direct_session

        url = URL(asked.url, encoded=True)
        if self._is_local_only and not is_this_machine(url.host or ""):
            return WebResponse(error="a node without keys calls only its own machine; start the node with --auth-keys")
        if self._session is None:
            # No limit of connections: a slow server must not take those of the others.
            connector = Connector(limit=0, keepalive_timeout=_KEEP_ALIVE_S)
            self._session = direct_session(connector, headers=_HEADERS, auto_decompress=False)
        async with self._session.request(
            asked.method,
            url,
            data=asked.body,
            headers=asked.headers,
            timeout=aiohttp.ClientTimeout(total=asked.timeout_s),
            allow_redirects=False,
            proxy=proxy_for(url),
        ) as response:
            body = bytearray()
            while len(body) < asked.bytes_max and (part := await response.content.read(asked.bytes_max - len(body))):
                body += part
            return WebResponse(
                response.status,
                bytes(body),
                retry_after_s(response.headers) or 0,
                link=", ".join(response.headers.getall("Link", ())),
                total_count=response.headers.get("X-Total-Count", ""),
            )


def proxy_for(url: URL) -> URL | None:
    """Return the proxy of ``HTTP_PROXY`` or ``HTTPS_PROXY``, unless ``NO_PROXY`` names the host. Raises ``ConfigError``.

    Loopback is reached directly. aiohttp's ``trust_env`` would also send the passwords of ``.netrc``.
    """
    text = request.getproxies_environment().get(url.scheme)
    if text is None or is_this_machine(url.host or "") or request.proxy_bypass(f"{url.host}:{url.port}"):
        return None
    with suppress(ValueError):
        proxy = URL(text if "://" in text else f"http://{text}")
        if proxy.scheme in ("http", "https") and proxy.host and proxy.port:
            return proxy
    raise ConfigError(f"{url.scheme.upper()}_PROXY: expected http://[user:password@]host:port, for --webhook and OCPI")
