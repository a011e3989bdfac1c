"""The load report: one model, shown in the terminal, as ``report.json`` and as ``report.html``.

This package may import the runs and everything below the runs. Only ``own_checks`` also imports the Python API, whose
``Run`` is what a user's check gets.

Start with ``model``, which ``build`` fills from a run's folder. ``findings`` decides the verdict, ``html`` renders the
page from the templates in ``assets/``, and ``files`` writes everything. Most other modules word one part of the report.
The features ``partners``, ``stations`` and ``waiting`` need only one module each. The subpackages are:

==============  =====================================================================
``ci``          the results for CI systems
``control``     the control run, which has no concurrency control
``figures``     one module for each type of chart
``notes``       the limits and defaults that changed a run's figures
``own_checks``  a user's own checks of a run
``site_power``  the feature of that name: words and tables about power and money
``tables``      the tables for programs, as CSV and Parquet
``terminal``    the summary after a run
``watch``       the live view, and the replay on the page
==============  =====================================================================
"""
