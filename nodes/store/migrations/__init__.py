"""Migrations: one file ``NNNN_subject.py`` per schema version, whose ``upgrade(op)`` takes Alembic's ``Operations``.

A migration describes a past change, so it imports no model and never changes once a database may have run it. All that
a database needs run in the transaction that opens it: a migration must not commit. The version is recorded in
``node.schema_version`` alone, where older nodes, backups and the audit read it; there is no ``alembic_version``.
"""
