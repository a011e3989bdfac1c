"""Invitations, devices and blocks, at nodes that can't sign for drivers. The tests share the nodes, not their drivers."""

import asyncio
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest
import pytest_asyncio

from nodes.auth.grants import Authority, Secret, new_grant, read_chain, sign_grant, token_with
from nodes.auth.key_file import signing_key
from nodes.auth.keys import Key, read_keys
from nodes.auth.tokens import Grant, sign, unverified_claims
from nodes.domain.drivers import DEVICE_S, LINK_S
from nodes.features.drivers.blocks import driver_subject
from nodes.features.drivers.notices import _Statement
from nodes.features.drivers.queries import load as load_drivers
from nodes.requests.principal import Role
from sim.cli import app
from tests.nodes.features.drivers.companies import NODES, OPEN, Companies, companies, cookie_of, kind_of, token_of
from tests.support.cli_runner import CliRunner
from tests.support.waiting import until

pytestmark = pytest.mark.asyncio(loop_scope="module")
KEY = "chosen-by-one-device-"


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def net(tmp_path_factory: pytest.TempPathFactory) -> AsyncIterator[Companies]:
    async with companies(tmp_path_factory.mktemp("companies")) as running:
        yield running


async def recarga(*arguments: str | Path, code: int = 0) -> str:
    done = await asyncio.to_thread(CliRunner().invoke, app, list(map(str, arguments)))
    assert done.exit_code == code, done.output
    return done.output.strip()


async def driver(net: Companies, name: str) -> Any:
    (found,) = (await net.operator().get(f"/v1/drivers?like={name}")).body["items"]
    return found


async def test_an_invited_driver_books_at_every_node_through_every_node(net: Companies) -> None:
    code = await net.invite("ana")
    signed_in = await net.accept(code, at="server2", device="Android, Chrome")
    token = token_of(signed_in)
    assert signed_in.body.keys() == {"role", "sub", "expires_ms", "authentication"}, "scripts can't read the token"
    assert "HttpOnly" in cookie_of(signed_in)
    assert DEVICE_S - 600 < int(cookie_of(signed_in).partition("Max-Age=")[2]) <= DEVICE_S
    ana = net.caller(token)
    for minute, at in enumerate(NODES):
        for owner in NODES:
            reserved = await net.caller(token, at).reserve(f"{owner}.a", 60 + 60 * minute)
            assert (reserved.status, reserved.body["driver_id"]) == (201, "ana")
    assert (await ana.trip("server1.a", "server2.a")).status == 201
    assert len((await ana.get("/v1/reservations")).body["items"]) == 6
    assert (await ana.send("POST", "/v1/invitations", {"driver_id": "bob"})).status == 403
    (device,) = (await driver(net, "ana"))["devices"]
    assert (device["name"], device["invited_by"]) == ("Android, Chrome", "root")


async def test_a_link_works_once_and_reading_it_does_not_use_it(net: Companies) -> None:
    code = await net.invite("bia")
    preview = await net.caller().send("POST", OPEN, {"code": code})
    assert (preview.body["sub"], cookie_of(preview)) == ("bia", "")
    replies = await asyncio.gather(*(net.accept(code, at, key=f"{KEY}{n}") for n, at in enumerate(NODES * 3)))
    assert sorted(each.status for each in replies) == [200, 410, 410, 410, 410, 410]
    winner = next(n for n, each in enumerate(replies) if each.status == 200)
    assert token_of(await net.accept(code, key=f"{KEY}{winner}")) == token_of(replies[winner]), "its response was lost"
    assert kind_of(await net.accept(code)) == "invitation-used"


@pytest.mark.parametrize(
    "code", ["x", "server1.", "server1.0123", "server9.0123", "server2.0.a.b.c", "..", "SERVER1.0"]
)
async def test_a_damaged_link_is_invalid(net: Companies, code: str) -> None:
    assert kind_of(await net.accept(code)) == "invitation-invalid"


async def test_links_and_devices_expire(net: Companies, monkeypatch: pytest.MonkeyPatch) -> None:
    code = await net.invite("caio")
    token = await net.phone("caio")
    clock = net.nodes["server1"].clock
    now_ms = clock.now_ms()
    monkeypatch.setattr(clock, "now_ms", lambda: now_ms + LINK_S * 1000)
    assert kind_of(await net.accept(code)) == "invitation-invalid"
    assert (await net.caller(token).get("/v1/session")).status == 200
    monkeypatch.setattr(clock, "now_ms", lambda: now_ms + DEVICE_S * 1000)
    assert (await net.caller(token).get("/v1/session")).status == 401


