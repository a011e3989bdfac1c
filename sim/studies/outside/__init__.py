"""Tests any reservation server from outside, by its responses alone (``docs/guides/write_an_adapter.md``).

=============  ==============================================================
``adapter``    the adapter interface, and the loading of an adapter's file
``seed``       the adapter for ``POST /``, ``GET /`` and ``POST /reservar``
``openapi``    reads a server's routes from the server's OpenAPI document
``http``       sends and records an adapter's requests to one target
``corking``    lets the requests of a race leave together
``mqtt``       an adapter's requests over a broker
``hiding``     keeps passwords and tokens out of the record
``windows``    what a server books: free windows, slots or nights
``model``      the drivers who certainly hold one point's places
``record``     points, calls and races: certain and possible holders of places
``servers``    calls the adapter, and records the outcome of each call
``processes``  starts and kills the servers that a scenario has commands for
``supply``     finds points with a free place
``reuse``      lets created points serve many races
``trial``      finds out the servers' abilities, before any load
``races``      plays probes, crowds, handovers and churn
``further``    plays further crowds while the time budget lasts
``sequences``  plays seeded sequences, and races of two steps, against the model
``holding``    finds out whether acknowledged bookings still hold
``routes``     chooses stops that a server takes as a trip
``trips``      plays the races that have trips
``recount``    counts a point's taken places by booking the free places
``hangs``      tells a hung server from a slow server
``crashes``    kills a server during bookings, and checks the surviving bookings
``run``        plays all phases within a time limit
``checks``     finds violations in the record
``confidence`` what the races without a violation rule out
``gaps``       finds tests that were asked for, but not decided
``advice``     the usual cause and the remedy of each violation
``evidence``   a violation as a diagram
``commands``   a violation as ``curl`` lines
``report``     ``report.json``, ``report.html`` and ``history.jsonl``
``capacity``   plays races at rising rates
=============  ==============================================================
"""
