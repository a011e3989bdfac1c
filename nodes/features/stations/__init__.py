"""Charging stations and cards: what a node does with the messages of ``nodes.features.stations.ocpp``.

Start with ``gateway``, which has all stations of a node, and with ``actor``, which answers the calls of one station.
``connections`` carries a station's messages, ``cards`` decides who may charge, and ``transactions`` turns a station's
reports into sessions. ``routes`` has the operator's API.

The node asks a station for a message (``TriggerMessage``) in these cases:

- An operator has accepted it, and it hasn't booted again within 30 s.
- It speaks 1.6 and may have forgotten a transaction, or it is about to be deleted.
- A site has lowered the power limit of the station's car, and no reading shows the lower power yet.
- The station has sent no reading for a minute during a charge at a site.
- A connector has no state after the node's restart, because states aren't stored. The node asks once per connection, 10 s
  after the station has connected or last reported a state. A station that has booted reports by itself.
"""
