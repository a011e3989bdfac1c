"""The laboratory's HTTP sessions."""

from typing import Any

import aiohttp


def direct_session(**options: Any) -> aiohttp.ClientSession:
    """Return a session that reaches servers directly, whatever ``HTTP_PROXY`` says, and keeps no cookies.

    The load generator connects directly too, so a run's set-up, load and audit all see the same server. ``options`` are
    those of ``aiohttp.ClientSession``.
    """
    return aiohttp.ClientSession(trust_env=False, cookie_jar=aiohttp.DummyCookieJar(), **options)
