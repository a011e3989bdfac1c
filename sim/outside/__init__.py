"""Tests any reservation server from outside, by its responses alone (``docs/tutorials/test_your_server.md``).

============  ==============================================================
``http``      sends requests to one target, and records them
``adapter``   what an adapter is, and how its file is loaded
``seed``      the adapter for ``POST /``, ``GET /`` and ``POST /reservar``
``servers``   calls the adapter, and records what came of each call
``trial``     finds out what the servers can do, before any load
``races``     plays one race
``checks``    finds violations in the record of a race
``run``       plays all races within a time limit, and shrinks a violation
``evidence``  a violation as a diagram and as ``curl`` lines
``report``    ``report.json`` and ``report.html``
``capacity``  plays races at rising rates
============  ==============================================================
"""
