"""Released arguments that were renamed, or have another position."""

ARGUMENTS: dict[str, dict[str, dict[str, str]]] = {
    "nodes.actors.injected_backpressure": {"InjectedBackpressure.__init__": {"gate": "backpressure"}},
    "nodes.actors.mailbox": {"Mailbox.__init__": {"gate": "backpressure"}},
    "nodes.actors.point_lock": {"PointLock.__init__": {"gate": "backpressure"}},
    "nodes.actors.point_actor": {
        "PointActor.__init__": {"office": "context"},
        "ActorContext.__init__": {"gate": "backpressure", "answers": "idempotency_cache", "alarms": "timers"},
    },
    "nodes.deprecated.handler": {"list_bookings": {"exchange": "handler"}},
    "nodes.api.routes.export": {"export_router": {"exchange": "handler"}},
    "nodes.api.routes.health": {"health_router": {"exchange": "handler"}},
    "nodes.api.routes.legacy": {"legacy_router": {"exchange": "handler"}},
    "nodes.api.routes.nodes": {"network_router": {"exchange": "handler"}},
    "nodes.api.routes.points": {"points_router": {"exchange": "handler"}},
    "nodes.api.routes.replication": {"replication_router": {"exchange": "handler"}},
    "nodes.api.routes.reservations": {"reservations_router": {"exchange": "handler"}},
    "nodes.api.routes.sessions": {"sessions_router": {"exchange": "handler"}},
    "nodes.drivers.routes.sign_in": {"session_router": {"exchange": "handler"}},
    "nodes.stations.routes.stations": {"stations_router": {"exchange": "handler"}},
    "nodes.trips.routes": {"stops_router trips_router": {"exchange": "handler"}},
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
    "nodes.clients.http_client": {"HttpClient.__init__ HttpClient.with_retry_policy": {"patience": "retry_policy"}},
    "nodes.clients.input": {"resolve_driver driver_of": {"said": "option"}},
    "nodes.clients.descriptions": {
        "point_status point_sheet": {"speech": "localizer"},
        "price_of": {"speech": "localizer", "point": "item"},
    },
    "nodes.clients.terminal.base_app": {"BaseApp.show_message": {"is_bad": "is_error"}},
    "nodes.clients.terminal.app": {"ClientApp.__init__": {"speech": "localizer"}},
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
    "nodes.clients.terminal.keyed_table": {"KeyedTable.fill": {"heads": "headers"}},
    "nodes.clients.terminal.live": {"LiveUpdates.__init__": {"board": "state"}},
    "nodes.clients.terminal.panes": {
        "StatusBar.__init__": {"speech": "localizer"},
        "StatusBar.show": {"board": "state"},
    },
    "nodes.clients.terminal.point_form": {"empty_values new_fields values_of change_fields": {"speech": "localizer"}},
    "nodes.clients.terminal.widgets": {"Pane.__init__": {"board": "state", "speech": "localizer"}},
    "nodes.cluster.event_stream": {"own_event_item": {"stamped": "journal_event"}},
    "nodes.cluster.gossip.publisher": {"GossipPublisher.__init__": {"server": "node_actor"}},
    "nodes.cluster.gossip.replication": {
        "ReplicationEndpoint.__init__": {"server": "node_actor", "gossiper": "publisher"}
    },
    "nodes.cluster.gossip.view": {"View.note_digest": {"told": "position"}},
    "nodes.cluster.gossip.view_reconciliation": {"reconcile_node": {"word": "response"}},
    "nodes.cluster.membership.membership": {
        "Membership.__init__": {"standing": "fencing"},
        "Membership.read": {"tidings": "payload"},
    },
    "nodes.cluster.membership.points_summary": {
        "PointsSummary.__init__": {"server": "node_actor", "gossiper": "publisher"}
    },
    "nodes.dispatcher": {"Dispatcher.__init__": {"server": "node_actor"}},
    "nodes.domain.ids": {"slug_from": {"station": "name"}},
    "nodes.driver_bookings": {"DriverBookings.__init__": {"server": "node_actor"}},
    "nodes.node_events": {
        "NodeBusListener.__init__": {
            "catalogue": "point_index",
            "feed": "event_stream",
            "server": "node_actor",
            "gossiper": "publisher",
        }
    },
    "nodes.stations.connectors": {"Connectors.__init__": {"server": "node_actor"}},
    "nodes.stations.gateway": {"StationGateway.__init__": {"server": "node_actor"}},
    "nodes.stations.operator": {"StationOperator.__init__": {"server": "node_actor"}},
    "nodes.stations.actor": {"StationActor.__init__": {"server": "node_actor"}},
    "nodes.stations.transactions": {"Transactions.__init__": {"server": "node_actor"}},
    "nodes.points.importer": {"PointsImporter.__init__": {"server": "node_actor"}},
    "nodes.point_search.index": {
        "PointSearch.__init__": {"catalogue": "point_index", "server": "node_actor"},
        "PointIndex.__init__": {"server": "node_actor"},
    },
    "nodes.store.postgres.connection_watch": {"SessionWatch.__init__": {"look": "check_health"}},
    "nodes.trips.coordinator": {
        "Coordinator.__init__": {"server": "node_actor"},
        "DecisionDelivery.send Coordinator.plan Coordinator.cancel Coordinator.read": {"waits": "timing"},
    },
    "nodes.trips.participant": {"InDoubtStops.__init__": {"server": "node_actor"}},
    "nodes.trips.preparation": {
        "candidates": {"catalogue": "point_index"},
        "Preparation.__init__": {"waits": "timing"},
    },
    "nodes.trips.trip_store": {
        "Outcome.__init__": {"is_promised": "caller_got_202", "told": "ready"},
        "TripStore.__init__": {"server": "node_actor"},
        "ActiveTrip.__init__ TripStore.room": {"waits": "timing"},
        "TripStore.ensure_journaled TripStore.admit TripStore.record TripStore.forget TripStore.durable": {
            "run": "active"
        },
    },
    "nodes.trips.service": {"Trips.__init__": {"catalogue": "point_index", "server": "node_actor"}},
}
"""Renamed arguments of released functions, by present module and functions: old name and new name, or several new names."""

REQUEST_ARGUMENTS: dict[str, dict[str, dict[str, str]]] = {
    "nodes.actors.answers": {"refused_answer": {"past": "ended"}, "repeated_answer": {"kept": "cached"}},
    "nodes.actors.idempotency_cache": {
        "CacheEntry.__init__ IdempotencyCache.is_valid IdempotencyCache.remember": {"kept": "cached"}
    },
    "nodes.actors.envelopes": {"Envelope.__init__": {"past": "ended", "looked": "read_ended", "seen": "assumed"}},
    "nodes.responses.record_json": {"record_json spec_json terms_json": {"spec": "record", "terms": "record"}},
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
    "nodes.domain.trips.trip": {
        "Trip": (
            "id driver_id key fingerprint wanted created_ms epoch seq status stops reason failed_stop "
            "decided_ms is_settled cancel_asked outcomes"
        )
    },
}
"""Order of the arguments of records whose fields have another order today, by module and class."""
