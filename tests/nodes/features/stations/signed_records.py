"""A meter's keys, and OCMF records that it has signed."""

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

METER = ec.derive_private_key(7, ec.SECP256R1())
KEY_FORMAT = serialization.PublicFormat.SubjectPublicKeyInfo
DER = METER.public_key().public_bytes(serialization.Encoding.DER, KEY_FORMAT)
KEY = DER.hex()
OTHER_KEY = (
    ec.derive_private_key(8, ec.SECP256R1()).public_key().public_bytes(serialization.Encoding.DER, KEY_FORMAT).hex()
)


def record(*readings: tuple[str, str], card: str = "ANA1") -> str:
    """Return an OCMF record with spaces and trailing zeros, which a signature covers. Only its first reading has a unit."""
    parts = [
        f'{{"TM": "2026-05-04T10:0{number}:00,000+0200 S", "TX": "{kind}", "RV": {kwh}, "ST": "G"'
        + ("}" if number else ', "RI": "1-b:1.8.0", "RU": "kWh"}')
        for number, (kind, kwh) in enumerate(readings)
    ]
    head = f'"FV": "1.0", "GS": "1", "PG": "T1", "MS": "1", "IS": true, "IT": "UNDEFINED", "ID": "{card}"'
    payload = f'{{{head}, "RD": [{", ".join(parts)}]}}'
    return f'OCMF|{payload}|{{"SD": "{METER.sign(payload.encode(), ec.ECDSA(hashes.SHA256())).hex()}"}}'


BOTH = record(("B", "1.000"), ("E", "5.000"), card="<ä&>")