async def test_a_similar_name_gets_a_question(net: Companies) -> None:
    await net.operator(at="server2").send("PUT", "/v1/cards/04AA", {"driver_id": "Márcia Sá"})
    asked = await net.operator().send("POST", "/v1/invitations", {"driver_id": "marcia sa"})
    assert (kind_of(asked), asked.body["similar"]) == ("similar-name", ["Márcia Sá"])
    await net.invite("Márcia Sá")
    made = await net.operator().send("POST", "/v1/invitations", {"driver_id": "marcia sa", "is_new": True})
    assert made.status == 200
    first = (await net.operator().get("/v1/drivers?q=ARCI&limit=1")).body
    assert [(each["id"], each["cards"], len(each["devices"])) for each in first["items"]] == [("Márcia Sá", 1, 1)]
    second = (await net.operator().get(f"/v1/drivers?q=ARCI&limit=1&cursor={first['next_cursor']}")).body
    assert ([each["id"] for each in second["items"]], second["next_cursor"]) == (["marcia sa"], None)


async def test_a_companys_operator_invites_and_blocks_for_its_nodes_only(net: Companies) -> None:
    """Else any company could act as another's driver, by inviting that name."""
    foreign_node = net.operator("server2", at="server1")
    invited = net.caller(await net.phone("davi", foreign_node))
    assert (await invited.reserve("server2.a", 300)).status == 201
    assert kind_of(await invited.reserve("server1.a", 300)) == "token-for-other-nodes"
    assert (await net.operator().reserve("server1.a", 300, driver_id="eva")).status == 201
    assert (await foreign_node.get("/v1/drivers?q=eva")).body["items"] == []
    assert (await net.operator().get("/v1/drivers?q=eva&node=server2")).body["items"] == []
    assert (await driver(net, "eva"))["devices"] == []
    await net.block("eva", foreign_node)
    eva = net.token(Role.DRIVER, "eva")
    assert await net.statuses(eva) == [200, 403]
    assert kind_of(await net.caller(eva).reserve("server2.a", 400)) == "driver-blocked"
    assert kind_of(await net.caller(eva).trip("server1.a", "server2.a", minute=900)) == "driver-blocked"
    await net.block("eva")
    await net.block("eva", foreign_node, blocked=False)
    assert await net.statuses(eva) == [403, 200]


async def test_signing_out_ends_one_device_and_withdraws_a_link(net: Companies) -> None:
    lost = await net.phone("fred")
    kept = await net.phone("fred")
    code = await net.invite("fred")
    devices = (await driver(net, "fred"))["devices"]
    for each in (devices[0], devices[2]):
        assert (await net.operator(at="server2").send("DELETE", f"/v1/devices/{each['id']}")).body == {"pending": []}
    assert (await net.statuses(lost), await net.statuses(kept)) == ([401, 401], [200, 200])
    assert kind_of(await net.accept(code)) == "invitation-invalid"
    assert (await driver(net, "fred"))["devices"] == [devices[1]]


async def test_a_block_ends_tokens_streams_and_bookings_until_it_is_lifted(net: Companies) -> None:
    phone = await net.phone("gil")
    token = net.token(Role.DRIVER, "gil")
    code = await net.invite("gil")
    held = await net.caller(token).reserve("server2.a", 1)
    reader = net.caller(phone, "server2")
    async with net.session.get(f"{reader.node.url}/v1/events", headers=reader.headers) as stream:
        assert await net.block("gil") == []
        async with asyncio.timeout(60):
            await stream.read()
    assert await net.statuses(phone) == await net.statuses(token) == [403, 403]
    assert kind_of(await net.accept(code)) == "driver-blocked"
    assert kind_of(await net.operator().reserve("server2.a", 500, driver_id="gil")) == "driver-blocked"
    longer = {"end_ms": held.body["end_ms"] + 60_000}
    assert (
        kind_of(await net.operator().send("PATCH", f"/v1/reservations/{held.body['id']}", longer)) == "driver-blocked"
    )
    assert (
        kind_of(await net.operator().send("POST", f"/v1/reservations/{held.body['id']}/start", {})) == "driver-blocked"
    )
    assert (await driver(net, "gil"))["blocked"]
    await net.block("gil", net.operator(at="server2"), blocked=False)
    assert await net.statuses(phone) == await net.statuses(token) == [200, 200]


