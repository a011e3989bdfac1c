# yaml-language-server: $schema=scenario.schema.json
# A load test with a rising rate, and limits.
name: ramp
description: Short visits at a rising rate.
extends: short_visits     # drivers who search, reserve, charge or cancel within seconds
time:
  duration_s: 45s
  drain_s: 5s             # the last visits end, and the bookings of later days are cancelled
network:
  nodes: 1                # servers, called server1, server2, …
  points_per_node: 400
fleet:
  # Rates count vehicles, as k6 counts iterations. A vehicle makes about 3.6 requests, so 80 vehicles
  # a second are about 290 requests a second. For a steady rate, keep one point.
  ramp:
    - {at_s: 0s, rate_per_s: 5}
    - {at_s: 30s, rate_per_s: 80}   # the last rate holds until the end
# faults:
#   - {kind: crash, node: server1, at_s: 20s, for_s: 3s}  # kill -9, and a restart three seconds later
slo:                      # the run fails with exit code 99 if a limit doesn't hold
  - p99 < 250ms           # of all requests
  - p95(reserve) < 100ms  # of one kind
  - error_rate < 1 %      # requests without a decision; a refusal is a decision
sweep:
  set: {network.nodes: [1, 2]}
  replications: 3
