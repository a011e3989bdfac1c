# yaml-language-server: $schema=scenario.schema.json
# For --mode local: fifty real nodes on a broker cluster.
# recarga run fifty_nodes --mode local --broker rabbitmq
# It needs about 8 GB of memory, and RabbitMQ (docs/guides/use_a_broker_cluster.md).
name: fifty_nodes
description: >-
  Fifty servers gossip through a cluster of three brokers, under a light load of single reservations and trips. One server is
  killed, then a member of the cluster, then two more servers at once; later another member freezes.
seed: 1
time:
  duration_s: 3600
  drain_s: 600
  scale: 20
network:
  nodes: 50
  points_per_node: 10
  terms: {no_show_s: 300, early_start_s: 300, late_stop_s: 60, cancel_until_s: 0, min_window_s: 60}
fleet:
  vehicles: 400
  popularity_zipf_s: 0
  classes:
    - name: local
      share: 3
      lead_s: {uniform: [0, 300]}
      stay_s: {uniform: [120, 300]}
    - name: traveller
      share: 1
      trip_share: 1
      trip_stops: {uniform: [2, 3]}
      trip_drive_s: {uniform: [60, 180]}
      lead_s: {uniform: [120, 300]}
      stay_s: {uniform: [60, 180]}
faults:
  - {at_s: 300, kind: crash, node: server7, for_s: 200}
  - {at_s: 800, kind: broker_crash, member: 1, for_s: 500}
  - {at_s: 1800, kind: crash, node: server23, for_s: 200}
  - {at_s: 1800, kind: crash, node: server42, for_s: 200}
  - {at_s: 2500, kind: broker_pause, member: 2, for_s: 800}
generator: {late_ms_p99_max: 2000}
