"""The clients besides the vehicles: crowds, the operator, drivers at stations, and clients that misbehave.

Each is a process that acts through ``sim.fleet.client``, and knows nothing of the fleet's vehicles.
"""
