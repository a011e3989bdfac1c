"""The command ``recarga dev-ca``: a certificate authority and certificates for testing TLS. Not for production."""

import ipaddress
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Annotated

import typer
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from nodes.errors import ConfigError
from nodes.util.command_line import errors
from nodes.util.files import PRIVATE, checked_output, write_whole

_OWN_FILE = "a file of this authority"
_AUTHORITY = "ca"
_AUTHORITY_DAYS = 3_650
_CERTIFICATE_DAYS = 397
"""Lifetime of certificates. Browsers reject server certificates valid for longer than thirteen months."""
_BEFORE = timedelta(minutes=5)
"""Time by which certificates are backdated, to allow for different clocks of containers and hosts."""


def dev_ca(
    folder: Annotated[
        Path,
        typer.Argument(
            help="Output folder. It gets ca/, and for each name a folder with cert.pem, key.pem and ca.pem."
        ),
    ],
    names: Annotated[
        list[str],
        typer.Argument(help="Host names or addresses to certify. Each certificate is also valid for localhost."),
    ],
    stations: Annotated[
        bool,
        typer.Option(
            "--stations",
            help="Create client certificates for charging stations; the names are then the stations' names.",
        ),
    ] = False,
) -> None:
    """Create a certificate authority if there is none, and a certificate for each name without one. Not for
    production.
    """
    with errors(False):
        try:
            _create(folder, names, is_client=stations)
        except OSError as error:
            raise ConfigError(f"{error.filename or folder}: {error.strerror}") from error


def _create(folder: Path, names: list[str], *, is_client: bool) -> None:
    authority = _authority(folder / _AUTHORITY)
    for name in names:
        place = folder / name
        if not (place / "cert.pem").exists():
            _certify(place, name, *authority, is_client=is_client)
            holder = f"station {name}" if is_client else f"{name} and localhost"
            typer.echo(f"{place}/cert.pem: for {holder}, {_CERTIFICATE_DAYS} days")


def _authority(place: Path) -> tuple[x509.Certificate, ec.EllipticCurvePrivateKey]:
    if not (place / "ca.pem").exists():
        key = ec.generate_private_key(ec.SECP256R1())
        name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "Recarga development CA")])
        usage = x509.KeyUsage(False, False, False, False, False, True, True, False, False)  # certificates and lists
        draft = _draft(name, name, key, _AUTHORITY_DAYS)
        draft = draft.add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
        _write_key(checked_output(place / "key.pem", _OWN_FILE, lambda _: False), key)
        certificate = draft.add_extension(usage, critical=True).sign(key, hashes.SHA256())
        write_whole(place / "ca.pem", _pem(certificate), mode=0o644)
    certificate = x509.load_pem_x509_certificate((place / "ca.pem").read_bytes())
    key = serialization.load_pem_private_key((place / "key.pem").read_bytes(), None)  # type: ignore[assignment] # written by ``_write_key``
    assert isinstance(key, ec.EllipticCurvePrivateKey)
    return certificate, key


def _certify(
    place: Path, name: str, authority: x509.Certificate, authority_key: ec.EllipticCurvePrivateKey, *, is_client: bool
) -> None:
    key = ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
    draft = _draft(subject, authority.subject, key, _CERTIFICATE_DAYS)
    if not is_client:
        names = [_general(host_name) for host_name in dict.fromkeys((name, "localhost", "127.0.0.1"))]
        draft = draft.add_extension(x509.SubjectAlternativeName(names), critical=False)
    usage = ExtendedKeyUsageOID.CLIENT_AUTH if is_client else ExtendedKeyUsageOID.SERVER_AUTH
    draft = draft.add_extension(x509.ExtendedKeyUsage([usage]), critical=False)
    draft = draft.add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
    identifier = x509.AuthorityKeyIdentifier.from_issuer_public_key(authority_key.public_key())
    draft = draft.add_extension(identifier, critical=False)
    authority_file = checked_output(place / "ca.pem", _OWN_FILE, lambda start: start == _pem(authority))
    key_file = checked_output(place / "key.pem", _OWN_FILE, lambda _: authority_file.exists())  # a key has no mark
    write_whole(authority_file, _pem(authority), mode=0o644)
    _write_key(key_file, key)
    write_whole(place / "cert.pem", _pem(draft.sign(authority_key, hashes.SHA256())), mode=0o644)


def _draft(
    subject: x509.Name, issuer: x509.Name, key: ec.EllipticCurvePrivateKey, days: int
) -> x509.CertificateBuilder:
    now = datetime.now(UTC)
    draft = x509.CertificateBuilder().subject_name(subject).issuer_name(issuer).public_key(key.public_key())
    draft = draft.serial_number(x509.random_serial_number()).not_valid_before(now - _BEFORE)
    draft = draft.not_valid_after(now + timedelta(days=days))
    return draft.add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)


def _general(name: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(name))
    except ValueError:
        return x509.DNSName(name)


def _pem(certificate: x509.Certificate) -> bytes:
    return certificate.public_bytes(serialization.Encoding.PEM)


def _write_key(path: Path, key: ec.EllipticCurvePrivateKey) -> None:
    encoding = serialization.Encoding.PEM
    form = serialization.PrivateFormat.PKCS8
    write_whole(path, key.private_bytes(encoding, form, serialization.NoEncryption()), mode=PRIVATE)
