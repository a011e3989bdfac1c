"""Persistence: group commit, the tables, and the ``Store`` port on SQLite and PostgreSQL.

This package may import ``nodes.util``, the ports and the domain, but no actor.
"""
