"""``/docs`` in a browser works under its own Content Security Policy, without files of other servers."""

import asyncio
import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from nodes.api.routes.docs_page import _FILES
from nodes.requests.principal import Role
from tests.nodes.attacks.network import network
from tests.nodes.running import Client, running_node
from tests.sim.report.chromium import browser

_WAIT_MS = 120_000


@contextmanager
def docs_page(base: str) -> Iterator[Any]:
    """Open ``/docs`` by its redirect. Afterwards, check that the page asked only for URLs below ``base``, and reported no errors."""
    with browser() as chromium:
        page = chromium.new_context().new_page()
        page.set_default_timeout(_WAIT_MS)
        asked: list[str] = []
        said: list[str] = []
        page.on("request", lambda request: asked.append(request.url))
        page.on("console", lambda message: said.append(message.text))
        page.on("pageerror", lambda error: said.append(str(error)))
        page.goto(f"{base}/docs/")
        yield page
    assert all(url.startswith((f"{base}/", "data:")) for url in asked), asked
    assert [text for text in said if "status of 409" not in text] == []


def operation(page: Any, name: str) -> Any:
    """Return the section of an operation."""
    return page.locator(f".opblock[id$='-{name}']")


def open_form(page: Any, name: str) -> Any:
    """Open an operation, press "Try it out", and return the operation's section."""
    section = operation(page, name)
    section.locator("button.opblock-summary-control").click()
    section.locator(".try-out__btn").click()
    return section


def try_out(page: Any, name: str, pasted_id: str | None = None) -> tuple[int, Any]:
    """Open an operation and execute its example. Return the status and the body that the page shows."""
    section = open_form(page, name)
    if pasted_id is not None:
        section.locator("tr[data-param-name=id] input").fill(pasted_id)
    return execute(section)


def execute(section: Any) -> tuple[int, Any]:
    """Press "Execute". Return the status and the body that the page shows."""
    section.locator("button.execute").click()
    response = section.locator(".live-responses-table .response")
    status = response.locator(".response-col_status").inner_text()
    return int(status[:3]), json.loads(response.locator(".highlight-code code").inner_text())


def charge(page: Any, reservation_id: str) -> None:
    """Start the session of a reservation, stop the session, and find it among the charges."""
    status, session = try_out(page, "startReservation", reservation_id)
    assert status == 201, session
    status, stopped = try_out(page, "stop", session["id"])
    assert (status, stopped.get("id")) == (200, session["id"]), stopped
    status, charges = try_out(page, "listCharges")
    assert (status, charges["items"][0]["session_id"]) == (200, session["id"]), charges


def take_the_first_steps(base: str) -> None:
    """Find a point, reserve, try the same as a second driver, charge and stop."""
    with docs_page(base) as page:
        status, found = try_out(page, "listPoints")
        assert (status, [point["id"] for point in found["items"]]) == (200, ["server1.cais"])
        sent_keys = []
        page.on("request", lambda request: sent_keys.append(request.headers.get("idempotency-key")))
        status, reservation = try_out(page, "reserve")
        assert (status, reservation["point_id"]) == (201, "server1.cais")

        section = operation(page, "reserve")
        key_field = section.locator("tr[data-param-name=Idempotency-Key] input")
        assert key_field.input_value() == sent_keys[-1]
        section.locator(".btn-clear").click()
        body = section.locator("textarea")
        body.fill(body.input_value().replace("newcomer", "bruno"))
        status, problem = execute(section)
        assert (status, problem["type"]) == (409, "urn:recarga:problem:window-taken")
        assert key_field.input_value() == sent_keys[-1] != sent_keys[0]

        charge(page, reservation["id"])


@pytest.mark.system
@pytest.mark.timeout(600)
@pytest.mark.long
async def test_a_newcomer_reserves_and_charges_with_the_examples(tmp_path: Path) -> None:
    """Nodes in closed networks have their documentation, too. Behind a proxy everything is below its path."""
    async with running_node(tmp_path, root_path="/charging") as client:
        await client.create("cais")
        await asyncio.to_thread(take_the_first_steps, f"{client.url}/charging")
        sessions = (await client.get("/v1/sessions?driver_id=newcomer")).body["items"]
    assert [session["point_id"] for session in sessions] == ["server1.cais"]


def enter_token(page: Any, token: str) -> Any:
    """Enter a token in the open dialog, and return the token's form."""
    form = page.locator(".auth-container", has_text="bearer")
    form.locator("input").fill(token)
    form.locator("button.authorize").click()
    return form


def wait_for_example(section: Any, text: str) -> None:
    """Wait until the body in an open form has a text."""
    section.locator("textarea", has_text=text).wait_for()


