"""Gossip over MQTT: publishing this node's points, and keeping a view of the other nodes' points."""
