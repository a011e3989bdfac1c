"""`make demo`: the trio with simulated stations, from the first start to a bill at another company's point."""

import asyncio

import pytest

from tests.deploy.engine import TAG, project, run
from tests.deploy.http import Server, session

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

PROJECT = "recarga-test-trio"
POINT = "server3.pelotas-02"


def make(*arguments):
    return run("make", "--silent", *arguments, env={"TRIO_PROJECT": PROJECT, "RECARGA_TAG": TAG}).strip()


async def charge(token, key):
    """Charge at a point of server3 through server1 until the cost has risen, and return the bill."""
    async with session() as http, asyncio.timeout(180):
        driver = Server(http, 9007, token)
        started = await driver.post(f"/v1/points/{POINT}/start", {"duration_s": 3600}, Idempotency_Key=key)
        assert started.status == 201, started
        path = f"/v1/sessions/{started.body['id']}"
        while not (await driver.get(path)).body["cost_minor"]:
            await asyncio.sleep(0.3)
        assert (await driver.post(f"{path}/stop", {})).status == 200
        while not (newest := (await driver.get("/v1/charges")).body["items"][0])["bill_id"]:
            await asyncio.sleep(0.3)
        assert newest["session_id"] == started.body["id"]
        assert (await driver.get(f"/v1/bills/{newest['bill_id']}")).status == 200
        return newest


async def test_the_demo_leads_to_a_bill_above_zero_also_after_its_stations_restart(image):
    with project(f"{PROJECT}-demo", "docker/compose.trio.yaml", "docker/compose.demo.yaml") as demo:
        assert "simulated station" in make("demo")
        token = make("token", "ROLE=driver")
        async with session() as http:
            operator = Server(http, 9003, make("token"))
            points = (await operator.get("/v1/points?node=server3")).body["items"]
            assert len((await operator.get("/v1/stations")).body["items"]) >= len(points) == 16
        first = await charge(token, "first")
        demo.compose("up", "-d", "--no-deps", "--force-recreate", "stations")
        await demo.wait_for_health()
        second = await charge(token, "second")
        assert [(bill["point_id"], bill["cost_minor"] > 0) for bill in (first, second)] == [(POINT, True)] * 2
        assert f"{PROJECT}_server1-data" not in run("docker", "volume", "ls", "-q")
        make("down")
        assert demo.containers() == {}
