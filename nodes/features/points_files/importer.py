"""Creates and changes a node's points as its points file says."""

import asyncio
import logging
from collections.abc import Iterable, Mapping
from dataclasses import fields, replace
from itertools import batched

from nodes.actors.node_actor import NodeActor
from nodes.domain.commands import ChangePoint, CreatePoint
from nodes.domain.ids import point_id
from nodes.domain.point import PointSpec
from nodes.errors import DeadlineExceeded, NodeBusy, PointBusy
from nodes.ports import Clock
from nodes.requests.request import Request
from nodes.responses.response import Response
from nodes.util.documents.table_cells import cell_text
from nodes.util.names import named

_log = logging.getLogger(__name__)
_POINTS_AT_ONCE = 200
"""Commands in flight at once: fewer than a journal segment holds, so that one fsync serves many."""
_TIMEOUT_MS = 60_000
"""Timeout of a command."""
_TRIES = 30
_AGAIN_S = 0.05
"""Pause between the ``_TRIES`` attempts of a command while the node is overloaded."""


class PointsImporter:
    """Imports the entries of a points file."""

    def __init__(self, node_actor: NodeActor, clock: Clock) -> None:
        self._node_actor = node_actor
        self._clock = clock

    async def import_points(
        self, entries: Iterable[tuple[str, PointSpec]], former: Mapping[str, PointSpec] | None = None
    ) -> tuple[int, int]:
        """Create new points, and change the points whose entry has changed.

        Takes slugs and descriptions with ``file_digest``; ``former`` has the descriptions that earlier versions read
        differently. Returns how many points were created and how many changed.
        """
        created = changed = 0
        todo: list[Request] = []
        kept: list[str] = []
        replaced: list[str] = []
        for slug, spec in entries:
            identifier = point_id(self._node_actor.config.node_id, slug)
            point = self._node_actor.point(identifier)
            if point is None:
                todo.append(Request(identifier, CreatePoint(spec), timeout_ms=_TIMEOUT_MS))
                created += 1
            elif point.spec.file_digest != spec.file_digest:
                edit = ChangePoint(spec=_edited(slug, point.spec, spec, (former or {}).get(slug, spec)))
                todo.append(Request(identifier, edit, timeout_ms=_TIMEOUT_MS))
                changed += 1
                replaced += (f"{identifier}: {name}" for name in _replaced(point.spec, edit.spec or spec))
                if edit.spec is not None and spec.tariff is not None and edit.spec.tariff is None:
                    kept.append(f"{identifier}: {spec.tariff}")
        if replaced:
            _log.info("edited entries of the points file replace what these points had (%s)", named(replaced))
        if kept:
            advice = "give them their tariffs with 'recarga tariff assign'"
            _log.warning("points keep the price per kWh that an earlier version read (%s); %s", named(kept), advice)
        at_once = min(_POINTS_AT_ONCE, self._node_actor.config.limits.requests_max)
        for requests in batched(todo, at_once):
            responses = await asyncio.gather(*map(self._import_one, requests))
            assert all(response.status in (200, 201) for response in responses), "a valid entry cannot be refused"
        return created, changed

    async def _import_one(self, request: Request) -> Response:
        """Execute a command; retry it if the node is overloaded."""
        for _ in range(_TRIES - 1):
            try:
                return await self._node_actor.handle(request)
            except (NodeBusy, PointBusy, DeadlineExceeded) as busy:
                if isinstance(busy, DeadlineExceeded) and busy.started:
                    raise
                await self._clock.sleep_s(_AGAIN_S)
        return await self._node_actor.handle(request)


def _replaced(known: PointSpec, edited: PointSpec) -> list[str]:
    """Return the fields that an edited entry overwrites, which an operator may have corrected in the meantime."""
    names = ("name", "location", "max_power_w", "connector", "currency", "terms")
    return [name for name in names if getattr(known, name) != getattr(edited, name)]


def _edited(slug: str, known: PointSpec, entry: PointSpec, former: PointSpec) -> PointSpec:
    """Return the new description of a point whose entry has a new digest. Usually that is the entry itself.

    If the file is unchanged and only a new version reads it differently, only the fields that are read differently are
    set. The other fields stay, including changes made through the API. OCPI files had time zones before points did. A
    price that is now read as a tariff stays, because an upgrade must not change what drivers pay.
    """
    for reading in (former, replace(former, time_zone=None), _as_spelt(former, known)):
        from nodes.features.points_files.points_file import digest_of  # the readers of all formats take long to import

        if known.file_digest == digest_of(slug, reading):
            names = (field.name for field in fields(PointSpec))
            changed = {name: value for name in names if (value := getattr(entry, name)) != getattr(reading, name)}
            if changed.pop("tariff", None) and "price_per_kwh_minor" not in changed:
                changed.pop("currency", None)
            changed["file_digest"] = entry.file_digest
            return replace(known, **changed)
    return entry


def _as_spelt(entry: PointSpec, known: PointSpec) -> PointSpec:
    """Return an entry with the stored name and address, where these differ only by the normalisation of cells."""
    if cell_text(known.name) == entry.name:
        entry = replace(entry, name=known.name)
    if cell_text(known.location.address or "") == entry.location.address:
        entry = replace(entry, location=replace(entry.location, address=known.location.address))
    return entry
