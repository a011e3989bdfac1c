"""The SMTP adapter against aiosmtpd on loopback, and its options."""

import ssl
from dataclasses import replace

import pytest

from nodes.auth.dev_ca import dev_ca
from nodes.errors import ConfigError
from nodes.ports import Letter
from nodes.runtime.smtp_mailer import read_mailer
from sim.worlds.process import free_port
from tests.support.smtp import PASSWORD, serving
from tests.support.tcp_server import stay_silent, tcp_server

pytestmark = pytest.mark.filterwarnings("ignore:Session.login_data is deprecated")
LETTER = Letter("server1.a.r1-1/booked", "booked", "ana@works.example", "Pátio 1", "Olá\n.\nAna")
SENDER = "Vagas São Paulo <bays@works.example>"


def plain_mailer(port):
    return read_mailer(f"smtp://127.0.0.1:{port}", SENDER, None)


@pytest.fixture
def tls(tmp_path):
    """The context of a server, and one of a client that trusts it."""
    dev_ca(tmp_path, ["inbox"])
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "inbox" / "cert.pem", tmp_path / "inbox" / "key.pem")
    return context, ssl.create_default_context(cafile=tmp_path / "inbox" / "ca.pem")


async def test_a_repeated_mail_has_the_same_id_and_arrives_unchanged():
    async with serving() as (inbox, port):
        for letter in (LETTER, LETTER, LETTER._replace(key="server1.a.r1-1/no-show")):
            assert await plain_mailer(port).send(letter) is None
    first, again, other = inbox.mails
    assert first["Message-ID"] == again["Message-ID"] != other["Message-ID"]
    assert [first[name] for name in ("From", "To", "Subject", "Recarga-Kind")] == [
        SENDER,
        LETTER.to,
        "Pátio 1",
        "booked",
    ]
    assert first.get_content().splitlines() == ["Olá", ".", "Ana"]


@pytest.mark.parametrize("name", ["A\r\nBcc: b@works.example", "=?utf-8?q?A=0D=0ABcc:_b@works.example?="])
async def test_a_name_adds_no_header(name):
    async with serving() as (inbox, port):
        assert await plain_mailer(port).send(LETTER._replace(subject=name)) is None
    assert inbox.mails[0]["Bcc"] is None and "Bcc" in inbox.mails[0]["Subject"]


@pytest.mark.parametrize(
    ("step", "code", "is_of_server", "is_final"),
    [
        ("RCPT", 550, False, True),
        ("RCPT", 451, False, False),
        ("RCPT", 530, True, False),
        ("DATA", 554, False, True),
        ("DATA", 451, False, False),
    ],
)
async def test_a_5xx_about_the_recipient_or_the_content_is_final(step, code, is_of_server, is_final):
    async with serving() as (inbox, port):
        inbox.replies[step] = f"{code} no"
        assert await plain_mailer(port).send(LETTER) == (f"the mail server replies {code} no", is_of_server, is_final)


@pytest.mark.parametrize(
    ("reply", "is_final"),
    [
        ("553 5.7.1 <bays@works.example>: Sender address rejected: not owned by user", False),
        ("550 5.1.0 <bays@works.example>: Sender address rejected: User unknown", False),
        ("554 Relay access denied", False),
        ("550 5.5.0 Requested action not taken: mailbox unavailable", True),
        ("550 5.1.1 <sender@works.example>: Recipient address rejected: User unknown in virtual table", True),
        ("550 5.1.1 <ana@works.example>: Recipient address rejected: User unknown in relay recipient table", True),
    ],
)
async def test_a_refusal_of_the_nodes_own_settings_is_not_final(reply, is_final):
    async with serving() as (inbox, port):
        inbox.replies["RCPT"] = reply
        assert (await plain_mailer(port).send(LETTER)).is_final is is_final


@pytest.mark.parametrize("scheme", ["smtp", "smtps"])
async def test_tls_and_the_login_are_verified(tls, scheme):
    context, trusting = tls
    options = {"tls_context": context} if scheme == "smtp" else {"implicit_tls": context, "auth_require_tls": False}
    async with serving(**options) as (inbox, port):
        mailer = read_mailer(f"{scheme}://bays%40works.example@mail.works.example:{port}", SENDER, PASSWORD)
        mailer = replace(mailer, host="127.0.0.1")
        assert "certificate is refused" in (await mailer.send(LETTER)).text
        mailer = replace(mailer, tls_context=trusting)
        refused = await replace(mailer, password="wr0ng").send(LETTER)
        assert "refuses the login" in refused.text and "wr0ng" not in refused.text
        assert inbox.mails == []
        assert await mailer.send(LETTER) is None
    assert len(inbox.mails) == 1 and PASSWORD not in repr(mailer)


async def test_a_server_on_another_machine_must_offer_starttls():
    async with serving() as (inbox, port):
        mailer = replace(read_mailer(f"smtp://mail.works.example:{port}", SENDER, None), host="127.0.0.1")
        assert "STARTTLS" in (await mailer.send(LETTER)).text
    assert inbox.mails == []


async def test_a_server_that_is_down_or_silent_is_named_as_such():
    assert "no usable connection" in (await plain_mailer(free_port()).send(LETTER)).text
    async with tcp_server(stay_silent) as port:
        mailer = replace(plain_mailer(port), timeout_s=0.05)
        assert await mailer.send(LETTER) == ("the mail server has not responded within 0.05 s", True, False)


@pytest.mark.parametrize(
    ("url", "sender", "password", "message"),
    [
        ("smtp://host", None, None, "both or neither"),
        (None, SENDER, None, "both or neither"),
        (f"smtp://bays:{PASSWORD}@host", SENDER, None, "put the password in RECARGA_MAIL_PASSWORD"),
        (f"smtp://bays:{PASSWORD}/x@host", SENDER, None, "expected smtp://"),
        *((url, SENDER, None, "expected smtp://") for url in ("host:25", "http://host", "smtp://", "smtp://a b")),
        *((f"smtp://host{rest}", SENDER, None, "expected smtp://") for rest in (":0", ":99999", "?tls=no", "..a")),
        ("smtp://bays@host", SENDER, None, "RECARGA_MAIL_PASSWORD: expected both"),
        ("smtp://host", SENDER, PASSWORD, "RECARGA_MAIL_PASSWORD: expected both"),
        *(("smtp://host", sender, None, "--mail-from") for sender in ("bays", "a@b.c, d@e.f", "A\nB <a@b.c>")),
    ],
)
def test_wrong_options_are_refused_without_quoting_a_password(url, sender, password, message):
    with pytest.raises(ConfigError, match=message) as raised:
        read_mailer(url, sender, password)
    assert PASSWORD not in str(raised.value)
