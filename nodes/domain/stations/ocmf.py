"""Signed meter values, and the Open Charge Metering Format of S.A.F.E. e.V.: ``OCMF|{payload}|{signature}``.

OCPP 1.6 doesn't say how a record is sent. Stations send it plain, in hexadecimal or Base64, or as JSON text with the members
of 2.0.1's ``signedMeterValue``. Nothing here checks a signature.
"""

import json
from base64 import b64decode
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from decimal import Decimal
from enum import StrEnum
from typing import NamedTuple

SIGNED_TOLERANCE_WH = 10
"""Tolerated difference between signed and billed energy: many meters sign hundredths of a kWh."""
_HEAD = "OCMF|"
_WH = {"Wh": 1, "kWh": 1000}
_MOST_WH = 10**15
_ENDS = ("E", "L", "R", "A", "P")
"""The values of ``TX`` that mark an end: ended, ended locally, ended remotely, aborted, power failure."""
_KEY_CHARS_MAX = 2_500
_EC_KEY = "06072a8648ce3d0201"
_HEADERS = {
    24: f"30493013{_EC_KEY}06082a8648ce3d030101033200",
    32: f"30593013{_EC_KEY}06082a8648ce3d030107034200",
    48: f"30763010{_EC_KEY}06052b81040022036200",
}
"""The DER headers that precede the point of a P-192, P-256 or P-384 key, by the size of a coordinate in bytes."""


@dataclass(frozen=True, slots=True)
class SignedValue:
    """A value that a meter has signed."""

    at_ms: int
    context: str | None
    """OCPP's reading context, such as ``Transaction.End``."""
    data: str
    """The signed data, as the station sent it."""
    station_key: str | None = None
    """The public key that the station sent with the value."""
    operator_keys: str | None = None
    """The public keys that the operator had set when the value arrived, separated by spaces.

    The keys are kept here because a meter or its station may be replaced.
    """

    @property
    def is_sample(self) -> bool:
        """Whether the value was taken while the charge ran."""
        return self.context in ("Sample.Periodic", "Sample.Clock", "Trigger")


class Register(NamedTuple):
    """An energy register in a record."""

    name: str
    """The meter's serial number and the register's OBIS code."""
    wh: int
    is_begin: bool
    is_end: bool


def ocmf_text(data: str) -> str | None:
    """Extract the OCMF record from a station's signed data. Returns None if the data has another format."""
    data = _member(data, "signedMeterData") or data
    for _ in range(3):  # some put hexadecimal into Base64
        if data.lstrip().startswith(_HEAD):
            return data.strip()
        try:
            data = _decoded(data).decode()
        except ValueError:
            break
    return None


def registers_in(record: str) -> Iterator[Register]:
    """Yield the energy registers of a record, as far as it is readable."""
    with suppress(ValueError, LookupError, TypeError, ArithmeticError, RecursionError):
        payload = json.loads(record.split("|")[1], parse_float=Decimal)
        reading: dict[str, str] = {}
        for register in payload["RD"]:
            reading = reading | register  # members that are left out are those of the reading before
            if reading.get("RU") in _WH and 0 <= (wh := Decimal(reading["RV"]) * _WH[reading["RU"]]) <= _MOST_WH:
                name = f"{payload.get('MS') or payload.get('GS')} {reading.get('RI')}"
                kind = reading.get("TX")
                yield Register(name, round(wh), kind == "B", kind in _ENDS)


def sent_key(value: SignedValue) -> str | None:
    """Return the public key sent with a signed value, in hexadecimal.

    The key comes beside the value, or as a fourth part of the value's OCMF record.
    """
    fourth = "".join((ocmf_text(value.data) or "").split("|")[3:4])
    return key_in_hex(value.station_key or _member(value.data, "publicKey") or fourth)


def key_in_hex(text: str) -> str | None:
    """Return a public key (DER, or the bare point) as DER in hexadecimal; None if the text is none.

    It may be in hexadecimal, Base64 or PEM, or as the Open Charge Alliance writes it: ``oca:base16:asn1:…`` in Base64.
    """
    if len(text) > _KEY_CHARS_MAX:
        return None
    for _ in range(3):
        if text.startswith("oca:"):
            text = text.split(":", 3)[-1]
        try:
            key = _decoded("".join(line for line in text.splitlines() if "-----" not in line).replace(":", ""))
            if not key.isascii():
                return _with_header(key) or (key.hex() if _is_sequence(key) else None)
            text = key.decode()
        except ValueError:
            break
    return None


def _with_header(point: bytes) -> str | None:
    """Return a curve's point, with or without its leading ``04``, as DER.

    Assumes the usual curve for the point's size.
    """
    size = len(point) // 2
    if size not in _HEADERS or (len(point) % 2 and point[0] != 4) or _EC_KEY in point.hex():
        return None
    return f"{_HEADERS[size]}04{point[-2 * size :].hex()}"


def _is_sequence(der: bytes) -> bool:
    """Whether the bytes are one ASN.1 sequence of the stated length. A key that was copied incompletely fails this."""
    return der[:2] == bytes((0x30, (len(der) - 2) % 256)) or der[:3] == bytes((0x30, 0x81, (len(der) - 3) % 256))


def _decoded(text: str) -> bytes:
    """Decode hexadecimal, or else Base64. Raises ``ValueError``."""
    text = "".join(text.split())
    try:
        return bytes.fromhex(text)
    except ValueError:
        return b64decode(text, validate=True)


def _member(data: str, name: str) -> str | None:
    """Return a string member of ``data``, if ``data`` is a JSON object."""
    if data.lstrip().startswith("{"):
        with suppress(ValueError, RecursionError):
            found = json.loads(data).get(name)
            return found if isinstance(found, str) else None
    return None


class Verdict(StrEnum):
    """The result of checking a signature. The worst result is listed first."""

    FAILED = "failed"
    NOT_CHECKED = "not-checked"
    NO_KEY = "no-key"
    VERIFIED = "verified"
