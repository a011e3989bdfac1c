"""Reads Recarga's own format: ``{"points": [{"id", "name", "location", …}], "defaults": {…}}``."""

import re
from dataclasses import MISSING
from typing import Annotated, Any

from pydantic import AfterValidator, BaseModel, ConfigDict, Field

from nodes.domain.fields import ADDRESS_CHARS_MAX, Member
from nodes.domain.ids import is_slug, slug_from
from nodes.domain.point import SET_BY_NODE, Connector, Location, PointSpec, Terms
from nodes.features.points_files.context import CSV_ADVICE
from nodes.features.points_files.draft import DEFAULTS_KEY, Draft
from nodes.responses.record_models import ModelOf, described, field, or_none
from nodes.util.documents import Document, Problem
from nodes.util.documents.problems import found, suggestion
from nodes.util.time_zones import checked_time_zone


def _checked_slug(text: str) -> str:
    if is_slug(text):
        return text
    near = slug_from(text)
    raise ValueError(f"expected 1 to 64 of a-z, 0-9 and '-', not at an end, found {found(text)}; {near!r} would do")


def _checked_currency(text: str) -> str:
    if re.fullmatch(r"[A-Z]{3}", text.upper()):
        return text.upper()
    raise ValueError(f"expected an ISO 4217 code such as BRL, found {found(text)}")


class _Strict(BaseModel):
    model_config = ConfigDict(strict=True, extra="forbid", defer_build=True)


class LocationModel(_Strict):
    """A point's coordinates in WGS 84 degrees, and its address."""

    lat: float = Field(ge=-90, le=90)
    lon: float = Field(ge=-180, le=180)
    address: Annotated[str, Field(max_length=ADDRESS_CHARS_MAX)] | None = None


def _optional_field(member: Member) -> tuple[Any, Any]:
    """Field rule for ``ModelOf``: every field is optional in a file."""
    return member.type, field(member, default=member.default)


class TermsModel(ModelOf[_Strict, Terms, _optional_field]):
    """Any of the terms in ``nodes.domain.point.Terms``."""


class _Entry(_Strict):
    id: Annotated[str, AfterValidator(_checked_slug)]


def _entry_field(member: Member) -> tuple[Any, Any] | None:
    """Field rule for an entry. Omits the fields that the node sets, and the label: a file names a known connector."""
    if member.name in ("connector_label", *SET_BY_NODE):
        return None
    value = member.value
    lengths = Field(min_length=value.min_chars, max_length=value.max_chars)
    kind = Annotated[str, lengths] if value.max_chars else described(member)
    return or_none(member, kind), ... if member.default is MISSING else member.default


class EntryModel(ModelOf[_Entry, PointSpec, _entry_field]):
    """A point's entry, to which every format is converted: ``nodes.domain.point.PointSpec`` and an id."""

    location: LocationModel
    connector: Connector
    currency: Annotated[str, AfterValidator(_checked_currency)] = "BRL"
    terms: TermsModel = Field(default_factory=TermsModel)
    time_zone: Annotated[str, AfterValidator(checked_time_zone)] | None = None

    def spec(self) -> PointSpec:
        """Return the entry as a ``PointSpec``. Raises ``ValueError`` with a text that begins with the field's name."""
        values = {name: value for name, value in self if name != "id"}
        location = Location(**self.location.model_dump())
        try:
            terms = Terms(**self.terms.model_dump())
        except ValueError as error:
            raise ValueError(f"terms.{error}") from None
        values.update(location=location, terms=terms)
        return PointSpec(**values)


POINTS_KEY = "points"
SITES_KEY = "sites"
_KEYS = (POINTS_KEY, DEFAULTS_KEY, SITES_KEY, "tariffs", "groups", "company")


def read_native(document: Document, problems: list[Problem]) -> list[Draft]:
    """Return a draft per point; adds problems of invalid entries."""
    root = document.data
    assert isinstance(root, dict)
    for key in root:
        if key not in _KEYS:
            message = f"unknown key {found(key)}{suggestion(key, _KEYS) or '; known keys: ' + ', '.join(_KEYS)}"
            problems.append(document.problem((key,), message, on_key=True))
    entries = root[POINTS_KEY]
    if not isinstance(entries, list):
        problems.append(document.problem((POINTS_KEY,), f"expected a list of points, found {found(entries)}"))
        return []
    drafts = []
    for index, entry in enumerate(entries):
        at = (POINTS_KEY, index)
        if isinstance(entry, dict):
            drafts.append(Draft(document, at, dict(entry)))
        else:
            advice = f"; {CSV_ADVICE}" if isinstance(entry, list) else ""
            problems.append(document.problem(at, f"expected a point, found {found(entry)}{advice}"))
    return drafts
