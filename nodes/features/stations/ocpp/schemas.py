"""OCPP versions, and the checks of OCPP messages against the schemas of the Open Charge Alliance.

The schemas come with the library ``ocpp``. ``jsonschema-rs`` checks a message in about a microsecond; the library's own
check takes a hundred times as long.
"""

from enum import StrEnum
from functools import cache
from importlib.resources import files

import orjson
from jsonschema_rs import Draft4Validator, Draft6Validator, ValidationError

from nodes.domain.json_object import Json


class Version(StrEnum):
    """A version of OCPP. The value is the name of the WebSocket's subprotocol."""

    V1_6 = "ocpp1.6"
    V2_0_1 = "ocpp2.0.1"
    V2_1 = "ocpp2.1"


_FOLDERS = {Version.V1_6: "v16", Version.V2_0_1: "v201", Version.V2_1: "v21"}


class ErrorCode(StrEnum):
    """Error codes of OCPP-J, in the spelling of 2.0.1. ``error_code`` returns the spelling of other versions."""

    NOT_IMPLEMENTED = "NotImplemented"
    """The action is unknown."""
    NOT_SUPPORTED = "NotSupported"
    """The action is known, but not supported."""
    INTERNAL_ERROR = "InternalError"
    PROTOCOL_ERROR = "ProtocolError"
    SECURITY_ERROR = "SecurityError"
    FORMAT_VIOLATION = "FormatViolation"
    PROPERTY_VIOLATION = "PropertyConstraintViolation"
    OCCURRENCE_VIOLATION = "OccurrenceConstraintViolation"
    TYPE_VIOLATION = "TypeConstraintViolation"
    GENERIC_ERROR = "GenericError"
    TYPE_NOT_SUPPORTED = "MessageTypeNotSupported"
    FRAMEWORK_ERROR = "RpcFrameworkError"


_IN_1_6 = {
    ErrorCode.FORMAT_VIOLATION: "FormationViolation",
    ErrorCode.OCCURRENCE_VIOLATION: "OccurenceConstraintViolation",  # without the second r
    ErrorCode.TYPE_NOT_SUPPORTED: "GenericError",
    ErrorCode.FRAMEWORK_ERROR: "FormationViolation",
}


def error_code(code: ErrorCode, version: Version) -> str:
    """Return an error code in the spelling of an OCPP version."""
    return _IN_1_6.get(code, code.value) if version is Version.V1_6 else code.value


class CallFailed(Exception):
    """A call was answered with an error, or has to be answered with an error."""

    def __init__(self, code: ErrorCode | str, description: str, details: Json | None = None) -> None:
        super().__init__(f"{code}: {description}")
        self.code = code
        self.description = description
        self.details = details or {}


_CODES = {
    "required": ErrorCode.OCCURRENCE_VIOLATION,
    "minItems": ErrorCode.OCCURRENCE_VIOLATION,
    "maxItems": ErrorCode.OCCURRENCE_VIOLATION,
    "type": ErrorCode.TYPE_VIOLATION,
    "additionalProperties": ErrorCode.FORMAT_VIOLATION,
}
"""Error codes by the schema's keyword; all others are ``PROPERTY_VIOLATION``."""


def check(version: Version, action: str, payload: object, *, is_response: bool = False) -> None:
    """Check a payload against its schema. Raises ``CallFailed`` with the place of the first error.

    Formats of times aren't checked here: many stations leave out the time zone (``nodes.features.stations.ocpp.times``).
    """
    validator = _validator(version, _name_of(version, action, is_response=is_response))
    if validator is None:
        raise CallFailed(ErrorCode.NOT_IMPLEMENTED, f"{version} has no action {action[:50]!r}")
    try:
        validator.validate(payload)  # it stops at the first error; ``iter_errors`` collects all of them first
    except ValidationError as error:
        place = "/".join(map(str, error.instance_path))
        text = f"{place}: {_shortened(error.message)}" if place else _shortened(error.message)
        code = _CODES.get(error.kind.name, ErrorCode.PROPERTY_VIOLATION)
        details = {"place": place} if place else {}
    except ValueError as error:  # the library can't read it: it is nested too deeply
        code = ErrorCode.FORMAT_VIOLATION
        text = str(error)
        details = {}
    else:
        return
    raise CallFailed(code, text[:250], details)


def _shortened(message: str) -> str:
    """Shorten an error message by cutting its middle, because the reason follows the quoted value."""
    return message if len(message) <= 180 else f"{message[:90]}…{message[-90:]}"


def is_known(version: Version, action: str) -> bool:
    """Whether an OCPP version has the action."""
    return _validator(version, _name_of(version, action, is_response=False)) is not None


def request_schema(version: Version, action: str) -> Json | None:
    """Return the JSON schema of a call, or None if the version has no such action."""
    name = _name_of(version, action, is_response=False)
    return _schema(version, name) if name in _names(version) else None


def response_schema(version: Version, action: str) -> Json | None:
    """Return the JSON schema of a call's response, or None if the version has no such action."""
    name = _name_of(version, action, is_response=True)
    return _schema(version, name) if name in _names(version) else None


def _name_of(version: Version, action: str, *, is_response: bool) -> str:
    if is_response:
        return f"{action}Response"
    if version is Version.V1_6 and not action.endswith("Response"):  # which would name the schema of a response
        return action
    return f"{action}Request"


def _validator(version: Version, name: str) -> Draft4Validator | Draft6Validator | None:
    return _load(version, name) if name in _names(version) else None  # so that the cache holds no foreign names


@cache
def _names(version: Version) -> frozenset[str]:
    folder = files("ocpp") / _FOLDERS[version] / "schemas"
    return frozenset(file.name.removesuffix(".json") for file in folder.iterdir() if file.name.endswith(".json"))


@cache
def _load(version: Version, name: str) -> Draft4Validator | Draft6Validator:
    kind = Draft4Validator if version is Version.V1_6 else Draft6Validator
    return kind(_schema(version, name), validate_formats=False)


@cache
def _schema(version: Version, name: str) -> Json:
    text = (files("ocpp") / _FOLDERS[version] / "schemas" / f"{name}.json").read_text("utf-8-sig")
    schema: Json = orjson.loads(text)
    return schema
