"""The protocol OCPP: frames, schemas, and the messages of its versions (docs/reference/ocpp.md). It knows no node."""
