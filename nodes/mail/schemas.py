"""Requests and responses about contacts."""

import re
from typing import Annotated

from pydantic import AfterValidator, Field

from nodes.api.schemas.fields import Body, DriverId
from nodes.api.schemas.responses import AnswerModel
from nodes.domain.mail import ADDRESS_PATTERN, Language, MailKind


def _one_address(text: str) -> str:
    if text and not re.fullmatch(ADDRESS_PATTERN, text):
        raise ValueError("expected one address without accents, such as ana@example.com")
    return text


Email = Annotated[str, Field(max_length=254, examples=["ana@example.com"]), AfterValidator(_one_address)]


class ContactBody(Body):
    """What to change. Members that are missing or null stay."""

    email: Email | None = Field(default=None, description="only operators set it; empty: no mail")
    language: Language | None = None
    muted: list[MailKind] | None = Field(default=None, max_length=20, description="the kinds that aren't sent")


class ContactAnswer(AnswerModel):
    """Where and how a driver gets mail from one node."""

    driver_id: DriverId
    email: str = Field(description="empty: none")
    language: Language
    muted: list[MailKind]
    last_error: str | None = Field(description="why the last attempt to send a mail has failed, if it has")
    has_mail: bool = Field(description="whether this node sends mail")
