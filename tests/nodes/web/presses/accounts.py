"""The presses about a driver's account: cards, contact, mail, devices, block, erasure and import."""

import re
from collections.abc import Callable
from typing import Any

from tests.nodes.web.presses.scene import ONLY_AT_SOME, CompanyScene, Press, Scene, asking, button, filling
from tests.support.waiting import wait_until

PARTLY_IMPORTED = f"{ONLY_AT_SOME}|A part may have been imported"


def give_card(scene: Scene, driver_id: str) -> None:
    """Give the scene's card, whose number is the scene's name in capitals, to a driver at both nodes."""
    for node_id in scene.nodes:
        scene.send("PUT", f"cards/{scene.name.upper()}?node={node_id}", {"driver_id": driver_id})


def card_has(scene: Scene, **members: Any) -> list[bool]:
    """Return for each node whether it has the scene's card with these members."""
    pages = [scene.read(f"cards?node={node_id}&id_tag={scene.name.upper()}") for node_id in scene.nodes]
    return [any(members.items() <= card.items() for card in page["items"]) for page in pages]


def about_card(scene: Scene, prepare: Callable[[Any], Any], effects: Callable[[], list[bool]], **more: Any) -> Press:
    """Return a press on the driver's page that concerns the scene's card, which a rival gives to another driver."""
    view = f"operator/drivers/{scene.name}"
    return Press(view, prepare, effects, lambda: give_card(scene, "Rui"), is_keyed=False, partly=ONLY_AT_SOME, **more)


def add_card(scene: Scene) -> Press:
    prepare = filling(asking("Add card"), add__tag=scene.name)
    return about_card(scene, prepare, lambda: card_has(scene, driver_id=scene.name), is_asked=False)


def edit_card(scene: Scene) -> Press:
    def prepare(page: Any) -> Any:
        found = asking(f"Edit {scene.name.upper()}")(page)
        page.locator("#edit-at-once").select_option("several")
        return found

    give_card(scene, scene.name)
    return about_card(scene, prepare, lambda: card_has(scene, concurrent=True))


def block_card(scene: Scene) -> Press:
    def prepare(page: Any) -> Any:
        return page.get_by_role("switch", name=f"{scene.name.upper()} may charge")

    give_card(scene, scene.name)
    return about_card(scene, prepare, lambda: card_has(scene, status="BLOCKED"), is_asked=False)


def delete_card(scene: Scene) -> Press:
    give_card(scene, scene.name)
    prepare = asking(f"Delete {scene.name.upper()}")
    return about_card(scene, prepare, lambda: [not has_card for has_card in card_has(scene)])


def change_contact(scene: Scene) -> Press:
    paths = [f"contacts/{scene.name}?node={node_id}" for node_id in ("server1", "server2")]

    def write(number: str) -> None:
        for path in paths:
            scene.send("PATCH", path, {"staff_number": f"{scene.name}-{number}"})

    def prepare(page: Any) -> Any:
        page.get_by_text(re.compile(f"{scene.name}-1")).wait_for()
        return filling(asking("Change contact"), staff__number=f"{scene.name}-2")(page)

    write("1")
    return Press(
        f"operator/drivers/{scene.name}",
        prepare,
        lambda: [scene.has(path, staff_number=f"{scene.name}-2") for path in paths],
        lambda: write("3"),
        paths[1],
        is_keyed=False,
        partly=ONLY_AT_SOME,
    )


def choose_mail(scene: CompanyScene) -> Press:
    """The driver mutes one kind of mail, and a rival mutes another kind."""
    paths = [f"contacts/ana?node={node_id}" for node_id in scene.nodes]

    def mute(*kinds: str) -> None:
        for path in paths:
            scene.send("PATCH", path, {"email": f"{scene.name}@sol.example", "muted": kinds})

    mute()
    return Press(
        "mine",
        lambda page: page.locator("#mail-booked"),
        lambda: [scene.has(path, muted=["booked"]) for path in paths],
        lambda: mute("moved"),
        paths[1],
        is_asked=False,
        is_keyed=False,
        partly=ONLY_AT_SOME,
        role="driver",
    )


