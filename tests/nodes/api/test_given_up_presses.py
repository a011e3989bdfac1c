"""Drawn presses of a driver's devices, whose requests are delayed, lose their responses, or are given up.

The judge is the owners' lists before and after each request. A settlement changes nothing and tells the truth, and
no request acts after it was abandoned, or on a booking that its sender hasn't seen. ``LATE_CHANGE_SEEDS=N`` draws more.
"""

import asyncio
import os
import time
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from itertools import count
from pathlib import Path
from random import Random
from typing import Any
from uuid import uuid4

import pytest
import pytest_asyncio

from nodes.requests.principal import Role
from tests.nodes.features.drivers.companies import NODES, Companies, companies
from tests.nodes.features.partners.companies import ok
from tests.nodes.running import POINT, Reply

pytestmark = pytest.mark.asyncio(loop_scope="module")

FIRST_MS = (int(time.time()) + 7_200) * 1000
SLOT_MS = 600_000
GIVEN_UP = {"If_Match": '"never"', "Recarga_Age_S": "5"}
STEPS = 60


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def net(tmp_path_factory) -> AsyncIterator[Companies]:
    async with companies(tmp_path_factory.mktemp("presses")) as running:
        yield running


@dataclass
class Press:
    """A request, and the bookings that the request is about, as its sender saw them."""

    method: str
    path: str
    body: Any = None
    seen: list[Any] = field(default_factory=list)
    key: str = field(default_factory=lambda: uuid4().hex)
    reply: Reply | None = None
    has_acted: bool = False
    is_abandoned: bool = False


def _parts(reply: Reply) -> list[str]:
    """Return the problem type or ``ok`` of a response, or of each item in a response about several bookings."""
    items = reply.body["items"] if "items" in reply.body else [{"status": reply.status, "body": reply.body}]
    return ["ok" if item["status"] < 400 else item["body"]["type"].rpartition(":")[2] for item in items]


