"""Import paths, names, members and arguments of the release that have changed since, and what keeps them working.

``import nodes.catalogue``, ``from nodes.actors.server import Server``, ``node.greet()`` and ``Mailbox(..., gate=journal)``
go on working: an import hook finds the present names in the tables below, and a ``DeprecationWarning`` says what to write
instead. ``docs/compatibility.md`` states the promise; ``tests/test_released_names.py`` walks everything released.

Modules are changed when they are loaded, so that a program pays only for those that it uses. Present names cost nothing,
except that a function with renamed arguments is wrapped; ``REQUEST_ARGUMENTS`` avoids that for those that every request calls.
"""

import sys
import warnings
from collections.abc import Callable, Sequence
from functools import cache, partial, wraps
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from operator import attrgetter
from types import ModuleType
from typing import Any


def install() -> None:
    """Let this process import released paths. Called by the packages ``nodes`` and ``sim``; a second call does nothing."""
    if not any(isinstance(finder, _ReleasedPaths) for finder in sys.meta_path):
        sys.meta_path.insert(0, _ReleasedPaths())


def find_released(module: str, name: str) -> tuple[str, str] | None:
    """Return the present module and name of a released one; None when it was not released, or is in ``REMOVED``."""
    if f"{module}:{name}" in REMOVED:
        return None
    moved = NAMES.get(module, {}).get(name)
    if moved is not None:
        target, _, new_name = moved.rpartition(":")
        return target or MODULES.get(module, module), new_name or name
    return (MODULES[module], name) if module in MODULES else None


@cache
def accept_released_methods(cls: type, port: type) -> None:
    """Let a class implement a port with methods that have their released names. Call it where a program passes an object in."""
    for old, member in vars(port).items():
        if isinstance(member, _ReleasedMember) and not hasattr(cls, member.successor) and hasattr(cls, old):
            setattr(cls, member.successor, _Override(old))


# Modules and their names


class _ReleasedPaths:
    """Finds released modules that have moved, and those of which something was renamed: a ``MetaPathFinder``.

    It does not derive from that class, whose module ``importlib.abc`` takes longer to import than this one.
    """

    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """See ``MetaPathFinder.find_spec``."""
        if fullname in MODULES:
            return ModuleSpec(fullname, _MovedModule(), is_package=True)  # type: ignore[arg-type] # no base class, as above
        if not any(fullname in table for table in (NAMES, MEMBERS, ARGUMENTS, POSITIONS)):
            return None
        found = PathFinder.find_spec(fullname, path, target)
        if found is not None and found.origin is not None:
            found.loader = _PresentModule(fullname, found.origin)
        return found


class _MovedModule:
    """Loads a module that exists no more: every attribute is looked up in the tables."""

    def create_module(self, spec: ModuleSpec) -> None:
        """Let the import system create an empty module."""

    def exec_module(self, module: ModuleType) -> None:
        """Give the module its ``__getattr__``."""
        module.__dict__["__getattr__"] = partial(_released_attribute, module.__name__)


class _PresentModule(SourceFileLoader):
    """Loads a present module, and adds what was renamed in it."""

    def exec_module(self, module: ModuleType) -> None:
        """Run the module; then add members, arguments, and a ``__getattr__`` for the names."""
        super().exec_module(module)
        name = module.__name__
        for class_names, renamed in MEMBERS.get(name, {}).items():
            for class_name in class_names.split():
                _add_members(getattr(module, class_name), renamed)
        for class_name, order in POSITIONS.get(name, {}).items():
            _add_positions(getattr(module, class_name), order.split())
        _add_arguments(module, ARGUMENTS.get(name, {}))
        module.__dict__.setdefault("__getattr__", partial(_released_attribute, name))


def _released_attribute(module: str, name: str) -> object:
    """Module ``__getattr__``: return what a released name of a module stands for today."""
    found = None if name.startswith("__") else find_released(module, name)
    if found is None:
        raise AttributeError(f"module {module!r} has no attribute {name!r}")
    target, new_name = found
    _add_request_arguments(target)
    try:
        value = getattr(import_module(target), new_name)
    except AttributeError:
        raise AttributeError(f"module {module!r} has no attribute {name!r}") from None
    _warn(f"{module}.{name}", f"{target}.{new_name}")
    return value


def _warn(old: str, new: str) -> None:
    """Warn the program that called the function that calls this one."""
    warnings.warn(f"{old} is deprecated: use {new}", DeprecationWarning, stacklevel=3)


# Members of classes


class _ReleasedMember:
    """A renamed method or attribute under its released name."""

    def __init__(self, name: str, successor: str) -> None:
        self.successor = successor
        self._name = name

    def __get__(self, instance: object, owner: type) -> Any:
        _warn(self._name, self.successor)
        found: Any = owner if instance is None else instance
        overriding = [each for each in owner.__mro__ if isinstance(vars(each).get(self.successor), _Override)]
        if overriding:  # its method has called ``super()``
            found = super(overriding[-1], found)
        return getattr(found, self.successor)

    def __set__(self, instance: object, value: object) -> None:
        _warn(self._name, self.successor)
        setattr(instance, self.successor, value)


class _Override(property):
    """The present name of a method in a class that implements it under its released name."""

    def __init__(self, released_name: str) -> None:
        super().__init__(attrgetter(released_name))


def _add_members(owner: Any, renamed: dict[str, str]) -> None:
    """Add the released names of a class's members. A subclass may override them under these names, too."""

    def init_subclass(cls: Any, /, **options: Any) -> None:
        super(owner, cls).__init_subclass__(**options)
        for old, new in renamed.items():
            if old in vars(cls) and new not in vars(cls):
                setattr(cls, new, _Override(old))

    for old, new in renamed.items():
        setattr(owner, old, _ReleasedMember(f"{owner.__name__}.{old}", new))
    owner.__init_subclass__ = classmethod(init_subclass)


# Arguments


def _add_arguments(module: ModuleType, functions: dict[str, dict[str, str]]) -> None:
    """Let functions of a module take arguments under their released names, too."""
    for names, renamed in functions.items():
        for name in names.split():
            class_name, _, function_name = name.rpartition(".")
            owner = getattr(module, class_name) if class_name else module
            setattr(owner, function_name, _with_released_arguments(name, getattr(owner, function_name), renamed))


@cache
def _add_request_arguments(module: str) -> None:
    """Do so for ``REQUEST_ARGUMENTS``, when a program uses a released name that leads to the module."""
    if module in REQUEST_ARGUMENTS:
        _add_arguments(import_module(module), REQUEST_ARGUMENTS[module])


def _with_released_arguments(name: str, function: Callable[..., Any], renamed: dict[str, str]) -> Callable[..., Any]:
    """Return the function, which also takes its renamed arguments under their old names."""

    @wraps(function)
    def call(*positional: Any, **named: Any) -> Any:
        if not named:
            return function(*positional)
        for old, new in renamed.items():
            if old in named:
                _warn(f"{name}({old}=)", f"{new}=")
                named |= dict.fromkeys(new.split(), named.pop(old))
        return function(*positional, **named)

    return call


def _add_positions(record: Any, order: list[str]) -> None:
    """Let the arguments of a dataclass be given by position, in their released order."""
    from dataclasses import field, fields, make_dataclass

    present = {each.name: each for each in fields(record)}
    ordered = [
        (name, object, field(default=present[name].default, default_factory=present[name].default_factory))
        for name in dict.fromkeys([*order, *present])
    ]
    in_order: Any = make_dataclass(record.__name__, ordered, repr=False, eq=False)
    record.__init__ = in_order.__init__


