"""Drawn edits of operators' records by two colleagues, whose requests arrive late, in any order, and at either node.

An edit takes effect only on the content that its sender has seen. The test compares contents, and not versions.
``LATE_CHANGE_SEEDS=N`` draws more sequences.
"""

import json
import os
import time
from collections.abc import AsyncIterator, Callable
from pathlib import Path
from random import Random
from typing import Any, NamedTuple

import pytest
import pytest_asyncio

from tests.nodes.features.drivers.companies import NODES, Companies, companies
from tests.nodes.features.partners.companies import ok
from tests.nodes.running import POINT

OPENAPI = json.loads(Path("docs/openapi.json").read_text(encoding="utf-8"))
OPERATIONS = {
    operation["operationId"]: (method.upper(), path, operation)
    for path, methods in OPENAPI["paths"].items()
    for method, operation in methods.items()
}
AT = "?node=server2"
TOMORROW_MS = (int(time.time()) + 86_400) * 1000
WITHOUT_VERSION = {
    "creates a record": """criarPonto reservar createPoint reserve reserveWeekly planTrip inviteDriver openInvitation signIn
        connectParty registerLoadTest""",
    "changes nothing": "previewDriverImport previewTariff searchHeldPoints testWebhooks",
    "is for nodes only": "takeNotices takeHomeMessage takePartnerMessage ping prepareStop abortStop commitStop",
    "reports a measurement": "meter followPower pushSiteMeter",
    "is a command, whose result another party or the machine holds": """commandStation changeConfiguration checkSite
        confirmClock renewCredentials repeatRefused""",
    "ends a thing that nobody edits, and whose id is never used again": """dismissAlert signOutDevice signOut
        dismissUnassigned assignUnassigned correctBill""",
    "concerns all nodes, so that no node has the version; the latest notice wins": "blockDriver eraseDriver removeNode",
    "names a version for each item in its body": "cancelSeveral",
}
"""The operations that take no ``if_version``, by reason."""


def test_every_operation_that_changes_something_takes_a_version_or_has_a_reason() -> None:
    changing = {name: operation for name, (method, _, operation) in OPERATIONS.items() if method != "GET"}
    with_version = {
        name
        for name, operation in changing.items()
        if any(parameter.get("name") == "if_version" for parameter in operation.get("parameters", ()))
    }
    assert changing.keys() - with_version == set(" ".join(WITHOUT_VERSION.values()).split())
    assert {name for name in with_version if "412" not in changing[name]["responses"]} == set()


class Kind(NamedTuple):
    """A kind of record. ``edit`` gives a body that differs for each number."""

    path: str
    edit: Callable[[int], dict[str, Any]]
    content: str
    """The member that an edit changes."""
    method: str = "PUT"
    can_be_deleted: bool = True
    list_path: str | None = None
    """Where the record is read, if only a list shows the record."""
    version: str = "version"


def _location(number: int) -> dict[str, Any]:
    place = {"city": "Recife", "country": "BRA", "time_zone": "UTC", "evses": [{"point_id": "server2.a"}]}
    return place | {"address": f"Rua {number}", "coordinates": {"latitude": "-8.06300", "longitude": "-34.87100"}}


