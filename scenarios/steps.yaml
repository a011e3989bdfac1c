# yaml-language-server: $schema=scenario.schema.json
# A load test in steps, with a limit for each, and an abort.
name: steps
description: The load rises in three steps of 15 seconds. At which step do the limits break?
extends: short_visits     # drivers who search, reserve, charge or cancel within seconds
time:
  duration_s: 45s
  drain_s: 5s             # the last visits end, and the bookings of later days are cancelled
network:
  nodes: 1
  points_per_node: 400
fleet:
  # Rates count vehicles, and a vehicle makes about 3.6 requests. Two points with the same time make a jump.
  ramp:
    - {at_s: 15s, rate_per_s: 10}   # the first rate holds from the start
    - {at_s: 15s, rate_per_s: 30}
    - {at_s: 30s, rate_per_s: 30}
    - {at_s: 30s, rate_per_s: 60}   # the last rate holds until the end
slo:                                # a window selects the requests that were due in it
  - p95 < 100ms until 15s
  - p95 < 150ms from 15s until 30s
  - p95 < 250ms from 30s
  # From the fifth second on, this limit ends the run as soon as it fails. Later steps are then "not reached".
  - {limit: error_rate < 5 %, abort_after_s: 5s}
