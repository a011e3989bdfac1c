"""The texts of both clients, in ``nodes/web/static/texts``."""

import json
import re
from pathlib import Path

import pytest

import nodes
from nodes.cluster.membership.reason import ReasonCode
from nodes.web.files import site
from tests.nodes.web.browser_user import BrowserUser
from tests.nodes.web.network import WebNetwork

NODES = Path(nodes.__file__).parent
SCRIPTS = "".join(path.read_text() for path in NODES.glob("web/static/js/**/*.js"))
TERMINAL = "".join(path.read_text() for path in NODES.glob("clients/**/*.py"))
LOADED = "performance.getEntriesByType('resource').flatMap(({ name }) => name.split('/texts/').slice(1))"
REASON_VALUES = {
    ReasonCode.TOLD: {"by"},
    ReasonCode.UNANSWERED: {"probes", "indirect"},
    ReasonCode.OLD_HISTORY: {"detail"},
}


def texts(part: str, language: str = "en") -> dict[str, str]:
    return json.loads((NODES / f"web/static/texts/{language}.json").read_bytes())[part]


def served(*parts: str) -> set[str]:
    """The keys that a browser gets, also without their plural forms."""
    keys = {key for part in parts for key in json.loads(site().files[f"texts/en.{part}.json"].body)}
    return keys | {key.removesuffix(".other") for key in keys}


def placeholders(text: str) -> list[str]:
    return sorted(re.findall(r"\{(\w+)", text))


def unused(keys: dict[str, str], source: str, templates: list[str]) -> list[str]:
    """The keys that aren't in the source, and fit none of the templates from which it builds keys."""
    built = re.compile("|".join(".*".join(map(re.escape, re.split(r"\$?\{.*?\}", text))) for text in templates))
    written = set(re.findall(r"""(?=["']([\w.-]+)["'])""", source))
    return [key for key in keys if re.sub(r"\.(one|other)$", "", key) not in written and not built.fullmatch(key)]


@pytest.mark.parametrize("part", ["first_visit", "later", "terminal"])
def test_translations_have_the_same_keys_and_placeholders(part: str) -> None:
    english = texts(part)
    portuguese = texts(part, "pt")
    assert len(english) > 200
    assert english.keys() == portuguese.keys()
    for key, text in english.items():
        assert placeholders(text) == placeholders(portuguese[key]), key


def test_no_key_of_the_web_client_is_in_both_parts() -> None:
    assert texts("first_visit").keys() & texts("later").keys() == set()


def test_every_key_in_the_source_has_a_text() -> None:
    """Keys that are built at run time are covered by the tests of their pages and commands."""
    joined = site().files["js/joined.js"].body.decode()
    without_later = joined + "".join(
        site().files[f"js/{name}.js"].body.decode() for name in ("operator/billing/stop_charge", "core/map/streets")
    )
    for source, known in (
        (without_later, served("first_visit")),
        (SCRIPTS, served("first_visit", "later")),
        (TERMINAL, texts("terminal").keys()),
    ):
        asked = set(re.findall(r"""(?:\bt|tableColumn|localizer|BadInput)\(\s*["']([\w.-]+)["']""", source))
        assert len(asked) > 100
        assert asked - known == set()


def test_the_web_client_uses_all_its_texts() -> None:
    templates = re.findall(r"`(\w+\.[\w.]*\$\{[^`]*|\$\{\w+\}\.\w+)`", SCRIPTS)
    assert unused(texts("first_visit") | texts("later"), SCRIPTS, templates) == []


def test_the_terminal_uses_all_its_texts() -> None:
    templates = re.findall(r"""f["'](\w+\.\{.*?\}\w*)["']""", TERMINAL)
    templates += [kind + ".{}" for kind in re.findall(r"""named\(["']([\w.]+)""", TERMINAL)]
    assert unused(texts("terminal"), TERMINAL, templates) == []


@pytest.mark.parametrize("language", ["en", "pt"])
def test_reasons_for_a_nodes_state_have_the_right_placeholders(language: str) -> None:
    for code in ReasonCode:
        assert set(placeholders(texts("later", language)[f"reason.{code}"])) == REASON_VALUES.get(code, set())


@pytest.mark.system
@pytest.mark.long
def test_a_browser_loads_the_other_language_only_when_it_is_chosen(network: WebNetwork, user: BrowserUser) -> None:
    page = user.open(network.client_1.url, language="pt-BR", expects=lambda text: "ERR_FAILED" in text)
    assert page.evaluate(LOADED) == ["pt.first_visit.json"]
    page.goto(f"{network.client_1.url}/#/operator/servers")
    page.wait_for_selector("h1 >> text=Servidores")
    assert page.evaluate(LOADED) == ["pt.first_visit.json", "pt.later.json"]

    page.route("**/texts/*", lambda route: route.abort())
    page.click("button[lang=en]")
    page.wait_for_selector(".toast.bad")
    assert page.get_attribute("html", "lang") == "pt-BR"

    page.unroute("**/texts/*")
    page.click("button[lang=en]")
    page.wait_for_selector("h1 >> text=Servers")
