"""Who writes into stores: the events of a point, the way the node does."""

from nodes.domain.apply import apply_event
from nodes.domain.commands import Command
from nodes.domain.decide import decide
from nodes.domain.events import Event, PointCreated
from nodes.domain.point import Connector, Location, Point, PointSpec, Terms
from nodes.domain.refusals import Refusal
from nodes.ports import Batch, JournalEvent, Recovered, Store
from nodes.responses.response import CachedResponse, Response
from nodes.store.row_conversion import snapshot

NOW = 1_800_000_000_000
SPEC = PointSpec(
    name="Praça <b>& 東",
    location=Location(-8.063, -34.871, "Rua 'da' \"Aurora\""),
    max_power_w=50_000,
    connector=Connector.CHADEMO,
    price_per_kwh_minor=189,
    currency="EUR",
    terms=Terms(no_show_s=60),
    connector_label="CHAdeMO",
    file_digest="abc",
)


def applied(point: Point, event: Event, ver: int, now_ms: int, key: str | None = None) -> tuple[JournalEvent, object]:
    """Apply an event; return it as the journal passes it to the store, and its subject."""
    records = apply_event(point, event, now_ms, key)
    changed = [snapshot(record) for record in records]
    return JournalEvent(ver, point.epoch, point.id, point.seq, now_ms, event, key, changed), records[0]


def created(ver: int, point_id: str, epoch: int = 1, spec: PointSpec = SPEC) -> JournalEvent:
    return applied(Point(point_id, spec, epoch), PointCreated(spec), ver, NOW)[0]


class Author:
    """Writes the events of one point into a store."""

    def __init__(self, store: Store, recovered: Recovered, point_id: str = "server1.a") -> None:
        self.store = store
        self.ver = recovered.ver
        self.point = recovered.points.get(point_id) or Point(point_id, SPEC, recovered.epoch)

    def act(self, command: Command, now_ms: int, key: str | None = None) -> tuple[list[JournalEvent], object]:
        decision = decide(self.point, command, now_ms)
        assert not isinstance(decision, Refusal), decision
        stamped = []
        subject = None
        for event in decision:
            self.ver += 1
            entry, subject = applied(self.point, event, self.ver, now_ms, key)
            stamped.append(entry)
        return stamped, subject

    async def write(self, command: Command, now_ms: int, key: str | None = None) -> object:
        stamped, subject = self.act(command, now_ms, key)
        await self.store.append(Batch(events=stamped))
        return subject


def numbered_batch(number: int, after_ver: int) -> Batch:
    """Return a batch that makes three points and keeps one answer, all of which bear the number."""
    batch = Batch(responses=[CachedResponse(f"k{number}", "f", Response(201, b"{}"), NOW)])
    for offset in range(1, 4):
        batch.events.append(created(after_ver + offset, f"server1.p{number}-{offset}"))
    return batch
