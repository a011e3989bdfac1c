"""Released methods and attributes that were renamed."""

MEMBERS: dict[str, dict[str, dict[str, str]]] = {
    "nodes.actors.idempotency_cache": {
        "IdempotencyCache": {"may_have_left": "may_be_evicted"},
        "CacheEntry": {"kept": "cached"},
    },
    "nodes.actors.mailbox": {"Envelope": {"past": "ended", "looked": "read_ended", "seen": "assumed"}},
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
    "nodes.cluster.membership.members": {"Members": {"bury": "declare_dead", "roster": "digest", "watch": "status_of"}},
    "nodes.cluster.membership.prober": {"Prober": {"fall_silent": "stop_sending", "say_farewell": "send_farewell"}},
    "nodes.cluster.membership.reason": {"Reason": {"told": "json"}},
    "nodes.cluster.peers.circuit_breaker": {"Breaker CircuitBreakerPeers": {"hopeful": "retry_now"}},
    "nodes.dispatcher": {"Dispatcher": {"settle": "catch_errors"}},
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
        }
    },
    "nodes.points.importer": {"PointsImporter": {"enter": "import_points"}},
    "nodes.ports": {"Store": {"list_held": "list_bookings"}},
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
    "sim.audit.history": {"History": {"circumstances": "metadata"}},
    "sim.audit.point_model": {"PointLog": {"oddities": "anomalies"}},
    "sim.charger.dialect": {"Dialect": {"settled": "on_stored_response"}},
    "sim.charger.v16": {"Dialect16": {"settled": "on_stored_response"}},
    "sim.charger.v201": {"Dialect201": {"settled": "on_stored_response"}},
    "sim.engine.real_io_guard": {"RealIOGuard": {"fenced": "guarded"}},
    "sim.engine.simulated_process": {"SimulatedProcess": {"held": "deferred"}},
    "sim.experiments.engines": {"Engine LocalEngine ExecutorEngine": {"renew": "restart"}},
    "sim.experiments.measuring": {"Records": {"visits": "vehicles"}},
    "sim.experiments.summary": {"SweepOptions": {"enough": "stopping_rule"}},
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
    "sim.measure.columns": {"Stops": {"settle": "set_outcomes"}, "Operations": {"settle_stops": "set_stop_outcomes"}},
    "sim.measure.recording": {"Recording": {"fates": "vehicle_outcomes"}},
    "sim.planted_bugs.planting": {
        "PlantedBug": {
            "story": "description",
            "edits": "nodes.deprecated.source_edits:edits",
            "modules": "nodes.deprecated.source_edits:modules",
        }
    },
    "sim.runs.limit_watch": {"LimitWatch": {"hear": "record", "or_ended": "or_aborted"}},
    "sim.runs.liveness_phase": {"LivenessPhase": {"ask_everywhere": "read_all_points", "go_on": "resolve_unknown"}},
    "sim.runs.run_folder": {"RunRecord": {"agreement": "view_convergence", "calm": "local_convergence"}},
    "sim.scenario.distribution": {"Distribution": {"named": "parameter_range"}},
    "sim.worlds.http_target": {"HttpTarget": {"look": "search_points", "view": "read_view"}},
    "sim.worlds.local": {
        "LocalWorld": {"let_time_run": "start_clock", "use": "resource_usage", "settled": "wait_until_ready"}
    },
    "sim.worlds.remote": {
        "RemoteWorld": {
            "let_time_run": "start_clock",
            "meet": "discover",
            "use": "resource_usage",
            "settled": "wait_until_ready",
        }
    },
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
            "settled": "wait_until_ready",
        }
    },
}
"""Renamed methods and attributes of released classes, by present module and class: old name and new name, or
``module:function`` that computes the attribute from the object."""
