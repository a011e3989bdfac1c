"""Bodies of ``/v1/clock/confirm``."""

from pydantic import Field

from nodes.api.schemas.fields import Body, Millis, NodeId, PointId
from nodes.api.schemas.responses import ResponseModel


class ConfirmClockBody(Body):
    """An operator's confirmation of a node's clock."""

    now_ms: Millis | None = Field(
        default=None,
        description="the time by the operator's own clock; the node refuses if its clock differs by over five minutes",
    )


class ClockAnswer(ResponseModel):
    """A node's time after the confirmation."""

    node: NodeId
    now_ms: Millis
    points_ahead: list[PointId] = Field(description="always empty, because all points have the node's time")