KINDS = {
    "company": Kind(f"/v1/company{AT}", lambda n: {"tax_number": f"T{n}"}, "tax_number", can_be_deleted=False),
    "contact": Kind(f"/v1/contacts/ana{AT}", lambda n: {"staff_number": f"{n}"}, "staff_number", "PATCH", False),
    "point": Kind(
        "/v1/points/server2.a?fresh=true", lambda n: {"name": f"P{n}"}, "name", "PATCH", False, None, "settings_version"
    ),
    "site": Kind("/v1/sites/server2.edited?", lambda n: {"points": ["b"], "name": f"S{n}"}, "name"),
    "grid limit": Kind(
        "/v1/sites/server2.limited/limits/peak?",
        lambda n: {"limit_w": 1_000 + n, "end_ms": TOMORROW_MS},
        "limit_w",
        list_path="/v1/sites/server2.limited",
    ),
    "tariff": Kind("/v1/tariffs/server2.edited?", lambda n: {"currency": "BRL", "energy": 1 + n / 1000}, "id"),
    "group": Kind("/v1/groups/server2.edited?", lambda n: {"drivers": [f"d{n}"]}, "drivers"),
    "card": Kind(f"/v1/cards/CARD1{AT}", lambda n: {"driver_id": f"d{n}"}, "driver_id", list_path=f"/v1/cards{AT}"),
    "station": Kind(f"/v1/stations/CP1{AT}", lambda n: {"certificate_name": f"cp{n}"}, "certificate_name"),
    "location": Kind(f"/v1/locations/LOC1{AT}", _location, "definition", can_be_deleted=False),
    "partner": Kind(
        f"/v1/partners/server1{AT}",
        lambda n: {"offline_cards_s": n, "accept_drivers": True, "send_drivers": True},
        "own",
        "PUT",
        False,
    ),
}


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def net(tmp_path_factory) -> AsyncIterator[Companies]:
    async with companies(tmp_path_factory.mktemp("edits")) as running:
        operator = running.operator(at="server2")
        for slug in ("b", "c"):
            await ok(operator.send("POST", "/v1/points", {"id": slug, **POINT}), 201)
        await ok(operator.send("PUT", "/v1/sites/server2.limited", {"points": ["c"], "limit_w": 50_000}))
        await ok(operator.send("PUT", "/v1/company", {"party": "BR-REC"}))
        yield running


async def _read(net: Companies, kind: Kind) -> tuple[Any, int]:
    """Return a record's content and version; None and 0 if there is no record."""
    reply = await net.operator(at="server2").get(kind.list_path or kind.path)
    record = None if reply.status == 404 else reply.body
    if kind.list_path is not None:
        record = next(iter(reply.body.get("items") or reply.body.get("grid_limits") or ()), None)
    return (None, 0) if record is None else (record[kind.content], record[kind.version])


@pytest.mark.asyncio(loop_scope="module")
@pytest.mark.parametrize("seed", range(int(os.environ.get("LATE_CHANGE_SEEDS", "1"))))
@pytest.mark.parametrize("name", KINDS)
async def test_an_edit_takes_effect_only_on_what_its_sender_has_seen(net: Companies, name: str, seed: int) -> None:
    kind = KINDS[name]
    rng = Random(f"{name} {seed}")
    on_the_way = []
    outcomes = set()
    for number in range(100 * seed + 1, 100 * seed + 25):
        content, version = await _read(net, kind)
        deletes = kind.can_be_deleted and content is not None and rng.random() < 0.3
        on_the_way.append((content, version, ("DELETE", None) if deletes else (kind.method, kind.edit(number))))
        while on_the_way and (len(on_the_way) > 2 or rng.random() < 0.4):
            seen, version, (method, body) = on_the_way.pop(rng.randrange(len(on_the_way)))
            before, _ = await _read(net, kind)
            operator = net.operator("server2", at=rng.choice(NODES), sub=f"colleague{number}")
            reply = await operator.send(method, f"{kind.path}&if_version={version}", body)
            after, _ = await _read(net, kind)
            expected = 200 if seen == before else 404 if (method, before) == ("DELETE", None) else 412
            assert reply.status == expected, (method, seen, before, reply.body)
            assert (after != before) == (expected == 200)
            outcomes.add(expected)
    assert {200, 412} <= outcomes


@pytest.mark.asyncio(loop_scope="module")
async def test_an_operation_without_keys_refuses_a_request_that_is_given_up(net: Companies) -> None:
    for name, (method, path, operation) in OPERATIONS.items():
        can_settle = any(parameter.get("name") == "Recarga-Age-S" for parameter in operation.get("parameters", ()))
        if not can_settle and "operator" in operation["x-roles"]:
            concrete = "/".join("1" if part.startswith("{") else part for part in path.split("/"))
            operator = net.operator(sub=name)
            reply = await operator.send(method, concrete, {}, If_Match='"never"', Idempotency_Key="k")
            assert reply.problem == "precondition-invalid", name
