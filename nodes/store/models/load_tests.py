"""The table of the load tests that a node has had."""

from dataclasses import dataclass

from sqlmodel import Field

from nodes.store.models.base import Row


@dataclass(frozen=True, slots=True)
class LoadTest:
    """A load test that has registered at the node."""

    id: str
    """Random text that is part of the name of each driver and station of the test."""
    registered_ms: int


class LoadTestRow(Row, table=True):
    """A load test that has registered at the node."""

    record = LoadTest
    __tablename__ = "load_test"

    id: str = Field(primary_key=True)
    registered_ms: int
