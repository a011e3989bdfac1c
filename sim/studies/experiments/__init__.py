"""Experiments: replications of a scenario under varying settings, their statistics, and comparisons.

===============  ===================================================================================
``grid``         settings that vary, and the cells of their grid
``replication``  task and result of one replication, and the cache of results on disk
``measures``     definitions of the measures
``warm_up``      the start of a replication, which is not measured
``measuring``    the measures' values in one replication
``schedule``     which replication is next, and the stopping rule
``running``      runs a schedule in a pool, and recovers from dead workers; the workers' program
``summary``      from results to the report: confidence intervals, pooled percentiles, differences
``answers``      the answer at the top of the page, for each kind of question
``model``        the report, as ``sweep.json`` holds it
``page``         ``sweep.json``, ``sweep.csv`` and ``sweep.html``; ``figures`` draws its charts
``comparison``   regressions between two runs or two sweeps; ``sim.studies.gate`` judges load tests
===============  ===================================================================================
"""
