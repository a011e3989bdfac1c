# yaml-language-server: $schema=scenario.schema.json
# Holiday traffic: trips with stops at several companies.
name: trips
description: >-
  A holiday Saturday: drivers cross the country and plan where they will charge on the way. Four companies own the
  chargers, and most trips have stops at several of them: all stops are reserved or none. Some drivers name a charger, some
  two or three alternatives, some only a place; some change their minds. One company's server is killed at noon.
seed: 1
time:
  start: 2026-07-04T08:00:00-03:00
  duration_s: 21600
  drain_s: 10800
  scale: 300
network:
  nodes: [coast, hills, plains, river]
  points_per_node: 10
  kinds:
    - {share: 1, max_power_w: 50000, connector: IEC_62196_T2_COMBO, price_per_kwh_minor: 179}
    - {share: 2, max_power_w: 150000, connector: IEC_62196_T2_COMBO, price_per_kwh_minor: 249}
  terms: {no_show_s: 900, early_start_s: 900, late_stop_s: 300, cancel_until_s: 0}
  area: {radius_m: 100000}
fleet:
  vehicles: 300
  arrivals:
    - {from_s: 0, weight: 3}
    - {from_s: 10800, weight: 1}
  look_radius_m: 60000
  classes:
    - name: traveller
      share: 3
      trip_share: 1
      trip_stops: {uniform: [2, 4]}
      trip_drive_s: {triangular: [1800, 3600, 5400]}
      trip_any_of_share: 0.4
      trip_near_share: 0.2
      lead_s: {uniform: [600, 3600]}
      stay_s: {triangular: [900, 1500, 2400]}
      patience_s: {uniform: [900, 3600]}
      attempts_max: 8
      think_s: {exponential: 30}
      battery: {max_power_w: {triangular: [50000, 100000, 200000]}}
    - name: local
      share: 2
      lead_s: {uniform: [0, 1800]}
      stay_s: {triangular: [600, 900, 1800]}
faults:
  - {at_s: 14400, kind: crash, node: hills, for_s: 300}
slo:
  - p99(trip) < 1s
  - goodput >= 90 %
  - staleness_ms_p99 < 1000
  - recovery_s < 30
