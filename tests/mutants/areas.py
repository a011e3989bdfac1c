"""Which source files ``make mutants`` takes, and which tests have to miss their guards."""

from pathlib import Path

PACKAGES = ("nodes", "sim", "recarga")

PROTECTED = {
    "money": [
        "nodes/features/billing/corrections.py",
        "nodes/features/billing/issuer.py",
        "nodes/features/billing/lists.py",
        "nodes/features/billing/periods.py",
        "nodes/features/billing/service.py",
        "nodes/domain/billing/rules.py",
        "nodes/domain/billing/running_cost.py",
        "nodes/domain/billing/step_doubts.py",
        "nodes/domain/billing/usage.py",
        "nodes/domain/billing/wrong_times.py",
        "nodes/domain/clock_steps.py",
        "nodes/domain/leap_rules.py",
        "nodes/domain/partners",
        "nodes/domain/stations/starts.py",
        "nodes/domain/tariffs/pricing/calculator.py",
        "nodes/domain/tariffs/pricing/periods.py",
        "nodes/domain/tariffs/rules.py",
        "nodes/features/ocpi/cards.py",
        "nodes/features/ocpi/consent_history.py",
        "nodes/features/ocpi/late_consent.py",
        "nodes/features/ocpi/location_pushes.py",
        "nodes/features/ocpi/outbox.py",
        "nodes/features/ocpi/retry_queue.py",
        "nodes/features/ocpi/sessions.py",
        "nodes/features/ocpi/unlisted_cards.py",
        "nodes/features/partners",
        "nodes/features/series_files",
        "nodes/features/tariffs/catalog.py",
        "nodes/features/timekeeping",
        "nodes/util/trusted_clock.py",
    ],
    "restores": ["nodes/store/restores.py", "nodes/store/witness.py"],
    "the order of changes": [
        "nodes/actors/deadlines.py",
        "nodes/actors/idempotency_cache.py",
        "nodes/actors/mailbox.py",
        "nodes/actors/versions.py",
    ],
    "the fuse": [
        "nodes/features/site_power/client_link.py",
        "nodes/features/site_power/controller.py",
        "nodes/sites/decision.py",
        "nodes/features/site_power/limits.py",
        "nodes/features/site_power/link.py",
        "nodes/features/site_power/safety.py",
        "nodes/features/site_power/service.py",
        "nodes/features/site_power/slot.py",
        "nodes/features/site_power/station_link.py",
        "nodes/features/site_power/usage.py",
    ],
    "the lease": ["nodes/cluster/lease.py", "nodes/runtime/standby.py", "nodes/store/postgres/election.py"],
    "access": [
        "nodes/api/middleware/auth.py",
        "nodes/api/middleware/caller.py",
        "nodes/api/middleware/csrf.py",
        "nodes/auth/authenticator.py",
        "nodes/auth/doubted_time.py",
        "nodes/auth/grants.py",
        "nodes/auth/key_file.py",
        "nodes/auth/keys.py",
        "nodes/auth/permissions.py",
        "nodes/auth/rate_limits.py",
        "nodes/auth/revocations.py",
        "nodes/auth/tokens.py",
        "nodes/domain/drivers.py",
        "nodes/domain/mail.py",
        "nodes/domain/reservation_rules.py",
        "nodes/domain/waiting",
        "nodes/features/driver_files",
        "nodes/features/drivers/blocks.py",
        "nodes/features/drivers/invitations.py",
        "nodes/features/drivers/notices.py",
        "nodes/features/mail",
        "nodes/features/ocpi/client.py",
        "nodes/features/ocpi/commands.py",
        "nodes/features/ocpi/handshake.py",
        "nodes/features/ocpi/parties.py",
        "nodes/features/ocpi/routes/transport.py",
        "nodes/features/ocpi/token*.py",
        "nodes/features/waiting/choice.py",
        "nodes/features/waiting/entries.py",
        "nodes/features/waiting/moves.py",
    ],
    "what other nodes say": [
        "nodes/features/cells",
        "nodes/cluster/sender_guard.py",
        "nodes/cluster/foreign_nodes.py",
        "nodes/features/drivers/directory",
        "nodes/features/trips/replies.py",
    ],
    "verdicts": [
        "sim/audit/site_power/balance.py",
        "sim/studies/gate",
        "sim/city/site_power/battery_reserve.py",
        "sim/measure/site_power/balance",
        "sim/studies/outside/checks.py",
        "sim/studies/outside/gaps.py",
        "sim/studies/outside/model.py",
        "sim/studies/outside/record.py",
        "sim/studies/outside/recount.py",
        "sim/studies/outside/reporting/report.py",
        "sim/studies/outside/supply.py",
        "sim/studies/outside/windows.py",
        "sim/report/findings.py",
    ],
}
"""The source that the command takes without a path, by what it protects."""

