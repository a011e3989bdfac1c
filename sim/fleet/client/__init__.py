"""The client that carries the requests of vehicles and of background clients to the nodes, and records them in the history.

Code belongs here if it sends or interprets a request, whoever has made the request.
"""
