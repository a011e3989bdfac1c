"""Tests any reservation server from outside, by its responses alone (``docs/guides/write_an_adapter.md``).

=============  ==============================================================
``adapter``    what an adapter is, and how its file is loaded
``seed``       the adapter for ``POST /``, ``GET /`` and ``POST /reservar``
``openapi``    reads a server's routes from its own description
``http``       an adapter's requests to one target, and their record
``mqtt``       an adapter's requests over a broker
``hiding``     keeps passwords and tokens out of that record
``record``     points, calls and races: who certainly holds what, and who may
``servers``    calls the adapter, and records what came of each call
``processes``  starts and kills the servers that a scenario has commands for
``supply``     finds points with a free place
``trial``      finds out what the servers can do, before any load
``races``      plays probes, crowds, handovers and churn
``routes``     chooses stops that a server takes as a trip
``trips``      plays the races that have trips
``recount``    counts a point's taken places by booking the free ones
``hangs``      tells a server that has hung from a slow one
``crashes``    kills a server during bookings, and checks what is left
``run``        plays all of that within a time limit
``checks``     finds violations in the record
``gaps``       finds what was asked for, but not decided
``advice``     the usual cause and the remedy of each violation
``evidence``   a violation as a diagram and as ``curl`` lines
``report``     ``report.json``, ``report.html`` and ``history.jsonl``
``capacity``   plays races at rising rates
=============  ==============================================================
"""
