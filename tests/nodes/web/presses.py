"""The presses that change something, each with records of its own, and with the way to see its effects at the nodes.

The page is that of ``server1``, and the records are at ``server2``, which the oracle may freeze or kill.
"""

import re
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any
from uuid import uuid4

from tests.nodes.web.car_park import date_in, time_ms
from tests.nodes.web.driver_page import press, to_tomorrow
from tests.nodes.web.network import HOUR_MS, ask, point

TARIFF = {"currency": "BRL", "energy": "2"}


@dataclass
class Scene:
    """A driver's name and two points, which no other press uses."""

    url: str
    name: str = field(default_factory=lambda: f"p{uuid4().hex[:8]}")

    def __post_init__(self) -> None:
        self.near = self.add_point("server1", "near")
        self.far = self.add_point("server2", "far")

    def add_point(self, node_id: str, slug: str) -> str:
        body = point(f"{node_id}.{self.name}-{slug}", f"{slug} {self.name}", time_zone="UTC")
        return str(self.send("POST", "points", body)["id"])

    def send(self, method: str, path: str, body: Any = None) -> Any:
        is_keyed = path.startswith(("reservations", "trips")) and method == "POST"
        reply = ask(f"{self.url}/v1/{path}", method, body, **({"Idempotency_Key": uuid4().hex} if is_keyed else {}))
        assert reply.status < 300, reply.body
        return reply.json if reply.body else None

    def read(self, path: str) -> Any:
        """Return a record, or an empty dictionary if there is none."""
        reply = ask(f"{self.url}/v1/{path}")
        assert reply.status in (200, 404), reply.body
        return reply.json if reply.status == 200 else {}

    def has(self, path: str, **members: Any) -> bool:
        return bool(members.items() <= self.read(path).items())

    def held(self, collection: str = "reservations") -> list[Any]:
        page = self.read(f"{collection}?driver_id={self.name}&active=true")
        assert not page["missing"]
        return list(page["items"])

    def book(self, day: int, place: str | None = None, **more: Any) -> str:
        """Reserve an hour, by default at the far point, and return the path of the reservation or waiting entry."""
        booking = self.send(
            "POST", "reservations", {"driver_id": self.name, "point_id": place or self.far} | hour(day) | more
        )
        return f"{'waiting' if booking['status'] == 'WAITING' else 'reservations'}/{booking['id']}"

    def book_now(self) -> str:
        now_ms = int(time.time() * 1000)
        return self.book(0, start_ms=now_ms, end_ms=now_ms + HOUR_MS)

    def lengthen(self, path: str) -> Any:
        reservation = self.read(path)
        return self.send("PATCH", path, {"start_ms": reservation["start_ms"], "end_ms": reservation["end_ms"] + 60_000})

    def add_site(self, *more_points: str, **more: Any) -> str:
        path = f"sites/server2.{self.name}"
        self.send("PUT", path, {"name": self.name, "time_zone": "UTC", "points": [self.far, *more_points]} | more)
        return path

    def start_charge(self) -> tuple[str, str]:
        """Return the paths of a new session and of its reservation."""
        session = self.send("POST", f"points/{self.far}/start", {"driver_id": self.name, "duration_s": 3_600})
        return f"sessions/{session['id']}", f"reservations/{session['reservation_id']}"


@dataclass
class Press:
    """What a user does, and how to see what has come of it."""

    view: str
    prepare: Callable[[Any], Any]
    """Operates the page up to the press, and returns the button."""
    effects: Callable[[], list[bool]]
    """Whether each part of the wish has come true at the nodes."""
    rival: Callable[[], object] | None = None
    """Somebody else's change of what the press concerns."""
    rivals_record: str = ""
    """The path of the record that ``rival`` changes."""
    is_asked: bool = True
    """Whether a question or an edited form fixes what the user has seen. Otherwise the page shows the rival's change."""
    is_keyed: bool = True
    requests: int = 1
    partly: str = "(?!)"
    """The pattern of what the page has to say if only some parts have come true."""


def hour(day: int, start: int = 8) -> dict[str, int]:
    return {"start_ms": time_ms(day, start), "end_ms": time_ms(day, start + 1)}


def button(page: Any, name: str) -> Any:
    return page.get_by_role("button", name=name, exact=True).last


