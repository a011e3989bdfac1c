"""Certificates of a home-made authority."""

from datetime import UTC, datetime, timedelta
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec


def write_certificates(folder: Path) -> None:
    """Write the authority's ``ca.pem``, and ``cert.pem`` and ``key.pem`` for the name localhost.

    The authority lacks the extension keyUsage, as after plain ``openssl req -x509``.
    """
    authority_key = ec.generate_private_key(ec.SECP256R1())
    key = ec.generate_private_key(ec.SECP256R1())
    authority = x509.Name.from_rfc4514_string("CN=Own authority")
    now = datetime.now(UTC)

    def write(file_name, subject, public_key, *extensions):
        draft = x509.CertificateBuilder(
            authority, subject, public_key, x509.random_serial_number(), now - timedelta(1), now + timedelta(1)
        )
        subject_id = x509.SubjectKeyIdentifier.from_public_key(public_key)
        authority_id = x509.AuthorityKeyIdentifier.from_issuer_public_key(authority_key.public_key())
        for extension in (subject_id, authority_id, *extensions):
            draft = draft.add_extension(extension, critical=isinstance(extension, x509.BasicConstraints))
        certificate = draft.sign(authority_key, hashes.SHA256())
        (folder / file_name).write_bytes(certificate.public_bytes(serialization.Encoding.PEM))

    write("ca.pem", authority, authority_key.public_key(), x509.BasicConstraints(ca=True, path_length=None))
    names = x509.SubjectAlternativeName([x509.DNSName("localhost")])
    write("cert.pem", x509.Name.from_rfc4514_string("CN=localhost"), key.public_key(), names)
    (folder / "key.pem").write_bytes(
        key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    )
