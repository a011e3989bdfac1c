"""An operator's presses about agreements, disputes, outside parties and published locations."""

from collections.abc import Callable
from typing import Any
from uuid import uuid4

from tests.nodes.web.car_park import date_in
from tests.nodes.web.network import ask
from tests.nodes.web.presses.scene import ONLY_AT_SOME, CompanyScene, Press, Scene, asking, button, filling
from tests.support.waiting import wait_until

VIEW = "operator/partners"
BOTH_WAYS = {"accept_drivers": True, "send_drivers": True}
COMPANY = "company?node=server2"
UNUSED_ORIGIN = "https://party.example"
"""The origin of a party that is only invited, so that the node never calls it."""
ADDRESS = {"address": "Wilgenkade 3", "city": "Utrecht", "country": "NLD", "time_zone": "UTC"}


def agree(scene: CompanyScene, offline_cards_s: int = 0) -> None:
    """State Sol's terms for Lua at both of Sol's nodes."""
    for node_id in scene.nodes:
        scene.send("PUT", f"partners/server2?node={node_id}", BOTH_WAYS | {"offline_cards_s": offline_cards_s})


def about_agreement(scene: CompanyScene, prepare: Callable[[Any], Any], **terms: Any) -> Press:
    """Return a press that gives Sol's agreement with Lua these terms. A rival changes another term."""
    paths = [f"partners/server2?node={node_id}" for node_id in scene.nodes]

    def effects() -> list[bool]:
        return [terms.items() <= scene.read(path)["own"].items() for path in paths]

    agree(scene)
    return Press(VIEW, prepare, effects, lambda: agree(scene, 3_600), paths[1], is_keyed=False, partly=ONLY_AT_SOME)


def edit_agreement(scene: CompanyScene) -> Press:
    def prepare(page: Any) -> Any:
        page.get_by_text("with your server3").wait_for()
        found = asking("Change", within=("tr", "with your server1"))(page)
        page.locator("#offline_cards_s").select_option("86400")
        return found

    return about_agreement(scene, prepare, offline_cards_s=86_400)


def ending(row: str) -> Callable[[Any], Any]:
    """Return the ``prepare`` that presses End in the row with this text, and returns the question's answer."""

    def prepare(page: Any) -> Any:
        button(page.locator("tr", has_text=row), "End").click()
        return page.locator("dialog .danger")

    return prepare


def end_agreement(scene: CompanyScene) -> Press:
    return about_agreement(scene, ending("with your server3"), accept_drivers=False, send_drivers=False)


def owe_bill(scene: CompanyScene) -> str:
    """Let a driver of the far node charge at Lua, and return the id of the bill once the far node has a copy."""
    companies = scene.companies
    agree(scene)
    companies.send("lua", "PUT", f"partners/{scene.far_node}", BOTH_WAYS)
    start = {"driver_id": scene.name, "duration_s": 600}
    headers = {"Idempotency_Key": uuid4().hex, "Authorization": f"Bearer {scene.far_token}"}
    started = ask(f"{scene.far_url}/v1/points/server2.porto/start", "POST", start, **headers)
    assert started.status == 201, started.body
    companies.send("lua", "POST", f"sessions/{started.json['id']}/stop", {"energy_wh": 0})
    bill_id = str(companies.bill("lua", started.json["id"], 10_000)["id"])
    wait_until(lambda: owed_bill(scene, bill_id))
    return bill_id


def owed_bill(scene: CompanyScene, bill_id: str) -> Any:
    """Return the far node's copy of one of Lua's bills, or None."""
    statement = f"node={scene.far_node}&partner=server2&month={date_in(0)[:7]}"
    bills = scene.read(f"statements/bills?{statement}&side=payable&limit=200")["items"]
    return next((bill for bill in bills if bill["id"] == bill_id), None)


def about_dispute(scene: CompanyScene, label: str, before: str | None, after: str | None) -> Press:
    """Return a press that changes a dispute's reason, which is None without a dispute. A rival gives another reason."""
    bill_id = owe_bill(scene)

    def dispute(reason: str) -> None:
        scene.send("PUT", f"statements/disputes/{bill_id}?node={scene.far_node}", {"reason": reason})

    prepare = asking(label, within=("tr", scene.name))
    if before is not None:
        dispute(before)
    if after is not None:
        prepare = filling(prepare, dispute__reason=after)
    return Press(
        f"{VIEW}/server2?node={scene.far_node}",
        prepare,
        lambda: [owed_bill(scene, bill_id)["dispute"] == after],
        lambda: dispute("Wrong tariff"),
        is_keyed=False,
    )


