"""Verifies a session's signed values, compares them with its energy, and writes them for the Transparenzsoftware.

Verification happens on request, so a meter's key may be set after the charge.
"""

import warnings
from base64 import b64encode
from collections.abc import Iterable, Sequence
from xml.etree.ElementTree import Element, SubElement, indent, tostring

from nodes.domain.json_object import Json
from nodes.domain.session import Session
from nodes.domain.stations.ocmf import SIGNED_TOLERANCE_WH, SignedValue, Verdict, ocmf_text, registers_in, sent_key

_BEGIN = "Transaction.Begin"
_END = "Transaction.End"
_OTHER_CURVES = {
    "secp192k1": ("3046301006072a8648ce3d020106052b8104001f03320004", 96),
    "secp256k1": ("3056301006072a8648ce3d020106052b8104000a03420004", 128),
    "brainpoolP256r1": ("305a301406072a8648ce3d020106092b240303020801010703420004", 128),
}
"""The DER prefix before a key's coordinates, and the coordinates' length in hexadecimal digits, by OCMF's name of
the curve.
"""
_PLAIN_CHARS = 512
"""Maximum length of ``plain_data`` in OCPI."""


def checked(session: Session, values: Sequence[SignedValue], meter_keys: Sequence[str]) -> Json:
    """Verify a session's signed values, and return them with their verdicts.

    Blocks for a millisecond per value and key, and for half a second on the first call.
    """
    in_order = sorted(values, key=lambda value: (value.at_ms, value.context != _BEGIN))
    items = [_checked(signed, meter_keys) for signed in in_order]
    verdicts = {item["verdict"] for item in items}
    records = (item["ocmf"] for item in items if item["ocmf"] and item["verdict"] is not Verdict.FAILED)
    signed_wh = _signed_wh(records, session.energy_wh)
    return {
        "session_id": session.id,
        "verdict": next((verdict for verdict in Verdict if verdict in verdicts), None),
        "signed_wh": signed_wh,
        "billed_wh": session.energy_wh,
        "energy_matches": None if signed_wh is None else abs(signed_wh - session.energy_wh) <= SIGNED_TOLERANCE_WH,
        "values": items,
    }


def _checked(value: SignedValue, meter_keys: Sequence[str]) -> Json:
    """Verify one signed value.

    A key that came with the value counts only if the operator has set no key, because a forger would send their own.
    """
    keys = list(dict.fromkeys((*meter_keys, *(value.operator_keys or "").split())))
    source = "operator"
    if not keys and (sent := sent_key(value)) is not None:
        keys = [sent]
        source = "station"
    record = ocmf_text(value.data)
    verdict, detail, key = _verify(record, keys)
    key = key or next(iter(keys), None)
    shown = {"at_ms": value.at_ms, "context": value.context, "data": value.data, "ocmf": record}
    return shown | {"public_key": key, "key_source": key and source, "verdict": verdict, "detail": detail}


def _verify(record: str | None, keys: Sequence[str]) -> tuple[Verdict, str | None, str | None]:
    """Verify a record's signature. Returns the verdict, the reason, and the matching key."""
    if record is None:
        return Verdict.NOT_CHECKED, "its format is not OCMF", None
    if not keys:
        return Verdict.NO_KEY, "the operator has not set the meter's public key", None
    try:
        from pyocmf import OCMF, PyOCMFError, SpecWarning
    except ImportError:
        return Verdict.NOT_CHECKED, "the node needs its extra 'ocmf' for that", None
    warnings.filterwarnings("ignore", category=SpecWarning)  # most real meters deviate from the specification
    record = record.replace("ECDSA-brainpool256", "ECDSA-brainpoolP256")  # pyocmf verifies only under this name
    errors = []
    for key in keys:
        try:
            if OCMF.from_string(record).verify_signature(named := _on_its_curve(key, record)):
                return Verdict.VERIFIED, None, named
        except (PyOCMFError, ValueError, TypeError, AttributeError, ArithmeticError, RecursionError) as error:
            errors.append(str(error).partition("\n")[0][:200])  # such as a key of another curve
    if len(errors) == len(keys):
        return Verdict.NOT_CHECKED, errors[0], None
    return Verdict.FAILED, "the signature does not fit: the record was changed, or the key is another meter's", None