def authorize_and_charge(base: str, token: str, other_token: str) -> None:
    """Open a form, enter a damaged token and a good one, charge, change the page, and change the token."""
    with docs_page(base) as page:
        section = open_form(page, "reserve")
        wait_for_example(section, "server1.centro-01")
        page.click("button.authorize")
        form = enter_token(page, f"{token[:20]}…")
        assert "Copy the whole token again" in form.locator(".errors").inner_text()
        enter_token(page, token)
        wait_for_example(section, '"bia"')
        assert form.locator(".errors").count() == 0
        form.locator("button.btn-done").click()
        assert "--metering drivers" in page.inner_text(".opblock-tag[data-tag='first steps']")
        status, reservation = execute(section)
        assert (status, reservation.get("point_id")) == (201, "server1.a"), reservation

        for title, name in (("Operators", "createPoint"), ("Drivers", "reserve")):
            page.get_by_role("navigation").get_by_text(title).click()
            operation(page, name).wait_for()
            page.wait_for_selector("button.authorize.locked")
        charge(page, reservation["id"])
        assert page.evaluate("localStorage.length") == 0

        page.click("button.authorize")
        form.get_by_text("Logout").click()
        wait_for_example(operation(page, "stop"), '"newcomer"')
        assert token not in page.evaluate("Object.values(sessionStorage)")
        enter_token(page, other_token)
        wait_for_example(operation(page, "stop"), '"caio"')
        assert operation(page, "listCharges").locator("tr[data-param-name=driver_id] input").input_value() == "caio"


def reserve_with_a_cookie(base: str, code: str) -> None:
    """Sign in by an invitation and reserve. Then look at the event stream, which can't be tried."""
    with docs_page(base) as page:
        assert page.request.post(f"{base}/v1/invitations/open", data={"code": code, "accept": True}).ok
        page.reload()
        status, reservation = try_out(page, "reserve")
        assert (status, reservation.get("driver_id")) == (201, "davi"), reservation
        page.click(".opblock-tag[data-tag=network]")
        stream = operation(page, "watchEvents")
        stream.locator("button.opblock-summary-control").click()
        stream.get_by_text("curl -N").wait_for()
        assert stream.locator(".try-out__btn").count() == 0


@pytest.mark.system
@pytest.mark.timeout(600)
@pytest.mark.long
async def test_the_examples_follow_the_token_or_the_cookie_at_a_node_with_keys(tmp_path: Path) -> None:
    async with network(tmp_path) as net:
        url = net.nodes["server1"].url
        headers = [net.caller(Role.DRIVER, name).headers for name in ("bia", "caio")]
        tokens = [header["Authorization"].removeprefix("Bearer ") for header in headers]
        await asyncio.to_thread(authorize_and_charge, url, *tokens)
        invitation = await net.caller(Role.OPERATOR, "root").send("POST", "/v1/invitations", {"driver_id": "davi"})
        await asyncio.to_thread(reserve_with_a_cookie, url, invitation.body["url"].rpartition("/")[2])


def follow_links(base: str) -> None:
    """Follow the links at the top, and links to operations of the complete document."""
    with docs_page(base) as page:
        for title, name in (("Operators", "createPoint"), ("Partners and nodes", "ping"), ("Drivers", "reservar")):
            page.get_by_role("navigation").get_by_text(title).click()
            operation(page, name).wait_for()
            assert page.inner_text("nav [aria-current]") == title
        page.click(".opblock-tag[data-tag=trips]")
        operation(page, "planTrip").wait_for()
        for tag, name in (("reservations", "reserve"), ("trips", "planTrip"), ("between%20nodes", "abortStop")):
            page.goto("about:blank")
            page.goto(f"{base}/docs#/{tag}/{name}")
            operation(page, name).locator(".try-out__btn").wait_for()


@pytest.mark.system
@pytest.mark.timeout(600)
@pytest.mark.long
async def test_links_lead_to_the_operations_of_every_audience(client: Client) -> None:
    await asyncio.to_thread(follow_links, client.url)


async def test_the_redirect_keeps_the_audience(client: Client) -> None:
    reply = await client.get("/docs/?for=operators", allow_redirects=False)
    assert reply.headers["Location"] == "../docs?for=operators"


async def test_only_its_own_files_are_served(client: Client) -> None:
    """With a policy that allows neither other servers' scripts nor inline ones."""
    page = await client.get("/docs")
    assert page.headers["Content-Type"].startswith("text/html")
    policy = page.headers["Content-Security-Policy"]
    assert "script-src 'self';" in policy
    assert "frame-ancestors 'none'" in policy
    assert "<script>" not in page.body
    for name in (*_FILES, "start.js"):
        async with client.session.get(f"{client.url}/docs/{name}") as response:
            assert (response.status, len(await response.read()) > 100) == (200, True), name
    for name in ("redoc.standalone.js", "..%2fcore.py", "swagger-ui.css.map"):
        assert (await client.get(f"/docs/{name}")).status == 404, name
