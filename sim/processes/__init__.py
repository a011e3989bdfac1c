"""Worker processes, which sweeps, explorations and the load generator share.

==========  ==================================================================
``child``   starts a worker, sends it requests and ends it; the worker's loop
``relay``   the same for a worker on another machine, beside one of Dask's
``dask``    the option ``--engine``, and the connection to a Dask cluster
``python``  command line and environment of every Python that we start
==========  ==================================================================
"""
