# yaml-language-server: $schema=scenario.schema.json
# 200 nodes in virtual time, in about seven minutes.
name: continent
description: >-
  Two hundred companies' points lie among one another, and each node holds only a few cells of them. A node crashes while
  drivers search, reserve and charge (docs/explanation/cluster.md).
seed: 1
time:
  duration_s: 900
  drain_s: 300
network:
  nodes: 200
  points_per_node: 100
  area: {radius_m: 200000}
  terms: {min_window_s: 60}
fleet:
  vehicles: 4000
  popularity_zipf_s: 0
  look_radius_m: 8000
  meter_every_s: 120
  classes:
    - name: traveller
      share: 1
      lead_s: {uniform: [0, 120]}
      stay_s: {uniform: [120, 300]}
      lateness_s: 0
      patience_s: 300
client: {tab_share: 0.1}
faults:
  - {kind: crash, node: server7, at_s: 200, for_s: 400}
virtual:
  cpu: default
  view_reads_per_hour: 1200
