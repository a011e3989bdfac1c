"""Released methods and attributes that were renamed."""

MEMBERS: dict[str, dict[str, dict[str, str]]] = {
    "nodes.actors.idempotency_cache": {
        "IdempotencyCache": {"may_have_left": "may_be_evicted"},
        "CacheEntry": {"kept": "cached"},
    },
    "nodes.actors.envelopes": {"Envelope": {"past": "ended", "looked": "read_ended", "seen": "assumed"}},
    "nodes.actors.node_actor": {
        "NodeActor": {"one_more": "count_request", "answers": "idempotency_cache", "alarms": "timers"}
    },
    "nodes.actors.point_actor": {
        "ActorContext": {"gate": "backpressure", "answers": "idempotency_cache", "alarms": "timers"}
    },
    "nodes.auth.key_file": {"KeySource FixedKeys KeyFile": {"look_again": "reload"}},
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
    "nodes.clients.http_client": {
        "Token": {"is_another_after": "refresh_after"},
        "HttpClient": {"patience": "retry_policy", "with_patience": "with_retry_policy"},
    },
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
    "nodes.clients.terminal.keyed_table": {"KeyedTable": {"chosen": "selected"}},
    "nodes.clients.terminal.live": {"LiveUpdates": {"look_again": "refresh_soon", "board": "state"}},
    "nodes.clients.terminal.panes": {
        "MinePane OperatorPane": {"chosen": "selected"},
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
    "nodes.cluster.membership.members": {"Members": {"bury": "declare_dead", "roster": "digest", "watch": "status_of"}},
    "nodes.cluster.membership.prober": {"Prober": {"fall_silent": "stop_sending", "say_farewell": "send_farewell"}},
    "nodes.cluster.membership.reason": {"Reason": {"told": "json"}},
    "nodes.cluster.peers.circuit_breaker": {"Breaker CircuitBreakerPeers": {"hopeful": "retry_now"}},
    "nodes.dispatcher": {
        "Dispatcher": {
            "settle": "catch_errors",
            "trips": "nodes.deprecated.wiring:trips_of",
            "driver_bookings": "nodes.deprecated.wiring:bookings_of",
        }
    },
    "nodes.domain.point": {"Point": {"next_alarm_ms": "next_timer_ms"}},
    "nodes.http_server.http_protocol": {
        "CoalescingTransport": {"write_whole": "write"},
        "ConnectionCounter": {"enter": "add", "leave": "remove"},
        "LimitedHttpProtocol": {"visitors": "connection_counter", "look_after": "check_timeouts"},
    },
    "nodes.http_server.websocket_protocol": {"LimitedWebSocket": {"look_after": "check_timeouts"}},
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
            "server": "actor",
            "gossiper": "publisher",
            "telemetry": "metrics",
            "enter": "import_points",
            "settle": "catch_errors",
            "retention": "nodes.deprecated.wiring:archiver_of",
            "eraser": "nodes.deprecated.wiring:eraser_of",
        }
    },
    "nodes.points.importer": {"PointsImporter": {"enter": "import_points"}},
    "nodes.ports": {"Store": {"list_held": "list_bookings"}},
    "nodes.stations.gateway": {"StationGateway": {"on_card_deleted": "on_cards_changed"}},
    "nodes.store.database": {"Database": {"list_held": "list_bookings", "look": "check_health"}},
    "nodes.store.journal": {"Journal": {"settle": "reply_when_durable"}},
    "nodes.store.medium": {"Medium": {"look": "check_health"}},
    "nodes.store.postgres.schema": {"PostgresSchema": {"look": "check_health"}},
    "nodes.store.sql_store": {"SqlStore": {"list_held": "list_bookings"}},
    "nodes.store.sqlite.file": {"SqliteFile": {"look": "check_health"}},
    "nodes.trips.trip_store": {
        "TripStore": {"enter": "ensure_journaled", "runs": "active_trips"},
        "Outcome": {"is_promised": "caller_got_202", "told": "ready"},
        "ActiveTrip": {"waits": "timing"},
    },
}
"""Renamed methods and attributes of released classes, by present module and class: old name and new name, or
``module:function`` that computes the attribute from the object."""