_ACCESS_TESTS = ["nodes/auth", "nodes/features/drivers", "nodes/attacks", "nodes/features/timekeeping"]
_BILLING_TESTS = [
    "nodes/features/billing",
    "nodes/domain/billing",
    "nodes/domain/tariffs/test_rules.py",
    "nodes/features/tariffs/test_routes.py",
    "nodes/features/mail/test_kinds.py",
    "nodes/features/stations/transactions/test_bays.py",
    "nodes/features/stations/test_idle_fees.py",
    "nodes/features/stations/test_station_clock.py",
    "nodes/features/stations/test_signed_values.py",
    "nodes/attacks/test_group_prices.py",
]
_LEASE_TESTS = ["nodes/runtime/test_standby*.py", "nodes/cluster/test_lease*.py", "nodes/store/test_election*.py"]

FURTHER_TESTS = {
    "nodes/actors/versions.py": ["nodes/api/test_late_edits.py", "nodes/api/test_given_up_presses.py"],
    "nodes/actors": [
        "nodes/api/test_correcting_points.py",
        "nodes/api/test_locked_database.py",
        "nodes/api/test_moves.py",
        "nodes/api/test_points_and_sessions.py",
        "nodes/api/test_reservations.py",
        "nodes/features/billing/test_overlapping_changes.py",
        "nodes/features/tariffs",
        "nodes/features/timekeeping/test_held_charges.py",
        "nodes/features/timekeeping/test_leaps.py",
        "nodes/features/trips",
    ],
    "nodes/api/middleware": _ACCESS_TESTS,
    "nodes/auth": _ACCESS_TESTS,
    "nodes/features/billing": [*_BILLING_TESTS, "nodes/features/partners/test_bills.py"],
    "nodes/features/partners/books.py": ["nodes/features/ocpi/test_charges.py"],
    "nodes/clients/commands/statements.py": ["nodes/features/partners/test_commands.py"],
    "nodes/cluster/sender_guard.py": ["nodes/features/partners"],
    "nodes/cluster/lease.py": _LEASE_TESTS,
    "nodes/cluster/peers/circuit_breaker.py": ["nodes/contracts/test_breaker_contract.py"],
    "nodes/cluster/foreign_nodes.py": ["nodes/features/partners"],
    "nodes/domain/billing": _BILLING_TESTS,
    "nodes/domain/billing/step_doubts.py": ["nodes/features/timekeeping/test_stepped_clocks.py"],
    "nodes/domain/billing/time_doubt.py": ["nodes/features/stations/test_station_days.py"],
    "nodes/domain/billing/usage.py": ["nodes/domain/test_leap_rules.py", "nodes/features/timekeeping"],
    "nodes/domain/billing/wrong_times.py": ["nodes/domain/billing/test_wrong_times.py"],
    "nodes/domain/clock_steps.py": ["nodes/features/timekeeping/test_stepped_clocks.py"],
    "nodes/domain/drivers.py": _ACCESS_TESTS,
    "nodes/domain/leap_rules.py": ["nodes/features/timekeeping"],
    "nodes/domain/mail.py": ["nodes/features/waiting/test_repairs.py"],
    "nodes/domain/reservation_rules.py": _ACCESS_TESTS,
    "nodes/domain/tariffs": _BILLING_TESTS,
    "nodes/features/drivers": _ACCESS_TESTS,
    "nodes/runtime/http_web.py": ["nodes/features/alerts/test_way_out.py"],
    "nodes/runtime/standby.py": _LEASE_TESTS,
    "nodes/features/series_files": [
        "nodes/features/site_power/test_prices.py",
        "sim/city/site_power/test_site_series.py",
    ],
    "nodes/store/journal.py": ["nodes/actors", "nodes/api/test_locked_database.py"],
    "nodes/store/postgres/election.py": _LEASE_TESTS,
    "nodes/features/tariffs": [
        "nodes/attacks/test_group_prices.py",
        "nodes/features/billing/test_overlapping_changes.py",
    ],
    "nodes/features/trips/replies.py": ["nodes/features/partners"],
    "nodes/util/deadline_queue.py": ["nodes/actors/test_admission.py", "nodes/cluster/peers/test_queued_peers.py"],
    "nodes/util/trusted_clock.py": ["nodes/features/timekeeping"],
    "sim/audit/site_power/balance.py": ["sim/measure/test_balance.py", "sim/measure/test_site_battery.py"],
    "sim/city/site_power/battery_reserve.py": ["sim/measure/test_balance.py", "sim/measure/test_site_battery.py"],
    "sim/measure/faults": ["sim/report/conclusions/test_samples.py"],
    "sim/measure/limits": ["sim/own_code/test_own_figures.py", "sim/measure/faults/test_bystanders.py"],
    "sim/measure/own_figures.py": ["sim/own_code/test_own_figures.py"],
}
"""For source whose guards are also tested outside its mirrored folder: those tests, relative to ``tests``."""


