"""What drivers do in the web client, in a real browser with real nodes."""

import time
from typing import Any

import pytest

from tests.nodes.web.browser_user import BrowserUser, is_conflict, press_and_confirm, wait_until
from tests.nodes.web.driver_page import plan, reserved_windows, slot, to_tomorrow, wait_for_class
from tests.nodes.web.network import HOUR_MS, Process, WebNetwork, ask

pytestmark = [pytest.mark.system, pytest.mark.timeout(900)]


EXPLAIN = """async () => {
    const script = document.querySelector("script[type=module]").src;
    await (await import(new URL("core/i18n.js", script))).loadTexts("first_visit");
    const [{ explain }, { Problem }] = await Promise.all(["core/problems.js", "core/api.js"].map((name) => import(new URL(name, script))));
    const text = (slug, members) => explain(new Problem(422, { type: `urn:recarga:problem:${slug}`, detail: "from the server", ...members }, null));
    return [text("point-invalid"), text("invalid-request", { errors: [{ field: "max_power_w", message: "from the server" }] }), text("of-tomorrow")];
}"""
"""Returns the texts for three problems, the last of an unknown type."""


def change(node: Process, point_id: str, values: dict[str, Any]) -> None:
    assert ask(f"{node.url}/v1/points/{point_id}", "PATCH", values, Idempotency_Key=f"change-{point_id}").status == 200


def test_a_reservation_appears_live_in_another_browser(network: WebNetwork, user: BrowserUser) -> None:
    """The two use different servers."""
    one = user.open(network.client_1.url, "/#/point/server1.farol")
    other = user.open(network.client_2.url, "/#/point/server1.farol", driver="Bia")
    for page in (one, other):
        to_tomorrow(page)
        wait_for_class(page, "10:00", "free")
    slot(one, "10:00").click()
    one.get_by_role("button", name="Reserve", exact=True).click()
    one.wait_for_selector(".note.good")
    wait_for_class(other, "10:00", "busy")
    wait_for_class(one, "10:00", "own")
    one.get_by_role("link", name="See my charging").click()
    one.wait_for_selector(".booking >> text=Farol um")
    press_and_confirm(one.get_by_role("button", name="Cancel"))
    one.wait_for_selector(".past-list >> text=Cancelled")
    wait_for_class(other, "10:00", "free")


COLORS = "getComputedStyle(document.querySelector('{}')).backgroundColor"


def find_and_open(phone: Any, name: str) -> None:
    """Open a point from a filtered and scrolled list. It begins at its top, and one returns to the same place of the list."""
    phone.get_by_role("button", name="Filters").click()
    phone.get_by_label("Status").select_option("OUTOFORDER")
    phone.wait_for_selector("text=No point matches")
    phone.get_by_label("Status").select_option(label="Any")
    row = phone.locator(".points .row", has_text=name)
    for is_back in (True, False):
        row.evaluate("row => row.scrollIntoView({block: 'center'})")
        place = phone.evaluate("scrollY")
        row.click()
        phone.wait_for_selector(".slots")
        assert (place > 0, phone.evaluate("scrollY")) == (True, 0)
        if is_back:  # also closes a dialog
            phone.get_by_role("button", name="Driver: ").click()
            phone.go_back()
        else:
            phone.get_by_role("link", name="All points").click()
        row.wait_for()
        assert (phone.evaluate("scrollY"), phone.locator("dialog").count()) == (place, 0)
    row.click()
    phone.wait_for_selector(".slots")


def test_bookings_are_the_same_on_all_devices(network: WebNetwork, user: BrowserUser) -> None:
    """They come from the servers; the browser stores none."""
    desk = user.open(network.client_2.url, "/#/mine", driver="Olga")
    desk.wait_for_selector("text=No reservations yet")
    phone = user.open(network.client_1.url, "/", driver="Olga", width=390)
    find_and_open(phone, "Lagoa um")
    to_tomorrow(phone)
    wait_for_class(phone, "10:00", "free")
    slot(phone, "10:00").click()
    assert phone.evaluate(COLORS.format(".slot.picked")) == phone.evaluate(COLORS.format("[type=submit]"))
    phone.get_by_role("button", name="Reserve", exact=True).click()
    phone.wait_for_selector(".note.good")
    desk.evaluate("dispatchEvent(new Event('focus'))")  # its node has had no part in it
    desk.wait_for_selector(".booking >> text=Lagoa um")
    desk.reload()
    desk.wait_for_selector(".booking >> text=Lagoa um")
    assert phone.evaluate("Object.keys(localStorage).filter((name) => name.includes('mine'))") == []
    desk.goto(f"{network.client_2.url}/#/point/server1.lagoa")
    to_tomorrow(desk)
    wait_for_class(desk, "10:00", "own")
    desk.goto(f"{network.client_2.url}/#/mine")
    press_and_confirm(desk.get_by_role("button", name="Cancel"))
    desk.wait_for_selector(".past-list >> text=Cancelled")
    phone.goto(f"{network.client_1.url}/#/mine")
    phone.wait_for_selector(".past-list >> text=Cancelled")


