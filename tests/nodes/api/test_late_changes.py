"""Drawn changes of one booking from two devices and an operator, whose requests are delayed, repeated or lost.

Every change that takes effect was decided on the state that it replaces, and no request that was decided on the present
state is refused as outdated. The test counts the changes itself, and so doesn't rely on the versions that it checks.
``LATE_CHANGE_SEEDS=N`` draws more sequences.
"""

import asyncio
import os
import time
from collections.abc import AsyncIterator
from dataclasses import dataclass
from itertools import count
from random import Random
from typing import Any
from uuid import uuid4

import pytest
import pytest_asyncio

from nodes.requests.principal import Role
from tests.nodes.attacks.network import Caller
from tests.nodes.features.drivers.companies import NODES, Companies, companies
from tests.nodes.features.partners.companies import ok
from tests.nodes.running import POINT, Reply

pytestmark = pytest.mark.asyncio(loop_scope="module")

YARD = "server2.yard"
POINTS = ("server2.a", "server2.b", "server2.outside")
FIRST_MS = (int(time.time()) + 86_400) * 1000
SLOT_MS = 600_000
STEPS = 40


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def net(tmp_path_factory) -> AsyncIterator[Companies]:
    """The second node has a site of two points, and a point outside the site."""
    async with companies(tmp_path_factory.mktemp("late")) as running:
        operator = running.operator(at="server2")
        for slug in ("b", "outside"):
            await ok(operator.send("POST", "/v1/points", {"id": slug, **POINT}), 201)
        await ok(operator.send("PUT", f"/v1/sites/{YARD}", {"points": ["a", "b"]}))
        yield running


@dataclass
class Device:
    """A client, with the booking as the client has last read it."""

    token: str
    is_operator: bool
    seen: Any = None
    changes_seen: int = 0


@dataclass
class Change:
    """A request on its way."""

    device: Device
    method: str
    path: str
    body: Any
    headers: dict[str, str]
    changes_seen: int
    first_reply: Reply | None = None


class Sequence:
    """One driver's booking, and the requests about the booking that haven't arrived yet."""

    def __init__(self, net: Companies, seed: int) -> None:
        self.net = net
        self.rng = Random(seed)
        self.driver = f"ana{seed}"
        self.operator = net.operator(at="server2")
        self.devices = [Device(net.token(Role.DRIVER, self.driver), is_operator=False) for _ in range(2)]
        self.devices.append(Device(net.token(Role.OPERATOR, "root"), is_operator=True))
        self.slots = count()
        self.on_the_way: list[Change] = []
        self.changes = 0
        self.booked: list[str] = []

    def new_window(self) -> dict[str, int]:
        start_ms = FIRST_MS + SLOT_MS * next(self.slots)
        return {"start_ms": start_ms, "end_ms": start_ms + SLOT_MS}

    async def reserve(self, **wish: Any) -> None:
        held = await ok(self.operator.send("POST", "/v1/reservations", wish, Idempotency_Key=uuid4().hex), 201)
        self.booked.append(held["id"])

    async def in_force(self) -> list[Any]:
        """Return the driver's reservations, after every point has finished its part of a relocation."""
        for point_id in POINTS:
            await ok(self.operator.get(f"/v1/points/{point_id}?fresh=true"))
        page = await ok(self.operator.get(f"/v1/reservations?node=server2&active=true&driver_id={self.driver}"))
        return list(page["items"])

    async def read(self, device: Device) -> None:
        if not await self.in_force():
            await self.reserve(site_id=YARD, driver_id=self.driver, **self.new_window())
        (device.seen,) = await self.in_force()
        device.changes_seen = self.changes

    async def decide(self, device: Device) -> None:
        """Make a request from what a device shows. Each request would change the booking if it were obeyed."""
        seen = device.seen
        path = f"/v1/reservations/{seen['id']}"
        kind = self.rng.choice(
            ["move", "move", "move to a taken time", "cancel"] + ["relocate"] * 3 * device.is_operator
        )
        if kind == "cancel":
            method = "DELETE"
            body = None
        elif kind == "relocate":
            path += "/relocate"
            method = "POST"
            body = {"point_id": self.rng.choice([other for other in POINTS if other != seen["point_id"]])}
        else:
            method = "PATCH"
            body = self.new_window()
            if kind == "move to a taken time":
                await self.reserve(point_id=seen["point_id"], driver_id=uuid4().hex, **body)
        headers = {"Idempotency_Key": uuid4().hex}
        if self.rng.random() < 0.5:
            headers["If_Match"] = '"{}-{}"'.format(*seen["witness"])
        path += f"?if_version={seen['version']}"
        self.on_the_way.append(Change(device, method, path, body, headers, device.changes_seen))

    async def send(self, change: Change) -> Reply:
        caller: Caller = self.net.caller(change.device.token, self.rng.choice(NODES))
        return await caller.send(change.method, change.path, change.body, **change.headers)

    async def deliver(self, arriving: list[Change]) -> None:
        """Let requests arrive at the same time, and judge what they have done."""
        before = await self.in_force()
        replies = await asyncio.gather(*map(self.send, arriving))
        obeyed = []
        outdated = []
        for change, reply in zip(arriving, replies, strict=True):
            if change.first_reply is not None:
                assert (reply.status, reply.body) == (change.first_reply.status, change.first_reply.body)
            elif reply.status == 200:
                obeyed.append(change)
            elif reply.problem == "record-changed":
                outdated.append(change)
            else:
                assert reply.problem == "window-taken", reply.body
            change.first_reply = reply
        after = await self.in_force()
        assert [change.changes_seen for change in obeyed] in ([], [self.changes]), "an unseen change was overwritten"
        assert (after != before) == bool(obeyed)
        assert len(after) == (len(before) if not obeyed else obeyed[0].method != "DELETE")
        self.changes += len(obeyed)
        assert all(change.changes_seen < self.changes for change in outdated), "a present version was refused"

    async def step(self) -> None:
        rng = self.rng
        device = rng.choice(self.devices)
        draw = rng.random()
        if device.seen is None or draw < 0.25:
            await self.read(device)
        elif draw < 0.65 or not self.on_the_way:
            await self.decide(device)
        elif draw < 0.7:  # the request is lost
            self.on_the_way.remove(rng.choice(self.on_the_way))
        else:
            arriving = rng.sample(self.on_the_way, min(len(self.on_the_way), rng.choice([1, 1, 2])))
            await self.deliver(arriving)
            for change in arriving:
                if rng.random() < 0.7:  # otherwise the response is lost, and the device repeats the request
                    self.on_the_way.remove(change)

    async def free_the_points(self) -> None:
        for reservation_id in [*self.booked, *(held["id"] for held in await self.in_force())]:
            await self.operator.send("DELETE", f"/v1/reservations/{reservation_id}")


@pytest.mark.parametrize("seed", range(int(os.environ.get("LATE_CHANGE_SEEDS", "6"))))
async def test_every_change_was_decided_on_the_state_that_it_replaces(net: Companies, seed: int) -> None:
    sequence = Sequence(net, seed)
    try:
        for _ in range(STEPS):
            await sequence.step()
        for change in sequence.on_the_way:
            await sequence.deliver([change])
    finally:
        await sequence.free_the_points()
