"""The page changes only what its user has just pressed and seen, in drawn sequences of one driver on two devices."""

import random
import re
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass, field
from typing import Any

import pytest

from tests.nodes.web.browser_user import TIMEOUT_MS, BrowserUser, is_connection_error, wait_until
from tests.nodes.web.car_park import date_in, time_ms
from tests.nodes.web.conftest import wait_for_points
from tests.nodes.web.driver_page import press, to_tomorrow
from tests.nodes.web.network import HOUR_MS, Process, WebNetwork, ask, done
from tests.support import waiting

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

REPEAT_MS = 30_000
ROUNDS = 8
HOURS = (8, 10, 12)
SERIES_HOUR = 3
SERIES_DAYS = 3
RACES = 3
TRIP_HOURS = ((14, 16), (18, 20))
NAMES = {"server1.farol": "Farol um", "server2.farol": "Farol dois"}
CHARGERS = {"server1.porto": "Porto um", "server2.porto": "Porto dois"}

LOG_REQUESTS = """
const realFetch = fetch;
window.fetch = async (url, options = {}) => {
    if ((options.method ?? "GET") === "GET") return realFetch(url, options);
    const request = { method: options.method, path: url.pathname, body: JSON.parse(options.body ?? "{}") };
    Object.assign(request, { query: url.search, headers: options.headers });
    const isSettling = options.headers["If-Match"] === '"never"'; // it can't take effect
    if (!isSettling) logRequest(request, Date.now());
    if (window.delaysRequests || (isSettling && sessionStorage.delaysSettling)) {
        if (!isSettling) logDelay(request);
        throw new TypeError("the request hangs");
    }
    const response = await realFetch(url, options);
    if (window.losesResponses) throw new TypeError("the response is lost");
    const isBooked = response.status === 201 || (response.ok && url.pathname.endsWith("/weekly"));
    if (isBooked && !isSettling) logConfirmation(request);
    return response;
};
"""
PRESS_IF_OFFERED = """([button]) => {
    const isOffered = button?.matches(":enabled");
    if (isOffered) button.click();
    return isOffered;
}"""
"""In one step, because a fault may take the button away at any moment."""
LISTED = """document.querySelectorAll("li.series details").forEach((details) => { details.open = true; }),
    [...document.querySelectorAll("li.booking, li.stop-line, .card.charge")]
    .filter((card) => card.matches(".charge") || card.querySelector("button:not([hidden])"))
    .map((card) => card.dataset.key).sort()"""
"""The ids of the running charges and the reservations in "My charging", without a trip's cancelled stops.

The expression also opens each series, whose further days are listed a moment later.
"""
SERIES_ARE_DRAWN = '!document.querySelector("li.series details:not([hidden]) ul:empty")'


@dataclass
class Press:
    """The request that a press asks for, and until when the page may send it by the device's clock."""

    method: str
    path: str
    body: dict[str, Any]
    until_ms: int = 0

    def allows(self, request: dict[str, Any], at_ms: int) -> bool:
        is_same = request["method"] == self.method and request["path"] == self.path
        return is_same and self.body.items() <= request["body"].items() and at_ms <= self.until_ms