def asking(*names: str, within: tuple[str, str] = ("body", "")) -> Callable[[Any], Any]:
    """Return the ``prepare`` that presses buttons, the first of them ``within`` an element, and returns a dialog's answer."""

    def prepare(page: Any) -> Any:
        button(page.locator(within[0], has_text=within[1]), names[0]).click()
        for name in names[1:]:
            button(page.locator("dialog"), name).click()
        return answer(page)

    return prepare


def answer(page: Any) -> Any:
    found = page.locator("dialog .primary").last
    found.wait_for()
    return found


def filling(first: Callable[[Any], Any], **values: str) -> Callable[[Any], Any]:
    """Return the ``prepare`` that goes on after ``first`` by filling inputs. Their ids have ``-`` for ``__``."""

    def prepare(page: Any) -> Any:
        found = first(page)
        for name, value in values.items():
            page.locator(f"#{name.replace('__', '-')}").fill(value)
        return found

    return prepare


def about_bookings(scene: Scene, view: str, prepare: Callable[[Any], Any], paths: list[str], **more: Any) -> Press:
    """Return a press that cancels bookings, the last of which a rival lengthens."""
    return Press(
        view,
        prepare,
        lambda: [scene.has(path, status="CANCELED") for path in paths],
        lambda: scene.lengthen(paths[-1]),
        paths[-1],
        **more,
    )


def about_point(scene: Scene, view: str, prepare: Callable[[Any], Any], wish: dict[str, Any], **more: Any) -> Press:
    """Return a press that changes the far point, whose price a rival changes."""
    path = f"points/{scene.far}?fresh=true"
    return Press(
        view,
        prepare,
        lambda: [scene.has(path, **{member: value}) for member, value in wish.items()],
        lambda: scene.send("PATCH", f"points/{scene.far}", {"price_per_kwh_minor": 777}),
        path,
        **more,
    )


# a driver's presses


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


SOME_CANCELLED = r"for [12] of [23] bookings|Not cancelled|not cancelled yet"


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


# an operator's presses


def cancel_all(scene: Scene) -> Press:
    paths = [scene.book(2, scene.near), scene.book(3)]
    view = f"operator/drivers/{scene.name}"
    return about_bookings(scene, view, asking("Cancel all bookings"), paths, partly=SOME_CANCELLED)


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

    view = f"operator/reservations?driver={scene.name}&match=whole"
    return Press(view, prepare, effects, lambda: scene.lengthen(path), path, **more)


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


def take_out(scene: Scene) -> Press:
    return about_point(scene, f"operator/points/{scene.far}", asking("Take out of service"), {"maintenance": True})


def put_back(scene: Scene) -> Press:
    for change in ({"maintenance": True}, {"fault": "cable cut"}):
        scene.send("PATCH", f"points/{scene.far}", change)
    wish = {"fault": None, "maintenance": False}
    prepare = asking("Put back into service")
    return about_point(
        scene, f"operator/points/{scene.far}", prepare, wish, requests=2, partly="fault (of .* )?is cleared"
    )


def retire(scene: Scene) -> Press:
    return about_point(scene, f"operator/points/{scene.far}", asking("Retire"), {"maintenance": True})


def save_exact_price(scene: Scene) -> Press:
    """The page first makes a tariff, which is no effect that the user has asked for."""
    price = f"1.{int(scene.name[1:], 16) % 999:03}1"
    prepare = filling(lambda page: button(page, "Save"), new__price=price)
    wish = {"tariff": f"kwh-{price.replace('.', '-')}-brl"}
    return about_point(scene, f"operator/points/{scene.far}", prepare, wish, requests=2, is_keyed=False)


def assign_tariff(scene: Scene) -> Press:
    scene.send("PUT", f"tariffs/server2.{scene.name}", TARIFF)

    def prepare(page: Any) -> Any:
        found = asking("Assign", within=("li.card", scene.name))(page)
        page.get_by_label(f"far {scene.name}").check()
        return found

    return about_point(scene, "operator/tariffs/server2", prepare, {"tariff": scene.name})


def about_record(
    scene: Scene, view: str, prepare: Callable[[Any], Any], path: str, rivals_body: Any, **wish: Any
) -> Press:
    """Return a press without a key that gives a record the members ``wish``, or else deletes the record."""

    def effects() -> list[bool]:
        return [scene.has(path, **wish) if wish else not scene.read(path)]

    return Press(view, prepare, effects, lambda: scene.send("PUT", path, rivals_body), path, is_keyed=False)


