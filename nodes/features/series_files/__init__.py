"""Prices and power over time, from files as markets, meters and inverters give them (docs/reference/series_files.md).

A ``SeriesFile`` says how a file is read. ``sources`` turns the file into a table, with ``shapes``, ``json_rows`` and ``formats``.
``recognition`` fills the members that the user has left out, with ``columns``, ``labels``, ``units`` and ``layouts``. ``reading``
follows the complete record, with ``times``, ``registers`` and ``entries``. ``reader`` is the entry point: it runs these steps,
and tries its advice for a refused file, whose figures come from ``summary``.
"""
