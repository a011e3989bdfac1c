"""A driver's presses about bookings and charges."""

import time
from typing import Any

from tests.nodes.web.car_park import date_in
from tests.nodes.web.driver_page import press, to_tomorrow
from tests.nodes.web.network import HOUR_MS
from tests.nodes.web.presses.scene import (
    SOME_CANCELLED,
    Press,
    Scene,
    about_bookings,
    answer,
    asking,
    button,
    filling,
    hour,
)


def reserve(scene: Scene, **more: Any) -> Press:
    def prepare(page: Any) -> Any:
        to_tomorrow(page)
        page.get_by_label("Start", exact=True).fill("08:00")
        return button(page, "Reserve")

    return Press(f"point/{scene.far}", prepare, lambda: [len(scene.held()) == 1], **more)


def reserve_any_point(scene: Scene) -> Press:
    """The opened point is taken, and a cheaper one is free."""
    cheaper = scene.add_point("server2", "cheap")
    scene.send("PATCH", f"points/{cheaper}", {"price_per_kwh_minor": 100})
    scene.add_site(cheaper)
    scene.book(1, driver_id=f"other-{scene.name}")
    return reserve(scene, requests=2)


def reserve_series(scene: Scene) -> Press:
    def prepare(page: Any) -> Any:
        reserve(scene).prepare(page)
        press(page, "Repeat every week")
        page.get_by_label("Last day").fill(date_in(2))
        page.locator("dialog .chip[aria-pressed=false]").evaluate_all("chips => chips.map((chip) => chip.click())")
        return answer(page)

    return Press(f"point/{scene.far}", prepare, lambda: [len(scene.held()) > count for count in range(2)])


def plan_trip(scene: Scene) -> Press:
    def prepare(page: Any) -> Any:
        for slug in ("near", "far"):
            press(page, "Add a stop")
            page.locator("dialog").get_by_role("searchbox").fill(f"{slug} {scene.name}")
            page.locator("dialog").get_by_role("button", name=f"{slug} {scene.name}").click()
        return page.locator("button[type=submit]:visible")

    def effects() -> list[bool]:
        reserved = [item["point_id"] for item in scene.held() if item["status"] == "RESERVED"]
        return [point_id in reserved for point_id in (scene.near, scene.far)]

    return Press("trip", prepare, effects)


def cancel(scene: Scene) -> Press:
    return about_bookings(scene, "mine", asking("Cancel"), [scene.book(2)])


def move(scene: Scene) -> Press:
    path = scene.book(2)
    prepare = asking("Change time", "1 h later")
    return Press("mine", prepare, lambda: [scene.has(path, **hour(2, 9))], lambda: scene.lengthen(path), path)


def cancel_trip(scene: Scene) -> Press:
    stops = [{"point_id": scene.near} | hour(2), {"point_id": scene.far} | hour(2, 10)]
    trip = scene.send("POST", "trips", {"driver_id": scene.name, "stops": stops, "coordinator": "server1"})
    paths = [f"reservations/{stop['id']}" for stop in trip["stops"]]
    return about_bookings(scene, "mine", asking("Cancel trip"), paths, partly=f"far {scene.name}: Not cancelled")


def cancel_series(scene: Scene) -> Press:
    paths = [scene.book(day) for day in (2, 3, 4)]
    return about_bookings(scene, "mine", asking("Cancel the series"), paths, partly=SOME_CANCELLED)


def cancel_days(scene: Scene) -> Press:
    def prepare(page: Any) -> Any:
        filling(asking("Cancel several days"), first__day=date_in(2), last__day=date_in(3))(page).click()
        button(page, "Cancel all").wait_for()
        return answer(page)

    return about_bookings(scene, "mine", prepare, [scene.book(2, scene.near), scene.book(3)], partly=SOME_CANCELLED)


def wait_in_line(scene: Scene) -> str:
    scene.add_site()
    scene.book(2, driver_id=f"other-{scene.name}")
    return scene.book(2, wait=True)


def leave_line(scene: Scene) -> Press:
    path = wait_in_line(scene)
    return Press("mine", asking("Leave the line"), lambda: [scene.has(path, status="CANCELED")])


def start(scene: Scene, view: str = "mine", label: str = "Start charging") -> Press:
    path = scene.book_now()

    def prepare(page: Any) -> Any:
        page.locator("li.booking, .own-window").wait_for()
        return button(page, label)

    return Press(
        view, prepare, lambda: [bool(scene.held("sessions"))], lambda: scene.lengthen(path), path, is_asked=False
    )


def charge_now(scene: Scene) -> Press:
    """A rival moves the driver's reservation to the present, which the press must not use."""
    path = scene.book(2)

    def rival() -> None:
        start_ms = int(time.time() * 1000) + 60_000
        scene.send("PATCH", path, {"start_ms": start_ms, "end_ms": start_ms + HOUR_MS})

    def prepare(page: Any) -> Any:
        return button(page, "Charge now")

    return Press(f"point/{scene.far}", prepare, lambda: [bool(scene.held("sessions"))], rival, path, is_asked=False)


def stop(scene: Scene, view: str = "mine", label: str = "Stop charging") -> Press:
    session, reservation = scene.start_charge()
    return Press(
        view,
        asking(label),
        lambda: [not scene.has(session, status="ACTIVE")],
        lambda: scene.lengthen(reservation),
        reservation,
    )


def report_reading(scene: Scene) -> Press:
    session, _ = scene.start_charge()

    def prepare(page: Any) -> Any:
        page.get_by_text("No readings from the charger?").click()
        page.get_by_label("Meter reading in kWh").fill("0.001")
        return button(page, "Report reading")

    return Press("mine", prepare, lambda: [scene.has(session, energy_wh=1)])


def save_needs(scene: Scene) -> Press:
    scene.add_site(limit_w=11_000)
    session, _ = scene.start_charge()

    def prepare(page: Any) -> Any:
        page.locator(".share summary").click()
        page.get_by_label("Energy in all").fill("12")
        return button(page, "Save")

    def rival() -> None:
        scene.send("PUT", f"{session}/needs", {"wanted_wh": 5_000})

    return Press("mine", prepare, lambda: [scene.has(session, wanted_wh=12_000)], rival, is_asked=False)


PRESSES = [
    reserve,
    reserve_any_point,
    reserve_series,
    plan_trip,
    cancel,
    move,
    cancel_trip,
    cancel_series,
    cancel_days,
    leave_line,
    start,
    charge_now,
    stop,
    report_reading,
    save_needs,
]
