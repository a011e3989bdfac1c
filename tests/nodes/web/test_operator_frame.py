"""The navigation around the operator's pages, the pieces that they share, and the page of servers."""

import pytest

from tests.nodes.web.browser_user import BrowserUser
from tests.nodes.web.network import WebNetwork

pytestmark = [pytest.mark.system, pytest.mark.long, pytest.mark.timeout(900)]

LOADED = "performance.getEntriesByType('resource').map(({ name }) => name.split('/js/').pop())"
PARTS = """async () => {
    const load = (name) => import(new URL(name, document.querySelector("script[type=module]").src));
    const names = ["joined.js", "core/address.js", "core/ui/data_table.js", "core/ui/filter_bar.js", "operator/parts/chart.js"];
    const [{ $preact: { h, render } }, { address }, { DataTable }, bar, { Chart }] = await Promise.all(names.map(load));
    function Parts() {
        const filters = bar.useFilters({}, { q: "" });
        const columns = [{ label: "Name", cell: (name) => name }, { label: "Size", cell: (name) => name.length }];
        const items = ["<b>a/b</b>", "Márcia"].filter((name) => name.includes(filters.values.q));
        const series = [{ label: "Now", kind: "bars" }, { label: "Before", kind: "bars", color: "busy" }];
        return [
            bar.filterBar(filters, bar.textFilter(filters, "q", "Find", { type: "search" })),
            h(DataTable, { label: "T", columns, items, keyOf: String, href: (name) => address("servers", name) }),
            h(Chart, { label: "Energy", series, data: [[1, 2, 3], [5, 7, null], [4, 6, 8]], formatY: (y) => `${y} kWh` }),
        ];
    }
    render(h(Parts), document.querySelector(".page").appendChild(document.createElement("div")));
}"""


def test_a_page_is_loaded_when_it_is_opened_and_has_an_address(network: WebNetwork, user: BrowserUser) -> None:
    page = user.open(network.client_1.url)
    assert [name for name in page.evaluate(LOADED) if "operator" in name or "_page" in name] == []
    page.goto(f"{network.client_1.url}/#/operator/servers")
    page.get_by_text("All 2 servers are running.").wait_for()
    page.locator(".node", has_text="server2").get_by_text("Up to date").wait_for()
    assert [name for name in page.evaluate(LOADED) if name.endswith("_page.js")] == ["operator/servers_page.js"]
    navigation = page.get_by_role("navigation", name="Operator's pages")
    navigation.get_by_role("link", name="Tariffs").click()
    page.wait_for_selector("h1:focus >> text=Tariffs and groups")
    page.go_back()
    page.wait_for_selector("h1:focus >> text=Servers")
    assert navigation.locator("[aria-current]").inner_text() == "Servers"
    assert page.title() == "Servers · Recarga"


def test_filters_are_in_the_address_and_rows_and_charts_show_their_values(
    network: WebNetwork, user: BrowserUser
) -> None:
    page = user.open(network.client_1.url, "/#/operator/servers", width=390, waits_for=".node")
    page.evaluate(PARTS)
    page.locator(".u-over").hover()
    page.wait_for_selector(".plot-keys >> text=7 kWh")
    assert page.locator(".plot td").all_text_contents()[-2:] == ["\N{EN DASH}", "8 kWh"]
    page.get_by_label("Find").fill("á")
    page.get_by_role("rowheader", name="<b>a/b</b>").wait_for(state="detached")
    assert page.url.endswith("#/operator/servers?q=%C3%A1")
    page.get_by_role("button", name="Clear filters").click()
    page.get_by_role("cell", name="10", exact=True).click()
    assert page.url.endswith("#/operator/servers/%3Cb%3Ea%2Fb%3C%2Fb%3E")
