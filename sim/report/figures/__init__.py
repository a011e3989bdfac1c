"""The report's charts as static SVG. Charts over time are drawn twice: for a wide page and for a phone.

================  =======================================================================
``canvas``        shared parts: SVG elements, scales, ticks, sizes, marks of faults
``over_time``     mailbox queues and staleness over time; the time axis of all charts
``demand``        requests to reserve over time
``latency``       percentile curves with the scenario's limits
``percentiles``   p50, p95 and p99 of the latency over time
``distribution``  latency heatmap, and the Lorenz curve of demand
``drivers``       vehicles over time, and a histogram of waiting times
``occupancy``     use of points over time
================  =======================================================================
"""
