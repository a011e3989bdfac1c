# yaml-language-server: $schema=scenario.schema.json
# Nine of ten drivers want the same point.
name: one_hot_charger
description: >-
  Everybody wants one charger. Two companies have ten points, but nine of ten drivers insist on the same one, and most of
  them ask within ten minutes. One of them can have it at a time; it must never be booked twice.
seed: 1
time:
  start: 2026-05-04T11:30:00-03:00
  duration_s: 3600
  drain_s: 1800
  scale: 120
network:
  nodes: 2
  points_per_node: 5
  kinds:
    - {max_power_w: 120000, connector: IEC_62196_T2_COMBO, price_per_kwh_minor: 219}
  terms: {no_show_s: 300, early_start_s: 300, late_stop_s: 300, cancel_until_s: 0}
fleet:
  vehicles: 300
  arrivals:
    - {from_s: 0, weight: 1}
    - {from_s: 1200, weight: 10}
    - {from_s: 1800, weight: 1}
  # The first point is wanted 2^4 times as often as the second, 3^4 times as often as the third: by 92 % of all drivers.
  popularity_zipf_s: 4
  classes:
    - name: believer
      insists_share: 1
      # Drivers without a reservation take any free point, so they would not add to the contention.
      walk_up_share: 0
      lead_s: {uniform: [0, 1200]}
      stay_s: {uniform: [300, 600]}
      patience_s: {uniform: [0, 2400]}
      attempts_max: 8
      battery: {max_power_w: {triangular: [50000, 80000, 150000]}}
slo:
  - p99(reserve) < 250ms
  - goodput >= 99 %
  - p99(reserve.queue_ms) < 100
