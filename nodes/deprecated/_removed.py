"""Released names that no longer work."""

_REMOVED: dict[str, str] = {
    "examples in the API document derive from the records": (
        "nodes.api.fields:POINT_EXAMPLE nodes.api.fields:RESERVATION_EXAMPLE nodes.api.fields:SESSION_EXAMPLE "
        "nodes.api.fields:TRIP_EXAMPLE"
    ),
    "texts of problems are data: nodes/responses/problem_types.json": (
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