@dataclass
class Device:
    """A browser with one tab, and the log of its changing requests."""

    page: Any
    url: str
    random: random.Random
    last_press: Press | None = None
    """Only this press may cause requests: the user leaves each view before pressing in another."""
    sent: list[dict[str, Any]] = field(default_factory=list)
    unasked: list[dict[str, Any]] = field(default_factory=list)
    confirmed: list[dict[str, Any]] = field(default_factory=list)
    delayed: list[dict[str, Any]] = field(default_factory=list)
    """The requests that hang on their way to the node."""

    def start_logging(self) -> None:
        context = self.page.context
        context.expose_function("logRequest", self._log_request)
        context.expose_function("logConfirmation", self._log_confirmation)
        context.expose_function("logDelay", self._log_delay)
        context.add_init_script(LOG_REQUESTS)
        context.clock.install()
        self.reload()

    def _log_confirmation(self, request: dict[str, Any]) -> None:
        self.confirmed.append(request)

    def _log_delay(self, request: dict[str, Any]) -> None:
        self.delayed.append(request)

    def _log_request(self, request: dict[str, Any], at_ms: int) -> None:
        self.sent.append(request)
        if self.last_press is None or not self.last_press.allows(request, at_ms):
            self.unasked.append(request)

    def _end_press(self) -> None:
        self.page.evaluate("new Promise((resolve) => setTimeout(resolve))")  # delivers the log so far
        self.last_press = None

    def _press(self, wish: Press, button: Any, *, is_asked: bool = False) -> None:
        """Press a button, if the page offers it, and wait for the first attempt."""
        count = len(self.sent)
        earlier = self.last_press, wish.until_ms
        wish.until_ms = self.page.evaluate("Date.now()") + TIMEOUT_MS
        self.last_press = wish
        if not button.evaluate_all(PRESS_IF_OFFERED):
            self.last_press, wish.until_ms = earlier
            return
        if is_asked:
            self.page.locator("dialog .primary").click()
        wish.until_ms = self.page.evaluate("Date.now()") + REPEAT_MS
        while len(self.sent) == count:
            assert self.page.evaluate("Date.now()") < wish.until_ms, f"nothing was sent for {wish}"

    def _button(self, name: str) -> Any:
        return self.page.locator("main, dialog").get_by_role("button", name=name, exact=True).last

    def go(self, view: str) -> None:
        """Open a view anew, by way of the map."""
        self.page.evaluate("location.hash = '#/'")
        self.page.locator("#search").wait_for()
        self._end_press()
        self.page.evaluate(f"location.hash = '#/{view}'")

    def _choose(self, point_id: str, hour: int) -> dict[str, Any]:
        self.go(f"point/{point_id}")
        to_tomorrow(self.page)
        self.page.get_by_label("Start", exact=True).fill(f"{hour:02}:00")
        return {"point_id": point_id, "start_ms": time_ms(1, hour), "end_ms": time_ms(1, hour) + HOUR_MS}

    def reserve(self) -> None:
        window = self._choose(self.random.choice(list(NAMES)), self.random.choice(HOURS))
        self._press(Press("POST", "/v1/reservations", window), self._button("Reserve"))

    def reserve_trip(self) -> None:
        self.go("trip")
        self.page.get_by_role("heading", name="Plan a trip").wait_for()
        while self.page.locator(".stop").count() > 0:
            press(self.page, "Remove stop 1")
        stops = []
        for point_id, hour in zip(self.random.sample(list(NAMES), 2), self.random.choice(TRIP_HOURS), strict=True):
            stops.append(self._choose(point_id, hour))
            press(self.page, "Add to a trip")
            self.page.locator(".stop").nth(len(stops) - 1).wait_for()
        self._press(Press("POST", "/v1/trips", {"stops": stops}), self._button("Reserve all stops"))

    def charge(self) -> None:
        point_id = self.random.choice(list(CHARGERS))
        self.go(f"point/{point_id}")
        self.page.get_by_role("heading", name=CHARGERS[point_id]).wait_for()
        self._press(Press("POST", f"/v1/points/{point_id}/start", {}), self._button("Charge now"))

    def reserve_series(self) -> None:
        point_id = self.random.choice(list(NAMES))
        self._choose(point_id, SERIES_HOUR)
        press(self.page, "Repeat every week")
        self.page.get_by_label("Last day").fill(date_in(SERIES_DAYS))
        self.page.locator("#if-full").select_option("skip")
        self.page.locator("dialog .chip[aria-pressed=false]").evaluate_all("chips => chips.map((chip) => chip.click())")
        wish = {"point_id": point_id, "start": f"{SERIES_HOUR:02}:00", "last_day": date_in(SERIES_DAYS)}
        self._press(Press("POST", "/v1/reservations/weekly", wish), self._button("Reserve"))

    def open_bookings(self, wanted: str | None = None) -> list[str]:
        """Open "My charging", and return the ids of the reservations. Waits until the ``wanted`` one is among them."""
        self.go("mine")
        self.page.get_by_role("heading", name="My charging").wait_for()
        if wanted is not None:
            wait_until(self.page, f"({LISTED}).includes('{wanted}')")
        wait_until(self.page, f"({LISTED}), {SERIES_ARE_DRAWN}")
        return [each for each in self.page.evaluate(LISTED) if ".farol." in each]

    def cancel_series(self, wanted: str | None = None) -> None:
        self.open_bookings(wanted)
        series = self.page.locator("li.series" if wanted is None else f"li.series:has([data-key='{wanted}'])").first
        ids = series.locator("li.booking").evaluate_all("cards => cards.map((card) => card.dataset.key)")
        if not ids:
            return self.reserve_series() if wanted is None else self.cancel(wanted)
        button = series.get_by_role("button", name="Cancel the series")
        return self._press(Press("POST", "/v1/cancellations", {}), button, is_asked=True)

    def move(self, wanted: str | None = None, shift: str = "15 min later") -> None:
        ids = self.open_bookings(wanted)
        if not ids:
            return self.reserve()
        chosen = wanted or self.random.choice(ids)
        button = self.page.locator(f"li[data-key='{chosen}']").get_by_role("button", name="Change time")
        if not button.evaluate_all(PRESS_IF_OFFERED):
            return None
        self.page.locator("dialog").get_by_role("button", name=shift).click()
        return self._press(Press("PATCH", f"/v1/reservations/{chosen}", {}), self._button("Confirm"))

    def cancel(self, wanted: str | None = None) -> None:
        ids = self.open_bookings(wanted)
        if not ids:
            return self.reserve()
        chosen = wanted or self.random.choice(ids)
        button = self.page.locator(f"li[data-key='{chosen}']").get_by_role("button", name="Cancel", exact=True)
        return self._press(Press("DELETE", f"/v1/reservations/{chosen}", {}), button, is_asked=True)

    def edit(self) -> None:
        is_reserving = self.last_press is not None and self.last_press.path == "/v1/reservations"
        if is_reserving:
            self.page.get_by_label("Start", exact=True).fill("05:00")
            self._end_press()

    def leave(self) -> None:
        self.go("mine")

    def sleep(self) -> None:
        """Let the time of the last press run out, as on a phone that sleeps."""
        self.page.clock.fast_forward(REPEAT_MS + 1_000)

    def try_again(self) -> None:
        self.sleep()
        self.reconnect()
        if self.last_press is not None:
            self._press(self.last_press, self._button("Try again"))

    def reload(self) -> None:
        self.page.context.set_offline(False)
        self.page.reload()
        self._end_press()

    def close_tab(self) -> None:
        context = self.page.context
        self.page.close()
        self.last_press = None
        context.set_offline(False)
        self.page = context.new_page()
        self.page.set_default_timeout(TIMEOUT_MS)
        self.page.goto(self.url)

    def reconnect(self) -> None:
        """Restore the connection, and wait for a response, by which the page corrects its clock."""
        self.page.context.set_offline(False)
        self.page.evaluate("window.losesResponses = false")
        with self.page.expect_response(lambda response: "/v1/waiting" in response.url):
            self.page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")