class PathError(Exception):
    """A path names no source file or no test."""


def protected_sources():
    """Return the source files of ``PROTECTED``."""
    return source_files(path for patterns in PROTECTED.values() for path in _matches(Path(), patterns))


def source_files(paths):
    """Return the source files at or below the paths, relative to the project's root."""
    files = set()
    for path in paths:
        if not any(path.resolve().is_relative_to(Path(package).resolve()) for package in PACKAGES):
            raise PathError(f"{path} is not in one of the packages {', '.join(PACKAGES)}")
        found = _files_at(path.resolve().relative_to(Path.cwd()), "*.py")
        if not found:
            raise PathError(f"{path} is neither a Python file nor a folder with Python files")
        files.update(found)
    return sorted(files)


def tests_of(source):
    """Return the test files for a source file: those of its mirrored folder, and its ``FURTHER_TESTS``."""
    mirror = next(folder for folder in Path("tests", source).parents if folder.is_dir())
    places = [mirror]
    if source.is_relative_to("nodes/domain"):
        places.append(Path("tests/nodes", Path(source.parts[2]).stem))
    for path, patterns in FURTHER_TESTS.items():
        if source.is_relative_to(path):
            places += _matches(Path("tests"), patterns)
    return sorted({file for place in places for file in _files_at(place, "test_*.py")})


def _files_at(path, pattern):
    is_wanted_file = path.is_file() and path.match(pattern)
    return [path] if is_wanted_file else list(path.rglob(pattern))


def _matches(folder, patterns):
    paths = []
    for pattern in patterns:
        found = list(folder.glob(pattern))
        if not found:
            raise PathError(f"{folder / pattern} has moved: change it in tests/mutants/areas.py")
        paths += found
    return paths


def accepted_guards():
    """Return the names in ``accepted.txt``, where they are indented below their reason."""
    lines = Path(__file__).with_name("accepted.txt").read_text(encoding="utf-8").splitlines()
    return {line.strip() for line in lines if line.startswith(" ")}
