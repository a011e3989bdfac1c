"""A simulated charging station.

``Station`` is the station without its network; ``sim.city.charger.client`` connects a station to a central system over
WebSocket.
"""
