# yaml-language-server: $schema=scenario.schema.json
# Three minutes of load on running servers (--target).
name: remote_rush
description: >-
  Three minutes of load on servers that are already running, on their own points and in real time (docs/guides/load_test_running_nodes.md):
  recarga run remote_rush --target http://localhost:9007 --target http://localhost:9002
  --target http://localhost:9003
seed: 1
time:
  # There is no time.start, because remote runs begin at once.
  duration_s: 120
  drain_s: 60
  scale: 1
network:
  nodes: [server1, server2, server3]
fleet:
  vehicles: 400
  meter_every_s: 10
  near_points: true # wherever the servers' points are
  look_radius_m: 20000
  classes:
    - name: commuter
      share: 4
      lead_s: {uniform: [0, 60]}
      stay_s: {uniform: [300, 900]}
      patience_s: {uniform: [0, 1800]}
      think_s: {exponential: 3}
      lateness_s: {triangular: [-60, 0, 30]}
      cancel_share: 0.2
    - name: traveller
      share: 1
      lead_s: {uniform: [0, 60]}
      stay_s: {uniform: [300, 600]}
      patience_s: {uniform: [0, 1800]}
      think_s: {exponential: 3}
      trip_share: 1
      trip_give_back_share: 0.2
slo:
  - {limit: p99(reserve) < 500ms, strict: false}
  - goodput >= 95 %
