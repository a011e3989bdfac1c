"""The OCPP protocol: frames, schemas, and the messages of each version (docs/reference/ocpp.md).

The package is independent of the node.
"""
