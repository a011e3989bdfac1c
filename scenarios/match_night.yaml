# yaml-language-server: $schema=scenario.schema.json
# A busy minute, with a killed node; 'make run' runs it.
name: match_night
description: >-
  A match ends in a city with three companies and 600 fast chargers. Within a minute, some 1,200 drivers book a quick top-up
  for the way home. Taxis race for the chargers at their ranks, 400 fans want the one at the gate, and a server is killed.
seed: 1
time: {duration_s: 60s, scale: 1}
network:
  nodes: 3
  points_per_node: 200
  area: {lat: -8.063, lon: -34.871, radius_m: 3000}
  kinds: [{max_power_w: 150000, connector: CCS2, price_per_kwh_minor: 219}]
  terms: {min_window_s: 30s, no_show_s: 20s}
fleet:
  popularity_zipf_s: 0.3
  look_radius_m: 600
  meter_every_s: 1h
  ramp:
    - {at_s: 0s, rate_per_s: 3}
    - {at_s: 10s, rate_per_s: 5}    # the final whistle
    - {at_s: 25s, rate_per_s: 40}
    - {at_s: 45s, rate_per_s: 22}
    - {at_s: 60s, rate_per_s: 5}
  crowds:
    - {drivers: 3, at_s: 1s, every_s: 1s}   # taxis
    - {drivers: 400, at_s: 22s}             # fans
  classes:
    - name: fan
      walk_up_share: 0
      lead_s: {uniform: [0s, 20s]}
      lateness_s: 0
      stay_s: 45s
      wanted_wh: 1000
      battery: {max_power_w: 150000, taper_from: 1}
      patience_s: 1m
      think_s: {exponential: 2s}
      overstay_share: 0
virtual:
  limits: {mailbox_capacity: 100}           # a small mailbox, which the fans overload: the node must turn some away
faults:
  - {kind: crash, node: server2, at_s: 38s, for_s: 5s}
slo:
  - p99 < 2s
  - error_rate < 1 % until 20s
  - served_share >= 60 %
  - races >= 50
  - recovery_s < 10
