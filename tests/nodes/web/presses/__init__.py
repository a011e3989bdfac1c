"""The presses that change something, each with records of its own, and with the way to see its effects at the nodes.

A press is a function that takes a ``Scene``, makes its records, and returns a ``Press``. Add a new press to the list at the
end of its subject's module. A press has no rival if its route takes no version; ``tests/nodes/api/test_late_edits.py``
lists those routes with their reasons.
"""

from collections.abc import Callable

from tests.nodes.web.presses import accounts, billing, bookings, driver, partners, points, stations
from tests.nodes.web.presses.scene import CompanyScene, Press, Scene

PRESSES: list[Callable[[Scene], Press]] = [
    *driver.PRESSES,
    *bookings.PRESSES,
    *points.PRESSES,
    *accounts.PRESSES,
    *stations.PRESSES,
    *billing.PRESSES,
    *partners.PRESSES,
]
"""The presses for two nodes of one company, without keys."""
COMPANY_PRESSES: list[Callable[[CompanyScene], Press]] = [*accounts.COMPANY_PRESSES, *partners.COMPANY_PRESSES]
"""The presses that need keys, another company or a mail server."""
IRREVERSIBLE_PRESSES: list[Callable[[Scene], Press]] = [*partners.IRREVERSIBLE_PRESSES]
"""The presses that a node allows only once, so that each scene needs new nodes."""
