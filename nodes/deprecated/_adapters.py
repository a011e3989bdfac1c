"""Released behaviour that no alias can keep: functions that change a present module when it is loaded."""

# ruff: noqa: SLF001 - they complete the classes whose private members they use

from collections.abc import Callable
from functools import wraps
from importlib import import_module
from typing import Any

_Rows = dict[str, list[dict[str, Any]]]


def _run_on_sqlite(writer: Any, rows: _Rows) -> None:
    from nodes.deprecated.store.batch_statement import BatchStatement

    if not hasattr(writer, "_released"):
        writer._released = BatchStatement(writer._connection)
    writer._released.run(rows)


def _run_on_postgres(writer: Any, rows: _Rows) -> None:
    from nodes.deprecated.store.batch_function import BatchFunction

    if not hasattr(writer, "_released"):
        connection = writer._cursor.connection
        writer._released = BatchFunction(connection, writer._node_id, writer._epoch, writer._check_commit)
    writer._released.run(rows)


def _take_operation_names(module: Any) -> None:
    from nodes.deprecated.handler import ask, run

    module.RequestHandler.ask = ask
    module.RequestHandler.run = run


def _add_released_reads(store_class: Any) -> None:
    """Give a store its released methods: see ``nodes.deprecated.store.reads``."""
    import_module("nodes.deprecated.store.reads").add_released_methods(store_class)


def _wiring() -> Any:
    return import_module("nodes.deprecated.wiring")


def _complete_ports(module: Any) -> None:
    _add_released_reads(module.Store)
    import_module("nodes.deprecated.store.recovered").add_released_fields(module)


def _complete_node_actor(module: Any) -> None:
    import_module("nodes.deprecated.store.recovered").add_released_attributes(module)
    _wiring().add_actor_callbacks(module.NodeActor)


def _complete_database(module: Any) -> None:
    from nodes.deprecated.store.reads import accept_released_store

    present = module.Database.__init__

    @wraps(present)
    def init(database: Any, *positional: Any, **named: Any) -> None:
        present(database, *positional, **named)
        accept_released_store(database)

    module.Database.__init__ = init
    _add_released_reads(module.Database)


ADAPTERS: dict[str, Callable[[Any], None]] = {
    "nodes.actors.node_actor": _complete_node_actor,
    "nodes.api.request_handler": _take_operation_names,
    "nodes.dispatcher": lambda module: _wiring().complete_dispatcher(module.Dispatcher),
    "nodes.drivers.routes.sign_in": lambda module: _wiring().find_feature(module, "session_router", "drivers"),
    "nodes.ports": _complete_ports,
    "nodes.stations.gateway": lambda module: _wiring().block_nobody(module.StationGateway),
    "nodes.stations.registry": lambda module: _wiring().block_nobody(module.StationRegistry),
    "nodes.stations.routes.stations": lambda module: _wiring().find_feature(module, "stations_router", "stations"),
    "nodes.store.database": _complete_database,
    "nodes.store.sql_store": lambda module: _add_released_reads(module.SqlStore),
    "nodes.store.postgres.batch_writer": lambda module: setattr(module.PostgresBatchWriter, "run", _run_on_postgres),
    "nodes.store.sqlite.batch_writer": lambda module: setattr(module.SqliteBatchWriter, "run", _run_on_sqlite),
}
"""By present module."""
