"""The web client's files: folders, size, caching, and security headers."""

import gzip
import posixpath
import re
import time
from pathlib import Path

import pytest

import nodes.web
from nodes.web.files import site
from nodes.web.modules import join_modules, split_modules
from tests.nodes.web.browser_user import BrowserUser
from tests.nodes.web.network import WebNetwork, ask

STATIC = Path(nodes.web.__file__).parent / "static"
BYTES_MAX = 115_000
"""What a first visit loads at the most, as it goes over the wire."""
SCRIPTS = {
    name.removeprefix("js/"): asset.body.decode()
    for name, asset in site().files.items()
    if name.startswith("js/") and name != "js/joined.js"
}


def imported_by(name: str, pattern: str = r'"(\.[\w./]+\.js)"', source: str | None = None) -> set[str]:
    paths = re.findall(pattern, source or (STATIC / "js" / name).read_text())
    return {posixpath.normpath(f"{name}/../{path}") for path in paths if "vendor" not in path}


@pytest.mark.parametrize(("folder", "on_demand"), [("core", set()), ("operator", set()), ("driver", {"operator"})])
def test_a_folder_imports_only_itself_and_core(folder: str, on_demand: set[str]) -> None:
    """A driver's page loads an operator's buttons by ``import()``, when an operator looks at it."""
    names = [name for name in SCRIPTS if name.startswith(f"{folder}/")]
    assert names
    for name in names:
        at_once = imported_by(name, r'(?:from|import) "(\.[\w./]+\.js)"')
        assert {path.split("/")[0] for path in at_once} <= {"core", folder}, name
        assert {path.split("/")[0] for path in imported_by(name)} <= {"core", folder, *on_demand}, name


def test_a_first_visit_has_none_of_the_operators_code() -> None:
    joined = site().files["js/joined.js"].body.decode()
    assert not re.search(r"const \$(operator\S+|core\$ui\$page_parts|core\$map\$streets) = ", joined)


def test_scripts_create_no_html_and_use_no_other_server() -> None:
    """The policy forbids it as well, in browsers that support trusted types."""
    for name, text in SCRIPTS.items():
        assert not re.search(r"innerHTML|outerHTML|insertAdjacentHTML|document\.write|\beval\(|new Function", text), (
            name
        )
        assert name == "core/outside_links.js" or not re.search(r"https?://(?!www\.w3\.org/2000/svg)", text), name
        assert "sessionStorage" not in text, name
    assert [name for name, text in SCRIPTS.items() if "localStorage" in text] == ["core/settings.js"]


def test_the_size_of_a_first_visit_is_limited() -> None:
    here = site()
    files = re.findall(rf'="{here.version}/([^"]+)"', here.page.body.decode())
    assert len(files) <= 4
    files.append("texts/pt.first_visit.json")
    assert len(here.page.packed) + sum(len(here.files[name].packed) for name in files) < BYTES_MAX
    assert all(gzip.decompress(asset.packed) == asset.body for asset in here.files.values())


def test_all_scripts_and_styles_are_joined_or_loaded_later() -> None:
    """A file that the page or a module doesn't name would be missing in browsers."""
    files = {name: asset.body.decode() for name, asset in site().files.items()}
    loaded = set()
    waiting = ["joined.js"]
    while waiting:
        loaded.add(name := waiting.pop())
        waiting += imported_by(name, source=files[f"js/{name}"]) - loaded
    assert {
        "driver/billing/receipt_view.js",
        "operator/tariffs/tariffs_page.js",
        "operator/billing/bill_dialogs.js",
    } <= loaded
    for name in SCRIPTS.keys() - {"main.js"}:
        assert (f"const ${name.removesuffix('.js').replace('/', '$')} = " in files["js/joined.js"]) != (
            name in loaded
        ), name
    for path in STATIC.glob("*.css"):
        is_loaded_later = any(f'addStyles("{path.name}")' in files[f"js/{name}"] for name in loaded)
        assert (path.read_text() in files["joined.css"]) != is_loaded_later, path.name


def test_modules_that_are_loaded_later_share_the_joined_ones() -> None:
    modules = {
        "a": "export const one = 1;\n",
        "main": 'import { one } from "./a.js";\nimport("./b.js");\n',
        "b": 'import { one as first } from "./a.js";\nimport { two } from "./c.js";\n',
        "c": "export const two = 2;\n",
    }
    assert split_modules(modules, "main", "all") == {
        "all": join_modules(modules, "main") + "export { $a };\n",
        "b": 'import { $a } from "./all.js"; const { one: first } = $a;\nimport { two } from "./c.js";\n',
        "c": modules["c"],
    }


