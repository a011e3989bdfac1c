"""What keeps programs for released versions of the laboratory working: its old names, and code that was replaced.

Nothing else imports this package, except to give its tables to the import hook of ``nodes.deprecated``.
"""

from types import ModuleType

from sim.deprecated._arguments import ARGUMENTS, REQUEST_ARGUMENTS
from sim.deprecated._members import MEMBERS
from sim.deprecated._modules import MODULES
from sim.deprecated._names import NAMES
from sim.deprecated._ports import PORTS
from sim.deprecated._removed import REMOVED


def _complete_store(module: ModuleType) -> None:
    from nodes.deprecated.store.reads import add_released_methods

    add_released_methods(module.VirtualStore)


TABLES: dict[str, object] = {
    "ADAPTERS": {"sim.worlds.virtual.store": _complete_store},
    "ARGUMENTS": ARGUMENTS,
    "MEMBERS": MEMBERS,
    "MODULES": MODULES,
    "NAMES": NAMES,
    "PORTS": PORTS,
    "REMOVED": REMOVED,
    "REQUEST_ARGUMENTS": REQUEST_ARGUMENTS,
}
