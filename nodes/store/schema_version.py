"""The version of the database schema, for everyone who reads a database. Imports no database library."""

from pkgutil import iter_modules

from nodes.store import migrations


def _find_migrations() -> dict[int, str]:
    names = sorted(module.name for module in iter_modules(migrations.__path__) if not module.name.startswith("_"))
    for version, name in enumerate(names, start=2):
        if not name.startswith(f"{version:04}_"):
            advice = f"migrations are numbered without gaps or repeats; the next name begins with {version:04}_"
            raise ImportError(f"nodes/store/migrations/{name}.py: {advice}")
    return {version: f"{migrations.__name__}.{name}" for version, name in enumerate(names, start=2)}


MIGRATIONS = _find_migrations()
"""The module of each migration, by the schema version that it leads to."""
SCHEMA_VERSION = max(MIGRATIONS)
"""The current schema version. A node refuses a database with a higher version, and migrates an older database."""