def test_a_tab_reads_its_lists_for_its_drivers_bookings_and_not_for_strangers(
    network: WebNetwork, user: BrowserUser
) -> None:
    page = user.open(network.client_2.url, "/#/mine", driver="Rui")
    page.wait_for_selector("text=No reservations yet")
    start_ms = int(time.time() * 1000) + 200 * HOUR_MS

    def reserve(driver: str, hour: int) -> None:
        window = {"start_ms": start_ms + hour * HOUR_MS, "end_ms": start_ms + (hour + 1) * HOUR_MS}
        body = {"point_id": "server1.mercado", "driver_id": driver, **window}
        assert ask(f"{network.server2.url}/v1/reservations", "POST", body, Idempotency_Key=f"tab-{hour}").status == 201

    reserve("Rui", 0)
    page.wait_for_selector(".booking >> text=Mercado um")
    page.evaluate(
        """() => new Promise((opened) => {
            window.heard = 0;
            const stream = new EventSource("/v1/events");
            stream.addEventListener("point.reservations", () => (window.heard += 1));
            stream.onopen = () => opened();
        })"""
    )
    lists: list[str] = []
    page.on("request", lambda request: lists.append(request.url) if "/v1/reservations?" in request.url else None)
    for hour in range(1, 9):  # events about one point come a second apart
        heard = page.evaluate("window.heard")
        reserve("Stranger", hour)
        wait_until(page, f"window.heard > {heard}")
        if hour == 2:  # the reads for Rui's booking are over
            lists.clear()
    assert lists == []


def test_a_refusal_offers_the_next_free_window(network: WebNetwork, user: BrowserUser) -> None:
    page = user.open(network.client_2.url, "/#/point/server1.porto", driver="Caio", expects=is_conflict)
    to_tomorrow(page)
    wait_for_class(page, "14:00", "free")
    slot(page, "14:00").click()
    start_ms = page.evaluate("new Date(new Date().setHours(38, 0, 0, 0)).getTime()")
    body = {"point_id": "server1.porto", "driver_id": "bia", "start_ms": start_ms, "end_ms": start_ms + HOUR_MS}
    assert ask(f"{network.client_1.url}/v1/reservations", "POST", body, Idempotency_Key="before-caio").status == 201
    page.get_by_role("button", name="Reserve", exact=True).click()
    page.wait_for_selector(".note.bad")
    assert "That time is taken" in page.inner_text(".note.bad")
    page.get_by_role("button", name="Take Tomorrow 15:00").click()
    page.wait_for_selector(".note.good >> text=Tomorrow 15:00")
    assert reserved_windows(network.server1.url, "server1.porto") == [
        [start_ms, start_ms + HOUR_MS],
        [start_ms + HOUR_MS, start_ms + 2 * HOUR_MS],
    ]


def test_refusals_are_translated(network: WebNetwork, user: BrowserUser) -> None:
    """Nodes send their texts in English."""
    page = user.open(
        network.client_2.url, "/#/point/server1.farol", driver="Iara", language="pt-BR", expects=is_conflict
    )
    to_tomorrow(page)
    wait_for_class(page, "18:00", "free")
    slot(page, "18:00").click()
    start_ms = page.evaluate("new Date(new Date().setHours(42, 0, 0, 0)).getTime()")
    body = {"point_id": "server1.farol", "driver_id": "bia", "start_ms": start_ms, "end_ms": start_ms + HOUR_MS}
    assert ask(f"{network.client_1.url}/v1/reservations", "POST", body, Idempotency_Key="before-iara").status == 201
    page.get_by_role("button", name="Reservar", exact=True).click()
    page.wait_for_selector(".note.bad")
    text = page.inner_text(".note.bad")
    assert "Esse horário já está ocupado" in text
    assert "reserved" not in text
    page.locator(".note.bad").get_by_role("button", name="19:00").wait_for()