class Sequence:
    """One driver, who has a point of their own at each node, and a site at the second node."""

    def __init__(self, net: Companies, seed: int) -> None:
        self.net = net
        self.rng = Random(seed)
        self.driver = f"ana{seed}"
        self.points = [f"{node}.p{seed}" for node in NODES]
        self.site = f"server2.s{seed}"
        self.slots = count()
        self.presses: list[Press] = []

    def operator(self, at: str = "server1"):
        """Return a new operator, because each has a rate limit."""
        return self.net.operator(at=at, sub=uuid4().hex)

    async def set_up(self) -> None:
        for point_id in self.points:
            await ok(self.operator().send("POST", "/v1/points", {"id": point_id, **POINT, "time_zone": "UTC"}), 201)
        await ok(self.operator().send("PUT", f"/v1/sites/{self.site}", {"points": self.points[1:]}))

    async def bookings(self) -> dict[str, Any]:
        """Return the driver's bookings at their owners, once no trip's decision is on its way."""
        async with asyncio.timeout(30):
            while any(len(node.trips.coordinator) for node in self.net.nodes.values()):
                await asyncio.sleep(0.005)
        found = {}
        for kind in ("reservations", "sessions", "waiting"):
            page = await ok(self.operator().get(f"/v1/{kind}?driver_id={self.driver}"))
            assert not page["missing"]
            found |= {item["id"]: item for item in page["items"]}
        members = "id", "status", "start_ms", "end_ms", "wanted_wh", "version", "needs_version", "reservation_id"
        return {name: {member: item.get(member) for member in (*members, "trip_id")} for name, item in found.items()}

    def window(self) -> dict[str, int]:
        start_ms = FIRST_MS + SLOT_MS * next(self.slots)
        return {"start_ms": start_ms, "end_ms": start_ms + SLOT_MS}

    def creations(self) -> list[Press]:
        day = (datetime.now(UTC) + timedelta(days=3 + 2 * (len(self.presses) % 10))).date()
        weekly = {"days": ["mon", "tue", "wed", "thu", "fri", "sat", "sun"], "start": "08:00", "end": "09:00"}
        weekly |= {"point_id": self.points[0], "first_day": str(day), "last_day": str(day + timedelta(days=1))}
        stops = [{"point_id": point_id, **self.window()} for point_id in self.points]
        now = {"point_id": self.rng.choice(self.points), "duration_s": 1_800}
        return [
            Press("POST", "/v1/reservations", now),
            Press("POST", "/v1/reservations", {"site_id": self.site, **self.window()}),
            Press("POST", "/v1/reservations/weekly", weekly),
            Press("POST", "/v1/trips", {"stops": stops}),
            Press("POST", f"/v1/points/{self.rng.choice(self.points)}/start?if_version=0", {"duration_s": 1_800}),
        ]

    def changes(self, shown: dict[str, Any]) -> list[Press]:
        held = [item for item in shown.values() if item["status"] in ("RESERVED", "WAITING")]
        presses = []
        for item in self.rng.sample(held, min(2, len(held))):
            path = f"/v1/{'waiting' if item['status'] == 'WAITING' else 'reservations'}/{item['id']}"
            version = f"?if_version={item['version']}"
            presses.append(Press("DELETE", path + version, None, [item]))
            if item["trip_id"] is not None:
                stops = [stop for stop in held if stop["trip_id"] == item["trip_id"]]
                query = "&".join(f"if_stop={stop['id']}:{stop['version']}" for stop in stops)
                presses.append(Press("DELETE", f"/v1/trips/{item['trip_id']}?{query}", None, stops))
            if item["status"] == "RESERVED":
                presses.append(Press("PATCH", path + version, self.window(), [item]))
        for item in held:
            if item["status"] == "RESERVED" and item["start_ms"] < FIRST_MS:
                version = f"start?if_version={item['version']}"
                presses.append(Press("POST", f"/v1/reservations/{item['id']}/{version}", None, [item]))
                presses.append(Press("POST", f"/v1/points/{item['id'].rpartition('.')[0]}/{version}", {}, [item]))
        for session in shown.values():
            if session["status"] == "ACTIVE" and session["needs_version"] is not None:
                path = f"/v1/sessions/{session['id']}"
                used = shown[session["reservation_id"]]
                needs = {"wanted_wh": self.rng.randint(1_000, 90_000)}
                longer = {"end_ms": used["end_ms"] + 1_000}
                presses.append(Press("PUT", f"{path}/needs?if_version={session['needs_version']}", needs, [session]))
                presses.append(Press("POST", f"{path}/stop?if_version={used['version']}", None, [used]))
                presses.append(
                    Press("PATCH", f"/v1/reservations/{used['id']}?if_version={used['version']}", longer, [used])
                )
        if held:
            chosen = self.rng.sample(held, min(3, len(held)))
            items = [{"id": item["id"], "version": item["version"]} for item in chosen]
            presses.append(Press("POST", "/v1/cancellations", {"items": items}, chosen))
        return presses

    async def wait_in_line(self) -> None:
        window = {"point_id": self.points[1], **self.window()}
        for driver in (uuid4().hex, self.driver):
            wish = window | {"driver_id": driver, "wait": True}
            await self.operator().send("POST", "/v1/reservations", wish, Idempotency_Key=uuid4().hex)

    async def send(self, press: Press, **headers: str) -> Reply:
        caller = self.net.caller(self.net.token(Role.DRIVER, self.driver), self.rng.choice(NODES))
        while True:
            reply = await caller.send(press.method, press.path, press.body, Idempotency_Key=press.key, **headers)
            if reply.status not in (429, 503) and not reply.body.get("missing"):
                return reply
            await asyncio.sleep(0.05)  # a rate limit, or a node that has just restarted

    async def deliver(self, press: Press) -> None:
        before = await self.bookings()
        reply = await self.send(press)
        after = await self.bookings()
        if press.is_abandoned or press.has_acted:
            assert after == before, press
        for seen in press.seen:
            assert after.get(seen["id"]) == before.get(seen["id"]) or before[seen["id"]] == seen, (press, before)
        if after != before:
            assert "ok" in _parts(reply), (press, reply.body)
            press.has_acted = True
        press.reply = press.reply or reply

    async def settle(self, press: Press) -> None:
        before = await self.bookings()
        reply = await self.send(press, **GIVEN_UP)
        after = await self.bookings()
        assert after == before, press
        if press.has_acted:
            assert (reply.status, _parts(reply)) == (press.reply.status, _parts(press.reply)), press
        elif "ok" not in _parts(reply):
            press.is_abandoned = True
        elif press.reply is None:  # a success without an effect: another request has ended the booking
            assert press.method == "DELETE" or "items" in press.body, press
            assert any(after.get(seen["id"], {}).get("status") != seen["status"] for seen in press.seen), press
        if reply.status == 409 and reply.problem == "request-abandoned":
            assert (await self.send(press)).problem == "request-abandoned"

    async def step(self) -> None:
        draw = self.rng.random()
        if draw < 0.4 or not self.presses:
            changes = self.changes(await self.bookings())
            self.presses.append(self.rng.choice(changes if changes and draw < 0.27 else self.creations()))
            if self.rng.random() < 0.5:
                await self.deliver(self.presses[-1])
        elif draw < 0.7:
            await self.deliver(self.rng.choice(self.presses[-6:]))
        elif draw < 0.93:
            await self.settle(self.rng.choice(self.presses[-6:]))
        elif draw < 0.98:
            await self.wait_in_line()
        else:
            await self.restart(self.rng.choice(NODES))

    async def restart(self, node_id: str) -> None:
        await self.net.stop(node_id)
        await self.net.start(node_id)
        async with asyncio.timeout(30):
            for at in NODES:
                while (await self.operator(at).get(f"/v1/waiting?driver_id={self.driver}")).body["missing"]:
                    await asyncio.sleep(0.05)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(int(os.environ.get("LATE_CHANGE_SEEDS", "3"))))
async def test_a_settlement_tells_the_truth_and_no_press_acts_unseen(net: Companies, seed: int) -> None:
    sequence = Sequence(net, seed)
    await sequence.set_up()
    for _ in range(STEPS):
        await sequence.step()
    for press in sequence.presses[-10:]:
        await sequence.deliver(press)
    assert any(press.is_abandoned for press in sequence.presses) and any(press.has_acted for press in sequence.presses)


