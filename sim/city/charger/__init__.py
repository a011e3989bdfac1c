"""A simulated charging station.

``Station`` is the station without its network; ``sim.charger.client`` connects a station to a central system over
WebSocket.
"""