def test_paths_are_relative_to_the_module_that_has_them() -> None:
    modules = {
        "main": 'import { load } from "./core/a.js";\n',
        "core/a": 'export const load = () => [import("./map/a.js"), import("../../vendor/b.js")];\n',
        "core/map/a": 'import { load } from "../a.js";\n',
    }
    split = split_modules(modules, "main", "all")
    assert '[import("./core/map/a.js"), import("./../vendor/b.js")]' in split["all"]
    assert split["core/map/a"] == 'import { $core$a } from "../../all.js"; const { load } = $core$a;\n'


def test_joined_modules_lack_only_the_comments_on_lines_of_their_own() -> None:
    code = '/** a */ let one = "// b"; // c\nlet two = 2; /** d */\n'
    joined = join_modules({"a": f"// e\n{code}  /**\n   * f\n   */\n/** g */\n"}, "a")
    assert joined == f"await (async () => {{\n{code}}})();\n"


def test_joined_modules_see_what_they_import() -> None:
    """Forms that are not supported are rejected instead of giving a broken script."""
    a = "export const one = 1;\nexport async function two() {}\n"
    b = 'import { one as first, two } from "./a.js";\nlet three = 3;\n'
    assert join_modules({"a": a, "b": b}, "b") == (
        "const $a = (() => {\nconst one = 1;\nasync function two() {}\nreturn { one, two };\n})();\n"
        "await (async () => {\nconst { one: first, two } = $a;\nlet three = 3;\n})();\n"
    )
    for text in (
        "export let x = 1;\n",
        'import x from "./a.js";\n',
        "export default 1;\n",
        'export * from "./a.js";\n',
    ):
        with pytest.raises(ValueError, match="cannot be joined"):
            join_modules({"a": a, "b": text}, "b")
    with pytest.raises(ValueError, match="import each other"):
        join_modules({"a": 'import { b } from "./b.js";\n', "b": 'import { a } from "./a.js";\n'}, "a")


@pytest.mark.system
@pytest.mark.timeout(600)
@pytest.mark.parametrize("place", ["node", "web"])
def test_the_page_is_revalidated_and_its_files_are_immutable(network: WebNetwork, place: str) -> None:
    base = f"{network.server1.url}/ui/" if place == "node" else f"{network.client_1.url}/"
    page = ask(base)
    assert page.status == 200
    assert page.headers["Cache-Control"] == "no-cache"
    assert ask(base, If_None_Match=page.headers["ETag"]).status == 304
    paths = re.findall(r'(?:href|src)="([^"]+)"', page.body.decode())
    assert {path.split("/")[0] for path in paths} == {site().version}
    for path in paths:
        file = ask(base + path, Accept_Encoding="gzip")
        assert file.status == 200
        assert "immutable" in file.headers["Cache-Control"]
        assert file.headers["Content-Encoding"] == "gzip"
        assert gzip.decompress(file.body) == site().files[path.partition("/")[2]].body
    assert ask(f"{base}0123456789abcdef/app.css").headers["Cache-Control"] == "no-cache"
    assert ask(f"{base}{site().version}/nothing.js").status == 404
    assert ask(f"{base}{site().version}/../../routes.py").status == 404
    assert ask(f"{base}{site().version}/%2e%2e/%2e%2e/routes.py").status == 404


@pytest.mark.system
@pytest.mark.timeout(600)
@pytest.mark.parametrize("place", ["node", "web"])
def test_every_response_has_the_security_headers(network: WebNetwork, place: str) -> None:
    base = f"{network.server1.url}/ui/" if place == "node" else f"{network.client_1.url}/"
    for path in ("", f"{site().version}/app.css"):
        headers = ask(base + path).headers
        policy = headers["Content-Security-Policy"]
        assert "default-src 'self'" in policy
        assert "frame-ancestors 'none'" in policy
        assert "unsafe" not in policy
        assert "nosniff" in headers["X-Content-Type-Options"]


@pytest.mark.system
@pytest.mark.timeout(600)
def test_the_prefix_without_a_slash_redirects_to_the_page(network: WebNetwork) -> None:
    assert b"<title>Recarga" in ask(f"{network.server1.url}/ui").body


@pytest.mark.system
@pytest.mark.timeout(600)
def test_the_list_of_points_appears_within_three_seconds_on_slow_4g(network: WebNetwork, user: BrowserUser) -> None:
    """Chromium's "Slow 4G". Other tests may use the machine's cores, so the best of some visits counts."""
    slow = {"offline": False, "latency": 150, "downloadThroughput": 1.6e6 / 8, "uploadThroughput": 750e3 / 8}
    took_s = []
    while not took_s or (min(took_s) > 3 and len(took_s) < 5):
        page = user.open(network.client_1.url, waits_for="body")
        tools = page.context.new_cdp_session(page)
        tools.send("Network.enable")
        tools.send("Network.setCacheDisabled", {"cacheDisabled": True})
        tools.send("Network.emulateNetworkConditions", slow)
        began_s = time.monotonic()
        page.reload(wait_until="commit")
        page.wait_for_selector(".points .row")
        took_s.append(time.monotonic() - began_s)
    assert min(took_s) < 3, took_s
