"""Scenario files: their schema, limits, loading, and checks for the kinds of run.

Of the laboratory, this package may import only the engine, the records, ``sim.util`` and the errors.

Start with ``schema``, which lists the sections, and with ``load``. ``ocpi``, ``partners``, ``site_power``,
``stations`` and ``tariffs`` have the keys of the features of those names.
"""
