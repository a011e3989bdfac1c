"""An operator's presses about drivers' bookings and charges."""

from typing import Any

from tests.nodes.web.car_park import date_in
from tests.nodes.web.presses.driver import stop, wait_in_line
from tests.nodes.web.presses.scene import SOME_CANCELLED, Press, Scene, about_bookings, asking, filling, hour


def cancel_all(scene: Scene) -> Press:
    paths = [scene.book(2, scene.near), scene.book(3)]
    view = f"operator/drivers/{scene.name}"
    return about_bookings(scene, view, asking("Cancel all bookings"), paths, partly=SOME_CANCELLED)


def reservations_view(scene: Scene) -> str:
    return f"operator/reservations?driver={scene.name}&match=whole"


def cancel_as_operator(scene: Scene) -> Press:
    prepare = asking("Change", "Cancel reservation", within=("tr", "08:00"))
    return about_bookings(scene, reservations_view(scene), prepare, [scene.book(2)])


def move_as_operator(scene: Scene) -> Press:
    path = scene.book(2)
    end_ms = hour(2, 11)["end_ms"]
    prepare = filling(asking("Change", "Change time", within=("tr", "08:00")), window__end=f"{date_in(2)}T12:00")
    view = reservations_view(scene)
    return Press(view, prepare, lambda: [scene.has(path, end_ms=end_ms)], lambda: scene.lengthen(path), path)


def book_for_visitor(scene: Scene) -> Press:
    scene.add_site()
    view = f"operator/reservations?site=server2.{scene.name}&day={date_in(2)}"
    return Press(view, filling(asking("Book for a visitor"), visitor=scene.name), lambda: [len(scene.held()) == 1])


def stop_as_operator(scene: Scene) -> Press:
    return stop(scene, f"point/{scene.far}", "Stop the charge")


def relocate(scene: Scene, target: str | None = None, **more: Any) -> Press:
    path = scene.book(2)
    target = target or scene.add_point("server2", "other")

    def prepare(page: Any) -> Any:
        found = asking("Change", "Move to another point", within=("tr", "08:00"))(page)
        page.locator("dialog select").select_option(target)
        return found

    def effects() -> list[bool]:
        return [target in [item["point_id"] for item in scene.held()], scene.has(path, status="CANCELED")]

    return Press(reservations_view(scene), prepare, effects, lambda: scene.lengthen(path), path, **more)


HAS_BOTH = "old booking still stands|the move is not complete"


def move_to_another_node(scene: Scene) -> Press:
    return relocate(scene, scene.near, requests=2, partly=HAS_BOTH)


def move_waiting_entry(scene: Scene) -> Press:
    path = wait_in_line(scene)
    times = {"window__start": f"{date_in(2)}T12:00", "window__end": f"{date_in(2)}T13:00"}
    return Press(
        f"operator/reservations?site=server2.{scene.name}&day={date_in(2)}",
        filling(asking("Change time"), **times),
        lambda: [bool(scene.held()), scene.has(path, status="CANCELED")],
        requests=2,
        partly=HAS_BOTH,
    )


def shift_waiting_entry(scene: Scene) -> Press:
    path = wait_in_line(scene)
    return Press(
        f"operator/reservations?site=server2.{scene.name}&day={date_in(2)}",
        filling(asking("Change time"), window__end=f"{date_in(2)}T11:30"),
        lambda: [scene.has(path, status="CANCELED")],
    )


PRESSES = [
    cancel_all,
    cancel_as_operator,
    move_as_operator,
    book_for_visitor,
    stop_as_operator,
    relocate,
    move_to_another_node,
    move_waiting_entry,
    shift_waiting_entry,
]
