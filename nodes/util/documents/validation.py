"""Checks plain data against a pydantic model. Every error gets a path in the data and a message."""

import json
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Annotated, Literal, Union, get_args, get_origin

from pydantic import BaseModel, ValidationError
from pydantic_core import ErrorDetails

from nodes.util.documents.problems import (
    PROBLEMS_MAX,
    TOO_MANY_PROBLEMS,
    Path,
    Plain,
    found,
    quoted,
    suggestion,
    without_comma,
)

_TYPES = {
    kind: text
    for text, kinds in {
        "a whole number": "int_type int_parsing int_from_float",
        "a whole number of at most 64 bits": "int_parsing_size",
        "a number": "float_type float_parsing",
        "a finite number": "finite_number",
        "text": "string_type",
        "true or false": "bool_type bool_parsing",
        "nothing (null)": "none_required",
        "a list": "list_type tuple_type set_type frozen_set_type iterable_type",
        "a mapping": "dict_type mapping_type model_type model_attributes_type dataclass_type",
    }.items()
    for kind in kinds.split()
}
_LIMITS = {
    "greater_than": "more than {gt}",
    "greater_than_equal": "at least {ge}",
    "less_than": "less than {lt}",
    "less_than_equal": "at most {le}",
    "multiple_of": "a multiple of {multiple_of}",
    "string_too_short": "at least {min_length} characters",
    "string_too_long": "at most {max_length} characters",
    "string_pattern_mismatch": "text that matches {pattern}",
    "too_short": "at least {min_length} entries",
    "too_long": "at most {max_length} entries",
    "union_tag_invalid": "one of {expected_tags}",
}
_WHOLE_TYPES = ("int_type", "int_from_float")
_EXACT_MAX = 2**53
"""The limit up to which a float holds every whole number exactly."""
_CHOICES = ("literal_error", "enum")
_NUMBER_WITH_UNIT = re.compile(r"[-+]?[0-9][0-9.,_]*\s*[^\W\d_].*", re.DOTALL)
_NUMBER_WITH_COMMA = re.compile(r"[-+]?[0-9]+,[0-9]+")
_NUMBER_IN_QUOTES = re.compile(r"[-+]?[0-9]+(?:\.[0-9]+)?")
_FIELD_FIRST = re.compile(r"([a-z_][a-z0-9_]*(?:\.[a-z_][a-z0-9_]*|\[[0-9]{1,9}\])*): (.+)", re.DOTALL)
_STEP = re.compile(r"[a-z_][a-z0-9_]*|[0-9]+")


@dataclass(frozen=True, slots=True)
class Finding:
    """A violation of the model, with a path in the data."""

    path: Path
    message: str
    on_key: bool = False
    """Whether the last key of the path is at fault, and not the value."""


@dataclass(frozen=True, slots=True)
class _Location:
    """The interpretation of a pydantic error's ``loc``."""

    path: Path
    unions: tuple[tuple[int, str], ...] = ()
    """The unions on the way: the length of the path to each union, and the member that pydantic tried."""
    on_key: bool = False
    known_keys: tuple[str, ...] = ()
    """The keys of the model to which the path, or the path's unknown last key, belongs."""


def check[Model: BaseModel](model: type[Model], data: Plain) -> Model | list[Finding]:
    """Return the model's instance for the data, or else all findings.

    The data is validated as JSON, so that a strict model still takes text for an enumeration and a list for a tuple.
    Whole numbers may be written as spreadsheets do: ``22000.0``.
    """
    text = json.dumps(data)
    try:
        return model.model_validate_json(text)
    except ValidationError as invalid:
        errors = _first_errors(invalid)
    may_be_whole = len(errors) > PROBLEMS_MAX or any(
        error["type"] in _WHOLE_TYPES and _is_whole(error["input"]) for error in errors
    )
    if may_be_whole and (whole := json.dumps(with_whole_numbers(data))) != text:
        try:
            return model.model_validate_json(whole)
        except ValidationError as invalid:
            errors = _first_errors(invalid)
    located = [
        (next(_locations(model, error["loc"]), _Location(error["loc"])), error) for error in errors[:PROBLEMS_MAX]
    ]
    findings = list(dict.fromkeys(_findings(located, data)))
    return findings if len(errors) <= PROBLEMS_MAX else [*findings, Finding((), TOO_MANY_PROBLEMS)]


