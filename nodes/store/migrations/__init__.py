"""Migrations: one file ``NNNN_subject.py`` per schema version, whose ``upgrade(op)`` takes Alembic's ``Operations``.

A migration describes a past change, so it imports no model and never changes once a database may have run it. All
pending migrations run in the transaction that opens the database, so a migration must not commit. The version is
recorded only in ``node.schema_version``, where older nodes, backups and the audit read it. There is no
``alembic_version``.
"""
