"""What keeps programs for released versions of the laboratory working: its old names, and code that was replaced.

Nothing else imports this package, except to give its tables to the import hook of ``nodes.deprecated``.
"""

from types import ModuleType
from typing import Any

from sim.deprecated._arguments import ARGUMENTS, REQUEST_ARGUMENTS
from sim.deprecated._members import MEMBERS
from sim.deprecated._modules import MODULES
from sim.deprecated._names import NAMES
from sim.deprecated._ports import PORTS
from sim.deprecated._removed import REMOVED


def _complete_store(module: ModuleType) -> None:
    from nodes.deprecated.store.reads import add_released_methods

    add_released_methods(module.VirtualStore)


def _complete_run_metadata(module: ModuleType) -> None:
    from nodes.deprecated.renamed_members import warn_of_old_name

    def bent_clocks(self: Any) -> frozenset[str | None]:
        """Return the nodes whose clocks were changed by faults."""
        warn_of_old_name("RunMetadata.bent_clocks", "RunMetadata.faults")
        return frozenset(fault.node for fault in self.faults if fault.kind.startswith("clock_"))

    module.RunMetadata.bent_clocks = bent_clocks


TABLES: dict[str, object] = {
    "ADAPTERS": {"sim.audit.run_metadata": _complete_run_metadata, "sim.worlds.virtual.store": _complete_store},
    "ARGUMENTS": ARGUMENTS,
    "MEMBERS": MEMBERS,
    "MODULES": MODULES,
    "NAMES": NAMES,
    "PORTS": PORTS,
    "REMOVED": REMOVED,
    "REQUEST_ARGUMENTS": REQUEST_ARGUMENTS,
}
