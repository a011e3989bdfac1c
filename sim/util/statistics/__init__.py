"""Statistics of simulation output: pure functions without knowledge of runs or charging.

============  ================================================================================================
``estimate``  means and pooled percentiles with confidence intervals; their differences, paired and unpaired
``samples``   percentiles by nearest rank, mergeable histograms, and the end of the warm-up (MSER-5)
============  ================================================================================================
"""
