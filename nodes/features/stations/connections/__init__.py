"""A station's connection: credentials, calls, and the times in its messages."""
