# yaml-language-server: $schema=scenario.schema.json
# An evening with races for chargers and a killed node.
name: city_evening
description: >-
  An evening in a city: three companies, 180 points, 1,000 drivers. Taxis race for the few fast chargers.
  At 18:00 a match ends, some 250 drivers open the app, and a server is killed.
seed: 1
time:
  start: 2026-05-04T17:00:00-03:00
  duration_s: 5400
  scale: 60 # speed-up of time with --mode local; lower it if the burst makes the load generator late
network:
  nodes: 3
  points_per_node: 60
  area: {lat: -8.063, lon: -34.871, radius_m: 3000}
  currency: BRL
  kinds:
    - {share: 13, max_power_w: 22000, connector: Type 2, price_per_kwh_minor: 139}
    - {share: 1, max_power_w: 120000, connector: CCS2, price_per_kwh_minor: 219}
  terms: {no_show_s: 600, early_start_s: 600, late_stop_s: 900, cancel_until_s: 0}
fleet:
  vehicles: 1000
  popularity_zipf_s: 0.3
  look_radius_m: 1000
  meter_every_s: 3600
  arrivals:
    - {from_s: 0, weight: 1}
    - {from_s: 3600, weight: 340} # the match ends: a burst of drivers
    - {from_s: 3605, weight: 1}
  classes:
    - name: resident
      share: 3
      connectors: [Type 2]
      walk_up_share: 0.75
      lead_s: {uniform: [0, 900]}
      stay_s: {triangular: [900, 1200, 1800]}
      wanted_wh: {triangular: [2000, 2700, 3500]}
      battery: {max_power_w: 11000}
    - name: taxi
      share: 1
      connectors: [CCS2]
      insists_share: 1 # taxis accept only the charger at their rank
      watch_share: 1
      walk_up_share: 0
      lead_s: 0
      lateness_s: {uniform: [0, 60]}
      stay_s: {triangular: [600, 720, 900]}
      wanted_wh: {triangular: [5000, 7000, 9000]}
      patience_s: {uniform: [900, 1800]}
      attempts_max: 8
      battery: {max_power_w: {triangular: [60000, 90000, 150000]}, soc_at_arrival: {uniform: [0.1, 0.3]}}
virtual:
  fsync_ms: {uniform: [2, 10]} # the network disk of a rented server
  links: # the latency of the drivers' phones
    - {from: [vehicles], to: [server1, server2, server3], latency_ms: {lognormal: [25, 0.2]}}
    - {from: [server1, server2, server3], to: [vehicles], latency_ms: {lognormal: [25, 0.2]}}
faults:
  - {at_s: 3604, kind: crash, node: server2, for_s: 120, during_commit: true}
slo:
  - p99(reserve) < 250ms
  - goodput >= 80 %
  - served_share >= 60 %
  - staleness_ms_p99 < 1000
  - max(staleness_ms) < 135000 # the other nodes learn of the killed node's last commit only after its restart
  - recovery_s < 30
