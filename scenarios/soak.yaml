# yaml-language-server: $schema=scenario.schema.json
# A load test at a steady rate, with limits on memory.
# Only real nodes have memory to measure. For a real soak: recarga run soak --mode local --duration 1h
name: soak
description: A steady, moderate load. Does the node's memory grow, or does it get slower with time?
time: {duration_s: 2m, drain_s: 10s, scale: 1}
network:
  nodes: 1
  points_per_node: 400
fleet:
  rate_per_s: 15            # vehicles; each makes about three requests
  popularity_zipf_s: 0.5
  classes:                  # every booking ends within seconds, so that a healthy node has nothing to pile up
    - {name: canceller, walk_up_share: 0, lead_s: 1s, stay_s: 5m, cancel_share: 1, attempts_max: 1}
    - name: charger
      walk_up_share: 1
      overstay_share: 0
      attempts_max: 1
      battery: {capacity_wh: 1000, soc_at_arrival: 0.99, taper_from: 1}   # room for 10 Wh
slo:
  - memory_growth_mb < 20   # in the second half of the load, when the node's caches have filled
  - peak_memory_mb < 400
  - peak_cpu_share < 80 %
  - p99 < 250ms
  - error_rate < 0.1 %
