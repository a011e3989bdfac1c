"""Released arguments that were renamed, or have another position."""

ARGUMENTS: dict[str, dict[str, dict[str, str]]] = {
    "sim.audit.export": {"elle_lines porcupine_lines": {"evidence": "audit_input"}},
    "sim.audit.history": {"History.__init__": {"circumstances": "metadata"}},
    "sim.audit.p10_bounds": {"check_bounds": {"evidence": "audit_input"}},
    "sim.audit.p11_energy": {"check_energy": {"evidence": "audit_input"}},
    "sim.audit.p1_double_booking": {"check_no_double_booking": {"evidence": "audit_input"}},
    "sim.audit.p2_durability": {"check_durability": {"evidence": "audit_input"}},
    "sim.audit.p2_tables": {"check_journal_order check_tables_agree": {"evidence": "audit_input"}},
    "sim.audit.p3_trips": {"check_trips": {"evidence": "audit_input"}},
    "sim.audit.p4_idempotency": {
        "check_reused_keys check_trip_keys check_kept_answers check_idempotency": {"evidence": "audit_input"}
    },
    "sim.audit.p5_black_box": {"overlap_groups check_black_box": {"evidence": "audit_input"}},
    "sim.audit.p5_explanations": {
        "decided_between": {"circumstances": "metadata"},
        "objection_to_repeat": {"evidence": "audit_input"},
    },
    "sim.audit.p5_linearizability": {
        "check_preconditions check_real_time check_authorization check_linearizability": {"evidence": "audit_input"}
    },
    "sim.audit.p6_ownership": {"check_ownership": {"evidence": "audit_input"}},
    "sim.audit.p7_convergence": {"check_convergence": {"evidence": "audit_input"}},
    "sim.audit.p7_membership": {"check_membership": {"evidence": "audit_input"}},
    "sim.audit.p8_leaks": {"check_no_shows check_progress check_leaks": {"evidence": "audit_input"}},
    "sim.audit.p9_billing": {"check_billing": {"evidence": "audit_input"}},
    "sim.engine.loop": {
        "defer_sigint": {"note": "on_sigint"},
        "VirtualLoop.hold VirtualLoop.release VirtualLoop.kill": {"life": "process"},
    },
    "sim.experiments.measuring": {"vehicles_present Records.__init__": {"visits": "vehicles"}},
    "sim.experiments.running": {"SweepRunner.__init__": {"on_news": "on_progress"}},
    "sim.experiments.schedule": {"Schedule.__init__": {"enough": "stopping_rule"}},
    "sim.experiments.summary": {
        "summarise": {"asked": "options"},
        "SweepOptions.__init__": {"enough": "stopping_rule"},
    },
    "sim.explore.task": {"Task.__init__": {"limit_s": "cpu_limit_s wall_limit_s"}},
    "sim.client.fleet_client": {"FleetClient.__init__": {"line": "queue"}},
    "sim.background.crowds": {"Crowds.__init__": {"desk": "client"}},
    "sim.fleet.driver": {"Driver.__init__": {"desk": "client"}, "Driver.end": {"fate": "outcome"}},
    "sim.fleet.fleet": {"Fleet.start": {"desk": "client"}},
    "sim.background.misbehaving_client": {"MisbehavingClient.__init__": {"desk": "client"}},
    "sim.background.operator": {"Operator.__init__ Watcher.__init__": {"desk": "client"}},
    "sim.city.point_queue": {
        "PointQueue.keep_position PointQueue.leave PointQueue.is_claimed_before": {"place": "position"}
    },
    "sim.client.target": {"Target.search_points": {"look": "search"}},
    "sim.fleet.vehicle": {"Vehicle.__init__": {"desk": "client"}},
    "sim.measure.recording": {"Recording.__init__": {"fates": "vehicle_outcomes"}},
    "sim.planted_bugs.planting": {"PlantedBug.__init__": {"story": "description", "edits": "changes"}},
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
    "sim.client.request_client": {
        "RequestClient.search_points": {"look": "search"},
        "RequestClient.record_vehicle_outcome": {"fate": "outcome"},
    },
}
"""The same for functions that every request calls, and whose module or name has changed. They are only wrapped when a program
imports something from a path of the release that leads to their module.
"""