_MOVED: dict[str, str] = {
    "nodes": (
        "nodes.clients.problem_words nodes.documents.json_text nodes.documents.yaml_scalars "
        "nodes.documents.yaml_text sim.audit.planted_bugs.books sim.audit.planted_bugs.bounds "
        "sim.audit.planted_bugs.calendars sim.audit.planted_bugs.durability sim.audit.planted_bugs.gossip "
        "sim.audit.planted_bugs.keys sim.audit.planted_bugs.membership sim.audit.planted_bugs.moves "
        "sim.audit.planted_bugs.ownership sim.audit.planted_bugs.progress sim.audit.planted_bugs.reading "
        "sim.audit.planted_bugs.time_passing sim.audit.planted_bugs.trips"
    ),
    "nodes.actors.answers": "nodes.actors.outcome",
    "nodes.actors.idempotency_cache": "nodes.actors.answer_book",
    "nodes.actors.mailbox": "nodes.actors.envelope nodes.actors.hesitant_gate",
    "nodes.actors.node_actor": "nodes.actors.server",
    "nodes.actors.point_actor": "nodes.actors.point_lock",
    "nodes.actors.timers": "nodes.actors.alarms",
    "nodes.api.middleware.auth": "nodes.api.gate",
    "nodes.api.middleware.body_limit": "nodes.api.body_limit",
    "nodes.api.middleware.caller": "nodes.api.asked_host nodes.api.credentials nodes.api.visit",
    "nodes.api.middleware.csrf": "nodes.api.strange_pages",
    "nodes.api.middleware.direct_calls": "nodes.api.body_route",
    "nodes.api.middleware.request_log": "nodes.api.request_log",
    "nodes.api.request_handler": "nodes.api.exchange nodes.api.patience",
    "nodes.api.routes.docs_page": "nodes.api.docs_page",
    "nodes.api.routes.driver_bookings": "nodes.api.held",
    "nodes.api.routes.export": "nodes.api.export",
    "nodes.api.routes.health": "nodes.api.health",
    "nodes.api.routes.legacy": "nodes.api.seed_contract nodes.api.seed_names",
    "nodes.api.routes.nodes": "nodes.api.network nodes.removal",
    "nodes.api.routes.points": "nodes.api.points",
    "nodes.api.routes.replication": "nodes.api.replication",
    "nodes.api.routes.reservations": "nodes.api.reservations",
    "nodes.api.routes.sessions": "nodes.api.sessions",
    "nodes.api.routes.sign_in": "nodes.api.signing_in",
    "nodes.api.routes.trip_stops": "nodes.api.stops",
    "nodes.api.routes.trips": "nodes.api.trips",
    "nodes.api.schemas.fields": "nodes.api.fields nodes.api.invalid",
    "nodes.api.schemas.requests": "nodes.api.bodies nodes.api.trip_bodies",
    "nodes.api.schemas.responses": "nodes.api.answers nodes.api.node_answers nodes.api.trip_answers",
    "nodes.asyncapi": "nodes.gossip.channels",
    "nodes.auth.commands": "nodes.auth.cli",
    "nodes.auth.dev_ca": "nodes.dev_ca",
    "nodes.auth.rate_limits": "nodes.auth.rates",
    "nodes.broker_acl": "nodes.access",
    "nodes.broker_acl.commands": "nodes.access.command",
    "nodes.broker_acl.files": "nodes.access.acl nodes.access.folder nodes.access.password_file",
    "nodes.broker_acl.sync": "nodes.access.keeper nodes.access.node_keys nodes.access.passes",
    "nodes.clients.api": "nodes.clients.looking_up nodes.clients.network",
    "nodes.clients.commands": "nodes.clients.commands.opening",
    "nodes.clients.commands.command": "nodes.clients.commands.call nodes.clients.commands.exit_code nodes.clients.commands.options",
    "nodes.clients.commands.driver": (
        "nodes.clients.commands.charging nodes.clients.commands.reserving nodes.clients.commands.travelling "
        "nodes.clients.commands.watching"
    ),
    "nodes.clients.commands.network": "nodes.clients.commands.finding",
    "nodes.clients.commands.operator": "nodes.clients.commands.operating",
    "nodes.clients.event_stream": "nodes.clients.events nodes.clients.following",
    "nodes.clients.http_client": "nodes.clients.token",
    "nodes.clients.input": "nodes.clients.amounts nodes.clients.driver nodes.clients.stop_text",
    "nodes.clients.operator_api": "nodes.clients.operator",
    "nodes.clients.output": "nodes.clients.appearance nodes.clients.plain_text nodes.clients.point_sheet nodes.clients.speech",
    "nodes.clients.terminal.app": "nodes.clients.terminal.keys",
    "nodes.clients.terminal.driver_actions": "nodes.clients.terminal.acting nodes.clients.terminal.asking nodes.clients.terminal.who",
    "nodes.clients.terminal.forms": "nodes.clients.terminal.confirm_screen nodes.clients.terminal.form_screen",
    "nodes.clients.terminal.operator_actions": "nodes.clients.terminal.operating",
    "nodes.clients.terminal.panes": (
        "nodes.clients.terminal.mine_pane nodes.clients.terminal.nodes_pane nodes.clients.terminal.operator_pane "
        "nodes.clients.terminal.rows nodes.clients.terminal.status_bar nodes.clients.terminal.trip_pane"
    ),
    "nodes.clients.terminal.point_form": "nodes.clients.terminal.new_point_screen",
    "nodes.clients.terminal.points_pane": "nodes.clients.terminal.day_strip",
    "nodes.clients.terminal.state": "nodes.clients.terminal.board nodes.clients.terminal.draft nodes.clients.terminal.point_filter",
    "nodes.clients.texts": "nodes.clients.words",
    "nodes.clients.times": "nodes.clients.moments",
    "nodes.cluster.event_stream": "nodes.feed",
    "nodes.cluster.gossip": "nodes.gossip",
    "nodes.cluster.gossip.anti_entropy": "nodes.gossip.anti_entropy",
    "nodes.cluster.gossip.embedded_broker": "nodes.gossip.broker",
    "nodes.cluster.gossip.messages": "nodes.gossip.messages nodes.gossip.reading",
    "nodes.cluster.gossip.mqtt": "nodes.gossip.mqtt",
    "nodes.cluster.gossip.publisher": "nodes.gossip.clearing nodes.gossip.gossiper nodes.gossip.news",
    "nodes.cluster.gossip.replication": "nodes.gossip.ledger",
    "nodes.cluster.gossip.replication_responses": "nodes.gossip.fingerprint nodes.gossip.word",
    "nodes.cluster.gossip.rollback_detection": "nodes.gossip.past nodes.gossip.trust",
    "nodes.cluster.gossip.topics": "nodes.gossip.topics",
    "nodes.cluster.gossip.view": "nodes.gossip.node_view nodes.gossip.view",
    "nodes.cluster.gossip.view_reconciliation": "nodes.gossip.correction",
    "nodes.cluster.membership": "nodes.membership",
    "nodes.cluster.membership.members": "nodes.membership.members nodes.membership.roster nodes.membership.suspicion nodes.membership.watch",
    "nodes.cluster.membership.membership": "nodes.membership.membership",
    "nodes.cluster.membership.prober": "nodes.membership.prober nodes.membership.rounds",
    "nodes.cluster.membership.reason": "nodes.gossip.reason",
    "nodes.cluster.peers": "nodes.peers",
    "nodes.cluster.peers.circuit_breaker": "nodes.peers.breaker nodes.peers.guarded_peers",
    "nodes.cluster.peers.fencing": "nodes.membership.fenced_peers nodes.standing",
    "nodes.cluster.peers.http_encoding": "nodes.peers.wire",
    "nodes.cluster.peers.http_peers": "nodes.peers.http_peers nodes.peers.session",
    "nodes.cluster.peers.in_flight_limit": "nodes.peers.under_way",
    "nodes.config": "nodes.documents.expectations",
    "nodes.documents.parsing": "nodes.documents.positions nodes.documents.tree",
    "nodes.documents.problems": "nodes.documents.wording",
    "nodes.documents.validation": "nodes.documents.findings nodes.documents.model_paths",
    "nodes.domain.calendar": "nodes.domain.window",
    "nodes.domain.charging_rules": "nodes.domain.charging",
    "nodes.domain.point": "nodes.domain.terms",
    "nodes.domain.reservation_rules": "nodes.domain.booking",
    "nodes.domain.tariff": "nodes.domain.currency",
    "nodes.domain.trip_stop_rules": "nodes.domain.stops",
    "nodes.driver_bookings": "nodes.holdings",
    "nodes.http_server": "nodes.http",
    "nodes.http_server.http_protocol": "nodes.http.bounded nodes.http.joined_writes nodes.http.visitors",
    "nodes.http_server.tls_listener": "nodes.http.tls_listener",
    "nodes.http_server.uvicorn_server": "nodes.http.security_headers nodes.http.server",
    "nodes.metrics": "nodes.telemetry",
    "nodes.node_events": "nodes.ear",
    "nodes.points": "nodes.points_file",
    "nodes.points.draft": "nodes.points_file.connectors nodes.points_file.draft nodes.points_file.exact_units",
    "nodes.points.geojson": "nodes.points_file.geojson",
    "nodes.points.importer": "nodes.entrance",
    "nodes.points.index": "nodes.catalogue nodes.search",
    "nodes.points.native": "nodes.points_file.entry_model nodes.points_file.native",
    "nodes.points.ocpi": "nodes.points_file.ocpi nodes.points_file.ocpi_places nodes.points_file.ocpi_tariff",
    "nodes.points.points_file": "nodes.points_file.reading",
    "nodes.ports": "nodes.buggify",
    "nodes.request": "nodes.tidings",
    "nodes.runtime.assembly": "nodes.assembly nodes.settings",
    "nodes.runtime.process": "nodes.access.retelling nodes.serving",
    "nodes.runtime.traces": "nodes.traces",
    "nodes.store.backup": "nodes.store.restore",
    "nodes.store.batch_rows": "nodes.store.trip_writes nodes.store.writes",
    "nodes.store.batch_sql": "nodes.store.changes",
    "nodes.store.commands": "nodes.store.cli",
    "nodes.store.database": "nodes.store.migrate",
    "nodes.store.postgres.batch_function": "nodes.store.postgres_statements",
    "nodes.store.postgres.connection_watch": "nodes.store.session_watch",
    "nodes.store.postgres.schema": "nodes.store.postgres_schema",
    "nodes.store.postgres.text": "nodes.store.plain_text",
    "nodes.store.postgres.url": "nodes.store.postgres_url",
    "nodes.store.queries": "nodes.store.held nodes.store.load",
    "nodes.store.sqlite.batch_statement": "nodes.store.statements",
    "nodes.store.sqlite.file": "nodes.store.sqlite_file",
    "nodes.store.sqlite.process_lock": "nodes.store.process_lock",
    "nodes.trips.answers": "nodes.trips.words",
    "nodes.trips.coordinator": "nodes.trips.delivery",
    "nodes.trips.participant": "nodes.trips.in_doubt",
    "nodes.trips.preparation": "nodes.trips.candidates",
    "nodes.trips.timing": "nodes.trips.waits",
    "nodes.trips.trip_store": "nodes.trips.ledger nodes.trips.run",
    "nodes.util.clocks": "nodes.laboratory nodes.live",
    "nodes.util.files": "nodes.whole_file",
    "nodes.util.infrequent_gc": "sim.engine.few_collections",
    "nodes.util.logs": "nodes.logs",
    "nodes.util.process": "nodes.exposure nodes.stop_signals",
    "nodes.util.tasks": "nodes.tasks",
    "nodes.web.files": "nodes.web.broker_url nodes.web.routes nodes.web.site",
    "nodes.web.proxy": "nodes.web.hops nodes.web.upstream",
    "sim.audit.audit_input": "sim.audit.evidence",
    "sim.audit.databases": "sim.audit.journal",
    "sim.audit.export": "sim.audit.export.elle sim.audit.export.porcupine",
    "sim.audit.history": "sim.audit.operation sim.audit.operations sim.audit.pairing",
    "sim.audit.p10_bounds": "sim.audit.bounds",
    "sim.audit.p1_double_booking": "sim.audit.no_double_booking",
    "sim.audit.p2_durability": "sim.audit.durability",
    "sim.audit.p2_tables": "sim.audit.journal_order sim.audit.tables_agree",
    "sim.audit.p3_trips": "sim.audit.trips",
    "sim.audit.p4_idempotency": "sim.audit.kept_answers sim.audit.one_effect sim.audit.reused_keys sim.audit.trip_keys",
    "sim.audit.p5_black_box": "sim.audit.black_box sim.audit.group_calls sim.audit.overlap_groups",
    "sim.audit.p5_explanations": "sim.audit.by_the_clock sim.audit.claims sim.audit.explanations",
    "sim.audit.p5_linearizability": "sim.audit.linearizability sim.audit.preconditions sim.audit.real_time sim.audit.trespasses",
    "sim.audit.p5_search": "sim.audit.wing_gong",
    "sim.audit.p6_ownership": "sim.audit.ownership",
    "sim.audit.p7_convergence": "sim.audit.convergence",
    "sim.audit.p7_membership": "sim.audit.membership",
    "sim.audit.p8_leaks": "sim.audit.leaks sim.audit.no_shows sim.audit.progress",
    "sim.audit.p9_billing": "sim.audit.books",
    "sim.audit.point_model": "sim.audit.oddity sim.audit.point_log sim.audit.point_state",
    "sim.audit.requests": "sim.audit.clients_keys",
    "sim.audit.rows": "sim.audit.made_rows",
    "sim.audit.run_metadata": "sim.audit.circumstances",
    "sim.audit.violation_story": "sim.audit.civil_time sim.audit.story",
    "sim.cli.exploring": "sim.cli.exploration_summary",
    "sim.cli.progress": "sim.cli.display sim.cli.exploration_display sim.cli.sweep_display",
    "sim.cli.run": "sim.cli.remote_options",
    "sim.cli.run_folders": "sim.cli.audit sim.cli.replay sim.cli.report sim.cli.show",
    "sim.cli.validate": "sim.cli.version",
    "sim.engine.errors": "sim.engine.waiting",
    "sim.engine.loop": "sim.engine.handles sim.engine.interrupts",
    "sim.engine.pacing": "sim.engine.lateness sim.engine.virtual_bridge",
    "sim.engine.real_io_guard": "sim.engine.fences",
    "sim.engine.simulated_process": "sim.engine.life",
    "sim.errors": "sim.audit.errors sim.experiments.errors sim.explore.errors sim.measure.errors sim.report.errors",
    "sim.experiments.comparison": "sim.experiments.sides",
    "sim.experiments.figures": "sim.experiments.markers",
    "sim.experiments.measuring": "sim.experiments.measures sim.experiments.records",
    "sim.experiments.page": "sim.experiments.files",
    "sim.experiments.replication": "sim.experiments.result sim.experiments.results sim.experiments.task",
    "sim.experiments.schedule": "sim.experiments.precision",
    "sim.experiments.worker": "sim.experiments.playing",
    "sim.explore.exploration": "sim.explore.tally sim.explore.twice",
    "sim.explore.failing_run": "sim.explore.oracle",
    "sim.explore.one_seed": "sim.explore.suspects",
    "sim.explore.shrink": "sim.explore.ddmin",
    "sim.explore.simplify": "sim.explore.simpler",
    "sim.explore.story": "sim.explore.cut_history",
    "sim.explore.task": "sim.explore.seeds",
    "sim.explore.workers": "sim.explore.worker_process",
    "sim.faults.plan": "sim.faults.parameters",
    "sim.files": "sim.whole_file",
    "sim.fleet.charging_stay": "sim.fleet.battery sim.fleet.stay",
    "sim.fleet.client": "sim.fleet.desk",
    "sim.fleet.journey": "sim.fleet.itinerary",
    "sim.fleet.misbehaving_client": "sim.fleet.nuisance",
    "sim.fleet.operator": "sim.fleet.watcher",
    "sim.fleet.point_queue": "sim.fleet.line",
    "sim.fleet.recorded_sessions": "sim.fleet.replay",
    "sim.fleet.request_outcome": "sim.fleet.told",
    "sim.fleet.walk_in": "sim.fleet.walk_up",
    "sim.measure.columns": "sim.measure.operations sim.measure.outcomes sim.measure.stops",
    "sim.measure.faults": "sim.measure.fault_words",
    "sim.measure.latency_breakdown": "sim.measure.queues sim.measure.ways",
    "sim.measure.points": "sim.measure.demand sim.measure.occupancy sim.measure.use",
    "sim.measure.run_metadata": "sim.measure.course sim.measure.gauges sim.measure.generator",
    "sim.measure.staleness": "sim.measure.views",
    "sim.measure.timeline": "sim.measure.heatmap",
    "sim.measure.vehicle_outcomes": "sim.measure.fates",
    "sim.planted_bugs": "sim.audit.planted_bugs sim.audit.planted_bugs.catalogue",
    "sim.planted_bugs.planting": "sim.audit.planted_bugs.bug sim.audit.planted_bugs.errors sim.audit.planted_bugs.planting",
    "sim.report.charts": "sim.report.chart_data sim.report.drawings",
    "sim.report.figures.canvas": "sim.report.scale sim.report.svg",
    "sim.report.figures.demand": "sim.report.figures.demand_figure sim.report.rates",
    "sim.report.figures.distribution": "sim.report.figures.heatmap_figure sim.report.figures.lorenz_figure",
    "sim.report.figures.latency": "sim.report.figures.latency_figure sim.report.limit_marks",
    "sim.report.figures.occupancy": "sim.report.figures.occupancy_figure",
    "sim.report.figures.over_time": (
        "sim.report.figures.staleness_figure sim.report.figures.strip sim.report.figures.time_axis "
        "sim.report.figures.waiting_figure"
    ),
    "sim.report.html": "sim.report.page_facts",
    "sim.report.verdict": "sim.report.promises sim.report.stories",
    "sim.report.wording": "sim.report.glossary",
    "sim.runs.limit_watch": "sim.limit_watch",
    "sim.runs.liveness_phase": "sim.aftermath",
    "sim.runs.local_run": "sim.local_run",
    "sim.runs.progress": "sim.progress",
    "sim.runs.remote_run": "sim.remote_run",
    "sim.runs.run_folder": "sim.run_folder sim.run_record",
    "sim.runs.virtual_run": "sim.virtual_run sim.worlds.virtual.node_log",
    "sim.scenario.limits": "sim.scenario.limit_syntax sim.scenario.metrics sim.scenario.slo",
    "sim.scenario.modes": "sim.scenario.local sim.scenario.remote",
    "sim.scenario.quantities": "sim.scenario.model",
    "sim.scenario.schema": "sim.scenario.client",
    "sim.statistics.estimate": "sim.statistics.student_t",
    "sim.statistics.samples": "sim.measure.percentiles sim.statistics.histogram sim.statistics.warm_up",
    "sim.worlds.http_target": "sim.worlds.look_path",
    "sim.worlds.local_convergence": "sim.worlds.calm",
    "sim.worlds.process": "sim.worlds.broker_kind sim.worlds.mosquitto sim.worlds.ports sim.worlds.process_use",
    "sim.worlds.remote": "sim.worlds.remote_export",
    "sim.worlds.virtual.broker": "sim.worlds.virtual.bus",
    "sim.worlds.virtual.connections": "sim.worlds.virtual.stream",
    "sim.worlds.virtual.convergence": "sim.worlds.virtual.agreement sim.worlds.virtual.errors",
    "sim.worlds.virtual.disk": "sim.worlds.virtual.torn_file",
    "sim.worlds.virtual.fault_injector": "sim.worlds.virtual.breakage sim.worlds.virtual.mischief",
    "sim.worlds.virtual.host": "sim.worlds.virtual.gauges",
    "sim.worlds.virtual.machines": "sim.worlds.virtual.left_machine",
    "sim.worlds.virtual.network": "sim.worlds.virtual.addresses sim.worlds.virtual.chance sim.worlds.virtual.machine_name",
    "sim.worlds.virtual.node_adapter": "sim.worlds.virtual.doors",
    "sim.worlds.virtual.peers": "sim.worlds.virtual.target",
}
"""Present modules, each with the released ones whose content it has today."""

