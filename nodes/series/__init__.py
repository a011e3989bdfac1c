"""Prices and power over time, from files as markets, meters and PVGIS give them (docs/reference/series_files.md).

A ``SeriesFile`` says how a file is read. ``sources`` turns the file into a table, with ``shapes`` and ``green_button``.
``recognition`` fills the members that the user has left out, with ``columns``, ``labels``, ``sums``, ``units`` and ``layouts``. ``reading``
follows the complete record, with ``times``, ``registers`` and ``entries``.
"""
