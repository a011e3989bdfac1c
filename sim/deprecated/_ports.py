"""Where programs pass in objects that implement a port with renamed methods."""

PORTS: dict[str, dict[str, dict[str, str]]] = {
    "sim.experiments.running": {"SweepRunner.__init__": {"engine": "sim.experiments.engines:Engine"}},
    "sim.client.fleet_client": {"FleetClient.__init__": {"target": "sim.client.target:Target"}},
    "sim.worlds.virtual.peers": {
        "VirtualPeers.__init__": {"find()": "sim.worlds.virtual.peers:Peer"},
        "VirtualTarget.__init__": {"hosts[]": "sim.worlds.virtual.peers:Peer"},
    },
}
"""By present module and function: the argument and its port. ``name[]`` is a mapping of such objects, ``name()`` a function
that returns one."""
