"""The catalogue's bugs as they show in real processes within the seconds of a test."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import replace
from typing import Any

from sim.studies.planted_bugs import Change, PlantedBug, find


async def _append_slowly(original: Callable[..., Awaitable[None]], store: Any, batch: Any) -> None:
    await asyncio.sleep(2)
    await original(store, batch)


_SLOW_DISK = Change("nodes.store.sql_store:SqlStore.append", _append_slowly)
"""A real disk is too fast for a kill to fall between a reply and its commit."""


def live_bug(name: str) -> PlantedBug:
    """Return the bug of that name. Raises ``UnknownBug``."""
    bug = find(name)
    return replace(bug, changes=(*bug.changes, _SLOW_DISK)) if name == "reply-before-fsync" else bug
