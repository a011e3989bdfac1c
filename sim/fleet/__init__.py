"""The vehicles: when each arrives, what its driver plans, and its visit as a SimPy process.

This package may import the city, the scenario and everything below these, but no world.

Begin with ``vehicle``, which chooses the kind of visit, and ``reserved_visit``, which is the ordinary kind.

From the start of a run to the end of one driver's visit:

1. The run, such as ``sim.runs.virtual_run.VirtualRun``, builds a ``Fleet`` from the scenario, and calls
   ``Fleet.start``.
2. ``Fleet`` draws a ``Plan`` for each vehicle, and starts the SimPy process ``Vehicle.run`` at the plan's arrival time.
   ``Vehicle`` chooses the kind of visit, mostly a ``ReservedVisit``.
3. ``ReservedVisit.make`` searches for a point, and builds a ``Request`` with a ``Reserve`` command and a new
   idempotency key. ``Driver.send_with_retries`` chooses the node. While the outcome is unknown, the driver repeats the
   request at the next node.
4. ``RequestClient.send_as_event`` (``sim.fleet.client.request_client``) returns a SimPy event, which the process yields. A
   ``Bridge`` runs the request's coroutine, and triggers the event with the result.
5. The coroutine writes an ``invoke`` line to ``history.jsonl``, awaits ``Target.ask``, and writes the outcome: ``ok``,
   ``fail``, or ``info`` if the outcome is unknown. ``HttpTarget`` reaches the node over HTTP, and ``VirtualTarget``
   through the simulated network.
6. At the reserved point, ``Stay`` (``charging_stay``) plugs in, charges and unplugs, with requests of the same kind.
7. When the visit is over, ``Driver.end`` writes the vehicle's outcome as a ``fate`` line.

Three terms recur in this package:

- The history records each request with ``f``, the name of the operation (such as ``reserve``), and ``value``, its
  arguments.
- A sender takes a new *identity* for each attempt, because a process of the history may send nothing more after an
  unknown outcome.
- ``limited_by`` collects the scenario keys that limited a visit, so that the report can name them. ``drain_s`` is the
  key for a visit that the run's closing has cut short.
"""
