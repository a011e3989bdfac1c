"""Bodies of a session's readings and signed values."""

from typing import Literal

from pydantic import Field

from nodes.api.schemas.fields import Millis
from nodes.api.schemas.responses import AnswerModel
from nodes.ocpp._signatures import Verdict


class ReadingAnswer(AnswerModel):
    """What was measured at one moment. null: it wasn't sent."""

    at_ms: Millis
    energy_wh: int | None = Field(description="since the session's start; also null if the register is implausible")
    register_wh: int | None = Field(description="as the meter showed it")
    power_w: int | None
    current_a: float | None = Field(description="the sum over the phases; without phases, as it was sent")
    soc: int | None = Field(description="state of charge in percent")


class StateAnswer(AnswerModel):
    """A state as it is billed. It lasts until the next one."""

    at_ms: Millis
    state: Literal["charging", "idle", "paused"] = Field(
        description="`idle`: the vehicle asks for no power; `paused`: the station or the site gives none"
    )


class ArchivedAnswer(AnswerModel):
    """Where a session's readings are."""

    file: str = Field(description="in the archive of the point's node")
    count: int


class ReadingsAnswer(AnswerModel):
    """The readings of a session, oldest first."""

    session_id: str
    readings: list[ReadingAnswer]
    states: list[StateAnswer] = Field(description="only of a session with a tariff")
    archived: ArchivedAnswer | None = Field(
        None, description="only if they were archived: `readings` then has the energy of up to 24 of them"
    )


class SignedValueAnswer(AnswerModel):
    """A value that the meter has signed."""

    at_ms: Millis
    context: str | None = Field(description="in OCPP's word", examples=["Transaction.End"])
    data: str = Field(description="as the station sent it")
    ocmf: str | None = Field(description="the record in `data`; null: that is another format")
    public_key: str | None = Field(description="DER in hexadecimal")
    key_source: Literal["operator", "station"] | None = Field(
        description="`station`: the key came with the value, so compare it with the one on the meter"
    )
    verdict: Verdict
    detail: str | None = Field(description="why it isn't verified")


class SignedValuesAnswer(AnswerModel):
    """The signed values of a session, oldest first."""

    session_id: str
    verdict: Verdict | None = Field(description="the worst of the values; null: there are none")
    signed_wh: int | None = Field(description="signed end minus signed beginning; null: one is missing or has failed")
    billed_wh: int = Field(description="the session's `energy_wh`, without an operator's corrections")
    energy_matches: bool | None = Field(description="whether both differ by 10 Wh at most")
    values: list[SignedValueAnswer]