@pytest.mark.parametrize(
    ("language", "text"),
    [("pt-BR", "Os dados do ponto não são válidos"), ("en-US", "The description of the point is not valid")],
)
def test_unknown_problem_types_are_shown_in_the_servers_words(
    network: WebNetwork, user: BrowserUser, language: str, text: str
) -> None:
    page = user.open(network.client_1.url, language=language)
    known, named, unknown = page.evaluate(EXPLAIN)
    assert text in known
    assert "max_power_w" in named
    assert "from the server" not in known + named
    assert unknown == "from the server"


def test_a_trip_over_two_servers_is_reserved_and_cancelled(network: WebNetwork, user: BrowserUser) -> None:
    page = user.open(network.client_1.url, "/#/trip", driver="Davi")
    plan(page, "Largo um", "Largo dois")
    page.wait_for_selector(".summary >> text=2 stops, 2 h of charging · 2 companies")
    page.wait_for_selector(".summary >> text=/Probably R\\$8.* for 44.00 kWh/")
    page.get_by_role("button", name="Reserve all stops").click()
    page.wait_for_selector(".note.good")
    assert len(reserved_windows(network.server1.url, "server1.largo")) == 1
    assert len(reserved_windows(network.server2.url, "server2.largo")) == 1
    page.get_by_role("link", name="See my charging").click()
    page.wait_for_selector(".card.trip >> text=Largo dois")
    press_and_confirm(page.get_by_role("button", name="Cancel trip"))
    page.get_by_text("The trip is cancelled.").wait_for()
    page.wait_for_selector(".past-list >> text=Largo um")
    assert (
        reserved_windows(network.server1.url, "server1.largo")
        == reserved_windows(network.server2.url, "server2.largo")
        == []
    )


def test_a_refused_trip_names_the_stop_and_offers_another_window(network: WebNetwork, user: BrowserUser) -> None:
    """Accepting it also moves later stops if they overlap."""
    now_ms = int(time.time() * 1000)
    body = {
        "point_id": "server2.praca",
        "driver_id": "bia",
        "start_ms": now_ms + HOUR_MS,
        "end_ms": now_ms + 6 * HOUR_MS,
    }
    assert ask(f"{network.server2.url}/v1/reservations", "POST", body, Idempotency_Key="before-elis").status == 201
    page = user.open(network.client_1.url, "/#/trip", driver="Elis", expects=is_conflict)
    plan(page, "Praca um", "Praca dois")
    page.get_by_role("button", name="Reserve all stops").click()
    page.wait_for_selector(".stop.refused")
    assert "Stop 2 (Praca dois)" in page.inner_text(".outcome")
    assert reserved_windows(network.server1.url, "server1.praca") == []
    page.locator(".stop.refused").get_by_role("button", name="Move it to").click()
    page.get_by_role("button", name="Reserve all stops").click()
    page.wait_for_selector(".note.good")
    assert len(reserved_windows(network.server1.url, "server1.praca")) == 1
    assert [start_ms for start_ms, _ in reserved_windows(network.server2.url, "server2.praca")] == [
        now_ms + HOUR_MS,
        now_ms + 6 * HOUR_MS,
    ]
    page.get_by_role("link", name="See my charging").click()
    page.locator(".past", has_text="Not reserved").get_by_text("the trip was refused").wait_for()


def test_drivers_are_told_when_their_reserved_point_is_out_of_service(network: WebNetwork, user: BrowserUser) -> None:
    """And nobody can choose a time there."""
    body = {"point_id": "server2.campus", "driver_id": "Eva", "start_ms": int(time.time() * 1000) + 30 * HOUR_MS}
    made = ask(
        f"{network.server2.url}/v1/reservations",
        "POST",
        {**body, "end_ms": body["start_ms"] + HOUR_MS},
        Idempotency_Key="eva",
    )
    assert made.status == 201
    page = user.open(network.client_1.url, driver="Eva", expects=lambda text: "404 (Not Found)" in text)
    change(network.server2, "server2.campus", {"price_per_kwh_minor": 250, "maintenance": True})
    page.wait_for_selector(".notice >> text=Campus dois is out of service")
    page.locator(".notice").get_by_role("link", name="View").click()
    card = page.locator(".booking", has_text="Out of service for maintenance")
    card.get_by_text("Rua campus 1, Salvador · R$1.89 / kWh").wait_for()
    assert not page.locator(".notice a").is_visible()
    card.get_by_role("link", name="See other points").click()
    page.wait_for_selector(".out-of-service .row >> nth=2")
    assert page.title() == "Campus dois · Recarga"
    assert page.locator(".slots button:not([aria-disabled])").count() == 0
    assert page.get_by_role("button", name="Reserve", exact=True).is_disabled()
    ask(f"{network.server2.url}/v1/points/server2.campus", "PATCH", {"maintenance": False}, Idempotency_Key="back")
    page.wait_for_selector(".slots button.free")
    page.evaluate("location.hash = '#/point/server1.nowhere'")
    page.wait_for_selector(".panel >> text=This charging point does not exist")
    assert page.locator(".panel button").count() == 0


