"""Whatever the page finally says about a press is true, whichever request or response is lost, and whichever node is down.

No change takes effect on a version that its sender didn't see, or after its sender was told that it had not.
``test_only_presses`` draws sequences of a driver's presses; this module takes each press of ``presses`` by itself.
"""

import random
import re
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from typing import Any

import pytest

from tests.nodes.web.browser_user import BrowserUser, is_connection_error, wait_until, wait_until_stable
from tests.nodes.web.conftest import wait_for_points
from tests.nodes.web.network import WebNetwork, ask, done
from tests.nodes.web.presses import PRESSES, Press, Scene
from tests.support import waiting

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

REPEAT_MS = 30_000
QUICK_PRESSES = 8
FAULTS = ("none", "delayed request", "lost response", "frozen", "killed", "changed before", "overtaken")

NETWORK = """
const realFetch = fetch;
Object.assign(window, { passes: Infinity, fault: null, underWay: 0, toasts: new Set() });
window.fetch = async (url, options = {}) => {
    if ((options.method ?? "GET") === "GET") return realFetch(url, options);
    underWay += 1;
    try {
        if (passes-- === 0) window.gate = Promise.withResolvers();
        await window.gate?.promise;
        if (fault === "delayed request") {
            await logDelay({ url: url.href, method: options.method, body: options.body, headers: options.headers });
            throw new TypeError("the request hangs");
        }
        const response = await realFetch(url, options);
        if (fault === "lost response") throw new TypeError("the response is lost");
        return response;
    } finally {
        underWay -= 1;
    }
};
new MutationObserver(() => document.querySelectorAll(".toast").forEach((toast) => toasts.add(toast.textContent)))
    .observe(document, { subtree: true, childList: true });
"""
"""Lets ``passes`` changing requests pass, holds the next at a gate, and then applies ``fault`` to all."""
STRIP = "document.querySelector('.requests').innerText"
SHOWN = (
    """[...document.querySelectorAll(".requests, dialog[open], .outcome, .stop-line")].map((part) => part.innerText)"""
)
SAID = f"[...toasts, ...{SHOWN}].join(' | ')"
IS_TRYING = "JSON.parse(localStorage['recarga.outbox'] ?? '[]').some(({ untilMs }) => untilMs > 0)"
IS_QUIET = f"underWay === 0 && !{IS_TRYING}"

MAYBE = "Not confirmed\\."
DENIAL = re.compile(
    "had no effect|not carried out|nothing was (saved|changed)|not (been )?(saved|cancelled|started)|for 0 of|is taken|"
    "does not (answer|respond)|is down|No connection|applies only at|Not yet confirmed by|is not complete|still stands",
    re.IGNORECASE,
)


@pytest.fixture(scope="module")
def network(tmp_path_factory: pytest.TempPathFactory) -> Iterator[WebNetwork]:
    """Two nodes of one company."""
    running = WebNetwork(tmp_path_factory.mktemp("outcomes"))
    try:
        running.start()
        wait_for_points(running)
        for server in (running.server1, running.server2):
            done(f"{server.url}/v1/company", "PUT", {"name": "Lua"})
        yield running
    finally:
        running.stop()


def wait_for_both_nodes(network: WebNetwork) -> None:
    def are_alive() -> bool:
        states = [node["state"] for node in done(f"{network.server1.url}/v1/nodes")["items"]]
        reply = ask(f"{network.server1.url}/v1/points/server2.farol?fresh=true")
        return states == ["ALIVE"] * 2 and reply.status == 200

    waiting.wait_until(are_alive)


def give_up(page: Any) -> None:
    """Let the time of each request of a press run out, once the request has been tried."""
    while wait_until_stable(page, f"[underWay > 0 || {IS_TRYING}]") == [True]:
        if page.evaluate(IS_TRYING):
            page.clock.fast_forward(REPEAT_MS + 1_000)


def version_of(record: dict[str, Any]) -> Any:
    return record.get("settings_version") or record.get("version")


