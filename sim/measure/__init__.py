"""Measures a run: reads its history and databases once, and computes all figures of the report.

This package may import the city, the scenario and everything below these, but neither the fleet nor a world.

Start with ``recording``, which reads the history into ``columns``, and with ``request_table``, which selects requests
by their tags for limits, tables, the export and the gate. ``node_record`` has the nodes over time. Each other module
computes the figures of one subject. The features ``billing``, ``partners``, ``stations`` and ``waiting`` need only one
module each. The subpackages are:

==============  =====================================================================
``contention``  races, crowds, and the concentration of demand
``drivers``     what became of the drivers
``faults``      what faults and outages did to the requests, and what events cost the bystanders
``limits``      the scenario's limits, after a run and while the run goes on
``site_power``  the feature of that name: power, energy and costs of sites
==============  =====================================================================
"""
