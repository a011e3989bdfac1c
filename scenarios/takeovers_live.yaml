# yaml-language-server: $schema=scenario.schema.json
# For --mode local: standbys take over, PostgreSQL fails over.
name: takeovers_live
description: >-
  Each of two nodes is a pair of processes behind a proxy, on a PostgreSQL with a synchronous standby. The serving processes are
  killed, stopped and frozen in turn, and the database fails over, while drivers reserve and stations share a fuse. Stays are
  too short to fill a battery. A local run needs PostgreSQL and HAProxy.
seed: 1
time:
  duration_s: 150
  drain_s: 60
  scale: 1
network:
  nodes: 2
  terms: {no_show_s: 30, early_start_s: 30, late_stop_s: 30, cancel_until_s: 0, min_window_s: 1}
  sites:
    - {name: North, node: server1, chargers: {count: 60}}
    - {name: South, node: server2, chargers: {count: 60}}
  power: {per_node: true, limit_a: 50, reserved_w: 4140}  # the grid connection that each node's stations share
  stations:
    per_node: 3
    connectors: 2
    cards_only: true
    pause_s: {exponential: 5}
    energy_wh: 1000
    stay_s: {uniform: [20, 60]}
    reaction_s: {uniform: [1, 3]}
fleet:
  rate_per_h: 14400
  look_radius_m: 20000
  popularity_zipf_s: 0
  meter_every_s: 2
  classes:
    - name: local
      share: 3
      lead_s: {uniform: [0, 3]}
      stay_s: {uniform: [3, 8]}
      lateness_s: 0
      think_s: {exponential: 1}
      patience_s: 60
    - name: traveller
      share: 1
      trip_share: 1
      trip_stops: 2
      trip_drive_s: {uniform: [1, 3]}
      lead_s: {uniform: [2, 4]}
      stay_s: {uniform: [2, 4]}
      lateness_s: 0
      think_s: {exponential: 1}
      patience_s: 60
faults:
  - {at_s: 10, kind: takeover, node: server1, after: kill, for_s: 3}
  - {at_s: 20, kind: takeover, node: server2, after: stop, for_s: 3}
  - {at_s: 30, kind: takeover, node: server1, after: freeze, for_s: 15}
  - {at_s: 60, kind: takeover, node: server2, after: kill, for_s: 3}
  - {at_s: 70, kind: takeover, node: server1, after: stop, for_s: 3}
  - {at_s: 80, kind: takeover, node: server2, after: freeze, for_s: 15}
  - {at_s: 115, kind: failover, for_s: 2}
client: {retries_max: 10, connections_max: 256}
# Tolerances are wide, because a reservation's window may begin while the request waits for a takeover.
generator: {late_ms_p99_max: 2000, begun_share_max: 0.5}
