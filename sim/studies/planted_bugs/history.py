"""Bugs in the archiving of old history."""

from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING

from sim.records.history import Json
from sim.studies.planted_bugs.planting import planted_bug

if TYPE_CHECKING:
    from nodes.domain.history.retention import Period
    from nodes.features.history.archive_folder import ArchiveFolder
    from nodes.features.history.archiver import Archiver

_TRIMMING: dict[str, Json] = {"network": {"keep_history_s": 120}, "virtual": {"archive_fault_share": 0.05}}


@planted_bug(
    "nodes.features.history.archiver:Archiver._archive",
    "P2",
    budget_seeds=5,
    scenario=("takeover",),
    settings=_TRIMMING,
)
async def removed_before_durable(
    original: Callable[..., Awaitable[None]], self: Archiver, folder: ArchiveFolder, period: Period
) -> None:
    """Archived rows are removed from the database although the archive file was never synced.

    Reported as ``archive-incomplete``.
    """
    folder.sync = lambda draft: None  # type: ignore[method-assign]  # noqa: ARG005
    await original(self, folder, period)
