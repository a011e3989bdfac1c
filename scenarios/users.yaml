# yaml-language-server: $schema=scenario.schema.json
# A load test with a fixed number of users.
name: users
description: Fifty users make one visit after another. How many requests a second do they get through?
time: {duration_s: 60s, drain_s: 10s, scale: 1}
network:
  nodes: 1
  points_per_node: 400
fleet:
  users: 50                       # each begins a new visit, after a pause, when the last visit has ended
  # ramp: [{at_s: 0s, users: 0}, {at_s: 10s, users: 50}]   # in place of users: five more each second
  pause_s: {uniform: [0.5s, 1.5s]}
  popularity_zipf_s: 0.5
  classes:                        # short visits, because a user is busy until the vehicle has left
    - {name: canceller, walk_up_share: 0, lead_s: 1s, stay_s: 5m, cancel_share: 1, attempts_max: 1}
    - name: charger
      walk_up_share: 1
      overstay_share: 0
      attempts_max: 1
      think_s: 0                  # a refused driver leaves at once
      battery: {capacity_wh: 1000, soc_at_arrival: 0.99, taper_from: 1}   # room for 10 Wh
slo:
  - rate(goodput) > 50/s          # users slow down with the server, so the rate is a result
  - p95 < 100ms
  - error_rate < 1 %