def _on_its_curve(key: str, record: str) -> str:
    """Return a key encoded for the curve that a record names.

    A bare point doesn't say on which of the curves of its size it lies.
    """
    for name, (header, digits) in _OTHER_CURVES.items():
        if f"ECDSA-{name}-" in record and len(key) - digits in range(46, 58):
            return header + key[-digits:]
    return key


def _signed_wh(records: Iterable[str], billed_wh: int) -> int | None:
    """Return the signed energy: the end register minus the begin register, which may be in one record or two.

    A meter may sign several registers, such as before and after the cable's loss. The register that is closest to the
    bill is taken.
    """
    registers = [register for record in records for register in registers_in(record)]
    begins = {register.name: register.wh for register in reversed(registers) if register.is_begin}
    ends = {register.name: register.wh for register in registers if register.is_end}
    rises = [end_wh - begins[name] for name, end_wh in ends.items() if name in begins]
    return min(rises, key=lambda wh: abs(wh - billed_wh), default=None)


def transparency_xml(values: Sequence[Json]) -> bytes:
    """Return the OCMF records among checked values as the XML file of S.A.F.E.'s Transparenzsoftware.

    The Transparenzsoftware pairs a beginning and an end by ``transactionId``, and needs exactly one of each. Other
    records stand alone.
    """
    records = {value["ocmf"]: value["public_key"] for value in values if value["ocmf"]}
    contexts = {record: _context(record) for record in records}
    is_pair = sorted(filter(None, contexts.values())) == [_BEGIN, _END]
    root = Element("values")
    for record, key in records.items():
        context = contexts[record] if is_pair else None
        value = SubElement(root, "value", {"transactionId": "1", "context": context} if context else {})
        if key is not None:
            SubElement(value, "publicKey", encoding="hex").text = key
        is_plain = record.isprintable()  # XML changes line ends, and has no control characters
        data = SubElement(value, "signedData", format="OCMF", encoding="plain" if is_plain else "hex")
        data.text = record if is_plain else record.encode().hex()
    indent(root)
    xml: bytes = tostring(root, "UTF-8", xml_declaration=True)
    return xml


def ocpi_signed_data(values: Sequence[SignedValue], meter_keys: Sequence[str]) -> Json | None:
    """Return a CDR's ``signed_data``: the OCMF records, with samples only if there is nothing else. Blocks like ``checked``."""
    kept = [value for value in values if not value.is_sample] or values
    in_order = sorted(kept, key=lambda signed: (signed.at_ms, signed.context != _BEGIN))
    items = {item["ocmf"]: item for signed in in_order if (item := _checked(signed, meter_keys))["ocmf"]}
    if not items:
        return None
    signed = [
        {
            "nature": _nature(record),
            "plain_data": record.split("|")[1][:_PLAIN_CHARS],
            "signed_data": b64encode(record.encode()).decode(),
        }
        for record in items
    ]
    key = next((item["public_key"] for item in items.values() if item["public_key"]), None)
    public = {} if key is None else {"public_key": b64encode(bytes.fromhex(key)).decode()}
    return {"encoding_method": "OCMF", **public, "signed_values": signed}


def _nature(record: str) -> str:
    if any(register.is_end for register in registers_in(record)):
        return "End"
    return "Start" if _context(record) == _BEGIN else "Intermediate"


def _context(record: str) -> str | None:
    """Return ``_BEGIN`` or ``_END`` if a record has only the beginning or only the end, and None otherwise.

    Not all stations give the context in OCPP.
    """
    registers = list(registers_in(record))
    has_begin = any(register.is_begin for register in registers)
    has_end = any(register.is_end for register in registers)
    return None if has_begin == has_end else _BEGIN if has_begin else _END