def test_a_session_shows_its_meter_readings_live(network: WebNetwork, user: BrowserUser) -> None:
    page = user.open(network.client_2.url, "/#/point/server1.arena", driver="Gil")
    page.get_by_label("Without a reservation").select_option("30")
    page.get_by_role("button", name="Charge now").click()
    page.wait_for_selector(".card.charge")
    ((start_ms, end_ms),) = reserved_windows(network.server1.url, "server1.arena")
    assert end_ms - start_ms == HOUR_MS // 2
    session_id = ask(f"{network.server1.url}/v1/points/server1.arena").json["session_id"]
    while ask(f"{network.server1.url}/v1/sessions/{session_id}/meter", "POST", {"energy_wh": 10}).json[
        "implausible_wh"
    ]:
        pass  # so much cannot have flowed yet
    page.wait_for_selector(".charge .figures >> text=R$0.02")  # not for the energy: 5 of the 10 Wh are 0.01 kWh, too
    assert page.inner_text(".dial .big") == "0.01"
    while time.time() * 1000 < start_ms + 800:
        page.wait_for_timeout(20)  # until more than 20 Wh can have flowed, at 99 kW
    press_and_confirm(page.get_by_role("button", name="Stop charging"))
    page.wait_for_selector(".past-list >> text=0.01 kWh")
    closing = ask(f"{network.server1.url}/v1/sessions/{session_id}/stop", "POST", {"energy_wh": 1_000}).json
    assert closing["energy_wh"] >= 15, closing
    hundredths = (closing["energy_wh"] + 5) // 10  # browsers round 75 Wh up, and Python's format rounds 0.075 down
    page.wait_for_selector(f".past-list >> text={hundredths / 100:.2f} kWh")


TIMES = """async ([texts, zone]) => {
    const script = document.querySelector("script[type=module]").src;
    const { timesOf } = await import(new URL("core/zones.js", script));
    return texts.map((text) => timesOf(text, zone).map((ms) => new Date(ms).toISOString().slice(0, 16)));
}"""
"""Returns the UTC times of local times."""


def test_local_times_are_exact_on_days_when_clocks_change(network: WebNetwork, user: BrowserUser) -> None:
    """A skipped time is refused; of a repeated one, the user is asked which is meant."""
    page = user.open(network.client_1.url, "/#/trip", driver="Yuri")
    texts = ["2026-07-01T02:30", "2026-03-08T02:30", "2026-11-01T01:30"]
    summer, skipped, repeated = page.evaluate(TIMES, [texts, "America/New_York"])
    assert (summer, skipped, repeated) == (["2026-07-01T06:30"], [], ["2026-11-01T05:30", "2026-11-01T06:30"])
    change(network.server2, "server2.lagoa", {"time_zone": "America/New_York"})
    plan(page, "Lagoa dois")
    page.wait_for_selector(".stop >> text=Local time at this point: Eastern Time")
    start = page.get_by_label("Start of this stop")
    start.fill("2027-03-14T02:30")
    page.wait_for_selector(".stop .error >> text=There is no 02:30 on this day")
    page.get_by_role("button", name="Reserve all stops").click()
    assert page.locator(".outcome .progress").count() == 0
    start.fill("2027-11-07T01:30")
    page.get_by_role("button", name="01:30 GMT-5").click()
    stops = page.evaluate("JSON.parse(localStorage['recarga.trip'])")
    assert stops[0]["startMs"] == 1_825_569_000_000  # 06:30 UTC


