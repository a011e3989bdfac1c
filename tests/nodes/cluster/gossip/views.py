"""Example gossip messages, and the views that receive them."""

from typing import Any

from nodes.cluster.gossip.messages import encode_event
from nodes.cluster.gossip.view import View
from nodes.config import Limits
from nodes.domain.cluster import NodeState
from nodes.ports import Message
from tests.nodes.running import Client

NOW = 1_800_000_000_000
OWN = (3, 100)


def view(**limits: int) -> View:
    return View("server1", "recarga", Limits(**limits))


def availability(point_id: str = "server2.a", *, epoch: int = 1, seq: int = 1, **change: Any) -> Message:
    data = {
        "id": point_id,
        "name": "A",
        "location": {"lat": 1.0, "lon": 2.0, "address": None},
        "max_power_w": 22_000,
        "connector": None,
        "price_per_kwh_minor": 100,
        "currency": "BRL",
        "terms": {"no_show_s": 900},
        "status": "AVAILABLE",
        "maintenance": False,
        "fault": None,
        "next_free": {"start_ms": NOW, "end_ms": None},
        "session_id": None,
        "updated_ms": NOW,
        "as_of_ms": NOW + seq,
        "busy": [[NOW, NOW + 5]],
        "known_until_ms": None,
        **change,
    }
    return event(f"pontos/{point_id}/disponibilidade", data, subject=point_id, epoch=epoch, seq=seq)


def event(
    topic: str, data: Any, *, subject: str, node: str = "", epoch: int = 1, seq: int = 0, ver: int = 1
) -> Message:
    node = node or subject.partition(".")[0]
    payload = encode_event(
        type_="t",
        node=node,
        subject=subject,
        epoch=epoch,
        ver=ver,
        pointseq=seq,
        now_ms=NOW,
        data=data,
        cluster="recarga",
    )
    return Message(topic, payload)


def birth(node: str = "server2", *, epoch: int = 1, life: int = 1) -> Message:
    data = {"url": f"http://{node}:9000", "points": 1, "life": life, "sample": {"points": 0, "cells": []}}
    return event(f"recarga/recarga/{node}/birth", data, subject=node, epoch=epoch)


def death(node: str = "server2", *, epoch: int = 1, life: int = 1) -> Message:
    return event(f"recarga/recarga/{node}/death", {"life": life, "reason": "x"}, subject=node, epoch=epoch)


def hear(view: View, message: Message) -> str:
    """Pass a message to the view; return its outcome."""
    before = dict(view.counts)
    view.hear(message, OWN, NOW)
    return next(name for name, count in view.counts.items() if count != before.get(name, 0))


def met(view: View, node: str = "server2", *, epoch: int = 1) -> None:
    """Mark a node as met, as the membership does."""
    known = view.know(node)
    assert known is not None
    known.state = NodeState.ALIVE
    known.epoch = epoch


async def sees(client: Client, point_id: str, **facts: object) -> bool:
    """Whether the node's list shows the point so. (A request for the single point would be forwarded to its owner.)"""
    listed = (await client.get("/v1/points")).body["items"]
    return any(
        item["id"] == point_id and all(item.get(name) == value for name, value in facts.items()) for item in listed
    )
