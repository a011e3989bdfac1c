"""The tile server from which browsers load the map's streets (``--web-tiles``)."""

import re
from dataclasses import dataclass

from nodes.errors import ConfigError
from nodes.util.redaction import redacted_url

_URL = re.compile(r"https?://[a-z0-9-]+(?:\.[a-z0-9-]+)*(?::(?P<port>[0-9]{1,5}))?/[^\s#]*", re.ASCII | re.IGNORECASE)
"""Pattern of a tile URL.

The origin becomes part of the Content Security Policy, which takes neither a user nor an IPv6 address.
"""


@dataclass(frozen=True, slots=True)
class Tiles:
    """A tile server for the map, by default OpenStreetMap's."""

    url: str = "https://tile.openstreetmap.org/{z}/{x}/{y}.png"
    credit: str = "© OpenStreetMap contributors"
    """The attribution shown on the map."""


OPENSTREETMAP = Tiles()


def parse_tiles(url: str | None, credit: str | None) -> Tiles | None:
    """Return the server named by the options, or None if streets are ``off``. Raises ``ConfigError``."""
    url = (url or OPENSTREETMAP.url).strip()
    if url.lower() == "off":
        return None
    found = _URL.fullmatch(url)
    is_grid = set(re.findall(r"\{[^{}]*\}", url)) == {"{z}", "{x}", "{y}"}
    if found is None or not is_grid or not 0 < int(found["port"] or 1) < 65_536:
        raise ConfigError(
            "--web-tiles: expected off, or a URL such as https://host/{z}/{x}/{y}.png without a user or other "
            f"placeholders, got {redacted_url(url)[:100]!r}"
        )
    return Tiles(url, credit or OPENSTREETMAP.credit)
