"""What a reservation costs is checked against the price that its point had."""

from sim.audit.billing.point_prices import wrong_prices
from sim.audit.reading.rows import Event


def journal(*events: tuple[str, int, dict[str, object]]) -> list[Event]:
    return [
        Event(ver=seq, node="server1", epoch=1, point_id="server1.a", seq=seq, type=kind, at_ms=at_ms, data=data)
        for seq, (kind, at_ms, data) in enumerate(events, 1)
    ]


def costs(price: int, **more: object) -> dict[str, object]:
    return {"price_per_kwh_minor": price, "currency": "BRL", **more}


SETTINGS = ("point.created", 10, {"spec": costs(100)}), ("point.changed", 20, {"spec": costs(300)})


def test_a_reservation_has_the_present_price() -> None:
    made = [("reservation.reserved", 30, costs(price, reservation_id=f"r{price}")) for price in (300, 100)]
    assert [names for _, _, names in wrong_prices(journal(*SETTINGS, *made))] == [("r100",)]


def test_a_charge_that_is_reported_late_has_the_price_of_its_beginning() -> None:
    """Also one that began before the point had a price here: then it is the present one."""
    for began_ms, due in ((15, 100), (20, 300), (5, 300)):
        for price in (100, 300):
            plugged = costs(price, reservation_id="r1"), {"reservation_id": "r1", "began_ms": began_ms}
            walked_in = ("reservation.reserved", 30, plugged[0]), ("session.started", 30, plugged[1])
            recorded = (("session.recorded", 30, costs(price, reservation_id="r1", began_ms=began_ms)),)
            for events in (walked_in, recorded):
                found = [names for _, _, names in wrong_prices(journal(*SETTINGS, *events))]
                assert found == ([] if price == due else [("r1",)])


def test_a_reservation_made_before_has_the_price_of_that_time() -> None:
    """Although the station reports that its driver had begun earlier."""
    made = ("reservation.reserved", 30, costs(300, reservation_id="r1"))
    began = ("session.started", 31, {"reservation_id": "r1", "began_ms": 15})
    assert not list(wrong_prices(journal(*SETTINGS, made, began)))


def test_a_watched_start_has_the_price_of_the_nodes_time_and_no_other() -> None:
    for price, wrong in ((300, 0), (100, 1)):
        recorded = ("session.recorded", 30, costs(price, reservation_id="r1", began_ms=15, watched_ms=30))
        assert len(list(wrong_prices(journal(*SETTINGS, recorded)))) == wrong
