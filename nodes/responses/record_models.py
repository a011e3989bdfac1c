"""Pydantic models whose members derive from a record (``nodes.domain.fields``).

Each use has a separate field rule: responses document ranges, request bodies have defaults, gossip accepts the values
of newer nodes. So a model names a base, a record and a rule, and declares only the differences::

    class PointAnswer(ModelOf[ResponseModel, PointSpec, response_field]):
        status: PointStatus

The models of clients derive from the models of responses in turn (``ClientModelOf``).
"""

from collections.abc import Callable
from enum import EnumType
from functools import cache
from math import inf
from types import NoneType
from typing import TYPE_CHECKING, Annotated, Any, Literal, get_args, get_origin

from pydantic import BaseModel, ConfigDict, Field, create_model

from nodes.domain.fields import Member, Value, members

__all__ = ["ClientModelOf", "FieldRule", "ModelOf", "TypedAs", "described", "field", "field_of", "or_none"]

FieldRule = Callable[[Member], tuple[Any, Any] | None]
"""Returns a member's type and default (``...``: required) for ``create_model``; None leaves the member out."""

# These three classes build a base class while the program runs, which a type checker can't follow. The checker reads each
# as ``Annotated`` instead, and so takes ``ModelOf[Base, …]`` for its first parameter, ``Base``.
if TYPE_CHECKING:
    from typing import Annotated as ClientModelOf
    from typing import Annotated as ModelOf
    from typing import Annotated as TypedAs
else:

    class ModelOf:
        """``ModelOf[Base, Record, rule]``: a subclass of the base with the record's public members after the base's
        own.
        """

        def __class_getitem__(cls, parameters: tuple[type[BaseModel], type, FieldRule]) -> type[BaseModel]:
            """Return the class."""
            base, record, rule = parameters
            found = {member.name: rule(member) for member in members(record) if member.layout.is_public}
            given = {name: definition for name, definition in found.items() if definition is not None}
            return create_model(f"{record.__name__}Of{base.__name__}", __base__=base, **given)

    class ClientModelOf:
        """``ClientModelOf[PointAnswer, "unread", …]``: a base class with the members of a response model of the API.

        The named members are left out (``None`` names no member), and so can't fail a read. Type checkers see the API's
        model, with all members and with the enums.
        """

        def __class_getitem__(cls, parameters: tuple[Any, ...]) -> type[BaseModel]:
            """Return the class."""
            return _client_model(*parameters)

    class TypedAs:
        """``TypedAs[Record, None]``, as a further base: tells type checkers that the model has the record's members."""

        __slots__ = ()

        def __class_getitem__(cls, _parameters: object) -> type:
            """Return an empty class."""
            return cls


def described(member: Member, **more: Any) -> Any:
    """Return a member's type with the ranges and patterns of the member's ``Value``."""
    return member.type if member.value == Value() else Annotated[member.type, field(member, **more)]


def field(member: Member, **more: Any) -> Any:
    """Return pydantic's ``Field`` with the ranges and patterns of a member's ``Value``."""
    return _field(member.type, member.value, **more)


def field_of(alias: Any, **more: Any) -> Any:
    """Return pydantic's ``Field`` for a type of ``nodes.domain.fields``."""
    return _field(alias.__origin__, alias.__metadata__[0], **more)


def or_none(member: Member, kind: Any) -> Any:
    """Return the type in a union with ``None`` if the member is optional."""
    return kind | None if member.is_optional else kind


def _field(kind: type, value: Value, **more: Any) -> Any:
    limits: dict[str, Any] = {"ge": value.minimum} if kind is int else {}
    if value.maximum < inf:
        limits["le"] = value.maximum
    examples = None if value.example is None else [value.example]
    return Field(pattern=value.pattern, description=value.description, examples=examples, **limits, **more)


@cache
def _client_model(response: type[BaseModel], *unread: str | None) -> type[BaseModel]:
    """Return a model without ranges and patterns. A nullable member may also be missing, as in a stored response."""
    fields: dict[str, Any] = {}
    for name, field in response.model_fields.items():
        if name not in unread:
            is_nullable = NoneType in get_args(field.annotation)
            default = None if is_nullable else ... if field.is_required() else field.default
            fields[name] = _client_type(field.annotation), default
    return create_model(response.__name__, __config__=ConfigDict(defer_build=True), **fields)


def _client_type(kind: Any) -> Any:
    """Return a type in which enums and literals are any text, since newer nodes may send other values."""
    origin = get_origin(kind)
    arguments = get_args(kind)
    if origin is Annotated:
        return _client_type(arguments[0])
    if origin is Literal or isinstance(kind, EnumType):
        return str
    if origin is not None:
        return origin[tuple(map(_client_type, arguments))]
    return _client_model(kind) if isinstance(kind, type) and issubclass(kind, BaseModel) else kind
