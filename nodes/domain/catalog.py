"""A node's named tariffs and groups of drivers. Each change makes a new version; no version ever changes."""

from dataclasses import dataclass

from nodes.domain.fields import Millis


@dataclass(frozen=True, slots=True, kw_only=True)
class TariffVersion:
    """A tariff as it was from ``created_ms`` until its next version."""

    id: str
    """Such as ``server1.standard.v3``."""
    name: str
    version: int
    definition: str | None
    """The tariff as JSON text. None: it was deleted."""
    groups: tuple[tuple[str, str], ...] = ()
    """Groups, each with the id of the version that its drivers pay by instead. A driver's first group counts."""
    created_ms: Millis
    created_by: str | None = None
    file_digest: str | None = None
    """Of the entry of the points file that it was last imported from."""


@dataclass(frozen=True, slots=True, kw_only=True)
class GroupVersion:
    """The drivers of a group from ``created_ms`` until its next version."""

    id: str
    name: str
    version: int
    drivers: tuple[str, ...] | None
    """Sorted. None: the group was deleted."""
    created_ms: Millis
    created_by: str | None = None
    file_digest: str | None = None
