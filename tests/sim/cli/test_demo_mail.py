"""The mail server of ``recarga up``."""

import os

from nodes.ports import Letter
from nodes.runtime.smtp_mailer import read_mailer
from sim.cli.demo_mail import give_addresses, printing_mail
from tests.nodes.running import ok, running_node


async def test_nodes_that_start_within_the_context_have_their_mail_printed(monkeypatch, capsys):
    monkeypatch.delenv("RECARGA_MAIL_URL", raising=False)
    async with printing_mail(json=False):
        mailer = read_mailer(os.environ["RECARGA_MAIL_URL"], os.environ["RECARGA_MAIL_FROM"], None)
        assert await mailer.send(Letter("key", "full", "ana@recarga.example", "Pátio [1]", "Olá")) is None
    assert "mail to ana@recarga.example: Pátio [1]\nOlá" in capsys.readouterr().out
    assert "RECARGA_MAIL_URL" not in os.environ


async def test_the_users_own_server_stays(monkeypatch):
    monkeypatch.setenv("RECARGA_MAIL_URL", "smtp://mail.works.example")
    async with printing_mail(json=False) as is_printing:
        assert (is_printing, os.environ["RECARGA_MAIL_URL"]) == (False, "smtp://mail.works.example")


async def test_the_demos_drivers_get_addresses_unless_they_have_one(tmp_path):
    async with running_node(tmp_path) as client:
        await ok(client, "PATCH", "/v1/contacts/ana", {"email": "ana@home.example"})
        await give_addresses([client.url])
        emails = [(await ok(client, "GET", f"/v1/contacts/{name}"))["email"] for name in ("ana", "bruno")]
        assert emails == ["ana@home.example", "bruno@recarga.example"]
