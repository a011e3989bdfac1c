"""Whatever the page finally says about a press is true, whichever request or response is lost, and whichever node is down.

No change takes effect on a version that its sender didn't see, or after its sender was told that it had not.
``test_only_presses`` draws sequences of a driver's presses; this module takes each press of ``presses`` by itself.
"""

import random
import re
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, nullcontext
from itertools import count
from typing import Any

import pytest

from tests.nodes.web.browser_user import BrowserUser, wait_until, wait_until_stable
from tests.nodes.web.network import ask
from tests.nodes.web.presses import COMPANY_PRESSES, IRREVERSIBLE_PRESSES, PRESSES, networks
from tests.nodes.web.presses.networks import Network
from tests.nodes.web.presses.scene import Press, Scene
from tests.support import waiting

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

REPEAT_MS = 30_000
QUICK_PRESSES = 8
FAULTS = ("none", "delayed request", "lost response", "frozen", "killed", "changed before", "overtaken")

NETWORK = """
const realFetch = fetch;
Object.assign(window, { passes: Infinity, fault: null, underWay: 0, reading: 0, toasts: new Set() });
window.fetch = async (url, options = {}) => {
    if ((options.method ?? "GET") === "GET") {
        reading += 1;
        return realFetch(url, options).finally(() => (reading -= 1));
    }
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
PARTS = ".requests, dialog[open], .outcome, .stop-line, .note.good"
SHOWN = f"[...document.querySelectorAll('{PARTS}')].map((part) => part.innerText)"
SAID = f"[...toasts, ...{SHOWN}].join(' | ')"
IS_TRYING = "JSON.parse(localStorage['recarga.outbox'] ?? '[]').some(({ untilMs }) => untilMs > 0)"
IS_QUIET = f"underWay === 0 && reading === 0 && !{IS_TRYING}"

MAYBE = "Not confirmed\\."
DENIAL = re.compile(
    "had no effect|not carried out|nothing was (saved|changed|reserved)|not (been )?(saved|cancelled|started)|for 0 of|is taken|"
    "is registered already|"
    "does not (answer|respond)|is down|No connection|applies only at|Not yet confirmed by|is not complete|still stands",
    re.IGNORECASE,
)
PROMISE = re.compile(
    r"Still to be cancelled|is being erased|Not yet confirmed by [^|]*?(will arrive there by itself|sent again until then)"
)
"""Words with which the page says that the nodes complete a change by themselves. All effects must then follow."""


@pytest.fixture(scope="module")
def one_company(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Network]:
    with networks.one_company(tmp_path_factory.mktemp("outcomes")) as network:
        yield network


@pytest.fixture(scope="module")
def two_companies(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Network]:
    with networks.two_companies(tmp_path_factory.mktemp("companies")) as network:
        yield network


def network_for(make: Callable[[Any], Press], request: pytest.FixtureRequest) -> AbstractContextManager[Network]:
    """Return the network that a press needs. No network starts before a press needs it."""
    if make in IRREVERSIBLE_PRESSES:
        return networks.one_company(request.getfixturevalue("tmp_path_factory").mktemp("irreversible"))
    return nullcontext(request.getfixturevalue("two_companies" if make in COMPANY_PRESSES else "one_company"))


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
    print("said:", said)
    if PROMISE.search(said):
        waiting.wait_until(lambda: all(wish.effects()))
        said = PROMISE.sub("", said)
    effects = wish.effects()
    strip = page.evaluate(STRIP)
    print("effects:", effects)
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


def rounds_of(wish: Press, fault: str) -> int:
    """Return how often a press is played: once for each of its requests that the fault can hit first."""
    if fault in ("none", "changed before"):
        return 1
    return wish.requests - wish.unversioned_requests if fault == "overtaken" else wish.requests


def drawn_cases() -> list[Any]:
    """Return each press with each fault. CI gets a few presses that share one network, each with one fault."""
    draw = random.Random(1)
    quick: dict[object, str] = dict(zip(draw.sample(PRESSES, QUICK_PRESSES), FAULTS[1:] * 2, strict=False))
    return [
        pytest.param(make, fault, marks=() if quick.get(make) == fault else pytest.mark.nightly)
        for make in (*PRESSES, *COMPANY_PRESSES, *IRREVERSIBLE_PRESSES)
        for fault in FAULTS
    ]


@pytest.mark.parametrize(("make", "fault"), drawn_cases())
def test_the_pages_last_word_about_a_press_is_true(
    request: pytest.FixtureRequest, user: BrowserUser, make: Callable[[Any], Press], fault: str
) -> None:
    for passes in count():
        with network_for(make, request) as network:
            network.wait_for_all_nodes()
            scene = network.new_scene()
            with scene.cleanup:
                wish = make(scene)
                play(network, user, scene, wish, fault, passes)
        if passes + 1 == rounds_of(wish, fault):
            break


def play(network: Network, user: BrowserUser, scene: Scene, wish: Press, fault: str, passes: int) -> None:
    """Press, let the fault hit all changing requests after the first ``passes``, end the fault, and judge."""
    page = network.open_page(user, scene, wish.role)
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
            faults.enter_context(network.far.frozen())
        if fault == "killed":
            network.far.kill()
            faults.callback(network.far.start)
        page.evaluate("name => { fault = name; gate.resolve(); }", fault)
        if fault in FAULTS[1:5]:
            give_up(page)
        page.evaluate("fault = null")
    network.wait_for_all_nodes()

    effects = judge(wish, page, is_rivalled=rivals_version is not None)
    assert all(effects) or fault != "none"
    if rivals_version:
        assert version_of(scene.read(wish.rivals_record)) == rivals_version
    if not re.search(MAYBE, page.evaluate(STRIP)):
        for request in delayed:
            headers = request["headers"] | network.credentials(wish.role)
            ask(request["url"], request["method"], request["body"] and request["body"].encode(), **headers)
        assert wish.effects() == effects, "a request has taken effect after the page's last word"
    page.context.close()
