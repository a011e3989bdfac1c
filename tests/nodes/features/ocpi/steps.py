"""Steps that several tests at the quay share."""

import asyncio

from nodes.features.ocpi.messages import time_text
from nodes.ports import WebResponse

LATER = "2026-05-04T08:00:00Z"
DOWN = WebResponse(error="no connection")


async def is_accepted(box, tag="CARD"):
    return (await box.authorize(tag))["status"] == "Accepted"


async def start(quay):
    token = quay.north.token("app", "NEVER", type="APP_USER")
    return await quay.command(quay.north, "START_SESSION", token=token, location_id="quay")


async def with_card(quay):
    await quay.push(quay.north, quay.north.token("CARD"))
    return await quay.box()


async def invited(quay, platform):
    quay.platforms.append(platform)
    body = {"origins": [platform.base], "accept_drivers": True}
    platform.secret = (await quay.do("POST", f"/v1/partners/{platform.name}/ocpi", body))["token_a"]
    return platform


def statuses(platform, location_id="quay"):
    return [evse["status"] for evse in platform.objects["locations"][location_id]["evses"]]


async def report_offline_charge(quay, ago_s):
    """Connect the station again, and report 2 kWh that began so long ago. Returns what the station is told of the card."""
    box = await quay.box()
    began = time_text(quay.clock.now_ms() - ago_s * 1000)
    response = await box.call("StartTransaction", connectorId=1, idTag="CARD", meterStart=0, timestamp=began)
    box.transaction = response["transactionId"]
    await box.end(2_000)
    await asyncio.sleep(30)
    return response["idTagInfo"]["status"]


def hold(platform, is_held):
    """Delay the platform's responses to some requests until the returned event is set."""
    released = asyncio.Event()
    serve = platform.serve

    async def serve_later(asked):
        if is_held(asked):
            await released.wait()
        return await serve(asked)

    platform.serve = serve_later
    return released
