"""What all presses share: their records' setting, their description, and steps that operate the page."""

import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass, field
from typing import Any
from uuid import uuid4

from tests.nodes.web.car_park import time_ms
from tests.nodes.web.companies import Companies
from tests.nodes.web.network import HOUR_MS, ask, point

TARIFF = {"currency": "BRL", "energy": "2"}
SOME_CANCELLED = r"for [12] of [23] bookings|Not cancelled|not cancelled yet"
ONLY_AT_SOME = "applies only at|Not yet confirmed by"


@dataclass
class Scene:
    """A driver's name and two points, which no other press uses.

    The page is that of ``server1``. The records are at ``far_node``, which the oracle may freeze or kill.
    """

    url: str
    far_url: str = ""
    far_node: str = "server2"
    credentials: dict[str, str] = field(default_factory=dict)
    """The headers that sign an operator in."""
    cleanup: ExitStack = field(default_factory=ExitStack)
    """Undoes what would get in the way of the next scene."""
    name: str = field(default_factory=lambda: f"p{uuid4().hex[:8]}")

    def __post_init__(self) -> None:
        self.near = self.add_point("server1", "near")
        self.far = self.add_point(self.far_node, "far")
        self.nodes = ("server1", self.far_node)

    def add_point(self, node_id: str, slug: str) -> str:
        body = point(f"{node_id}.{self.name}-{slug}", f"{slug} {self.name}", time_zone="UTC")
        return str(self.send("POST", "points", body)["id"])

    def send(self, method: str, path: str, body: Any = None) -> Any:
        is_keyed = path.startswith(("reservations", "trips")) and method == "POST"
        key = {"Idempotency_Key": uuid4().hex} if is_keyed else {}
        reply = ask(f"{self.url}/v1/{path}", method, body, **key, **self.credentials)
        assert reply.status < 300, reply.body
        return reply.json if reply.body else None

    def read(self, path: str) -> Any:
        """Return a record, or an empty dictionary if there is none."""
        reply = ask(f"{self.url}/v1/{path}", **self.credentials)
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


@dataclass(kw_only=True)
class CompanyScene(Scene):
    """A scene at Sol, one of two ``companies`` whose nodes have keys and a mail server."""

    companies: Companies
    far_token: str
    """An operator's token for the far node alone, which makes that node the home of a driver's charge at a partner."""
    recipients: list[str]
    """The addresses for which the mail server has accepted a mail."""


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
    unversioned_requests: int = 0
    """How many of the last requests go to a route that takes no version, so that the rival doesn't overtake them."""
    partly: str = "(?!)"
    """The pattern of what the page has to say if only some parts have come true."""
    role: str = "operator"
    """The role with which the user signs in, if the nodes have keys."""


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


def about_record(
    scene: Scene, view: str, prepare: Callable[[Any], Any], path: str, rivals_body: Any, **wish: Any
) -> Press:
    """Return a press without a key that gives a record the members ``wish``, or else deletes the record."""

    def effects() -> list[bool]:
        return [scene.has(path, **wish) if wish else not scene.read(path)]

    return Press(view, prepare, effects, lambda: scene.send("PUT", path, rivals_body), path, is_keyed=False)
