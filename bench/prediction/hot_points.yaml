name: hot_points
description: Drivers insist on one of ten points, and reserve it for a later day or for now. Nobody searches.
extends: short_visits
network: {points_per_node: 10}
fleet:
  classes:
    - {name: planner, insists_share: 1, lead_s: {uniform: [86400, 2592000]}, stay_s: 300, think_s: 0.2, walk_up_share: 0, cancel_share: 1}
    - {name: canceller, share: 3, insists_share: 1, lead_s: {uniform: [0, 1]}, stay_s: 300, think_s: 0.2, attempts_max: 2, walk_up_share: 0, cancel_share: 1}
slo:
  - p99(latency_ms) < 250
  # A row lock refuses some requests at any rate. At 99 %, a handful of them would decide a short step.
  - goodput >= 95 % * offered
