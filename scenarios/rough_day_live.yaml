# yaml-language-server: $schema=scenario.schema.json
# For --mode local: broker and nodes are killed and cut off.
name: rough_day_live
description: >-
  A bad day on real processes: the broker is killed and started again, then it hangs; each of three servers is killed and
  started again in turn; then one server after the other is cut off from the network, and another from its peers and the
  broker only. Meanwhile drivers reserve single chargers and whole journeys. For `--mode local`; the cuts need network
  namespaces (Linux, root, iproute2).
seed: 1
time:
  duration_s: 10500
  drain_s: 1200
  scale: 60
network:
  nodes: 3
  points_per_node: 20
  terms: {no_show_s: 300, early_start_s: 300, late_stop_s: 60, cancel_until_s: 0, min_window_s: 60}
fleet:
  vehicles: 1800
  look_radius_m: 20000
  popularity_zipf_s: 0
  classes:
    - name: local
      share: 3
      lead_s: {uniform: [0, 1800]}
      stay_s: {uniform: [120, 360]}
      lateness_s: {triangular: [-60, 0, 120]}
    - name: traveller
      share: 1
      trip_share: 1
      trip_stops: {uniform: [2, 3]}
      trip_drive_s: {uniform: [300, 900]}
      lead_s: {uniform: [600, 1800]}
      stay_s: {uniform: [120, 360]}
      lateness_s: {triangular: [-60, 0, 120]}
      battery: {max_power_w: 50000}
faults:
  - {at_s: 1200, kind: broker_crash, for_s: 480}
  - {at_s: 2100, kind: broker_pause, for_s: 600}
  - {at_s: 3300, kind: crash, node: server1, for_s: 300}
  - {at_s: 4500, kind: crash, node: server2, for_s: 300}
  - {at_s: 5700, kind: crash, node: server3, for_s: 300}
  - {at_s: 6900, kind: partition, groups: [[server1, server2, broker, vehicles], [server3]], for_s: 600}
  - {at_s: 8100, kind: partition, groups: [[server2, server3, broker, vehicles], [server1]], for_s: 600}
  - {at_s: 9300, kind: one_way, from: [server2], to: [server1, server3, broker], for_s: 600}
  - {at_s: 9300, kind: one_way, from: [server1, server3, broker], to: [server2], for_s: 600}
# A node that is cut off holds each connection until the timeout.
client: {connections_max: 512}
generator: {late_ms_p99_max: 2000}
slo:
  # Not strict: with real processes, these figures depend on the machine.
  - {limit: goodput >= 70 %, strict: false}
  - {limit: p99(reserve.accepted) < 5s, strict: false}
