"""What the clients of a node have seen over several starts, for tests of restores."""

from uuid import uuid4

from tests.nodes.running import CENTRO, Client, ok
from tests.support.waiting import until


async def restore_alerts(client: Client) -> list[dict]:
    alerts = (await ok(client, "GET", "/v1/alerts"))["items"]
    return [alert for alert in alerts if alert["kind"] == "database_restored"]


class Ledger:
    """Uses a node, and checks that the node gives no id and no bill's number twice, and skips numbers only after a loss."""

    def __init__(self) -> None:
        self.ids: set[str] = set()
        self.numbers: list[int] = []

    async def check_start(self, client: Client, *, has_lost: bool, story: object = None) -> None:
        """Expect and dismiss an alert exactly if the node ``has_lost`` changes. Then book, and get a bill."""
        alerts = await restore_alerts(client)
        assert len(alerts) == has_lost, story
        for alert in alerts:
            await ok(client, "DELETE", f"/v1/alerts/{alert['id']}")
        if (await client.get(CENTRO)).status == 404:
            await client.create()
        await self.use(client, may_skip=has_lost, story=story)

    async def use(self, client: Client, *, may_skip: bool = False, story: object = None) -> None:
        """Book an hour, and charge until there is a bill."""
        driver = {"driver_id": uuid4().hex}
        booking = await client.reserve(minute=60 * (len(self.ids) + 2), **driver)
        started = await client.post(f"{CENTRO}/start", driver | {"duration_s": 600}, headers=_new_key())
        assert (booking.status, started.status) == (201, 201), (booking.body, started.body)
        await client.post(f"/v1/sessions/{started.body['id']}/stop", driver | {"energy_wh": 5}, headers=_new_key())
        found = []

        async def has_bill() -> bool:
            found[:] = (await client.get("/v1/bills", params=driver)).body["items"]
            return bool(found)

        await until(has_bill)
        new_ids = {booking.body["id"], started.body["id"]}
        assert self.ids.isdisjoint(new_ids), story
        self.ids |= new_ids
        number = found[0]["number"]
        last = max(self.numbers, default=0)
        assert number > last if may_skip else number == last + 1, story
        self.numbers.append(number)


def _new_key() -> dict[str, str]:
    return {"Idempotency-Key": uuid4().hex}
