"""Released methods and attributes that were renamed."""

MEMBERS: dict[str, dict[str, dict[str, str]]] = {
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
    "sim.client.fleet_client": {
        "FleetClient": {
            "ask": "send",
            "request": "send_as_event",
            "fate": "record_vehicle_outcome",
            "look": "search_points",
            "view": "read_view",
            "line": "queue",
        }
    },
    "sim.background.crowds": {"Crowds": {"gather": "run"}},
    "sim.fleet.driver": {
        "Driver": {
            "ask": "send_with_retries",
            "request": "send_with_retries",
            "look": "search_points",
            "desk": "client",
        }
    },
    "sim.fleet.journey": {"Itinerary": {"set_out": "postpone_past_start"}},
    "sim.background.misbehaving_client": {"MisbehavingClient": {"come": "run"}},
    "sim.background.operator": {"Operator": {"operate": "run", "put_in_order": "restore_points"}},
    "sim.city.point_queue": {"PointQueue": {"is_spoken_for": "is_claimed_before", "stay": "keep_position"}},
    "sim.client.target": {"Target": {"look": "search_points", "view": "read_view"}},
    "sim.fleet.vehicle": {"Vehicle": {"life": "run"}},
    "sim.measure.columns": {"Stops": {"settle": "set_outcomes"}, "Operations": {"settle_stops": "set_stop_outcomes"}},
    "sim.measure.recording": {"Recording": {"fates": "vehicle_outcomes"}},
    "sim.planted_bugs.planting": {
        "PlantedBug": {
            "story": "description",
            "edits": "sim.deprecated.source_edits:edits",
            "modules": "sim.deprecated.source_edits:modules",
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
