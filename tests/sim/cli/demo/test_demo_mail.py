"""The mail server of ``recarga up``."""

from nodes.ports import Letter
from nodes.runtime.smtp_mailer import read_mailer
from sim.cli.demo.mail import give_addresses, printing_mail
from tests.nodes.running import ok, running_node


async def test_nodes_with_the_servers_variables_have_their_mail_printed(capsys):
    async with printing_mail(json=False) as variables:
        mailer = read_mailer(variables["RECARGA_MAIL_URL"], variables["RECARGA_MAIL_FROM"], None)
        assert await mailer.send(Letter("key", "full", "ana@recarga.example", "Pátio [1]", "Olá")) is None
    assert "mail to ana@recarga.example: Pátio [1]\nOlá" in capsys.readouterr().out


async def test_the_demos_drivers_get_addresses_unless_they_have_one(tmp_path):
    async with running_node(tmp_path) as client:
        await ok(client, "PATCH", "/v1/contacts/ana", {"email": "ana@home.example"})
        await give_addresses([client.url])
        emails = [(await ok(client, "GET", f"/v1/contacts/{name}"))["email"] for name in ("ana", "bruno")]
        assert emails == ["ana@home.example", "bruno@recarga.example"]
