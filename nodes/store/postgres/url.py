"""PostgreSQL URLs: parse them, and show them without the password."""

from sqlalchemy import URL, make_url
from sqlalchemy.exc import ArgumentError

from nodes.errors import ConfigError

DRIVER = "postgresql+psycopg"
_EXPECTED = f"{DRIVER}://user:password@host:port/database"
_UNREADABLE = f"--database-url: expected {_EXPECTED}; write @ : / and % in a password as %40 %3A %2F and %25"


def parse_database_url(text: str) -> URL:
    """Parse a PostgreSQL URL. Raises ``ConfigError``, without the URL in its text: it may contain a password."""
    try:
        url = make_url(text)
    except (ArgumentError, ValueError):  # SQLAlchemy would quote what it cannot read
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
    return url


def without_password(url: URL) -> str:
    """Return the URL for logs and errors, without its password."""
    hosts = url.query.get("host") or url.host or "local socket"
    host = hosts if isinstance(hosts, str) else ",".join(hosts)
    port = "" if url.port is None else f":{url.port}"
    return f"postgresql://{url.username or ''}@{host}{port}/{url.database}"


def _load_driver() -> None:
    try:
        import psycopg  # noqa: F401 - only whether it is there
    except ImportError as error:
        detail = f"its driver is not installed ({error}); pip install 'recarga[postgres]'"
        raise ConfigError(f"--database-url: PostgreSQL: {detail}") from error
