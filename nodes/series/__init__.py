"""Prices and power over time, from files as markets, meters and PVGIS give them (docs/reference/series_files.md).

``sources`` turns a file into a table, ``columns`` finds its times and values with the help of ``layouts``, ``times`` and
``units`` interpret them, and ``reading`` puts that together.
"""
