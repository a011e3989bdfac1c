"""Requests and responses about the export and the erasure of a driver's data."""

from typing import Any, Literal

from pydantic import Field, field_validator

from nodes.api.schemas.fields import Body, DriverId, Millis, NodeId
from nodes.api.schemas.responses import AnswerModel, MissingAnswer
from nodes.domain.partners.contract import home_of


class DriverData(AnswerModel):
    """All data that the nodes hold about a driver."""

    driver_id: DriverId
    at_ms: Millis
    nodes: dict[str, dict[str, list[dict[str, Any]]]] = Field(
        description="rows by node and table; a session has its `readings` and `signed_values`"
    )
    missing: list[MissingAnswer]


class DataPage(AnswerModel):
    """A page of a driver's rows in a single table of a node."""

    table: str
    rows: list[dict[str, Any]]
    next_cursor: str | None


class ErasureBody(Body):
    """The driver to erase."""

    driver_id: DriverId

    @field_validator("driver_id")
    @classmethod
    def _is_a_name(cls, driver_id: str) -> str:
        if (home := home_of(driver_id)) is not None:
            raise ValueError(f"this is a contract of {home}, which owes its bills; only {home} can erase the driver")
        return driver_id


class NodeErasure(AnswerModel):
    """The progress of an erasure at one node."""

    node: NodeId
    state: Literal["done", "working", "waiting", "not-received", "unreachable", "too-old", "not-asked"] = Field(
        description="`not-received`: the notice is under way, or its operator's key is no longer valid there;"
        " `too-old`: the node erases once it is upgraded; `not-asked`: no erasure of that name is for it"
    )
    waits_for: list[str] = Field(
        default=[], description="`charge`, `reservation`, `trip`, `stations`; `error`: see its log"
    )
    stations: list[str] = Field(default=[], description="those that have yet to drop the cards")
    asked_ms: Millis | None = None
    asked_of: list[NodeId] | None = Field(default=None, description="the nodes of the operator's token; null: all")
    done_ms: Millis | None = None


class ErasureAnswer(AnswerModel):
    """The progress of an erasure at all nodes."""

    is_done: bool = Field(description="at all nodes that are listed")
    nodes: list[NodeErasure] = Field(min_length=1)