MODULES = {old: present for present, released in _MOVED.items() for old in released.split()}
"""Released modules that exist no more: old path and present module."""

NAMES: dict[str, dict[str, str]] = {
    "nodes.access.keeper": {"Keeper": "AclSync"},
    "nodes.access.passes": {"KEEPER": "ACL_SYNC_ROLE", "Passes": "ServiceTokens"},
    "nodes.access.retelling": {"PAUSE_S": "REPUBLISH_PAUSE_S", "tell_new_points_again": "republish_new_points"},
    "nodes.actors.alarms": {"Alarms": "PointTimers"},
    "nodes.actors.answer_book": {"AnswerBook": "IdempotencyCache", "Entry": "CacheEntry"},
    "nodes.actors.envelope": {"LookAgain": "RetryLookup"},
    "nodes.actors.hesitant_gate": {"HesitantGate": "InjectedBackpressure"},
    "nodes.actors.mailbox": {"Gate": "Backpressure"},
    "nodes.actors.outcome": {
        "done": "success_answer",
        "key_reused": "key_reused_answer",
        "refused": "refused_answer",
        "repeated": "repeated_answer",
        "told": "query_answer",
    },
    "nodes.actors.point_actor": {"Office": "ActorContext"},
    "nodes.actors.server": {"Server": "NodeActor"},
    "nodes.api.body_route": {"BodyRoute": "fastapi.routing:APIRoute"},
    "nodes.api.exchange": {"Exchange": "RequestHandler"},
    "nodes.api.fields": {"ENERGY_WH_MAX": "nodes.domain.fields:"},
    "nodes.api.gate": {"Gate": "AuthMiddleware"},
    "nodes.api.held": {"AskedPage": "RequestedPage", "list_held": "list_bookings"},
    "nodes.api.patience": {"Patience": "Deadline"},
    "nodes.api.seed_contract": {"seed_router": "legacy_router"},
    "nodes.api.strange_pages": {"StrangePages": "CsrfProtection"},
    "nodes.api.visit": {"Visit": "CallerIdentity", "visit_of": "identity_of"},
    "nodes.auth.permissions": {"SeedContract": "LegacyApi"},
    "nodes.auth.rates": {"Rate": "RateLimit", "Rates": "RateLimiter"},
    "nodes.buggify": {"PLACES": "nodes.fault_points:FAULT_POINTS"},
    "nodes.catalogue": {"Catalogue": "PointIndex"},
    "nodes.clients.amounts": {
        "currency_from": "parse_currency",
        "degrees_from": "parse_degrees",
        "minor_from": "parse_price",
        "minor_text": "price_text",
        "watts_from": "parse_power",
    },
    "nodes.clients.appearance": {"point_price": "price_of"},
    "nodes.clients.commands.call": {"Call": "CommandContext", "speech_of": "localizer_from"},
    "nodes.clients.commands.charging": {"checked_session": "check_session_id", "said": "session_text"},
    "nodes.clients.commands.finding": {"checked_point": "check_point_id"},
    "nodes.clients.commands.operating": {"Terms": "TermsOption"},
    "nodes.clients.commands.options": {
        "Deadline": "DeadlineOption",
        "Driver": "DriverOption",
        "Json": "JsonOption",
        "Key": "KeyOption",
        "Language": "LanguageOption",
        "Nodes": "NodesOption",
        "TokenFile": "TokenFileOption",
    },
    "nodes.clients.driver": {"who_drives": "resolve_driver"},
    "nodes.clients.errors": {
        "Invalid": "InvalidRequest",
        "Mistake": "ServerError",
        "PASSING_STATUSES": "TEMPORARY_STATUSES",
        "Passing": "TemporaryFailure",
        "StrangeAnswer": "InvalidResponse",
    },
    "nodes.clients.events": {"Away": "Disconnected", "Happened": "ReceivedEvent"},
    "nodes.clients.http_client": {"Patience": "RetryPolicy"},
    "nodes.clients.moments": {
        "duration_ms": "parse_duration_ms",
        "length_s": "parse_duration_s",
        "length_text": "duration_text",
        "local": "local_time",
        "moment_ms": "parse_time_ms",
        "zone": "time_zone_name",
    },
    "nodes.clients.network": {"Listed": "ListResult", "StopWish": "StopRequest"},
    "nodes.clients.objects": {"Missing": "UnavailableNode", "Told": "ApiObject"},
    "nodes.clients.speech": {"Speech": "Localizer"},
    "nodes.clients.stop_text": {"stop_from": "parse_stop", "stops_from": "parse_stops"},
    "nodes.clients.terminal.acting": {"Acting": "DriverActions"},
    "nodes.clients.terminal.asking": {"Asking": "Actions"},
    "nodes.clients.terminal.board": {"Board": "AppState"},
    "nodes.clients.terminal.booking_screen": {"WindowWish": "WindowRequest"},
    "nodes.clients.terminal.draft": {"Draft": "TripDraft"},
    "nodes.clients.terminal.form_screen": {"Unclear": "InvalidField"},
    "nodes.clients.terminal.live": {"Live": "LiveUpdates", "Part": "StatePart"},
    "nodes.clients.terminal.operating": {"Operating": "OperatorActions"},
    "nodes.clients.terminal.point_filter": {"filter_from": "parse_filter"},
    "nodes.clients.terminal.point_form": {"code_from": "slug_of"},
    "nodes.clients.terminal.points_pane": {"WIDE": "WIDE_COLUMNS"},
    "nodes.clients.terminal.rows": {"Rows": "KeyedTable"},
    "nodes.clients.terminal.who": {"find_out_who": "resolve_user"},
    "nodes.clients.words": {"WORDS": "TEXTS", "key_words": "find_text"},
    "nodes.documents.expectations": {"mismatch": "nodes.documents.validation:"},
    "nodes.documents.tree": {"MAX_BYTES": "nodes.documents.document:"},
    "nodes.domain.point": {
        "MAX_NAME_CHARS": "nodes.domain.fields:",
        "MAX_POWER_W": "nodes.domain.fields:",
        "MAX_PRICE_MINOR": "nodes.domain.fields:",
    },
    "nodes.domain.trip": {"stops_in_order": "first_overlap"},
    "nodes.ear": {"Ear": "NodeBusListener"},
    "nodes.entrance": {"Entrance": "PointsImporter"},
    "nodes.exposure": {"refuse_to_be_exposed": "check_exposure"},
    "nodes.feed": {"Feed": "EventStream", "Item": "StreamItem", "own_item": "own_event_item"},
    "nodes.gossip.correction": {
        "call_forked": "mark_forked",
        "take_points": "reconcile_points",
        "take_word": "reconcile_node",
    },
    "nodes.gossip.gossiper": {"Gossiper": "GossipPublisher"},
    "nodes.gossip.ledger": {"Ledger": "ReplicationEndpoint"},
    "nodes.gossip.news": {"PointNews": "PendingPointChanges"},
    "nodes.gossip.past": {"Past": "RollbackDetector"},
    "nodes.gossip.word": {
        "Attested": "ConfirmedPosition",
        "ToldPoint": "ReplicatedPoint",
        "Word": "ReplicationResponse",
    },
    "nodes.holdings": {"HeldPage": "BookingsPage", "Holdings": "DriverBookings", "Place": "PageCursor"},
    "nodes.http.bounded": {"BoundedHttp": "LimitedHttpProtocol", "look_after_connections": "close_idle_connections"},
    "nodes.http.joined_writes": {"JoinedWrites": "CoalescingTransport"},
    "nodes.http.visitors": {"Visitors": "ConnectionCounter"},
    "nodes.laboratory": {"Rate": "ClockRate"},
    "nodes.logs": {"Errand": "RequestContext", "errand": "request_context"},
    "nodes.membership.roster": {"Roster": "MembershipDigest"},
    "nodes.membership.rounds": {"Rounds": "ProbeOrder"},
    "nodes.membership.watch": {"Watch": "PeerStatus"},
    "nodes.peers.guarded_peers": {"GuardedPeers": "CircuitBreakerPeers"},
    "nodes.peers.under_way": {"UnderWay": "InFlightLimit"},
    "nodes.records": {"Held": "DriverBooking", "Kept": "CachedResponse", "Stamped": "JournalEvent"},
    "nodes.request": {"HeldKind": "BookingKind", "ReadAttested": "ReadConfirmedPosition", "ReadHeld": "ReadBookings"},
    "nodes.search": {"Search": "PointSearch"},
    "nodes.standing": {"Standing": "FencingState"},
    "nodes.store.held": {"held": "list_bookings"},
    "nodes.store.load": {"kept_from": "cached_response_from", "stamped_from": "journal_event_from"},
    "nodes.store.postgres_url": {"spoken": "without_password"},
    "nodes.store.tables": {
        "SCHEMA_VERSION": "nodes.store.schema_version:",
        "NodeRow": "nodes.store.row_models:",
        "PointRow": "nodes.store.row_models:",
        "ReservationRow": "nodes.store.row_models:",
        "SessionRow": "nodes.store.row_models:",
        "TripRow": "nodes.store.row_models:",
        "JournalRow": "nodes.store.row_models:",
        "AnswerRow": "nodes.store.row_models:",
        "table": "nodes.store.row_models:",
    },
    "nodes.telemetry": {"Telemetry": "NodeMetrics"},
    "nodes.tidings": {"NEWS_MAX": "CLAIMS_MAX", "TIDINGS": "PING_PAYLOAD", "Tidings": "PingPayload"},
    "nodes.trips.delivery": {"Delivery": "DecisionDelivery"},
    "nodes.trips.in_doubt": {"InDoubt": "InDoubtStops"},
    "nodes.trips.ledger": {"TripLedger": "TripStore"},
    "nodes.trips.run": {"Run": "ActiveTrip"},
    "nodes.trips.waits": {"Waits": "TripTiming"},
    "nodes.web.hops": {"to_client": "response_headers", "to_node": "request_headers"},
    "nodes.web.proxy": {"UNDER_WAY_MAX": "REQUESTS_MAX"},
    "nodes.web.upstream": {
        "CONNECT_S": "CONNECT_TIMEOUT_S",
        "READ_S": "READ_TIMEOUT_S",
        "SILENT_S": "RESPONSE_TIMEOUT_S",
    },
    "sim.aftermath": {"Aftermath": "LivenessPhase"},
    "sim.audit.books": {"check_books": "check_billing"},
    "sim.audit.circumstances": {"Circumstances": "RunMetadata"},
    "sim.audit.evidence": {"Evidence": "AuditInput", "read_evidence": "read_audit_input"},
    "sim.audit.oddity": {"Oddity": "Anomaly"},
    "sim.audit.one_effect": {"check_one_effect": "check_idempotency"},
    "sim.audit.story": {"tell": "violation_story"},
    "sim.audit.trespasses": {"check_trespasses": "check_authorization"},
    "sim.engine.errors": {"CodeMistake": "UnhandledError"},
    "sim.engine.fences": {"Fences": "RealIOGuard"},
    "sim.engine.few_collections": {"few_collections": "infrequent_gc"},
    "sim.engine.handles": {"Arrival": "ScheduledCall", "Ready": "LightHandle", "Timer": "LightTimerHandle"},
    "sim.engine.interrupts": {"noting_ctrl_c": "defer_sigint"},
    "sim.engine.life": {"LIFE": "CURRENT_PROCESS", "Life": "SimulatedProcess"},
    "sim.engine.waiting": {"place_of": "raise_location", "who_waits": "describe_waiting_tasks"},
    "sim.explore.exploration": {"explore": "explore_seeds"},
    "sim.explore.planted": {"Hunt": "BugSearch", "Hunted": "BugResult"},
    "sim.explore.story": {
        "REQUESTS_TOLD": "REQUESTS_SHOWN_MAX",
        "FAULTS_TOLD": "FAULTS_SHOWN_MAX",
        "tell_failure": "failure_story",
    },
    "sim.fleet.city": {"place_in": "sim.fleet.generated_points:"},
    "sim.fleet.desk": {
        "Desk": "FleetClient",
        "Outcome": "sim.fleet.request_outcome:RequestOutcome",
        "PATIENT_MS": "LONG_TIMEOUT_MS",
        "Seen": "ObservedVersion",
        "Unknown": "UnknownOutcome",
        "read_answer": "sim.fleet.request_outcome:",
    },
    "sim.fleet.line": {"Line": "PointQueue", "Place": "QueuePosition"},
    "sim.fleet.nuisance": {"Nuisance": "MisbehavingClient"},
    "sim.fleet.replay": {"station_slug": "nodes.domain.ids:slug_from"},
    "sim.fleet.target": {"Look": "PointSearch"},
    "sim.fleet.told": {"told": "recorded_answer"},
    "sim.fleet.walk_up": {"WalkUp": "WalkIn"},
    "sim.measure.databases": {"SCHEMA_VERSIONS": "sim.audit.rows:"},
    "sim.measure.fates": {"ClassFates": "ClassOutcomes", "Fates": "VehicleOutcomes"},
    "sim.measure.ways": {"way_spreads": "latency_breakdown"},
    "sim.worlds.calm": {"Seen": "PointVersions", "calm": "wait_for_convergence"},
    "sim.worlds.credentials": {"minting": "token_issuer"},
    "sim.worlds.look_path": {"look_path": "point_search_path"},
    "sim.worlds.process_use": {"process_use": "resource_usage"},
    "sim.worlds.virtual.agreement": {"agreement": "measure_convergence"},
    "sim.worlds.virtual.breakage": {"Breakage": "FaultInjector"},
    "sim.worlds.virtual.doors": {"ApiDoor": "ApiAdapter", "DirectDoor": "DirectAdapter", "Door": "NodeAdapter"},
    "sim.worlds.virtual.host": {"Surroundings": "SharedServices"},
    "sim.worlds.virtual.left_machine": {"LeftMachine": "FencedOffHost"},
    "sim.worlds.virtual.machine_name": {"number_of": "machine_number"},
    "sim.worlds.virtual.mischief": {"Mischief": "InjectedFaults"},
    "sim.worlds.virtual.torn_file": {"Written": "WritableDatabase"},
    "sim.report": {
        "Report": "sim.report.model:",
        "ReportError": "sim.errors:",
        "build_report": "sim.report.build:",
        "print_report": "sim.report.terminal:",
        "read_report": "sim.report.files:",
        "write_report": "sim.report.files:",
    },
    "sim.scenario.distribution": {"LARGEST": "VALUE_MAX"},
    "sim.scenario.faults": {"Breaking": "BaseFault"},
    "sim.scenario.metrics": {"words_of_metrics": "figure_names"},
    "sim.experiments.figures": {"interval_words": "format_interval", "words_of": "format_value"},
    "sim.experiments.grid": {"written": "yaml_text"},
    "sim.experiments.measures": {"PRECISE": "DEFAULT_MEASURES"},
    "sim.experiments.measuring": {"presence": "vehicles_present"},
    "sim.experiments.precision": {"wanted_next": "replications_needed", "widest": "max_relative_half_width"},
    "sim.experiments.records": {"Visit": "VehicleRecord"},
    "sim.experiments.running": {"Running": "SweepRunner", "OnNews": "OnProgress"},
    "sim.experiments.schedule": {"Enough": "StoppingRule"},
    "sim.experiments.summary": {"Asked": "SweepOptions"},
    "sim.experiments.worker": {"play_apart": "play_in_subprocess"},
    "sim.explore.one_seed": {
        "broken_in": "violations_in",
        "keep_mistake": "write_mistake",
        "loaded_from": "scenario_from_data",
        "explicit": "scenario_data",
    },
    "sim.explore.outcome": {"kept": "select_violations", "Broken": "ReportedViolation", "KEPT_MAX": "VIOLATIONS_MAX"},
    "sim.explore.replay": {"Replayed": "ReplayResult", "Recorded": "RecordedRun"},
    "sim.explore.simpler": {"guesses": "coarse_candidates", "louder": "provoked_more"},
    "sim.explore.suspects": {"suspected_of_mistake": "mistake_with_suspects", "suspected": "with_suspects"},
    "sim.explore.task": {"SEED_S_MAX": "SEED_WALL_S_MAX"},
    "sim.explore.twice": {"Played": "RepeatedSeed"},
}
"""Released names that have changed, by released module: ``new_name`` in the present module, ``module:`` or
``module:new_name`` in another one."""

