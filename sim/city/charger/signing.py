"""A meter that signs the beginning and the end of a transaction, as OCMF records."""

from base64 import b64encode
from datetime import UTC, datetime
from hashlib import sha256

import orjson

from sim.city.charger.memory import Reading, Transaction
from sim.records.history import Json

_KINDS = {"Transaction.Begin": "B", "Transaction.End": "E"}


def signed_value(station_id: str, transaction: Transaction, reading: Reading) -> Json | None:
    """Return a reading as 2.0.1's ``SignedMeterValueType``; None unless the reading begins or ends a transaction.

    The private key is derived from the meter's name, so that runs repeat. The key is no secret.
    """
    if (kind := _KINDS.get(reading.context)) is None:
        return None
    from cryptography.hazmat.primitives import hashes, serialization  # slow to import, and few stations sign
    from cryptography.hazmat.primitives.asymmetric import ec

    meter = f"{station_id}-{transaction.charge.connector_id}"
    key = ec.derive_private_key(int.from_bytes(sha256(meter.encode()).digest()[:31]), ec.SECP256R1())
    time = (
        f"{datetime.fromtimestamp(reading.time_ms // 1000, UTC):%Y-%m-%dT%H:%M:%S},{reading.time_ms % 1000:03}+0000 S"
    )
    register = {"TM": time, "TX": kind, "RV": reading.register_wh, "RI": "1-b:1.8.0", "RU": "Wh", "ST": "G"}
    page = f"T{2 * transaction.number - (kind == 'B')}"
    user = {"IS": True, "IT": "UNDEFINED", "ID": transaction.charge.card}
    payload = orjson.dumps(
        {"FV": "1.0", "GI": "Recarga", "GS": meter, "PG": page, "MS": meter, **user, "RD": [register]}
    )
    payload = payload.replace(b"|", rb"\u007c")  # which separates the parts
    signature = key.sign(payload, ec.ECDSA(hashes.SHA256(), deterministic_signing=True))
    record = b"|".join((b"OCMF", payload, orjson.dumps({"SA": "ECDSA-secp256r1-SHA256", "SD": signature.hex()})))
    public = key.public_key().public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo)
    return {
        "signedMeterData": b64encode(record).decode(),
        "signingMethod": "ECDSA-secp256r1-SHA256",
        "encodingMethod": "OCMF",
        "publicKey": b64encode(f"oca:base16:asn1:{public.hex()}".encode()).decode(),
    }
