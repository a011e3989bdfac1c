"""An operator's presses about points, sites, tariffs, groups and the company."""

from collections.abc import Callable
from typing import Any

from tests.nodes.web.car_park import time_ms
from tests.nodes.web.presses.scene import TARIFF, Press, Scene, about_record, asking, button, filling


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


def restore(scene: Scene) -> Press:
    scene.send("PATCH", f"points/{scene.far}", {"retired": True})
    view = f"operator/points/{scene.far}"
    return about_point(scene, view, lambda page: button(page, "Bring back"), {"retired_ms": None}, is_asked=False)


def create_point(scene: Scene) -> Press:
    def prepare(page: Any) -> Any:
        page.locator("#new-node").select_option("server2")
        page.locator("#new-name").fill(scene.name)
        return page.locator("form button[type=submit]")

    return Press("operator/points/new", prepare, lambda: [bool(scene.read(f"points/server2.{scene.name}?fresh=true"))])


def save_point(scene: Scene) -> Press:
    """The form shows a rival's price, since the user edits only the name."""
    name = f"renamed {scene.name}"
    prepare = filling(lambda page: button(page, "Save"), new__name=name)
    return about_point(scene, f"operator/points/{scene.far}", prepare, {"name": name}, is_asked=False)


def typing_price(scene: Scene, price: str) -> Callable[[Any], Any]:
    """Return the ``prepare`` that types into the far point's price field. A click beside the field saves the price."""

    def prepare(page: Any) -> Any:
        page.get_by_role("searchbox").first.fill(f"far {scene.name}")
        page.get_by_label(f"Price per kWh of near {scene.name}").wait_for(state="detached")
        page.get_by_label(f"Price per kWh of far {scene.name}").fill(price)
        return page.get_by_role("heading", level=1)

    return prepare


def type_price(scene: Scene) -> Press:
    return about_point(scene, "operator/points", typing_price(scene, "2.22"), {"price_per_kwh_minor": 222})


def exact_price(scene: Scene) -> tuple[str, dict[str, str]]:
    """Return a price with extra decimals, and the members of a point that has this price."""
    price = f"1.{int(scene.name[1:], 16) % 999:03}1"
    return price, {"tariff": f"kwh-{price.replace('.', '-')}-brl"}


def type_exact_price(scene: Scene) -> Press:
    """The page first makes a tariff, which is no effect that the user has asked for."""
    price, wish = exact_price(scene)
    return about_point(scene, "operator/points", typing_price(scene, price), wish, requests=2, is_keyed=False)


def save_exact_price(scene: Scene) -> Press:
    """The page first makes a tariff, which is no effect that the user has asked for."""
    price, wish = exact_price(scene)
    prepare = filling(lambda page: button(page, "Save"), new__price=price)
    return about_point(scene, f"operator/points/{scene.far}", prepare, wish, requests=2, is_keyed=False)


def assign_tariff(scene: Scene) -> Press:
    scene.send("PUT", f"tariffs/server2.{scene.name}", TARIFF)

    def prepare(page: Any) -> Any:
        found = asking("Assign", within=("li.card", scene.name))(page)
        page.get_by_label(f"far {scene.name}").check()
        return found

    return about_point(scene, "operator/tariffs/server2", prepare, {"tariff": scene.name})


def assign_tariff_to_site(scene: Scene) -> Press:
    scene.send("PUT", f"tariffs/server2.{scene.name}", TARIFF)

    def prepare(page: Any) -> Any:
        found = asking("Assign", within=("li.card", scene.name))(page)
        page.locator(f'[id="assign-site-server2.{scene.name}"]').check()
        return found

    rivals_body = {"name": f"{scene.name}!", "points": [scene.far]}
    return about_record(scene, "operator/tariffs/server2", prepare, scene.add_site(), rivals_body, tariff=scene.name)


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


def end_site_limit(scene: Scene) -> Press:
    site = scene.add_site(limit_w=22_000)

    def limit_to(limit_w: int) -> None:
        scene.send("PUT", f"{site}/limits/operator", {"limit_w": limit_w, "end_ms": time_ms(1, 8)})

    def prepare(page: Any) -> Any:
        return page.locator(".site", has_text=scene.name).get_by_role("button", name="End limit")

    limit_to(9_000)
    return Press(
        f"operator/points?site=server2.{scene.name}",
        prepare,
        lambda: [not scene.read(site)["grid_limits"]],
        lambda: limit_to(5_000),
        is_asked=False,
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


PRESSES = [
    take_out,
    put_back,
    retire,
    restore,
    create_point,
    save_point,
    type_price,
    type_exact_price,
    save_exact_price,
    assign_tariff,
    assign_tariff_to_site,
    change_company,
    delete_site,
    set_site_limit,
    end_site_limit,
    delete_from_catalog,
    delete_group,
]
