"""The city of a run: its points, with their places, tariffs, grid connections, outages and queues.

Code belongs here if it describes what drivers find when they come. It sends no request.

This package may import the scenario and everything below the scenario.
"""