MEMBERS: dict[str, dict[str, dict[str, str]]] = {
    "nodes.actors.idempotency_cache": {
        "IdempotencyCache": {"may_have_left": "may_be_evicted"},
        "CacheEntry": {"kept": "cached"},
    },
    "nodes.actors.mailbox": {"Envelope": {"past": "ended", "looked": "read_ended", "seen": "assumed"}},
    "nodes.actors.node_actor": {"NodeActor": {"one_more": "count_request"}},
    "nodes.actors.point_actor": {"ActorContext": {"gate": "backpressure"}},
    "nodes.clients.api": {"ListResult": {"away": "errors"}},
    "nodes.clients.commands.command": {
        "CommandContext": {
            "tell": "print_object",
            "tell_all": "print_list",
            "warn_of": "warn_unavailable",
            "say": "print_line",
            "show": "print_tables",
            "speech": "localizer",
        },
        "Settings": {"over": "with_defaults"},
    },
    "nodes.clients.http_client": {"Token": {"is_another_after": "refresh_after"}},
    "nodes.clients.terminal.app": {
        "ClientApp": {
            "tell": "show_message",
            "tell_error": "show_error",
            "speech": "localizer",
            "board": "state",
            "acting": "driver_actions",
            "operating": "operator_actions",
        }
    },
    "nodes.clients.terminal.driver_actions": {
        "Actions": {"answer": "choose", "network": "call"},
        "DriverActions": {"take_offer": "accept_offer"},
    },
    "nodes.clients.terminal.forms": {"FormScreen": {"chosen": "on_select_changed"}},
    "nodes.clients.terminal.live": {"LiveUpdates": {"look_again": "refresh_soon", "board": "state"}},
    "nodes.clients.terminal.panes": {
        "KeyedTable MinePane OperatorPane": {"chosen": "selected"},
        "TripPane": {"chosen": "selected", "say": "set_message"},
    },
    "nodes.clients.terminal.points_pane": {"PointsPane": {"chosen": "selected"}},
    "nodes.clients.terminal.state": {
        "PointFilter": {"admits": "matches"},
        "TripDraft": {"ask": "request_key", "take_offer": "accept_offer"},
    },
    "nodes.cluster.gossip.publisher": {
        "GossipPublisher": {"fall_silent": "stop_sending", "tell_anew": "republish"},
        "Clearing": {"heard": "wait"},
    },
    "nodes.cluster.gossip.replication": {"ReplicationEndpoint": {"come_to": "position"}},
    "nodes.cluster.gossip.view": {"View": {"on_sign": "_on_sign", "on_claim": "_on_claim", "needs_word": "needs_sync"}},
    "nodes.cluster.membership.members": {"Members": {"bury": "declare_dead"}},
    "nodes.cluster.membership.prober": {"Prober": {"fall_silent": "stop_sending", "say_farewell": "send_farewell"}},
    "nodes.cluster.membership.reason": {"Reason": {"told": "json"}},
    "nodes.cluster.peers.circuit_breaker": {"Breaker CircuitBreakerPeers": {"hopeful": "retry_now"}},
    "nodes.node": {
        "Node": {
            "greet": "start_probing",
            "tell_view": "known_point",
            "standing": "fencing",
            "feed": "event_stream",
            "catalogue": "point_index",
            "holdings": "driver_bookings",
            "ledger": "replication",
            "past": "rollback_detector",
            "ear": "bus_listener",
        }
    },
    "nodes.ports": {"Store": {"list_held": "list_bookings"}},
    "nodes.store.database": {"Database": {"list_held": "list_bookings"}},
    "nodes.store.sql_store": {"SqlStore": {"list_held": "list_bookings"}},
    "nodes.trips.trip_store": {
        "TripStore": {"enter": "ensure_journaled"},
        "Outcome": {"is_promised": "caller_got_202", "told": "ready"},
    },
    "sim.audit.point_model": {"PointLog": {"oddities": "anomalies"}},
    "sim.engine.real_io_guard": {"RealIOGuard": {"fenced": "guarded"}},
    "sim.engine.simulated_process": {"SimulatedProcess": {"held": "deferred"}},
    "sim.experiments.engines": {"Engine LocalEngine ExecutorEngine": {"renew": "restart"}},
    "sim.experiments.measuring": {"Records": {"visits": "vehicles"}},
    "sim.explore.task": {"Task": {"limit_s": "wall_limit_s"}},
    "sim.fleet.client": {
        "FleetClient": {
            "ask": "send",
            "fate": "record_vehicle_outcome",
            "look": "search_points",
            "view": "read_view",
            "line": "queue",
        }
    },
    "sim.fleet.crowds": {"Crowds": {"gather": "run"}},
    "sim.fleet.driver": {"Driver": {"ask": "request", "look": "search_points", "desk": "client"}},
    "sim.fleet.journey": {"Itinerary": {"set_out": "postpone_past_start"}},
    "sim.fleet.misbehaving_client": {"MisbehavingClient": {"come": "run"}},
    "sim.fleet.operator": {"Operator": {"operate": "run", "put_in_order": "restore_points"}},
    "sim.fleet.point_queue": {"PointQueue": {"is_spoken_for": "is_claimed_before", "stay": "keep_position"}},
    "sim.fleet.target": {"Target": {"look": "search_points", "view": "read_view"}},
    "sim.fleet.vehicle": {"Vehicle": {"life": "run"}},
    "sim.planted_bugs.planting": {"PlantedBug": {"story": "description"}},
    "sim.runs.limit_watch": {"LimitWatch": {"hear": "record", "or_ended": "or_aborted"}},
    "sim.runs.liveness_phase": {"LivenessPhase": {"ask_everywhere": "read_all_points", "go_on": "resolve_unknown"}},
    "sim.runs.run_folder": {"RunRecord": {"agreement": "view_convergence", "calm": "local_convergence"}},
    "sim.scenario.distribution": {"Distribution": {"named": "parameter_range"}},
    "sim.worlds.http_target": {"HttpTarget": {"look": "search_points", "view": "read_view"}},
    "sim.worlds.local": {"LocalWorld": {"let_time_run": "start_clock", "use": "resource_usage"}},
    "sim.worlds.remote": {"RemoteWorld": {"let_time_run": "start_clock", "meet": "discover", "use": "resource_usage"}},
    "sim.worlds.virtual.broker": {"VirtualBroker": {"miss": "expect_silence"}},
    "sim.worlds.virtual.disk": {
        "VirtualDisk": {"put_old": "install_backup", "put_right": "restore_current", "settle": "flush"}
    },
    "sim.worlds.virtual.host": {
        "Gauges": {"look": "update", "told": "values"},
        "Host": {"leave": "retire", "is_left": "is_retired", "door": "adapter"},
    },
    "sim.worlds.virtual.machines": {
        "Machines": {"knows_better_than": "knows_successor_of", "put_databases_in_place": "collect_databases"}
    },
    "sim.worlds.virtual.network": {
        "Addresses": {"lead": "assign"},
        "Network": {"usual_s": "latency_s", "is_plain": "is_undisturbed"},
    },
    "sim.worlds.virtual.node_adapter": {
        "NodeAdapter DirectAdapter ApiAdapter": {"look": "search_points", "view": "read_view"}
    },
    "sim.worlds.virtual.peers": {
        "VirtualTarget": {"look": "search_points", "view": "read_view"},
        "Peer": {"door": "adapter"},
    },
    "sim.worlds.virtual.store": {"VirtualStore": {"list_held": "list_bookings"}},
    "sim.worlds.virtual.world": {
        "VirtualWorld": {
            "abandon": "abort",
            "all_back": "wait_until_listening",
            "mischief": "injected_faults",
            "breakage": "fault_injector",
        }
    },
}
"""Renamed methods and attributes of released classes, by present module and class: old name and new name."""

