"""The simulated network: the nodes' production code on simulated adapters for all ports, in one process and in
virtual time.

The tests in ``tests/nodes/contracts`` run against the simulated and the real adapters, so that both behave alike.
"""