async def test_a_key_that_may_have_expired_or_been_lost_is_not_settled(net: Companies) -> None:
    async def settled(age_s: int | None) -> str:
        headers = {"If_Match": '"never"', "Idempotency_Key": uuid4().hex}
        headers |= {} if age_s is None else {"Recarga_Age_S": str(age_s)}
        wish = {"point_id": "server2.a", "duration_s": 1_800, "driver_id": "bo"}
        problem = (await net.operator().send("POST", "/v1/reservations", wish, **headers)).problem
        late = await net.operator().send("POST", "/v1/reservations", wish, Idempotency_Key=headers["Idempotency_Key"])
        assert late.problem == problem
        return problem

    assert [await settled(age_s) for age_s in (None, 86_000, 86_400)] == ["request-abandoned"] * 2 + ["outcome-lost"]
    owner = net.nodes["server2"]
    owner.actor.journal.restored_ms = owner.clock.now_ms() - 600_000
    try:
        assert [await settled(age_s) for age_s in (None, 610, 500)] == ["outcome-lost"] * 2 + ["request-abandoned"]
    finally:
        owner.actor.journal.restored_ms = None


async def test_a_blocked_driver_does_not_hide_the_outcome_from_an_operator(net: Companies) -> None:
    wish = {"point_id": "server1.a", "duration_s": 1_800, "driver_id": "cid"}
    booked = await ok(net.operator().send("POST", "/v1/reservations", wish, Idempotency_Key="for-cid"), 201)
    await net.block("cid")
    assert (
        await ok(net.operator().send("POST", "/v1/reservations", wish, Idempotency_Key="for-cid", **GIVEN_UP), 201)
        == booked
    )


@pytest.mark.slow
@pytest.mark.parametrize("knows_versions", [True, False])
async def test_a_cancellation_shows_what_waits_for_a_node_and_survives_a_restart(
    tmp_path: Path, knows_versions: bool
) -> None:
    async with companies(tmp_path) as net:

        def ana():
            return net.caller(net.token(Role.DRIVER, "ana"))

        async def outcomes() -> list[str]:
            return [stop["cancellation"] for stop in (await ok(ana().get(f"/v1/trips/{trip['id']}")))["stops"]]

        trip = await ok(ana().trip("server1.a", "server2.a", "server2.a"), 201)
        await Sequence(net, 0).bookings()
        stops = [await ok(ana().get(f"/v1/reservations/{stop['id']}")) for stop in trip["stops"]]
        singles = [await ok(ana().reserve(point_id), 201) for point_id in ("server2.a", "server1.a")]
        await ok(ana().send("PATCH", f"/v1/reservations/{stops[2]['id']}", {"end_ms": stops[2]["end_ms"] + 60_000}))
        await net.stop("server2")

        items = [{"id": held["id"], "version": held["version"]} for held in singles]
        several = await ok(ana().send("POST", "/v1/cancellations", {"items": items}, Idempotency_Key="several"))
        assert ([item["status"] for item in several["items"]], several["missing"]) == ([503, 200], ["server2"])
        query = "&".join(f"if_stop={stop['id']}:{stop['version'] if knows_versions else 0}" for stop in stops)
        await ok(ana().send("DELETE", f"/v1/trips/{trip['id']}?{query}", Recarga_Timeout_Ms="1000"), 202)
        assert (await outcomes())[1:] == ["PENDING", "PENDING"]

        await net.stop("server1")
        for node_id in reversed(NODES):
            await net.start(node_id)
        await Sequence(net, 0).bookings()
        assert await outcomes() == ["CANCELED", "CANCELED", "CHANGED"]
        assert (await ok(ana().get(f"/v1/reservations/{stops[2]['id']}")))["status"] == "RESERVED"
        again = await ok(ana().send("POST", "/v1/cancellations", {"items": items}, Idempotency_Key="several"))
        assert ([item["status"] for item in again["items"]], again["missing"]) == ([200, 200], [])


async def test_a_wrong_version_is_refused_only_to_a_caller_whose_request_could_act(net):
    operator = net.operator(at="server1", sub=uuid4().hex)
    await ok(operator.send("POST", "/v1/points", {"id": "server1.versions", **POINT}), 201)

    async def status(path, driver_id):
        return (await operator.send("POST", f"{path}?if_version=999", {"driver_id": driver_id})).status

    start = "/v1/points/server1.versions/start"
    assert await status(start, "vera") == 412
    session = await ok(operator.send("POST", f"{start}?if_version=0", {"driver_id": "vera"}), 201)
    path = f"/v1/sessions/{session['id']}"
    assert await status(start, "rui") == 409
    assert await status(f"{path}/stop", "rui") == 404
    assert await status("/v1/sessions/server1.versions.s1-999/stop", "vera") == 404
    assert await status(f"{path}/stop", "vera") == 412
    for wanted_wh in (9_000, 8_000):
        needs = f"{path}/needs?if_version={session['needs_version']}"
        session = await ok(operator.send("PUT", needs, {"wanted_wh": wanted_wh}))