ARGUMENTS: dict[str, dict[str, dict[str, str]]] = {
    "nodes.actors.mailbox": {
        "InjectedBackpressure.__init__ Mailbox.__init__ PointLock.__init__": {"gate": "backpressure"}
    },
    "nodes.actors.point_actor": {
        "PointActor.__init__": {"office": "context"},
        "ActorContext.__init__": {"gate": "backpressure"},
    },
    "nodes.clients.api": {"look_up": {"ask": "get"}, "ListResult.__init__": {"away": "errors"}},
    "nodes.clients.commands.command": {
        "CommandContext.print_object": {"told": "item"},
        "CommandContext.print_list": {"away": "errors", "nothing": "empty_key"},
        "CommandContext.warn_unavailable": {"away": "errors"},
        "run add_command": {"work": "function"},
        "Settings.with_defaults": {"before": "defaults"},
    },
    "nodes.clients.commands.driver": {
        "start meter stop sessions session_text reserve cancel reservations trip trips watch events": {
            "call": "context"
        }
    },
    "nodes.clients.commands.network": {"points calendar nodes": {"call": "context"}},
    "nodes.clients.commands.operator": {"create change maintenance fault show": {"call": "context"}},
    "nodes.clients.commands.tables": {
        "points_table reservations_table sessions_table nodes_table": {"speech": "localizer"}
    },
    "nodes.clients.event_stream": {"follow": {"look": "fetch", "away": "on_disconnect"}},
    "nodes.clients.input": {"resolve_driver driver_of": {"said": "option"}},
    "nodes.clients.output": {
        "point_status point_sheet": {"speech": "localizer"},
        "price_of": {"speech": "localizer", "point": "item"},
    },
    "nodes.clients.terminal.app": {
        "ClientApp.__init__": {"speech": "localizer"},
        "ClientApp.show_message": {"is_bad": "is_error"},
    },
    "nodes.clients.terminal.booking_screen": {
        "BookingScreen.__init__": {"question": "title", "words": "label", "speech": "localizer", "ask": "send"}
    },
    "nodes.clients.terminal.charge_screen": {"ChargeScreen.__init__": {"speech": "localizer"}},
    "nodes.clients.terminal.driver_actions": {
        "DriverActions.cancel": {"held": "reservation"},
        "resolve_user": {"said": "option", "board": "state"},
        "Actions.call": {"asked": "request"},
    },
    "nodes.clients.terminal.forms": {
        "FormScreen.__init__": {"question": "title", "words": "label", "speech": "localizer", "ask": "send"}
    },
    "nodes.clients.terminal.live": {"LiveUpdates.__init__": {"board": "state"}},
    "nodes.clients.terminal.panes": {
        "MinePane.__init__ NodesPane.__init__ OperatorPane.__init__ TripPane.__init__": {
            "board": "state",
            "speech": "localizer",
        },
        "KeyedTable.fill": {"heads": "headers"},
        "StatusBar.__init__": {"speech": "localizer"},
        "StatusBar.show": {"board": "state"},
    },
    "nodes.clients.terminal.point_form": {"empty_values new_fields values_of change_fields": {"speech": "localizer"}},
    "nodes.clients.terminal.points_pane": {"PointsPane.__init__": {"board": "state", "speech": "localizer"}},
    "nodes.cluster.gossip.view": {"View.note_digest": {"told": "position"}},
    "nodes.cluster.gossip.view_reconciliation": {"reconcile_node": {"word": "response"}},
    "nodes.cluster.membership.membership": {"Membership.__init__": {"standing": "fencing"}},
    "nodes.domain.ids": {"slug_from": {"station": "name"}},
    "nodes.node_events": {"NodeBusListener.__init__": {"catalogue": "point_index", "feed": "event_stream"}},
    "nodes.points.index": {"PointSearch.__init__": {"catalogue": "point_index"}},
    "nodes.trips.preparation": {"candidates": {"catalogue": "point_index"}},
    "nodes.trips.trip_store": {"Outcome.__init__": {"is_promised": "caller_got_202", "told": "ready"}},
    "nodes.trips.trips": {"Trips.__init__": {"catalogue": "point_index"}},
    "sim.engine.loop": {
        "defer_sigint": {"note": "on_sigint"},
        "VirtualLoop.hold VirtualLoop.release VirtualLoop.kill": {"life": "process"},
    },
    "sim.experiments.measuring": {"vehicles_present Records.__init__": {"visits": "vehicles"}},
    "sim.experiments.running": {"SweepRunner.__init__": {"on_news": "on_progress"}},
    "sim.experiments.summary": {"summarise": {"asked": "options"}},
    "sim.explore.task": {"Task.__init__": {"limit_s": "cpu_limit_s wall_limit_s"}},
    "sim.fleet.client": {"FleetClient.__init__": {"line": "queue"}},
    "sim.fleet.crowds": {"Crowds.__init__": {"desk": "client"}},
    "sim.fleet.driver": {"Driver.__init__": {"desk": "client"}, "Driver.end": {"fate": "outcome"}},
    "sim.fleet.fleet": {"Fleet.start": {"desk": "client"}},
    "sim.fleet.misbehaving_client": {"MisbehavingClient.__init__": {"desk": "client"}},
    "sim.fleet.operator": {"Operator.__init__ Watcher.__init__": {"desk": "client"}},
    "sim.fleet.point_queue": {
        "PointQueue.keep_position PointQueue.leave PointQueue.is_claimed_before": {"place": "position"}
    },
    "sim.fleet.target": {"Target.search_points": {"look": "search"}},
    "sim.fleet.vehicle": {"Vehicle.__init__": {"desk": "client"}},
    "sim.planted_bugs.planting": {"PlantedBug.__init__": {"story": "description"}},
    "sim.runs.liveness_phase": {"LivenessPhase.__init__": {"desk": "client"}},
    "sim.runs.run_folder": {"RunRecord.__init__": {"desk": "client"}, "RunRecord.gauges": {"told": "gauges"}},
    "sim.worlds.http_target": {"HttpTarget.search_points point_search_path": {"look": "search"}},
    "sim.worlds.process": {"Mosquitto.__init__ Child.__init__": {"inside": "prefix"}},
    "sim.worlds.virtual.broker": {"VirtualBus.__init__": {"enter": "call_in_process"}},
    "sim.worlds.virtual.host": {"Host.__init__": {"around": "shared"}},
    "sim.worlds.virtual.machines": {
        "FencedOffHost.__init__": {"knows_better": "knows_successor"},
        "Machines.__init__": {"around": "shared"},
    },
    "sim.worlds.virtual.node_adapter": {
        "NodeAdapter.search_points DirectAdapter.search_points ApiAdapter.search_points": {"look": "search"}
    },
    "sim.worlds.virtual.peers": {"VirtualTarget.search_points": {"look": "search"}},
}
"""Renamed arguments of released functions, by present module and functions: old name and new name, or several new names."""

