"""No caller waits long for a locked or stalled journal, and begun work is completed afterwards. In virtual time."""

import asyncio

import orjson
import pytest

from nodes.domain.stations.station import Card
from nodes.errors import NodeBusy
from nodes.runtime.application import create_app
from tests.nodes.features.billing.charges import bills
from tests.nodes.features.stations.virtual_site import POINT, VERSIONS, charging, play
from tests.support.waiting import until


class Exchange:
    """An HTTP request that a node's application handles in a task, as under a server."""

    def __init__(self, app, target, method="GET", body=None, headers=()):
        path, _, query = target.partition("?")
        scope = {
            "type": "http",
            "asgi": {"spec_version": "2.4"},  # streams then need no task group, which virtual time lacks
            "method": method,
            "scheme": "http",
            "path": path,
            "raw_path": path.encode(),
            "query_string": query.encode(),
            "headers": [(b"host", b"server1"), (b"content-type", b"application/json"), *headers],
        }
        incoming = asyncio.Queue()
        incoming.put_nowait({"type": "http.request", "body": orjson.dumps(body) if body else b""})
        self.sent = asyncio.Queue()
        self.handling = asyncio.create_task(app(scope, incoming.get, self.sent.put))

    async def response(self, within_s=1.5):
        """Return the response's status and JSON."""
        async with asyncio.timeout(within_s):
            start = await self.sent.get()
            parts = [await self.sent.get()]
            while parts[-1].get("more_body"):
                parts.append(await self.sent.get())
        return start["status"], orjson.loads(b"".join(part["body"] for part in parts))


def write(place):
    place.node.actor.journal.register(Card(id_tag="BIA1", driver_id="bia", created_ms=0))


async def notice_lock(place):
    write(place)
    await until(lambda: place.node.actor.journal.is_locked)


def test_reads_are_refused_during_a_lock_but_alerts_are_shown(tmp_path):
    async def story(place):
        app = create_app(place.node)
        paths = ("/v1/points", "/v1/cards", "/v1/journal?after_ver=0", "/v1/waiting?driver_id=ana", "/readyz")
        with place.locked_database():
            await notice_lock(place)
            for path in paths:
                exchange = Exchange(app, path)
                assert (await exchange.response())[0] == 503, path
                async with asyncio.timeout(1):
                    await exchange.handling
            _, alerts = await Exchange(app, "/v1/alerts?node=server1").response()
            assert "database_locked" in [alert["kind"] for alert in alerts["items"]]
        await place.node.actor.flushed()
        for path in paths:
            assert (await Exchange(app, path).response())[0] == 200, path

    play(tmp_path, story)


def test_a_drivers_export_names_a_locked_node_as_missing(tmp_path):
    async def story(place):
        with place.locked_database():
            write(place)
            _, export = await Exchange(create_app(place.node), "/v1/driver-data?driver_id=ana").response(within_s=6)
        assert (export["nodes"], len(export["missing"])) == ({}, 1)

    play(tmp_path, story)


def test_a_begun_change_is_completed_after_its_503_and_a_later_change_has_no_effect(tmp_path):
    async def story(place):
        app = create_app(place.node)
        with place.locked_database():
            early = Exchange(app, "/v1/cards/EARLY", "PUT", {"driver_id": "bia"})
            status, problem = await early.response(within_s=6.5)
            assert (status, problem["outcome"]) == (503, "unknown")
            status, problem = await Exchange(app, "/v1/cards/LATE", "PUT", {"driver_id": "bia"}).response()
            assert (status, problem["outcome"]) == (503, "none")
            assert not early.handling.done(), "the steps after the commit are still to come"
        await early.handling
        assert early.sent.empty()
        await place.restart()
        assert place.node.stations.registry.cards.keys() == {"ANA1", "EARLY"}

    play(tmp_path, story)


def test_a_stalled_disk_is_waited_for_until_each_requests_deadline(tmp_path):
    async def story(place):
        app = create_app(place.node)
        with place.stalled_disk():
            write(place)
            patient = Exchange(app, "/v1/points", headers=[(b"recarga-timeout-ms", b"30000")])
            assert (await Exchange(app, "/v1/points").response(within_s=6.5))[0] == 503
            change = Exchange(app, f"/v1/points/{POINT}", "PATCH", {"name": "Norte"})
            assert (await change.response(within_s=6.5))[0] == 504
        assert (await patient.response())[0] == 200

    play(tmp_path, story)


def test_a_list_of_bookings_hides_no_change_that_waits_for_the_disk(tmp_path):
    """The web client learns from this list whether a withdrawn request has taken effect."""

    async def story(place):
        app = create_app(place.node)
        path = "/v1/reservations?driver_id=bia&node=server1"
        with place.stalled_disk():
            body = {"point_id": POINT, "driver_id": "bia", "duration_s": 600}
            booking = Exchange(app, "/v1/reservations", "POST", body, [(b"idempotency-key", b"k")])
            assert (await booking.response(within_s=6.5))[0] == 504
            assert (await Exchange(app, path).response(within_s=6.5))[0] == 503
            later = Exchange(app, path)
        assert len((await later.response())[1]["items"]) == 1

    play(tmp_path, story)


def test_a_request_that_waits_for_a_station_outlasts_the_deadline(tmp_path):
    async def story(place):
        box = await place.box()
        box.replies["Reset"] = None
        command = {"action": "Reset", "payload": {"type": "Soft"}}
        reset = Exchange(create_app(place.node), "/v1/stations/CP1/commands", "POST", command)
        assert (await reset.response(within_s=60))[0] == 200
        assert box.heard("Reset")

    play(tmp_path, story)


def test_observers_hear_of_each_refused_write_and_of_the_end_of_the_lock(tmp_path):
    async def story(place):
        journal = place.node.actor.journal
        heard = []
        journal.on_locked.add(lambda: heard.append(journal.is_locked))
        with place.locked_database():
            write(place)
            await until(lambda: len(heard) == 2, within_s=11)
        await journal.flushed()
        write(place)
        await journal.flushed()
        assert heard == [True, True, False]

    play(tmp_path, story)


@pytest.mark.parametrize("version", VERSIONS)
def test_a_waiting_station_is_disconnected_and_its_stop_outlasts_a_long_lock(tmp_path, version):
    async def story(place):
        box, session_id = await charging(place, version)
        await place.box(version, "CP2")
        waiting, idle = (place.node.stations.actor(name).connection for name in ("CP1", "CP2"))
        with place.locked_database():
            await notice_lock(place)
            stopped_ms = place.clock.now_ms()
            with pytest.raises(TimeoutError):
                async with asyncio.timeout(6):
                    await box.end(6_000)
            assert (waiting.close_reason, idle.close_reason) == ("try again later", None)
            box.disconnect()
            with pytest.raises(NodeBusy):
                box.connect()
            await asyncio.sleep(1_800)
        await until(lambda: waiting.backlog is None)
        session = await place.session(session_id)
        assert session["ended_ms"] == pytest.approx(stopped_ms, abs=1_000)
        assert await bills(place, "energy_wh") == [(5_000,)]

    play(tmp_path, story)
