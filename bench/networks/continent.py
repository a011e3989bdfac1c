"""A script that stands in for the other nodes of a large network: their retained messages, and their responses over HTTP."""

import heapq
import socket
import threading
import time
from bisect import bisect_left, bisect_right
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import cache
from itertools import accumulate, islice
from pathlib import Path
from random import Random
from typing import NamedTuple

import orjson
import uvicorn
from fastapi import FastAPI, Request, Response

from bench.servers import ServerError
from bench.serving import uvicorn_config
from nodes.cluster.gossip.messages import encode_event
from nodes.cluster.gossip.replication_responses import PointsHash
from nodes.cluster.gossip.topics import Kind, node_topic, point_topic
from nodes.core.point_search.places import Coordinates, Near, Places, squared_chord
from nodes.domain.cells import DEPTH, SAMPLE_MAX, WORLD, Area, Sample, cell_at
from nodes.domain.cluster import NodeState
from nodes.domain.ids import owner_of
from nodes.domain.json_object import Json
from nodes.domain.point import Connector, Location, Point, PointSpec
from nodes.features.cells.placement import Placement
from nodes.features.cells.results import HELD_SEARCH, HeldSearch
from nodes.requests.claims import PING_PAYLOAD, Claim, PingPayload
from nodes.responses.record_json import availability_json

REAL = "node000"
"""The node that the script does not stand in for."""
_CITIES = 400
_IN_CITIES = 0.75
_VERSION = (1, 1)


class Spot(NamedTuple):
    """A point and where it is."""

    id: str
    lat: float
    lon: float
    cell: int


def anywhere(rng: Random) -> Coordinates:
    """Return a place between Lisbon and Helsinki."""
    return rng.uniform(37, 61), rng.uniform(-9, 27)


def scatter(nodes: int, points: int) -> dict[str, list[Spot]]:
    """Return each node's points, sorted by id. Cities' sizes follow Zipf's law, and a node prefers those near its own."""
    rng = Random(1)
    cities = [anywhere(rng) for _ in range(_CITIES)]
    sizes = [1 / rank for rank in range(5, _CITIES + 5)]
    owned: dict[str, list[Spot]] = {}
    for number, home in enumerate(rng.choices(cities, sizes, k=nodes)):
        away_m = (Near(*home, 0).distance_m(*city) for city in cities)
        weights = list(accumulate(size / (200_000 + each) ** 2 for size, each in zip(sizes, away_m, strict=True)))
        spots = owned[f"node{number:03}"] = []
        for index, (lat, lon) in enumerate(rng.choices(cities, cum_weights=weights, k=points)):
            degrees = 0.06 if rng.random() < _IN_CITIES else 1.0
            place = round(rng.gauss(lat, degrees), 6), round(rng.gauss(lon, 1.5 * degrees), 6)
            spots.append(Spot(f"node{number:03}.p{index:06}", *place, cell_at(*place)))
    return owned


def write_points(file: Path, spots: Sequence[Spot]) -> Path:
    """Write the points file of a real node; return its path."""
    same = {"max_power_w": 22_000, "connector": "IEC_62196_T2", "price_per_kwh_minor": 189}
    points = [
        {"id": spot.id.partition(".")[2], "name": spot.id, "location": {"lat": spot.lat, "lon": spot.lon}, **same}
        for spot in spots
    ]
    file.write_bytes(orjson.dumps({"points": points}))
    return file