def stolen_key(net: Companies, node_id: str = "server1") -> Key:
    return signing_key(net.access.keys_of(node_id), (Role.NODE, node_id))


async def test_a_nodes_key_and_database_make_no_driver_or_operator(net: Companies) -> None:
    key = stolen_key(net)
    now_ms = net.nodes["server1"].clock.now_ms()
    code = await net.invite("hugo")
    keys = read_keys(net.keys.read_bytes(), "keys")
    secret = Secret(code.partition(".")[2])
    async with net.session.get(f"{net.nodes['server1'].url}/v1/export/all", headers=net.operator().headers) as export:
        database = await export.text()
    assert (secret.id in database, secret.text in database) == (True, False)
    chain = net.nodes["server1"].actor.recovered(load_drivers).invitations[secret.id].grants or ""
    grant = read_chain(chain, keys, "recarga")
    guessed = Secret()
    forged = [token_with(key, grant, chain, guessed), token_with(stolen_key(net, "server2"), grant, chain, secret)]
    changes: list[dict[str, Any]] = [{"sub": "ana"}, {"role": Role.OPERATOR}, {"jti": "new"}, {"exp": grant.exp + 1}]
    forged += [token_with(key, grant.model_copy(update=each), chain, secret) for each in changes]
    for role in (Role.DRIVER, Role.OPERATOR):
        to = Grant("recarga", role, "ana")
        own = new_grant(guessed, to, now_ms, 600, node="server1", use_by=now_ms // 1000 + 600)
        forged += [sign(key, to, now_ms, 600), token_with(key, own, sign_grant(key, own), guessed)]
        forged.append(token_with(key, own, Authority(chain.partition("~")[0], guessed).sign(own), guessed))
        assert kind_of(await net.accept(f"server1.{guessed.text}.{sign_grant(key, own)}")) == "invitation-invalid"
    for token in (*forged, *chain.split("~")):
        assert await net.statuses(token) == [401, 401]
    assert await net.statuses(token_with(key, grant, chain, secret)) == [200, 200], "only the secret was missing"


async def test_an_operators_grant_reaches_no_further_than_its_token(net: Companies) -> None:
    claims = unverified_claims(net.token(Role.OPERATOR, "rival", "server2"))
    now_ms = net.nodes["server1"].clock.now_ms()
    authority = Authority(claims["grants"], Secret(claims["secret"]))
    secret = Secret()
    for role, nodes, lifetime_s, statuses in (
        (Role.DRIVER, "server2", DEVICE_S, [200, 200]),
        (Role.DRIVER, "server2", DEVICE_S + 1, [401, 401]),
        (Role.DRIVER, "server1", 600, [401, 401]),
        (Role.DRIVER, None, 600, [401, 401]),
        (Role.OPERATOR, "server2", 600, [401, 401]),
    ):
        grant = new_grant(secret, Grant("recarga", role, "ana", nodes), now_ms, lifetime_s, node="server2")
        token = token_with(stolen_key(net, "server2"), grant, authority.sign(grant), secret)
        assert await net.statuses(token) == statuses, (role, nodes, lifetime_s)


async def test_a_nodes_key_neither_blocks_nor_unblocks_nor_learns_names(net: Companies) -> None:
    await net.block("ingrid")
    before = net.nodes["server2"].drivers.notices[driver_subject("ingrid")].text
    await net.block("joana")
    await net.block("ingrid", blocked=False)
    key = stolen_key(net)
    secret = Secret()
    now_ms = net.nodes["server1"].clock.now_ms()
    thief = net.caller(sign(key, Grant("recarga", Role.NODE, "server1"), now_ms, 600), "server2")
    own = sign_grant(key, new_grant(secret, Grant("recarga", Role.OPERATOR, "root"), now_ms, 600))
    unblock = _Statement(subject=driver_subject("joana"), is_blocked=False, at_ms=now_ms + 1_000)
    texts = [Authority(chain, secret).sign(unblock) for chain in (own, before.partition("~")[0])]
    sent = await thief.send("POST", "/v1/driver-notices", {"items": [*texts, unblock.model_dump_json(), before]})
    assert sent.body["refused"] == [0, 1, 2]
    assert [net.nodes["server2"].drivers.is_blocked(name) for name in ("ingrid", "joana")] == [False, True]
    assert (await thief.send("POST", "/v1/blocks", {"driver_id": "ana", "blocked": True})).status == 403
    assert (await thief.send("POST", "/v1/invitations", {"driver_id": "ana"})).status == 403
    assert (await thief.get("/v1/drivers")).status == 403
    told = (await thief.get("/v1/driver-notices?for=server1")).body["items"]
    statements = [unverified_claims(text.partition("~")[2]) for text in told]
    assert driver_subject("joana") in str(statements)
    assert "joana" not in str(statements)


async def test_a_token_of_an_older_version_is_told_how_to_invite(net: Companies) -> None:
    older = net.caller(net.token(Role.OPERATOR, "root", has_grant=False))
    assert (await older.get("/v1/drivers")).status == 200
    refused = await older.send("POST", "/v1/invitations", {"driver_id": "ana"})
    assert (refused.status, "recarga token" in refused.body["detail"]) == (403, True)


async def test_the_first_operator_gets_in_by_a_link_and_is_revoked_with_their_drivers(net: Companies) -> None:
    link = await recarga(
        "invite", "--keys", net.keys, "--sub", "me", "--url", "http://localhost:8001/", "--at", "server1"
    )
    page, _, code = link.partition("#/invite/")
    assert page == "http://localhost:8001/"
    assert kind_of(await net.accept(code.replace("server1", "server2", 1))) == "invitation-invalid"
    token = token_of(await net.accept(code, at="server2"))
    assert kind_of(await net.accept(code)) == "invitation-used"
    phone = await net.phone("kai", net.caller(token, "server2"))
    assert await net.statuses(phone) == [200, 200]

    _, text, chain = code.split(".", 2)  # the used link can sign, but no node takes that
    secret = Secret()
    now_ms = net.nodes["server1"].clock.now_ms()
    grant = new_grant(
        secret, Grant("recarga", Role.DRIVER, "ana"), now_ms, 600, node="server1", use_by=now_ms // 1000 + 600
    )
    brought = Authority(chain, Secret(text)).sign(grant)
    assert kind_of(await net.accept(f"server1.{secret.text}.{brought}")) == "invitation-invalid"

    await recarga("keys", "revoke", net.keys, "--sub", "me")
    net.hand_out_keys()
    async with asyncio.timeout(60):
        while await net.statuses(phone) + await net.statuses(token) != [401] * 4:
            await asyncio.sleep(0.05)


@pytest.mark.long
async def test_commands_for_scripts(net: Companies, tmp_path: Path) -> None:
    (tmp_path / "token").write_text(await recarga("token", "--keys", net.keys, "--role", "operator", "--sub", "ops"))
    at = ("--node", net.nodes["server2"].url, "--token-file", tmp_path / "token")
    link = await recarga("driver", "invite", "Lúcia", *at)
    assert link.startswith(f"{net.nodes['server2'].url}/ui/#/invite/server2.")
    phone = token_of(await net.accept(link.partition("#/invite/")[2], device="iPhone"))
    assert "there is no driver lucia, but Lúcia" in await recarga("driver", "block", "lucia", *at, code=2)
    await recarga("driver", "block", "Lúcia", *at)
    assert (await recarga("driver", "list", "luc", *at)).split()[-4:] == ["Lúcia", "1", "0", "blocked"]
    await recarga("driver", "unblock", "Lúcia", *at)
    assert await net.statuses(phone) == [200, 200]
    device = next(each for each in (await recarga("driver", "devices", "Lúcia", *at)).split() if "server2." in each)
    await recarga("driver", "sign-out", device, *at)
    assert await net.statuses(phone) == [401, 401]


async def test_a_node_that_was_down_learns_of_a_block_and_keeps_all_across_restarts(net: Companies) -> None:
    code = await net.invite("mia")
    phone = await net.phone("mia")
    token_of(await net.accept(code))
    await net.stop("server2")
    assert await net.block("mia") == ["server2"]
    assert [each["node"] for each in (await net.operator().get("/v1/drivers")).body["missing"]] == ["server2"]
    await net.start("server2")
    assert net.nodes["server2"].drivers.is_blocked("mia"), "before it serves"

    await net.stop("server2")
    await net.block("mia", blocked=False)
    await net.stop("server1")
    await net.start("server2")
    assert net.nodes["server2"].drivers.is_blocked("mia")
    await net.start("server1")
    await until(lambda: not net.nodes["server2"].drivers.is_blocked("mia"))
    assert await net.statuses(phone) == [200, 200]
    assert kind_of(await net.accept(code)) == "invitation-used"
