"""Webhook receivers over HTTP, signed as Standard Webhooks says (https://www.standardwebhooks.com)."""

import re
from base64 import b64decode
from collections.abc import Sequence
from datetime import UTC, datetime
from hashlib import sha256
from pathlib import Path

from standardwebhooks import Webhook
from yarl import URL

from nodes.errors import ConfigError
from nodes.ports import Outcome, WebRequest
from nodes.runtime.http_web import HttpWeb, proxy_for
from nodes.util.files import read_secret

_SECRET = re.compile(r"(?:whsec_)?((?:[A-Za-z0-9+/]{4}){8,}(?:[A-Za-z0-9+/]{2,3})?)={0,2}")
"""Pattern of a webhook secret: at least 24 bytes in Base64."""
_ADVICE = 'make one with: echo "whsec_$(openssl rand -base64 32)"'


class HttpReceiver:
    """The ``Receiver`` port over HTTP: posts signed webhooks to one URL."""

    def __init__(self, url: URL, number: int, signers: Sequence[Webhook], timeout_s: float) -> None:
        self.key = sha256(str(url).encode()).hexdigest()[:16]
        self.name = f"{url.origin()} (no. {number})"  # many services have a token in the path
        self._url = url
        proxy_for(url)  # an invalid one stops the start
        self._signers = signers
        self._timeout_s = timeout_s

    async def post(self, message_id: str, body: str) -> Outcome:
        """Sign and post a message once, and return the outcome. The response's body isn't read."""
        now = datetime.now(UTC)  # the receiver compares it with its own clock, so never a laboratory's time
        headers = {
            "Content-Type": "application/json",
            "webhook-id": message_id,
            "webhook-timestamp": str(int(now.timestamp())),
            "webhook-signature": " ".join(signer.sign(message_id, now, body) for signer in self._signers),
        }
        web = HttpWeb()
        try:
            response = await web.request(WebRequest("POST", str(self._url), headers, body.encode(), self._timeout_s))
        finally:
            await web.close()
        status = response.status
        if status is None:
            return Outcome(None, response.error)
        if 200 <= status < 300:
            return Outcome(status)
        advice = "; redirects aren't followed, so configure the final address" if 300 <= status < 400 else ""
        return Outcome(status, f"HTTP {status}{advice}", response.retry_after_s)


def read_receivers(urls: Sequence[str], file: Path | None, secret: str | None, timeout_s: float) -> list[HttpReceiver]:
    """Return the receivers of ``--webhook``. Raises ``ConfigError``, which quotes neither an address nor a secret."""
    addresses = dict.fromkeys(_address(text, number) for number, text in enumerate(urls, 1))
    signers = _signers(file, secret)
    return [HttpReceiver(url, number, signers, timeout_s) for number, url in enumerate(addresses, 1)]


def _address(text: str, number: int) -> URL:
    try:
        url = URL(text)
        if url.scheme in ("http", "https") and url.host and url.port and not re.search(r"\s|,https?://", text):
            return url
    except ValueError:
        pass
    raise ConfigError(f"--webhook no. {number}: expected one address, such as https://host/path")


def _signers(file: Path | None, secret: str | None) -> list[Webhook]:
    """Return a signer for each secret: during a change of the secret, messages are signed with both secrets."""
    if (file is None) == (secret is None):
        raise ConfigError(f"--webhook needs either --webhook-secret-file or RECARGA_WEBHOOK_SECRET; {_ADVICE}")
    place = "RECARGA_WEBHOOK_SECRET" if file is None else "--webhook-secret-file"
    try:
        words = ((secret or "") if file is None else read_secret(file)).split()
    except OSError as error:
        raise ConfigError(f"{place}: {error.strerror}") from None  # the secret itself may have been given as the file
    found = [match for word in words if (match := _SECRET.fullmatch(word))]
    if not words or len(found) < len(words):
        raise ConfigError(f"{place}: expected whsec_ and at least 24 bytes in Base64; {_ADVICE}")
    return [Webhook(b64decode(match[1] + "==")) for match in found]
