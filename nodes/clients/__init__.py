"""Clients of the nodes' HTTP API: a typed Python client, ``recarga client`` commands, and a terminal application.

Of a node's code, this package may import only the API's schemas, the responses, the domain and ``nodes.util``.
"""
