"""Worker processes, which sweeps, explorations and the load generator share.

================  ==================================================================
``child``         starts, calls and ends a local worker; the worker's loop
``pool``          a pool of local workers, for sweeps and explorations
``cluster_pool``  the same interface on a Dask cluster
``relay``         starts, calls and ends a worker on another machine, through Dask
``dask``          the option ``--engine``, and the connection to a Dask cluster
``python``        command line and environment of every Python that we start
``variables``     which of Recarga's variables a process or container may inherit
``interrupts``    protects the last steps of a run from a repeated Ctrl-C
================  ==================================================================
"""
