"""The response with revenue, energy and utilisation, as far as clients read it."""

from typing import Any

from pydantic import BaseModel

from nodes.clients.objects import ApiObject


class _Revenue(BaseModel):
    currency: str
    incl_minor: int


class Figures(BaseModel):
    """Those of an hour, a day or a month."""

    from_ms: int
    until_ms: int
    charges: int
    energy_wh: int
    revenue: list[_Revenue]
    utilisation: float | None


class _Period(BaseModel):
    until_ms: int
    total: Figures
    steps: list[Figures]


class Comparison(ApiObject):
    """A period and the one before."""

    current: _Period
    previous: _Period
    nodes: list[str]
    missing: list[dict[str, Any]]