def open_dispute(scene: CompanyScene) -> Press:
    return about_dispute(scene, "Dispute", None, "Too much")


def withdraw_dispute(scene: CompanyScene) -> Press:
    return about_dispute(scene, "Withdraw the dispute", "Too much", None)


def party_path(scene: Scene) -> str:
    """Return the path of the scene's outside party, which is ended after the scene, since a node has few places."""
    path = f"partners/{scene.name}?node=server2"
    scene.cleanup.callback(ask, f"{scene.url}/v1/{path}", "DELETE")
    return path


def is_invited(scene: Scene, path: str) -> bool:
    return bool(scene.read(path).get("ocpi", {}).get("state") == "invited")


def connecting(scene: Scene, **more: str) -> Callable[[Any], Any]:
    """Return the ``prepare`` that fills the form which invites the scene's outside party to ``server2``."""
    opening = asking("Connect an outside party", "server2")
    return filling(opening, party__id=scene.name, party__origins=UNUSED_ORIGIN, **more)


def connect_party(scene: Scene) -> Press:
    scene.send("PUT", COMPANY, {"party": "BR-LUA"})
    path = party_path(scene)
    return Press(VIEW, connecting(scene), lambda: [is_invited(scene, path)], is_keyed=False)


def connect_first_party(scene: Scene) -> Press:
    """The company has no party id yet, so the press saves one first. A rival changes the company."""
    path = party_path(scene)
    return Press(
        VIEW,
        connecting(scene, party__party="BR-NEW"),
        lambda: [scene.has(COMPANY, party="BR-NEW"), is_invited(scene, path)],
        lambda: scene.send("PUT", COMPANY, {"tax_number": scene.name}),
        COMPANY,
        is_keyed=False,
        requests=2,
        unversioned_requests=1,
        partly="id is saved",
    )


def end_party(scene: Scene) -> Press:
    """A rival invites the party again, on other terms."""
    scene.send("PUT", COMPANY, {"party": "BR-LUA"})
    path = party_path(scene)

    def invite(accept_drivers: bool) -> None:
        body = {"origins": [UNUSED_ORIGIN], "accept_drivers": accept_drivers}
        scene.send("POST", f"partners/{scene.name}/ocpi?node=server2", body)

    invite(accept_drivers=True)
    return Press(
        VIEW,
        ending(scene.name),
        lambda: [not is_invited(scene, path)],
        lambda: invite(accept_drivers=False),
        path,
        is_keyed=False,
    )


def about_location(scene: Scene, prepare: Callable[[Any], Any]) -> Press:
    """Return a press that puts the scene's location in Recife. A rival puts the location in Olinda."""
    path = f"locations/{scene.name}?node=server2"
    return Press(
        VIEW,
        prepare,
        lambda: [scene.read(path).get("definition", {}).get("city") == "Recife"],
        lambda: publish(scene, "Olinda"),
        path,
        is_keyed=False,
    )


def publish(scene: Scene, city: str) -> None:
    body = ADDRESS | {"city": city, "evses": [{"point_id": scene.far}]}
    scene.send("PUT", f"locations/{scene.name}?node=server2", body)


def publish_location(scene: Scene) -> Press:
    def prepare(page: Any) -> Any:
        typed = {f"location__{name}": text for name, text in (ADDRESS | {"id": scene.name, "city": "Recife"}).items()}
        found = filling(asking("Publish points", "server2"), **typed)(page)
        page.get_by_label(f"far {scene.name}").check()
        return found

    return about_location(scene, prepare)


def change_location(scene: Scene) -> Press:
    publish(scene, "Utrecht")
    return about_location(scene, filling(asking("Change", within=("tr", scene.name)), location__city="Recife"))


PRESSES = [connect_party, end_party, publish_location, change_location]
IRREVERSIBLE_PRESSES = [connect_first_party]
COMPANY_PRESSES = [edit_agreement, end_agreement, open_dispute, withdraw_dispute]