def _first_errors(invalid: ValidationError) -> list[ErrorDetails]:
    """Return the errors; if there are too many, only ``PROBLEMS_MAX + 1`` errors, without inputs."""
    if invalid.error_count() <= PROBLEMS_MAX:
        return invalid.errors(include_url=False)
    # As objects, all of them would take ten times the memory.
    text = invalid.json(include_url=False, include_input=False)
    decoder = json.JSONDecoder()
    end = 0
    errors: list[ErrorDetails] = []
    while len(errors) <= PROBLEMS_MAX:
        error, end = decoder.raw_decode(text, end + 1)  # after the bracket or a comma
        error["loc"] = tuple(error["loc"])
        errors.append(error)
    return errors


def _is_whole(value: object) -> bool:
    return isinstance(value, float) and value.is_integer() and abs(value) <= _EXACT_MAX


def with_whole_numbers(data: Plain) -> Plain:
    """Return the data with whole floats converted to integers: ``22000`` for ``22000.0``."""
    if isinstance(data, dict):
        return {key: with_whole_numbers(value) for key, value in data.items()}
    if isinstance(data, list):
        return [with_whole_numbers(value) for value in data]
    return int(data) if isinstance(data, float) and _is_whole(data) else data


def split_field(message: str) -> tuple[Path, str]:
    """Split ``stops[3].lat: expected …``, the form in which value types name the field at fault, into path and message."""
    parts = _FIELD_FIRST.fullmatch(message)
    if parts is None:
        return (), message
    return tuple(int(step) if step.isdigit() else step for step in _STEP.findall(parts[1])), parts[2]


def value_at(data: Plain, path: Path) -> Plain:
    """Return the value at a path in the data; None if there is no such value."""
    for step in path:
        if isinstance(data, dict) and isinstance(step, str):
            data = data.get(step)
        elif isinstance(data, list) and isinstance(step, int) and step < len(data):
            data = data[step]
        else:
            return None
    return data


def mismatch(expectations: Iterable[str], value: Plain) -> str:
    """Return the message that ``value`` meets none of the ``expectations``, with advice if possible."""
    wanted = list(dict.fromkeys(expectations))
    advice = ""
    if not isinstance(value, str):
        if wanted == ["text"] and isinstance(value, (bool, int, float)):
            advice = "; put it in quotes"
    elif any("number" in expectation for expectation in wanted) and _NUMBER_IN_QUOTES.fullmatch(value):
        advice = "; write it without quotes"
    elif any("number" in expectation for expectation in wanted) and _NUMBER_WITH_COMMA.fullmatch(value):
        is_thousand = "a number" not in wanted and len(value.rpartition(",")[2]) == len("000")
        advice = f"; write {value.replace(',', '') if is_thousand else without_comma(value)}"
    elif any("number" in expectation for expectation in wanted) and _NUMBER_WITH_UNIT.fullmatch(value):
        advice = "; write the number alone, in the unit that the key names"
    else:
        advice = suggestion(
            value, [choice for expectation in wanted for choice in re.findall(r"'([^']*)'", expectation)]
        )
    return f"expected {' or '.join(wanted)}, found {found(value)}{advice}"


def _findings(errors: list[tuple[_Location, ErrorDetails]], data: Plain, level: int = 0) -> Iterator[Finding]:
    """Yield the findings of pydantic's errors.

    Pydantic reports the errors of every member of a union; only the errors of the likeliest member are kept. ``level``
    counts the enclosing unions already resolved, from the outermost.
    """
    unions: dict[Path, dict[str, list[tuple[_Location, ErrorDetails]]]] = defaultdict(lambda: defaultdict(list))
    for location, error in errors:
        if len(location.unions) <= level:
            yield _finding(location, error, data)
        else:
            depth, member = location.unions[level]
            unions[location.path[:depth]][member].append((location, error))
    for path, members in unions.items():
        # A member is out of the question when the value is not of its type at all. Of the others, the one with the
        # fewest errors is the likeliest.
        refusals = {
            member: [error for location, error in of_member if location.path == path and _is_mismatch(error)]
            for member, of_member in members.items()
        }
        fitting = [of_member for member, of_member in members.items() if not refusals[member]]
        if fitting:
            nearest = min(
                fitting,
                key=lambda branch_errors: (branch_errors[0][1]["type"] == "union_tag_not_found", len(branch_errors)),
            )
            yield from _findings(nearest, data, level + 1)
        else:
            wanted = [_expected(error) or error["msg"] for refusal in refusals.values() for error in refusal]
            yield Finding(path, mismatch(wanted, value_at(data, path)))


