"""Responses with a session's readings and signed values, as far as clients read them."""

from pydantic import BaseModel

from nodes.clients.objects import ApiObject


class _Reading(BaseModel):
    at_ms: int
    energy_wh: int | None
    power_w: int | None
    current_a: float | None
    soc: int | None


class _State(BaseModel):
    at_ms: int
    state: str


class _Archived(BaseModel):
    file: str
    count: int


class Readings(ApiObject):
    """A session's readings and states, oldest first."""

    readings: list[_Reading]
    states: list[_State]
    archived: _Archived | None = None


class _SignedValue(BaseModel):
    verdict: str
    detail: str | None
    public_key: str | None
    key_source: str | None


class SignedValues(ApiObject):
    """What the check of a session's signed values has found."""

    verdict: str | None
    signed_wh: int | None
    billed_wh: int
    energy_matches: bool | None
    values: list[_SignedValue]
