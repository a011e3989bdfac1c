"""Drivers' homes, which let a list in a large network ask only the nodes that have something of the driver.

A driver's *mark*, a short hash of their id, picks two nodes as *homes* (``ring``). Every node has three roles: as an owner it
tells homes its marks (``registrar``), as a home it knows who has a mark (``directory``), and for a list it asks both homes
(``service``). Everything is in memory. docs/explanation/cluster.md gives the rules.
"""
