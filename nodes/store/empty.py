"""Runs loaders on empty tables in memory, for a node that has no database to read."""

from collections.abc import Iterable
from functools import cache
from typing import Any

from sqlalchemy import Engine, StaticPool, create_engine

from nodes.ports import Loader, Start
from nodes.store.models import Row


def load_empty(loaders: Iterable[Loader]) -> dict[Loader, Any]:
    """Return what each loader reads from a new database."""
    with _empty_database().connect() as connection:
        start = Start(connection, 0, {})
        return {load: load(start) for load in loaders}


@cache
def _empty_database() -> Engine:
    engine = create_engine("sqlite://", poolclass=StaticPool, connect_args={"check_same_thread": False})
    Row.metadata.create_all(engine, checkfirst=False)
    return engine
