"""A site's balance at its meter: grid = building + chargers + battery - solar, at every moment.

``meter`` turns power into a bill, ``battery`` operates a stationary battery, ``optimum`` finds the best that one could do,
and ``figures`` has what reports show.
"""