@pytest.fixture
def network(tmp_path_factory: pytest.TempPathFactory) -> Iterator[WebNetwork]:
    running = WebNetwork(tmp_path_factory.mktemp("presses"))
    try:
        running.start()
        wait_for_points(running)
        for point_id in NAMES:  # a series needs a time zone
            done(f"{running.server1.url}/v1/points/{point_id}", "PATCH", {"time_zone": "UTC"})
        yield running
    finally:
        running.stop()


def play_round(device: Device, node: Process, draw: random.Random) -> None:
    """Draw a fault, a press during the fault, and what the user does next. Then end the fault."""
    fault = draw.choice(["none", "offline", "lost responses", "lost responses", "frozen", "killed"])
    bookings = [device.reserve, device.reserve, device.reserve_trip, device.reserve_series, device.charge]
    changes: list[Callable[[], None]] = [device.cancel, device.move, device.cancel_series]
    action = draw.choice([*bookings, *changes])
    sequel = draw.choice([device.edit, device.leave, device.sleep, device.try_again, device.reload, device.close_tab])
    print(device.url, fault, node.url, action.__name__, sequel.__name__)
    device.go("")
    device.page.locator(".points").get_by_text("Porto dois").wait_for()
    with ExitStack() as faults:
        device.page.context.set_offline(fault == "offline")
        device.page.evaluate("loses => { window.losesResponses = loses; }", fault == "lost responses")
        if fault == "frozen":
            faults.enter_context(node.frozen())
        if fault == "killed":
            node.kill()
            faults.callback(node.start)
        action()
        if sequel == device.try_again:
            faults.close()
        sequel()
    device.reconnect()


def play_race(network: WebNetwork, late: Device, other: Device, draw: random.Random) -> None:
    """Let one device's change of a reservation hang until the other device has moved that reservation."""

    def reserved() -> list[Any]:
        return [item for item in held(network, "reservations") if item["status"] == "RESERVED"]

    if not any(map(is_of_series, reserved())):
        late.reserve_series()
        late.page.get_by_text(f"Reserved: {SERIES_DAYS}.").wait_for()
    chosen = draw.choice(reserved())
    change = draw.choice([late.move, late.cancel, late.cancel_series])
    print("race:", late.url, change.__name__, chosen["id"])
    late.reload()
    late.page.evaluate("window.delaysRequests = sessionStorage.delaysSettling = true")
    change(chosen["id"])
    late.leave()
    late.reload()
    request = late.delayed[0]
    late.delayed.clear()

    url = f"{network.server1.url}/v1/reservations/{chosen['id']}"
    seen = done(url)
    named = request["body"].get("items", [])
    assert (
        request["query"] == f"?if_version={seen['version']}" or {"id": seen["id"], "version": seen["version"]} in named
    )
    other.reload()
    with other.page.expect_response(lambda response: response.request.method == "PATCH"):
        other.move(seen["id"], "30 min longer")
    present = done(url)
    target = network.server1.url + request["path"] + request["query"]
    reply = ask(target, request["method"], request["body"] or None, **request["headers"])
    statuses = [item["status"] for item in reply.json["items"] if item["id"] == seen["id"]] if named else [reply.status]
    if present["version"] != seen["version"]:
        assert (statuses, done(url)["version"]) == ([412], present["version"])
    late.page.evaluate("delete sessionStorage.delaysSettling")


