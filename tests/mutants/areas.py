"""The source that protects money, the fuse, the lease, access and what other nodes say, and the tests that have to miss its guards."""

from pathlib import Path


class Area:
    """Source files and test files, each given as patterns."""

    def __init__(self, name, sources, tests):
        self.name = name
        self.sources = _files(sources)
        self.tests = _files(tests)


def _files(patterns):
    files = []
    for pattern in patterns:
        found = sorted(Path().glob(pattern))
        assert found, f"{pattern} has moved: change it in tests/mutants/areas.py"
        files += found
    return files


def accepted_guards():
    """Return the names in ``accepted.txt``, where they are indented below their reason."""
    lines = Path(__file__).with_name("accepted.txt").read_text(encoding="utf-8").splitlines()
    return {line.strip() for line in lines if line.startswith(" ")}


AREAS = [
    Area(
        "billing",
        sources=[
            "nodes/billing/service.py",
            "nodes/billing/issuer.py",
            "nodes/billing/corrections.py",
            "nodes/billing/lists.py",
            "nodes/billing/periods.py",
            "nodes/domain/billing/rules.py",
            "nodes/domain/billing/running_cost.py",
            "nodes/domain/billing/usage.py",
            "nodes/domain/tariffs/rules.py",
        ],
        tests=[
            "tests/nodes/billing/test_*.py",
            "tests/nodes/tariffs/test_routes.py",
            "tests/nodes/domain/billing/test_usage*.py",
            "tests/nodes/domain/tariffs/test_rules.py",
            "tests/nodes/mail/test_kinds.py",
            "tests/nodes/stations/test_bays.py",
            "tests/nodes/stations/test_idle_fees.py",
            "tests/nodes/stations/test_station_clock.py",
            "tests/nodes/stations/test_signed_values.py",
            "tests/nodes/attacks/test_group_prices.py",
        ],
    ),
    Area(
        "sites",
        sources=[
            "nodes/sites/service.py",
            "nodes/sites/controller.py",
            "nodes/sites/client_link.py",
            "nodes/sites/link.py",
            "nodes/sites/station_link.py",
            "nodes/sites/safety.py",
            "nodes/sites/limits.py",
            "nodes/sites/decision.py",
            "nodes/sites/slot.py",
            "nodes/sites/usage.py",
        ],
        tests=["tests/nodes/sites/test_*.py"],
    ),
    Area(
        "standby",
        sources=["nodes/runtime/standby.py", "nodes/cluster/lease.py", "nodes/store/postgres/election.py"],
        tests=[
            "tests/nodes/runtime/test_standby*.py",
            "tests/nodes/cluster/test_lease*.py",
            "tests/nodes/store/test_election*.py",
        ],
    ),
    Area(
        "access",
        sources=[
            "nodes/auth/grants.py",
            "nodes/auth/authenticator.py",
            "nodes/auth/key_file.py",
            "nodes/auth/keys.py",
            "nodes/auth/permissions.py",
            "nodes/auth/rate_limits.py",
            "nodes/auth/revocations.py",
            "nodes/auth/tokens.py",
            "nodes/api/middleware/auth.py",
            "nodes/api/middleware/caller.py",
            "nodes/api/middleware/csrf.py",
            "nodes/drivers/blocks.py",
            "nodes/drivers/invitations.py",
            "nodes/drivers/notices.py",
            "nodes/domain/reservation_rules.py",
            "nodes/domain/drivers.py",
        ],
        tests=[
            "tests/nodes/auth/test_*.py",
            "tests/nodes/drivers/test_*.py",
            "tests/nodes/domain/test_moving.py",
            "tests/nodes/domain/test_terms.py",
            "tests/nodes/attacks/test_between_nodes.py",
            "tests/nodes/attacks/test_cookies.py",
            "tests/nodes/attacks/test_drivers.py",
            "tests/nodes/attacks/test_operators.py",
            "tests/nodes/attacks/test_strange_pages.py",
            "tests/nodes/attacks/test_tokens.py",
        ],
    ),
    Area(
        "partners",
        sources=[
            "nodes/partners/*.py",
            "nodes/cluster/guests.py",
            "nodes/domain/partners/*.py",
            "nodes/cluster/rivals.py",
            "nodes/trips/replies.py",
        ],
        tests=["tests/nodes/partners/test_*.py"],
    ),
    Area(
        "ocpi",
        sources=[
            "nodes/ocpi/cards.py",
            "nodes/ocpi/client.py",
            "nodes/ocpi/commands.py",
            "nodes/ocpi/handshake.py",
            "nodes/ocpi/outbox.py",
            "nodes/ocpi/parties.py",
            "nodes/ocpi/sessions.py",
            "nodes/ocpi/token*.py",
            "nodes/ocpi/routes/transport.py",
        ],
        tests=["tests/nodes/ocpi/test_*.py"],
    ),
    Area(
        "waiting",
        sources=["nodes/waiting/choice.py", "nodes/waiting/entries.py", "nodes/domain/waiting/*.py"],
        tests=["tests/nodes/waiting/test_*.py"],
    ),
    Area("mail", sources=["nodes/mail/*.py", "nodes/domain/mail.py"], tests=["tests/nodes/mail/test_*.py"]),
    Area(
        "series",
        sources=["nodes/series/*.py"],
        tests=[
            "tests/nodes/series/test_*.py",
            "tests/nodes/sites/test_prices.py",
            "tests/sim/fleet/test_site_series.py",
        ],
    ),
    Area("cells", sources=["nodes/cells/*.py"], tests=["tests/nodes/cells/test_*.py"]),
    Area("directory", sources=["nodes/drivers/directory/*.py"], tests=["tests/nodes/drivers/test_directory*.py"]),
    Area(
        "balance",
        sources=["sim/measure/balance/*.py", "sim/audit/balance.py", "sim/fleet/battery_reserve.py"],
        tests=["tests/sim/measure/test_balance.py", "tests/sim/measure/test_site_battery.py"],
    ),
]
