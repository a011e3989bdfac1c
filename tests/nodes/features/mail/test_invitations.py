"""Invitations by mail, through a real mail server."""

import asyncio
import re

import pytest

from nodes.runtime.smtp_mailer import read_mailer
from tests.nodes.clients.command_runner import CommandRunner
from tests.nodes.running import ok, running_node
from tests.support.smtp import serving

INVITATION = {"driver_id": "ana", "mail": True}


def node_with_mail(folder, port):
    mailer = read_mailer(f"smtp://127.0.0.1:{port}", "bays@works.example", None)
    return running_node(folder, mailer=mailer, public_url="https://bays.works.example")


async def test_the_mailed_link_signs_in_and_is_not_stored(tmp_path):
    async with serving() as (inbox, port), node_with_mail(tmp_path, port) as client:
        await ok(client, "PATCH", "/v1/contacts/ana", {"email": "ana@works.example"})
        await ok(client, "POST", "/v1/invitations", INVITATION | {"mail": False})
        await ok(client, "POST", "/v1/invitations", INVITATION)
        (mail,) = inbox.mails
        assert (mail["To"], mail["Recarga-Kind"]) == ("ana@works.example", "invitation")
        code = re.search(r"https://bays.works.example/ui/#/invite/(\S+)", mail.get_content())[1]
        assert (await ok(client, "POST", "/v1/invitations/open", {"code": code, "accept": True}))["sub"] == "ana"
    secret = code.partition(".")[2].encode()
    assert not any(secret in file.read_bytes() for file in tmp_path.glob("*.db*"))


async def test_the_operator_hears_why_an_invitation_is_not_mailed(tmp_path):
    async with running_node(tmp_path) as client:
        assert (await client.post("/v1/invitations", INVITATION)).problem == "no-mail-server"
    async with serving() as (inbox, port), node_with_mail(tmp_path, port) as client:
        assert (await client.post("/v1/invitations", INVITATION)).problem == "no-mail-address"
        assert (await ok(client, "GET", "/v1/drivers"))["items"] == []
        await ok(client, "PATCH", "/v1/contacts/ana", {"email": "ana@works.example"})
        inbox.replies["RCPT"] = "550 no such user"
        reply = await client.post("/v1/invitations", INVITATION)
        assert (reply.problem, inbox.mails) == ("mail-failed", [])
        assert "550 no such user" in reply.body["detail"]


@pytest.mark.slow
async def test_an_import_mails_the_links_and_prints_that_of_a_driver_without_an_address(tmp_path):
    file = tmp_path / "staff.csv"
    file.write_text("name,email\nana,ana@works.example\nrui,\n")
    async with serving() as (inbox, port), node_with_mail(tmp_path, port) as client:
        driver = CommandRunner([client], "driver")
        result = await asyncio.to_thread(driver.run, "import", str(file), "--mail")
    assert [mail["To"] for mail in inbox.mails] == ["ana@works.example"]
    assert result.stdout.count("#/invite/") == 1
    assert "rui has no address" in result.stderr