def test_a_booking_is_in_the_points_time_zone_and_begins_after_the_one_before(
    network: WebNetwork, user: BrowserUser
) -> None:
    """The one before ends within a minute, and the length is changed afterwards."""
    change(network.server1, "server1.mercado", {"time_zone": "America/Phoenix"})  # UTC-7 all the year
    day_ms = 24 * HOUR_MS
    nine_ms = (int(time.time() * 1000) - 7 * HOUR_MS) // day_ms * day_ms + day_ms + 16 * HOUR_MS
    body = {"point_id": "server1.mercado", "driver_id": "bia", "start_ms": nine_ms, "end_ms": nine_ms + 760_000}
    assert ask(f"{network.server1.url}/v1/reservations", "POST", body, Idempotency_Key="before-zoe").status == 201
    page = user.open(network.client_1.url, "/#/point/server1.mercado", driver="Zoe", zone="America/Sao_Paulo")
    page.wait_for_selector("text=All times are local to the charger: Mountain Standard Time (GMT-7)")
    page.locator(".days button").nth(2).click()
    slot(page, "12:00").click()  # another choice on another day
    to_tomorrow(page)
    wait_for_class(page, "09:00", "partly")
    slot(page, "09:00").click()
    page.get_by_label("Start", exact=True).fill("09:12")
    page.get_by_label("Duration").select_option("60")
    page.get_by_role("button", name="Reserve", exact=True).click()
    page.wait_for_selector(".note.good >> text=10:13 GMT-7")
    assert reserved_windows(network.server1.url, "server1.mercado")[1] == [nine_ms + 780_000, nine_ms + 4_380_000]


def test_a_reservation_can_be_made_by_keyboard(network: WebNetwork, user: BrowserUser) -> None:
    """The focus is always visible."""
    page = user.open(network.client_1.url, driver="Hugo")

    def tab_to(selector: str) -> None:
        for _ in range(60):
            page.keyboard.press("Tab")
            if page.evaluate(f"document.activeElement.matches({selector!r})"):
                shown = page.evaluate("getComputedStyle(document.activeElement).outlineStyle")
                assert shown != "none"
                return
        raise AssertionError(f"Tab does not lead to {selector}")

    tab_to("#search")
    page.keyboard.type("campus um")
    wait_until(page, "document.querySelectorAll('.points .row').length === 1")
    tab_to(".points a.row")
    page.keyboard.press("Enter")
    page.wait_for_selector(".slots")
    tab_to(".days button:nth-child(2)")
    page.keyboard.press("Enter")
    wait_for_class(page, "00:00", "free")
    tab_to(".slots button")
    for key in ("Home", "ArrowRight", "ArrowDown", "Enter", "Shift+ArrowRight"):
        page.keyboard.press(key)
    wait_until(page, "document.querySelectorAll('.slot.picked[aria-pressed=true]').length === 2")
    tab_to("button.primary[type=submit]")
    page.keyboard.press("Enter")
    page.wait_for_selector(".note.good")
    ((start_ms, end_ms),) = reserved_windows(network.server1.url, "server1.campus")
    assert end_ms - start_ms == HOUR_MS


def test_names_are_never_parsed_as_html(network: WebNetwork, user: BrowserUser) -> None:
    name = "<img src=x onerror=alert(1)><b id=evil>Ponto</b>"
    body = {
        "id": "evil",
        "name": name,
        "max_power_w": 7_000,
        "price_per_kwh_minor": 1,
        "currency": "BRL",
        "location": {"lat": -12.9, "lon": -38.5, "address": "1 <script>alert(2)</script>, <b id=evil>Aqui</b>"},
    }
    assert ask(f"{network.server1.url}/v1/points", "POST", body, Idempotency_Key="evil").status == 201
    page = user.open(network.client_1.url, driver="<i id=evil>Ivo</i>")
    page.locator("#search").fill("onerror")
    page.locator(".points .row").click()
    page.wait_for_selector(".slots")
    assert page.inner_text("h1:visible") == name
    to_tomorrow(page)
    slot(page, "10:00").click()
    page.get_by_role("button", name="Reserve", exact=True).click()
    page.wait_for_selector(".note.good")
    for view in ("mine", "trip", "operator/points", ""):
        page.goto(f"{network.client_1.url}/#/{view}")
        page.wait_for_selector("h1")
        assert page.locator("#evil, img, main script").count() == 0


def test_the_policy_blocks_inline_styles_and_html_made_of_text(network: WebNetwork, user: BrowserUser) -> None:
    page = user.open(
        network.server1.url, "/ui/", expects=lambda text: "Security Policy" in text or "TrustedHTML" in text
    )
    refused = """
      (() => {
        const inline = document.createElement("style");
        inline.append("body { color: rgb(1, 2, 3) }");
        document.head.append(inline);
        const isStyled = getComputedStyle(document.body).color === "rgb(1, 2, 3)";
        try { document.body.innerHTML = "<b>x</b>"; } catch (error) { return [error.name, isStyled]; }
        return ["nothing", isStyled];
      })()
    """
    assert page.evaluate(refused) == ["TypeError", False]