def held(network: WebNetwork, collection: str) -> list[Any]:
    """Return the driver's open bookings of both nodes, once no trip is undecided."""

    def read() -> list[Any] | None:
        reply = ask(f"{network.server1.url}/v1/{collection}?driver_id=Ana&active=true")
        is_whole = reply.status == 200 and not reply.json["missing"]
        return [reply.json["items"]] if is_whole and b'"PENDING"' not in reply.body else None

    return list(waiting.wait_until(read)[0])


def is_of_series(booking: dict[str, Any]) -> bool:
    return time.gmtime(booking["start_ms"] // 1000).tm_hour == SERIES_HOUR


def asks_for(request: dict[str, Any], booking: dict[str, Any]) -> bool:
    if "started_ms" in booking:
        return bool(request["path"] == f"/v1/points/{booking['point_id']}/start")
    if request["path"].endswith("/weekly"):
        return is_of_series(booking) and bool(request["body"]["point_id"] == booking["point_id"])
    windows = request["body"].get("stops", [request["body"]])
    return any((w.get("point_id"), w.get("end_ms")) == (booking["point_id"], booking["end_ms"]) for w in windows)


def notice_of(booking: dict[str, Any]) -> str:
    """Return a pattern for the notice of a booking whose response was lost."""
    if "started_ms" in booking:
        return f"{CHARGERS[booking['point_id']]}: The charge has started\\."
    name = NAMES[booking["point_id"]]
    if is_of_series(booking):
        return f"Weekly reservation · {name}: Carried out for [1-9]"
    if booking["trip_id"]:
        return f"Trip · .*: (Reserved: .*{name}|This trip was booked)"
    return f"{name} · tomorrow {time.gmtime(booking['start_ms'] // 1000).tm_hour:02}:00.*: Reserved: "


@pytest.mark.parametrize("seed", [2, *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(3, 9))])
def test_every_change_has_its_press_and_every_booking_is_shown(
    network: WebNetwork, user: BrowserUser, seed: int
) -> None:
    draw = random.Random(seed)
    devices = []
    for web, width in ((network.client_1, 390), (network.client_2, 1280)):
        page = user.open(web.url, "/#/", width=width, zone="UTC", expects=is_connection_error)
        devices.append(Device(page, web.url, draw))
        devices[-1].start_logging()

    for _ in range(ROUNDS):
        play_round(draw.choice(devices), draw.choice([network.server1, network.server2]), draw)
    for _ in range(RACES):
        late, other = draw.sample(devices, 2)
        play_race(network, late, other, draw)

    for device in devices:
        device.sleep()
        device.go("mine")
    sessions = held(network, "sessions")
    reservations = [item for item in held(network, "reservations") if item["status"] == "RESERVED"]
    ids = sorted(item["id"] for item in sessions + reservations)
    for device in devices:
        device.reload()
        wait_until(device.page, f"({LISTED}).join() === '{','.join(ids)}'")

    confirmed = [request for device in devices for request in device.confirmed]
    changes = [request for device in devices for request in device.sent if request["method"] != "POST"]
    assert all("if_version=" in request["query"] for request in changes)
    moves = [request for request in changes if request["method"] == "PATCH"]
    assert all(request["body"].keys() >= {"start_ms", "end_ms"} for request in moves)
    moved = {
        request["path"].rpartition("/")[2] for request in moves
    }  # the driver has seen these, and changed their times
    unmoved = [item for item in reservations if item["id"] not in moved]
    unconfirmed = [item for item in sessions + unmoved if not any(asks_for(each, item) for each in confirmed)]
    print(len(ids), "bookings, of which unconfirmed:", len(unconfirmed))
    for booking in unconfirmed:

        def has_notice(text: str = notice_of(booking)) -> bool:
            return any(re.search(text, device.page.inner_text(".requests")) for device in devices)

        waiting.wait_until(has_notice)
    assert any(device.sent for device in devices)
    assert [device.unasked for device in devices] == [[], []]
