"""A point under a tariff, as time passes."""

from datetime import datetime

from nodes.domain.apply import apply
from nodes.domain.commands import Command, CreatePoint, Reserve, Tick
from nodes.domain.decide import decide
from nodes.domain.point import Location, NodeContext, Point, PointSpec
from nodes.domain.tariffs.catalog import Catalog, TariffVersion, definition_of
from nodes.domain.tariffs.pricing import read_tariff

NIGHT = read_tariff({"energy": 0.4, "times": [{"from": "22:00", "until": "06:00", "energy": 0.195}]}, "BRL").tariff
SPEC = PointSpec("A", Location(), 22_000, None, 100, time_zone="Europe/Berlin", tariff="night")


def ms(text: str) -> int:
    return int(datetime.fromisoformat(text).timestamp() * 1000)


def done(point: Point, command: Command, now_ms: int) -> list:
    return [apply(point, event, now_ms) for event in decide(point, command, now_ms)]


def created(now_ms: int) -> Point:
    version = TariffVersion(
        id="server1.night.v1", name="night", version=1, definition=definition_of(NIGHT), created_ms=0
    )
    point = Point("server1.a", SPEC, 1, context=NodeContext(Catalog([version])))
    done(point, CreatePoint(SPEC), now_ms)
    return point


def test_the_price_follows_the_local_time_across_a_clock_change() -> None:
    now_ms = ms("2026-03-28T12:00+01:00")
    point = created(now_ms)
    assert done(point, Tick(), now_ms) == []
    for due, price in (("2026-03-28T22:00+01:00", 20), ("2026-03-29T06:00+02:00", 40)):
        now_ms = point.next_timer_ms(now_ms)
        done(point, Tick(), now_ms)
        assert (now_ms, point.spec.price_per_kwh_minor) == (ms(due), price)


def test_a_reservation_shows_the_price_of_its_start_and_a_change_of_price_does_not_delay_its_no_show() -> None:
    now_ms = ms("2026-03-02T12:00+01:00")
    start_ms = ms("2026-03-02T22:00+01:00")
    point = created(now_ms)
    (reservation,) = done(point, Reserve("ana", start_ms, start_ms + 3_600_000), now_ms)
    assert (reservation.price_per_kwh_minor, reservation.time_zone) == (20, "Europe/Berlin")
    while done(point, Tick(), start_ms + 1_800_000):  # the node was down meanwhile
        pass
    assert (reservation.released_ms, point.spec.price_per_kwh_minor) == (start_ms + 900_000, 20)
