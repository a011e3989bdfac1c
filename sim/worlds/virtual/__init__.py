"""The simulated network: the nodes' production code on simulated adapters, in one process and in virtual time.
Simulated nodes send no mail.

Start with ``world``, and with ``host``, which runs one node. ``features`` lists the features ``billing``, ``ocpi``,
``partners`` and ``stations``. ``checks`` looks inside the nodes, and ``strategies`` has the alternatives to the mailbox.

The tests in ``tests/nodes/contracts`` run against the simulated and the real adapters, so that both behave alike.
"""