REQUEST_ARGUMENTS: dict[str, dict[str, dict[str, str]]] = {
    "nodes.actors.answers": {"refused_answer": {"past": "ended"}, "repeated_answer": {"kept": "cached"}},
    "nodes.actors.idempotency_cache": {
        "CacheEntry.__init__ IdempotencyCache.is_valid IdempotencyCache.remember": {"kept": "cached"}
    },
    "nodes.actors.mailbox": {"Envelope.__init__": {"past": "ended", "looked": "read_ended", "seen": "assumed"}},
    "sim.fleet.client": {
        "FleetClient.search_points": {"look": "search"},
        "FleetClient.record_vehicle_outcome": {"fate": "outcome"},
    },
}
"""The same for functions that every request calls, and whose module or name has changed. They are only wrapped when a program
imports something from a path of the release that leads to their module.
"""

POSITIONS: dict[str, dict[str, str]] = {
    "nodes.domain.reservation": {
        "Reservation": (
            "id point_id driver_id status start_ms end_ms price_per_kwh_minor currency created_ms epoch seq "
            "released_ms trip_id trip_stop trip_points extended reason"
        )
    },
    "nodes.domain.session": {
        "Session": (
            "id point_id reservation_id driver_id status started_ms max_power_w price_per_kwh_minor currency "
            "epoch seq max_energy_wh energy_wh cost_minor metered_ms ended_ms reason"
        )
    },
    "nodes.domain.trip": {
        "Trip": (
            "id driver_id key fingerprint wanted created_ms epoch seq status stops reason failed_stop "
            "decided_ms is_settled cancel_asked outcomes"
        )
    },
}
"""Order of the arguments of records whose fields have another order today, by module and class."""

