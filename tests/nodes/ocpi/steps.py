"""Steps that several tests at the quay share."""

from nodes.ports import WebResponse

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