class Continent:
    """All nodes but ``REAL``. As a holder, each responds only for the cells that the placement gives it."""

    def __init__(self, owned: dict[str, list[Spot]]) -> None:
        self.requests: Counter[str] = Counter()
        """Received so far, by the last part of the path."""
        self._owned = owned
        self._samples = {node: _sample(spots) for node, spots in owned.items()}
        self._placement = Placement(tuple(sorted(self._samples.items())))
        self._spots = {spot.id: spot for spots in owned.values() for spot in spots}
        by_cell = sorted(self._spots.values(), key=lambda spot: spot.cell)
        self._places = {cell: _places_in(cell, by_cell) for cell in self._placement.holders}
        self._fed = cache(self._points_in)
        self._fed_hashes: dict[str, str] = {}
        self._now_ms = time.time_ns() // 1_000_000
        spec = PointSpec("Point", Location(0, 0), 22_000, Connector.IEC_62196_T2, 189)
        self._template = availability_json(Point(f"{REAL}.p", spec, 1), self._now_ms, 1) | {"witness": _VERSION}

    def publish(self, broker: int, port: int) -> None:
        """Have the broker retain all births and points. Raw packets of MQTT 3.1.1: a client library would take minutes."""
        with socket.create_connection(("127.0.0.1", broker)) as connection, connection.makefile("rwb") as stream:
            stream.write(_packet(0x10, _text("MQTT") + b"\x04\x02\x00\x78" + _text("continent")))
            for node, spots in self._owned.items():
                if node != REAL:
                    birth = {"url": f"http://127.0.0.1:{port}/{node}", "points": len(spots), "life": 1}
                    birth["sample"] = self._samples[node]._asdict()
                    stream.write(self._retained(node_topic("recarga", node, Kind.BIRTH), node, birth))
                    for spot in spots:
                        topic = point_topic(spot.id, Kind.AVAILABILITY)
                        stream.write(self._retained(topic, spot.id, self._state(spot)))
            stream.write(_packet(0xC0, b""))  # the broker answers this ping when it has taken all
            stream.flush()
            if stream.read(6) != b"\x20\x02\x00\x00\xd0\x00":
                raise ServerError("the broker has not taken the retained messages")

    @contextmanager
    def serving(self, port: int) -> Iterator[None]:
        """Respond for the nodes, each below ``/{node}``, for the duration of the block."""
        app = FastAPI()
        app.add_route("/{node}/v1/{what}", self._respond, ["GET", "POST"])
        server = uvicorn.Server(uvicorn_config(app, port))
        thread = threading.Thread(target=server.run)
        thread.start()
        try:
            while not server.started and thread.is_alive():
                time.sleep(0.01)
            yield
        finally:
            server.should_exit = True
            thread.join()

    def held(self, node: str, search: HeldSearch) -> Json:
        """Return the first page of a search near a place, in the cells that are asked for."""
        near = search.filters.near
        if near is None or not all(node in self._placement.holders_of(cell) for cell in search.cells):
            return {"items": [], "next_cursor": None, "lacks": None}
        # A small circle names only a part of a cell.
        held = {cell >> splits for cell in search.cells for splits in range(DEPTH + 1)} & self._places.keys()
        in_cells = (map(self._spots.__getitem__, self._places[cell].nearest(near)) for cell in held)
        nearest = heapq.merge(*in_cells, key=lambda spot: squared_chord(near, spot.lat, spot.lon))
        page = list(islice(nearest, search.limit))
        items = [self._state(spot) | {"distance_m": round(near.distance_m(spot.lat, spot.lon))} for spot in page]
        return {"items": items, "next_cursor": next(nearest, None) and page[-1].id, "lacks": []}

    def snapshot(self, node: str, area: Area, after: str, limit: int) -> Json:
        """Return a page of a node's points in an area."""
        spots, _ = self._fed(node, area)
        first = bisect_right(spots, after, key=lambda spot: spot.id)
        page = spots[first : first + limit]
        following = page[-1].id if first + limit < len(spots) else None
        return self._position(node, area) | {"items": list(map(self._state, page)), "next_after": following}

    async def _respond(self, http: Request) -> Response:
        node = http.path_params["node"]
        what = http.path_params["what"]
        query = http.query_params
        self.requests[what] += 1
        area = Area.of(int(each) for each in query["cells"].split(",") if each) if "cells" in query else WORLD
        match what:
            case "ping":
                count = len(self._owned[node])
                claim = Claim(node, NodeState.ALIVE, 1, 0, f"{http.base_url}{node}")
                fed_hash = self._fed_hashes.get(node, "")
                payload = PingPayload(claim, count, count, fed_hash, "", 0, sample_hash=self._samples[node].hash)
                body = PING_PAYLOAD.dump_python(payload, mode="json")
            case "journal":
                body = self._position(node, area) | {"items": [], "points": [], "next_after": None}
            case "snapshot":
                body = self.snapshot(node, area, query.get("after", ""), int(query["limit"]))
            case "held-points":
                body = self.held(node, HELD_SEARCH.validate_json(await http.body()))
            case "attested":
                body = {"of": query["of"], "epoch": 0, "ver": 0, "vouched": False}
            case _:
                return Response(status_code=404)
        return Response(orjson.dumps(body), media_type="application/json")

    def _points_in(self, node: str, area: Area) -> tuple[list[Spot], str]:
        spots = [spot for spot in self._owned[node] if area.covers(spot.cell)]
        points_hash = PointsHash()
        for spot in spots:
            points_hash.set(spot.id, _VERSION)
        return spots, points_hash.text

    def _position(self, node: str, area: Area) -> Json:
        count = len(self._owned[node])
        sample = self._samples[node]._asdict()
        position = {"node": node, "epoch": 1, "life": 1, "head_ver": count, "count": count, "sample": sample}
        self._fed_hashes[node] = self._fed(node, area)[1]
        return position | {"points_hash": self._fed_hashes[node]}

    def _state(self, spot: Spot) -> Json:
        location = {"lat": spot.lat, "lon": spot.lon, "address": None}
        return self._template | {"id": spot.id, "node": owner_of(spot.id), "name": spot.id, "location": location}

    def _retained(self, topic: str, subject: str, data: Json) -> bytes:
        node = owner_of(subject)
        kind = topic.rpartition("/")[2]
        ver = len(self._owned[node])
        event = encode_event(
            type_=kind, node=node, subject=subject, epoch=1, ver=ver, pointseq=1, now_ms=self._now_ms, data=data
        )
        return _packet(0x31, _text(topic) + event)


def _sample(spots: Sequence[Spot]) -> Sample:
    """Return the sample that a node with these points takes."""
    cells = sorted(spot.cell for spot in spots)
    count = min(len(spots), SAMPLE_MAX)
    return Sample(len(cells), tuple(cells[(2 * each + 1) * len(cells) // (2 * count)] for each in range(count)))


def _places_in(cell: int, by_cell: Sequence[Spot]) -> Places:
    splits_left = DEPTH + 1 - cell.bit_length()
    places = Places()
    first, end = (bisect_left(by_cell, each << splits_left, key=lambda spot: spot.cell) for each in (cell, cell + 1))
    for spot in by_cell[first:end]:
        places.put(spot.id, spot.lat, spot.lon)
    return places


def _text(text: str) -> bytes:
    return len(text).to_bytes(2) + text.encode()


def _packet(first: int, body: bytes) -> bytes:
    head = [first]
    length = len(body)
    while length > 127:
        length, digit = divmod(length, 128)
        head.append(digit | 128)
    return bytes([*head, length]) + body
