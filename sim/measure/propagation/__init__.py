"""How changes spread: for each change of a point, when each node that holds the point knew the change.

``readings`` is the format of the run's ``versions.jsonl``, ``lags`` turns the readings into lags, stale marks and holes,
and ``figures`` sums the lags up. All times are the history's.
"""