def change_company(scene: Scene) -> Press:
    prepare = filling(asking("Change the company at server2"), company__address=scene.name)
    rivals_body = {"tax_number": scene.name}
    return about_record(scene, "operator/points", prepare, "company?node=server2", rivals_body, address=scene.name)


def at_site(scene: Scene, label: str) -> Callable[[Any], Any]:
    """Return the ``prepare`` that presses a button of the scene's site."""

    def prepare(page: Any) -> Any:
        page.locator(".site").wait_for()
        page.locator(".sites .chip", has_text=scene.name).evaluate_all("chips => chips.map((chip) => chip.click())")
        return asking(label, within=(".site", scene.name))(page)

    return prepare


def delete_site(scene: Scene) -> Press:
    prepare = at_site(scene, "Delete")
    return about_record(
        scene, "operator/points", prepare, scene.add_site(), {"name": f"{scene.name}!", "points": [scene.far]}
    )


def set_site_limit(scene: Scene) -> Press:
    site = scene.add_site(limit_w=22_000)
    return Press(
        "operator/points",
        filling(at_site(scene, "Temporary limit"), limit__kw="9"),
        lambda: [[limit["limit_w"] for limit in scene.read(site)["grid_limits"]] == [9_000]],
        lambda: scene.send("PUT", f"{site}/limits/operator", {"limit_w": 5_000, "end_ms": time_ms(1, 8)}),
        is_keyed=False,
    )


def delete_from_catalog(scene: Scene, kind: str = "tariffs", bodies: Any = (TARIFF, TARIFF | {"energy": "3"})) -> Press:
    path = f"{kind}/server2.{scene.name}"
    scene.send("PUT", path, bodies[0])
    deletion = about_record(scene, "operator/tariffs/server2", asking(f"Delete {scene.name}"), path, bodies[1])
    deletion.effects = lambda: [
        scene.name not in [item["name"] for item in scene.read(f"{kind}?node=server2")["items"]]
    ]
    deletion.rivals_record = ""
    return deletion


def delete_group(scene: Scene) -> Press:
    return delete_from_catalog(scene, "groups", ({"drivers": []}, {"drivers": ["Rui"]}))


ONLY_AT_SOME = "applies only at|Not yet confirmed by"


def delete_card(scene: Scene) -> Press:
    tag = scene.name.upper()
    for node_id in ("server1", "server2"):
        scene.send("PUT", f"cards/{tag}?node={node_id}", {"driver_id": scene.name})

    def rival() -> None:
        for node_id in ("server1", "server2"):
            scene.send("PUT", f"cards/{tag}?node={node_id}", {"driver_id": "Rui"})

    def effects() -> list[bool]:
        return [not scene.read(f"cards?node={node_id}&id_tag={tag}")["items"] for node_id in ("server1", "server2")]

    view = f"operator/drivers/{scene.name}"
    return Press(view, asking(f"Delete {tag}"), effects, rival, is_keyed=False, partly=ONLY_AT_SOME)


def change_contact(scene: Scene) -> Press:
    paths = [f"contacts/{scene.name}?node={node_id}" for node_id in ("server1", "server2")]

    def write(number: str) -> None:
        for path in paths:
            scene.send("PATCH", path, {"staff_number": f"{scene.name}-{number}"})

    def prepare(page: Any) -> Any:
        page.get_by_text(re.compile(f"{scene.name}-1")).wait_for()
        return filling(asking("Change contact"), staff__number=f"{scene.name}-2")(page)

    write("1")
    return Press(
        f"operator/drivers/{scene.name}",
        prepare,
        lambda: [scene.has(path, staff_number=f"{scene.name}-2") for path in paths],
        lambda: write("3"),
        paths[1],
        is_keyed=False,
        partly=ONLY_AT_SOME,
    )


PRESSES: list[Callable[[Scene], Press]] = [
    reserve,
    reserve_any_point,
    reserve_series,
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
    cancel_all,
    stop_as_operator,
    relocate,
    move_to_another_node,
    move_waiting_entry,
    take_out,
    put_back,
    retire,
    save_exact_price,
    assign_tariff,
    change_company,
    delete_site,
    set_site_limit,
    delete_from_catalog,
    delete_group,
    delete_card,
    change_contact,
]
