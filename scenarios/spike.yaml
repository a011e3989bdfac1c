# yaml-language-server: $schema=scenario.schema.json
# A load test with a sudden spike, and the time after it.
name: spike
description: Thirty times the usual load for five seconds. Does the node survive, and is it quick again afterwards?
extends: short_visits     # drivers who search, reserve, charge or cancel within seconds
time:
  duration_s: 40s
  drain_s: 5s             # the last visits end, and the bookings of later days are cancelled
network:
  nodes: 1
  points_per_node: 400
fleet:
  # Rates count vehicles, and a vehicle makes about 3.6 requests. Two points with the same time make a jump.
  ramp:
    - {at_s: 15s, rate_per_s: 5}    # the first rate holds from the start
    - {at_s: 15s, rate_per_s: 150}
    - {at_s: 20s, rate_per_s: 150}
    - {at_s: 20s, rate_per_s: 5}    # the last rate holds until the end
slo:                                # a window selects the requests that were due in it
  - p95 < 100ms until 15s           # before the spike
  - p95 < 2s from 15s until 25s     # the spike may be slow,
  - p95 < 100ms from 25s            # but five seconds later the node is quick again
  - error_rate < 1 %
