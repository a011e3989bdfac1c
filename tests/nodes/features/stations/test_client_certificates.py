"""Security profile 3: stations that authenticate with TLS client certificates."""

import asyncio
import os
import ssl
import sys
from base64 import b64encode
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import aiohttp
import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from websockets.exceptions import ConnectionClosed, InvalidMessage, InvalidStatus

from nodes.auth.dev_ca import dev_ca
from nodes.errors import ConfigError
from sim.worlds.process import free_port
from tests.nodes.features.stations.stations import Site, Station16, Station201, connected, site
from tests.nodes.running import Client

PASSWORD = "a-long-password-1"
BASIC = {"Authorization": f"Basic {b64encode(f'CP1:{PASSWORD}'.encode()).decode()}"}
both_versions = pytest.mark.parametrize("kind", [Station16, Station201])


def sign(tls: Path, name: str, subject: str, days: int = 1, issuer: str = "ca/ca.pem", is_ca: bool = False) -> None:
    """Create a certificate that ``recarga dev-ca`` doesn't."""
    signer = x509.load_pem_x509_certificate((tls / issuer).read_bytes())
    signers_key = serialization.load_pem_private_key((tls / issuer).with_name("key.pem").read_bytes(), None)
    key = ec.generate_private_key(ec.SECP256R1())
    now = datetime.now(UTC)
    pem = serialization.Encoding.PEM
    validity = now - timedelta(days=9), now + timedelta(days=days)
    names = signer.subject, x509.Name.from_rfc4514_string(subject)
    draft = x509.CertificateBuilder(*names, key.public_key(), x509.random_serial_number(), *validity)
    draft = draft.add_extension(x509.BasicConstraints(is_ca, None), critical=True)
    (tls / name).mkdir()
    (tls / name / "cert.pem").write_bytes(draft.sign(signers_key, hashes.SHA256()).public_bytes(pem))
    plain = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    (tls / name / "key.pem").write_bytes(plain)


@pytest.fixture(scope="module")
def tls(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("tls")
    dev_ca(folder, ["server1"])
    dev_ca(folder, ["CP1", "CP10", "SN-1"], stations=True)
    dev_ca(folder / "foreign", ["CP1"], stations=True)
    sign(folder, "expired", "CN=CP1", days=-1)
    sign(folder, "nameless", "O=CP1")
    sign(folder, "two-names", "CN=CP1,CN=CP2")
    sign(folder, "intermediate", "CN=Stations", is_ca=True)
    sign(folder, "of-intermediate", "CN=CP1,O=Acme", issuer="intermediate/cert.pem")
    return folder


def files(tls: Path, name: str) -> tuple[Path, Path]:
    return tls / name / "cert.pem", tls / name / "key.pem"


def context(tls: Path, certificate: str | None = None) -> ssl.SSLContext:
    trusting = ssl.create_default_context(cafile=tls / "ca/ca.pem")
    if certificate is not None:
        trusting.load_cert_chain(*files(tls, certificate))
    return trusting


class SecureSite(Site):
    """A node with a second port for stations with certificates."""

    def __init__(self, client: Client, tls: Path, port: int) -> None:
        super().__init__(client)
        self.stations_url = f"wss://127.0.0.1:{port}/ocpp"
        self._tls = tls

    def station(self, kind: Any, certificate: str | None, station_id: str = "CP1", headers: Any = None) -> Any:
        """Connect; without a certificate, to the main port."""
        url = self.url if certificate is None else self.stations_url
        return connected(url, station_id, kind, ssl=context(self._tls, certificate), additional_headers=headers)

    async def boot(self, *arguments: Any, **options: Any) -> str | int:
        """Return the registration that a station is told, or the HTTP status of its refusal."""
        try:
            async with self.station(*arguments, **options) as station:
                return (await station.boot()).status
        except InvalidStatus as error:
            return error.response.status_code


@asynccontextmanager
async def secure_site(folder: Path, tls: Path, authority: str = "ca/ca.pem") -> AsyncIterator[SecureSite]:
    port = free_port()
    async with site(folder, tls=files(tls, "server1"), station_ca=tls / authority, station_port=port) as running:
        async with aiohttp.ClientSession(connector=aiohttp.TCPConnector(ssl=context(tls))) as session:
            yield SecureSite(Client(session, running.node), tls, port)


@pytest.fixture
async def place(tmp_path: Path, tls: Path) -> AsyncIterator[SecureSite]:
    async with secure_site(tmp_path, tls) as running:
        yield running


@pytest.mark.slow
@both_versions
async def test_a_certificate_replaces_the_password_until_the_operator_undoes_it(
    tmp_path: Path, tls: Path, kind: Any
) -> None:
    async with secure_site(tmp_path, tls) as place:
        await place.accept(password=PASSWORD)
        assert await place.boot(kind, None, headers=BASIC) == "Accepted"
        assert await place.boot(kind, "CP1") == "Accepted"
        assert await place.boot(kind, None, headers=BASIC) == 403
    async with secure_site(tmp_path, tls) as place:
        assert [await place.boot(kind, None, headers=each) for each in (BASIC, None)] == [403, 403]
        await place.accept(certificate_name="")
        assert [await place.boot(kind, None, headers=each) for each in (BASIC, None)] == ["Accepted", 401]


@both_versions
async def test_a_demanded_certificate_ends_other_connections(place: SecureSite, kind: Any) -> None:
    await place.accept()
    async with place.station(kind, None) as station:
        await place.accept(certificate_name="SN-1")
        with pytest.raises(ConnectionClosed, match="needs its certificate"):
            async with asyncio.timeout(10):
                await station.task
    assert [await place.boot(kind, each) for each in (None, "CP1", "SN-1")] == [403, 403, "Accepted"]


@pytest.mark.slow
@both_versions
async def test_a_new_station_is_accepted_with_the_name_that_it_presents(place: SecureSite, kind: Any) -> None:
    assert [await place.boot(kind, "SN-1", each) for each in ("CP1", "CP2")] == ["Pending", "Pending"]
    assert (await place.accept())["certificate_name"] == "SN-1"
    assert [await place.boot(kind, each) for each in (None, "SN-1")] == [403, "Accepted"]
    await place.ask("PUT", "/v1/stations/CP2", 422, registration="ACCEPTED")


@pytest.mark.slow
@both_versions
async def test_the_certificate_of_another_station_is_refused(place: SecureSite, kind: Any) -> None:
    await place.accept(password=PASSWORD)
    for certificate in ("CP10", "nameless", "two-names"):
        assert await place.boot(kind, certificate, headers=BASIC) == 403
    for certificate in ("CP1", "nameless"):
        assert await place.boot(kind, certificate, "NEW") == 403
    await place.ask("PUT", "/v1/stations/CP2", certificate_name="CP1")
    assert await place.boot(kind, "CP1") == 403
    await place.ask("PUT", "/v1/stations/CP3", 422, certificate_name="CP1")


@pytest.mark.slow
@both_versions
@pytest.mark.parametrize("version", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3])
async def test_only_a_valid_certificate_passes_the_handshake(
    place: SecureSite, tls: Path, kind: Any, version: ssl.TLSVersion
) -> None:
    async def boot(certificate: str | None) -> str:
        presenting = context(tls, certificate)
        presenting.maximum_version = version
        async with connected(place.stations_url, kind=kind, ssl=presenting) as station:
            return (await station.boot()).status

    for certificate in (None, "foreign/CP1", "expired", "server1"):
        with pytest.raises((OSError, InvalidMessage)):
            await boot(certificate)
    assert (await place.ask("GET", "/v1/stations"))["items"] == []
    assert await boot("CP1") == "Pending"


