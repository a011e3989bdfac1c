# yaml-language-server: $schema=scenario.schema.json
# A city's evening: 60 points, 2,000 drivers, one node killed.
name: rush_hour
description: >-
  An evening in a city: three companies, 60 points, 2,000 drivers, many of whom want the same chargers at the same time.
  One company's server is killed in the middle of it, and comes back.
seed: 1
time:
  start: 2026-05-04T16:30:00-03:00
  duration_s: 9000
  drain_s: 1800
  scale: 150
network:
  nodes: 3
  points_per_node: 20
  kinds:
    - {share: 3, max_power_w: 22000, connector: IEC_62196_T2, price_per_kwh_minor: 139}
    - {share: 1, max_power_w: 120000, connector: IEC_62196_T2_COMBO, price_per_kwh_minor: 219}
  terms: {no_show_s: 600, early_start_s: 600, late_stop_s: 300, cancel_until_s: 0}
fleet:
  vehicles: 2000
  arrivals:
    - {from_s: 0, weight: 1}
    - {from_s: 1800, weight: 3}
    - {from_s: 5400, weight: 1}
  classes:
    - name: commuter
      share: 4
      lead_s: {uniform: [0, 2400]}
      stay_s: {triangular: [600, 900, 1800]}
    - name: taxi
      share: 1
      lead_s: {uniform: [0, 600]}
      stay_s: {triangular: [300, 600, 900]}
      patience_s: {uniform: [0, 600]}
      attempts_max: 6
      battery: {max_power_w: {triangular: [50000, 80000, 150000]}}
faults:
  - {at_s: 4500, kind: crash, node: server2, for_s: 240}
slo:
  - p99(reserve) < 250ms
  - goodput >= 90 %
  - jain_fairness >= 0.8
  - staleness_ms_p99 < 1000
  - recovery_s < 30
