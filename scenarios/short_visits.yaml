# yaml-language-server: $schema=scenario.schema.json
# Charging visits of about a second, for recarga capacity.
name: short_visits
description: >-
  Load with every kind of request, in real time (docs/guides/measure_capacity.md). Some drivers search, reserve, plug in, send a meter reading
  and unplug within two seconds; others reserve and cancel; others book a later day, which works however few points there are.
  It fits any node with the default terms: recarga capacity short_visits --target http://127.0.0.1:9001
seed: 1
time:
  duration_s: 60
  drain_s: 0
  scale: 1
network:
  nodes: 1
  points_per_node: 400
fleet:
  # recarga capacity replaces this rate.
  rate_per_h: 36000
  popularity_zipf_s: 0.5
  look_radius_m: 1000
  meter_every_s: 1
  classes:
    - name: charger
      share: 2
      lead_s: 0
      stay_s: 300
      # These drivers leave when the battery is full. The battery has room for 10 Wh, which take 1.6 s at 22 kW.
      battery: {capacity_wh: 1000, soc_at_arrival: 0.99, max_power_w: 50000, taper_from: 1}
      lateness_s: 0
      patience_s: 60
      think_s: {exponential: 0.2}
      attempts_max: 2
      walk_up_share: 0
      no_show_share: 0
      cancel_share: 0
      overstay_share: 0
    - name: canceller
      share: 2
      lead_s: {uniform: [0, 1]}
      stay_s: 300
      patience_s: 60
      think_s: {exponential: 0.2}
      attempts_max: 2
      walk_up_share: 0
      cancel_share: 1
      battery: {capacity_wh: 1000, soc_at_arrival: 0.99}
    - name: planner
      share: 1
      # These drivers book one to thirty days ahead, and cancel when the run ends.
      lead_s: {uniform: [86400, 2592000]}
      stay_s: 300
      think_s: {exponential: 0.2}
      walk_up_share: 0
      cancel_share: 1
      battery: {capacity_wh: 1000, soc_at_arrival: 0.99}
slo:
  - p99 < 250ms
  - goodput >= 99 %