def accounts_at_nodes(scene: Scene) -> list[Any]:
    """Return the scene's driver as each node lists the driver, or an empty dictionary for a node that doesn't."""
    pages = [scene.read(f"drivers?like={scene.name}&node={node_id}") for node_id in scene.nodes]
    return [next(iter(page["items"]), {}) for page in pages]


def block_driver(scene: Scene, label: str = "Block") -> Press:
    def effects() -> list[bool]:
        return [account["blocked"] == (label == "Block") for account in accounts_at_nodes(scene)]

    give_card(scene, scene.name)
    return Press(f"operator/drivers/{scene.name}", asking(label), effects, is_keyed=False, partly=ONLY_AT_SOME)


def unblock_driver(scene: Scene) -> Press:
    unblocking = block_driver(scene, "Unblock")
    scene.send("POST", "blocks", {"driver_id": scene.name, "blocked": True})
    wait_until(lambda: not any(unblocking.effects()))
    return unblocking


def erase_driver(scene: Scene) -> Press:
    def prepare(page: Any) -> Any:
        button(page, "Erase driver").click()
        return page.locator("dialog .danger")

    def effects() -> list[bool]:
        return [not has_card for has_card in card_has(scene)]

    give_card(scene, scene.name)
    return Press(f"operator/drivers/{scene.name}", prepare, effects, is_keyed=False)


def delete_device(scene: CompanyScene) -> Press:
    """The device is an invitation that the far node has made, and that nobody has opened."""
    invitation = {"driver_id": scene.name, "is_new": True, "page_url": f"{scene.url}/ui/"}
    scene.send("POST", f"invitations?node={scene.far_node}", invitation)

    def effects() -> list[bool]:
        return [not any(account.get("devices") for account in accounts_at_nodes(scene))]

    return Press(f"operator/drivers/{scene.name}", asking("Withdraw"), effects, is_keyed=False)


def importing(**columns: str) -> Callable[[Any], Any]:
    """Return the ``prepare`` that chooses a table with one driver, and waits for the preview."""
    table = f"{','.join(columns)}\n{','.join(columns.values())}\n"

    def prepare(page: Any) -> Any:
        found = asking("Import drivers")(page)
        file = {"name": "drivers.csv", "mimeType": "text/csv", "buffer": table.encode()}
        page.locator("#import-file").set_input_files(file)
        page.get_by_text("New drivers: 1.").wait_for()
        return found

    return prepare


def import_drivers(scene: Scene) -> Press:
    """Each node gets a contact, a card and a group. An import only adds, so ``import_card`` has the rival."""
    email = f"{scene.name}@lua.example"

    def effects() -> list[bool]:
        contacts = [scene.has(f"contacts/{scene.name}?node={node_id}", email=email) for node_id in scene.nodes]
        groups = [scene.has(f"groups/{node_id}.{scene.name}", drivers=[scene.name]) for node_id in scene.nodes]
        return [*contacts, *card_has(scene, driver_id=scene.name), *groups]

    prepare = importing(name=scene.name, email=email, card=scene.name.upper(), group=scene.name)
    return Press("operator/drivers", prepare, effects, is_keyed=False, requests=6, partly=PARTLY_IMPORTED)


def import_card(scene: Scene) -> Press:
    return Press(
        "operator/drivers",
        importing(name=scene.name, card=scene.name.upper()),
        lambda: card_has(scene, driver_id=scene.name),
        lambda: give_card(scene, "Rui"),
        is_keyed=False,
        partly=PARTLY_IMPORTED,
    )


def import_and_invite(scene: CompanyScene) -> Press:
    email = f"{scene.name}@sol.example"

    def prepare(page: Any) -> Any:
        found = importing(name=scene.name, email=email)(page)
        page.locator("#import-invite").check()
        return found

    def effects() -> list[bool]:
        contacts = [scene.has(f"contacts/{scene.name}?node={node_id}", email=email) for node_id in scene.nodes]
        return [*contacts, email in scene.recipients]

    partly = f"{PARTLY_IMPORTED}|The mail failed"
    return Press("operator/drivers", prepare, effects, is_keyed=False, requests=3, partly=partly)


PRESSES = [
    add_card,
    edit_card,
    block_card,
    delete_card,
    change_contact,
    block_driver,
    unblock_driver,
    erase_driver,
    import_drivers,
    import_card,
]
COMPANY_PRESSES = [choose_mail, delete_device, import_and_invite]
