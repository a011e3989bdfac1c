# yaml-language-server: $schema=scenario.schema.json
# A plausible evening with a killed node; 'make run' runs it.
name: city_evening
description: >-
  An evening in a city: three companies, 90 points, 300 drivers. Residents top up at wallboxes, and taxis compete for the few
  fast chargers. One company's server is killed at the busiest time, and comes back.
seed: 1
time:
  start: 2026-05-04T16:30:00-03:00
  duration_s: 10800
  scale: 150
network:
  nodes: 3
  points_per_node: 30
  area: {lat: -8.063, lon: -34.871, radius_m: 3000}
  kinds:
    - {share: 9, max_power_w: 22000, connector: Type 2, price_per_kwh_minor: 139}
    - {share: 1, max_power_w: 120000, connector: CCS2, price_per_kwh_minor: 219}
  terms: {no_show_s: 600, early_start_s: 600, late_stop_s: 900, cancel_until_s: 0}
fleet:
  vehicles: 300
  popularity_zipf_s: 2
  arrivals:
    - {from_s: 0, weight: 2}
    - {from_s: 2700, weight: 3}
    - {from_s: 8100, weight: 2}
  classes:
    - name: resident
      share: 3
      connectors: [Type 2]
      lead_s: {uniform: [0, 2400]}
      stay_s: {triangular: [2700, 3300, 4500]}
      wanted_wh: {triangular: [4000, 5500, 7500]}
      attempts_max: 8
      battery: {max_power_w: 11000}
    - name: taxi
      share: 1
      connectors: [CCS2]
      insists_share: 0.7 # on the charger at their rank
      walk_up_share: 0
      lead_s: {uniform: [0, 600]}
      stay_s: {triangular: [900, 1200, 1500]}
      wanted_wh: {triangular: [8000, 11000, 14000]}
      patience_s: {uniform: [600, 1800]}
      attempts_max: 8
      battery: {max_power_w: {triangular: [60000, 90000, 150000]}, soc_at_arrival: {uniform: [0.1, 0.3]}}
faults:
  - {at_s: 5400, kind: crash, node: server2, for_s: 240}
slo:
  - p99(reserve.latency_ms) < 250
  - goodput >= 90 % * offered
  - served_share >= 70 %
  - staleness_ms_p99 < 1000
  - recovery_s < 30