def _finding(location: _Location, error: ErrorDetails, data: Plain) -> Finding:
    kind = error["type"]
    details = error.get("ctx", {})
    path = location.path
    known = location.known_keys
    outer = value_at(data, path[:-1])
    value = outer if isinstance(outer, str) else value_at(data, path)  # text may stand for a mapping with one key
    if kind == "union_tag_invalid":
        path = (*path, str(details["discriminator"]).strip("'"))
        value = details["tag"]
    if kind == "missing":
        message = "required, but missing"
    elif kind == "extra_forbidden":
        near = suggestion(path[-1], known)
        message = f"unknown key {quoted(str(path[-1]))}{near or '; known keys: ' + ', '.join(known)}"
    elif kind == "union_tag_not_found":
        message = f"the key {details['discriminator']} is required, but missing"
    elif kind in ("value_error", "assertion_error"):
        message = str(details["error"]) or error["msg"]
        field, rest = split_field(message)
        if field and field[0] in known:
            return Finding((*path, *field), rest)
    elif wanted := _expected(error):
        message = mismatch([wanted], value)
    else:
        message = f"{error['msg'][:1].lower()}{error['msg'][1:]}, found {found(value)}"
    return Finding(path, message, location.on_key)


def _is_mismatch(error: ErrorDetails) -> bool:
    """Whether an error says that the value has the wrong type, rather than being out of range."""
    return error["type"] in _TYPES or error["type"] in (*_CHOICES, "is_instance_of")


def _expected(error: ErrorDetails) -> str | None:
    """Return an error's expectation, such as ``a whole number``; None for an error of another kind."""
    kind = error["type"]
    details = error.get("ctx", {})
    if kind in _CHOICES:
        return f"one of {details['expected']}" if " or " in details["expected"] else str(details["expected"])
    if kind in _LIMITS:
        whole = {name: int(limit) for name, limit in details.items() if isinstance(limit, float) and limit.is_integer()}
        return _LIMITS[kind].format_map(details | whole)
    return _TYPES.get(kind)


def _locations(
    kind: object, loc: Path, path: Path = (), unions: tuple[tuple[int, str], ...] = ()
) -> Iterator[_Location]:
    """Yield the interpretations of a pydantic ``loc``, from a value of type ``kind`` at ``path``, likeliest first.

    For a union, pydantic adds a step to the ``loc`` that is not in the data: the member tried (a class, a
    discriminator's value). Following the types tells such steps from keys and indices.
    """
    members = _members(kind)
    if len(members) > 1 and loc:
        name = str(loc[0])
        for member in sorted(members, key=lambda member: not _has_name(member, name)):
            yield from _locations(member, loc[1:], path, (*unions, (len(path), name)))
        return
    kind = members[0]
    origin = get_origin(members[0])
    arguments = get_args(members[0])
    fields = {}
    if isinstance(kind, type) and issubclass(kind, BaseModel):
        fields = {str(info.validation_alias or name): info.annotation for name, info in kind.model_fields.items()}
    if not loc:
        yield _Location(path, unions, known_keys=tuple(fields))
        return
    step = loc[0]
    rest = loc[1:]
    here = (*path, step)
    if step in fields:
        yield from _locations(fields[str(step)], rest, here, unions)
    elif fields:
        if not rest:
            yield _Location(here, unions, on_key=True, known_keys=tuple(fields))
    elif rest == ("[key]",):
        yield _Location(here, unions, on_key=True)
    elif isinstance(origin, type) and issubclass(origin, Mapping):
        yield from _locations(arguments[1], rest, here, unions)
    elif arguments and isinstance(step, int):
        is_fixed = origin is tuple and Ellipsis not in arguments
        yield from _locations(arguments[min(step, len(arguments) - 1) if is_fixed else 0], rest, here, unions)


def _members(kind: object) -> list[object]:
    """Return the members of a union except ``None``; for any other type, only the type itself."""
    kind = _bare(kind)
    if get_origin(kind) is not Union:
        return [kind]
    return [_bare(member) for member in get_args(kind) if member is not type(None)]


def _bare(kind: object) -> object:
    return get_args(kind)[0] if get_origin(kind) is Annotated else kind


def _has_name(member: object, name: str) -> bool:
    """Whether pydantic may use ``name`` for a member of a union: as the class name, or the discriminator's value."""
    if not (isinstance(member, type) and issubclass(member, BaseModel)):
        return False
    annotations = (_bare(info.annotation) for info in member.model_fields.values())
    if member.__name__ in re.findall(r"\w+", name):  # with a validator: function-after[_is_valid(), Member]
        return True
    return any(name in map(str, get_args(kind)) for kind in annotations if get_origin(kind) is Literal)
