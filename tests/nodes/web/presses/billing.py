"""An operator's presses about bills, about energy that fits no charge, and about the alert of a doubtful bill."""

from collections.abc import Callable
from typing import Any

from tests.nodes.charging_station import charge_without_a_point
from tests.nodes.web.presses.accounts import give_card
from tests.nodes.web.presses.scene import Press, Scene, asking, button, filling
from tests.nodes.web.presses.stations import add_station
from tests.support.waiting import wait_until


def bill_empty_charge(scene: Scene) -> str:
    """Have a charge of 0 Wh billed, and return the session's id."""
    session, _ = scene.start_charge()
    session_id = str(scene.send("POST", f"{session}/stop", {"driver_id": scene.name, "energy_wh": 0})["id"])
    wait_until(lambda: scene.read(f"bills?session_id={session_id}")["items"])
    return session_id


def issuing(first: Callable[[Any], Any]) -> Callable[[Any], Any]:
    """Return the ``prepare`` that gives a reason in the form that ``first`` fills, and goes on to the bill's preview."""

    def prepare(page: Any) -> Any:
        filling(first, bill__reason="Meter")(page).click()
        found = button(page, "Issue receipt")
        found.wait_for()
        return found

    return prepare


def is_billed(scene: Scene, **members: Any) -> bool:
    """Whether the scene's driver has a bill with these members that no other bill has replaced."""
    page = scene.read(f"bills?driver_id={scene.name}&current=true")
    assert not page["missing"]
    return any(members.items() <= bill.items() for bill in page["items"])


def correct_bill(scene: Scene) -> Press:
    view = f"operator/charges/{bill_empty_charge(scene)}"
    prepare = issuing(filling(asking("Correct"), bill__energy="2"))
    return Press(view, prepare, lambda: [is_billed(scene, energy_wh=2_000)], is_keyed=False)


def refund_bill(scene: Scene) -> Press:
    session_id = bill_empty_charge(scene)
    (bill,) = scene.read(f"bills?session_id={session_id}")["items"]
    scene.send("POST", f"bills/{bill['id']}/corrections", {"energy_wh": 1_000, "reason": "Meter"})
    prepare = issuing(filling(asking("Refund"), bill__amount="0.89"))
    return Press(f"operator/charges/{session_id}", prepare, lambda: [is_billed(scene, incl_minor=100)], is_keyed=False)


def report_unassigned_charge(scene: Scene) -> tuple[str, str]:
    """Have a station without points report 6,500 Wh. Return the station's path and its view."""
    path, view = add_station(scene)
    charge_without_a_point(scene.far_url, scene.name)
    wait_until(lambda: scene.read(path)["unassigned"])
    return path, view


def bill_unassigned_charge(scene: Scene) -> Press:
    def fill(page: Any) -> Any:
        found = filling(asking("Bill it"), bill__driver=scene.name)(page)
        page.locator("#bill-point").select_option(scene.far)
        return found

    give_card(scene, scene.name)  # the page would ask about an unknown name
    _, view = report_unassigned_charge(scene)
    return Press(view, issuing(fill), lambda: [is_billed(scene, energy_wh=6_500)], is_keyed=False)


def dismiss_unassigned_charge(scene: Scene) -> Press:
    path, view = report_unassigned_charge(scene)
    return Press(view, asking("Dismiss"), lambda: [not scene.read(path)["unassigned"]], is_keyed=False)


def dismiss_alert(scene: Scene) -> Press:
    """The alert is about the bill of a charge whose card is unknown."""

    def open_alerts() -> list[Any]:
        alerts = scene.read("alerts?node=server2")["items"]
        doubts = [alert for alert in alerts if alert["kind"] == "doubtful_bill"]
        return [doubt for doubt in doubts if doubt["details"]["station_id"] == scene.name]

    def prepare(page: Any) -> Any:
        page.locator(".alert-list").wait_for()
        page.locator(".alert-list ~ .older").evaluate_all("buttons => buttons.map((showAll) => showAll.click())")
        return asking("Dismiss", within=(".alert-list li", f"A bill of station {scene.name}"))(page)

    add_station(scene, connectors={"1": scene.far})
    charge_without_a_point(scene.far_url, scene.name)  # which has a point here
    wait_until(open_alerts)
    return Press("operator", prepare, lambda: [not open_alerts()], is_keyed=False)


PRESSES = [correct_bill, refund_bill, bill_unassigned_charge, dismiss_unassigned_charge, dismiss_alert]
