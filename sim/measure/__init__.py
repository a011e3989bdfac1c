"""Measures a run: reads its history and databases once, and computes all figures of the report.

This package may import the city, the scenario and everything below these, but neither the fleet nor a world.

=====================  =====================================================================================
``recording``          ``read_recording``: reads the history once, into the structures of the modules below
``columns``            requests in columns, their outcomes, and the stops of trips
``run_metadata``       the run's ``begin`` and ``end`` lines, gauges, and whether the load generator was late
``databases``          points, reservations, sessions and journals from the nodes' databases
``request_table``      selects and groups requests by their tags, for limits, tables, the export and the gate
``operation_table``    requests by kind, outcome and error
``throughput``         requests sent, decided and failed per second: rates and peaks
``timeline``           requests to reserve over time, and the latency heatmap
``recovery``           how long errors and stale lists outlast a fault
``latency``            percentiles, from the intended and from the send time
``latency_breakdown``  parts of the latency, the slowest requests, and mailbox queues
``contention``         concentration of demand on points (Gini), fairness between vehicle classes (Jain)
``staleness``          how far views were behind their owners, and refusals by what the driver had seen
``node_record``        CPU, memory, gossip, queues and suspicions of the nodes in each step of the load
``actors``             the busiest mailboxes, who suspected whom, and whose views were stale
``vehicle_outcomes``   vehicles by class and outcome
``drivers``            outcomes that add up, waiting times, and when and where chargers were short
``faults``             faults, with the requests and views during each
``points``, ``nodes``  demand, occupancy, energy and revenue by point and by node
``load``, ``power``  the load of sites over time; their energy, peaks, costs and optimum
``limit_figures``      the figures that limits name, and the requests that each covers
``limits``             the scenario's limits against these figures
``live_figures``       the same figures as running totals, for limits that may abort a run
``simulated_latency``  whether a latency limit could fail in virtual time
``intervals``          half-open intervals: union, overlaps, length
=====================  =====================================================================================
"""