async def test_an_intermediate_authority_is_trusted_without_its_root(tmp_path: Path, tls: Path) -> None:
    async with secure_site(tmp_path, tls, "intermediate/cert.pem") as place:
        assert await place.boot(Station16, "of-intermediate") == "Pending"
        with pytest.raises((OSError, InvalidMessage)):
            await place.boot(Station16, "CP1")


async def test_the_main_port_asks_for_no_certificate(place: SecureSite, tls: Path) -> None:
    """A browser may have one of another authority."""
    async with aiohttp.ClientSession() as http:
        async with http.get(f"{place.node.url}/ui/", ssl=context(tls, "foreign/CP1")) as response:
            assert response.status == 200


async def test_wrong_settings_are_explained(tmp_path: Path, tls: Path) -> None:
    right = {"tls": files(tls, "server1"), "station_ca": tls / "ca/ca.pem", "station_port": free_port()}
    for wrong, words in (
        ({"tls": None}, "needs --tls-cert"),
        ({"station_ca": None}, "both or neither"),
        ({"station_port": None}, "both or neither"),
        ({"port": right["station_port"]}, "another port"),
        ({"station_ca": tls / "missing.pem"}, "No such file"),
        ({"station_ca": tls / "ca/key.pem"}, "no certificate"),
    ):
        with pytest.raises(ConfigError, match=words):
            async with site(tmp_path, **right | wrong):
                pass


async def charger(url: str, tls: Path, certificate: str | None, *options: str) -> tuple[int | None, str]:
    """Run ``recarga charger`` for one charge. Returns its exit code and its errors."""
    if certificate is not None:
        options += (f"--tls-cert={tls / certificate}/cert.pem", f"--tls-key={tls / certificate}/key.pem")
    process = await asyncio.create_subprocess_exec(
        sys.executable, "-m", "sim", "charger", "--url", url, "--once", "--energy=5", "--speed=10", *options,
        stdin=asyncio.subprocess.DEVNULL, stdout=asyncio.subprocess.DEVNULL, stderr=asyncio.subprocess.PIPE,
        env=os.environ | {"SSL_CERT_FILE": str(tls / "ca/ca.pem")},
    )  # fmt: skip
    try:
        async with asyncio.timeout(60):
            _, errors = await process.communicate()
    finally:
        if process.returncode is None:
            process.kill()
    return process.returncode, " ".join(errors.decode().split())


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["ocpp1.6", "ocpp2.0.1"])
async def test_the_simulated_charger_presents_a_certificate(place: SecureSite, tls: Path, protocol: str) -> None:
    await place.accept(certificate_name="SN-1")
    await place.ask("PUT", "/v1/cards/RECARGA1", driver_id="ana")
    assert await charger(place.stations_url, tls, "SN-1", "--protocol", protocol) == (0, "")
    (session,) = await place.sessions("ana")
    assert session["energy_wh"] >= 5


@pytest.mark.slow
async def test_the_simulated_charger_says_what_is_wrong_with_its_certificate(place: SecureSite, tls: Path) -> None:
    await place.accept()
    for certificate, words in (
        (None, "wants a client certificate"),
        ("foreign/CP1", "refuses the client certificate"),
        ("CP10", "needs its own certificate"),
        ("missing", "No such file"),
    ):
        code, errors = await charger(place.stations_url, tls, certificate)
        assert code and words in errors
