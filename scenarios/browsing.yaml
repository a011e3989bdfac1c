# yaml-language-server: $schema=scenario.schema.json
# A load test with a mix of requests: 90 % reads.
name: browsing
description: Most drivers only look for a free charger. Do their searches slow down the few who book?
time: {duration_s: 60s, drain_s: 10s, scale: 1}
network:
  nodes: 1
  points_per_node: 400
fleet:
  rate_per_s: 100           # vehicles of both classes together
  look_radius_m: 1000
  classes:                  # of 20 requests, 18 are searches
    - name: looker
      share: 17
      looks_only: true      # one search; these drivers don't count in the share that charged
    - name: booker          # a search, a reservation and a cancellation
      share: 1
      walk_up_share: 0
      lead_s: 1s
      cancel_share: 1
      attempts_max: 1
slo:
  - p95(read) < 100ms
  - p95(reserve) < 100ms
  - error_rate < 1 %
