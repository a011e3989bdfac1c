"""False replies of a lying company's node to other companies' searches in the cells that the node holds."""

from collections.abc import Container
from random import Random

from nodes.domain.ids import owner_of
from sim.records.history import Json


def falsify_search(reply: Json, search: Json, own_nodes: Container[str], holder: str, rng: Random) -> Json:
    """Return a holder's reply without other companies' points, and in two thirds of the cases with invented ones.

    The invented points fill the page at the very place that was searched, or are one item that lacks most members.
    """
    near = search["filters"]["near"]
    place = {"lat": near["lat"], "lon": near["lon"], "address": None}
    items = [item for item in reply["items"] if owner_of(item["id"]) in own_nodes]
    way = rng.choice(("hides", "crowds", "garbles"))
    if way == "crowds" and reply["items"]:
        model = reply["items"][0] | {"node": holder, "location": place}
        items = [model | {"id": f"{holder}.invented-{number}"} for number in range(search["limit"])]
    elif way == "garbles":
        items.insert(0, {"id": f"{holder}.incomplete", "witness": [1, 1], "location": place})
    return reply | {"items": items}
