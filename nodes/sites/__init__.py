"""The schedulers, which divide a site's power among its cars (docs/guides/choose_a_scheduler.md).

Nodes, the laboratory and users' own schedulers share this package. It may import only ``nodes.util`` and the domain.
"""