_REMOVED: dict[str, str] = {
    "examples in the API document derive from the records": (
        "nodes.api.fields:POINT_EXAMPLE nodes.api.fields:RESERVATION_EXAMPLE nodes.api.fields:SESSION_EXAMPLE "
        "nodes.api.fields:TRIP_EXAMPLE"
    ),
    "texts of problems are data: nodes/problem_types.json": (
        "nodes.clients.problem_words:PROBLEM_WORDS nodes.clients.problem_words:UNREACHABLE"
    ),
    "internal step of reading a document": (
        "nodes.documents.expectations:expected nodes.documents.expectations:is_mismatch "
        "nodes.documents.expectations:message_of nodes.documents.expectations:Limits "
        "nodes.documents.json_text:NotJsonError nodes.documents.json_text:read_json nodes.documents.model_paths:Place "
        "nodes.documents.model_paths:Fork nodes.documents.model_paths:Location nodes.documents.model_paths:field_at "
        "nodes.documents.model_paths:place_of nodes.documents.tree:Subtree nodes.documents.tree:Tree "
        "nodes.documents.yaml_scalars:check_characters nodes.documents.yaml_scalars:plain_value "
        "nodes.documents.yaml_text:read_yaml"
    ),
    "a node creates its own publisher": "nodes.gossip.gossiper:Gossiper()",
    "a node starts its own publisher": "nodes.gossip.gossiper:Gossiper.start()",
    "columns derive from the records": "nodes.store.changes:SPEC_COLUMNS",
    "decoders derive from the records": (
        "nodes.store.codec:decode_held nodes.store.codec:decode_spec nodes.store.codec:decode_wanted"
    ),
    "internal step of writing a batch": "nodes.store.writes:Writes",
    "planted bugs replace functions, not source lines": (
        "sim.audit.planted_bugs:Edit sim.audit.planted_bugs:EditMissed sim.audit.planted_bugs:TooLate "
        "sim.audit.planted_bugs:edited_sources "
        "sim.audit.planted_bugs.books:BOOKS sim.audit.planted_bugs.bounds:BOUNDS sim.audit.planted_bugs.bug:Edit "
        "sim.audit.planted_bugs.bug:PlantedBug() sim.audit.planted_bugs.bug:PlantedBug.edits "
        "sim.audit.planted_bugs.bug:PlantedBug.modules sim.audit.planted_bugs.calendars:CALENDARS "
        "sim.audit.planted_bugs.durability:DURABILITY sim.audit.planted_bugs.errors:EditMissed "
        "sim.audit.planted_bugs.errors:TooLate sim.audit.planted_bugs.gossip:GOSSIP sim.audit.planted_bugs.keys:KEYS "
        "sim.audit.planted_bugs.membership:MEMBERSHIP sim.audit.planted_bugs.moves:MOVES "
        "sim.audit.planted_bugs.ownership:OWNERSHIP sim.audit.planted_bugs.planting:edited "
        "sim.audit.planted_bugs.planting:edited_sources sim.audit.planted_bugs.planting:source_path "
        "sim.audit.planted_bugs.progress:PROGRESS sim.audit.planted_bugs.reading:READING "
        "sim.audit.planted_bugs.time_passing:TIME_PASSING sim.audit.planted_bugs.trips:TRIPS"
    ),
    "grew with every event; FleetClient.lateness has the distribution": "sim.engine.pacing:Pacer.lateness_ns",
    "captions are fixed titles with figures": (
        "sim.report.captions:booking_nouns sim.report.captions:contended_points sim.report.captions:strips_words"
    ),
}
"""Reasons, each with the released names without a successor, which no program outside could use sensibly."""

REMOVED = {name: reason for reason, names in _REMOVED.items() for name in names.split()}
