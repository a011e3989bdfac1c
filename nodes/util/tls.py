"""The TLS contexts of all clients, and the description of a failed handshake."""

import os
import ssl
from functools import cache
from pathlib import Path

_UNKNOWN_AUTHORITY = (18, 19, 20, 21)
"""OpenSSL's codes for a self-signed certificate, and for a chain that leads to no trusted authority."""


def client_context(authorities: Path | None = None) -> ssl.SSLContext:
    """Return a new context that verifies a server's chain and host name. Raises ``OSError``.

    Without ``authorities``, the context trusts those of the system, or those of ``SSL_CERT_FILE``.
    """
    context = ssl.create_default_context(cafile=authorities)
    # Python's strict check refuses an authority that plain ``openssl req -x509`` has made, which curl accepts.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return context


@cache
def https_context() -> ssl.SSLContext:
    """Return the context that all clients of HTTP and WebSocket share. Callers must not change the context.

    A context takes about 1 MB and 20 ms, so this one is built for the first connection that needs TLS.
    """
    context = client_context()
    context.set_alpn_protocols(["http/1.1"])
    return context


def missing_certificate_file() -> str:
    """Return the path in ``SSL_CERT_FILE`` if there is no such file, which OpenSSL ignores silently; else an empty text."""
    path = os.environ.get("SSL_CERT_FILE", "")
    return "" if Path(path).is_file() else path


def handshake_failure(error: BaseException) -> str:
    """Return why a handshake has failed, as a clause about the server. aiohttp's errors have the reason as their cause."""
    cause = error.__cause__ or error
    if not isinstance(cause, ssl.SSLCertVerificationError):
        return f"the TLS handshake has failed: {cause}"
    reason = f"its certificate is refused: {cause.verify_message.removesuffix('.')}"
    if path := missing_certificate_file():
        return f"{reason}; SSL_CERT_FILE names {path}, but there is no such file"
    if cause.verify_code in _UNKNOWN_AUTHORITY and not os.environ.get("SSL_CERT_FILE"):
        return f"{reason}; to trust an authority of your own, name its certificate in SSL_CERT_FILE"
    return reason
