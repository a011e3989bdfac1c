"""PostgreSQL URLs: parse them, divide them by host, and show them without the password."""

import re
from itertools import repeat

from sqlalchemy import URL, make_url
from sqlalchemy.exc import ArgumentError

from nodes.errors import ConfigError
from nodes.util.extras import install_command

DRIVER = "postgresql+psycopg"
_EXPECTED = f"{DRIVER}://user:password@host:port/database"
_UNREADABLE = f"--database-url: expected {_EXPECTED}; write @ : / and % in a password as %40 %3A %2F and %25"
_HOSTS = re.compile(r"[\w+]+://(?:[^:/]*(?::[^@]*)?@)?([^/?]*)")
"""Finds the hosts in a URL, at the same place as SQLAlchemy does."""
_HOST = re.compile(r"(?:\[(.+)\]|([^:@]+))(?::([0-9]+))?")


def parse_database_url(text: str) -> URL:
    """Parse a PostgreSQL URL. Raises ``ConfigError``, without the URL in its text: it may contain a password."""
    try:
        url = _read(text)
    except ArgumentError, ValueError:  # SQLAlchemy would quote what it cannot read
        raise ConfigError(_UNREADABLE) from None
    if "@" in f"{url.host}{url.database}" and text.count("@") > 1:
        raise ConfigError(_UNREADABLE)  # the rest of a password with an @ would be printed as the host
    if url.drivername not in (DRIVER, "postgresql", "postgres"):
        hint = "; without it a node uses SQLite in --data" if url.drivername.startswith("sqlite") else ""
        raise ConfigError(f"--database-url: expected {_EXPECTED}, got one of {url.drivername[:40]}{hint}")
    if not url.database:
        raise ConfigError(f"--database-url: expected {_EXPECTED}, got none that names a database")
    url = url.set(drivername=DRIVER)
    password = url.query.get("password")
    if isinstance(password, str):
        url = url.set(password=password).difference_update_query(["password"])
    _load_driver()
    try:
        each_host(url)
    except ArgumentError, ValueError:
        raise ConfigError("--database-url: expected several hosts as host1:port1,host2:port2") from None
    return url


def _read(text: str) -> URL:
    """Parse a URL, including libpq's ``host1:port1,host2:port2``, which SQLAlchemy accepts only as parameters."""
    found = _HOSTS.match(text)
    if found is None or ":" not in found[1].rpartition(",")[0]:
        return make_url(text)
    hosts = [host for address in found[1].split(",") if (host := _HOST.fullmatch(address))]
    if len(hosts) <= found[1].count(","):
        raise ValueError("invalid host")
    names = ",".join(host[1] or host[2] for host in hosts)
    ports = ",".join(host[3] or "5432" for host in hosts)
    return make_url(text[: found.start(1)] + text[found.end(1) :]).update_query_dict({"host": names, "port": ports})


def parameters(url: URL) -> dict[str, str]:
    """Return libpq's parameters."""
    return {name: str(value) for name, value in url.get_dialect()().create_connect_args(url)[1].items()}


def each_host(url: URL) -> list[URL]:
    """Return a URL for each of the hosts, in their order."""
    given = parameters(url)
    lists = {name: given[name].split(",") for name in ("host", "hostaddr", "port") if name in given}
    count = max(map(len, lists.values()), default=1)
    if count == 1:
        return [url]
    bare = URL.create(url.drivername, url.username, url.password, database=url.database, query=url.query)
    places = zip(*(repeat(values[0], count) if len(values) == 1 else values for values in lists.values()), strict=True)
    return [bare.update_query_dict(dict(zip(lists, place, strict=True))) for place in places]


def without_password(url: URL) -> str:
    """Return the URL for logs and errors, without its password."""
    hosts = url.query.get("host") or url.host or "local socket"
    host = hosts if isinstance(hosts, str) else ",".join(hosts)
    if isinstance(ports := url.query.get("port"), str) and ports.count(",") == host.count(","):
        host = ",".join(map(":".join, zip(host.split(","), ports.split(","), strict=True)))
    port = "" if url.port is None else f":{url.port}"
    return f"postgresql://{url.username or ''}@{host}{port}/{url.database}"


def _load_driver() -> None:
    try:
        import psycopg  # noqa: F401 - only whether it is there
    except ImportError as error:
        detail = f"its driver is not installed ({error}); {install_command('postgres')}"
        raise ConfigError(f"--database-url: PostgreSQL: {detail}") from error
