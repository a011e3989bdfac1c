"""A site's power balance at the meter: grid = building + chargers + battery - solar, at every moment.

``meter`` turns power into a bill, and ``figures`` computes the figures for reports. For a stationary battery,
``storage`` has the physical limits, ``optimum`` the linear program, and ``battery`` the controller that plans each day
with the program.
"""
