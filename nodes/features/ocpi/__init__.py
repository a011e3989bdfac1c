"""The node as a charge point operator (CPO) of OCPI 2.2.1 and 2.3.0. ``docs/reference/ocpi.md`` has the rules."""