def judge(wish: Press, page: Any, is_rivalled: bool) -> list[bool]:
    """Compare the page's last word with the nodes, and return the effects."""
    if wish.is_keyed:
        wait_until(page, f"!/{MAYBE}/.test({STRIP})")
    wait_until(page, IS_QUIET)
    said = wait_until_stable(page, SAID)
    if "Still to be cancelled" in said:
        waiting.wait_until(lambda: all(wish.effects()))
    effects = wish.effects()
    strip = page.evaluate(STRIP)
    print("said:", said, "effects:", effects)
    if re.search(MAYBE, strip):
        return effects
    if (counted := re.search(r"for (\d+) of \d+ bookings", strip)) is not None:
        assert int(counted[1]) == sum(effects)
    elif all(effects):
        assert not DENIAL.search(strip or said), "the page denies a change"
    elif any(effects):
        assert re.search(wish.partly, said), "the page doesn't say which part is missing"
    else:
        assert DENIAL.search(strip or said), "the page keeps a failure to itself"
    assert not (is_rivalled and effects[-1]), "a change has taken effect on a version that its sender didn't see"
    return effects


def drawn_cases() -> list[Any]:
    """Return each press with each fault. CI gets a few of the presses, each with one fault."""
    draw = random.Random(1)
    quick = dict(zip(draw.sample(PRESSES, QUICK_PRESSES), FAULTS[1:] * 2, strict=False))
    return [
        pytest.param(make, fault, marks=() if quick.get(make) == fault else pytest.mark.nightly)
        for make in PRESSES
        for fault in FAULTS
    ]


@pytest.mark.parametrize(("make", "fault"), drawn_cases())
def test_the_pages_last_word_about_a_press_is_true(
    network: WebNetwork, user: BrowserUser, make: Callable[[Scene], Press], fault: str
) -> None:
    wait_for_both_nodes(network)
    scene = Scene(network.server1.url)
    wish = make(scene)
    for passes in range(wish.requests if fault not in ("none", "changed before") else 1):
        if passes > 0:
            scene = Scene(network.server1.url)
            wish = make(scene)
        play(network, user, scene, wish, fault, passes)


def play(network: WebNetwork, user: BrowserUser, scene: Scene, wish: Press, fault: str, passes: int) -> None:
    """Press, let the fault hit all changing requests after the first ``passes``, end the fault, and judge."""
    page = user.open(scene.url, "/ui/", zone="UTC", driver=scene.name, expects=is_connection_error)
    delayed: list[dict[str, Any]] = []
    page.expose_function("logDelay", lambda request: delayed.append(request))  # noqa: PLW0108 - Playwright takes no builtin
    page.add_init_script(NETWORK)
    page.clock.install()
    page.goto(f"{scene.url}/ui/?{passes}#/{wish.view}")
    button = wish.prepare(page)
    rivals_version = None

    def let_rival_change() -> None:
        nonlocal rivals_version
        assert wish.rival is not None
        wish.rival()
        rivals_version = wish.rivals_record and version_of(scene.read(wish.rivals_record))

    if fault == "changed before" and wish.rival and wish.is_asked:
        let_rival_change()
        page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")  # the page reads everything again
        wait_until_stable(page, "document.body.innerText.length")
    page.evaluate("count => { passes = count; }", passes)
    button.click()
    wait_until(page, "!!window.gate")
    with ExitStack() as faults:
        if fault in ("changed before", "overtaken") and wish.rival and rivals_version is None:
            let_rival_change()
        if fault == "frozen":
            faults.enter_context(network.server2.frozen())
        if fault == "killed":
            network.server2.kill()
            faults.callback(network.server2.start)
        page.evaluate("name => { fault = name; gate.resolve(); }", fault)
        if fault in FAULTS[1:5]:
            give_up(page)
        page.evaluate("fault = null")
    wait_for_both_nodes(network)

    effects = judge(wish, page, is_rivalled=rivals_version is not None)
    assert all(effects) or fault != "none"
    if rivals_version:
        assert version_of(scene.read(wish.rivals_record)) == rivals_version
    if not re.search(MAYBE, page.evaluate(STRIP)):
        for request in delayed:
            ask(request["url"], request["method"], request["body"] and request["body"].encode(), **request["headers"])
        assert wish.effects() == effects, "a request has taken effect after the page's last word"
    page.context.close()
